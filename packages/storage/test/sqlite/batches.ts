/** Record batches with a valid header and checksum and a meaningless payload. */
import { crc32c } from "@vitrine/protocol/crc32c";
import type { Batch } from "@vitrine/storage/log";
import { batchOf } from "../../src/sqlite/writing/batch-header.ts";

export interface BatchSpec {
  readonly baseOffset: number;
  readonly records?: number;
  /** The total size, including the header. */
  readonly sizeBytes?: number;
  readonly epoch?: number;
  /** Of the last record. Each record is one millisecond later than the one before. */
  readonly timestampMs?: number;
  readonly producerId?: number;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
}

const HEADER_BYTES = 61;
/** It differs from the default leader epoch and base sequence. */
const PRODUCER_EPOCH = 6;
/** The payload generator repeats after this many bytes, so the rest is copied. */
const PERIOD_BYTES = 65_536;

export function makeBatch(spec: BatchSpec): Batch {
  const {
    baseOffset,
    records = 1,
    sizeBytes = 200,
    epoch = 0,
    timestampMs = 1_000_000 + baseOffset,
    producerId = -1,
  } = spec;
  const bytes = Buffer.alloc(Math.max(sizeBytes, HEADER_BYTES));
  const periodEnd = Math.min(bytes.length, HEADER_BYTES + PERIOD_BYTES);
  for (let i = HEADER_BYTES, x = baseOffset + 1; i < periodEnd; i++) {
    x = (x * 75 + 74) % 65537;
    bytes[i] = x ^ (baseOffset * 37);
  }
  if (periodEnd < bytes.length) bytes.fill(bytes.subarray(HEADER_BYTES, periodEnd), periodEnd);
  bytes.writeBigInt64BE(BigInt(baseOffset), 0);
  bytes.writeInt32BE(bytes.length - 12, 8);
  bytes.writeInt32BE(epoch, 12);
  bytes[16] = 2;
  bytes.writeInt32BE(records - 1, 23);
  bytes.writeBigInt64BE(BigInt(timestampMs - (records - 1)), 27);
  bytes.writeBigInt64BE(BigInt(timestampMs), 35);
  bytes.writeBigInt64BE(BigInt(producerId), 43);
  bytes.writeInt16BE(producerId < 0 ? -1 : (spec.producerEpoch ?? PRODUCER_EPOCH), 51);
  bytes.writeInt32BE(producerId < 0 ? -1 : (spec.baseSequence ?? 0), 53);
  bytes.writeInt32BE(records, 57);
  bytes.writeUInt32BE(crc32c(bytes.subarray(21)), 17);
  return batchOf(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length));
}
