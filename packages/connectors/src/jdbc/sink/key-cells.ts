/** Finds the key columns of a record's row, as the key mode and the key fields choose them. */
import type { ConnectValue, SchemaAndValue, SinkRecord } from "@vitrine/connect/plugin";
import { exactDigits, isMembers } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import { type FieldType, fieldType, labelOf } from "../field-type.ts";
import type { FieldTypes } from "../type-headers.ts";
import { type Cell, DIGITS, type Members, NONE, asSqlTime, cellsOf, decoded, excerpt, objectIn } from "./cell.ts";
import { type Origin, type RowFormat, type Window, typesOf } from "./row-cells.ts";
import { type KeyMode, RecordError, type SinkOptions } from "./sink-options.ts";

const KAFKA_COLUMNS = ["__connect_topic", "__connect_partition", "__connect_offset"];
const KAFKA_TYPES = ["string", "int32", "int64"].map((label) => fieldType(label));
/** The name that headers give to a key without fields. */
const UNNAMED_KEY = "";
const JSON_STRING = /^".*"$/s;
const INTEGER_TEXT = /^-?\d+$/;

/** The key columns, not yet decoded. */
export function keysOf(
  record: SinkRecord,
  cells: readonly Cell[],
  format: RowFormat,
  keyMode: KeyMode,
  options: SinkOptions,
): readonly Cell[] {
  const { keyFields } = options;
  switch (keyMode) {
    case "none":
      return NONE;
    case "kafka": {
      const { topic, partition, offset } = record.original;
      const names = keyFields.length === KAFKA_COLUMNS.length ? keyFields : KAFKA_COLUMNS;
      return [topic, partition, offset].map((value, at) => ({ name: names[at]!, type: KAFKA_TYPES[at]!, value }));
    }
    case "record_key": {
      const windowed = format.window === null ? null : windowKey(record, format.window, options);
      return windowed ?? recordKey(record, format, options);
    }
    case "record_value":
      return chosen(cells, "value", options);
    case "record_header": {
      const own = record.headers.filter(({ key }) => !/^__(?:vitrine|debezium)\./.test(key));
      const all = own.map(({ key, schema, value }) => plainCell(key, { schema: schema ?? null, value }));
      return chosen(all, "headers", options);
    }
  }
}

/** A delete has no row, so only the record's key can identify it. */
export function deletedKey(
  record: SinkRecord,
  format: RowFormat,
  keyMode: KeyMode,
  options: SinkOptions,
): readonly Cell[] {
  const { keyFields, names } = options;
  const hasKeyFields = keyMode === "record_value" && keyFields.length > 0 && objectIn(record.key.value) !== null;
  if (keyMode === "record_key" || hasKeyFields) return keysOf(record, NONE, format, "record_key", options);
  const reason =
    record.key.value === null
      ? "it has no key; give the source table a primary key, or copy it with insert.mode=replica"
      : `the table's rows do not have the record's key; set insert.mode=upsert and ${names.keyMode}=record_key`;
  throw new RecordError(`the record deletes a row, but ${reason}. To keep deleted rows, ${names.skipDeletes}`);
}

const plainCell = (name: string, { schema, value }: SchemaAndValue): Cell => ({
  name,
  type: schema ? fieldType(labelOf(schema)) : null,
  value,
});

/** null: the settings or a transform choose another key. */
function windowKey(record: SinkRecord, { key }: Window, options: SinkOptions): readonly Cell[] | null {
  const { keyFields, names } = options;
  if (isMembers(record.key.value)) return null;
  const isBound = (field: string) => field === "WINDOWSTART" || field === "WINDOWEND";
  if (keyFields.length === 0 || keyFields.some(isBound)) return chosen(key, "key", options);
  // Any other single name is a column for the key's bytes.
  if (keyFields.length === 1 && !key.some(({ name }) => name.toUpperCase() === keyFields[0]!.toUpperCase()))
    return null;
  const all = key.map(({ name }) => name).join();
  throw new RecordError(`the record's key has a window; remove ${names.keyFields}, or set it to ${all}`);
}

/** A key with fields gives a column for each chosen field. Any other key is one column, which the settings name. */
function recordKey(record: SinkRecord, { origin, times }: RowFormat, options: SinkOptions): readonly Cell[] {
  const { keyFields, names } = options;
  const { schema, value } = record.key;
  if (value === null)
    throw new RecordError(`the record has no key, and ${names.keyMode}=record_key takes the row's key from it`);
  const types = typesOf(record, "key", schema);
  const fields = isMembers(value) ? value : fieldsInTextKey(value, origin, keyFields);
  if (fields !== null) return chosen(cellsOf(fields, types, times), "key", options);
  if (keyFields.length !== 1)
    throw new RecordError(`the record's key is a single value; name its column in ${names.keyFields}`);
  const column = keyFields[0]!;
  // A key from JsonConverter has no schema, and has already lost its quotes.
  const text = schema?.type === "string" && !options.hasEarlierDefaults ? stringIn(value) : null;
  const key = text === null ? record.key : { value: text };
  return [sqlTimeKey(record, column, times) ?? singleKey(key, column, types?.get(UNNAMED_KEY))];
}

