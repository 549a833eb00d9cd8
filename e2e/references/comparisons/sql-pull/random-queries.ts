/** Seeded tables and pull queries, each in Vitrine's and in DuckDB's dialect. */
import { type Random, randomBelow } from "@vitrine/core";

type Kind = "string" | "integer" | "bigint" | "decimal" | "double" | "boolean";

export interface Text {
  readonly ours: string;
  readonly duckdb: string;
}

export interface RandomQuery extends Text {
  /** Its ORDER BY is total. */
  readonly isOrdered: boolean;
}

export const TABLES = ["t0", "t1", "t2"];

/**
 * Doubles are multiples of 1/4, so that sums do not depend on their order. DuckDB orders strings by code point, which
 * differs from UTF-16 only between U+E000 and U+FFFF.
 */
export const COLUMNS: readonly { name: string; kind: Kind; type: string; values: readonly string[] }[] = [
  {
    name: "s",
    kind: "string",
    type: "VARCHAR",
    values: ["", " ", "a", "a ", "A", "ab", "b%", "it's", "~", "é", "😀", "\t"],
  },
  { name: "i", kind: "integer", type: "INTEGER", values: ["0", "1", "2", "3", "-1", "-10", "9", "10", "25"] },
  {
    name: "n",
    kind: "bigint",
    type: "BIGINT",
    values: ["0", "2", "-1", "9007199254740992", "9007199254740993", "-9007199254740993", "4294967296"],
  },
  {
    name: "d",
    kind: "decimal",
    type: "DECIMAL(22, 2)",
    values: [
      "0.00",
      "2.00",
      "0.10",
      "-0.01",
      "-1.00",
      "9.99",
      "10.00",
      "12345678901234567890.12",
      "12345678901234567890.13",
    ],
  },
  { name: "f", kind: "double", type: "DOUBLE", values: ["0.0", "-0.0", "0.25", "-0.5", "2.0", "10.0", "-100.75"] },
  { name: "b", kind: "boolean", type: "BOOLEAN", values: ["true", "false"] },
];

const EXACT: readonly Kind[] = ["integer", "bigint", "decimal"];
const KINDS = COLUMNS.map(({ kind }) => kind);

export const literalOf = (kind: Kind, value: string) =>
  kind === "string" ? `'${value.replaceAll("'", "''")}'` : value;

const same = (text: string): Text => ({ ours: text, duckdb: text });

function sql(parts: TemplateStringsArray, ...values: readonly (Text | string | number)[]): Text {
  const side = (name: keyof Text) =>
    String.raw(parts, ...values.map((value) => (typeof value === "object" ? value[name] : value)));
  return { ours: side("ours"), duckdb: side("duckdb") };
}

const list = (items: readonly Text[], separator = ", "): Text => ({
  ours: items.map(({ ours }) => ours).join(separator),
  duckdb: items.map(({ duckdb }) => duckdb).join(separator),
});

