/** The text of DOUBLE values, as in Java. */
import { NUMBER_PATTERN } from "./decimal.ts";
import { invalidText, outOfRange } from "./invalid-value.ts";

/** Java's `Double.toString`: `1.0`, `0.001`, `1.0E-4` and `1.0E7`. */
export function formatDouble(value: number): string {
  const magnitude = Math.abs(value);
  if (magnitude >= 1e-3 && magnitude < 1e7) return Number.isInteger(value) ? `${value}.0` : String(value);
  if (value === 0) return Object.is(value, -0) ? "-0.0" : "0.0";
  if (!Number.isFinite(value)) return String(value);
  const shortest = value.toExponential();
  return (shortest.includes(".") ? shortest : value.toExponential(1)).replace(/e\+?/, "E");
}

export function parseDouble(text: string): number {
  if (/^(?:NaN|[+-]?Infinity)$/.test(text)) return Number(text);
  if (!NUMBER_PATTERN.test(text)) throw invalidText(text, "DOUBLE", "a number such as -1.5 or 2e10");
  const value = Number(text);
  if (!Number.isFinite(value)) throw outOfRange(text, "DOUBLE", "DECIMAL");
  return value;
}
