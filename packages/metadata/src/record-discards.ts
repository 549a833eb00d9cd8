/** The records that former leaders have truncated (M143 to M145). Each change is a NoOpRecord with a tag. */
import type { PartitionIndex, RecordedDiscard, Uuid } from "@vitrine/core";
import { DISCARDS_TAG, jsonTag, type MetadataRecord, tagJson } from "@vitrine/protocol/types";

export interface PartitionDiscards {
  readonly topicId: Uuid;
  readonly partition: PartitionIndex;
  /** Oldest first. In a change, an empty list removes the entry. */
  readonly discards: readonly RecordedDiscard[];
}

/** Replaces a partition's discards, or dismisses all those of a topic. */
export type DiscardChange = PartitionDiscards | { readonly dismissedTopicId: Uuid };

export const DISCARDS_PER_PARTITION_MAX = 8;

export function discardRecord(change: DiscardChange): MetadataRecord {
  return { type: "NoOpRecord", version: 0, unknownTags: [jsonTag(DISCARDS_TAG, change)] };
}

export function discardChangeOf(record: Parameters<typeof tagJson>[0]): DiscardChange | null {
  return tagJson(record, DISCARDS_TAG) as DiscardChange | null;
}

/** A partition's discards with this one; null if it is known, because a broker repeats an unconfirmed report. */
export function withDiscard(known: readonly RecordedDiscard[], added: RecordedDiscard): RecordedDiscard[] | null {
  // Only one broker writes in an epoch, and it uses each offset once.
  if (known.some((other) => other.leaderEpoch === added.leaderEpoch && other.fromOffset === added.fromOffset))
    return null;
  if (known.length < DISCARDS_PER_PARTITION_MAX) return [...known, added];
  const harmless = known.findIndex(({ acknowledged }) => acknowledged === 0);
  if (harmless !== -1) return [...known.toSpliced(harmless, 1), added];
  return [merged(known[0]!, known[1]!), ...known.slice(2), added];
}

/** The count stays right, although the range may now include offsets that were never truncated. */
function merged(older: RecordedDiscard, newer: RecordedDiscard): RecordedDiscard {
  return {
    ...newer,
    fromOffset: Math.min(older.fromOffset, newer.fromOffset),
    toOffset: Math.max(older.toOffset, newer.toOffset),
    acknowledged: older.acknowledged + newer.acknowledged,
    isExact: older.isExact && newer.isExact,
    timeMs: older.timeMs,
    mergedCount: (older.mergedCount ?? 1) + (newer.mergedCount ?? 1),
  };
}
