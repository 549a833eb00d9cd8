import { Offset } from "@vitrine/core";
import type { Batch } from "@vitrine/storage/log";

/** A one-record batch with only an offset and an epoch. Its bytes are not in Kafka's format. */
export function bareBatch(offset: number, leaderEpoch = 1): Batch {
  const meta = {
    baseOffset: Offset(offset),
    lastOffset: Offset(offset),
    leaderEpoch,
    sizeBytes: 1,
    crc: offset,
    attributes: 0,
    baseTimestampMs: 0,
    maxTimestampMs: 0,
    producerId: -1,
    producerEpoch: -1,
    baseSequence: -1,
    recordCount: 1,
    isControl: false,
    isTransactional: false,
  };
  return { meta, bytes: new Uint8Array([offset]) };
}
