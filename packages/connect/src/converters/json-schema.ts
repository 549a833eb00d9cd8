/** Schemas as Kafka's JsonConverter writes them: `{"type":"struct","fields":[{"field":"id","type":"int64"}]}`. */
import { exactDigits } from "../values/exact-digits.ts";
import { isList, isMembers, jsonOf } from "../values/json-value.ts";
import { dataJson, type JsonOptions } from "../values/typed-json.ts";
import { checked, type Defaults } from "../values/typed-value.ts";
import type { ConnectValue, Schema, SchemaField, SchemaType } from "../plugin/schema.ts";

/** The two types that have another name in JSON. */
const NAMES: Partial<Record<SchemaType, string>> = { float32: "float", float64: "double" };
const TYPES = new Map<ConnectValue | undefined, SchemaType>([
  ...(["int8", "int16", "int32", "int64", "boolean", "string", "bytes", "array", "map", "struct"] as const).map(
    (type) => [type, type] as const,
  ),
  ["float", "float32"],
  ["double", "float64"],
]);

/** The members are in Kafka's order. */
export function schemaJson(schema: Schema, options: JsonOptions, field?: string): string {
  const { type, optional = false, fields = [], items, keys, values, name, version, doc, parameters } = schema;
  const nested = (of: Schema | undefined) => of && schemaJson(of, options);
  const members = {
    type: jsonOf(NAMES[type] ?? type),
    fields:
      type === "struct" ? `[${fields.map((at) => schemaJson(at.schema, options, at.field)).join(",")}]` : undefined,
    items: nested(items),
    keys: nested(keys),
    values: nested(values),
    optional: String(optional),
    name: JSON.stringify(name),
    version: JSON.stringify(version),
    doc: JSON.stringify(doc),
    parameters: JSON.stringify(parameters),
    default: (schema.default ?? null) === null ? undefined : dataJson({ schema, value: schema.default! }, options),
    field: JSON.stringify(field),
  };
  const present = Object.entries(members).filter(([, text]) => text !== undefined);
  return `{${present.map(([member, text]) => `"${member}":${text}`).join(",")}}`;
}

/** Throws if the JSON is not a Connect schema. */
export function readSchema(json: ConnectValue, defaults: Defaults): Schema {
  if (!isMembers(json)) throw new Error(`a schema must be an object with a type, not ${jsonOf(json).slice(0, 100)}`);
  const type = TYPES.get(json["type"]);
  if (type === undefined)
    throw new Error(
      `${jsonOf(json["type"] ?? null).slice(0, 100)} is not a Connect schema type; use one of ${[...TYPES.keys()].map(String).join(", ")}`,
    );
  const { optional, name, version, doc, parameters = null, items, keys, values, fields } = json;
  const nested = (member: string, of: ConnectValue | undefined) => {
    if (of === undefined) throw new Error(`a schema of type ${type} needs the member ${member}`);
    return readSchema(of, defaults);
  };
  const schema: Schema = {
    type,
    ...(optional === true && { optional }),
    ...(type === "struct" && { fields: readFields(fields ?? null, defaults) }),
    ...(type === "array" && { items: nested("items", items) }),
    ...(type === "map" && { keys: nested("keys", keys), values: nested("values", values) }),
    ...(typeof name === "string" && { name }),
    ...(typeof version === "number" && { version }),
    ...(typeof doc === "string" && { doc }),
    ...(isMembers(parameters) && Object.keys(parameters).length > 0 && { parameters: readParameters(parameters) }),
  };
  const given = json["default"] ?? null;
  return given === null
    ? schema
    : { ...schema, default: checked(schema, given, defaults, exactDigits(json, "default")) };
}

function readParameters(parameters: Readonly<Record<string, ConnectValue>>): Record<string, string> {
  const texts = Object.entries(parameters).map(([name, value]): [string, string] => [
    name,
    typeof value === "string" ? value : jsonOf(value),
  ]);
  return Object.fromEntries(texts);
}

function readFields(json: ConnectValue, defaults: Defaults): SchemaField[] {
  if (json === null || typeof json !== "object" || !isList(json))
    throw new Error("a schema of type struct needs an array of fields");
  const names = new Set<string>();
  return json.map((member) => {
    const field = isMembers(member) ? member["field"] : null;
    if (typeof field !== "string") throw new Error("a field of a struct schema has no name; add the member `field`");
    if (names.has(field)) throw new Error(`a struct schema has two fields named ${field}`);
    names.add(field);
    return { field, schema: readSchema(member, defaults) };
  });
}
