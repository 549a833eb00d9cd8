/** Exact INTEGER and BIGINT values. Arithmetic stays on numbers until a result leaves the safe range. */
import { divisionByZero, invalidText, outOfRange } from "./invalid-value.ts";

/** A BIGINT: a number if it is a safe integer, otherwise a bigint. */
export type Long = number | bigint;

const SAFE_MAX = BigInt(Number.MAX_SAFE_INTEGER);

export function isInteger32(value: number | bigint): value is number {
  return typeof value === "number" && (value | 0) === value;
}

/** The INTEGER for an integral number. Throws a `ValueError` if it is out of range. */
export function toInteger(value: number | bigint): number {
  if (isInteger32(value)) return value | 0;
  throw outOfRange(String(value), "INTEGER", "BIGINT");
}

export function isInteger64(value: bigint): boolean {
  return BigInt.asIntN(64, value) === value;
}

/** The BIGINT for an integral value. Throws a `ValueError` if it is out of range. */
export function toLong(value: number | bigint): Long {
  if (typeof value === "number") {
    if (Number.isSafeInteger(value)) return value + 0;
    if (Number.isInteger(value) && isInteger64(BigInt(value))) return BigInt(value);
  } else {
    if (value <= SAFE_MAX && value >= -SAFE_MAX) return Number(value);
    if (isInteger64(value)) return value;
  }
  throw outOfRange(String(value), "BIGINT", "DECIMAL or DOUBLE");
}

export function parseLong(text: string, typeName = "BIGINT"): Long {
  if (!/^[+-]?\d+$/.test(text)) throw invalidText(text, typeName, "an integer such as -42");
  const approximate = Number(text);
  if (Number.isSafeInteger(approximate)) return approximate + 0;
  if (Math.abs(approximate) > 2 ** 63) throw outOfRange(text, typeName, "DECIMAL or DOUBLE");
  return toLong(BigInt(text));
}

export function addLongs(a: Long, b: Long): Long {
  if (typeof a === "number" && typeof b === "number" && Number.isSafeInteger(a + b)) return a + b;
  return toLong(BigInt(a) + BigInt(b));
}

export function subtractLongs(a: Long, b: Long): Long {
  if (typeof a === "number" && typeof b === "number" && Number.isSafeInteger(a - b)) return a - b;
  return toLong(BigInt(a) - BigInt(b));
}

export function multiplyLongs(a: Long, b: Long): Long {
  // Adding 0 turns -0 into 0.
  if (typeof a === "number" && typeof b === "number" && Number.isSafeInteger(a * b)) return a * b + 0;
  return toLong(BigInt(a) * BigInt(b));
}

/** Rounds toward zero. */
export function divideLongs(a: Long, b: Long): Long {
  if (b === 0) throw divisionByZero();
  if (typeof a === "number" && typeof b === "number") return Math.trunc(a / b) + 0;
  return toLong(BigInt(a) / BigInt(b));
}

/** Has the sign of the dividend. */
export function remainderOfLongs(a: Long, b: Long): Long {
  if (b === 0) throw divisionByZero();
  if (typeof a === "number" && typeof b === "number") return (a % b) + 0;
  return toLong(BigInt(a) % BigInt(b));
}
