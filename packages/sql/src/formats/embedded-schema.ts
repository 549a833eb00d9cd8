/** The labels of a Connect schema, such as the one that JSON with `schemas.enable=true` has in each record (XF24). */
import { LruMap } from "@vitrine/core";
import type { SqlType } from "../language/types.ts";
import { isJsonObject } from "./infer-json.ts";
import { type JsonDecoder, type Label, rowDecoder } from "./type-header.ts";

/** The part of Connect's schema that decides a field's type. */
export interface Schema {
  readonly type?: string;
  readonly name?: string | undefined;
  readonly field?: string;
  readonly parameters?: { readonly scale?: unknown };
  readonly items?: Schema;
  readonly fields?: readonly Schema[];
}

const SCHEMAS_CACHED_MAX = 16;
const LOGICAL_NAME = /^(?:org\.apache\.kafka\.connect\.data|io\.debezium\.(?:time|data))\.(\w+)$/;
const CONNECT_TYPES = new Map([
  ["int", "int32"],
  ["long", "int64"],
  ["float", "float32"],
  ["double", "float64"],
  ["fixed", "bytes"],
  ["enum", "string"],
  ["record", "struct"],
]);

function labelOf({ type = "", name = "", parameters, items }: Schema, field: string, dimensions = 0): Label {
  if (items) return labelOf(items, field, dimensions + 1);
  // Connect's JSON converter has Avro's names for the floats.
  const plain = CONNECT_TYPES.get(type) ?? type;
  return { field, name: LOGICAL_NAME.exec(name)?.[1] ?? plain, scale: Number(parameters?.scale ?? 0), dimensions };
}

/** The schema is a record's own data, so it may have any form. */
export function labelsOfFields(row: Schema | null | undefined): Label[] {
  const fields: readonly (Schema | null)[] = Array.isArray(row?.fields) ? row.fields : [];
  return fields.flatMap((one) => (typeof one?.field === "string" ? labelOf(one, one.field) : []));
}

/** Those of the row in a value with an embedded schema, or of `after` in an envelope. Empty for any other value. */
export function embeddedLabels(json: unknown): Label[] {
  if (!isJsonObject(json) || Object.keys(json).join() !== "schema,payload") return [];
  const schema = JSON.parse(JSON.stringify(Reflect.get(json, "schema"))) as Schema | null;
  const fields: readonly (Schema | null)[] = Array.isArray(schema?.fields) ? schema.fields : [];
  return labelsOfFields(fields.find((one) => one?.field === "after" && one.type === "struct") ?? schema);
}

/** Null unless the type has a struct `payload`. */
export function payloadDecoder(type: SqlType): JsonDecoder | null {
  const payload = type.kind === "STRUCT" ? type.fields.find(({ name }) => name.toUpperCase() === "PAYLOAD") : undefined;
  if (payload?.type.kind !== "STRUCT") return null;
  const decoders = new LruMap<string, { readonly decode: JsonDecoder | null }>(SCHEMAS_CACHED_MAX);
  return (json) => {
    const schema: unknown = isJsonObject(json) ? Reflect.get(json, "schema") : null;
    if (!isJsonObject(schema)) return json;
    const text = JSON.stringify(schema);
    const { decode } =
      decoders.get(text) ?? decoders.put(text, { decode: rowDecoder(embeddedLabels(json), payload.type) });
    decode?.(Reflect.get(json as object, "payload"));
    return json;
  };
}
