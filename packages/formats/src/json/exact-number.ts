/** JSON numbers as exact decimals. A double stands for its shortest decimal spelling, so 0.01 is one hundredth. */
import { compareDecimals, type NormalizedDecimal, normalizeDecimal } from "../decimal/decimal.ts";

/** A number that a double may not hold, as it was written. */
export class ExactNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  toString(): string {
    return this.text;
  }

  toJSON(): unknown {
    return JSON.rawJSON(this.text);
  }
}

export type JsonNumber = number | ExactNumber;

export function isNumber(value: unknown): value is JsonNumber {
  return typeof value === "number" || value instanceof ExactNumber;
}

/** `double` is the parsed `text`. */
export function numberOf(text: string, double: number): JsonNumber {
  const exact = new ExactNumber(text);
  // A long integer keeps its spelling even where `1e+23` would be equal.
  if (!Number.isFinite(double) || (Math.abs(double) > Number.MAX_SAFE_INTEGER && /^-?\d+$/.test(text))) return exact;
  return String(double) === text || compareNumbers(exact, double) === 0 ? double : exact;
}

/** The double that was printed as this number, with however many digits; null if there is none. */
export function doubleOf(value: JsonNumber): number | null {
  const double = Number(value);
  if (typeof value === "number") return value;
  if (!Number.isFinite(double)) return null;
  const printed = double.toPrecision(Math.min(100, Math.max(1, decimalOf(value).digits.length)));
  return compareNumbers(value, double) === 0 || compareDecimals(value.text, printed) === 0 ? double : null;
}

export function isInteger(value: JsonNumber): boolean {
  return typeof value === "number" ? Number.isInteger(value) : decimalOf(value).exponent >= 0;
}

/** Negative, zero or positive. */
export function compareNumbers(left: JsonNumber, right: JsonNumber): number {
  if (typeof left === "number" && typeof right === "number") return left - right;
  return compareDecimals(String(left), String(right));
}

export function isMultipleOf(value: JsonNumber, divisor: JsonNumber): boolean {
  const [a, b] = [decimalOf(value), decimalOf(divisor)];
  if (a.sign === 0) return true;
  if (b.sign === 0 || a.exponent < b.exponent) return false;
  // More tens than the divisor has factors of 2 or 5 change nothing, and 1e999999999 must not be written out.
  const tens = Math.min(a.exponent - b.exponent, b.digits.length * 4);
  return (BigInt(a.digits) * 10n ** BigInt(tens)) % BigInt(b.digits) === 0n;
}

/** The same text for equal numbers. */
export function numberKey(value: JsonNumber): string {
  const double = Number(value);
  if (typeof value === "number" || (Number.isFinite(double) && compareNumbers(value, double) === 0))
    return String(double);
  const { sign, digits, exponent } = decimalOf(value);
  return `${sign}*${digits}e${exponent}`;
}

function decimalOf(value: JsonNumber): NormalizedDecimal {
  return normalizeDecimal(String(value))!;
}
