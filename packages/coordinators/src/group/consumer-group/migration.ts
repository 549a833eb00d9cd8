/**
 * Online migration between the group protocols (`group.consumer.migration.policy`). The first consumer-protocol member
 * upgrades a classic group to a consumer group. When the last one leaves, the group is downgraded.
 */
import { invariant, type Rejection, type Uuid } from "@vitrine/core";
import type { ConsumerGroupRecord, GroupMetadataValue } from "@vitrine/protocol/types";
import { ClassicGroup } from "../classic-group.ts";
import { metadataFor, NO_ASSIGNMENT, type ClassicMember } from "../classic-member.ts";
import type { ClusterView } from "../cluster-view.ts";
import {
  embeddedVersion,
  readEmbeddedAssignment,
  readEmbeddedSubscription,
  writeEmbeddedAssignment,
  type TopicAndPartitions,
} from "../embedded-protocol.ts";
import { respondToJoin, failSync, prepareRebalance, joinError } from "../rebalance.ts";
import { groupMetadataRecord, groupTombstone } from "../records.ts";
import type { Draft } from "../shard.ts";
import { ConsumerGroup } from "./consumer-group.ts";
import { classicMetadata, newConsumerMember, type ConsumerMember } from "./consumer-member.ts";
import { scheduleTimeout, cancelTimeouts } from "./timeouts.ts";
import { ascending, type OwnedPartitions, type TopicPartitions } from "./partitions.ts";
import { append, emitStateChange, rebalanceAfterRemoval, removeConsumers } from "./rebalance.ts";
import {
  consumerGroupTombstones,
  epochRecord,
  memberRecord,
  currentAssignmentRecord,
  targetEpochRecord,
  targetRecord,
} from "./records.ts";
import { rejection } from "./rejection.ts";

export interface UpgradePlan {
  /** The group as it will be after the upgrade. */
  readonly group: ConsumerGroup;
  readonly records: readonly ConsumerGroupRecord[];
}

/**
 * Computes the consumer group that replaces a classic group, without changing state. An empty group retains only its
 * offsets.
 */
export function planUpgrade(draft: Draft, classic: ClassicGroup): UpgradePlan | Rejection {
  const { groupId } = classic;
  const { migrationPolicy, consumerMaxSize } = draft.shard.settings;
  const group = new ConsumerGroup(groupId);
  if (classic.members.size === 0) return { group, records: [] };
  const cannot = (reason: string) =>
    rejection("GROUP_ID_NOT_FOUND", `Cannot upgrade classic group ${groupId} to consumer group because ${reason}.`);
  if (migrationPolicy !== "upgrade" && migrationPolicy !== "bidirectional") return cannot("online upgrade is disabled");
  if (!classic.isConsumerGroup) return cannot("the group does not use the consumer embedded protocol");
  if (classic.members.size > consumerMaxSize) return cannot("the group size exceeds the consumer group maximum size");
  const members: { member: ConsumerMember; target: TopicPartitions }[] = [];
  for (const member of classic.members.values()) {
    const read = consumerFrom(member, classic, draft.shard.cluster);
    if (typeof read === "string") return cannot(read);
    members.push(read);
  }
  const { generation } = classic;
  const records = [
    ...members.map(({ member }) => memberRecord(groupId, member)),
    // The metadata that the classic leader used is unknown, so a zero hash forces a new assignment.
    epochRecord(groupId, generation, 0n),
    ...members.map(({ member, target }) => targetRecord(groupId, member.memberId, target)),
    targetEpochRecord(groupId, generation, 0),
    ...members.map(({ member }) => currentAssignmentRecord(groupId, member)),
  ];
  for (const record of records) group.apply(record);
  return { group, records };
}

/** Executes an upgrade. Members retain their partitions, and parked requests get REBALANCE_IN_PROGRESS. */
export function upgrade(draft: Draft, classic: ClassicGroup, { group, records }: UpgradePlan): ConsumerGroup {
  const { groupId } = classic;
  for (const member of classic.members.values()) {
    respondToJoin(draft, member, joinError("REBALANCE_IN_PROGRESS", member.memberId));
    failSync(draft, member, "REBALANCE_IN_PROGRESS");
  }
  draft.dropGroup(classic);
  if (draft.shard.durable.metadataOf(groupId)) append(draft, groupId, [groupTombstone(groupId)]);
  append(draft, groupId, records);
  const upgraded = draft.shard.durable.consumers.get(groupId);
  if (!upgraded) return group;
  upgraded.isVisible = classic.isVisible;
  for (const member of upgraded.members.values()) scheduleTimeout(draft, groupId, member, "session");
  emitStateChange(draft, upgraded, "a member with the consumer protocol joined the classic group");
  return upgraded;
}

