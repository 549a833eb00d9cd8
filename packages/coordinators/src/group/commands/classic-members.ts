/**
 * Serves classic-protocol members of a consumer group. Their JoinGroup, SyncGroup, Heartbeat and LeaveGroup requests
 * are handled as if a group leader had computed the target assignment. The member epoch serves as their generation.
 * They reconcile by rejoining when a heartbeat returns REBALANCE_IN_PROGRESS.
 */
import { errorCode, type ErrorName, sameItems } from "@vitrine/core";
import {
  newHeartbeatResponse,
  newJoinGroupResponse,
  newLeaveGroupResponse,
  newSyncGroupResponse,
  type ConsumerGroupMemberMetadataValue,
  type LeaveGroupResponseMemberResponse,
} from "@vitrine/protocol/types";
import type { ConsumerGroup } from "../consumer-group/consumer-group.ts";
import {
  classicMetadata,
  newConsumerMember,
  regexOf,
  sameMetadata,
  UNRELEASED_PARTITIONS,
  UNREVOKED_PARTITIONS,
  type ConsumerMember,
} from "../consumer-group/consumer-member.ts";
import { scheduleTimeout, scheduleTimeoutIfAbsent, cancelTimeouts } from "../consumer-group/timeouts.ts";
import { byName, downgrade, mayDowngrade, removeOrDowngrade } from "../consumer-group/migration.ts";
import {
  advanceMember,
  append,
  emitStateChange,
  refreshEpoch,
  refreshRegexes,
  refreshTarget,
} from "../consumer-group/rebalance.ts";
import { memberRecord } from "../consumer-group/records.ts";
import { replaceMember } from "../consumer-group/resolve-member.ts";
import type { Command } from "../coordinator-types.ts";
import {
  embeddedVersion,
  readEmbeddedSubscription,
  writeEmbeddedAssignment,
  type EmbeddedSubscription,
} from "../embedded-protocol.ts";
import { prepareRebalance, joinError } from "../rebalance.ts";
import { coordinatorErrorOf } from "../records.ts";
import type { Draft } from "../shard.ts";

const CONSUMER = "consumer";

