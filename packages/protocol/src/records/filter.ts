import { hash } from "node:crypto";
import type { BatchMetadata } from "@vitrine/core";
import { ATTRIBUTE, BATCH_AT, BATCH_HEADER_BYTES, isBatchError, readBatchMetadata } from "../batch.ts";
import { ProtocolError } from "../protocol-error.ts";
import { Reader } from "../reader.ts";
import { Writer } from "../writer.ts";
import { compressionOf, decompress } from "./compression.ts";
import { sealBatch } from "./crc32c.ts";
import { rebuildBatch } from "./rebuild-batch.ts";
import { varlongSize } from "./varlong-size.ts";

/** The record fields that compaction needs. The key is a view of the batch or its decompressed payload. */
export interface KeyedRecord {
  readonly offset: number;
  readonly key: Uint8Array | null;
  /** False: a tombstone. */
  readonly hasValue: boolean;
}

/** A record with its byte positions in the payload. */
interface LocatedRecord extends KeyedRecord {
  readonly timestampMs: number;
  /** The positions of the length, the attributes, the field after the timestamp, and the end. */
  readonly from: number;
  readonly attributesAt: number;
  readonly restAt: number;
  readonly end: number;
}

/** A batch whose records have been parsed for compaction. */
export interface OpenedBatch {
  readonly records: readonly KeyedRecord[];
  /**
   * Rebuilds the batch with only the records at these indexes (ascending, at least one). Offsets, timestamps, producer,
   * sequence and codec are preserved. `deleteHorizonMs` is when its tombstones expire, stored as the base timestamp
   * (KIP-534); null leaves it unchanged.
   */
  keep(indexes: readonly number[], deleteHorizonMs: number | null): Uint8Array;
}

const DIGEST_BYTES = 16;
const NO_TIMESTAMP = -1n;
/** About the year 73,000. Timestamps are stored relative to the horizon, and a difference must stay below 2^52. */
const HORIZON_MAX_MS = 2 ** 51;
/** Filtering is synchronous and never nests, so one buffer serves all of it. */
const writer = new Writer();

/**
 * The record format that `packages/storage/src/log` needs for compaction. Throws ProtocolError (CORRUPT_MESSAGE) if the
 * bytes are not valid records.
 */
export const recordFormat = { open, withoutRecords, meta, digest };

/** A key's SHA-256 as a binary string, which is created faster than a buffer and can be the key of a `Map`. */
export function keyDigest(key: Uint8Array): string {
  return hash("sha256", key, "binary");
}

/** A 16-byte key digest. Kafka uses MD5; truncated SHA-256 resists deliberate collisions. */
function digest(key: Uint8Array): Uint8Array {
  return hash("sha256", key, "buffer").subarray(0, DIGEST_BYTES);
}

function meta(batch: Uint8Array): BatchMetadata {
  const read = readBatchMetadata(batch);
  if (isBatchError(read)) throw new ProtocolError(read.message, "CORRUPT_MESSAGE");
  return read;
}

/** Reads the keys and byte positions of a batch's records. */
function open(batch: Uint8Array): OpenedBatch {
  const { attributes, sizeBytes, recordCount, baseOffset, baseTimestampMs } = meta(batch);
  const compression = compressionOf(attributes);
  if (compression === null)
    throw new ProtocolError(`unknown compression type ${attributes & 7}`, "UNSUPPORTED_COMPRESSION_TYPE");
  const payload = decompress(compression, batch.subarray(BATCH_HEADER_BYTES, sizeBytes));
  const records = locateRecords(payload, recordCount, baseOffset, baseTimestampMs);
  return {
    records,
    keep: (indexes, wantedHorizonMs) => {
      const chosen = indexes.map((index) => records[index]!);
      const deleteHorizonMs = storableHorizon(wantedHorizonMs, chosen);
      const plain =
        deleteHorizonMs === null ? concatRecords(payload, chosen) : rebase(payload, chosen, deleteHorizonMs);
      const out = rebuildBatch(batch, plain, compression);
      const view = new DataView(out.buffer);
      view.setInt32(BATCH_AT.recordCount, chosen.length);
      if (deleteHorizonMs !== null) {
        view.setInt16(BATCH_AT.attributes, attributes | ATTRIBUTE.deleteHorizon);
        view.setBigInt64(BATCH_AT.baseTimestamp, BigInt(deleteHorizonMs));
      }
      // Under LogAppendTime the header's time is the time of every record.
      if ((attributes & ATTRIBUTE.logAppendTime) === 0)
        view.setBigInt64(BATCH_AT.maxTimestamp, BigInt(newestOf(chosen)));
      sealBatch(out);
      return out;
    },
  };
}

