/** Hides a clear from running clients, whose positions may lie in the records that it removed. */
import { clearedOffsetOf } from "@vitrine/core";
import { configOf, type MetadataImage } from "@vitrine/metadata";
import type { Partition } from "@vitrine/replication";

export function clearedOffset(image: MetadataImage, topic: string, partition: number): number {
  return clearedOffsetOf(configOf(image, "topic", topic), image.topicsByName.get(topic)?.id ?? "", partition);
}

/** Moves a position past cleared records. If other records were deleted since, it is still out of range. */
export function skipCleared(image: MetadataImage, { log, topicName, index }: Partition, offset: number): number {
  if (offset >= log.logStartOffset) return offset;
  return Math.max(offset, Math.min(log.logStartOffset, clearedOffset(image, topicName, index)));
}

/** A member that has read nothing since a clear still commits its earlier position, which must not rewind its group. */
export function raiseCommits<Commit extends { readonly partitionIndex: number; readonly committedOffset: number }>(
  image: MetadataImage,
  topic: string,
  commits: readonly Commit[],
): Commit[] {
  return commits.map((commit) => {
    const committedOffset = clearedOffset(image, topic, commit.partitionIndex);
    const isStale = commit.committedOffset >= 0 && commit.committedOffset < committedOffset;
    return isStale ? { ...commit, committedOffset, committedLeaderEpoch: -1 } : commit;
  });
}
