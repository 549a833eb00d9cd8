/**
 * Extracts the schema references from a batch's records, as serializers write them: an id or a GUID, in a prefix or in
 * a header.
 */
import { SCHEMA_ID_HEADERS } from "@vitrine/core";
import { Reader } from "../reader.ts";
import { nullableBytes } from "./nullable-bytes.ts";
import type { RecordProblem } from "./walk.ts";

/** Whether a topic requires schema ids in keys and values. */
export interface SchemaRules {
  readonly topic: string;
  readonly keys: boolean;
  readonly values: boolean;
}

/** Maps each id or GUID to the index of the first record that references it. */
export interface SchemaIds {
  readonly keys: ReadonlyMap<number | string, number>;
  readonly values: ReadonlyMap<number | string, number>;
  /** The first 1,000 records that lack a required schema id. */
  readonly problems: readonly RecordProblem[];
}

const ID_BYTES = 5;
const GUID_BYTES = 17;
const KEY_HEADER = Buffer.from(SCHEMA_ID_HEADERS.key);
const VALUE_HEADER = Buffer.from(SCHEMA_ID_HEADERS.value);
const PROBLEMS_MAX = 1_000;

/** `records` must be decompressed, and validated by `walkRecords`. Null keys and values need no schema. */
export function schemaIdsIn(records: Uint8Array, from: number, recordCount: number, rules: SchemaRules): SchemaIds {
  const reader = new Reader(records, from);
  const keys = new Map<number | string, number>();
  const values = new Map<number | string, number>();
  const problems: RecordProblem[] = [];
  const collect = (batchIndex: number, what: "key" | "value", bytes: Uint8Array | null) => {
    if (bytes === null) return;
    const id = idIn(bytes);
    const ids = what === "key" ? keys : values;
    if (id !== null) {
      if (!ids.has(id)) ids.set(id, batchIndex);
    } else if (problems.length < PROBLEMS_MAX)
      problems.push({ batchIndex, message: `its ${what} has no schema id; use a schema registry serializer` });
  };
  for (let batchIndex = 0; batchIndex < recordCount; batchIndex++) {
    const sizeBytes = reader.varint();
    const end = reader.at + sizeBytes;
    reader.take(1);
    reader.varlong();
    reader.varint();
    const key = nullableBytes(reader);
    const value = nullableBytes(reader);
    // A header takes precedence over a prefix, as in deserializers.
    let keyHeader: Uint8Array | null = null;
    let valueHeader: Uint8Array | null = null;
    for (let left = reader.varint(); left > 0; left--) {
      const name = reader.slice(reader.varint());
      const content = nullableBytes(reader);
      if (KEY_HEADER.equals(name)) keyHeader = content;
      else if (VALUE_HEADER.equals(name)) valueHeader = content;
    }
    if (rules.keys) collect(batchIndex, "key", key && (keyHeader ?? key));
    if (rules.values) collect(batchIndex, "value", value && (valueHeader ?? value));
    reader.at = end;
  }
  return { keys, values, problems };
}

function idIn(bytes: Uint8Array): number | string | null {
  if (bytes[0] === 1 && bytes.length >= GUID_BYTES)
    return Buffer.from(bytes.subarray(1, GUID_BYTES))
      .toString("hex")
      .replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  if (bytes.length < ID_BYTES || bytes[0] !== 0) return null;
  return new DataView(bytes.buffer, bytes.byteOffset).getUint32(1);
}