export function randomQuery(random: Random): RandomQuery {
  const below = (count: number) => randomBelow(random, count);
  const pick = <Item>(items: readonly Item[]) => items[below(items.length)]!;
  const some = <Item>(min: number, max: number, make: () => Item) =>
    Array.from({ length: min + below(max - min + 1) }, make);
  const aliases = ["x"];
  const columnOf = (kind: Kind) => COLUMNS.find((column) => column.kind === kind)!;
  const column = (kind: Kind, alias = pick(aliases)) =>
    same(`${alias}.${kind === "integer" && below(2) === 0 ? "id" : columnOf(kind).name}`);
  const literal = (kind: Kind) => same(literalOf(kind, pick(columnOf(kind).values)));
  const comparable = (kind: Kind) => (EXACT.includes(kind) ? pick(EXACT) : kind);

  const value = (kind: Kind, depth = 1): Text => {
    if (depth === 0 || below(3) > 0) return column(kind);
    if (kind === "boolean") return condition(depth - 1);
    if (below(3) === 0) return sql`CASE WHEN ${condition(0)} THEN ${column(kind)} ELSE ${column(kind)} END`;
    if (kind === "string") return sql`COALESCE(${column(kind)}, ${literal(kind)})`;
    return sql`(${column(kind)} ${pick(["+", "-"])} ${column(kind === "double" ? kind : "integer")})`;
  };
  const condition = (depth: number): Text => {
    const kind = pick(KINDS);
    const choice = below(depth === 0 ? 5 : 8);
    if (choice === 0) return sql`(${column(kind)} IS ${pick(["", "NOT "])}NULL)`;
    const item = () => (below(8) === 0 ? same("NULL") : literal(kind));
    if (choice === 1) return sql`(${column(kind)} ${pick(["", "NOT "])}IN (${list(some(1, 4, item))}))`;
    if (choice === 2) return sql`(x.id ${pick(["=", "<", ">="])} ${below(30)})`;
    if (choice === 5) return sql`(NOT ${condition(depth - 1)})`;
    if (choice > 5) return sql`(${condition(depth - 1)} ${pick(["AND", "OR"])} ${condition(depth - 1)})`;
    const other = choice === 3 ? literal(comparable(kind)) : column(comparable(kind));
    return sql`(${value(kind, depth)} ${pick(["=", "<>", "<", "<=", ">", ">="])} ${other})`;
  };
  const aggregate = (): Text => {
    const choice = below(6);
    if (choice === 0) return same("COUNT(*)");
    if (choice === 1) return sql`COUNT(${pick(["", "DISTINCT "])}${value(pick(KINDS))})`;
    if (choice === 2) return sql`SUM(${column(pick(["integer", "double"] as const))})`;
    if (choice === 3) return sql`SUM(CAST(${column(pick(EXACT))} AS DECIMAL(30, 2)))`;
    return sql`${pick(["MIN", "MAX"])}(${value(pick(KINDS.filter((kind) => kind !== "boolean")))})`;
  };

  const clauses = [same(`FROM ${pick(TABLES)} x`)];
  for (const alias of ["y", "z"].slice(0, pick([0, 0, 1, 1, 2]))) {
    const equalities = some(1, 2, () => {
      const kind = pick<Kind>(["integer", "integer", "integer", "string", "bigint", "decimal", "double"]);
      const sides = [value(below(3) === 0 ? comparable(kind) : kind), column(kind, alias)];
      return list(below(2) === 0 ? sides : sides.toReversed(), below(12) === 0 ? " < " : " = ");
    });
    aliases.push(alias);
    const on = list([...equalities, ...some(0, 1, () => condition(0))], " AND ");
    clauses.push(sql`${pick(["INNER", "LEFT", "RIGHT", "FULL"])} JOIN ${pick(TABLES)} ${alias} ON ${on}`);
  }
  const keys = sql`x.id IN (${list(some(1, 9, () => same(String(below(30)))))})`;
  const where = [...(below(4) === 0 ? [keys] : []), ...some(0, 1, () => condition(2))];
  if (where.length > 0) clauses.push(sql`WHERE ${list(where, " AND ")}`);

  const isGrouped = below(2) === 0;
  const values = some(isGrouped ? 0 : 1, isGrouped ? 2 : 4, () => value(pick(KINDS)));
  const selected = isGrouped ? [...values, ...some(1, 3, aggregate)] : values;
  if (isGrouped && values.length > 0) clauses.push(sql`GROUP BY ${list(values)}`);
  if (isGrouped && below(3) === 0) clauses.push(sql`HAVING COUNT(*) ${pick([">", "<="])} ${below(3)}`);
  const isOrdered = below(3) > 0;
  if (isOrdered) {
    const unselected = some(0, 1, () => (isGrouped ? aggregate() : value(pick(KINDS))));
    const order = [...unselected, ...selected.map((_, at) => same(pick([`c${at}`, String(at + 1)])))];
    const direction = () => `${pick(["", " ASC", " DESC"])}${pick(["", " NULLS FIRST", " NULLS LAST"])}`;
    clauses.push(sql`ORDER BY ${list(order.map((item) => sql`${item}${direction()}`))}`);
    if (below(2) === 0) clauses.push(sql`LIMIT ${below(12)}`);
  }
  const items = list(selected.map((item, at) => sql`${item} AS c${at}`));
  return { ...sql`SELECT ${items} ${list(clauses, " ")}`, isOrdered };
}
