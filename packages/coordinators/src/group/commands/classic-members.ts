/**
 * Serves classic-protocol members of a consumer group. Their JoinGroup, SyncGroup, Heartbeat and LeaveGroup requests
 * are handled as if a group leader had computed the target assignment. The member epoch serves as their generation.
 * They reconcile by rejoining when a heartbeat returns REBALANCE_IN_PROGRESS.
 *
 * Unlike in a classic group, a join waits for no other member, and no member becomes the leader. It is validated before
 * anything is written, so a rejected join leaves the group as it was. An admitted member gets its response once the
 * records are committed (GC81), and then fetches its partitions with SyncGroup.
 */
import { errorCode, type ErrorName, sameItems } from "@vitrine/core";
import {
  newHeartbeatResponse,
  newJoinGroupResponse,
  newLeaveGroupResponse,
  newSyncGroupResponse,
  type ConsumerGroupMemberMetadataValue,
  type JoinGroupResponse,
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

/** A JoinGroup request that has passed validation. */
interface Join {
  /** The request's member id, or a new one if it has none. */
  readonly memberId: string;
  /** The member that has the request's instance id: the sender, or its predecessor if the sender has restarted. */
  readonly instanceOwner: ConsumerMember | undefined;
  readonly subscription: EmbeddedSubscription;
}

export function joinConsumerGroup(draft: Draft, group: ConsumerGroup, command: Command<"joinGroup">): void {
  const { token, request } = command;
  const join = validateJoin(draft, group, command);
  if ("errorCode" in join) return draft.respond(token, join);
  const { memberId, instanceOwner, subscription } = join;

  const { hasNewSubscription } = writeMember(draft, group, command, join);
  refreshRegexes(draft, group);
  refreshEpoch(draft, group, hasNewSubscription);

  // A static member that restarts with the classic protocol may have been the last to use the consumer protocol. The
  // group is then downgraded (GC82). It needs no new target assignment, because its leader will compute one.
  const replacesConsumerMember = instanceOwner !== undefined && classicMetadata(instanceOwner) === null;
  const shouldDowngrade = replacesConsumerMember && mayDowngrade(draft, [...group.members.values()]);
  if (!shouldDowngrade) refreshTarget(draft, group);
  const member = advanceMember(draft, group, memberId, { hasNewSubscription, owned: ownedOf(draft, subscription) });

  const classicGroup = shouldDowngrade ? downgrade(draft, group) : null;
  const response = newJoinGroupResponse({
    memberId,
    generationId: classicGroup ? classicGroup.generation : member.epoch,
    protocolType: CONSUMER,
    protocolName: request.protocols[0]!.name,
  });
  if (classicGroup) {
    // Only a client that knows it is the leader watches for topic changes. Unlike Kafka, rebalance so that one does.
    prepareRebalance(draft, classicGroup, "the group was downgraded to a classic group and needs a leader");
  } else {
    awaitSync(draft, group, member);
    emitStateChange(draft, group, `member ${memberId} joined`);
  }
  draft.afterWrites((later, error) =>
    later.respond(token, error ? joinError(coordinatorErrorOf(error), memberId) : response),
  );
}

/** Returns the error response of the first check that fails. It does not change the group. */
function validateJoin(
  draft: Draft,
  group: ConsumerGroup,
  { request, client }: Command<"joinGroup">,
): Join | JoinGroupResponse {
  const { settings, random } = draft.shard;
  const { groupInstanceId, sessionTimeoutMs } = request;
  const hasMemberId = request.memberId !== "";
  const isStatic = groupInstanceId !== null;
  const memberId = hasMemberId ? request.memberId : group.newMemberId(random);
  const instanceOwner = group.staticMember(groupInstanceId);
  const reject = (error: ErrorName) => joinError(error, request.memberId);

  if (sessionTimeoutMs < settings.minSessionTimeoutMs || sessionTimeoutMs > settings.maxSessionTimeoutMs)
    return reject("INVALID_SESSION_TIMEOUT");
  if (settings.migrationPolicy === "disabled") return reject("INCONSISTENT_GROUP_PROTOCOL");

  const addsMember = !instanceOwner && !group.members.has(memberId);
  if (addsMember && group.members.size >= settings.consumerMaxSize) return joinError("GROUP_MAX_SIZE_REACHED", "");

  // The classic members must have a protocol in common, or the group could not be downgraded later.
  const sharesProtocol = request.protocols.some(
    ({ name }) => group.classicProtocols.of(name) === group.classicMemberCount,
  );
  const subscription = readEmbeddedSubscription(request.protocols[0]?.metadata ?? new Uint8Array(0));
  if (request.protocolType !== CONSUMER || !subscription || !sharesProtocol)
    return reject("INCONSISTENT_GROUP_PROTOCOL");

  // From version 4, a dynamic member first obtains an id, and joins again with it, so that retries after a lost
  // response do not each add a member (KIP-394). The id is not stored, so an unknown id is admitted as a new member.
  if (!isStatic && !hasMemberId && client.apiVersion >= 4) return joinError("MEMBER_ID_REQUIRED", memberId);

  // A static member without a member id is starting, and takes the instance id over. One with a member id must still
  // own the instance id. Otherwise two processes with the same instance id would keep taking it from each other.
  if (isStatic && hasMemberId) {
    if (!instanceOwner) return reject("UNKNOWN_MEMBER_ID");
    if (instanceOwner.memberId !== memberId) return reject("FENCED_INSTANCE_ID");
  }

  if (draft.context.writeError !== null) return reject(coordinatorErrorOf(draft.context.writeError));
  return { memberId, instanceOwner, subscription };
}

/** Adds the member, or updates it. A rejoin that changes nothing writes nothing. */
function writeMember(
  draft: Draft,
  group: ConsumerGroup,
  command: Command<"joinGroup">,
  { memberId, instanceOwner, subscription }: Join,
): { readonly hasNewSubscription: boolean } {
  const { groupId, groupInstanceId } = command.request;
  const existing = group.members.get(memberId);
  let before = existing ?? newConsumerMember(memberId);
  if (instanceOwner && !existing) {
    // A restarted static member inherits its predecessor's subscription and partitions under the new member id, so the
    // restart alone causes no rebalance.
    before = { ...instanceOwner, memberId, epoch: 0, previousEpoch: 0 };
    replaceMember(draft, group, instanceOwner, before);
  }

  const metadata = updatedMetadata(before, command, subscription);
  if (!sameMetadata(before.metadata, metadata))
    append(draft, groupId, [memberRecord(groupId, { ...before, metadata })]);
  if (!existing) {
    const { clientId, clientHost } = command.client;
    const reason = "joined with the classic protocol";
    draft.emit({ type: "memberJoined", groupId, memberId, groupInstanceId, clientId, clientHost, reason });
  }

  // A member that used the consumer protocol until now may have had a regular expression, which this join has cleared.
  // Unless that counts as a change, the member could keep the partitions of topics that only the expression matched.
  const hadRegex = regexOf(before) !== null;
  const hasSameNames = sameItems(before.metadata.subscribedTopicNames, metadata.subscribedTopicNames);
  return { hasNewSubscription: hadRegex || !hasSameNames };
}

/** The member has joined in time. It is now removed unless it sends SyncGroup in time, and keeps its session alive. */
function awaitSync(draft: Draft, { groupId }: ConsumerGroup, member: ConsumerMember): void {
  cancelTimeouts(draft, groupId, member.memberId, "join", "rebalance");
  scheduleTimeout(draft, groupId, member, "session");
  scheduleTimeout(draft, groupId, member, "sync");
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
