/** Decodes the key or value of a change event, with the types of its row's fields (XD1). */
import { LruMap, ownValue, schemaIdHeader, TYPE_HEADERS } from "@vitrine/core";
import type { AvroSchema, AvroType } from "@vitrine/formats/codecs";
import { MAY_BE_ROUNDED, parseWithSource } from "@vitrine/formats/json";
import type { Header } from "@vitrine/streams";
import { formats, StreamsError } from "@vitrine/streams/shared-serdes";
import { labelsOfFields, type Schema } from "../formats/embedded-schema.ts";
import { isJsonObject } from "../formats/infer-json.ts";
import { type RegistryAccess, requireRegistry } from "../formats/registry/connection.ts";
import { CACHED_MAX, lookUpSchema, type SchemaId } from "../formats/registry/schema-cache.ts";
import { parseSchema } from "../formats/registry/schemas.ts";
import { type Label, labelsOf, perTypeHeader } from "../formats/type-header.ts";
import { decodeUtf8 } from "../formats/utf8.ts";
import { ValueError } from "../language/errors.ts";

type Part = "key" | "value";
export type Members = Readonly<Record<string, unknown>>;
export type FieldTypes = ReadonlyMap<string, Label>;

export interface Decoded {
  /** As Connect's JSON converter writes it. Null for a null that has an embedded schema. */
  readonly members: Members | null;
  /** Of the key's fields, or of those in `after`. Null if the record does not name them. */
  readonly types: FieldTypes | null;
  readonly isAvro: boolean;
}

const byField = (labels: readonly Label[]): FieldTypes => new Map(labels.map((label) => [label.field, label]));

function typesOf(schema: Schema, part: Part): FieldTypes {
  const row = part === "key" ? schema : schema.fields?.find(({ field }) => field === "after");
  return byField(labelsOfFields(row));
}

const withoutNull = (type: AvroType): AvroType =>
  type.kind === "union" ? (type.branches.find(({ kind }) => kind !== "null") ?? type.branches[0]!) : type;

/** `depth` ends at the fields of a row, because a record may contain itself. */
function schemaOfAvro(nullable: AvroType, depth: number): Schema {
  const type = withoutNull(nullable);
  if (type.kind === "array") return { items: schemaOfAvro(type.items, depth) };
  if (type.kind === "record") {
    const fields = depth === 0 ? [] : type.fields;
    const schemas = fields.map((one) => ({ ...schemaOfAvro(one.type, depth - 1), field: one.name }));
    return { type: type.kind, name: type.name, fields: schemas };
  }
  const properties = "properties" in type ? type.properties : new Map<string, unknown>();
  const name = properties.get("connect.name") as string | undefined;
  return { type: type.kind, name, parameters: { scale: properties.get("scale") } };
}

function jsonOfAvro(nullable: AvroType, data: unknown): unknown {
  const type = withoutNull(nullable);
  if (data === null) return null;
  if (type.kind === "bytes" || type.kind === "fixed") return Buffer.from(data as string, "latin1").toString("base64");
  if (type.kind === "array") return (data as unknown[]).map((item) => jsonOfAvro(type.items, item));
  if (type.kind !== "record") return data;
  const members = type.fields.map(({ name, type: inner }) => [
    name,
    jsonOfAvro(inner, ownValue(data as Members, name)),
  ]);
  return Object.fromEntries(members);
}

function membersOf(json: unknown, part: Part): Members | null {
  if (json === null || isJsonObject(json)) return json as Members | null;
  throw new ValueError(`the ${part} of a change event must be an object`);
}

/** The decoder throws a `ValueError`, or what `lookUpSchema` throws. */
export function envelopeDecoder(registry: RegistryAccess, part: Part) {
  const typesInHeader = perTypeHeader((header) => byField(labelsOf(header)));
  const readers = new LruMap<SchemaId, (payload: Uint8Array) => Decoded>(CACHED_MAX);
  const readerOf = (id: SchemaId) => {
    const schema = lookUpSchema(requireRegistry(registry, "the format AVRO"), id);
    if (schema.type !== "AVRO" || schema.isConfidential === true)
      throw new ValueError(`schema ${id} is not an Avro schema of this topic; use the JSON or Avro converter`);
    const { root } = parseSchema(schema, { name: "AVRO" }) as AvroSchema;
    const types = typesOf(schemaOfAvro(root, 2), part);
    return (payload: Uint8Array): Decoded => {
      const json = jsonOfAvro(root, formats().decodeAvro(root, payload, "raw"));
      return { members: membersOf(json, part), types, isAvro: true };
    };
  };
  const readJson = (text: string, headers: readonly Header[]): Decoded => {
    const json = membersOf(MAY_BE_ROUNDED.test(text) ? parseWithSource(text) : JSON.parse(text), part);
    if (json !== null && Object.keys(json).join() === "schema,payload" && typeof json["schema"] === "object") {
      const types = typesOf(JSON.parse(JSON.stringify(json["schema"] ?? {})) as Schema, part);
      return { members: membersOf(json["payload"], part), types, isAvro: false };
    }
    const header = headers.findLast(({ key }) => key === TYPE_HEADERS[part])?.value ?? null;
    return { members: json, types: header && typesInHeader(header), isAvro: false };
  };
  return (bytes: Uint8Array, headers: readonly Header[]): Decoded => {
    const idHeader = schemaIdHeader(headers, part);
    // No JSON text begins with a magic byte.
    const frame = idHeader !== null || bytes[0]! <= 1 ? formats().frameOf(bytes, idHeader) : null;
    try {
      if (frame === null) return readJson(decodeUtf8(bytes), headers);
      return (readers.get(frame.schema) ?? readers.put(frame.schema, readerOf(frame.schema)))(frame.payload);
    } catch (error) {
      if (error instanceof StreamsError || error instanceof ValueError) throw error;
      throw new ValueError(`the ${part} is neither JSON nor Avro: ${formats().truncated((error as Error).message)}`);
    }
  };
}