/** The string that a text spells in JSON, such as EU for `"EU"`; null: it spells none (IO145b). */
export function stringIn(text: ConnectValue): string | null {
  if (typeof text !== "string" || !JSON_STRING.test(text)) return null;
  try {
    return JSON.parse(text) as string;
  } catch {
    return null;
  }
}

/**
 * StringConverter, the default for keys, reads a JSON key as text. Returns the fields of that text, or null if the key
 * counts as a single value: it is not a JSON object, is wrapped with its schema, or lacks one of `keyFields`.
 */
function fieldsInTextKey(key: ConnectValue, origin: Origin, keyFields: readonly string[]): Members | null {
  const object = objectIn(key);
  // From JsonConverter with schemas, and from Apache Kafka's StringConverter.
  const isWrapped = object !== null && Object.keys(object).join() === "schema,payload";
  const isJavaStruct = typeof key === "string" && key.startsWith("Struct{");
  if (isWrapped || isJavaStruct) {
    // Any text can be the key of a plain record. The key of a change event stands for the source's key columns, and
    // storing it whole would put `Struct{id=1}` where the source has 1.
    if (origin !== "envelope") return null;
    throw new RecordError(
      `the key ${excerpt(key)} cannot be read as fields; set key.converter to JsonConverter in both connectors`,
    );
  }
  return object !== null && keyFields.every((field) => Object.hasOwn(object, field)) ? object : null;
}

/** A single key that SQL has written as the number of a date or time (IO145a). null: it is another kind of key. */
function sqlTimeKey(record: SinkRecord, column: string, times: FieldTypes | null): Cell | null {
  const key = record.key.value;
  const row = record.value.value;
  // If the row has a field with the column's name, a transform may have made the key from that field. The type of the
  // key that SQL wrote then says nothing about it, and would turn an ordinary number into a date.
  const mayBeFromField = isMembers(row) && Object.hasOwn(row, column);
  const type = times?.get(column) ?? (mayBeFromField ? undefined : times?.get(UNNAMED_KEY));
  if (type === undefined || typeof key === "object" || !INTEGER_TEXT.test(String(key))) return null;
  return asSqlTime({ name: column, type: null, value: BigInt(key) }, type);
}

/**
 * A single key, with the `type` that the source's header gives it. That type expects the form that JsonConverter
 * writes, such as base64 for bytes and decimals. StringConverter writes other forms, and its keys have a schema.
 */
function singleKey(key: SchemaAndValue, column: string, type: FieldType | undefined): Cell {
  const { schema, value } = key;
  if (type === undefined) return plainCell(column, key);
  // With a schema, the key has the bytes themselves. Decoding them as base64 would give another key.
  if (type.kind === "bytes" && schema) return plainCell(column, key);
  // The text has the digits. Decoded as base64, 12.50 would be rejected and 1250 would become another number.
  if (type.kind === "decimal" && schema?.type === "string") return { name: column, type: DIGITS, value };
  // Debezium's dates and times are counts, such as of days, which arrive here as text.
  const isTime = type.kind === "date" || type.kind === "time" || type.kind === "timestamp";
  const isCount = isTime && typeof value === "string" && INTEGER_TEXT.test(value);
  return { name: column, type, value: isCount ? BigInt(value) : value, digits: exactDigits(key, "value") };
}

function chosen(cells: readonly Cell[], part: string, { keyFields, names }: SinkOptions): readonly Cell[] {
  if (keyFields.length === 0 && cells.length === 0) throw new RecordError(`the record's ${part} has no fields`);
  return (keyFields.length === 0 ? cells.map(({ name }) => name) : keyFields).map((field) => {
    const cell = cells.find(({ name }) => name === field);
    // The keys 1.50 and 1.5 name the same row, also in a text column.
    if (cell?.digits !== undefined && cell.type?.kind !== "decimal") return { ...cell, digits: undefined };
    if (cell !== undefined && cell.value !== null) return cell;
    throw new RecordError(`the record's ${part} has no value for the key field ${field}; check ${names.keyFields}`);
  });
}

/** Debezium writes a key change as a delete and a create, and names the other key in a header of each. */
export function otherKeyOf(
  record: SinkRecord,
  type: "write" | "delete",
  keys: readonly Cell[],
): readonly Cell[] | null {
  const name = type === "delete" ? "__debezium.newkey" : "__debezium.oldkey";
  const header = record.headers.find(({ key }) => key === name);
  const fields = header === undefined ? null : objectIn(header.value);
  if (fields === null || !keys.every((key) => Object.hasOwn(fields, key.name))) return null;
  return keys.map((key) =>
    decoded({ ...key, value: ownValue(fields, key.name)!, digits: exactDigits(fields, key.name) }),
  );
}