/** Converts a classic member. Returns an error message if that is not possible. */
function consumerFrom(
  member: ClassicMember,
  { generation, protocolName }: ClassicGroup,
  cluster: ClusterView,
): { member: ConsumerMember; target: TopicPartitions } | string {
  const chosen = metadataFor(member, protocolName);
  // No protocol is selected before the first generation.
  const subscription = readEmbeddedSubscription(chosen.length > 0 ? chosen : (member.protocols[0]?.metadata ?? chosen));
  const assignment = readEmbeddedAssignment(member.assignment);
  if (!subscription || !assignment) return "the embedded consumer protocol is malformed";
  if (assignment.hasUserData)
    return "an unsupported custom assignor is in use. Please refer to the documentation or switch to a default assignor before re-attempting the upgrade";
  const assigned = ownedFrom(assignment.assigned, generation, cluster);
  const consumer: ConsumerMember = {
    ...newConsumerMember(member.memberId),
    metadata: {
      instanceId: member.groupInstanceId,
      rackId: subscription.rack || null,
      clientId: member.clientId,
      clientHost: member.clientHost,
      subscribedTopicNames: [...new Set(subscription.topics)].toSorted(),
      subscribedTopicRegex: null,
      rebalanceTimeoutMs: member.rebalanceTimeoutMs,
      serverAssignor: null,
      classicMemberMetadata: {
        sessionTimeoutMs: member.sessionTimeoutMs,
        supportedProtocols: member.protocols.map(({ name, metadata }) => ({ name, metadata })),
      },
    },
    epoch: generation,
    previousEpoch: generation,
    assigned,
  };
  return {
    member: consumer,
    target: new Map([...assigned].map(([topicId, epochs]) => [topicId, new Set(epochs.keys())])),
  };
}

function ownedFrom(listed: readonly TopicAndPartitions[], epoch: number, cluster: ClusterView): OwnedPartitions {
  const owned = new Map<Uuid, ReadonlyMap<number, number>>();
  for (const { topic, partitions } of listed) {
    const known = cluster.topic(topic);
    if (known) owned.set(known.id, new Map(partitions.map((partition) => [partition, epoch])));
  }
  return owned;
}

/** Removes members, and downgrades the group if only classic-protocol members remain. */
export function removeOrDowngrade(
  draft: Draft,
  group: ConsumerGroup,
  members: readonly ConsumerMember[],
  reason: string,
): void {
  if (members.length === 0) return;
  const leaving = new Set(members.map(({ memberId }) => memberId));
  const staying = [...group.members.values()].filter(({ memberId }) => !leaving.has(memberId));
  const hadConsumers = group.classicMemberCount < group.members.size;
  removeConsumers(draft, group, members, reason);
  // Downgrade without bumping the epoch, because classic members revoke gracefully only while their generation is
  // current.
  const classic = hadConsumers && mayDowngrade(draft, staying) ? downgrade(draft, group) : null;
  if (classic) prepareRebalance(draft, classic, "the last member using the consumer protocol left");
  else rebalanceAfterRemoval(draft, group, reason);
}

/** Whether a group with exactly these members can be downgraded. */
export function mayDowngrade(draft: Draft, staying: readonly ConsumerMember[]): boolean {
  const { migrationPolicy, maxSize } = draft.shard.settings;
  return (
    staying.length > 0 &&
    staying.length <= maxSize &&
    staying.every((member) => classicMetadata(member) !== null) &&
    (migrationPolicy === "downgrade" || migrationPolicy === "bidirectional")
  );
}

/**
 * Converts the group to a stable classic group with its target assignment. Returns null if the members have no common
 * protocol.
 */
export function downgrade(draft: Draft, group: ConsumerGroup): ClassicGroup | null {
  const { groupId } = group;
  const members = [...group.members.values()];
  const [protocol] = [...group.classicProtocols.keys()].filter(
    (name) => group.classicProtocols.of(name) === members.length,
  );
  if (protocol === undefined) return null;
  const value: GroupMetadataValue = {
    protocolType: "consumer",
    generation: group.epoch,
    protocol,
    leader: members[0]?.memberId ?? null,
    currentStateTimestamp: draft.context.wallMs,
    members: members.map(({ memberId, metadata }) => {
      const { sessionTimeoutMs, supportedProtocols } = metadata.classicMemberMetadata!;
      const subscription = supportedProtocols.find(({ name }) => name === protocol)?.metadata ?? NO_ASSIGNMENT;
      return {
        memberId,
        groupInstanceId: metadata.instanceId,
        clientId: metadata.clientId,
        clientHost: metadata.clientHost,
        rebalanceTimeout: metadata.rebalanceTimeoutMs,
        sessionTimeout: sessionTimeoutMs,
        subscription,
        assignment: writeEmbeddedAssignment(
          byName(group.targetOf(memberId), draft.shard.cluster),
          embeddedVersion(subscription),
        ),
      };
    }),
  };
  deleteConsumers(draft, group);
  append(draft, groupId, [groupMetadataRecord(groupId, value)]);
  const classic = ClassicGroup.load(groupId, value);
  classic.isVisible = group.isVisible;
  invariant(!draft.shard.groups.has(groupId), `group ${groupId} has both protocols`);
  draft.shard.groups.set(groupId, classic);
  for (const { memberId, metadata } of members) {
    const member = classic.members.get(memberId)!;
    // The record contains only the selected protocol.
    member.protocols = metadata.classicMemberMetadata!.supportedProtocols;
    draft.scheduleSession(classic, memberId, member.sessionTimeoutMs);
  }
  draft.emitStateChange(classic, "Empty", "only members using the classic protocol remain");
  return classic;
}

/** Deletes the group's records, but not its offsets. */
export function deleteConsumers(draft: Draft, group: ConsumerGroup): void {
  const { groupId } = group;
  const memberIds = [...group.members.keys()];
  for (const memberId of memberIds) cancelTimeouts(draft, groupId, memberId);
  append(draft, groupId, consumerGroupTombstones(groupId, memberIds, [...group.regexes.keys()]));
}

export function byName(partitions: TopicPartitions | OwnedPartitions, cluster: ClusterView): TopicAndPartitions[] {
  return [...partitions].flatMap(([topicId, ofTopic]) => {
    const topic = cluster.topicById(topicId);
    return topic ? [{ topic: topic.name, partitions: ascending(ofTopic.keys()) }] : [];
  });
}
