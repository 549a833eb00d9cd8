/**
 * Some forms of the original connectors alter a value: an interval in microseconds, a `timetz` in UTC, a timestamp in
 * milliseconds. The database sources keep these forms and add the exact text in a header, which the sink writes
 * (IO144).
 */
import { crc32 } from "node:zlib";
import type { ConnectHeader, ConnectRecord, ConnectValue } from "@vitrine/connect/plugin";
import { isMembers, jsonOf } from "@vitrine/connect/plugin";
import { ownValue } from "@vitrine/core";
import { headerText, rowSchemaOf } from "./type-headers.ts";

type Row = { readonly [name: string]: ConnectValue };
/** A field and its value as a SQL literal. */
export type ExactValue = readonly [field: string, text: string];

export const EXACT_HEADER = "__vitrine.value.exact";

/** Ties a text to the value that the field had, so that a transform's result is never replaced. */
const checksumOf = (value: ConnectValue) => `${crc32(jsonOf(value)).toString(16)}:`;

/** `span=CHECKSUM:P1M&clock=CHECKSUM:10%3A00%3A00%2B02` */
export function exactHeader(row: Row, values: readonly ExactValue[]): ConnectHeader {
  const entries = values.map(
    ([field, text]) => `${encodeURIComponent(field)}=${checksumOf(ownValue(row, field)!)}${encodeURIComponent(text)}`,
  );
  return { key: EXACT_HEADER, schema: { type: "string" }, value: entries.join("&") };
}

/** The header's texts for the fields that `row` still has unchanged; null: there is no header. */
export function exactValuesOf(headers: readonly ConnectHeader[], row: ConnectValue): ExactValue[] | null {
  const header = headerText(headers, EXACT_HEADER);
  if (header === null) return null;
  return [...new URLSearchParams(header)].flatMap(([field, entry]): ExactValue[] => {
    const value = isMembers(row) ? ownValue(row, field) : undefined;
    const checksum = value === undefined ? null : checksumOf(value);
    return checksum !== null && entry.startsWith(checksum) ? [[field, entry.slice(checksum.length)]] : [];
  });
}

/** For `SourceConnector.afterTransforms`: the header must not reveal what a transform has removed or masked. */
export function withoutStaleExactValues(record: ConnectRecord): ConnectRecord {
  const { schema, value } = record.value;
  const row = schema && rowSchemaOf(schema) && isMembers(value) ? (value["after"] ?? null) : value;
  const values = exactValuesOf(record.headers, row);
  if (values === null) return record;
  const headers = record.headers.filter(({ key }) => key !== EXACT_HEADER);
  return { ...record, headers: values.length === 0 ? headers : [...headers, exactHeader(row as Row, values)] };
}
