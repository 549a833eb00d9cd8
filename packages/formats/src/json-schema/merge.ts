/** Merges the parts of an `allOf` into one schema that describes the values a writer may produce. */
import { objectOf } from "@vitrine/core";
import { isObject } from "../json/parse.ts";
import { stableJson } from "../json/stable-json.ts";
import { type JsonSchema, listOf } from "./documents.ts";
import { typesOf } from "./types-of.ts";

/** Approximates the intersection of two schemas. If a keyword cannot be combined, the value in `a` is used. */
export function mergeSchemas(a: JsonSchema, b: JsonSchema): JsonSchema {
  if (a === false || b === false) return false;
  if (a === true) return b;
  if (b === true) return a;
  const merged = new Map<string, unknown>(Object.entries(a));
  for (const [keyword, value] of Object.entries(b)) {
    const other = merged.get(keyword);
    merged.set(keyword, other === undefined ? value : both(keyword, other, value));
  }
  if ("type" in a && "type" in b) {
    const types = typesOf(b);
    merged.set(
      "type",
      [...typesOf(a)].filter((type) => types.has(type)),
    );
  }
  return objectOf(merged);
}

function both(keyword: string, a: unknown, b: unknown): unknown {
  switch (keyword) {
    case "properties":
    case "patternProperties":
      return isObject(a) && isObject(b) ? mergeMembers(a, b) : a;
    case "required":
      return Array.isArray(a) && Array.isArray(b) ? [...new Set<unknown>([...a, ...b])] : a;
    case "allOf":
      return [...listOf(a), ...listOf(b)];
    case "minimum":
    case "exclusiveMinimum":
    case "minLength":
    case "minItems":
    case "minProperties":
      return Math.max(Number(a), Number(b));
    case "maximum":
    case "exclusiveMaximum":
    case "maxLength":
    case "maxItems":
    case "maxProperties":
      return Math.min(Number(a), Number(b));
    case "enum":
      return Array.isArray(a) && Array.isArray(b) ? inBoth(a, b) : a;
    case "additionalProperties":
    case "items":
      return a === false || b === false ? false : { allOf: [a, b] };
    default:
      return a;
  }
}

function inBoth(a: readonly unknown[], b: readonly unknown[]): readonly unknown[] {
  const others = new Set(b.map((item) => stableJson(item)));
  return a.filter((item) => others.has(stableJson(item)));
}

function mergeMembers(a: { readonly [name: string]: unknown }, b: { readonly [name: string]: unknown }): object {
  const members = new Map(Object.entries(a));
  for (const [name, value] of Object.entries(b)) {
    const other = members.get(name);
    members.set(name, other === undefined ? value : { allOf: [other, value] });
  }
  return objectOf(members);
}