/** null where a timestamp is too far from the horizon: the tombstones of that batch stay, and compaction continues. */
function storableHorizon(wantedMs: number | null, records: readonly LocatedRecord[]): number | null {
  if (wantedMs === null) return null;
  const horizonMs = Math.min(wantedMs, HORIZON_MAX_MS);
  return records.every(({ timestampMs }) => Number.isSafeInteger(2 * (timestampMs - horizonMs))) ? horizonMs : null;
}

/** An empty batch, which Kafka retains to preserve a producer's last sequence or the log end offset. */
function withoutRecords(batch: Uint8Array): Uint8Array {
  const out = batch.slice(0, BATCH_HEADER_BYTES);
  const view = new DataView(out.buffer);
  view.setInt32(BATCH_AT.batchLength, BATCH_HEADER_BYTES - BATCH_AT.leaderEpoch);
  const dropped = ATTRIBUTE.compressionMask | ATTRIBUTE.deleteHorizon;
  view.setInt16(BATCH_AT.attributes, view.getInt16(BATCH_AT.attributes) & ~dropped);
  view.setBigInt64(BATCH_AT.baseTimestamp, NO_TIMESTAMP);
  view.setInt32(BATCH_AT.recordCount, 0);
  sealBatch(out);
  return out;
}

function locateRecords(
  payload: Uint8Array,
  recordCount: number,
  baseOffset: number,
  baseTimestampMs: number,
): LocatedRecord[] {
  const reader = new Reader(payload);
  const records: LocatedRecord[] = [];
  try {
    for (let count = 0; count < recordCount; count++) {
      const from = reader.at;
      const length = reader.varint();
      if (length < 0 || length > reader.remaining) throw new ProtocolError(`invalid record length ${length}`);
      const attributesAt = reader.at;
      const end = attributesAt + length;
      reader.int8();
      const timestampMs = baseTimestampMs + reader.varlong();
      const restAt = reader.at;
      const offset = baseOffset + reader.varint();
      const keyLength = reader.varint();
      const key = keyLength < 0 ? null : reader.slice(keyLength);
      const hasValue = reader.varint() >= 0;
      if (reader.at > end) throw new ProtocolError("a record is longer than its length field specifies");
      reader.at = end;
      records.push({ offset, key, hasValue, timestampMs, from, attributesAt, restAt, end });
    }
    if (reader.remaining > 0) throw new ProtocolError(`${reader.remaining} bytes follow the last record`);
  } catch (error) {
    if (error instanceof ProtocolError)
      throw new ProtocolError(`malformed record: ${error.message}`, "CORRUPT_MESSAGE");
    throw error;
  }
  return records;
}

/** Concatenates the records' bytes unchanged. */
function concatRecords(payload: Uint8Array, records: readonly LocatedRecord[]): Uint8Array {
  let size = 0;
  for (const { from, end } of records) size += end - from;
  const out = new Uint8Array(size);
  let at = 0;
  for (const { from, end } of records) {
    out.set(payload.subarray(from, end), at);
    at += end - from;
  }
  return out;
}

/** Re-encodes the records' timestamp deltas against a new base. */
function rebase(payload: Uint8Array, records: readonly LocatedRecord[], baseTimestampMs: number): Uint8Array {
  writer.reset();
  for (const { timestampMs, attributesAt, restAt, end } of records) {
    const delta = timestampMs - baseTimestampMs;
    writer.varlong(1 + varlongSize(delta) + end - restAt);
    writer.raw(payload.subarray(attributesAt, attributesAt + 1));
    writer.varlong(delta);
    writer.raw(payload.subarray(restAt, end));
  }
  return writer.finish();
}

function newestOf(records: readonly LocatedRecord[]): number {
  let newest = -1;
  for (const { timestampMs } of records) if (timestampMs > newest) newest = timestampMs;
  return newest;
}
