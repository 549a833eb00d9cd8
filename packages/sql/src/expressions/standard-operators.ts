/** CAST, arithmetic and AT TIME ZONE in a pull query (XE30, XE37, XE38). */
import type { Big } from "big.js";
import type { ArithmeticOperator, Expression, ExpressionOf } from "../language/expression.ts";
import { DATE, type SqlType, TIMESTAMP } from "../language/types.ts";
import { type Long, toInteger } from "../values/bigint.ts";
import { booleanParser, type Caster, casterFor } from "../values/cast.ts";
import { equalityFor } from "../values/compare.ts";
import {
  areAlmostEqual,
  DIFFERENCES,
  differsFromPull,
  hasMicroseconds,
  hasRoundingError,
  intendedDecimal,
  isRoundingError,
  noting,
} from "../values/differences.ts";
import { DATE_TEXT, DURATION, isDateText } from "../values/time.ts";
import { isTimeText, parseTimeText } from "../values/time-text.ts";
import type { Row, Value } from "../values/value.ts";
import { compileArithmetic } from "./arithmetic.ts";
import { cast } from "./coercion.ts";
import { type Compiled, derive, deriveBinary, deriveUnary } from "./compiled.ts";

export const isInteger = ({ kind }: SqlType) => kind === "INTEGER" || kind === "BIGINT";

const SPELLINGS_OF_TRUE = /^(?:t|true|y|yes|1)$/i;

const dropsFraction = (from: SqlType, to: SqlType) =>
  isInteger(to) && (from.kind === "DOUBLE" || from.kind === "DECIMAL");

/** Every query truncates, and reports it (XE41). */
const notingTruncation = (plain: Caster): Caster =>
  noting(DIFFERENCES.truncatingCast, plain, (whole, x) => Math.abs(intendedDecimal(Number(x)) - Number(whole)) >= 0.5);

/** A CAST with ksqlDB's result, which reports a value for which a pull query has another (XE39). */
export function ksqlDbCast(operand: Compiled, { type, at, spelling }: ExpressionOf<"cast">): Compiled {
  if (spelling === "::NUMERIC" && operand.type.kind === "DOUBLE") {
    const message = differsFromPull("a cast to NUMERIC keeps the rounding error of a DOUBLE");
    const format = noting(message, casterFor(operand.type, type)!, (_text, x) => hasRoundingError(x));
    return deriveUnary(type, operand, format);
  }
  // A constant must stay folded, because a stored plan may pass it where a literal is required. It gets advice instead.
  if (dropsFraction(operand.type, type) && operand.constant === undefined)
    return deriveUnary(type, operand, notingTruncation(casterFor(operand.type, type)!));
  if (operand.type.kind !== "STRING" || type.kind !== "BOOLEAN") return cast(operand, type, at);
  const standard = booleanParser(SPELLINGS_OF_TRUE);
  const parse = noting(
    differsFromPull("CAST to BOOLEAN makes FALSE of 'yes', 'y', 't' and '1'"),
    (text: string) => text.trim().toLowerCase() === "true",
    (result, text) => !result && standard(text),
  );
  return deriveUnary(type, operand, parse);
}

export function standardCast(
  operand: Compiled,
  { operand: written, type, at, spelling }: ExpressionOf<"cast">,
): Compiled {
  // Like PostgreSQL, a cast to NUMERIC drops the rounding error.
  if (spelling !== undefined && operand.type.kind === "DOUBLE")
    return deriveUnary(type, operand, (x: number) => String(spelling === "::NUMERIC" ? intendedDecimal(x) : x));
  // A query that casts a column of time text to STRING takes it for a TIMESTAMP.
  if (written.kind === "slot" && operand.type.kind === "STRING" && type.kind === "STRING")
    return deriveUnary(
      type,
      operand,
      noting(
        DIFFERENCES.timestampText,
        (text: string) => text,
        (text) => text[10] === "T" && isTimeText(text),
      ),
    );
  const plain = casterFor(operand.type, type);
  const caster = plain && standardCasterFor(operand.type, type, plain);
  return caster === null ? cast(operand, type, at) : deriveUnary(type, operand, caster);
}

/** Null if `plain` is standard. */
function standardCasterFor(from: SqlType, to: SqlType, plain: Caster): ((value: never) => Value) | null {
  if (from.kind === "STRING" && to.kind === "BOOLEAN") return booleanParser(SPELLINGS_OF_TRUE);
  if (from.kind === "STRING" && (to.kind === "DATE" || to.kind === "TIME")) {
    const partOf = casterFor(TIMESTAMP, to)!;
    return (text: string) => (isTimeText(text) ? partOf(parseTimeText(text)) : plain(text));
  }
  if (to.kind === "STRING" && (from.kind === "TIMESTAMP" || from === DURATION))
    return noting(from === DURATION ? DIFFERENCES.durationText : DIFFERENCES.timestampText, plain, () => true);
  if (dropsFraction(from, to)) return notingTruncation(plain);
  if (from.kind !== "DOUBLE") return null;
  if (to.kind === "STRING") return noting(DIFFERENCES.doubleText, plain, () => true);
  if (to.kind !== "DECIMAL") return null;
  const isEqual = equalityFor(to);
  return noting(
    DIFFERENCES.binaryFraction,
    plain,
    (result, x) => !isEqual(result, plain(intendedDecimal(x as number))),
  );
}

type Check = readonly [message: string, differs: (result: never, a: never, b: never) => boolean];

