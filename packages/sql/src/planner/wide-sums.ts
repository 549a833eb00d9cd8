/** Gives SUM room for its total (XP36, XP37). */
import type { Catalog } from "../catalog/definitions.ts";
import { compileExpression } from "../expressions/compile.ts";
import type { Expression } from "../language/expression.ts";
import { DECIMAL_PRECISION_MAX } from "../language/limits.ts";
import type { Query } from "../language/statement.ts";
import { arrayType, BIGINT, decimalType, type SqlType } from "../language/types.ts";
import { semanticsIn } from "./node-rules.ts";
import { validResults } from "./valid-results.ts";

/** Room for ten billion of the largest values. More would only lengthen the quotients of sums (XE9). */
const EXTRA_DIGITS = 10;
/** Each costs up to two attempts to plan the statement. */
const SINGLE_COLUMNS_MAX = 8;

function widerType(type: SqlType): SqlType | null {
  if (type.kind === "INTEGER") return BIGINT;
  if (type.kind !== "DECIMAL") return null;
  return decimalType(Math.min(type.precision + EXTRA_DIGITS, DECIMAL_PRECISION_MAX), type.scale);
}

/** `node` is resolved. The plan gets an ordinary CAST, so it needs no new version. */
export function withWideSum(node: Expression, catalog: Catalog): Expression {
  if (node.kind !== "call" || !/^SUM(?:_LIST)?$/i.test(node.name) || node.args.length !== 1) return node;
  const operand = node.args[0]!;
  const { type } = compileExpression(operand);
  const narrow = type.kind === "ARRAY" ? type.item : type;
  const wider = widerType(narrow);
  if (wider === null) return node;
  const argument: Expression = { kind: "cast", operand, type: type.kind === "ARRAY" ? arrayType(wider) : wider };
  const sum = { ...node, args: [argument], ...semanticsIn(catalog) };
  return catalog.narrowsSums ? { kind: "cast", operand: sum, type: narrow } : sum;
}

/** The catalog with which a query has ksqlDB's types. */
export function withNarrowSums(query: Query, catalog: Catalog) {
  const columns = new Set(query.sources.flatMap(({ name }) => catalog.source(name)?.columns ?? []));
  return { ...catalog, narrowedColumns: [...columns].filter(({ narrowType }) => narrowType !== undefined) };
}

/** From the widest types to the narrowest. */
export function sumChoices(query: Query, catalog: Catalog): Catalog[] {
  const all = withNarrowSums(query, catalog).narrowedColumns;
  const singles = all.slice(0, SINGLE_COLUMNS_MAX).map((column) => [column]);
  return [[], ...singles, ...(all.length > 1 ? [all] : [])].flatMap((narrowedColumns): Catalog[] => {
    const choice = { ...catalog, narrowedColumns };
    return [{ ...choice, widensSums: true }, choice];
  });
}

/** Plans with the widest types that are valid. */
export function preferringWideSums<Plan>(query: Query, catalog: Catalog, plan: (catalog: Catalog) => Plan): Plan {
  return validResults(sumChoices(query, catalog), plan).next().value ?? plan(catalog);
}
