/** JSON with exact integers: an integer that a double cannot represent is a bigint. */
import { ownValue } from "@vitrine/core";

/** ECMAScript 2026 APIs that TypeScript's library does not declare yet. */
interface JsonWithSource {
  parse(
    text: string,
    reviver: (name: string, value: unknown, context: { readonly source?: string }) => unknown,
  ): unknown;
  rawJSON(text: string): unknown;
}

const json = JSON as unknown as JsonWithSource;

/** Throws SyntaxError as `JSON.parse` does. */
export function parseExact(text: string): unknown {
  const value: unknown = JSON.parse(text);
  // Parsing is several times faster without a reviver, and checking the result costs less than searching the text for
  // long numbers.
  if (hasOnlySafeNumbers(value)) return value;
  return json.parse(text, (_name, member, { source }) =>
    typeof member === "number" && source !== undefined && !Number.isSafeInteger(member) && /^-?\d+$/.test(source)
      ? BigInt(source)
      : member,
  );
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
  return json.rawJSON(String(value));
}
