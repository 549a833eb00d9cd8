/** Reads the fields of a record's row, with the types that its schema and headers give them (IO44, IO145). */
import type { ConnectValue, Schema, SinkRecord } from "@vitrine/connect/plugin";
import { isMembers } from "@vitrine/connect/plugin";
import { WINDOW_HEADER } from "@vitrine/core";
import { exactValuesOf } from "../exact-values.ts";
import {
  type FieldTypes,
  headerText,
  rowSchemaOf,
  sqlTimesOf,
  typesFromHeader,
  typesFromList,
  typesFromSchema,
} from "../type-headers.ts";
import { type Cell, type Members, cellsOf, objectIn } from "./cell.ts";
import { RecordError } from "./sink-options.ts";

/** `json`: a plain object without types, which omits what is null. */
export type Origin = "envelope" | "typed" | "json";

/** What a record's schema and headers say about its row. */
export interface RowFormat {
  readonly origin: Origin;
  /** From the schema, or else from a database source's type header. */
  readonly types: FieldTypes | null;
  /** The date and time columns, if SQL wrote the row. */
  readonly times: FieldTypes | null;
  readonly window: Window | null;
}

/** The key of a row of a windowed SQL table, and the types of all its columns (IO145). */
export interface Window {
  readonly key: readonly Cell[];
  readonly types: FieldTypes;
}

export function formatOf(record: SinkRecord, envelope: Members | null): RowFormat {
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

export function typesOf(
  record: SinkRecord,
  part: "key" | "value",
  schema: Schema | null | undefined,
): FieldTypes | null {
  if (schema?.type === "struct") return typesFromSchema(schema);
  return record.headers.length === 0 ? null : typesFromHeader(record.headers, part);
}

function windowOf({ headers, original }: SinkRecord): Window | null {
  const header = headers.findLast(({ key }) => key === WINDOW_HEADER);
  if (header === undefined) return null;
  const { topic, types: list, key = null } = objectIn(headerText(headers, WINDOW_HEADER) ?? header.value) ?? {};
  if (topic !== original.topic || typeof list !== "string" || !isMembers(key)) return null;
  const types = typesFromList(list);
  return { key: cellsOf(key, types), types };
}

/** The fields of the row to write, not yet decoded. */
export function rowCells(
  record: SinkRecord,
  envelope: Members | null,
  { types, times, window }: RowFormat,
): readonly Cell[] {
  const row = envelope === null ? record.value.value : (envelope["after"] ?? null);
  const cells = valueCells(record, row, types, times);
  return window === null ? cells : withWindow(cells, window);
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

function withWindow(cells: readonly Cell[], { key, types }: Window): readonly Cell[] {
  const added = key.filter(({ name }) => !cells.some((cell) => cell.name.toUpperCase() === name.toUpperCase()));
  return [
    ...added.map((cell): Cell => ({ ...cell, isOptional: true })),
    ...cells.map((cell) => (cell.type === null ? { ...cell, type: types.get(cell.name) ?? null } : cell)),
  ];
}
