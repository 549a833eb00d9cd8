/** Arithmetic and concatenation (XE7 to XE10, XE31). */
import type { Big } from "big.js";
import { SqlError } from "../language/errors.ts";
import type { ArithmeticOperator, Expression, ExpressionOf } from "../language/expression.ts";
import { BIGINT, BYTES, formatType, type SqlType, STRING } from "../language/types.ts";
import {
  addLongs,
  divideLongs,
  type Long,
  multiplyLongs,
  remainderOfLongs,
  subtractLongs,
  toInteger,
} from "../values/bigint.ts";
import { commonType, isNumeric } from "../values/cast.ts";
import { asDecimalType, boundedDecimalType, type DecimalType, divideDecimals, fitDecimal } from "../values/decimal.ts";
import { divisionByZero } from "../values/invalid-value.ts";
import { checkLength } from "../values/limits.ts";
import { failingOnNumericError } from "../values/query-failure.ts";
import { COMPUTED_DURATION, DURATION } from "../values/time.ts";
import { isTimeText } from "../values/time-text.ts";
import { WRITTEN_OPERATIONS } from "../values/written-numbers.ts";
import { asTimestamp, cast, describeOperand, isTimeType } from "./coercion.ts";
import { type Compiled, constantOf, derive, deriveBinary, deriveUnary } from "./compiled.ts";
import { checkingEpochUnits } from "./epoch-units.ts";
import { literalText } from "./literals.ts";

type Operations<T> = Readonly<Record<ArithmeticOperator, (a: T, b: T) => T>>;

const INTEGER_OPERATIONS: Operations<number> = {
  "+": (a, b) => toInteger(a + b),
  "-": (a, b) => toInteger(a - b),
  "*": (a, b) => toInteger(multiplyLongs(a, b)),
  "/": (a, b) => toInteger(divideLongs(a, b)),
  "%": (a, b) => toInteger(remainderOfLongs(a, b)),
};

const BIGINT_OPERATIONS: Operations<Long> = {
  "+": addLongs,
  "-": subtractLongs,
  "*": multiplyLongs,
  "/": divideLongs,
  "%": remainderOfLongs,
};

const DOUBLE_OPERATIONS: Operations<number> = {
  "+": (a, b) => a + b,
  "-": (a, b) => a - b,
  "*": (a, b) => a * b,
  "/": (a, b) => a / b,
  "%": (a, b) => a % b,
};

function decimalOperations(type: DecimalType): Operations<Big> {
  return {
    "+": (a, b) => fitDecimal(a.plus(b), type),
    "-": (a, b) => fitDecimal(a.minus(b), type),
    "*": (a, b) => fitDecimal(a.times(b), type),
    "/": (a, b) => fitDecimal(divideDecimals(a, b, type.scale), type),
    "%": (a, b) => {
      if (b.c[0] === 0) throw divisionByZero();
      return fitDecimal(a.mod(b), type);
    },
  };
}

function decimalResultType(operator: ArithmeticOperator, a: DecimalType, b: DecimalType): DecimalType {
  const aDigits = a.precision - a.scale;
  const bDigits = b.precision - b.scale;
  if (operator === "*") return boundedDecimalType(aDigits + bDigits + 1, a.scale + b.scale);
  if (operator === "/") return boundedDecimalType(aDigits + b.scale, Math.max(6, a.scale + b.precision + 1));
  const digits = operator === "%" ? Math.min(aDigits, bDigits) : Math.max(aDigits, bDigits) + 1;
  return boundedDecimalType(digits, Math.max(a.scale, b.scale));
}

function isInstant(operand: Compiled): boolean {
  const text = literalText(operand);
  return text === undefined ? ["TIMESTAMP", "DATE", "STRING"].includes(operand.type.kind) : isTimeText(text);
}

