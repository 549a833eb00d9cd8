/**
 * Converts JSON Schemas to Connect schemas: those written by Connect's converters, and the primitive types, arrays and
 * objects of others.
 */
import { type Schema, type SchemaField, type SchemaType } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import { type Documents, isJsonObject, type JsonSchema, type Located } from "@vitrine/formats/codecs";
import { readValue } from "./read-value.ts";

const DEPTH_MAX = 50;
/** Bounds the work when many references lead to the same schema. */
const STEPS_MAX = 10_000;

const TYPES: ReadonlyMap<unknown, SchemaType> = new Map([
  ["integer", "int64"],
  ["number", "float64"],
  ["boolean", "boolean"],
  ["string", "string"],
]);
/** The valid values of `connect.type` for each JSON type. */
const CONNECT_TYPES: ReadonlyMap<unknown, readonly string[]> = new Map([
  ["integer", ["int8", "int16", "int32", "int64"]],
  ["number", ["float32", "float64", "bytes"]],
  ["string", ["bytes"]],
]);

/** Null if no Connect schema is equivalent, as for a union of several types. */
export function connectSchemaOf(documents: Documents): Schema | null {
  const root = documents.follow("#", "");
  return root && new ConnectReader(documents).schema(root, 0);
}

class ConnectReader {
  readonly #documents: Documents;
  #steps = 0;

  constructor(documents: Documents) {
    this.#documents = documents;
  }

  schema(located: Located, depth: number): Schema | null {
    const { schema, document } = this.#documents.resolved(located);
    // The limits also stop at recursive schemas.
    if (typeof schema === "boolean" || depth > DEPTH_MAX || ++this.#steps > STEPS_MAX) return null;
    // A tuple, or an array that does not specify its items, has no schema there.
    const of = (part: unknown) => (isJsonObject(part) ? this.schema({ schema: part, document }, depth + 1) : null);
    const value = schema["default"];
    const choice = schema["oneOf"] ?? schema["anyOf"];
    const { type } = schema;
    let found: Schema | null;
    if (Array.isArray(choice)) found = optional(choice, isNull, of);
    else if (Array.isArray(type))
      found = optional(
        type,
        (name) => name === "null",
        (name) => of({ ...schema, type: name, default: undefined }),
      );
    else found = this.#plain(schema, of);
    if (found === null || value === undefined || value === null) return found;
    return withDefault(found, value);
  }

  #plain(schema: Exclude<JsonSchema, boolean>, of: (part: unknown) => Schema | null): Schema | null {
    const { type, title, description, items, properties, additionalProperties, required } = schema;
    const [connectType, version, parameters] = ["type", "version", "parameters"].map((word) =>
      ownValue(schema, `connect.${word}`),
    );
    const about = {
      ...(typeof title === "string" ? { name: title } : {}),
      ...(typeof description === "string" ? { doc: description } : {}),
      ...(typeof version === "number" ? { version } : {}),
      ...(parameters === undefined ? {} : { parameters: parameters as Readonly<Record<string, string>> }),
    };
    if (type === "array") {
      const found = schema["prefixItems"] === undefined ? of(items) : null;
      return found && { type, items: found, ...about };
    }
    if (type === "object" && typeof properties === "object" && properties !== null) {
      const needed: readonly unknown[] = Array.isArray(required) ? required : [];
      const fields: SchemaField[] = [];
      for (const [field, part] of Object.entries(properties).toSorted(([, a], [, b]) => indexOf(a) - indexOf(b))) {
        const found = of(part);
        if (found === null) return null;
        fields.push({ field, schema: needed.includes(field) ? found : { ...found, optional: true } });
      }
      return { type: "struct", fields, ...about };
    }
    if (type === "object") {
      const values = schema["patternProperties"] === undefined ? of(additionalProperties) : null;
      return values && { type: "map", keys: { type: "string" }, values, ...about };
    }
    const own = CONNECT_TYPES.get(type)?.find((name) => name === connectType) as SchemaType | undefined;
    const plain = own ?? TYPES.get(type);
    return plain === undefined ? null : { type: plain, ...about };
  }
}

/** JSON Schema allows a default that is not a valid value; Connect does not, so such a default is dropped. */
function withDefault(schema: Schema, json: unknown): Schema {
  try {
    const read = readValue(schema, json, true);
    return read.schema === null ? schema : { ...schema, default: read.value };
  } catch {
    return schema;
  }
}

/** The schema of the only non-null alternative, or null if there are several. */
function optional(
  choice: readonly unknown[],
  isNothing: (part: unknown) => boolean,
  of: (part: unknown) => Schema | null,
): Schema | null {
  const parts = choice.filter((part) => !isNothing(part));
  const found = parts.length === 1 ? of(parts[0]) : null;
  return found === null || parts.length === choice.length ? found : { ...found, optional: true };
}

function isNull(part: unknown): boolean {
  return typeof part === "object" && part !== null && ownValue(part as Record<string, unknown>, "type") === "null";
}

/** Properties without `connect.index` keep their order. */
function indexOf(part: unknown): number {
  const index =
    typeof part === "object" && part !== null ? ownValue(part as Record<string, unknown>, "connect.index") : 0;
  return typeof index === "number" ? index : 0;
}
