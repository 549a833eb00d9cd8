/**
 * Formats records as JSON objects, with short field names for streams and the WebSocket and long ones for `Accept:
 * application/json`.
 */
import { formatVersion } from "@vitrine/api";
import type { DecodedRecord } from "../../schemas/decoded-records.ts";
import { encodeOnce, isShared } from "../shared-tail/state/shared-record.ts";
import { headersJson, type ValueEncoding, oneLine, type ValueFormat } from "./format.ts";
import { JsonBytes, type Piece, pieceOf } from "./json-bytes.ts";

/** The estimated JSON size of a record, excluding its key and value. */
const RECORD_OVERHEAD_BYTES = 120;

export interface WireFormat {
  readonly format: ValueFormat;
  /** Written as `p`; absent where the frame around it names the partition. */
  readonly partition?: number;
}

/** Pre-encoded field names, with their punctuation. */
interface Names {
  readonly noKey: Piece;
  readonly key: Piece;
  readonly keyBase64: Piece;
  /** The prefix of a decoded key's field names. */
  readonly keyPrefix: string;
  readonly encodings: Readonly<Record<ValueEncoding, Piece>>;
}

const COMMA = pieceOf(",");
const END = pieceOf("}");
const TEXT = pieceOf(',"text":');
const LF = pieceOf("\n");

const WIRE = {
  partition: pieceOf('{"p":'),
  offset: pieceOf('{"o":'),
  offsetBehind: pieceOf(',"o":'),
  timestamp: pieceOf(',"ts":'),
  noKey: pieceOf(',"k":null'),
  key: pieceOf(',"k":'),
  keyBase64: pieceOf(',"k_b64":"'),
  keyPrefix: "k",
  value: pieceOf(',"v":'),
  tombstone: pieceOf(',"v":null,"tomb":true}'),
  encodings: { json: pieceOf(""), text: pieceOf(',"enc":"text"'), base64: pieceOf(',"enc":"base64"') },
} satisfies Names & Record<string, unknown>;

const READ = {
  partition: pieceOf('{"partition":'),
  offset: pieceOf(',"offset":'),
  timestamp: pieceOf(',"timestamp":'),
  noKey: pieceOf(',"key":null'),
  key: pieceOf(',"key":'),
  keyBase64: pieceOf(',"key_b64":"'),
  keyPrefix: "key",
  noHeaders: pieceOf(',"headers":[]'),
  value: pieceOf(',"value":'),
  tombstone: pieceOf(',"value":null,"tombstone":true}'),
  encodings: {
    json: pieceOf(',"encoding":"json"'),
    text: pieceOf(',"encoding":"text"'),
    base64: pieceOf(',"encoding":"base64"'),
  },
} satisfies Names & Record<string, unknown>;

/** `{"p":0,"o":42,"ts":...,"k":"7","h":[...],"v":...,"enc"?,"text"?,"tomb"?}`. */
export function putWireRecord(to: JsonBytes, record: DecodedRecord, { format, partition }: WireFormat): void {
  if (partition === undefined) to.raw(WIRE.offset);
  else {
    to.raw(WIRE.partition);
    to.integer(partition);
    to.raw(WIRE.offsetBehind);
  }
  to.integer(record.offset);
  to.raw(WIRE.timestamp);
  to.integer(record.timestampMs);
  putKey(to, record.key, WIRE);
  putDecodedKey(to, record, WIRE);
  putVersion(to, record);
  if (record.headers.length > 0) to.text(`,"h":${headersJson(record.headers)}`);
  if (record.value === null) return to.raw(WIRE.tombstone);
  to.raw(WIRE.value);
  putValue(to, record, record.value, { format, names: WIRE });
}

/** `{"partition":0,"offset":42,"timestamp":...,"key":"7","headers":[...],"value":...,"encoding":...}`. */
function putReadRecord(to: JsonBytes, record: DecodedRecord, partition: number, format: ValueFormat): void {
  to.raw(READ.partition);
  to.integer(partition);
  to.raw(READ.offset);
  to.integer(record.offset);
  to.raw(READ.timestamp);
  to.integer(record.timestampMs);
  putKey(to, record.key, READ);
  putDecodedKey(to, record, READ);
  putVersion(to, record);
  if (record.headers.length === 0) to.raw(READ.noHeaders);
  else to.text(`,"headers":${headersJson(record.headers)}`);
  if (record.value === null) return to.raw(READ.tombstone);
  to.raw(READ.value);
  putValue(to, record, record.value, { format, names: READ });
}

