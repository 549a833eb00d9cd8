/** Types that the log's interface, its disk and its rules share. */
import type { BatchMetadata, Discard, Offset } from "@vitrine/core";

export interface Batch {
  readonly meta: BatchMetadata;
  /** The encoded batch. The receiver must not modify it. */
  readonly bytes: Uint8Array;
}

export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: Offset;
  /** The offset of its marker. */
  readonly lastOffset: Offset;
  /**
   * The last stable offset when the marker was written, ignoring the high watermark. Every transaction that ended later
   * started at or above it.
   */
  readonly lastStableOffset: Offset;
}

export interface OffsetRange {
  readonly from: Offset;
  /** Exclusive. */
  readonly upTo: Offset;
}

/**
 * Every record below the offset had reached this replica at that wall-clock time (L136). In an import's mark, imported
 * batches follow from the offset on, and had arrived by that time too (L140).
 */
export type ArrivalMark = readonly [offset: number, wallMs: number, kind?: "import"];

/** `leader`: acks=0 or acks=1, which do not wait for the followers. `mixed`: any acks. */
export type MarkedAcks = "leader" | "all" | "mixed";

/** From this offset on, this replica appended records as the leader of that epoch, with these acks. */
export type AcksMark = readonly [offset: number, leaderEpoch: number, acks: MarkedAcks];

/** What a replica remembers about its own writes as leader (L138). Its JSON is a storage format. */
export interface StoredLeaderWrites {
  /** In offset order. */
  readonly marks: readonly AcksMark[];
  /** The truncations of such writes that the controller has not confirmed yet. */
  readonly unreported: readonly Discard[];
}
