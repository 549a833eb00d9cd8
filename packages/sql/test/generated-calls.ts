/** Generates an expression for each function, cast and operator, and rows on which dialects tend to disagree. */
import { randomBelow, seededRandom } from "@vitrine/core";
import { allFunctions } from "../src/functions/registry.ts";
import { parseParameters, type TypePattern } from "../src/functions/signature.ts";
import { formatType } from "../src/language/types.ts";
import { SPELLINGS } from "../src/planner/spellings.ts";
import { isWrittenAggregate } from "../src/planner/translator.ts";

const quoted = (...texts: string[]) => texts.map((text) => `'${text}'`);
const TIMES = quoted("2026-03-01", "2026-03-01T00:00:00", "2026-03-01 09:00:00", "2026-03-01T10:00:00+02:00");

/** By type: a value on which every dialect agrees, and then the others. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  STRING: [
    ...quoted("abc", "", "b", " a b\t", "DE-4711", "yes", "1", "on", "false", "a😀b", "😀", "ﬁ", "İΣ", "ß", "12.5"),
    ...quoted("[[:digit:]]+", "(b)", "\\1", "$", "$1", '{"a":[1]}', "$.a", "yyyy-MM-dd", "UTC", "day", "utf8", "a%"),
    ...TIMES,
  ],
  INTEGER: ["2", "0", "1", "3", "-1", "-2", "7"],
  BIGINT: ["2", "0", "-7", "90000000", "1772359200000"],
  DOUBLE: ["2e0", "0e0", "-12.5e0", "0.1e0", "1e7", "114.99999999999999e0"],
  "DECIMAL(6, 2)": ["2.00", "0.00", "-12.50", "1.15"],
  BOOLEAN: ["TRUE", "FALSE"],
  BYTES: ["TO_BYTES('abc', 'utf8')", "TO_BYTES('', 'utf8')", "TO_BYTES('abcdefgh', 'utf8')"],
  DATE: quoted("2026-03-01", "1969-12-31"),
  TIME: quoted("10:00:00", "00:00:00"),
  TIMESTAMP: quoted("2026-03-01T10:00:00", "2026-03-01T00:00:00", "2026-03-04T11:30:15.250"),
  "ARRAY<STRING>": ["ARRAY['a', 'b']", "ARRAY['yes', NULL]", "ARRAY['😀', 'ﬁ']", `ARRAY[${TIMES.join()}]`],
  "ARRAY<INTEGER>": ["ARRAY[1, 2]", "ARRAY[CAST(NULL AS INT)]"],
  "MAP<STRING, STRING>": ["MAP('a' := 'b')", "MAP('yes' := 'yes', '😀' := 'ﬁ')"],
};
const TYPES = Object.keys(VALUES);
const COLUMNS_PER_TYPE = 3;
const columnOf = (type: string, position: number) => `c${TYPES.indexOf(type)}_${position % COLUMNS_PER_TYPE}`;
const COLUMNS = TYPES.flatMap((type) =>
  Array.from({ length: COLUMNS_PER_TYPE }, (_, position) => ({ name: columnOf(type, position), type })),
);

export interface GeneratedCall {
  /** Such as SUBSTRING or `? || ?`. */
  readonly name: string;
  readonly sql: string;
  readonly isAggregate: boolean;
}

/** The columns that an expression reads, and `count` rows of literals for them, or all if there are fewer. */
export function inputsOf(sql: string, count: number, seed: number) {
  const used = COLUMNS.filter(({ name }) => new RegExp(`\\b${name}\\b`).test(sql));
  const choices = used.map(({ type }) => [...VALUES[type]!, "NULL"]);
  const total = choices.reduce((product, { length }) => product * length, 1);
  const random = seededRandom(seed);
  const numbers =
    total <= count
      ? Array.from({ length: total }, (_, number) => number)
      : [0, ...Array.from({ length: count }, () => randomBelow(random, total))];
  const rowOf = (number: number) =>
    choices.map((values) => {
      const value = values[number % values.length]!;
      number = Math.floor(number / values.length);
      return value;
    });
  return { columns: used, rows: numbers.map(rowOf) };
}

/** `variable` is the type for T and ANY. */
function typeFor(pattern: TypePattern, variable: string): string {
  if (pattern.kind === "exact") return formatType(pattern.type);
  if (pattern.kind === "DECIMAL") return "DECIMAL(6, 2)";
  if (pattern.kind === "ARRAY") return `ARRAY<${typeFor(pattern.item, variable)}>`;
  return pattern.kind === "MAP" ? "MAP<STRING, STRING>" : variable;
}

