import { parseValue, type ReadRecord, SENDER_HEADER } from "@vitrine/api";
import type { ConsumerRecord } from "./browser-types.ts";
import { definedFields } from "./defined-fields.ts";
import { listSlices, parseSlice } from "./json-slices.ts";
import { storedJson } from "./stored-json.ts";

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

/** Parses a `records` frame without parsing the record values. */
export function parseRecordsFrame(text: string): RecordBatch {
  const { members: frame, items } = listSlices(text, "r");
  const field = (name: string) => parseSlice(frame.get(name));
  return {
    topic: field("topic") as string | null,
    partition: field("p") as number,
    records: items.map(parseRecord),
    next: field("next") as string,
    highWatermark: field("hw") as number,
    lag: field("lag") as number,
    logStart: field("log_start") as number | null,
  };
}

function parseRecord(members: ReadonlyMap<string, string>): TailRecord {
  const field = (name: string) => parseSlice(members.get(name));
  const encoding = (field("enc") as TailRecord["encoding"] | null) ?? "json";
  const tombstone = field("tomb") === true;
  const keyBase64 = members.has("k_b64");
  return {
    offset: field("o") as number,
    timestampMs: field("ts") as number,
    key: field(keyBase64 ? "k_b64" : "k") as string | null,
    keyBase64,
    ...addedFields(members, "k"),
    headers: (field("h") as [string, string | null][] | null) ?? [],
    value: tombstone ? null : encoding === "json" ? storedJson(members, "v") : (field("v") as string),
    encoding,
    fullBytes: field("size") as number | null,
    schema: field("schema") as TailRecord["schema"],
  };
}

/** The fields that a record has only on request. `keyName` is `k` in frames and `key` in JSON responses. */
export function addedFields(members: ReadonlyMap<string, string>, keyName: string) {
  const text = (name: string) => (members.has(name) ? (JSON.parse(members.get(name)!) as string) : undefined);
  const schemaError = text("schema_fault") ?? text(`${keyName}_schema_fault`);
  return definedFields({ keyJson: members.get(`${keyName}_json`), schemaError, version: text("version") });
}

/** The record as pages get it, with its value parsed. */
export function consumerRecordOf(
  topic: string,
  partition: number,
  record: Omit<TailRecord, "fullBytes" | "schema">,
): ConsumerRecord {
  const { offset, timestampMs, key, keyBase64, headers, value: text, encoding, keyJson, schemaError, version } = record;
  const value: unknown = text !== null && encoding === "json" ? parseValue(text) : text;
  const parsed = { topic, partition, offset, timestampMs, key, keyBase64, headers, value, text, encoding };
  const sender = headers.find(([name]) => name === SENDER_HEADER)?.[1] || undefined;
  const decodedKey: unknown = keyJson && parseValue(keyJson);
  return Object.assign(parsed, definedFields({ sender, version, decodedKey, schemaError }));
}
