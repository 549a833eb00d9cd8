import { parseValue, type ReadRecord, SENDER_HEADER } from "@vitrine/api";
import type { ConsumerRecord } from "./browser-types.ts";
import { parseSlice, readItems, readMembers, skipValue } from "./json-slices.ts";

/** A received record. Its value is unparsed, so that 64-bit numbers retain their precision. */
export interface TailRecord {
  readonly offset: number;
  /** Milliseconds since 1970. */
  readonly timestampMs: number;
  /** Null if there is no key. A binary key is base64-encoded; see `keyBase64`. */
  readonly key: string | null;
  readonly keyBase64: boolean;
  /** JSON text of the key, if it was decoded with a schema. */
  readonly keyJson?: string;
  readonly headers: readonly (readonly [name: string, value: string | null])[];
  /** JSON, text or base64, according to `encoding`. Null for a tombstone. */
  readonly value: string | null;
  readonly encoding: "json" | "text" | "base64";
  /** The full size if `value` is a truncated preview, and otherwise null. */
  readonly fullBytes: number | null;
  /** The schema that decoded the value, if any. */
  readonly schema: NonNullable<ReadRecord["schema"]> | null;
  readonly schemaError?: string;
  readonly version?: string;
}

export interface RecordBatch {
  readonly topic: string | null;
  readonly partition: number;
  readonly records: readonly TailRecord[];
  /** The position after the records, such as `0:1043@7`. */
  readonly next: string;
  readonly highWatermark: number;
  readonly lag: number;
  readonly logStart: number | null;
}

type Writable<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] };

/** Parses a `records` frame in one scan, without parsing the record values. */
export function parseRecordsFrame(text: string): RecordBatch {
  const frame = new Map<string, string>();
  const records: TailRecord[] = [];
  readMembers(text, 0, (name, from) => {
    if (name === "r") return readItems(text, from, (at) => readRecord(text, at, records));
    const to = skipValue(text, from);
    frame.set(name, text.slice(from, to));
    return to;
  });
  const field = (name: string) => parseSlice(frame.get(name));
  return {
    topic: field("topic") as string | null,
    partition: field("p") as number,
    records,
    next: field("next") as string,
    highWatermark: field("hw") as number,
    lag: field("lag") as number,
    logStart: field("log_start") as number | null,
  };
}

/** Appends the record at `at` to `records`, and returns the index after it. */
function readRecord(text: string, at: number, records: TailRecord[]): number {
  const record: Writable<TailRecord> = {
    offset: 0,
    timestampMs: 0,
    key: null,
    keyBase64: false,
    headers: [],
    value: null,
    encoding: "json",
    fullBytes: null,
    schema: null,
  };
  let valueJson = "null";
  /** Present if the frame cannot preserve the stored text of a JSON value. */
  let storedText: string | undefined;
  let isTombstone = false;
  const end = readMembers(text, at, (name, from) => {
    const to = skipValue(text, from);
    const json = text.slice(from, to);
    if (name === "v") valueJson = json;
    else if (name === "k_json") record.keyJson = json;
    else if (name === "text") storedText = parseSlice(json) as string;
    else if (name === "tomb") isTombstone = json === "true";
    else setField(record, name, parseSlice(json) as never);
    return to;
  });
  if (!isTombstone)
    record.value = record.encoding === "json" ? (storedText ?? valueJson) : (parseSlice(valueJson) as string);
  records.push(record);
  return end;
}

function setField(record: Writable<TailRecord>, name: string, value: never): void {
  if (name === "o") record.offset = value;
  else if (name === "ts") record.timestampMs = value;
  else if (name === "k") record.key = value;
  else if (name === "version") record.version = value;
  else if (name === "h") record.headers = value;
  else if (name === "enc") record.encoding = value;
  else if (name === "k_b64") [record.key, record.keyBase64] = [value, true];
  else if (name === "size") record.fullBytes = value;
  else if (name === "schema") record.schema = value;
  else if (name === "schema_fault") record.schemaError = value;
  else if (name === "k_schema_fault") record.schemaError ??= value;
}

/** The record as pages get it, with its value parsed. */
export function consumerRecordOf(
  topic: string,
  partition: number,
  record: Omit<TailRecord, "fullBytes" | "schema">,
): ConsumerRecord {
  const { offset, timestampMs, key, keyBase64, headers, value: text, encoding, keyJson, schemaError, version } = record;
  const value: unknown = text !== null && encoding === "json" ? parseValue(text) : text;
  const parsed: Writable<ConsumerRecord> = {
    topic,
    partition,
    offset,
    timestampMs,
    key,
    keyBase64,
    headers,
    value,
    text,
    encoding,
  };
  const sender = headers.find(([name]) => name === SENDER_HEADER)?.[1];
  if (sender) parsed.sender = sender;
  if (version !== undefined) parsed.version = version;
  if (keyJson !== undefined) parsed.decodedKey = parseValue(keyJson);
  if (schemaError !== undefined) parsed.schemaError = schemaError;
  return parsed;
}
