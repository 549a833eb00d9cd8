/** Rejects the parts of a valid query that would not compute what its author expects (XP45). */
import { ownValue } from "@vitrine/core";
import type { Catalog } from "../catalog/definitions.ts";
import { rejectMisreadEvents } from "../cdc/raw-events.ts";
import { SqlError } from "../language/errors.ts";
import { comparedOperands, type Expression, findNodes } from "../language/expression.ts";
import { formatExpression } from "../language/format.ts";
import { formatString } from "../language/names.ts";
import type { Query } from "../language/statement.ts";
import { otherUnitMessage, writtenUnitOf } from "../values/epoch-unit.ts";
import { abbreviate } from "../values/invalid-value.ts";
import { WINDOW_BOUNDS } from "./scope.ts";
import { writtenNodesOf } from "./sources.ts";

/** It returns the reason and the fix, or null. */
type Check = (node: Expression) => string | null;

const PATTERN_SYNTAX = /[\\[(*+^$|{]/;
const CLOCKS = new Set(["NOW", "CURRENT_TIMESTAMP", "CURRENT_DATE", "UNIX_TIMESTAMP", "UNIX_DATE"]);
const DATE_PARSERS = /^(?:PARSE_(?:DATE|TIME|TIMESTAMP)|STRINGTO(?:DATE|TIMESTAMP))$/;
const DATE_FORMATTERS = /^(?:FORMAT_(?:DATE|TIME|TIMESTAMP)|(?:DATE|TIMESTAMP)TOSTRING)$/;
const TIME_COLUMNS = new Set(["ROWTIME", ...WINDOW_BOUNDS]);
const STRFTIME: Readonly<Record<string, string>> = { Y: "yyyy", y: "yy", m: "MM", d: "dd", H: "HH", M: "mm", S: "ss" };

/** With `retainsRows`, the result is a table that the query updates only when records arrive. */
export function rejectMistakes(
  query: Query,
  catalog: Catalog,
  { retainsRows }: { readonly retainsRows: boolean },
): void {
  rejectMisreadEvents(query, catalog);
  const checks = [swappedPattern, otherEpochUnit, wrongDatePattern, ...(retainsRows ? [clockCondition] : [])];
  for (const node of writtenNodesOf(query))
    for (const check of checks) {
      const mistake = check(node);
      if (mistake !== null) throw new SqlError(mistake, node.at);
    }
}

const swappedPattern: Check = (node) => {
  if (node.kind !== "call" || (node.name !== "REGEXP_EXTRACT" && node.name !== "REGEXP_EXTRACT_ALL")) return null;
  const [pattern, text, ...rest] = node.args;
  if (pattern === undefined || text?.kind !== "string") return null;
  if (pattern.kind === "string" && (PATTERN_SYNTAX.test(pattern.value) || !PATTERN_SYNTAX.test(text.value)))
    return null;
  const args = [text, pattern, ...rest].map((argument) => abbreviate(formatExpression(argument)));
  return `${node.name} takes the pattern first and the text second; write ${node.name}(${args.join(", ")})`;
};

/** The check of values (XE32) would miss a bound on these columns, which selects the records that are read. */
const otherEpochUnit: Check = (node) => {
  const isConversion = node.kind === "call" && node.name === "FROM_UNIXTIME";
  const operands = isConversion ? node.args : comparedOperands(node);
  const column = operands.find((operand) => operand.kind === "column" && TIME_COLUMNS.has(operand.name));
  const use = isConversion ? `passed to ${node.name}` : column && `compared with ${formatExpression(column)}`;
  for (const operand of operands) {
    const unit = operand.kind === "number" ? writtenUnitOf(Number(operand.text)) : undefined;
    if (use !== undefined && unit !== undefined) return otherUnitMessage(formatExpression(operand), unit, use);
  }
  return null;
};

const wrongDatePattern: Check = (node) => {
  if (node.kind !== "call" || node.args[1]?.kind !== "string") return null;
  if (DATE_PARSERS.test(node.name)) return mistakeInParsedPattern(node.args[1].value);
  return DATE_FORMATTERS.test(node.name) ? mistakeInPattern(node.args[1].value) : null;
};

/** A time of day alone is not meant to have a date. */
export function mistakeInParsedPattern(pattern: string): string | null {
  const letters = pattern.replaceAll(/'[^']*'/g, "");
  const isYearless = /[MLdD]/.test(letters) && !/[yuY]/.test(letters);
  const yearless =
    `the pattern ${abbreviate(formatString(pattern))} has no year, so its dates would be in 1970; start it with ` +
    "'yyyy ', and put the year before the text, as in CONCAT('2026 ', text)";
  return mistakeInPattern(pattern) ?? (isYearless ? yearless : null);
}

/** Finds the fields of TO_CHAR and strftime that are valid in a Java pattern, but mean something else there. */
function mistakeInPattern(pattern: string): string | null {
  const letters = pattern.replaceAll(/'[^']*'/g, "");
  const suspects =
    /'[^']*'|%[YymdHMS]|[Hh]{2}24|Y+|(?<!D)DD(?!D)|(?<=[Hh4]:)MM|(?<=[mM]:)SS|(?<=[yYdD][-/.]?)mm|mm(?=[-/.][dDyY])/g;
  const meant = pattern.replaceAll(suspects, (field) => {
    if (field[0] === "'" || (field[0] === "Y" && letters.includes("w"))) return field;
    if (field[0] === "%") return ownValue(STRFTIME, field[1]!)!;
    return field === "mm" || field.endsWith("24") ? field.slice(0, 2).toUpperCase() : field.toLowerCase();
  });
  if (meant === pattern) return null;
  return (
    "date patterns are Java's, where YYYY is the year of the week, DD the day of the year, MM the month and mm the " +
    `minute; write ${abbreviate(formatString(meant))}`
  );
}

function isClock(node: Expression): boolean {
  if (node.kind === "column") return node.name === "CURRENT_TIMESTAMP" || node.name === "CURRENT_DATE";
  return node.kind === "call" && node.args.length === 0 && CLOCKS.has(node.name);
}

/** In WHERE, ON, HAVING, FILTER or CASE alike. */
const clockCondition: Check = (node) => {
  const [clock] = comparedOperands(node).flatMap((operand) => findNodes(operand, isClock));
  if (clock === undefined) return null;
  return (
    `a table cannot have a condition with ${formatExpression(clock)}, because its rows would not change as they get ` +
    "older; use a WINDOW such as HOPPING (SIZE 1 HOUR, ADVANCE BY 1 MINUTE), or put the condition in a pull query"
  );
};