export function compileArithmetic(
  operator: ArithmeticOperator,
  left: Compiled,
  right: Compiled,
  { at, isStrict, isDecimal, hasTime: subtractsTime }: Expression,
): Compiled {
  const operationOf = <T extends Long | Big>({ [operator]: plain }: Operations<T>): ((a: T, b: T) => T) => {
    const apply = subtractsTime ? checkingEpochUnits(plain, "difference") : plain;
    return isStrict ? failingOnNumericError(apply) : apply;
  };
  if (operator === "-" && isInstant(left) && isInstant(right)) {
    const isDays = left.type.kind === "DATE" && right.type.kind === "DATE";
    return isDays
      ? deriveBinary(BIGINT, left, right, subtractLongs)
      : deriveBinary(DURATION, asTimestamp(left), asTimestamp(right), subtractLongs);
  }
  const type = commonType(left.type, right.type);
  if (type?.kind === "STRING" && operator === "+") return deriveBinary(STRING, left, right, joinStrings);
  if (type === null || !(isNumeric(type) || type.kind === "NULL")) {
    const hasTime = isTimeType(left.type) || isTimeType(right.type);
    const fix = hasTime
      ? "use a function such as DATEADD, TIMESTAMPADD or UNIX_TIMESTAMP"
      : "convert an operand with CAST";
    throw new SqlError(
      `cannot apply ${operator} to ${describeOperand(left)} and ${describeOperand(right)}; ${fix}`,
      at,
    );
  }
  if (left.type.kind === "NULL" || right.type.kind === "NULL") return constantOf(type, null);
  if (type.kind === "INTEGER") return deriveBinary(type, left, right, operationOf(INTEGER_OPERATIONS));
  // A duration plus a number may be a time, so the result is a plain BIGINT.
  const durations = [left, right].filter((one) => one.type === DURATION || one.type === COMPUTED_DURATION);
  const long = durations.length === ("+-".includes(operator) ? 2 : 1) ? COMPUTED_DURATION : BIGINT;
  if (type.kind === "BIGINT") return deriveBinary(long, left, right, operationOf(BIGINT_OPERATIONS));
  if (type.kind === "DOUBLE") {
    const operation = operationOf(isDecimal ? WRITTEN_OPERATIONS : DOUBLE_OPERATIONS);
    return deriveBinary(type, cast(left, type), cast(right, type), operation);
  }
  const leftType = asDecimalType(left.type);
  const rightType = asDecimalType(right.type);
  const result = decimalResultType(operator, leftType, rightType);
  return deriveBinary(result, cast(left, leftType), cast(right, rightType), operationOf(decimalOperations(result)));
}

export function compileSign(operator: "+" | "-", operand: Compiled, { at, isStrict }: Expression): Compiled {
  const { type } = operand;
  if (!isNumeric(type) && type.kind !== "NULL") {
    throw new SqlError(`cannot apply ${operator} to ${formatType(type)}; convert it to a number with CAST`, at);
  }
  const negate = negationFor(type);
  return operator === "+" ? operand : deriveUnary(type, operand, isStrict ? failingOnNumericError(negate) : negate);
}

function negationFor(type: SqlType): (value: never) => Long | Big {
  if (type.kind === "INTEGER") return (value: number) => toInteger(-value);
  if (type.kind === "BIGINT") return (value: Long) => subtractLongs(0, value);
  return type.kind === "DECIMAL" ? (value: Big) => value.neg() : (value: number) => -value;
}

function joinStrings(a: string, b: string): string {
  checkLength(a.length + b.length);
  return a + b;
}

function joinBytes(a: Uint8Array, b: Uint8Array): Uint8Array {
  checkLength(a.length + b.length);
  const joined = new Uint8Array(a.length + b.length);
  joined.set(a);
  joined.set(b, a.length);
  return joined;
}

export function compileConcatenation(
  left: Compiled,
  right: Compiled,
  { isStandard, at }: ExpressionOf<"binary">,
): Compiled {
  const kind = commonType(left.type, right.type)?.kind;
  if (kind !== "STRING" && kind !== "BYTES" && kind !== "NULL") {
    const operands = `${describeOperand(left)} and ${describeOperand(right)}`;
    throw new SqlError(`cannot apply || to ${operands}; convert them with CAST(... AS STRING)`, at);
  }
  const join = kind === "BYTES" ? joinBytes : joinStrings;
  if (isStandard) return deriveBinary(kind === "BYTES" ? BYTES : STRING, left, right, join);
  const empty = kind === "BYTES" ? new Uint8Array() : "";
  const first = left.evaluate;
  const second = right.evaluate;
  return derive(kind === "BYTES" ? BYTES : STRING, [left, right], (row) =>
    join((first(row) ?? empty) as never, (second(row) ?? empty) as never),
  );
}
