/**
 * Finds the offset ranges that may contain a key. Keys are identified by a hash, which can collide, so the caller must
 * compare the keys of the records it reads.
 */
import type { Offset } from "@vitrine/core";
import type { OffsetRange } from "./log-disk.ts";

export interface KeySearch extends OffsetRange {
  /** The number of the key. */
  readonly hash: number;
  /** Which end it begins at. */
  readonly order: "newest" | "oldest";
}

export interface KeyPlaces {
  /** Apart from each other, in the order of the search: outside of them no record has the key, as far as was looked. */
  readonly spans: readonly OffsetRange[];
  /** How far that is: everything from here up where the newest come first, else everything below. */
  readonly reached: Offset;
  /** Offsets for which an index knew it, and no batch was read. */
  readonly indexed: number;
}

/** Where nothing is known of keys, they may be anywhere. */
export function anywhere({ from, upTo, order }: KeySearch): KeyPlaces {
  return { spans: from < upTo ? [{ from, upTo }] : [], reached: order === "newest" ? from : upTo, indexed: 0 };
}
