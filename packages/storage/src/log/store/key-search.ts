/**
 * Finds the offset ranges that may contain a key. Keys are identified by a hash, which can collide, so the caller must
 * compare the keys of the records it reads.
 */
import type { Offset } from "@vitrine/core";
import type { AbortedTransaction, OffsetRange } from "../types.ts";

export interface KeySearch extends OffsetRange {
  /** The hash of the key. */
  readonly hash: number;
  /** The end at which the search starts. */
  readonly order: "newest" | "oldest";
  /**
   * Set by the log. It changes whenever stored batches are replaced, so the disk may remember keys while it is equal.
   */
  readonly contentVersion?: number;
  /** Read instead of searching. The search's range must include its ranges. */
  readonly read?: KeyRead;
  /** Set by the log for a read: the aborted transactions in the range that may not be on disk yet. */
  readonly recentAborted?: readonly AbortedTransaction[];
}

export interface KeyRead {
  readonly hashes: readonly number[];
  readonly ranges: readonly OffsetRange[];
  /** Leaves out aborted records. */
  readonly isCommitted: boolean;
}

export interface KeyRecords {
  /** Reduced to the records with the hashes. They may extend beyond their range. */
  readonly batches: Uint8Array;
  /** Where each of the first ranges ends in `batches`. The other ranges were not read. */
  readonly ends: readonly number[];
}

export interface KeyMatches {
  /** Disjoint ranges, in search order. In the searched part, no record outside them has the key. */
  readonly spans: readonly OffsetRange[];
  /** The extent of the search: everything from this offset up if it ran newest first, otherwise everything below it. */
  readonly reached: Offset;
  /** The number of offsets that an index covered, so that no batch was read. */
  readonly indexed: number;
  /** The result of `read`. Absent if the disk cannot inspect keys. */
  readonly records?: KeyRecords;
}

/** The result if keys cannot be inspected: the key may be anywhere. */
export function entireRange({ from, upTo, order }: KeySearch): KeyMatches {
  return { spans: from < upTo ? [{ from, upTo }] : [], reached: order === "newest" ? from : upTo, indexed: 0 };
}
