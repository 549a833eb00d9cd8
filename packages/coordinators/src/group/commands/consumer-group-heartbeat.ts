/**
 * Handles ConsumerGroupHeartbeat (KIP-848). Members use this one request to join, keep their session alive, change
 * subscriptions, acknowledge revocations, receive assignments and leave.
 */
import { errorCode, type ErrorName, type Rejection, sameItems } from "@vitrine/core";
import {
  newConsumerGroupHeartbeatResponse,
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
  type ConsumerGroupMemberMetadataValue,
} from "@vitrine/protocol/types";
import { checkHeartbeat } from "../consumer-group/check-heartbeat.ts";
import { ConsumerGroup } from "../consumer-group/consumer-group.ts";
import {
  STATIC_LEAVE_EPOCH,
  isReconciled,
  regexOf,
  sameMetadata,
  type ConsumerMember,
} from "../consumer-group/consumer-member.ts";
import { resolveMember } from "../consumer-group/resolve-member.ts";
import { nextHeartbeatMs } from "../consumer-group/heartbeat-interval.ts";
import { scheduleTimeout } from "../consumer-group/timeouts.ts";
import { listPartitions, NO_PARTITIONS, sameOwned } from "../consumer-group/partitions.ts";
import {
  advanceMember,
  append,
  assignorNameOf,
  emitStateChange,
  refreshEpoch,
  refreshRegexes,
  refreshTarget,
} from "../consumer-group/rebalance.ts";
import { memberRecord, currentAssignmentRecord } from "../consumer-group/records.ts";
import { isRejection, rejection } from "../consumer-group/rejection.ts";
import { removeOrDowngrade } from "../consumer-group/migration.ts";
import type { Client, Command, Token } from "../coordinator-types.ts";
import { coordinatorErrorOf } from "../records.ts";
import type { Draft } from "../shard.ts";

export function consumerGroupHeartbeat(draft: Draft, command: Command<"consumerGroupHeartbeat">): void {
  const { token, request, client } = command;
  const error =
    checkHeartbeat(request, client.apiVersion, draft.shard.settings.consumerAssignors) ??
    (request.memberEpoch < 0 ? leave(draft, token, request) : handleHeartbeat(draft, command));
  if (error) draft.respond(token, errorResponse(error));
}

function errorResponse({ error, message }: Rejection): ConsumerGroupHeartbeatResponse {
  return newConsumerGroupHeartbeatResponse({ errorCode: errorCode(error), errorMessage: message });
}

function handleHeartbeat(
  draft: Draft,
  { token, request, client }: Command<"consumerGroupHeartbeat">,
): Rejection | null {
  const known = draft.shard.durable.consumers.get(request.groupId) ?? new ConsumerGroup(request.groupId);
  const memberId = request.memberId || known.newMemberId(draft.shard.random);
  const resolved = resolveMember(draft, { ...request, memberId });
  if (isRejection(resolved)) return resolved;
  const { member: before } = resolved;
  const metadata = updatedMetadata(before, request, client);
  const hasChanged = !resolved.group.members.has(memberId) || !sameMetadata(before.metadata, metadata);
  const regex = metadata.subscribedTopicRegex;
  if (regex && regex !== before.metadata.subscribedTopicRegex) {
    const reason = draft.shard.regexes.check(regex);
    if (reason !== null)
      return rejection(
        "INVALID_REGULAR_EXPRESSION",
        `SubscribedTopicRegex \`${regex}\` is not a valid regular expression: ${reason}.`,
      );
  }
  const { writeError } = draft.context;
  if (writeError !== null) {
    // While the partition is not writable, a heartbeat without changes still extends the session. Others must be
    // retried.
    if (hasChanged || request.memberEpoch === 0 || request.topicPartitions !== null)
      return rejection(coordinatorErrorOf(writeError));
    scheduleTimeout(draft, request.groupId, before, "session");
    respond(draft, token, request, resolved.group, before, before);
    return null;
  }
  const group = resolved.begin();
  const isNew = !group.members.has(memberId);
  const assignor = assignorNameOf(draft.shard.settings, group);
  if (hasChanged) append(draft, request.groupId, [memberRecord(request.groupId, { ...before, metadata })]);
  const present = draft.shard.durable.consumers.get(request.groupId)!;
  if (isNew) emitJoin(draft, request, memberId, client);
  const hasNewSubscription =
    !sameItems(before.metadata.subscribedTopicNames, metadata.subscribedTopicNames) ||
    regexOf(before) !== (metadata.subscribedTopicRegex || null);
  const haveRegexesChanged = refreshRegexes(draft, present, { regex, client });
  refreshEpoch(
    draft,
    present,
    hasNewSubscription || haveRegexesChanged || assignorNameOf(draft.shard.settings, present) !== assignor,
  );
  refreshTarget(draft, present);
  const after = advanceMember(draft, present, memberId, {
    hasNewSubscription: hasNewSubscription || haveRegexesChanged,
    owned: request.topicPartitions,
  });
  scheduleTimeout(draft, request.groupId, after, "session");
  emitStateChange(draft, present, `heartbeat of member ${memberId}`);
  respond(draft, token, request, present, before, after);
  return null;
}

