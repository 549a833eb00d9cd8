/** A message as Protobuf's JSON, with field names as declared and with implicit zero values (SR56). */
import { isUtf8 } from "node:buffer";
import { type Registry, ScalarType } from "@bufbuild/protobuf";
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

type Member = readonly [name: string, value: unknown];

interface Output {
  readonly types: Registry;
  /** For applications: bytes are a Buffer, every float is a number, and a 64-bit integer is a number or a bigint. */
  readonly isNative: boolean;
}

const objectFor = ({ isNative }: Output, members: readonly Member[]) =>
  isNative ? Object.fromEntries(members) : objectOf(members);

export function fieldsToJson(fields: Fields, output: Output, depth = 0): unknown {
  const { typeName } = fields.type;
  if (typeName === "google.protobuf.Any") return anyToJson(fields, output, depth);
  if (!hasSpecialJson(typeName)) return objectFor(output, membersOf(fields, output, depth));
  const json = specialJson(fields, (type, item) => itemToJson(type, item, output, depth));
  return json === undefined ? { [UNKNOWN]: encodeFields(fields).toBase64() } : json;
}

function membersOf(fields: Fields, output: Output, depth: number): Member[] {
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
      members.push([field.kind === "field" ? field.name : field.jsonName, fieldToJson(field, entries, output, depth)]);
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

function fieldToJson(field: Field, entries: readonly Entry[] | undefined, output: Output, depth: number): unknown {
  if (!isRepeated(field)) return itemToJson(field, entries?.[0]!.item ?? zeroOf(field), output, depth);
  const convert = (item: Item) => itemToJson(field, item, output, depth);
  if (field.fieldKind === "list") return (entries ?? []).map(({ item }) => convert(item));
  return objectFor(
    output,
    (entries ?? []).map(({ key, item }) => [String(key instanceof Uint8Array ? bufferOf(key) : key), convert(item)]),
  );
}

function itemToJson(type: ItemType, item: Item, output: Output, depth: number): unknown {
  if (item instanceof Fields) return fieldsToJson(item, output, depth + 1);
  if (type.scalar === ScalarType.STRING) return bufferOf(item as Uint8Array).toString();
  if (item instanceof Uint8Array) return output.isNative ? Buffer.from(item) : item.toBase64();
  if (typeof item === "bigint")
    return !output.isNative ? String(item) : Number.isSafeInteger(Number(item)) ? Number(item) : item;
  if (typeof item === "boolean") return item;
  if (type.enum === undefined) return output.isNative || Number.isFinite(item) ? item : String(item);
  if (type.enum.typeName === "google.protobuf.NullValue" && item === 0) return null;
  spend(type.enum.values.length >> 6);
  return type.enum.values.find(({ number }) => number === item)?.name ?? item;
}

function anyToJson(any: Fields, output: Output, depth: number): unknown {
  const [url, bytes] = any.type.fields.map((field) => bufferOf((any.get(field) ?? zeroOf(field)) as Uint8Array)) as [
    Buffer,
    Buffer,
  ];
  if (any.unknown.length > 0 || !isUtf8(url) || (url.length === 0 && bytes.length > 0))
    return { [UNKNOWN]: encodeFields(any).toBase64() };
  if (url.length === 0) return {};
  const name = url.toString();
  const type = anyType(name, output.types);
  try {
    if (type !== undefined) {
      const json = fieldsToJson(decodeFields(type, bytes, output.types, depth + 1), output, depth + 1);
      return { ...(hasSpecialJson(type.typeName) ? { value: json } : (json as object)), "@type": name };
    }
  } catch (error) {
    rethrowIfOutOfSteps(error);
    // The content of an Any is opaque to its message, so malformed content does not invalidate the record.
  }
  return { [UNKNOWN]: bytes.toBase64(), "@type": name };
}
