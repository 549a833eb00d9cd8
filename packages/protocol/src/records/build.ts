import { ATTRIBUTE, BATCH_AT, BATCH_HEADER_BYTES, patchBatch } from "../batch.ts";
import type { RecordBytes } from "./binary-strings.ts";
import { compress, COMPRESSIONS, type Compression } from "./compression.ts";
import { sealBatch } from "./crc32c.ts";
import { putRecord, recordSize, type RecordToWrite } from "./record-bytes.ts";
import { varlongSize } from "./varlong-size.ts";

export type { RecordHeader, RecordToWrite } from "./record-bytes.ts";

export interface BatchOptions {
  readonly baseOffset?: number;
  readonly leaderEpoch?: number;
  readonly compression?: Compression;
  /** -1, the default: not idempotent. */
  readonly producerId?: number;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
  readonly isTransactional?: boolean;
  readonly isControl?: boolean;
}

/** Builds a v2 batch with its CRC and consecutive offsets. There must be at least one record. */
export function buildBatch(records: readonly RecordToWrite<RecordBytes>[], options: BatchOptions = {}): Uint8Array {
  const first = records[0];
  if (first === undefined) throw new RangeError("a batch must contain at least one record");
  const compression = options.compression ?? "none";
  const baseTimestampMs = first.timestampMs;
  let maxTimestampMs = baseTimestampMs;
  let sizeBytes = BATCH_HEADER_BYTES;
  for (let index = 0; index < records.length; index++) {
    const record = records[index]!;
    if (record.timestampMs > maxTimestampMs) maxTimestampMs = record.timestampMs;
    const size = recordSize(record, record.timestampMs - baseTimestampMs, index);
    sizeBytes += varlongSize(size) + size;
  }
  const plain = Buffer.allocUnsafe(sizeBytes);
  let at = BATCH_HEADER_BYTES;
  for (let index = 0; index < records.length; index++) {
    const record = records[index]!;
    const timestamp = record.timestampMs - baseTimestampMs;
    at = putRecord(plain, at, record, { size: recordSize(record, timestamp, index), timestamp, offset: index });
  }
  let batch: Uint8Array = plain;
  if (compression !== "none") {
    const payload = compress(compression, batch.subarray(BATCH_HEADER_BYTES));
    batch = new Uint8Array(BATCH_HEADER_BYTES + payload.length);
    batch.set(payload, BATCH_HEADER_BYTES);
  }
  const view = new DataView(batch.buffer, batch.byteOffset, BATCH_HEADER_BYTES);
  patchBatch(batch, options.baseOffset ?? 0, options.leaderEpoch ?? -1);
  view.setInt32(BATCH_AT.batchLength, batch.length - BATCH_AT.leaderEpoch);
  view.setInt8(BATCH_AT.magic, 2);
  view.setInt16(
    BATCH_AT.attributes,
    COMPRESSIONS.indexOf(compression) |
      (options.isTransactional ? ATTRIBUTE.transactional : 0) |
      (options.isControl ? ATTRIBUTE.control : 0),
  );
  view.setInt32(BATCH_AT.lastOffsetDelta, records.length - 1);
  view.setBigInt64(BATCH_AT.baseTimestamp, BigInt(baseTimestampMs));
  view.setBigInt64(BATCH_AT.maxTimestamp, BigInt(maxTimestampMs));
  view.setBigInt64(BATCH_AT.producerId, BigInt(options.producerId ?? -1));
  view.setInt16(BATCH_AT.producerEpoch, options.producerEpoch ?? -1);
  view.setInt32(BATCH_AT.baseSequence, options.baseSequence ?? -1);
  view.setInt32(BATCH_AT.recordCount, records.length);
  sealBatch(batch);
  return batch;
}

/** A batch without records that occupies one offset, like those that compaction leaves. */
export function buildEmptyBatch(baseOffset: number, leaderEpoch: number): Uint8Array {
  const template = buildBatch([{ key: null, value: null, timestampMs: 0 }], { baseOffset, leaderEpoch });
  const batch = Uint8Array.from(template.subarray(0, BATCH_HEADER_BYTES));
  const view = new DataView(batch.buffer);
  view.setInt32(BATCH_AT.batchLength, batch.length - BATCH_AT.leaderEpoch);
  view.setInt32(BATCH_AT.recordCount, 0);
  sealBatch(batch);
  return batch;
}
