/** Converts Connect schemas to JSON Schemas, with Confluent's annotations for the types that JSON lacks. */
import { DECIMAL, type Schema } from "@vitrine/connect/plugin";
import { parseJsonExactly } from "@vitrine/formats/codecs";
import type { JsonOptions } from "./json-options.ts";
import { writeValue } from "./write-value.ts";

type Keywords = { readonly [keyword: string]: unknown };

const TYPES: Readonly<Record<Schema["type"], string>> = {
  int8: "integer",
  int16: "integer",
  int32: "integer",
  int64: "integer",
  float32: "number",
  float64: "number",
  boolean: "boolean",
  string: "string",
  bytes: "string",
  array: "array",
  map: "object",
  struct: "object",
};
/** Types that need no `connect.type` annotation. */
const PLAIN: ReadonlySet<Schema["type"]> = new Set(["boolean", "string", "array", "struct"]);

/** Throws if JSON Schema cannot express the schema. */
export function jsonSchemaTextOf(schema: Schema, options: JsonOptions): string {
  return JSON.stringify(jsonSchemaOf(schema, options, ""));
}

/** `index`: the position of a field in its struct, which JSON does not keep. */
function jsonSchemaOf(schema: Schema, options: JsonOptions, path: string, index: number | null = null): Keywords {
  const { type, name, version, doc, parameters, default: value = null, optional = false } = schema;
  const around = {
    ...(value === null ? {} : { default: parseJsonExactly(writeValue(schema, value, options)) }),
    ...(index === null ? {} : { "connect.index": index }),
  };
  const own = {
    type: options.isDecimalNumeric && type === "bytes" && name === DECIMAL ? "number" : TYPES[type],
    ...(name === undefined ? {} : { title: name }),
    ...(doc === undefined ? {} : { description: doc }),
    ...(PLAIN.has(type) ? {} : { "connect.type": type }),
    ...(version === undefined ? {} : { "connect.version": version }),
    ...(parameters === undefined ? {} : { "connect.parameters": parameters }),
    ...partsOf(schema, options, path),
  };
  return optional ? { oneOf: [{ type: "null" }, own], ...around } : { ...own, ...around };
}

function partsOf({ type, fields = [], items, keys, values }: Schema, options: JsonOptions, path: string): Keywords {
  const invalid = (what: string) => new Error(`${path || "the schema"}: ${what}`);
  switch (type) {
    case "array":
      if (items === undefined) throw invalid("an array schema must specify its item type");
      return { items: jsonSchemaOf(items, options, `${path}/items`) };
    case "map":
      if (values === undefined) throw invalid("a map schema must specify its value type");
      if ((keys?.type ?? "string") !== "string") throw invalid(`JSON map keys must be strings, not ${keys!.type}`);
      return { additionalProperties: jsonSchemaOf(values, options, `${path}/values`) };
    case "struct": {
      const required = fields.flatMap(({ field, schema }) => (schema.optional === true ? [] : [field]));
      return {
        properties: Object.fromEntries(
          fields.map(({ field, schema }, at) => [field, jsonSchemaOf(schema, options, `${path}/${field}`, at)]),
        ),
        ...(required.length === 0 ? {} : { required }),
        ...(options.allowsAdditionalProperties ? {} : { additionalProperties: false }),
      };
    }
    default:
      return {};
  }
}