export function joinConsumerGroup(draft: Draft, group: ConsumerGroup, command: Command<"joinGroup">): void {
  const { token, request, client } = command;
  const { groupId, groupInstanceId, sessionTimeoutMs } = request;
  const memberId = request.memberId || group.newMemberId(draft.shard.random);
  const reject = (error: ErrorName, id = request.memberId) => draft.respond(token, joinError(error, id));
  const { settings } = draft.shard;
  if (sessionTimeoutMs < settings.minSessionTimeoutMs || sessionTimeoutMs > settings.maxSessionTimeoutMs)
    return reject("INVALID_SESSION_TIMEOUT");
  if (settings.migrationPolicy === "disabled") return reject("INCONSISTENT_GROUP_PROTOCOL");
  const holder = group.staticMember(groupInstanceId);
  if (!holder && !group.members.has(memberId) && group.members.size >= settings.consumerMaxSize)
    return reject("GROUP_MAX_SIZE_REACHED", "");
  const subscription = readEmbeddedSubscription(request.protocols[0]?.metadata ?? new Uint8Array(0));
  const isKnown = ({ name }: { readonly name: string }) => group.classicProtocols.of(name) === group.classicMemberCount;
  if (request.protocolType !== CONSUMER || !subscription || !request.protocols.some(isKnown))
    return reject("INCONSISTENT_GROUP_PROTOCOL");
  if (request.memberId === "" && groupInstanceId === null && client.apiVersion >= 4)
    return reject("MEMBER_ID_REQUIRED", memberId);
  if (groupInstanceId !== null && request.memberId !== "" && holder?.memberId !== memberId)
    return reject(holder ? "FENCED_INSTANCE_ID" : "UNKNOWN_MEMBER_ID");
  if (draft.context.writeError !== null) return reject(coordinatorErrorOf(draft.context.writeError));

  let before = holder ?? group.members.get(memberId) ?? newConsumerMember(memberId);
  const isNew = before.memberId !== memberId || !group.members.has(memberId);
  const replacesConsumer = holder !== undefined && classicMetadata(holder) === null;
  if (holder && holder.memberId !== memberId) {
    before = { ...holder, memberId, epoch: 0, previousEpoch: 0 };
    replaceMember(draft, group, holder, before);
  }
  const metadata = updatedMetadata(before, command, subscription);
  if (!sameMetadata(before.metadata, metadata))
    append(draft, groupId, [memberRecord(groupId, { ...before, metadata })]);
  if (isNew) {
    const { clientId, clientHost } = client;
    const reason = "joined with the classic protocol";
    draft.emit({ type: "memberJoined", groupId, memberId, groupInstanceId, clientId, clientHost, reason });
  }
  const hasNewSubscription =
    !sameItems(before.metadata.subscribedTopicNames, metadata.subscribedTopicNames) || regexOf(before) !== null;
  refreshRegexes(draft, group);
  refreshEpoch(draft, group, hasNewSubscription);
  const isDowngrade = replacesConsumer && mayDowngrade(draft, [...group.members.values()]);
  if (!isDowngrade) refreshTarget(draft, group);
  const after = advanceMember(draft, group, memberId, {
    hasNewSubscription,
    owned: ownedOf(draft, subscription),
  });
  const response = newJoinGroupResponse({
    memberId,
    generationId: after.epoch,
    protocolType: CONSUMER,
    protocolName: request.protocols[0]!.name,
  });
  const classic = isDowngrade ? downgrade(draft, group) : null;
  if (classic) {
    response.generationId = classic.generation;
    // Only a client that knows it is the leader watches for topic changes. Unlike Kafka, rebalance so that one does.
    prepareRebalance(draft, classic, "the group was downgraded to a classic group and needs a leader");
  } else {
    cancelTimeouts(draft, groupId, memberId, "join", "rebalance");
    scheduleTimeout(draft, groupId, after, "session");
    scheduleTimeout(draft, groupId, after, "sync");
    emitStateChange(draft, group, `member ${memberId} joined`);
  }
  draft.afterWrites((later, error) =>
    later.respond(token, error ? joinError(coordinatorErrorOf(error), memberId) : response),
  );
}

function updatedMetadata(
  { metadata }: ConsumerMember,
  { request, client }: Command<"joinGroup">,
  subscription: EmbeddedSubscription,
): ConsumerGroupMemberMetadataValue {
  return {
    instanceId: request.groupInstanceId ?? metadata.instanceId,
    rackId: subscription.rack || metadata.rackId,
    clientId: client.clientId,
    clientHost: client.clientHost,
    subscribedTopicNames: [...new Set(subscription.topics)].toSorted(),
    subscribedTopicRegex: "",
    // Version 0 has no rebalance timeout of its own.
    rebalanceTimeoutMs: client.apiVersion === 0 ? request.sessionTimeoutMs : request.rebalanceTimeoutMs,
    serverAssignor: null,
    classicMemberMetadata: {
      sessionTimeoutMs: request.sessionTimeoutMs,
      supportedProtocols: request.protocols.map(({ name, metadata }) => ({ name, metadata: metadata.slice() })),
    },
  };
}

function ownedOf(draft: Draft, { owned }: EmbeddedSubscription) {
  return owned.flatMap(({ topic, partitions }) => {
    const topicId = draft.shard.cluster.topic(topic)?.id;
    return topicId === undefined ? [] : [{ topicId, partitions }];
  });
}

