import { crc32 } from "node:zlib";
import { Offset } from "@vitrine/core";
import type { Batch } from "@vitrine/storage/log";

/** Builds a batch with a string as its payload. Raft reads only the header fields. */
export function makeBatch(options: {
  baseOffset: number;
  epoch: number;
  text: string;
  isControl?: boolean;
  records?: number;
}): Batch {
  const bytes = new TextEncoder().encode(options.text);
  const count = options.records ?? 1;
  return {
    bytes,
    meta: {
      baseOffset: Offset(options.baseOffset),
      lastOffset: Offset(options.baseOffset + count - 1),
      leaderEpoch: options.epoch,
      sizeBytes: bytes.length,
      crc: crc32(bytes),
      attributes: options.isControl ? 0x20 : 0,
      baseTimestampMs: 0,
      maxTimestampMs: 0,
      producerId: -1,
      producerEpoch: -1,
      baseSequence: -1,
      recordCount: count,
      isControl: options.isControl ?? false,
      isTransactional: false,
    },
  };
}

export function textOf(batch: Batch): string {
  return new TextDecoder().decode(batch.bytes);
}
