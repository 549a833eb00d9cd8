/** What a partition remembers of one producer. */
import type { Offset } from "@vitrine/core";

export interface ProducerBatch {
  readonly producerEpoch: number;
  /** Both are -1 for a batch without sequence numbers, such as offsets that a group commits in a transaction. */
  readonly baseSequence: number;
  readonly lastSequence: number;
  readonly baseOffset: Offset;
  readonly lastOffset: Offset;
  readonly timestampMs: number;
}

/** A producer's transaction marker. A resent marker ends no transaction. */
export interface ProducerMarker {
  readonly offset: Offset;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
  readonly timestampMs: number;
  /** The first offset of the transaction that it ended. */
  readonly transactionFirstOffset: Offset | null;
}

export interface ProducerEntry {
  readonly producerId: number;
  /** The epoch of the newest batch or marker. */
  readonly producerEpoch: number;
  /**
   * Oldest first: the last five below the high watermark and those above it, so that a truncation can restore the
   * earlier state.
   */
  readonly batches: readonly ProducerBatch[];
  /** Retained as far back as the batches. */
  readonly markers: readonly ProducerMarker[];
  /** Where its open transaction began. */
  readonly transactionFirstOffset: Offset | null;
  /** From the newest marker; -1 if there is none yet. */
  readonly coordinatorEpoch: number;
  /** The broker time of the first expiry sweep or packing after its last use; null if there has been none. */
  readonly lastSeenMs: number | null;
}

/** The last offset of its newest batch or marker; -1 if it has neither. */
export function newestOffsetOf({ batches, markers }: ProducerEntry): number {
  return Math.max(batches.at(-1)?.lastOffset ?? -1, markers.at(-1)?.offset ?? -1);
}