function argumentFor(pattern: TypePattern, position: number, variable: string, usesLiterals: boolean): string {
  if (pattern.kind === "UNIT") return "DAYS";
  if (pattern.kind === "lambda") {
    const body = pattern.result.kind === "exact" ? "p0 IS NOT NULL" : "p0";
    return `(${pattern.parameters.map((_, at) => `p${at}`).join()}) => ${body}`;
  }
  const type = typeFor(pattern, variable);
  if (type in VALUES) return usesLiterals && position > 0 ? VALUES[type]![0]! : columnOf(type, position);
  return pattern.kind === "ARRAY" ? `ARRAY[${argumentFor(pattern.item, position, variable, false)}]` : "NULL";
}

function* registeredCalls(): Iterable<GeneratedCall> {
  for (const definition of allFunctions()) {
    const { name, kind, overloads, example } = definition;
    if (kind === "scalar" && definition.isVolatile) continue;
    const isAggregate = kind === "aggregate";
    yield {
      name,
      sql: isAggregate ? example[0].replaceAll(/\bX\b/g, columnOf("INTEGER", 0)) : example[0],
      isAggregate,
    };
    for (const overload of overloads) {
      const patterns = parseParameters(overload.parameters).flatMap(({ type, isVariadic }) =>
        isVariadic ? [type, type] : [type],
      );
      for (const variable of ["STRING", "INTEGER", "DOUBLE"])
        // Some arguments of aggregates must be literals.
        for (const usesLiterals of isAggregate ? [false, true] : [false]) {
          const args = patterns.map((pattern, position) => argumentFor(pattern, position, variable, usesLiterals));
          yield { name, sql: `${name}(${args.join(", ")})`, isAggregate };
        }
    }
  }
}

/** The functions of other databases, which the planner translates. */
function* translatedCalls(): Iterable<GeneratedCall> {
  for (const signature of Object.keys(SPELLINGS)) {
    const [names, list] = signature.split(/[()]/) as [string, string];
    for (const name of names.split(" ").filter((one) => /^\w+$/.test(one)))
      for (const first of ["STRING", "INTEGER", "DOUBLE"])
        for (const later of ["STRING", "INTEGER"]) {
          const args = list.split(", ").map((parameter, position) => {
            const kind = parameter.split(/[ |]/)[1] ?? (position === 0 ? first : later);
            return columnOf(TYPES.find((type) => type.startsWith(kind)) ?? later, position);
          });
          const isAggregate = isWrittenAggregate({ kind: "call", name, args: [] });
          yield { name, sql: `${name}(${args.join(", ")})`, isAggregate };
        }
  }
}

const BINARY = [..."+ - * / % || = <> < <= > >= AND OR LIKE ILIKE ~ ->>".split(" "), "NOT LIKE", "IS DISTINCT FROM"];
/** Each `?` is a column. */
const FORMS = [
  ...BINARY.map((operator) => `? ${operator} ?`),
  "-?",
  "NOT ?",
  "? IS NULL",
  "? IS TRUE",
  "?[?]",
  "? BETWEEN ? AND ?",
  "? IN (?, ?)",
  "? NOT IN (?, NULL)",
  "CASE ? WHEN ? THEN 1 ELSE 0 END",
  "EXTRACT(DAY FROM ? - ?)",
  "EXTRACT(HOUR FROM ? - ?)",
  "CAST(CEIL(?) AS STRING)",
  "CONCAT('', ROUND(?, 1))",
  ...[...TYPES, "ARRAY<BOOLEAN>", "NUMERIC"].flatMap((type) => [`CAST(? AS ${type})`, `?::${type}`]),
  // A filter treats NULL as FALSE, so these have no advice about NULL that could hide another difference.
  ...["= ?", "< ?", "IN (?, ?)", "BETWEEN ? AND ?", "= '2026-03-01'", "IN ('2026-03-01', 'b')", "< 'ﬁ'"].map(
    (test) => `CASE WHEN ? ${test} THEN 1 ELSE 0 END`,
  ),
];

function* operatorCalls(): Iterable<GeneratedCall> {
  for (const name of FORMS)
    for (const first of TYPES)
      for (const later of [first, "STRING", "INTEGER"]) {
        let position = 0;
        const sql = name.replaceAll("?", () => columnOf(position === 0 ? first : later, position++));
        yield { name, sql, isAggregate: false };
      }
}

/** Many have a type error, which the caller must skip. */
export function generatedCalls(): GeneratedCall[] {
  const calls = [...registeredCalls(), ...translatedCalls(), ...operatorCalls()];
  return [...new Map(calls.map((call) => [call.sql, call])).values()];
}