/** `rounding` names the function that rounds the result, if there is one. */
export function standardArithmetic(
  operator: ArithmeticOperator,
  left: Compiled,
  right: Compiled,
  { at, expectsFraction, dividesUndeclared }: Expression,
  rounding: string | undefined,
): Compiled {
  const [date, days] = operator === "+" && isInteger(left.type) ? [right, left] : [left, right];
  if (
    "+-".includes(operator) &&
    (date.type.kind === "DATE" || date.type === DATE_TEXT) &&
    isInteger(days.type) &&
    days.type !== DURATION
  ) {
    const sign = operator === "+" ? 1 : -1;
    return deriveBinary(DATE, cast(date, DATE), days, (day: number, count: Long) =>
      toInteger(day + sign * Number(count)),
    );
  }
  const plain = compileArithmetic(operator, left, right, at);
  const { type } = plain;
  const isDate = (operand: Compiled, value: Value) => operand.type.kind === "DATE" || isDateText(value);
  let check: Check | undefined;
  if (type === DURATION)
    check = [DIFFERENCES.datesAsText, (ms: Long, a, b) => ms !== 0 && isDate(left, a) && isDate(right, b)];
  else if (type.kind === "DOUBLE" && "+-".includes(operator))
    check = [
      DIFFERENCES.binaryFraction,
      (result, a, b) => isRoundingError(result, a) && areAlmostEqual(Math.abs(a), Math.abs(b)),
    ];
  else if (type.kind === "DOUBLE" && operator === "%")
    check = [
      DIFFERENCES.binaryFraction,
      (rest, a, b) => isRoundingError(rest, a) || isRoundingError(Math.abs(b) - Math.abs(rest), a),
    ];
  else if (operator === "/" && type.kind === "DECIMAL" && rounding === undefined)
    check = [DIFFERENCES.shortQuotient, (result: Big, a, b) => Math.abs(Number(result) * b - a) > Math.abs(a) * 1e-12];
  else if ((expectsFraction || dividesUndeclared) && isInteger(type) && rounding !== "TRUNC")
    check = [
      expectsFraction ? DIFFERENCES.integerQuotient : DIFFERENCES.undeclaredQuotient,
      (_result, a, b) => a % b !== 0 && (rounding !== "FLOOR" || a / b < 0),
    ];
  if (check === undefined) return plain;
  // The operands are evaluated once, and the check gets numbers of every type as a DOUBLE.
  const seen: Value[] = [null, null];
  const [first, second] = [left, right].map((operand, side) => {
    const asChecked = (value: Value) => (typeof value === "string" ? value : Number(value));
    if (operand.constant !== undefined) {
      seen[side] = asChecked(operand.constant);
      return operand;
    }
    return deriveUnary(operand.type, operand, (value: Value) => {
      seen[side] = asChecked(value);
      return value;
    });
  });
  const [message, differs] = check;
  const { evaluate } = compileArithmetic(operator, first!, second!, at);
  return derive(
    type,
    [left, right],
    noting(
      message,
      evaluate,
      (result) => result !== null && differs(result as never, seen[0] as never, seen[1] as never),
    ),
  );
}

/** The parser gives the 'UTC' that it adds the position of the call. */
function isAtTimeZone({ name, args: [, from], at }: ExpressionOf<"call">): boolean {
  return name === "CONVERT_TZ" && at !== undefined && from?.at?.offset === at.offset;
}

function isLocalTime(node: Expression, row: Row): boolean {
  if (node.kind === "cast") return node.operand.kind !== "string" || isLocalTime(node.operand, row);
  if (node.kind === "call") return node.name === "CONVERT_TZ" || node.args.some((one) => isLocalTime(one, row));
  const text = node.kind === "slot" ? row[node.index] : node.kind === "string" && node.value;
  return typeof text === "string" && /^\d{4}-\d\d-\d\d(?:[T ][\d:.]+)?$/.test(text);
}

export function notingLocalTimes(call: ExpressionOf<"call">, evaluate: Compiled["evaluate"]): Compiled["evaluate"] {
  const [time, , zone] = call.args;
  if (!call.isStandard || !isAtTimeZone(call) || (zone?.kind === "string" && zone.value === "UTC")) return evaluate;
  return noting(DIFFERENCES.localTime, evaluate, (result, row) => result !== null && isLocalTime(time!, row));
}

/** For an operand that `parent` may parse as a time. */
export function notingMicroseconds(operand: Compiled, parent: Expression): Compiled {
  const { type, constant, evaluate } = operand;
  if (!parent.isStandard || type.kind !== "STRING" || (constant !== undefined && !hasMicroseconds(constant)))
    return operand;
  const parses = /^(?:-|TIME|TIMESTAMP(?:ADD|SUB)?|ADD_INTERVAL|CONVERT_TZ)$/.test(operationOf(parent));
  return parses ? { type, evaluate: noting(DIFFERENCES.microseconds, evaluate, hasMicroseconds) } : operand;
}

export const ignoresMicroseconds = (node: Expression): boolean =>
  /^(?:DATE|DATE_TRUNC|DATE_PART|FORMAT_TIMESTAMP|YEAR|MONTH|DAY|HOUR|MINUTE)$/.test(operationOf(node));

const operationOf = (node: Expression) =>
  node.kind === "cast"
    ? node.type.kind
    : node.kind === "call"
      ? node.name
      : node.kind === "binary"
        ? node.operator
        : "";
