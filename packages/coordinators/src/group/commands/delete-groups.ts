/** Removes groups and offsets: on DeleteGroups, on expiry, and when topics are deleted. */
import { errorCode, ZERO_UUID, type ErrorName } from "@vitrine/core";
import type { DeleteGroupsResponseDeletableGroupResult, GroupRecord, OffsetCommitValue } from "@vitrine/protocol/types";
import { ClassicGroup } from "../classic-group.ts";
import { ConsumerGroup } from "../consumer-group/consumer-group.ts";
import { consumerGroupTombstones } from "../consumer-group/records.ts";
import type { Command, DeletedTopic } from "../coordinator-types.ts";
import { hasOffset } from "../durable-state.ts";
import { coordinatorErrorOf, groupTombstone, offsetTombstone } from "../records.ts";
import type { Draft, Settle } from "../shard.ts";
import { deleteShareGroup } from "../share-group/lifecycle.ts";
import type { ShareGroup } from "../share-group/share-group.ts";

export function deleteGroups(draft: Draft, { token, groupIds }: Command<"deleteGroups">): void {
  const records: GroupRecord[] = [];
  const deleted: AnyGroup[] = [];
  const results = groupIds.map((groupId): DeleteGroupsResponseDeletableGroupResult => {
    const share = draft.shard.durable.shares.get(groupId);
    if (share) return { groupId, errorCode: errorCode(deleteIfEmpty(draft, share)) };
    const group = draft.shard.durable.consumers.get(groupId) ?? draft.shard.groups.get(groupId);
    const error = checkDelete(group);
    if (group && !error && !deleted.includes(group)) {
      for (const offset of draft.shard.durable.offsetsOf(groupId))
        if (hasOffset(offset)) records.push(offsetTombstone(groupId, offset.topic, offset.partition));
      records.push(...tombstonesOf(group));
      deleted.push(group);
    }
    return { groupId, errorCode: errorCode(error ?? "NONE") };
  });
  const hasDeletedShareGroup = draft.records.length > 0;
  const respond: Settle = (later, failed) => {
    const code = failed && errorCode(coordinatorErrorOf(failed));
    later.respond(
      token,
      results.map((result) => (code !== null && result.errorCode === 0 ? { ...result, errorCode: code } : result)),
    );
  };
  if (hasDeletedShareGroup && records.length === 0) draft.afterWrites(respond);
  else writeDeletion(draft, records, deleted, "deleted on request", respond);
}

function deleteIfEmpty(draft: Draft, group: ShareGroup): ErrorName {
  if (group.members.size > 0) return "NON_EMPTY_GROUP";
  if (draft.context.writeError !== null) return coordinatorErrorOf(draft.context.writeError);
  deleteShareGroup(draft, group);
  draft.messages.push(`share group ${group.groupId} was deleted on request`);
  return "NONE";
}

type AnyGroup = ClassicGroup | ConsumerGroup;

/** The group must have no members. */
function tombstonesOf(group: AnyGroup): readonly GroupRecord[] {
  const { groupId } = group;
  return group instanceof ConsumerGroup
    ? consumerGroupTombstones(groupId, [], group.regexes.keys())
    : [groupTombstone(groupId)];
}

function checkDelete(group: AnyGroup | undefined): ErrorName | null {
  if (!group || group.state === "Dead") return "GROUP_ID_NOT_FOUND";
  return group.state === "Empty" ? null : "NON_EMPTY_GROUP";
}

/**
 * Deletes expired offsets, and empty groups without offsets. Runs every `offsets.retention.check.interval.ms`. Nothing
 * expires during a classic rebalance (KAFKA-13636). Age is measured from the stored timestamps, not from the time of
 * loading (KAFKA-8069).
 */
export function expireOffsets(draft: Draft): void {
  const records: GroupRecord[] = [];
  const deleted: AnyGroup[] = [];
  for (const group of [...draft.shard.groups.values(), ...draft.shard.durable.consumers.values()]) {
    const allExpired = expireOffsetsOf(draft, group, records);
    if (!allExpired || group.state !== "Empty") continue;
    if (group instanceof ClassicGroup && group.pendingJoins.size > 0) continue;
    records.push(...tombstonesOf(group));
    deleted.push(group);
  }
  draft.scheduleRetention();
  if (draft.context.writeError === null) writeDeletion(draft, records, deleted, "its offsets have expired", () => {});
}

/** Returns whether the group has no offsets left. */
function expireOffsetsOf(draft: Draft, group: AnyGroup, records: GroupRecord[]): boolean {
  const { durable, settings } = draft.shard;
  if (!durable.hasOffsets(group.groupId)) return true;
  const since = retentionBegin(group);
  if (!since) return false;
  const expiryMs = draft.context.wallMs - (draft.context.untrustedMs ?? 0);
  if (expiryMs - (draft.context.restoredMs ?? -Infinity) < settings.offsetsRetentionMs) return false;
  let allExpired = true;
  for (const offset of durable.offsetsOf(group.groupId)) {
    const { topic, partition, latest } = offset;
    if (offset.openTransactions > 0) allExpired = false;
    if (!latest || offset.openTransactions > 0) continue;
    const hasOwnTime = latest.expireTimestamp >= 0;
    const isExpired = hasOwnTime
      ? expiryMs >= latest.expireTimestamp
      : expiryMs - since(latest) >= settings.offsetsRetentionMs;
    if (isExpired && !group.isSubscribedTo(topic)) records.push(offsetTombstone(group.groupId, topic, partition));
    else allExpired = false;
  }
  return allExpired;
}

/** Returns a function that gives the start of an offset's retention time; null if no offset expires in this state. */
function retentionBegin(group: AnyGroup): ((value: OffsetCommitValue) => number) | null {
  const ofCommit = (value: OffsetCommitValue) => value.commitTimestamp;
  if (group instanceof ConsumerGroup || group.protocolType === null) return ofCommit;
  if (group.state === "Empty") return (value) => group.stateSinceMs ?? value.commitTimestamp;
  return group.state === "Stable" && group.isConsumerGroup && group.knowsSubscriptions ? ofCommit : null;
}

/**
 * Deletes the offsets of deleted topics. An offset with another topic id belongs to a recreated topic and is retained.
 */
export function deleteOffsetsOfTopics(draft: Draft, topics: readonly DeletedTopic[]): void {
  const records: GroupRecord[] = [];
  for (const { id, name } of topics)
    for (const offset of draft.shard.durable.offsetsOfTopic(name)) {
      const topicId = offset.latest?.topicId ?? ZERO_UUID;
      if (hasOffset(offset) && (id === null || topicId === id || topicId === ZERO_UUID))
        records.push(offsetTombstone(offset.groupId, offset.topic, offset.partition));
    }
  draft.write(records, () => {});
}

function writeDeletion(
  draft: Draft,
  records: readonly GroupRecord[],
  deleted: readonly AnyGroup[],
  reason: string,
  settle: (draft: Draft, error: ErrorName | null) => void,
): void {
  const { deleting } = draft.shard;
  if (draft.context.writeError === null)
    for (const group of deleted) {
      // Applying a consumer group's tombstones removes it from memory.
      if (group instanceof ConsumerGroup) continue;
      if (group.isVisible) deleting.set(group.groupId, group);
      draft.dropGroup(group);
    }
  draft.write(records, (later, error) => {
    if (!error)
      for (const group of deleted) {
        if (deleting.get(group.groupId) === group) deleting.delete(group.groupId);
        later.emit({ type: "groupDeleted", groupId: group.groupId, reason });
      }
    settle(later, error);
  });
}
