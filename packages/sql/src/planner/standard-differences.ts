/** Where a push or persistent query, which follows ksqlDB, can differ from the same pull query (XE29, XE30, XP34). */
import { SqlError } from "../language/errors.ts";
import { comparedOperands, conjunctsOf, type Expression, findNodes, mapChildren } from "../language/expression.ts";
import { formatExpression } from "../language/format.ts";
import type { SqlType } from "../language/types.ts";
import { DIFFERENCES, SETTING_ADVICE } from "../values/differences.ts";
import { abbreviate } from "../values/invalid-value.ts";
import { isAdvisedTime, withLeadingZeros } from "../values/time-text.ts";
import { typeOf } from "./expression-checks.ts";
import { PSEUDO_COLUMNS, type Scope } from "./scope.ts";
import { isSameExpression } from "./stage.ts";

const AS_IN_KSQLDB = "In push and persistent queries, as in ksqlDB,";
const NEVER_NULL = new Set(["COUNT", "COUNT_DISTINCT", "SUM", "AVG", "NOW"]);
const KNOWN_MAX = 32;

const shown = (node: Expression) => abbreviate(formatExpression(node));

/** The columns of one query, with each meaning. */
interface Scopes {
  readonly ksqlDb: Scope;
  readonly standard: Scope;
}

/** The expressions are as written. There is one message for each kind of difference. */
export function differencesFromStandard(
  conditions: readonly Expression[],
  values: readonly Expression[],
  scopes: Scopes,
): string[] {
  const scope = scopes.ksqlDb;
  const countsRows = [...conditions, ...values].some((one) => findNodes(one, comparesCount).length > 0);
  const messages = new Map<string, string>();
  const note = (kind: string, text: string) => messages.has(kind) || messages.set(kind, `${AS_IN_KSQLDB} ${text}`);
  /** With `isCondition`, NULL has the effect of FALSE. `known` are not NULL wherever the node matters. */
  const visit = (node: Expression, isCondition: boolean, known: readonly Expression[]): void => {
    if (node.kind === "binary" && (node.operator === "AND" || node.operator === "OR")) {
      const tested = conditionsTested(node, node.operator);
      for (const side of [node.left, node.right]) visit(side, isCondition, [...known, ...tested].slice(0, KNOWN_MAX));
      return;
    }
    const operands = node.kind === "like" ? [node.operand, node.pattern] : comparedOperands(node);
    const isNullSafe = node.kind === "binary" && node.operator.startsWith("IS");
    const isNegated = "isNegated" in node && node.isNegated;
    const nullable = isNullSafe || (isCondition && !isNegated) ? undefined : operands.find(mayBeNull(known));
    if (nullable !== undefined)
      note(
        "comparison",
        `${shown(node)} is ${isNegated ? "TRUE" : "FALSE"} if ${shown(nullable)} is NULL; in standard SQL and pull ` +
          `queries it is NULL, also after NOT. To exclude such rows, add AND ${shown(nullable)} IS NOT NULL.`,
      );
    const time = node.kind === "like" ? undefined : timeComparedAsText(node, operands, scope);
    if (time !== undefined)
      note("time", `${shown(node)} compares text, not times. To compare times, write TIMESTAMP ${shown(time)}.`);
    const difference = valueDifference(node, known);
    if (difference !== null) note(node.kind === "call" ? node.name : "||", difference);
    if (node.kind === "call" && /^STDDEV(?:_SAMPLE)?$/.test(node.name) && !countsRows)
      note(
        "deviation",
        `${shown(node)} is 0 for a group with fewer than two values; in standard SQL and pull queries it is NULL. ` +
          `For that result, write CASE WHEN COUNT(${shown(node.args[0]!)}) > 1 THEN ${shown(node)} END.`,
      );
    const rounded = operandsAsText(node).find((operand) => scaleDiffers(operand, scopes));
    if (rounded !== undefined)
      note(
        "scale",
        `${shown(rounded)} keeps the scale of its DECIMAL, so its text has more zeros than in a pull query. To ` +
          "choose the scale, cast it first, as in CAST(x AS DECIMAL(18, 2)).",
      );
    const rounding = literalRounding(node);
    if (rounding !== null) messages.set(rounding, rounding);
    const whens = new Set(node.kind === "case" && node.operand === null ? node.branches.map(({ when }) => when) : []);
    mapChildren(node, (child) => {
      visit(child, whens.has(child), known);
      return child;
    });
  };
  for (const condition of conditions) visit(condition, true, []);
  for (const value of values) visit(value, false, []);
  return [...messages.values()];
}

