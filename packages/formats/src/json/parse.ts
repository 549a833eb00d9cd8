/** Reads JSON without rounding its numbers. Each parser throws a `SyntaxError` as `JSON.parse` does. */
import { ownValue } from "@vitrine/core";

/**
 * Matches every number in JSON text that has more digits, or a larger exponent, than a double holds. It looks only
 * where a value can begin, because the `4e123` in many a UUID would otherwise match.
 */
export const MAY_BE_ROUNDED = /(?:^|[:,[])\s*(-?\d(?:[\d.]{15}|[\d.]{0,14}[eE][+-]?\d{3})[\d.eE+-]*)/;
const EACH_LONG_NUMBER = new RegExp(MAY_BE_ROUNDED, "g");
/** Rules out most texts in half the time. With the repetition written out, V8 skips several characters at a step. */
const MAY_HAVE_LONG_NUMBER = new RegExp(`\\d(?:${"[\\d.]".repeat(15)}|[eE][\\d+-]\\d\\d+(?![\\w"-]))`);

/** Whether `JSON.parse` may change a number's digits. It keeps those of a printed double, as in 0.30000000000000004. */
export function hasRoundedNumber(text: string): boolean {
  if (!MAY_HAVE_LONG_NUMBER.test(text)) return false;
  EACH_LONG_NUMBER.lastIndex = 0;
  for (let found = EACH_LONG_NUMBER.exec(text); found !== null; found = EACH_LONG_NUMBER.exec(text)) {
    const double = Number(found[1]);
    if (String(double) !== found[1] || !hasOnlySafeNumbers(double)) return true;
  }
  return false;
}

/** Returns the value for the number `holder[name]`, given its source text and the nearest double. */
export type NumberReader = (source: string, double: number, holder: object, name: string) => unknown;

/** Several times slower than `JSON.parse`, so callers first check whether the text needs it. */
export function parseWithNumbers(text: string, read: NumberReader): unknown {
  return JSON.parse(text, function (this: object, name, value: unknown, context?: { readonly source: string }) {
    // Older browsers pass no context.
    return typeof value === "number" && context !== undefined ? read(context.source, value, this, name) : value;
  });
}

/** An integer literal as a number if it is a safe integer, otherwise as a bigint. Null for any other literal. */
export function exactInteger(source: string, double: number): number | bigint | null {
  if (!/^-?\d+$/.test(source)) return null;
  return Number.isSafeInteger(double) ? double : BigInt(source);
}

/** Integers beyond the safe range become bigints. Fractions become the nearest double. */
export function parseExact(text: string): unknown {
  const value: unknown = JSON.parse(text);
  // Checking the result costs less than searching the text for long numbers.
  if (hasOnlySafeNumbers(value)) return value;
  return parseWithNumbers(text, (source, double) => exactInteger(source, double) ?? double);
}

/** A number that JavaScript would print differently, such as `1.0`, becomes a `RawJSON`. */
export function parseWithSource(text: string): unknown {
  return parseWithNumbers(text, (source, double) => (String(double) === source ? double : JSON.rawJSON(source)));
}

/** Beyond the safe integers, a double may differ from the number in the text. */
export function hasOnlySafeNumbers(value: unknown): boolean {
  if (typeof value === "number") return value <= Number.MAX_SAFE_INTEGER && value >= Number.MIN_SAFE_INTEGER;
  if (typeof value !== "object" || value === null) return true;
  if (Array.isArray(value)) return value.every(hasOnlySafeNumbers);
  for (const name in value) if (!hasOnlySafeNumbers(ownValue(value as Record<string, unknown>, name))) return false;
  return true;
}

/** A value that `JSON.stringify` writes as the exact integer. */
export function exactNumber(value: bigint | "-0.0"): unknown {
  return JSON.rawJSON(String(value));
}

/** Any object other than an array, including an `ExactNumber`. */
export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
