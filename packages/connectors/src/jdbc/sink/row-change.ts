/**
 * Converts a record to a row change: a row to write or delete, or a table to truncate. It needs no database.
 *
 * - Values are decoded wherever a schema or a header gives their type, so the date 19797 becomes 2024-03-15 (IO44).
 * - Each field is in at most one of `keys`, `others` and `unavailable`. The placeholder for an unchanged large value is
 *   never in `others`, so it cannot overwrite that value (IO46).
 * - A record that lacks what the settings require throws a `RecordError`, so the task rejects only that record.
 */
import type { ConnectValue, Schema, SchemaAndValue, SinkRecord } from "@vitrine/connect/plugin";
import { exactDigits, isMembers, jsonOf, parseJson } from "@vitrine/connect/plugin";
import { WINDOW_HEADER, ownValue } from "@vitrine/core";
import { exactValuesOf } from "../exact-values.ts";
import { type ColumnKind, type FieldType, fieldType, labelOf } from "../field-type.ts";
import {
  COLUMNS_HEADER,
  type FieldTypes,
  headerText,
  rowSchemaOf,
  sqlTimesOf,
  typesFromHeader,
  typesFromList,
  typesFromSchema,
} from "../type-headers.ts";
import { type SourceEvent, modesOf, sourceEventOf } from "./source-event.ts";
import { type InsertMode, type KeyMode, RecordError, type SinkOptions } from "./sink-options.ts";

export interface Cell {
  readonly name: string;
  /** null: neither a schema nor a header gives it. */
  readonly type: FieldType | null;
  readonly value: ConnectValue;
  /** The exact text of a decimal that is a JSON number, until it is decoded. */
  readonly digits?: string | undefined;
  /** The original value, if a type header decoded it. */
  readonly encoded?: ConnectValue | undefined;
  /** A created table gets its column, but an existing table need not have one. */
  readonly isOptional?: true;
  /** Only a date or time column gets the decoded value (IO145a). */
  readonly isSqlTime?: true;
}

export interface RowChange {
  readonly type: "write" | "delete" | "truncate";
  readonly table: string;
  /** The name as the settings and transforms give it, before the sink replaces its dots. */
  readonly givenTable: string;
  readonly insertMode: InsertMode;
  readonly keyMode: KeyMode;
  /** It has a key, but nothing says whether it replaces the key's earlier record. */
  readonly isAmbiguous: boolean;
  /** Its row stays when the source deletes or replaces it. */
  readonly isHistory: boolean;
  readonly event: SourceEvent;
  readonly keys: readonly Cell[];
  /** The record's key, if it is a string. */
  readonly keyText: string | null;
  readonly others: readonly Cell[];
  /** Fields whose values did not change and are not in the record. */
  readonly unavailable: readonly Cell[];
  /** For the two halves of a key change: the new key of the delete, the old key of the write. */
  readonly otherKey: readonly Cell[] | null;
  /** `json`: a plain object without types, which omits what is null. */
  readonly origin: "envelope" | "typed" | "json";
  /** The position of a change in its source's log. */
  readonly lsn: number | null;
}

type Members = { readonly [name: string]: ConnectValue };

const KAFKA_COLUMNS = ["__connect_topic", "__connect_partition", "__connect_offset"];
const KAFKA_TYPES = ["string", "int32", "int64"].map((label) => fieldType(label));
/** A decimal that is text already, such as a JSON number that a double would round. */
const DIGITS: FieldType = { kind: "decimal", isArray: false, isEncoded: false, decode: (value) => value };
const NONE: readonly Cell[] = [];
/** The name that headers give to a key without fields. */
const UNNAMED_KEY = "";
const JSON_STRING = /^".*"$/s;
const INTEGER_TEXT = /^-?\d+$/;

