/** Values as JSON. Integers keep all their digits, and NaN and the infinities are strings. */
import { ownValue } from "@vitrine/core";
import { exactNumber } from "./parse.ts";

export function formatExact(value: unknown): string {
  return JSON.stringify(value, exactMember);
}

/** Also keeps the sign of a floating-point zero. */
export function formatEditable(value: unknown): string {
  // A replacer makes it several times slower.
  if (isPlainJson(value)) return JSON.stringify(value);
  return JSON.stringify(value, (name, member: unknown) =>
    Object.is(member, -0) ? exactNumber("-0.0") : exactMember(name, member),
  );
}

/** Whether `JSON.stringify` writes the value correctly, as it does for most records. */
export function isPlainJson(value: unknown): boolean {
  if (typeof value === "number") return Number.isFinite(value) && !Object.is(value, -0);
  if (typeof value !== "object" || value === null) return typeof value !== "bigint";
  if (value instanceof Uint8Array) return false;
  if (Array.isArray(value)) return value.every(isPlainJson);
  // Object.values would cost more than the check.
  for (const name in value) if (!isPlainJson(ownValue(value as Record<string, unknown>, name))) return false;
  return true;
}

function exactMember(_name: string, member: unknown): unknown {
  if (typeof member === "bigint") return exactNumber(member);
  return typeof member === "number" && !Number.isFinite(member) ? String(member) : member;
}

/** False for a `Map`, a `Date` and the like, whose content is not in their properties. */
export function isPlainObject(value: unknown): value is object {
  return Object.prototype.toString.call(value) === "[object Object]";
}

/** The start of the value's JSON, for error messages. */
export function shortJson(value: unknown): string {
  try {
    return ((formatExact(value) as string | undefined) ?? typeof value).slice(0, 100);
  } catch (error) {
    if (error instanceof RangeError) return "a deeply nested value";
    throw error;
  }
}
