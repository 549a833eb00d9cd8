/** Field access that works alike for structs and for schemaless objects. */
import { ownValue } from "@vitrine/core";
import { type Entry, entriesOf, exactDigits, fromEntries, keepDigits } from "../values/exact-digits.ts";
import { isMembers } from "../values/json-value.ts";
import { kindOf } from "../values/typed-value.ts";
import type { ConnectHeader } from "../plugin/record.ts";
import type { ConnectValue, Schema, SchemaAndValue, SchemaField } from "../plugin/schema.ts";
import type { SettingDefs } from "../plugin/setting.ts";

export const NULL_SETTING = {
  "replace.null.with.default": {
    type: "boolean",
    doc: "Whether a null field becomes the default value of its schema.",
    default: false,
    earlierDefault: true,
  },
} as const satisfies SettingDefs;

/** `transform` names the caller in the error. */
export function membersOf({ value }: SchemaAndValue, transform: string): Readonly<Record<string, ConnectValue>> {
  if (isMembers(value)) return value;
  const fix = value === null ? "; skip tombstones with the predicate RecordIsTombstone and negate=true" : "";
  throw new Error(`${transform} needs a struct or an object, but got ${kindOf(value)}${fix}`);
}

/** A struct's fields in the order of its schema, or an object's members. */
export function fieldEntries(data: SchemaAndValue, transform: string, replacesNull: boolean): Entry[] {
  const members = membersOf(data, transform);
  if (data.schema?.type !== "struct") return entriesOf(members);
  return (data.schema.fields ?? []).map(({ field, schema }) => [
    field,
    orDefault(ownValue(members, field), schema, replacesNull),
    exactDigits(members, field),
  ]);
}

/** One field with its schema. It is null in a null value and if an object lacks it; a struct must define it. */
export function fieldOf(data: SchemaAndValue, name: string, transform: string, replacesNull: boolean): SchemaAndValue {
  const schema = fieldSchema(data.schema, name);
  if (schema === null && data.schema?.type === "struct") {
    const names = (data.schema.fields ?? []).map(({ field }) => field);
    throw new Error(`${transform}: unknown field ${name}; the struct has ${names.slice(0, 50).join(", ")}`);
  }
  if (data.value === null && (schema !== null || !data.schema)) return { schema, value: null };
  const members = membersOf(data, transform);
  return dataOf(schema, [name, orDefault(ownValue(members, name), schema, replacesNull), exactDigits(members, name)]);
}

function orDefault(value: ConnectValue | undefined, schema: Schema | null, replacesNull: boolean): ConnectValue {
  return value === undefined || (value === null && replacesNull) ? (schema?.default ?? null) : value;
}

export function dataOf(schema: Schema | null, [, value, digits]: Entry): SchemaAndValue {
  return keepDigits({ schema, value }, "value", digits);
}

export function entryOf(name: string, data: SchemaAndValue): Entry {
  return [name, data.value, exactDigits(data, "value")];
}

export function headerOf(key: string, data: SchemaAndValue): ConnectHeader {
  return keepDigits({ key, schema: data.schema ?? null, value: data.value }, "value", exactDigits(data, "value"));
}

/** Changes the named fields. As in Kafka, a schemaless object gets null for those it lacks. */
export function changeFields(
  data: SchemaAndValue,
  names: ReadonlySet<string>,
  transform: string,
  replacesNull: boolean,
  change: (field: SchemaAndValue, name: string) => ConnectValue,
): ConnectValue {
  const entries = fieldEntries(data, transform, replacesNull).map((entry): Entry => {
    const [name, value] = entry;
    return names.has(name) && value !== null
      ? [name, change(dataOf(fieldSchema(data.schema, name), entry), name)]
      : entry;
  });
  if (!data.schema)
    for (const name of names) if (!Object.hasOwn(data.value as object, name)) entries.push([name, null]);
  return fromEntries(entries);
}

/** Like `fromEntries`, but throws instead of losing one of two fields with the same name. */
export function fromDistinctEntries(entries: readonly Entry[], transform: string): ConnectValue {
  const members = fromEntries(entries);
  if (Object.keys(members).length < entries.length)
    rejectDuplicates(
      entries.map(([name]) => name),
      transform,
    );
  return members;
}

function rejectDuplicates(names: readonly string[], transform: string): void {
  const seen = new Set<string>();
  for (const name of names) {
    if (seen.has(name)) throw new Error(`${transform} would produce two fields named ${name}; rename or exclude one`);
    seen.add(name);
  }
}

/** Derives each output schema once: converters and sinks cache their work by the identity of a schema. */
export function derivedSchema(
  derive: (schema: Schema) => Schema,
): (schema: Schema | null | undefined) => Schema | null {
  const known = new WeakMap<Schema, Schema>();
  return (schema) => {
    if (!schema) return null;
    let derived = known.get(schema);
    if (derived === undefined) known.set(schema, (derived = derive(schema)));
    return derived;
  };
}

/** A struct schema with other fields. As in Kafka, it is required and has no default. Other schemas are unchanged. */
export function withFields(
  schema: Schema,
  transform: string,
  change: (fields: readonly SchemaField[]) => readonly SchemaField[],
): Schema {
  if (schema.type !== "struct") return schema;
  const fields = change(schema.fields ?? []);
  rejectDuplicates(
    fields.map(({ field }) => field),
    transform,
  );
  return { ...required(schema), fields };
}

/** The schema without `optional` and `default`. */
export function required({ optional: _optional, default: _default, ...schema }: Schema): Schema {
  return schema;
}

export function optionalIf(isOptional: boolean | undefined, schema: Schema): Schema {
  return isOptional === true ? { ...schema, optional: true } : schema;
}

export function fieldSchema(schema: Schema | null | undefined, name: string): Schema | null {
  return schema?.fields?.find(({ field }) => field === name)?.schema ?? schema?.values ?? null;
}
