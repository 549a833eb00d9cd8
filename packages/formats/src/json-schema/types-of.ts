import { stableJson } from "../json/stable-json.ts";
import type { JsonSchema } from "./documents.ts";

const TYPES = ["null", "boolean", "integer", "number", "string", "array", "object"] as const;
export type JsonType = (typeof TYPES)[number];

/** The types that the schema allows. `number` includes `integer`. */
export function typesOf(schema: JsonSchema): ReadonlySet<JsonType> {
  if (typeof schema === "boolean") return new Set(schema ? TYPES : []);
  const declared = declaredTypes(schema);
  const listed = listedValues(schema);
  return listed === null ? declared : new Set(listed.map((text) => typeOf(JSON.parse(text))));
}

/** The values that `const`, `enum` and `type` allow together, as canonical JSON. Null without `const` or `enum`. */
export function listedValues(schema: Exclude<JsonSchema, boolean>): readonly string[] | null {
  const { const: only, enum: some } = schema;
  const lists = [only === undefined ? null : [only], Array.isArray(some) ? (some as readonly unknown[]) : null];
  const [first, second] = lists.filter((list) => list !== null).map((list) => list.map((value) => stableJson(value)));
  if (first === undefined) return null;
  const types = declaredTypes(schema);
  const isIn = (text: string) => second === undefined || second.includes(text);
  return first.filter((text) => isIn(text) && types.has(typeOf(JSON.parse(text))));
}

function declaredTypes(schema: Exclude<JsonSchema, boolean>): ReadonlySet<JsonType> {
  const declared = schema["type"];
  if (declared === undefined) return new Set(TYPES);
  const types = new Set(
    TYPES.filter((type) => (Array.isArray(declared) ? declared.includes(type) : declared === type)),
  );
  if (types.has("number")) types.add("integer");
  return types;
}

function typeOf(value: unknown): JsonType {
  if (value === null) return "null";
  if (Array.isArray(value)) return "array";
  const type = typeof value;
  if (type === "number") return Number.isInteger(value) ? "integer" : "number";
  return type === "boolean" || type === "string" ? type : "object";
}
