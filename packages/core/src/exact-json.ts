/** JSON with exact integers: an integer that a double cannot represent is a bigint. */

import { ownValue } from "./chosen-names.ts";

/** What TypeScript's library does not have yet (ECMAScript 2026). */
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
  // Without a reviver parsing is several times as fast, and to look at the value costs less than to look for long numbers in the text.
  if (hasOnlySafeNumbers(value)) return value;
  return json.parse(text, (_name, member, { source }) =>
    typeof member === "number" && source !== undefined && !Number.isSafeInteger(member) && /^-?\d+$/.test(source)
      ? BigInt(source)
      : member,
  );
}

/** Beyond the safe integers a double may stand for another number than the text had. */
export function hasOnlySafeNumbers(value: unknown): boolean {
  if (typeof value === "number") return value <= Number.MAX_SAFE_INTEGER && value >= Number.MIN_SAFE_INTEGER;
  if (typeof value !== "object" || value === null) return true;
  if (Array.isArray(value)) return value.every(hasOnlySafeNumbers);
  for (const name in value) if (!hasOnlySafeNumbers(ownValue(value as Record<string, unknown>, name))) return false;
  return true;
}

/** What `JSON.stringify` writes as the number with all its digits. */
export function exactNumber(value: bigint | "-0.0"): unknown {
  return json.rawJSON(String(value));
}
