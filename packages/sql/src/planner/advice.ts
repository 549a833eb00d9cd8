/** Finds the parts of a valid query that probably do not compute what its author expects (XP34). */
import type { Catalog } from "../catalog/definitions.ts";
import { changeEventAdvice } from "../cdc/advice.ts";
import { epochUnitMessage, isEpochSeconds } from "../expressions/epoch-units.ts";
import { comparedOperands, type Expression, findNodes, mapChildren } from "../language/expression.ts";
import { formatExpression } from "../language/format.ts";
import { formatString } from "../language/names.ts";
import type { Query } from "../language/statement.ts";
import type { Notice } from "../queries/query-result.ts";
import { abbreviate } from "../values/invalid-value.ts";
import { deduplicates, DEDUPLICATION_ADVICE } from "./deduplication.ts";
import { Scope, WINDOW_BOUNDS } from "./scope.ts";
import { relationsOf } from "./sources.ts";
import { differencesFromStandard } from "./standard-differences.ts";

const MESSAGES_PER_REASON_MAX = 4;
const PATTERN_SYNTAX = /[\\[(*+^$|{]/;
const CLOCKS = new Set(["NOW", "CURRENT_TIMESTAMP", "CURRENT_DATE", "UNIX_TIMESTAMP", "UNIX_DATE"]);
const DATE_PARSERS = new Set(["PARSE_TIMESTAMP", "PARSE_DATE", "STRINGTOTIMESTAMP", "STRINGTODATE"]);
const TIME_COLUMNS = new Set(["ROWTIME", ...WINDOW_BOUNDS]);

/**
 * At most one notice for each reason. The query must have been planned. `retainsRows` is set for a persistent query,
 * and for a push query whose result is a table.
 */
export function adviceFor(
  query: Query,
  streaming: { catalog: Catalog; retainsRows: boolean } | null,
  catalog = streaming?.catalog,
): Notice[] {
  const nodes = [...queriesIn(query)].flatMap((one) => [...conditionsOf(one), ...valuesOf(one)]).flatMap(nodesIn);
  const differences =
    streaming === null || streaming.catalog.isStandard
      ? []
      : differencesFromStandard(conditionsOf(query), valuesOf(query), {
          ksqlDb: new Scope(query, streaming.catalog),
          standard: new Scope(query, { ...streaming.catalog, isStandard: true }),
        });
  return [
    ...noticeOf("swapped_arguments", nodes.flatMap(swappedPattern)),
    ...noticeOf("epoch_unit", nodes.flatMap(secondsLiteral)),
    ...noticeOf("missing_year", nodes.flatMap(yearlessCall)),
    ...noticeOf("never_expires", streaming?.retainsRows ? conditionsOf(query).flatMap(clockCondition) : []),
    ...noticeOf("repeated_keys", streaming !== null && deduplicates(query) ? [DEDUPLICATION_ADVICE] : []),
    ...noticeOf("change_events", catalog ? changeEventAdvice(query, nodes, catalog) : []),
    ...noticeOf("nonstandard", differences),
  ];
}

/** A notice replaces an earlier one with its reason, so one from the running query repeats the advice. */
export function includingAdvice(notice: Notice, advice: readonly Notice[]): Notice {
  const earlier = advice.find(({ reason }) => reason === notice.reason);
  return earlier === undefined ? notice : { ...notice, message: `${earlier.message} ${notice.message}` };
}

function noticeOf(reason: Notice["reason"], messages: readonly string[]): Notice[] {
  const message = [...new Set(messages)].slice(0, MESSAGES_PER_REASON_MAX).join(" ");
  return message === "" ? [] : [{ reason, message, count: null }];
}

function queriesIn(query: Query): Set<Query> {
  const queries = new Set([query]);
  for (const one of queries)
    for (const inner of [...one.subqueries, ...relationsOf(one).flatMap((relation) => relation.query ?? [])])
      queries.add(inner);
  return queries;
}

function conditionsOf({ joins, where, having }: Query): Expression[] {
  return [...joins.map(({ on }) => on), where, having].filter((condition) => condition !== null);
}

function valuesOf({ items, groupBy, partitionBy, orderBy }: Query): Expression[] {
  const listed = [...items, ...orderBy].flatMap((item) => ("expression" in item ? item.expression : []));
  return [...listed, ...groupBy, ...partitionBy];
}

function nodesIn(root: Expression): Expression[] {
  const nodes = [root];
  for (const node of nodes)
    mapChildren(node, (child) => {
      nodes.push(child);
      return child;
    });
  return nodes;
}

function swappedPattern(node: Expression): string[] {
  if (node.kind !== "call" || (node.name !== "REGEXP_EXTRACT" && node.name !== "REGEXP_EXTRACT_ALL")) return [];
  const [pattern, text, ...rest] = node.args;
  if (pattern === undefined || text?.kind !== "string") return [];
  if (pattern.kind === "string" && (PATTERN_SYNTAX.test(pattern.value) || !PATTERN_SYNTAX.test(text.value))) return [];
  const args = [text, pattern, ...rest].map((argument) => abbreviate(formatExpression(argument)));
  return [
    `${node.name} takes the pattern first and the text second, so this query uses ${args[1]} as the pattern. ` +
      `Write ${node.name}(${args.join(", ")}).`,
  ];
}

/** The check of values (XE32) misses these: a constant is folded, and a bound on these columns selects what is read. */
function secondsLiteral(node: Expression): string[] {
  const isConversion = node.kind === "call" && node.name === "FROM_UNIXTIME";
  const operands = isConversion ? node.args : comparedOperands(node);
  const seconds = operands
    .map((operand) => (operand.kind === "number" ? Number(operand.text) : 0))
    .find(isEpochSeconds);
  if (seconds === undefined) return [];
  if (isConversion) return [epochUnitMessage(seconds, `passed to ${node.name}`)];
  const column = operands.find((operand) => operand.kind === "column" && TIME_COLUMNS.has(operand.name));
  return column === undefined ? [] : [epochUnitMessage(seconds, `compared with ${formatExpression(column)}`)];
}

function yearlessCall(node: Expression): string[] {
  const pattern = node.kind === "call" && DATE_PARSERS.has(node.name) ? node.args[1] : undefined;
  return pattern?.kind === "string" ? yearlessPattern(pattern.value) : [];
}

/** A time of day alone is not meant to have a date. */
export function yearlessPattern(pattern: string): string[] {
  const letters = pattern.replaceAll(/'[^']*'/g, "");
  if (!/[MLdD]/.test(letters) || /[yuY]/.test(letters)) return [];
  return [
    `The pattern ${abbreviate(formatString(pattern))} has no year, so its dates are in 1970. Start it with 'yyyy ', ` +
      "and put the year before the text, as in CONCAT('2026 ', text).",
  ];
}

function isClock(node: Expression): boolean {
  if (node.kind === "column") return node.name === "CURRENT_TIMESTAMP" || node.name === "CURRENT_DATE";
  return node.kind === "call" && node.args.length === 0 && CLOCKS.has(node.name);
}

function clockCondition(condition: Expression): string[] {
  return findNodes(condition, isClock).map(
    (clock) =>
      `A condition with ${formatExpression(clock)} is checked once, when a record is processed, so rows do not ` +
      "leave the result as they get older. For a recent period, use a WINDOW such as HOPPING (SIZE 1 HOUR, " +
      "ADVANCE BY 1 MINUTE), or put the condition in a pull query.",
  );
}