export function wireRecord(record: DecodedRecord, format: WireFormat): string {
  const to = outputFor([record]);
  putWireRecord(to, record, format);
  return to.toString();
}

export function readRecord(record: DecodedRecord, partition: number, format: ValueFormat): string {
  return encodeOnce(record, `read ${format}`, () => {
    const to = outputFor([record]);
    putReadRecord(to, record, partition, format);
    return to.toString();
  });
}

/** The items of a JSON array, without its brackets. Only the records of a shared tail are formatted one by one. */
export function readRecordItems(records: readonly DecodedRecord[], partition: number, format: ValueFormat): string {
  if (isShared(records)) return records.map((record) => readRecord(record, partition, format)).join(",");
  const to = outputFor(records);
  for (const record of records) {
    if (to.length > 0) to.raw(COMMA);
    putReadRecord(to, record, partition, format);
  }
  return to.toString();
}

/** The text of `wireLines`, for records of a shared tail. */
export function sharedLines(records: readonly DecodedRecord[], format: Required<WireFormat>): string {
  const variant = `line ${format.format}`;
  return records.map((record) => encodeOnce(record, variant, () => `${wireRecord(record, format)}\n`)).join("");
}

/** One record per line. */
export function wireLines(records: readonly DecodedRecord[], format: WireFormat): Buffer {
  const to = outputFor(records);
  for (const record of records) {
    putWireRecord(to, record, format);
    to.raw(LF);
  }
  return to.bytes();
}

/** Allocates an output buffer for the records, assuming no escaping, plus `extraBytes`. */
export function outputFor(records: readonly DecodedRecord[], extraBytes = 0): JsonBytes {
  let bytes = extraBytes;
  for (const { key, value } of records) bytes += RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  return new JsonBytes(bytes);
}

/** Only a record with a key has a version, because a condition applies to a key. */
export function withVersion(record: DecodedRecord, topicId: string, partition: number): DecodedRecord {
  const { key, offset, leaderEpoch } = record;
  return key === null ? record : { ...record, version: formatVersion({ topicId, partition, offset, leaderEpoch }) };
}

function putVersion(to: JsonBytes, { version }: DecodedRecord): void {
  if (version !== undefined) to.text(`,"version":"${version}"`);
}

function putKey(to: JsonBytes, key: Uint8Array | null, names: Names): void {
  if (key === null) return to.raw(names.noKey);
  const before = to.length;
  to.raw(names.key);
  if (to.string(key)) return;
  to.truncate(before);
  to.raw(names.keyBase64);
  to.text(`${Buffer.from(key).toString("base64")}"`);
}

function putDecodedKey(to: JsonBytes, { decodedKey: read }: DecodedRecord, { keyPrefix }: Names): void {
  if (read === undefined) return;
  if ("fault" in read) to.text(`,"${keyPrefix}_schema_fault":${JSON.stringify(read.fault)}`);
  else {
    to.text(`,"${keyPrefix}_json":${oneLine(read.json)}`);
    if (read.window !== undefined) to.text(`,"${keyPrefix}_window":${JSON.stringify(read.window)}`);
    if (read.schema !== undefined) to.text(`,"${keyPrefix}_schema":${JSON.stringify(read.schema)}`);
  }
}

/** Writes the value, its encoding and schema, and the record's closing brace. */
function putValue(
  to: JsonBytes,
  { schema, schemaError }: DecodedRecord,
  value: Uint8Array,
  { format, names }: { readonly format: ValueFormat; readonly names: Names },
): void {
  const encoding = to.value(value, format);
  if (encoding === "inexact-json") {
    to.raw(names.encodings.json);
    to.raw(TEXT);
    to.string(value);
  } else to.raw(names.encodings[encoding]);
  if (schema !== undefined) to.text(`,"schema":${JSON.stringify(schema)}`);
  else if (schemaError !== undefined) to.text(`,"schema_fault":${JSON.stringify(schemaError)}`);
  to.raw(END);
}