/** Merges a request into the member's metadata. Omitted fields are unchanged. */
function updatedMetadata(
  { metadata }: ConsumerMember,
  request: ConsumerGroupHeartbeatRequest,
  client: Client,
): ConsumerGroupMemberMetadataValue {
  const names = request.subscribedTopicNames;
  return {
    instanceId: request.instanceId ?? metadata.instanceId,
    rackId: request.rackId ?? metadata.rackId,
    clientId: client.clientId,
    clientHost: client.clientHost,
    subscribedTopicNames: names === null ? metadata.subscribedTopicNames : [...new Set(names)].toSorted(),
    subscribedTopicRegex: request.subscribedTopicRegex ?? metadata.subscribedTopicRegex,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs === -1 ? metadata.rebalanceTimeoutMs : request.rebalanceTimeoutMs,
    serverAssignor: request.serverAssignor ?? metadata.serverAssignor,
    classicMemberMetadata: null,
  };
}

function emitJoin(draft: Draft, request: ConsumerGroupHeartbeatRequest, memberId: string, client: Client): void {
  const { groupId, instanceId: groupInstanceId } = request;
  const { clientId, clientHost } = client;
  const reason = "joined with the consumer protocol";
  draft.emit({ type: "memberJoined", groupId, memberId, groupInstanceId, clientId, clientHost, reason });
}

/**
 * Responds once all earlier records are committed. The response includes the assignment if it has changed, or if the
 * member is joining or has sent a full request.
 */
function respond(
  draft: Draft,
  token: Token,
  request: ConsumerGroupHeartbeatRequest,
  group: ConsumerGroup,
  before: ConsumerMember,
  after: ConsumerMember,
): void {
  const isFullRequest =
    request.rebalanceTimeoutMs !== -1 &&
    (request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null) &&
    request.topicPartitions !== null;
  const includesAssignment = request.memberEpoch === 0 || isFullRequest || !sameOwned(before.assigned, after.assigned);
  const { cluster, durable } = draft.shard;
  const isWaiting = group.epoch > group.assignmentEpoch || !isReconciled(after, group.assignmentEpoch);
  const response = newConsumerGroupHeartbeatResponse({
    memberId: after.memberId,
    memberEpoch: after.epoch,
    heartbeatIntervalMs: nextHeartbeatMs(cluster.consumerGroupConfig(group.groupId), {
      isWaiting,
      memberCount: durable.consumers.memberCount,
    }),
    assignment: includesAssignment ? { topicPartitions: listPartitions(after.assigned) } : null,
  });
  respondWhenCommitted(draft, token, response);
}

function respondWhenCommitted(draft: Draft, token: Token, response: ConsumerGroupHeartbeatResponse): void {
  draft.afterWrites((later, error) =>
    later.respond(token, error ? errorResponse(rejection(coordinatorErrorOf(error))) : response),
  );
}

/** Epoch -1 removes the member. With -2, a static member retains its partitions until its session expires. */
function leave(draft: Draft, token: Token, request: ConsumerGroupHeartbeatRequest): Rejection | null {
  const { groupId, memberId, instanceId, memberEpoch } = request;
  const group = draft.shard.durable.consumers.get(groupId);
  if (!group) return rejection("GROUP_ID_NOT_FOUND", `Group ${groupId} is not a consumer group or does not exist.`);
  const member = instanceId === null ? group.members.get(memberId) : group.staticMember(instanceId);
  if (!member) return rejection("UNKNOWN_MEMBER_ID", `Member ${memberId} is not a member of group ${groupId}.`);
  if (member.memberId !== memberId) return rejection("FENCED_INSTANCE_ID", fencedBy(memberId, instanceId, member));
  const { writeError } = draft.context;
  if (writeError !== null) return rejection(coordinatorErrorOf(writeError) satisfies ErrorName);
  if (memberEpoch === STATIC_LEAVE_EPOCH)
    append(draft, groupId, [currentAssignmentRecord(groupId, afterStaticLeave(member))]);
  else removeOrDowngrade(draft, group, [member], "left");
  respondWhenCommitted(draft, token, newConsumerGroupHeartbeatResponse({ memberId, memberEpoch }));
  return null;
}

function fencedBy(memberId: string, instanceId: string | null, { memberId: present }: ConsumerMember): string {
  return `Static member ${memberId} with instance id ${instanceId} was fenced by member ${present}.`;
}

/** Resets the assignment epochs to 0, so that the member's replacement can commit these partitions in any epoch. */
function afterStaticLeave(member: ConsumerMember): ConsumerMember {
  const assigned = new Map(
    [...member.assigned].map(([topicId, epochs]) => [topicId, new Map([...epochs.keys()].map((at) => [at, 0]))]),
  );
  return { ...member, epoch: STATIC_LEAVE_EPOCH, assigned, revoking: NO_PARTITIONS };
}