/** What a record's schema and headers say about its row. */
interface RowFormat {
  readonly origin: RowChange["origin"];
  /** From the schema, or else from a database source's type header. */
  readonly types: FieldTypes | null;
  /** The date and time columns, if SQL wrote the row. */
  readonly times: FieldTypes | null;
  readonly window: Window | null;
}

/** null: the record changes no row. Throws if the record lacks what the settings require. */
export function rowChange(record: SinkRecord, options: SinkOptions): RowChange | null {
  const envelope = isEnvelope(record.value) ? (record.value.value as Members) : null;
  const event = sourceEventOf(record, envelope);
  const type = changeTypeOf(event, options);
  if (type === null) return null;
  const source = envelope?.["source"] ?? null;
  const table = tableOf(record, source, options.tableFormat, options.topicInName);
  if (table === null) return null;

  const format = formatOf(record, envelope);
  const cells = type === "write" ? rowCells(record, envelope, format) : NONE;
  const modes = modesOf(record, event, isOfTable(record, event, format), options);
  const { insertMode, keyMode } = modes;
  const hasKey = record.key.value !== null;
  const isAppended = keyMode === "none" || keyMode === "kafka";
  let keys = NONE;
  if (type === "write") keys = keysOf(record, cells, format, keyMode, options);
  else if (type === "delete") keys = deletedKey(record, format, keyMode, options);
  const { others, unavailable } = nonKeyCells(record.topic, cells, keys, options);
  const otherKey = keyMode === "record_key" && type !== "truncate" ? otherKeyOf(record, type, keys) : null;
  return {
    type,
    table,
    givenTable: tableOf(record, source, options.tableFormat, String)!,
    insertMode,
    keyMode,
    isAmbiguous: modes.isAmbiguous,
    isHistory: isAppended ? hasKey || event.op === "u" : options.deletes !== "apply",
    event,
    keys: withColumnTypes(record, keys.map(decoded), true),
    keyText: typeof record.key.value === "string" ? record.key.value : null,
    others: withColumnTypes(record, others, false),
    unavailable: withColumnTypes(record, unavailable, false),
    otherKey,
    origin: format.origin,
    lsn: isMembers(source) && typeof source["lsn"] === "number" ? source["lsn"] : null,
  };
}

/** null: the record is skipped. */
function changeTypeOf({ op }: SourceEvent, options: SinkOptions): RowChange["type"] | null {
  switch (op) {
    // A create, an update, or a row that a snapshot has read.
    case "c":
    case "u":
    case "r":
      return "write";
    case "t":
      return options.truncates === false ? null : "truncate";
    case "d":
      if (options.deletes === "reject")
        throw new RecordError(
          `the record has no value; with delete.enabled=true and ${options.names.keyMode}=record_key it deletes its row`,
        );
      return options.deletes === "apply" ? "delete" : null;
    default:
      // Such as `m`, a logical decoding message, which belongs to no table.
      return null;
  }
}

/** Whether the record is a version of a table's row, as opposed to an event that happens to have a key. */
function isOfTable(record: SinkRecord, event: SourceEvent, { times, window }: RowFormat): boolean {
  // A SQL result can have the headers of its input.
  if (window !== null || times !== null) return window !== null;
  if (event.isChange) return true;
  // Unwrapped by Debezium's own transform. The events of an outbox have a single key.
  const { key, value, headers } = record;
  const isCaptured = value.schema?.name?.endsWith(".Value") === true || typesFromHeader(headers, "value") !== null;
  return isCaptured && objectIn(key.value) !== null;
}

function formatOf(record: SinkRecord, envelope: Members | null): RowFormat {
  const { schema } = record.value;
  const rowSchema = schema && envelope !== null ? rowSchemaOf(schema) : schema;
  const window = record.headers.length === 0 ? null : windowOf(record);
  // A query passes on the headers of its input, so the type header of a windowed row describes other fields. If the
  // input had a decimal `total` and the result has a count of that name, the count would be decoded as base64 text.
  // Only a schema, or the types in the window header, describe the result.
  const hasInheritedTypes = window !== null && !rowSchema;
  const types = hasInheritedTypes ? null : typesOf(record, "value", rowSchema);
  if (envelope !== null) return { origin: "envelope", types, times: null, window };
  const times = sqlTimesOf(record.headers, record.original.topic);
  return { origin: types === null ? "json" : "typed", types, times, window };
}

