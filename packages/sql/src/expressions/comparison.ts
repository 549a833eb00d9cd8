/** Comparisons and IN (XE11 to XE13). */
import type { Big } from "big.js";
import { type Position, SqlError } from "../language/errors.ts";
import type { ComparisonOperator } from "../language/expression.ts";
import { BIGINT, BOOLEAN, DOUBLE, formatType, type SqlType, TIMESTAMP } from "../language/types.ts";
import { commonType, isNumeric } from "../values/cast.ts";
import { comparatorFor, equalityFor, identityFor, isCompound, isPrimitive } from "../values/compare.ts";
import { fractionDigits, integerDigits } from "../values/decimal.ts";
import { parseTimestamp } from "../values/time.ts";
import type { Evaluator, Value } from "../values/value.ts";
import { cast, coerce, describeOperand, isTimeType, unify } from "./coercion.ts";
import { attempt, type Compiled, constantOf, derive } from "./compiled.ts";
import { literalText, numberLiteral } from "./literals.ts";

type Test = (a: Value, b: Value) => boolean;
type PlainOperator = Exclude<ComparisonOperator, "IS DISTINCT FROM" | "IS NOT DISTINCT FROM">;

/** They also apply to strings, booleans and bigints. */
const PRIMITIVE_TESTS: Readonly<Record<PlainOperator, (a: number, b: number) => boolean>> = {
  "=": (a, b) => a === b,
  "<>": (a, b) => a !== b,
  "<": (a, b) => a < b,
  "<=": (a, b) => a <= b,
  ">": (a, b) => a > b,
  ">=": (a, b) => a >= b,
};

/** A DOUBLE distinguishes all decimal numbers of this many digits. */
const DOUBLE_DIGITS = 15;

export function compileComparison(
  operator: ComparisonOperator,
  leftOperand: Compiled,
  rightOperand: Compiled,
  at: Position | undefined,
): Compiled {
  const isOrdering = ["<", "<=", ">", ">="].includes(operator);
  const left = adapt(leftOperand, rightOperand.type, isOrdering, at);
  const right = adapt(rightOperand, leftOperand.type, isOrdering, at);
  const type = commonType(left.type, right.type);
  if (type === null) {
    const operands = `${describeOperand(leftOperand)} with ${describeOperand(rightOperand)}`;
    throw new SqlError(`cannot compare ${operands}; convert one of them to the type of the other`, at);
  }
  if (isOrdering && isCompound(type)) {
    throw new SqlError(`${formatType(type)} values have no order; use = or <>, or compare their elements`, at);
  }
  const first = cast(left, type, at).evaluate;
  const second = cast(right, type, at).evaluate;
  return derive(BOOLEAN, [left, right], evaluatorFor(operator, type, first, second));
}

function evaluatorFor(operator: ComparisonOperator, type: SqlType, first: Evaluator, second: Evaluator): Evaluator {
  if (operator === "IS DISTINCT FROM" || operator === "IS NOT DISTINCT FROM") {
    const isEqual = equalityFor(type);
    const expected = operator === "IS NOT DISTINCT FROM";
    return (row) => isEqual(first(row), second(row)) === expected;
  }
  const holds = PRIMITIVE_TESTS[operator];
  const compare = comparatorFor(type);
  const test: Test = isPrimitive(type) ? (holds as Test) : (a, b) => holds(compare(a, b), 0);
  return (row) => {
    const a = first(row);
    if (a === null) return false;
    const b = second(row);
    return b !== null && test(a, b);
  };
}

/** The conversions that only comparisons make, given the type of the other operand. */
function adapt(operand: Compiled, other: SqlType, isOrdering: boolean, at: Position | undefined): Compiled {
  const { kind } = operand.type;
  const text = literalText(operand);
  if (text !== undefined) {
    if (other.kind === "BIGINT" && isOrdering && /^\d{4}$/.test(text)) {
      throw new SqlError(`'${text}' may be a year or a number; write '${text}-01-01' or ${text}`, at);
    }
    if (isNumeric(other)) return numberLiteral(text.trim()) ?? asEpochMs(operand, other);
    if (isTimeType(other) || other.kind === "BOOLEAN") return coerceForComparison(operand, other, at);
  }
  if ((kind === "STRING" && isTimeType(other)) || (kind === "DATE" && other.kind === "TIMESTAMP")) {
    return cast(operand, other, at);
  }
  // As in `ROWTIME > NOW() - INTERVAL '1' HOUR`. Both are milliseconds since 1970.
  if (other.kind === "BIGINT" && (kind === "TIMESTAMP" || kind === "DATE")) {
    return derive(BIGINT, [operand], cast(operand, TIMESTAMP, at).evaluate);
  }
  // `amount > 1.5` is exact without a DECIMAL per row.
  const isInteger = other.kind === "INTEGER" || other.kind === "BIGINT";
  if (isInteger && kind === "DECIMAL" && operand.constant !== undefined && operand.constant !== null) {
    const value = operand.constant as Big;
    if (integerDigits(value) + fractionDigits(value) <= DOUBLE_DIGITS) return cast(operand, DOUBLE, at);
  }
  return operand;
}

function coerceForComparison(literal: Compiled, other: SqlType, at: Position | undefined): Compiled {
  if (other.kind === "BOOLEAN") return literal.coerceLiteral?.(other) ?? literal;
  return coerce(literal, other, "the compared value", at);
}

/** ROWTIME, WINDOWSTART and WINDOWEND are BIGINT columns that users compare with ISO strings. */
function asEpochMs(operand: Compiled, other: SqlType): Compiled {
  const text = literalText(operand);
  if (other.kind !== "BIGINT" || text === undefined || numberLiteral(text.trim()) !== null) return operand;
  const ms = attempt(() => parseTimestamp(text.trim()));
  return ms === undefined ? operand : constantOf(BIGINT, ms);
}

export function compileIn(operand: Compiled, list: readonly Compiled[], at: Position | undefined): Compiled {
  const operands = [operand, ...list.map((item) => asEpochMs(item, operand.type))];
  const hasTimestamp = operands.some((item) => item.type.kind === "TIMESTAMP");
  const comparable = operands.map((item) => (hasTimestamp && item.type.kind === "DATE" ? cast(item, TIMESTAMP) : item));
  const { type, items } = unify(comparable, "each value of IN", at);
  const [{ evaluate } = operand, ...candidates] = items;
  const identify = identityFor(type);
  const isEqual = equalityFor(type);
  const constants = new Set<Value>();
  const computed: Evaluator[] = [];
  for (const candidate of candidates) {
    if (candidate.constant === undefined) computed.push(candidate.evaluate);
    else constants.add(identify(candidate.constant));
  }
  return derive(BOOLEAN, items, (row) => {
    const value = evaluate(row);
    if (value === null || Number.isNaN(value)) return false;
    if (constants.has(identify(value))) return true;
    for (const candidate of computed) if (isEqual(value, candidate(row))) return true;
    return false;
  });
}
