import { Offset } from "@vitrine/core";
import { BATCH_AT, BATCH_PREFIX_BYTES } from "@vitrine/protocol/batch";
import type { Batch } from "@vitrine/storage/log";

/** Positions and flags in the v2 record batch header. */
const CRC_AT = 17;
const TRANSACTIONAL = 0x10;
const CONTROL = 0x20;

/** Parses the header of a verified batch. */
export function batchOf(stored: Uint8Array): Batch {
  const bytes = Buffer.from(stored.buffer, stored.byteOffset, stored.byteLength);
  const baseOffset = Number(bytes.readBigInt64BE(0));
  const attributes = bytes.readInt16BE(21);
  return {
    bytes: stored,
    meta: {
      baseOffset: Offset(baseOffset),
      lastOffset: Offset(baseOffset + bytes.readInt32BE(23)),
      leaderEpoch: bytes.readInt32BE(12),
      sizeBytes: bytes.length,
      crc: bytes.readUInt32BE(CRC_AT),
      attributes,
      baseTimestampMs: Number(bytes.readBigInt64BE(27)),
      maxTimestampMs: Number(bytes.readBigInt64BE(35)),
      producerId: Number(bytes.readBigInt64BE(43)),
      producerEpoch: bytes.readInt16BE(51),
      baseSequence: bytes.readInt32BE(53),
      recordCount: bytes.readInt32BE(57),
      isControl: (attributes & CONTROL) !== 0,
      isTransactional: (attributes & TRANSACTIONAL) !== 0,
    },
  };
}

/** The base offset of the batch at this position, without the cost of a BigInt. */
export function baseOffsetAt(bytes: Buffer, at: number): number {
  return bytes.readInt32BE(at) * 2 ** 32 + bytes.readUInt32BE(at + 4);
}

/**
 * Splits verified bytes into their batches. With `joinsBatches`, neighbours outside transactions stay together as one
 * (see `ReadSpec.joinsBatches`), so that a megabyte of single records becomes one object instead of thousands.
 */
export function batchesIn(piece: Uint8Array, joinsBatches: boolean): Batch[] {
  const bytes = Buffer.from(piece.buffer, piece.byteOffset, piece.byteLength);
  const endOf = (at: number) => at + BATCH_PREFIX_BYTES + bytes.readInt32BE(at + BATCH_AT.batchLength);
  const isPlain = (at: number) => (bytes.readInt16BE(at + BATCH_AT.attributes) & (TRANSACTIONAL | CONTROL)) === 0;
  const batches: Batch[] = [];
  for (let start = 0; start < bytes.length;) {
    let [last, end, recordCount] = [start, endOf(start), bytes.readInt32BE(start + BATCH_AT.recordCount)];
    if (joinsBatches && isPlain(start))
      for (; end < bytes.length && isPlain(end); end = endOf(last)) {
        last = end;
        recordCount += bytes.readInt32BE(last + BATCH_AT.recordCount);
      }
    const batch = batchOf(end - start === piece.length ? piece : piece.subarray(start, end));
    const lastOffset = Offset(baseOffsetAt(bytes, last) + bytes.readInt32BE(last + BATCH_AT.lastOffsetDelta));
    batches.push(last === start ? batch : { ...batch, meta: { ...batch.meta, lastOffset, recordCount } });
    start = end;
  }
  return batches;
}
