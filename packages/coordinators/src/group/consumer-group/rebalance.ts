/**
 * Rebalances a consumer group after a change: the group epoch increases, a target assignment is computed, and each
 * member converges on it through its heartbeats. Every function here writes its records immediately, so the partition
 * must be writable.
 */
import type { PartitionIndex, Uuid } from "@vitrine/core";
import type { ConsumerGroupRecord, GroupRecord } from "@vitrine/protocol/types";
import type { AssignedMember, Assignor } from "../assignors/assignor.ts";
import { assignRanges } from "../assignors/range.ts";
import { assignUniformly } from "../assignors/uniform.ts";
import type { Client } from "../coordinator-types.ts";
import type { GroupCoordinatorSettings } from "../settings.ts";
import type { Draft } from "../shard.ts";
import type { ConsumerGroup } from "./consumer-group.ts";
import {
  classicMetadata,
  isReconciled,
  sameCurrentAssignment,
  UNREVOKED_PARTITIONS,
  type ConsumerMember,
} from "./consumer-member.ts";
import { scheduleTimeout, cancelTimeouts } from "./timeouts.ts";
import { NO_PARTITIONS, samePartitions } from "./partitions.ts";
import { reconcile, type ReconcileInput } from "./reconcile.ts";
import {
  epochRecord,
  memberTombstones,
  partitionMetadataTombstone,
  regexRecord,
  regexTombstone,
  currentAssignmentRecord,
  targetEpochRecord,
  targetRecord,
} from "./records.ts";

/** The server-side assignors, by name. */
export const ASSIGNORS: ReadonlyMap<string, Assignor> = new Map([
  ["uniform", assignUniformly],
  ["range", assignRanges],
]);

/** The minimum time between two resolutions of a regular expression. */
const REGEX_INTERVAL_MS = 1_000;

/** Writes a group's records, and makes the group visible once they are committed. */
export function append(draft: Draft, groupId: string, records: readonly GroupRecord[]): void {
  if (records.length === 0) return;
  draft.write(records, (later, error) => {
    // After a timeout the records are still in the log.
    if (error !== null && error !== "REQUEST_TIMED_OUT") return;
    const group = later.shard.durable.consumers.get(groupId);
    if (group) group.isVisible = true;
    later.shard.touch(groupId);
  });
}

/**
 * Brings regular expressions up to date with members and topics. Returns whether the group's topics have changed.
 * `sender` is the member whose heartbeat is being handled; its permissions limit what its expression matches.
 */
export function refreshRegexes(
  draft: Draft,
  group: ConsumerGroup,
  sender?: { readonly regex: string | null; readonly client: Client },
): boolean {
  const { groupId, regexes, regexMembers } = group;
  const { cluster, regexes: matcher } = draft.shard;
  const records: ConsumerGroupRecord[] = [];
  let hasChanged = false;
  for (const regex of regexes.keys())
    if (!regexMembers.has(regex)) {
      records.push(regexTombstone(groupId, regex));
      hasChanged = true;
    }
  const { wallMs: timestampMs } = draft.context;
  for (const regex of regexMembers.keys()) {
    if (cluster.hasAuthorizer && regex !== sender?.regex) continue;
    const known = regexes.get(regex);
    const isRecent = known && Math.abs(timestampMs - known.timestampMs) < REGEX_INTERVAL_MS;
    if (known && (isRecent || known.version >= cluster.topicsVersion)) continue;
    const matched = matcher.match(regex, cluster.topicNames());
    const isVisible = sender?.client.mayDescribeTopic;
    const topics = isVisible ? new Set([...matched].filter((name) => isVisible(name))) : matched;
    if (!known || known.topics.size !== topics.size || [...topics].some((name) => !known.topics.has(name)))
      hasChanged = true;
    records.push(regexRecord(groupId, regex, { topics, version: cluster.topicsVersion, timestampMs }));
  }
  append(draft, groupId, records);
  return hasChanged;
}

/** Bumps the group epoch if `hasChanged` is true or the subscribed topics' metadata has changed. */
export function refreshEpoch(draft: Draft, group: ConsumerGroup, hasChanged: boolean): void {
  const { cluster } = draft.shard;
  if (!hasChanged && group.seenTopicsVersion >= cluster.topicsVersion) return;
  const metadataHash = cluster.metadataHash(group.subscribedTopics());
  group.seenTopicsVersion = cluster.topicsVersion;
  if (!hasChanged && metadataHash === group.metadataHash) return;
  const records = [epochRecord(group.groupId, group.epoch + 1, metadataHash)];
  if (group.hasPartitionMetadata) records.push(partitionMetadataTombstone(group.groupId));
  append(draft, group.groupId, records);
}

