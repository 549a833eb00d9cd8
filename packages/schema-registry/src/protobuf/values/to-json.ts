/** A message as Protobuf's JSON, with field names as declared and with implicit zero values (SR56). */
import { isUtf8 } from "node:buffer";
import { type JsonValue, type Registry, ScalarType } from "@bufbuild/protobuf";
import { objectOf } from "@vitrine/core";
import { rethrowIfOutOfSteps, spend } from "../../budget/bounded.ts";
import {
  type Entry,
  type Field,
  Fields,
  indexOf,
  isImplicit,
  isRepeated,
  type Item,
  type ItemType,
  ValueError,
  zeroOf,
} from "./fields.ts";
import { anyType, bufferOf, hasSpecialJson, specialJson, UNKNOWN } from "./well-known.ts";
import { decodeFields, encodeFields } from "./wire.ts";

type Member = readonly [name: string, value: JsonValue];

export function fieldsToJson(fields: Fields, types: Registry, depth = 0): JsonValue {
  const { typeName } = fields.type;
  if (typeName === "google.protobuf.Any") return anyToJson(fields, types, depth);
  if (!hasSpecialJson(typeName)) return objectOf(membersOf(fields, types, depth));
  const json = specialJson(fields, (type, item) => itemToJson(type, item, types, depth));
  return json === undefined ? { [UNKNOWN]: base64(encodeFields(fields)) } : json;
}

function membersOf(fields: Fields, types: Registry, depth: number): Member[] {
  const missing = fields.missing();
  if (missing !== undefined)
    throw new ValueError(`the required field ${fields.type.typeName}.${missing.name} is missing`);
  const members: Member[] = [];
  let { unknown } = fields;
  let all: readonly Field[] = indexOf(fields.type).ordered;
  for (const field of fields.entries.keys()) if (field.kind === "extension") all = [...all, field];
  spend(all.length);
  for (const field of all) {
    const entries = fields.entries.get(field);
    if (entries === undefined && !isRepeated(field) && !isImplicit(field)) continue;
    if (entries === undefined || isText(field, entries))
      members.push([field.kind === "field" ? field.name : field.jsonName, fieldToJson(field, entries, types, depth)]);
    else if (field.utf8Validation) throw new ValueError(`${fields.type.typeName}.${field.name} is not valid UTF-8`);
    else {
      // A proto2 string may hold any bytes, and a JSON string cannot.
      const alone = new Fields(fields.type);
      alone.entries.set(field, entries);
      unknown = [...unknown, encodeFields(alone)];
    }
  }
  if (unknown.length > 0) members.push([UNKNOWN, Buffer.concat(unknown).toString("base64")]);
  return members;
}

function isText(field: Field, entries: readonly Entry[]): boolean {
  const isString = field.scalar === ScalarType.STRING;
  if (!isString && field.fieldKind !== "map") return true;
  return entries.every(
    ({ key, item }) => (!(key instanceof Uint8Array) || isUtf8(key)) && (!isString || isUtf8(item as Uint8Array)),
  );
}

function fieldToJson(field: Field, entries: readonly Entry[] | undefined, types: Registry, depth: number): JsonValue {
  if (!isRepeated(field)) return itemToJson(field, entries?.[0]!.item ?? zeroOf(field), types, depth);
  const convert = (item: Item) => itemToJson(field, item, types, depth);
  if (field.fieldKind === "list") return (entries ?? []).map(({ item }) => convert(item));
  return objectOf(
    (entries ?? []).map(({ key, item }) => [String(key instanceof Uint8Array ? bufferOf(key) : key), convert(item)]),
  );
}

function itemToJson(type: ItemType, item: Item, types: Registry, depth: number): JsonValue {
  if (item instanceof Fields) return fieldsToJson(item, types, depth + 1);
  if (item instanceof Uint8Array) return type.scalar === ScalarType.STRING ? bufferOf(item).toString() : base64(item);
  if (typeof item === "bigint") return String(item);
  if (typeof item === "boolean") return item;
  if (type.enum === undefined) return Number.isFinite(item) ? item : String(item);
  if (type.enum.typeName === "google.protobuf.NullValue" && item === 0) return null;
  spend(type.enum.values.length >> 6);
  return type.enum.values.find(({ number }) => number === item)?.name ?? item;
}

function anyToJson(any: Fields, types: Registry, depth: number): JsonValue {
  const [url, bytes] = any.type.fields.map((field) => bufferOf((any.get(field) ?? zeroOf(field)) as Uint8Array)) as [
    Buffer,
    Buffer,
  ];
  if (any.unknown.length > 0 || !isUtf8(url) || (url.length === 0 && bytes.length > 0))
    return { [UNKNOWN]: base64(encodeFields(any)) };
  if (url.length === 0) return {};
  const name = url.toString();
  const type = anyType(name, types);
  try {
    if (type !== undefined) {
      const json = fieldsToJson(decodeFields(type, bytes, types, depth + 1), types, depth + 1);
      return { ...(hasSpecialJson(type.typeName) ? { value: json } : (json as object)), "@type": name };
    }
  } catch (error) {
    rethrowIfOutOfSteps(error);
    // The content of an Any is opaque to its message, so malformed content does not invalidate the record.
  }
  return { [UNKNOWN]: base64(bytes), "@type": name };
}

function base64(bytes: Uint8Array): string {
  return bufferOf(bytes).toString("base64");
}