/** The fields of the row to write, not yet decoded. */
function rowCells(record: SinkRecord, envelope: Members | null, { types, times, window }: RowFormat): readonly Cell[] {
  const row = envelope === null ? record.value.value : (envelope["after"] ?? null);
  const cells = valueCells(record, row, types, times);
  return window === null ? cells : withWindow(cells, window);
}

/** Divides the fields that the settings select. A key column takes its value from `keys`, even if the row differs. */
function nonKeyCells(
  topic: string,
  cells: readonly Cell[],
  keys: readonly Cell[],
  options: SinkOptions,
): Pick<RowChange, "others" | "unavailable"> {
  const others: Cell[] = [];
  const unavailable: Cell[] = [];
  for (const cell of cells) {
    if (!options.isWanted(topic, cell.name) || keys.some(({ name }) => name === cell.name)) continue;
    // Tested before decoding, which would turn the placeholder of a decimal into an ordinary number.
    if (options.isUnavailable(cell.value)) unavailable.push(cell);
    else others.push(decoded(cell));
  }
  return { others, unavailable };
}

/**
 * The CDC source sends a value that its schema cannot hold, such as a NaN decimal, as text. A column that is created
 * for it must still have the type that the other rows need (IO43a).
 */
function withColumnTypes({ headers }: SinkRecord, cells: readonly Cell[], isKey: boolean): readonly Cell[] {
  const list = headerText(headers, COLUMNS_HEADER);
  if (list === null) return cells;
  const types = typesFromList(list);
  return cells.map((cell) => {
    const [type, sentKind] = [types.get(cell.name), kindOf(cell, isKey)];
    if (type === undefined || (sentKind !== "text" && sentKind !== "json")) return cell;
    // The text of a map is not JSON, and PostgreSQL's `json` cannot be a key.
    if ((type.kind === "json" && !type.isArray) || (type.kind === "jsontext" && isKey)) return cell;
    return { ...cell, type };
  });
}

/** The kind of column that the cell needs; null: it has neither a type nor a value. */
export function kindOf({ type, value }: Cell, isKey: boolean): ColumnKind | null {
  if (type !== null) return type.kind;
  if (value === null) return null;
  if (value instanceof Uint8Array) return "bytes";
  if (typeof value === "object") return "json";
  if (typeof value === "boolean") return "boolean";
  if (typeof value === "string") return "text";
  return isKey && (typeof value === "bigint" || Number.isInteger(value)) ? "integer" : "number";
}

/** The start of a value, for messages. */
export function excerpt(value: ConnectValue): string {
  const text = jsonOf(value);
  return text.length > 60 ? `${text.slice(0, 60)}...` : text;
}

function isEnvelope({ schema, value }: SchemaAndValue): boolean {
  if (!isMembers(value)) return false;
  if (schema?.name?.endsWith(".Envelope")) return true;
  return typeof value["op"] === "string" && isMembers(value["source"] ?? null) && "after" in value;
}

function tableOf(
  record: SinkRecord,
  source: ConnectValue,
  tableFormat: string,
  topicInName: SinkOptions["topicInName"],
): string | null {
  if (!tableFormat.includes("${")) return tableFormat;
  // A tombstone has no source, and follows a delete event that has one.
  if (record.value.value === null && tableFormat.includes("${source.")) return null;
  return tableFormat.replaceAll(/\$\{(?:topic|source\.(\w+))\}/g, (placeholder, field?: string) => {
    if (field === undefined) return topicInName(record.topic);
    const part = isMembers(source) ? ownValue(source, field) : undefined;
    if (typeof part === "string") return part;
    throw new RecordError(`the table name needs ${placeholder}, which only a record in Debezium's envelope has`);
  });
}

