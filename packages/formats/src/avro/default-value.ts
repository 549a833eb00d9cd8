/**
 * Checks that a default matches its type. As in Avro schemas, bytes are a string, and a union's default may match any
 * branch.
 */
import { shortJson } from "../json/stringify.ts";
import { type AvroType, describeType, type Json } from "./types.ts";

/** Numbers that JSON cannot express are strings. */
export const NON_FINITE: ReadonlySet<unknown> = new Set(["NaN", "Infinity", "-Infinity"]);

/** What does not fit, or null. */
export function invalidDefault(type: AvroType, value: Json): string | null {
  const no = () => `${shortJson(value)} is not ${describeType(type)}`;
  switch (type.kind) {
    case "null":
      return value === null ? null : no();
    case "boolean":
      return typeof value === "boolean" ? null : no();
    case "int":
      return typeof value === "number" && Number.isInteger(value) && Math.abs(value + 0.5) <= 2 ** 31 - 0.5
        ? null
        : no();
    case "long":
      return isLong(value) ? null : no();
    case "float":
    case "double":
      return typeof value === "number" || typeof value === "bigint" || NON_FINITE.has(value) ? null : no();
    case "string":
      return typeof value === "string" ? null : no();
    case "bytes":
      return isBytes(value) ? null : no();
    case "fixed":
      return isBytes(value) && value.length === type.sizeBytes ? null : no();
    case "enum":
      return typeof value === "string" && type.symbols.includes(value) ? null : no();
    case "array":
      if (!Array.isArray(value)) return no();
      return firstWrong((value as readonly Json[]).map((item) => [type.items, item]));
    case "map":
      if (typeof value !== "object" || value === null || Array.isArray(value)) return no();
      return firstWrong(Object.values(value).map((item) => [type.values, item]));
    case "union":
      return type.branches.some((branch) => invalidDefault(branch, value) === null) ? null : no();
    case "record": {
      if (typeof value !== "object" || value === null || Array.isArray(value)) return no();
      const members = new Map(Object.entries(value as { readonly [name: string]: Json }));
      const missing = type.fields.find((field) => !members.has(field.name) && field.defaultValue === undefined);
      if (missing !== undefined) return `${missing.name} of ${type.name} is missing`;
      return firstWrong(
        type.fields.flatMap((field) => {
          const member = members.get(field.name);
          return member === undefined ? [] : [[field.type, member] as const];
        }),
      );
    }
  }
}

function firstWrong(pairs: readonly (readonly [AvroType, Json])[]): string | null {
  for (const [type, value] of pairs) {
    const wrong = invalidDefault(type, value);
    if (wrong !== null) return wrong;
  }
  return null;
}

const LONG_MIN = -(2n ** 63n);
const LONG_MAX = 2n ** 63n - 1n;

export function isLong(value: unknown): value is number | bigint {
  if (typeof value === "bigint") return value >= LONG_MIN && value <= LONG_MAX;
  return typeof value === "number" && Number.isSafeInteger(value);
}

/** Text whose letters are bytes: U+0000 to U+00FF. */
export function isBytes(value: unknown): value is string {
  if (typeof value !== "string") return false;
  for (let at = 0; at < value.length; at++) if (value.charCodeAt(at) > 0xff) return false;
  return true;
}