/** Computes the target assignment of the group epoch, at most once per `consumer.assignment.interval.ms`. */
export function refreshTarget(draft: Draft, group: ConsumerGroup): void {
  const { groupId, epoch, assignmentTimestampMs } = group;
  if (group.assignmentEpoch >= epoch) return;
  const { assignmentIntervalMs } = draft.shard.cluster.consumerGroupConfig(groupId);
  const { wallMs } = draft.context;
  const sinceMs = wallMs - assignmentTimestampMs;
  // The elapsed time is negative if a coordinator with another clock wrote the timestamp.
  if (assignmentTimestampMs > 0 && sinceMs >= 0 && sinceMs < assignmentIntervalMs) return;
  const assigned = assignorOf(draft, group)(assignorInput(draft, group));
  const records = [...group.members.keys()].flatMap((memberId) => {
    const before = group.targets.get(memberId);
    const target = assigned.get(memberId) ?? NO_PARTITIONS;
    return before && samePartitions(before, target) ? [] : [targetRecord(groupId, memberId, target)];
  });
  append(draft, groupId, [...records, targetEpochRecord(groupId, epoch, wallMs)]);
}

/** The assignor that most members prefer; by default the first of `group.consumer.assignors`. */
export function assignorNameOf(settings: GroupCoordinatorSettings, group: ConsumerGroup): string {
  return group.assignors.most ?? settings.consumerAssignors[0] ?? "uniform";
}

function assignorOf(draft: Draft, group: ConsumerGroup): Assignor {
  return ASSIGNORS.get(assignorNameOf(draft.shard.settings, group)) ?? assignUniformly;
}

function assignorInput(draft: Draft, group: ConsumerGroup) {
  const partitionCounts = new Map<Uuid, number>();
  const known = new Map<string, Uuid | undefined>();
  for (const name of group.subscribedTopics()) {
    const topic = draft.shard.cluster.topic(name);
    known.set(name, topic?.id);
    if (topic) partitionCounts.set(topic.id, topic.partitionCount);
  }
  const members = [...group.members.values()].map((member): AssignedMember => {
    const topicIds = new Set<Uuid>();
    for (const name of group.topicsOf(member)) {
      const topicId = known.get(name);
      if (topicId !== undefined) topicIds.add(topicId);
    }
    const { memberId, metadata } = member;
    const { instanceId, rackId } = metadata;
    return { memberId, instanceId, rackId, topicIds, before: group.targetOf(memberId) };
  });
  const racksOf = (topicId: Uuid, partition: PartitionIndex) => draft.shard.cluster.racksOf(topicId, partition);
  return { members, isHomogeneous: group.isHomogeneous, partitionCounts, racksOf };
}

/** Runs one reconciliation step, writes the result, and returns the updated member. */
export function advanceMember(
  draft: Draft,
  group: ConsumerGroup,
  memberId: string,
  reported: Pick<ReconcileInput, "hasNewSubscription" | "owned">,
): ConsumerMember {
  const { groupId } = group;
  const member = group.members.get(memberId)!;
  if (!reported.hasNewSubscription && isReconciled(member, group.assignmentEpoch)) return member;
  const topicIds = new Set<Uuid>();
  for (const name of group.topicsOf(member)) {
    const topic = draft.shard.cluster.topic(name);
    if (topic) topicIds.add(topic.id);
  }
  const after = reconcile(member, {
    ...reported,
    targetEpoch: group.assignmentEpoch,
    target: group.targetOf(memberId),
    topicIds,
    isFree: (topicId, partition) => (group.ownerOf(topicId, partition) ?? memberId) === memberId,
  });
  if (after === member || sameCurrentAssignment(after, member)) return member;
  append(draft, groupId, [currentAssignmentRecord(groupId, after)]);
  // Classic-protocol members have JoinGroup and SyncGroup timeouts instead.
  if (classicMetadata(after) === null) {
    if (after.state === UNREVOKED_PARTITIONS) scheduleTimeout(draft, groupId, after, "rebalance");
    else cancelTimeouts(draft, groupId, memberId, "rebalance");
  }
  return after;
}

/**
 * Removes members and frees their partitions. The caller must then call `rebalanceAfterRemoval` or downgrade the group.
 */
export function removeConsumers(
  draft: Draft,
  group: ConsumerGroup,
  members: readonly ConsumerMember[],
  reason: string,
): void {
  const { groupId } = group;
  append(
    draft,
    groupId,
    members.flatMap(({ memberId }) => memberTombstones(groupId, memberId)),
  );
  for (const { memberId, metadata } of members) {
    cancelTimeouts(draft, groupId, memberId);
    draft.emit({ type: "memberLeft", groupId, memberId, groupInstanceId: metadata.instanceId, reason });
  }
}

/** Bumps the group epoch. A later heartbeat computes the new target assignment. */
export function rebalanceAfterRemoval(draft: Draft, group: ConsumerGroup, reason: string): void {
  refreshRegexes(draft, group);
  refreshEpoch(draft, group, true);
  // Without a timestamp, so that the next member does not wait for the assignment interval.
  if (group.members.size === 0) append(draft, group.groupId, [targetEpochRecord(group.groupId, group.epoch, 0)]);
  emitStateChange(draft, group, reason);
}

/** Emits a `stateChanged` event if the state differs from the last one reported. */
export function emitStateChange(draft: Draft, group: ConsumerGroup, reason: string): void {
  const { groupId, state: to, reportedState: from, epoch: generation } = group;
  if (from === to) return;
  group.reportedState = to;
  group.stateSinceMs = draft.context.wallMs;
  draft.emit({ type: "stateChanged", groupId, from, to, generation, memberCount: group.members.size, reason });
}
