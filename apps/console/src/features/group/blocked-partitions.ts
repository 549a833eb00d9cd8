import type { GroupPartitionFields, HeldPartition } from "@vitrine/api";

/**
 * The partitions where a group has reached the last stable offset and is blocked by an open transaction. librdkafka may
 * stay one offset before it, at the marker of the previous transaction.
 */
export function blockedPartitions(
  partitions: readonly Pick<GroupPartitionFields, "topic" | "p" | "committed">[],
  held: readonly HeldPartition[],
): readonly HeldPartition[] {
  return held.filter(({ topic, p, lso }) =>
    partitions.some(
      (at) => at.topic === topic && at.p === p && (Math.max(0, at.committed) === lso || at.committed === lso - 1),
    ),
  );
}