export function syncConsumerGroup(draft: Draft, group: ConsumerGroup, { token, request }: Command<"syncGroup">): void {
  const reject = (error: ErrorName) => draft.respond(token, newSyncGroupResponse({ errorCode: errorCode(error) }));
  const member = findClassic(group, request.memberId, request.groupInstanceId);
  if (typeof member === "string") return reject(member);
  if (member.epoch !== request.generationId) return reject("ILLEGAL_GENERATION");
  const [protocol] = classicMetadata(member)!.supportedProtocols;
  const { protocolType, protocolName } = request;
  if ((protocolType ?? CONSUMER) !== CONSUMER || (protocolName ?? protocol?.name) !== protocol?.name)
    return reject("INCONSISTENT_GROUP_PROTOCOL");
  if (group.assignmentEpoch > member.epoch && member.state !== UNREVOKED_PARTITIONS) {
    scheduleTimeoutIfAbsent(draft, group.groupId, member, "join");
    return reject("REBALANCE_IN_PROGRESS");
  }
  cancelTimeouts(draft, group.groupId, member.memberId, "sync");
  scheduleTimeout(draft, group.groupId, member, "session");
  const assigned = byName(member.assigned, draft.shard.cluster);
  const assignment = writeEmbeddedAssignment(assigned, embeddedVersion(protocol?.metadata ?? new Uint8Array(0)));
  const response = newSyncGroupResponse({ protocolType, protocolName, assignment });
  draft.afterWrites((later, error) =>
    later.respond(token, error ? newSyncGroupResponse({ errorCode: errorCode(coordinatorErrorOf(error)) }) : response),
  );
}

/** Returns REBALANCE_IN_PROGRESS if the member must rejoin to continue its reconciliation. */
export function heartbeatConsumerGroup(
  draft: Draft,
  group: ConsumerGroup,
  { token, request }: Command<"heartbeat">,
): void {
  const respond = (error: ErrorName) => draft.respond(token, newHeartbeatResponse({ errorCode: errorCode(error) }));
  const member = findClassic(group, request.memberId, request.groupInstanceId);
  if (typeof member === "string") return respond(member);
  if (member.epoch !== request.generationId) return respond("ILLEGAL_GENERATION");
  scheduleTimeout(draft, group.groupId, member, "session");
  const hasToJoin =
    member.epoch < group.assignmentEpoch ||
    member.state === UNREVOKED_PARTITIONS ||
    (member.state === UNRELEASED_PARTITIONS && !group.waitsForOthers(member));
  if (hasToJoin) scheduleTimeoutIfAbsent(draft, group.groupId, member, "join");
  respond(hasToJoin ? "REBALANCE_IN_PROGRESS" : "NONE");
}

/** Removes members of either protocol, because operators use LeaveGroup to remove static members. */
export function leaveConsumerGroup(
  draft: Draft,
  group: ConsumerGroup,
  { token, members: requested }: Command<"leaveGroup">,
): void {
  const reject = (error: ErrorName) => newLeaveGroupResponse({ errorCode: errorCode(coordinatorErrorOf(error)) });
  if (draft.context.writeError !== null) return draft.respond(token, reject(draft.context.writeError));
  const leaving = new Map<string, ConsumerMember>();
  const members = requested.map(({ memberId, groupInstanceId }): LeaveGroupResponseMemberResponse => {
    const member = groupInstanceId === null ? group.members.get(memberId) : group.staticMember(groupInstanceId);
    const isFenced = member !== undefined && memberId !== "" && member.memberId !== memberId;
    const error = member ? (isFenced ? "FENCED_INSTANCE_ID" : "NONE") : "UNKNOWN_MEMBER_ID";
    if (member && !isFenced) leaving.set(member.memberId, member);
    return { memberId, groupInstanceId, errorCode: errorCode(error) };
  });
  removeOrDowngrade(draft, group, [...leaving.values()], "left or was removed");
  draft.afterWrites((later, error) => later.respond(token, error ? reject(error) : newLeaveGroupResponse({ members })));
}

function findClassic(group: ConsumerGroup, memberId: string, instanceId: string | null): ConsumerMember | ErrorName {
  const member = instanceId === null ? group.members.get(memberId) : group.staticMember(instanceId);
  if (!member) return "UNKNOWN_MEMBER_ID";
  if (member.memberId !== memberId) return "FENCED_INSTANCE_ID";
  return classicMetadata(member) === null ? "UNKNOWN_MEMBER_ID" : member;
}
