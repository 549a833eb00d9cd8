/**
 * Creates and deletes share groups and their partitions' state. Except for `syncShareTopics`, these functions write
 * immediately, so the partition must be writable.
 */
import type { Rejection, Uuid } from "@vitrine/core";
import type { TopicSummary } from "../cluster-view.ts";
import { rejection } from "../consumer-group/rejection.ts";
import type { Draft } from "../shard.ts";
import { shareRecord } from "./records.ts";
import { FIRST_EPOCH, type ShareGroup } from "./share-group.ts";
import { StoredPartition } from "./stored-partition.ts";

/** The start offset until the partition leader resolves `share.auto.offset.reset`. */
export const UNRESOLVED_OFFSET = -1;
/** The delay before a timer's write is retried while the partition is not writable. */
export const RETRY_MS = 500;
/** Per offsets partition. Share groups never expire. */
const GROUPS_MAX = 200_000;

export function shareGroupNotFound(draft: Draft, groupId: string): Rejection {
  const message = isOtherType(draft, groupId)
    ? `Group ${groupId} is not a share group.`
    : `Share group ${groupId} not found.`;
  return rejection("GROUP_ID_NOT_FOUND", message);
}

/** Returns an error if a share group with this id cannot be created, otherwise null. */
export function checkCreation(draft: Draft, groupId: string): Rejection | null {
  if (isOtherType(draft, groupId)) return shareGroupNotFound(draft, groupId);
  if (draft.shard.durable.shares.size < GROUPS_MAX) return null;
  const message = `The coordinator has reached its limit of ${GROUPS_MAX} share groups. Delete unused groups.`;
  return rejection("COORDINATOR_NOT_AVAILABLE", message);
}

function isOtherType({ shard }: Draft, groupId: string): boolean {
  return shard.groups.has(groupId) || shard.durable.consumers.get(groupId) !== undefined;
}

export function createShareGroup(draft: Draft, groupId: string): ShareGroup {
  draft.append([shareRecord("ShareGroupMetadata", { groupId }, { epoch: FIRST_EPOCH, metadataHash: 0n })]);
  const group = draft.shard.durable.shares.get(groupId)!;
  draft.afterWrites((_later, error) => {
    // After a timeout the record is still in the log.
    if (error === null || error === "REQUEST_TIMED_OUT") group.isVisible = true;
  });
  return group;
}

/** The group must have no members. */
export function deleteShareGroup(draft: Draft, group: ShareGroup): void {
  const { groupId } = group;
  for (const topicId of group.partitions.keys()) deleteTopicState(draft, group, topicId);
  draft.append([
    shareRecord("ShareGroupTargetAssignmentMetadata", { groupId }, null),
    shareRecord("ShareGroupMetadata", { groupId }, null),
  ]);
}

/**
 * Resets the partitions in `startOffsets`, and initializes the topic's other partitions that have no state (GC110).
 * Partitions above the highest one with state are new. That one is therefore written first and deleted last, so that a
 * partial append makes no old partition look new.
 */
export function initializeTopic(
  draft: Draft,
  group: ShareGroup,
  { id: topicId, partitionCount }: TopicSummary,
  startOffsets?: ReadonlyMap<number, number>,
): void {
  const highest = group.partitionsWithState(topicId).at(-1) ?? Infinity;
  let stateEpoch: number | undefined;
  for (let partition = partitionCount - 1; partition >= 0; partition--) {
    const requested = startOffsets?.get(partition);
    if (requested === undefined && group.stateOf(topicId, partition)) continue;
    const startOffset = requested ?? (partition > highest && group.members.size === 0 ? 0 : UNRESOLVED_OFFSET);
    const stored =
      group.partitions.get(topicId)?.get(partition) ?? new StoredPartition(group.groupId, topicId, partition);
    stateEpoch ??= nextStateEpoch(draft);
    draft.append(stored.reset(stateEpoch, startOffset));
  }
}

export function deleteTopicState(draft: Draft, group: ShareGroup, topicId: Uuid): void {
  const stored = [...(group.partitions.get(topicId)?.values() ?? [])];
  for (const each of stored.toSorted((a, b) => a.partition - b.partition)) draft.append(each.delete());
}

/** Deletes the state of deleted topics, initializes new partitions, and completes partly appended deletions. */
export function syncShareTopics(draft: Draft): void {
  const { durable, cluster, timers } = draft.shard;
  if (durable.shares.size === 0) return;
  if (draft.context.writeError !== null)
    return timers.schedule("shareTopics", draft.context.nowMs + RETRY_MS, { type: "shareTopics" });
  for (const group of durable.shares.values())
    for (const topicId of group.partitions.keys()) {
      const topic = cluster.topicById(topicId);
      const count = group.partitionsWithState(topicId).length;
      if (cluster.isDeleted(topicId) || count === 0) deleteTopicState(draft, group, topicId);
      else if (topic && count < topic.partitionCount) initializeTopic(draft, group, topic);
    }
}

function nextStateEpoch(draft: Draft): number {
  const stateEpoch = draft.shard.durable.shares.lastStateEpoch + 1;
  draft.append([{ type: "ShareStateEpoch", value: { stateEpoch } }]);
  return stateEpoch;
}
