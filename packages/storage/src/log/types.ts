/** Types that the log's interface, its disk and its rules share. */
import type { BatchMetadata, Offset } from "@vitrine/core";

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

/** Every record below the offset had reached this replica at that wall-clock time (L136). */
export type ArrivalMark = readonly [offset: number, wallMs: number];
