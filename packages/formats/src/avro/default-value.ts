/**
 * Checks that a default matches its type. As in Avro schemas, bytes are a string, and a union's default may match any
 * branch.
 */
import { shortJson } from "../json/stringify.ts";
import { type AvroType, describeType, type Json } from "./types.ts";

/** Numbers that JSON cannot express are strings. */
export const NON_FINITE: ReadonlySet<unknown> = new Set(["NaN", "Infinity", "-Infinity"]);

/** Returns an error message, or null if the default is valid. */
export function invalidDefault(type: AvroType, value: Json): string | null {
  const mismatch = () => `${shortJson(value)} is not ${describeType(type)}`;
  switch (type.kind) {
    case "null":
      return value === null ? null : mismatch();
    case "boolean":
      return typeof value === "boolean" ? null : mismatch();
    case "int":
      return typeof value === "number" && Number.isInteger(value) && Math.abs(value + 0.5) <= 2 ** 31 - 0.5
        ? null
        : mismatch();
    case "long":
      return isLong(value) ? null : mismatch();
    case "float":
    case "double":
      return typeof value === "number" || typeof value === "bigint" || NON_FINITE.has(value) ? null : mismatch();
    case "string":
      return typeof value === "string" ? null : mismatch();
    case "bytes":
      return isBytes(value) ? null : mismatch();
    case "fixed":
      return isBytes(value) && value.length === type.sizeBytes ? null : mismatch();
    case "enum":
      return typeof value === "string" && type.symbols.includes(value) ? null : mismatch();
    case "array":
      if (!Array.isArray(value)) return mismatch();
      return firstInvalid((value as readonly Json[]).map((item) => [type.items, item]));
    case "map":
      if (typeof value !== "object" || value === null || Array.isArray(value)) return mismatch();
      return firstInvalid(Object.values(value).map((item) => [type.values, item]));
    case "union":
      return type.branches.some((branch) => invalidDefault(branch, value) === null) ? null : mismatch();
    case "record": {
      if (typeof value !== "object" || value === null || Array.isArray(value)) return mismatch();
      const members = new Map(Object.entries(value as { readonly [name: string]: Json }));
      const missing = type.fields.find((field) => !members.has(field.name) && field.defaultValue === undefined);
      if (missing !== undefined) return `${missing.name} of ${type.name} is missing`;
      return firstInvalid(
        type.fields.flatMap((field) => {
          const member = members.get(field.name);
          return member === undefined ? [] : [[field.type, member] as const];
        }),
      );
    }
  }
}

function firstInvalid(pairs: readonly (readonly [AvroType, Json])[]): string | null {
  for (const [type, value] of pairs) {
    const message = invalidDefault(type, value);
    if (message !== null) return message;
  }
  return null;
}

const LONG_MIN = -(2n ** 63n);
const LONG_MAX = 2n ** 63n - 1n;

export function isLong(value: unknown): value is number | bigint {
  if (typeof value === "bigint") return value >= LONG_MIN && value <= LONG_MAX;
  return typeof value === "number" && Number.isSafeInteger(value);
}

/** Whether the value is a string of bytes: U+0000 to U+00FF. */
export function isBytes(value: unknown): value is string {
  if (typeof value !== "string") return false;
  for (let at = 0; at < value.length; at++) if (value.charCodeAt(at) > 0xff) return false;
  return true;
}
