/** DECIMAL values. They are limited by their type before anything expands their digits. */
import { Big } from "big.js";
import { DECIMAL_PRECISION_MAX } from "../language/limits.ts";
import type { SqlType, TypeOf } from "../language/types.ts";
import { divisionByZero, invalidText, outOfRange } from "./invalid-value.ts";

export type DecimalType = TypeOf<"DECIMAL">;

export const NUMBER_PATTERN = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d{1,9})?$/;

/** Division reads its scale from the constructor, so it has a private one. */
const Quotient = Big();

export function parseDecimal(text: string): Big {
  if (!NUMBER_PATTERN.test(text)) throw invalidText(text, "DECIMAL", "a number such as -12.50");
  return new Big(text.startsWith("+") ? text.slice(1) : text);
}

/** The number of digits before the decimal point, without leading zeros. */
export function integerDigits(value: Big): number {
  return value.c[0] === 0 ? 0 : Math.max(0, value.e + 1);
}

/** The number of digits after the decimal point, without trailing zeros. */
export function fractionDigits(value: Big): number {
  return Math.max(0, value.c.length - value.e - 1);
}

/** Rounds half up to the scale. Throws a `ValueError` if the result exceeds the precision. */
export function fitDecimal(value: Big, type: { readonly precision: number; readonly scale: number }): Big {
  const rounded = fractionDigits(value) > type.scale ? value.round(type.scale, Big.roundHalfUp) : value;
  if (integerDigits(rounded) <= type.precision - type.scale) return rounded;
  throw outOfRange(value.toString(), `DECIMAL(${type.precision}, ${type.scale})`, "a larger precision");
}

/** Rounds half up to the scale. */
export function divideDecimals(dividend: Big, divisor: Big, scale: number): Big {
  if (divisor.c[0] === 0) throw divisionByZero();
  Quotient.DP = scale;
  return new Big(new Quotient(dividend).div(divisor));
}

export function decimalToDouble(value: Big): number {
  return Number(value.toString());
}

/** The DECIMAL that holds every value of an INTEGER, BIGINT or DECIMAL type. */
export function asDecimalType(type: SqlType): DecimalType {
  if (type.kind === "DECIMAL") return type;
  return { kind: "DECIMAL", precision: type.kind === "INTEGER" ? 10 : 19, scale: 0 };
}

/** Beyond the largest precision, the fraction gives up digits first, down to 6. */
export function boundedDecimalType(wholeDigits: number, scale: number): DecimalType {
  const boundedScale = Math.min(scale, Math.max(6, DECIMAL_PRECISION_MAX - wholeDigits));
  const precision = Math.max(1, Math.min(wholeDigits + boundedScale, DECIMAL_PRECISION_MAX));
  return { kind: "DECIMAL", precision, scale: boundedScale };
}
