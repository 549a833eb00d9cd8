import { stableJson } from "../json/stable-json.ts";
import type { JsonSchema } from "./documents.ts";

const TYPES = ["null", "boolean", "integer", "number", "string", "array", "object"] as const;
export type JsonType = (typeof TYPES)[number];

/** Of which types a value may be. A number may be whole too. */
export function typesOf(schema: JsonSchema): ReadonlySet<JsonType> {
  if (typeof schema === "boolean") return new Set(schema ? TYPES : []);
  const said = saidTypes(schema);
  const listed = listedValues(schema);
  return listed === null ? said : new Set(listed.map((text) => typeOf(JSON.parse(text))));
}

/** The only values that are valid, each as one text for all spellings, with those left out that have another type; null: the schema lists none. */
export function listedValues(schema: Exclude<JsonSchema, boolean>): readonly string[] | null {
  const { const: only, enum: some } = schema;
  const lists = [only === undefined ? null : [only], Array.isArray(some) ? (some as readonly unknown[]) : null];
  const [first, second] = lists.filter((list) => list !== null).map((list) => list.map((value) => stableJson(value)));
  if (first === undefined) return null;
  const types = saidTypes(schema);
  const isIn = (text: string) => second === undefined || second.includes(text);
  return first.filter((text) => isIn(text) && types.has(typeOf(JSON.parse(text))));
}

function saidTypes(schema: Exclude<JsonSchema, boolean>): ReadonlySet<JsonType> {
  const said = schema["type"];
  if (said === undefined) return new Set(TYPES);
  const types = new Set(TYPES.filter((type) => (Array.isArray(said) ? said.includes(type) : said === type)));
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
