/**
 * Reads and patches the 61-byte header of a v2 record batch (KIP-98) without decoding its records. Pure, so state
 * machines and the browser can use it. Entry point: `@vitrine/protocol/batch`.
 */
import { Offset, type BatchMetadata } from "@vitrine/core";

/** Bytes of a batch before its first record. */
export const BATCH_HEADER_BYTES = 61;
/** Bytes before the part that `batchLength` counts. */
export const BATCH_PREFIX_BYTES = 12;

export const BATCH_AT = {
  baseOffset: 0,
  batchLength: 8,
  leaderEpoch: 12,
  magic: 16,
  crc: 17,
  attributes: 21,
  lastOffsetDelta: 23,
  baseTimestamp: 27,
  maxTimestamp: 35,
  producerId: 43,
  producerEpoch: 51,
  baseSequence: 53,
  recordCount: 57,
} as const;

/** Bits of the attributes. */
export const ATTRIBUTE = {
  compressionMask: 0x07,
  logAppendTime: 0x08,
  transactional: 0x10,
  control: 0x20,
  deleteHorizon: 0x40,
  /** Vitrine's own: the batch is retained from its arrival (B120). Kafka's clients ignore the high byte. */
  imported: 0x4000,
} as const;

/** Why bytes are not a valid batch. "truncated": the input ends inside the batch. */
export interface BatchError {
  readonly reason: "truncated" | "magic" | "length" | "number" | "time";
  readonly message: string;
}

/** Reads the header at `at`. The CRC is not checked here. */
export function readBatchMetadata(bytes: Uint8Array, at = 0): BatchMetadata | BatchError {
  const left = bytes.length - at;
  if (left < BATCH_PREFIX_BYTES) return truncated(left);
  // The magic byte has the same position in all formats, so check it first.
  if (left > BATCH_AT.magic && bytes[at + BATCH_AT.magic] !== 2)
    return { reason: "magic", message: unknownFormat((bytes[at + BATCH_AT.magic]! << 24) >> 24) };
  const sizeBytes = BATCH_PREFIX_BYTES + int32(bytes, at + BATCH_AT.batchLength);
  if (sizeBytes < BATCH_HEADER_BYTES)
    return { reason: "length", message: `the batch length of ${sizeBytes} bytes is smaller than a batch header` };
  if (left < sizeBytes) return truncated(left, sizeBytes);
  const attributes = int16(bytes, at + BATCH_AT.attributes);
  const baseOffset = int64(bytes, at + BATCH_AT.baseOffset);
  const lastOffsetDelta = int32(bytes, at + BATCH_AT.lastOffsetDelta);
  const baseTimestampMs = int64(bytes, at + BATCH_AT.baseTimestamp);
  const maxTimestampMs = int64(bytes, at + BATCH_AT.maxTimestamp);
  const producerId = int64(bytes, at + BATCH_AT.producerId);
  const recordCount = int32(bytes, at + BATCH_AT.recordCount);
  const lastOffset = baseOffset + lastOffsetDelta;
  if (baseOffset < 0 || lastOffsetDelta < 0 || recordCount < 0 || !Number.isSafeInteger(lastOffset))
    return {
      reason: "number",
      message: `invalid batch header: ${recordCount} records from offset ${baseOffset} to ${lastOffset}`,
    };
  if (!Number.isSafeInteger(producerId)) return { reason: "number", message: "the batch's producer id exceeds 2^53" };
  if (!Number.isSafeInteger(baseTimestampMs) || !Number.isSafeInteger(maxTimestampMs)) return inNanoseconds(bytes, at);
  return {
    baseOffset: Offset(baseOffset),
    lastOffset: Offset(lastOffset),
    leaderEpoch: int32(bytes, at + BATCH_AT.leaderEpoch),
    sizeBytes,
    crc: int32(bytes, at + BATCH_AT.crc) >>> 0,
    attributes,
    baseTimestampMs,
    maxTimestampMs,
    producerId,
    producerEpoch: int16(bytes, at + BATCH_AT.producerEpoch),
    baseSequence: int32(bytes, at + BATCH_AT.baseSequence),
    recordCount,
    isControl: (attributes & ATTRIBUTE.control) !== 0,
    isTransactional: (attributes & ATTRIBUTE.transactional) !== 0,
  };
}

export function isBatchError(result: BatchMetadata | BatchError): result is BatchError {
  return "reason" in result;
}

/** Sets the base offset and leader epoch, which the CRC does not cover. */
export function patchBatch(bytes: Uint8Array, baseOffset: number, leaderEpoch: number, at = 0): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, BATCH_HEADER_BYTES);
  view.setInt32(BATCH_AT.baseOffset, Math.floor(baseOffset / 0x1_0000_0000));
  view.setUint32(BATCH_AT.baseOffset + 4, baseOffset >>> 0);
  view.setInt32(BATCH_AT.leaderEpoch, leaderEpoch);
}

/** One batch of a records field, as a view. */
export interface BatchSlice {
  readonly bytes: Uint8Array;
  readonly meta: BatchMetadata;
}

/**
 * The batches of a records field, in order. A partial last batch is omitted, because a size-limited fetch may end
 * inside a batch. Any other invalid data ends the iteration with an error.
 */
export function splitBatches(bytes: Uint8Array): { readonly batches: BatchSlice[]; readonly error: BatchError | null } {
  const batches: BatchSlice[] = [];
  for (let at = 0; at < bytes.length;) {
    const meta = readBatchMetadata(bytes, at);
    if (isBatchError(meta)) return { batches, error: meta.reason === "truncated" ? null : meta };
    batches.push({ bytes: bytes.subarray(at, at + meta.sizeBytes), meta });
    at += meta.sizeBytes;
  }
  return { batches, error: null };
}

function unknownFormat(magic: number): string {
  const age = magic === 0 || magic === 1 ? " (from before Kafka 0.11; use a client for 0.11 or newer)" : "";
  return `record format ${magic}${age} is not supported: only format 2 is`;
}

function truncated(left: number, totalBytes?: number): BatchError {
  const of = totalBytes === undefined ? "" : ` of ${totalBytes}`;
  return { reason: "truncated", message: `the batch is truncated after ${left}${of} bytes` };
}

function inNanoseconds(bytes: Uint8Array, at: number): BatchError {
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, BATCH_HEADER_BYTES);
  return {
    reason: "time",
    message:
      `the batch's timestamps (${view.getBigInt64(BATCH_AT.baseTimestamp)} to ` +
      `${view.getBigInt64(BATCH_AT.maxTimestamp)}) look like nanoseconds: use milliseconds since 1970`,
  };
}

// A log of single records has a header for each, and creating a DataView takes longer than reading all its fields.
function int16(bytes: Uint8Array, at: number): number {
  return ((bytes[at]! << 24) >> 16) | bytes[at + 1]!;
}

function int32(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}

/** It is rounded beyond 2^53. */
function int64(bytes: Uint8Array, at: number): number {
  return int32(bytes, at) * 0x1_0000_0000 + (int32(bytes, at + 4) >>> 0);
}