/** The running query reports other values (XE41), but a constant is computed before it starts. */
function literalRounding(node: Expression): string | null {
  const fractionOf = (operand?: Expression) => (operand?.kind === "number" ? Number(operand.text) % 1 : 0);
  if (node.kind === "call" && node.name === "ROUND" && node.args.length === 1)
    return fractionOf(node.args[0]) === -0.5 ? DIFFERENCES.negativeTie : null;
  if (node.kind !== "cast" || node.hasPostfixCast || !["INTEGER", "BIGINT"].includes(node.type.kind)) return null;
  return Math.abs(fractionOf(node.operand)) >= 0.5 ? DIFFERENCES.truncatingCast : null;
}

/** A query that does so has probably excluded its small groups. */
function comparesCount(node: Expression): boolean {
  return comparedOperands(node).some((operand) => operand.kind === "call" && operand.name === "COUNT");
}

function operandsAsText(node: Expression): readonly Expression[] {
  if (node.kind === "cast") return node.type.kind === "STRING" ? [node.operand] : [];
  if (node.kind === "binary") return node.operator === "||" ? [node.left, node.right] : [];
  return node.kind === "call" && node.name.startsWith("CONCAT") ? node.args : [];
}

function scaleDiffers(node: Expression, { ksqlDb, standard }: Scopes): boolean {
  const isRounding = (one: Expression) => one.kind === "call" && /^(?:ROUND|TRUNC|FLOOR|CEIL)/.test(one.name);
  if (findNodes(node, isRounding).length === 0) return false;
  const [own, other] = [typeIn(ksqlDb, node), typeIn(standard, node)];
  return own?.kind === "DECIMAL" && other?.kind === "DECIMAL" && own.scale !== other.scale;
}

function typeIn(scope: Scope, node: Expression): SqlType | undefined {
  try {
    return typeOf(scope.resolve(node));
  } catch (error) {
    // A lambda's parameter and a join's key have no type in this scope.
    if (error instanceof SqlError) return undefined;
    throw error;
  }
}

/** The operands of IS NOT NULL in a chain of AND, or of IS NULL beside OR. */
function conditionsTested(node: Expression & { kind: "binary" }, operator: "AND" | "OR"): Expression[] {
  const parts = operator === "AND" ? conjunctsOf(node) : [node.left, node.right];
  return parts.flatMap((part) =>
    part.kind === "isNull" && part.isNegated === (operator === "AND") ? part.operand : [],
  );
}

function mayBeNull(known: readonly Expression[]): (node: Expression) => boolean {
  const test = (node: Expression): boolean => {
    if (known.some((one) => isSameExpression(one, node))) return false;
    if (node.kind === "column") return !PSEUDO_COLUMNS.has(node.name);
    if (node.kind === "cast" || node.kind === "unary") return test(node.operand);
    if (node.kind === "binary") return node.operator !== "||" && (test(node.left) || test(node.right));
    if (node.kind !== "call") return !["string", "number", "boolean", "unit", "isNull"].includes(node.kind);
    if (node.name === "COALESCE" || node.name === "IFNULL") return node.args.every(test);
    return !NEVER_NULL.has(node.name) && node.args.some(test);
  };
  return test;
}

function timeComparedAsText(node: Expression, operands: readonly Expression[], scope: Scope): Expression | undefined {
  const isOrdering = node.kind === "between" || (node.kind === "binary" && /^[<>]=?$/.test(node.operator));
  const padded = operands.map((one) => (one.kind === "string" ? { ...one, value: withLeadingZeros(one.value) } : one));
  const time = padded.find((one) => one.kind === "string" && isAdvisedTime(one.value, isOrdering));
  const other = time && operands.find(({ kind }) => kind !== "string");
  return other !== undefined && typeIn(scope, other)?.kind === "STRING" ? time : undefined;
}

/** SUM is reported only when it happens (XT6), because most queries have one and few sum only NULL. */
function valueDifference(node: Expression, known: readonly Expression[]): string | null {
  if (node.kind === "binary" && node.operator === "||" && [node.left, node.right].some(mayBeNull(known)))
    return (
      `${shown(node)} skips NULL; in standard SQL and pull queries it is NULL. ` +
      "To choose, write CONCAT, which skips NULL, or +, which does not."
    );
  if (node.kind !== "call") return null;
  const argument = node.args[0] && shown(node.args[0]);
  if (node.name === "STDDEV_SAMP")
    return `STDDEV_SAMP is the variance. For the standard deviation, write STDDEV_SAMPLE(${argument}).`;
  if (node.name === "CORRELATION" || node.name === "CORR")
    return (
      `${shown(node)} is NaN until both values have varied; in standard SQL and pull queries it is NULL. ` +
      SETTING_ADVICE
    );
  if (node.name !== "AVG" || !node.args.some(mayBeNull(known))) return null;
  return (
    `${shown(node)} is 0 for a group that has only NULL; in standard SQL and pull queries it is NULL. For that ` +
    `result, write CASE WHEN COUNT(${argument}) > 0 THEN ${shown(node)} END.`
  );
}
