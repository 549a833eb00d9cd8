/**
 * Converts a record to a row change: a row to write or delete, or a table to truncate. It needs no database.
 *
 * - Values are decoded wherever a schema or a header gives their type, so the date 19797 becomes 2024-03-15 (IO44).
 * - Each field is in at most one of `keys`, `others` and `unavailable`. The placeholder for an unchanged large value is
 *   never in `others`, so it cannot overwrite that value (IO46).
 * - A record that lacks what the settings require throws a `RecordError`, so the task rejects only that record.
 */
import type { ConnectValue, SchemaAndValue, SinkRecord } from "@vitrine/connect/plugin";
import { isMembers } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import { COLUMNS_HEADER, headerText, typesFromHeader, typesFromList } from "../type-headers.ts";
import { type Cell, type Members, NONE, decoded, kindOf, objectIn } from "./cell.ts";
import { deletedKey, keysOf, otherKeyOf } from "./key-cells.ts";
import { type Origin, type RowFormat, formatOf, rowCells } from "./row-cells.ts";
import { type InsertMode, type KeyMode, RecordError, type SinkOptions } from "./sink-options.ts";
import { type SourceEvent, modesOf, sourceEventOf } from "./source-event.ts";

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
  readonly origin: Origin;
  /** The position of a change in its source's log. */
  readonly lsn: number | null;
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