function typesOf(record: SinkRecord, part: "key" | "value", schema: Schema | null | undefined): FieldTypes | null {
  if (schema?.type === "struct") return typesFromSchema(schema);
  return record.headers.length === 0 ? null : typesFromHeader(record.headers, part);
}

function valueCells(
  { headers }: SinkRecord,
  row: ConnectValue,
  types: FieldTypes | null,
  times: FieldTypes | null,
): readonly Cell[] {
  if (!isMembers(row))
    throw new RecordError("the record's value is not an object with fields; for JSON, use JsonConverter");
  const cells = cellsOf(row, types, times);
  const exact = headers.length === 0 ? null : exactValuesOf(headers, row);
  if (exact === null) return cells;
  const texts = new Map(exact);
  return cells.map((cell) => {
    const { name, type, value } = cell;
    const text = texts.get(name);
    // A transform can keep a number and make it a plain integer.
    const isPlainNumber = (typeof value === "number" || typeof value === "bigint") && !type?.isEncoded;
    if (text === undefined || isPlainNumber) return cell;
    return { name, type: type && { ...type, isEncoded: false }, value: text, encoded: type?.isFromHeader && value };
  });
}

function cellsOf(row: Members, types: FieldTypes | null, times: FieldTypes | null = null): readonly Cell[] {
  const cells = Object.keys(row).map((name): Cell => {
    const value = ownValue(row, name)!;
    const type = types?.get(name) ?? null;
    const digits = typeof value === "number" ? exactDigits(row, name) : undefined;
    if (digits === undefined) return { name, type, value };
    return type?.kind === "decimal" ? { name, type, value, digits } : { name, type: DIGITS, value: digits };
  });
  // A type header is then that of the query's input, which has other fields.
  if (times !== null) return cells.map((cell) => asSqlTime(cell, times.get(cell.name)));
  const unknown = types === null ? undefined : cells.find(({ type }) => type === null);
  if (unknown === undefined) return cells;
  // Renamed after the header was written: its number or base64 text would be stored undecoded.
  for (const [name, type] of types!)
    if (type.isEncoded && name !== "" && !Object.hasOwn(row, name))
      throw new RecordError(
        `the type header names the field ${name}, which a transform may have renamed to ${unknown.name}; ` +
          "transform in the source connector, or use converters with schemas",
      );
  return cells;
}

/** Protobuf has a date or a time of day as a message. */
function timeCountOf(value: ConnectValue): ConnectValue {
  if (Array.isArray(value)) return value.map(timeCountOf);
  if (!isMembers(value)) return value;
  const part = (name: string) => Number(ownValue(value, name));
  if ("year" in value) return new Date(0).setUTCFullYear(part("year"), part("month") - 1, part("day")) / 86_400_000;
  return ((part("hours") * 60 + part("minutes")) * 60 + part("seconds")) * 1_000 + part("nanos") / 1e6;
}

function asSqlTime(cell: Cell, type: FieldType | undefined): Cell {
  // A transform may have converted it.
  if (type === undefined || typeof cell.value === "string" || (cell.type?.kind ?? "json") !== "json") return cell;
  const decode = (value: ConnectValue) => type.decode(timeCountOf(value));
  return { ...cell, type: { ...type, decode }, isSqlTime: true, ...(cell.value === null && { isOptional: true }) };
}

/** The key of a row of a windowed SQL table, and the types of all its columns (IO145). */
interface Window {
  readonly key: readonly Cell[];
  readonly types: FieldTypes;
}

