import type { Offset } from "./offset.ts";

/**
 * The fields of a v2 record batch's 61-byte header. They suffice to store, index and replicate the batch without
 * decoding it.
 */
export interface BatchMetadata {
  readonly baseOffset: Offset;
  /** Inclusive. */
  readonly lastOffset: Offset;
  readonly leaderEpoch: number;
  /** Whole batch with its header, in bytes. */
  readonly sizeBytes: number;
  readonly crc: number;
  readonly attributes: number;
  readonly baseTimestampMs: number;
  readonly maxTimestampMs: number;
  /** -1 when the producer is not idempotent. */
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly recordCount: number;
  readonly isControl: boolean;
  readonly isTransactional: boolean;
}
