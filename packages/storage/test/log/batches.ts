import { type BatchMetadata, Offset } from "@vitrine/core";
import type { PartitionLog } from "../../src/log/partition-log.ts";
import type { TransactionMarker } from "../../src/log/producers/transaction-marker.ts";
import type { Batch } from "../../src/log/types.ts";

/** The size of a v2 record batch header, and the first byte that the CRC covers. */
const HEADER_BYTES = 61;
const CRC_FROM = 21;

export interface BatchOptions {
  readonly baseOffset: number;
  /** Default 1. */
  readonly records?: number;
  /** Default 0. */
  readonly epoch?: number;
  readonly payload?: string;
  /** Of the last record. Each record is one millisecond later than the one before. */
  readonly timestampMs?: number;
  readonly producerId?: number;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
  readonly isControl?: boolean;
  readonly isTransactional?: boolean;
  /** The batch ends a transaction of its producer. */
  readonly marker?: TransactionMarker;
}

/** A batch with a valid header and CRC32C, so that stores accept it on read. The payload is arbitrary. */
export function testBatch(options: BatchOptions): Batch {
  const payload = options.marker
    ? markerRecord(options.marker)
    : new TextEncoder().encode(options.payload ?? `payload of ${options.baseOffset}`);
  const bytes = new Uint8Array(HEADER_BYTES + payload.length);
  bytes.set(payload, HEADER_BYTES);
  const meta = metaOf(options, bytes.length);
  writeHeader(bytes, meta);
  const crc = crc32c(bytes.subarray(CRC_FROM));
  new DataView(bytes.buffer).setUint32(17, crc);
  return { meta: { ...meta, crc }, bytes };
}

export function appendAll(log: PartitionLog, ...batches: readonly BatchOptions[]): void {
  for (const options of batches) log.append(testBatch(options));
}

/** The record, key and value lengths are zigzag-encoded, which doubles them. Key and value start with a version. */
function markerRecord({ commits, coordinatorEpoch }: TransactionMarker): Uint8Array {
  return Uint8Array.of(32, 0, 0, 0, 8, 0, 0, 0, commits ? 1 : 0, 12, 0, 0, 0, 0, 0, coordinatorEpoch, 0);
}

function metaOf(options: BatchOptions, sizeBytes: number): BatchMetadata {
  const records = options.records ?? 1;
  const isControl = options.isControl ?? options.marker !== undefined;
  const isTransactional = options.isTransactional ?? options.marker !== undefined;
  return {
    baseOffset: Offset(options.baseOffset),
    lastOffset: Offset(options.baseOffset + records - 1),
    leaderEpoch: options.epoch ?? 0,
    sizeBytes,
    crc: 0,
    attributes: (isControl ? 0x20 : 0) | (isTransactional ? 0x10 : 0),
    baseTimestampMs: (options.timestampMs ?? 1000) - (records - 1),
    maxTimestampMs: options.timestampMs ?? 1000,
    producerId: options.producerId ?? -1,
    producerEpoch: options.producerEpoch ?? (options.producerId === undefined ? -1 : 0),
    baseSequence: options.baseSequence ?? -1,
    recordCount: records,
    isControl,
    isTransactional,
  };
}

function writeHeader(bytes: Uint8Array, meta: BatchMetadata): void {
  const view = new DataView(bytes.buffer);
  view.setBigInt64(0, BigInt(meta.baseOffset));
  view.setInt32(8, bytes.length - 12);
  view.setInt32(12, meta.leaderEpoch);
  view.setInt8(16, 2);
  view.setInt16(21, meta.attributes);
  view.setInt32(23, meta.lastOffset - meta.baseOffset);
  view.setBigInt64(27, BigInt(meta.baseTimestampMs));
  view.setBigInt64(35, BigInt(meta.maxTimestampMs));
  view.setBigInt64(43, BigInt(meta.producerId));
  view.setInt16(51, meta.producerEpoch);
  view.setInt32(53, meta.baseSequence);
  view.setInt32(57, meta.recordCount);
}

/** Castagnoli, reflected, a byte at a time: slow and obviously right. */
export function crc32c(bytes: Uint8Array): number {
  let crc = 0xffff_ffff;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f6_3b78 : crc >>> 1;
  }
  return (crc ^ 0xffff_ffff) >>> 0;
}