function windowOf({ headers, original }: SinkRecord): Window | null {
  const header = headers.findLast(({ key }) => key === WINDOW_HEADER);
  if (header === undefined) return null;
  const { topic, types: list, key = null } = objectIn(headerText(headers, WINDOW_HEADER) ?? header.value) ?? {};
  if (topic !== original.topic || typeof list !== "string" || !isMembers(key)) return null;
  const types = typesFromList(list);
  return { key: cellsOf(key, types), types };
}

function withWindow(cells: readonly Cell[], { key, types }: Window): readonly Cell[] {
  const added = key.filter(({ name }) => !cells.some((cell) => cell.name.toUpperCase() === name.toUpperCase()));
  return [
    ...added.map((cell): Cell => ({ ...cell, isOptional: true })),
    ...cells.map((cell) => (cell.type === null ? { ...cell, type: types.get(cell.name) ?? null } : cell)),
  ];
}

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

function decoded(cell: Cell): Cell {
  const { name, type, value } = cell;
  if (!type?.isEncoded) return cell;
  try {
    return { ...cell, value: type.decode(value, cell.digits), encoded: type.isFromHeader && value };
  } catch (error) {
    const reason = (error as Error).message;
    throw new RecordError(`${excerpt(value)} in the field ${name} is not a valid ${type.kind} value: ${reason}`);
  }
}

/** A delete has no row, so only the record's key can identify it. */
function deletedKey(record: SinkRecord, format: RowFormat, keyMode: KeyMode, options: SinkOptions): readonly Cell[] {
  const { keyFields, names } = options;
  const hasKeyFields = keyMode === "record_value" && keyFields.length > 0 && objectIn(record.key.value) !== null;
  if (keyMode === "record_key" || hasKeyFields) return keysOf(record, NONE, format, "record_key", options);
  const reason =
    record.key.value === null
      ? "it has no key; give the source table a primary key, or copy it with insert.mode=replica"
      : `the table's rows do not have the record's key; set insert.mode=upsert and ${names.keyMode}=record_key`;
  throw new RecordError(`the record deletes a row, but ${reason}. To keep deleted rows, ${names.skipDeletes}`);
}

/** The key columns, not yet decoded. */
function keysOf(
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

const plainCell = (name: string, { schema, value }: SchemaAndValue): Cell => ({
  name,
  type: schema ? fieldType(labelOf(schema)) : null,
  value,
});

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
function fieldsInTextKey(key: ConnectValue, origin: RowChange["origin"], keyFields: readonly string[]): Members | null {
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

export function objectIn(value: ConnectValue): Members | null {
  if (isMembers(value)) return value;
  if (typeof value !== "string" || !value.startsWith("{")) return null;
  try {
    return parseJson(value) as Members;
  } catch {
    return null;
  }
}

function chosen(cells: readonly Cell[], part: string, { keyFields, names }: SinkOptions): readonly Cell[] {
  if (keyFields.length === 0 && cells.length === 0) throw new RecordError(`the record's ${part} has no fields`);
  return (keyFields.length === 0 ? cells.map(({ name }) => name) : keyFields).map((field) => {
    const cell = cells.find(({ name }) => name === field);
    if (cell !== undefined && cell.value !== null) return cell;
    throw new RecordError(`the record's ${part} has no value for the key field ${field}; check ${names.keyFields}`);
  });
}

/** Debezium writes a key change as a delete and a create, and names the other key in a header of each. */
function otherKeyOf(record: SinkRecord, type: RowChange["type"], keys: readonly Cell[]): readonly Cell[] | null {
  const name = type === "delete" ? "__debezium.newkey" : "__debezium.oldkey";
  const header = record.headers.find(({ key }) => key === name);
  const fields = header === undefined ? null : objectIn(header.value);
  if (fields === null || !keys.every((key) => Object.hasOwn(fields, key.name))) return null;
  return keys.map((key) =>
    decoded({ ...key, value: ownValue(fields, key.name)!, digits: exactDigits(fields, key.name) }),
  );
}
