/** The sessions, epochs and assignments of share group members. Functions that write need a writable partition. */
import type { Uuid } from "@vitrine/core";
import { assignSimply } from "../assignors/simple.ts";
import { listPartitions, NO_PARTITIONS, readPartitions, samePartitions } from "../consumer-group/partitions.ts";
import type { Draft, TimerEvent } from "../shard.ts";
import { initializeTopic, RETRY_MS, syncShareTopics } from "./lifecycle.ts";
import { shareMemberTombstones, shareRecord } from "./records.ts";
import type { ShareGroup } from "./share-group.ts";

/** Kafka's member state. Share group members have no other, because they revoke nothing. */
const STABLE = 0;

/** After a coordinator change, each member has a full session timeout. */
export function startShareGroups(draft: Draft): void {
  for (const group of draft.shard.durable.shares.values()) {
    group.isVisible = true;
    for (const memberId of group.members.keys()) extendSession(draft, group, memberId);
  }
  syncShareTopics(draft);
}

export function extendSession(draft: Draft, { groupId }: ShareGroup, memberId: string, timeoutMs?: number): void {
  const { timers, cluster } = draft.shard;
  const deadlineMs = draft.context.nowMs + (timeoutMs ?? cluster.shareGroupConfig(groupId).sessionTimeoutMs);
  timers.schedule(sessionKey(groupId, memberId), deadlineMs, { type: "shareSession", groupId, memberId });
}

export function expireSession(draft: Draft, event: Extract<TimerEvent, { type: "shareSession" }>): void {
  const group = draft.shard.durable.shares.get(event.groupId);
  if (!group?.members.has(event.memberId)) return;
  if (draft.context.writeError !== null) extendSession(draft, group, event.memberId, RETRY_MS);
  else removeMember(draft, group, event.memberId, "no heartbeat within its session timeout");
}

export function removeMember(draft: Draft, group: ShareGroup, memberId: string, reason: string): void {
  const { groupId } = group;
  draft.append(shareMemberTombstones(groupId, memberId));
  draft.shard.timers.cancel(sessionKey(groupId, memberId));
  draft.messages.push(`share group ${groupId}: member ${memberId} was removed (${reason})`);
  refreshGroupEpoch(draft, group, true);
  // Without a timestamp, so that the next member does not wait for the assignment interval.
  if (group.members.size === 0) draft.append([targetEpochRecord(group, 0)]);
}

/** Increases the epoch if the members or their topics changed, and initializes the state of those topics. */
export function refreshGroupEpoch(draft: Draft, group: ShareGroup, hasChanged: boolean): void {
  const { cluster } = draft.shard;
  if (!hasChanged && group.seenTopicsVersion >= cluster.topicsVersion) return;
  group.seenTopicsVersion = cluster.topicsVersion;
  const names = group.subscribedTopics();
  for (const name of names) {
    const topic = cluster.topic(name);
    if (topic) initializeTopic(draft, group, topic);
  }
  const metadataHash = cluster.metadataHash(names);
  if (!hasChanged && metadataHash === group.metadata?.metadataHash) return;
  const { groupId, epoch } = group;
  draft.append([shareRecord("ShareGroupMetadata", { groupId }, { epoch: epoch + 1, metadataHash })]);
}

/** Computes the target assignment of the group epoch, at most once per `share.assignment.interval.ms`. */
export function refreshTargets(draft: Draft, group: ShareGroup): void {
  if (group.assignmentEpoch >= group.epoch) return;
  const { groupId } = group;
  const { cluster } = draft.shard;
  const { wallMs } = draft.context;
  // Negative if a coordinator with another clock wrote the timestamp.
  const elapsedMs = wallMs - (group.targetMetadata?.assignmentTimestamp ?? 0);
  if (elapsedMs >= 0 && elapsedMs < cluster.shareGroupConfig(groupId).assignmentIntervalMs) return;
  const partitionCounts = new Map<Uuid, number>();
  const members = [...group.members].map(([memberId, { subscribedTopicNames }]) => {
    const topics = subscribedTopicNames.flatMap((name) => cluster.topic(name) ?? []);
    for (const { id, partitionCount } of topics) partitionCounts.set(id, partitionCount);
    const before = readPartitions(group.targets.get(memberId)?.topicPartitions ?? []);
    return { memberId, topicIds: new Set(topics.map(({ id }) => id)), before };
  });
  const assigned = assignSimply(members, partitionCounts);
  for (const { memberId, before } of members) {
    const target = assigned.get(memberId) ?? NO_PARTITIONS;
    if (group.targets.has(memberId) && samePartitions(before, target)) continue;
    const value = { topicPartitions: listPartitions(target) };
    draft.append([shareRecord("ShareGroupTargetAssignmentMember", { groupId, memberId }, value)]);
  }
  draft.append([targetEpochRecord(group, wallMs)]);
}

/** Moves the member to its target, without the topics that it no longer subscribes to. */
export function reconcileMember(draft: Draft, group: ShareGroup, memberId: string, hasNewTopics: boolean): void {
  const { groupId, assignmentEpoch: memberEpoch } = group;
  const current = group.assignments.get(memberId);
  const isCurrent = current?.memberEpoch === memberEpoch;
  if (isCurrent && !hasNewTopics) return;
  const names = group.members.get(memberId)!.subscribedTopicNames;
  const topicIds = new Set(names.map((name) => draft.shard.cluster.topic(name)?.id));
  const target = group.targets.get(memberId)?.topicPartitions ?? [];
  const value = {
    memberEpoch,
    previousMemberEpoch: isCurrent ? current.previousMemberEpoch : (current?.memberEpoch ?? 0),
    state: STABLE,
    assignedPartitions: target.filter(({ topicId }) => topicIds.has(topicId)),
  };
  draft.append([shareRecord("ShareGroupCurrentMemberAssignment", { groupId, memberId }, value)]);
}

function targetEpochRecord({ groupId, epoch: assignmentEpoch }: ShareGroup, assignmentTimestamp: number) {
  return shareRecord("ShareGroupTargetAssignmentMetadata", { groupId }, { assignmentEpoch, assignmentTimestamp });
}

/** A group id may contain any character, so its length marks where the member id begins. */
function sessionKey(groupId: string, memberId: string): string {
  return `share ${groupId.length} ${groupId} ${memberId}`;
}
