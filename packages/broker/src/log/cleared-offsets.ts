/** Hides a clear from running clients, whose positions may lie in the records that it removed. */
import { clearedOffsetOf } from "@vitrine/core";
import { configOf, type MetadataImage } from "@vitrine/metadata";
import type { Partition } from "@vitrine/replication";
import type { Runtime } from "../runtime/runtime.ts";

interface Node {
  readonly runtime: Pick<Runtime, "config">;
  image(): MetadataImage;
}

export function clearedOffset(node: Node, topic: string, partition: number): number {
  // Elsewhere, a user who may configure a topic could use the setting to move other groups and hide a loss.
  if (!node.runtime.config.ephemeral) return 0;
  const image = node.image();
  return clearedOffsetOf(configOf(image, "topic", topic), image.topicsByName.get(topic)?.id ?? "", partition);
}

/** Moves a position past cleared records. If other records were deleted since, it is still out of range. */
export function skipCleared(node: Node, { log, topicName, index }: Partition, offset: number): number {
  if (offset >= log.logStartOffset) return offset;
  return Math.max(offset, Math.min(log.logStartOffset, clearedOffset(node, topicName, index)));
}

/** A member that has read nothing since a clear still commits its earlier position, which must not rewind its group. */
export function raiseCommits<Commit extends { readonly partitionIndex: number; readonly committedOffset: number }>(
  node: Node,
  topic: string,
  commits: readonly Commit[],
): Commit[] {
  return commits.map((commit) => {
    const committedOffset = clearedOffset(node, topic, commit.partitionIndex);
    const isStale = commit.committedOffset >= 0 && commit.committedOffset < committedOffset;
    return isStale ? { ...commit, committedOffset, committedLeaderEpoch: -1 } : commit;
  });
}
