/**
 * Handles ConsumerGroupHeartbeat (KIP-848). Members use this one request to join, keep their session alive, change
 * subscriptions, acknowledge revocations, receive assignments and leave.
 */
import { errorCode, type ErrorName, sameItems } from "@vitrine/core";
import {
  newConsumerGroupHeartbeatResponse,
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
  type ConsumerGroupMemberMetadataValue,
} from "@vitrine/protocol/types";
import { checkHeartbeat } from "../consumer-group/check-heartbeat.ts";
import { ConsumerGroup } from "../consumer-group/consumer-group.ts";
import { AWAY, isReconciled, regexOf, saidTheSame, type ConsumerMember } from "../consumer-group/consumer-member.ts";
import { enterGroup } from "../consumer-group/enter-group.ts";
import { nextHeartbeatMs } from "../consumer-group/heartbeat-interval.ts";
import { limitMember } from "../consumer-group/limits.ts";
import { listPartitions, NO_PARTITIONS, sameOwned } from "../consumer-group/partitions.ts";
import {
  advanceMember,
  append,
  assignorNameOf,
  noteState,
  refreshEpoch,
  refreshRegexes,
  refreshTarget,
} from "../consumer-group/rebalance.ts";
import { memberRecord, standingRecord } from "../consumer-group/records.ts";
import { isRefusal, refusal, type Refusal } from "../consumer-group/refusal.ts";
import { removeOrDowngrade } from "../consumer-group/migration.ts";
import type { Client, Command, Token } from "../coordinator-types.ts";
import { coordinatorErrorOf } from "../records.ts";
import type { Draft } from "../shard.ts";

export function consumerGroupHeartbeat(draft: Draft, command: Command<"consumerGroupHeartbeat">): void {
  const { token, request, client } = command;
  const refused =
    checkHeartbeat(request, client.apiVersion, draft.shard.settings.consumerAssignors) ??
    (request.memberEpoch < 0 ? leave(draft, token, request) : beat(draft, command));
  if (refused) draft.answer(token, refuseHeartbeat(refused));
}

function refuseHeartbeat({ error, message }: Refusal): ConsumerGroupHeartbeatResponse {
  return newConsumerGroupHeartbeatResponse({ errorCode: errorCode(error), errorMessage: message });
}

function beat(draft: Draft, { token, request, client }: Command<"consumerGroupHeartbeat">): Refusal | null {
  const known = draft.shard.durable.consumers.get(request.groupId) ?? new ConsumerGroup(request.groupId);
  const memberId = request.memberId || known.newMemberId(draft.shard.random);
  const entry = enterGroup(draft, { ...request, memberId });
  if (isRefusal(entry)) return entry;
  const { member: before } = entry;
  const said = whatIsSaid(before, request, client);
  const isOther = !entry.group.members.has(memberId) || !saidTheSame(before.said, said);
  const regex = said.subscribedTopicRegex;
  if (regex && regex !== before.said.subscribedTopicRegex) {
    const reason = draft.shard.regexes.check(regex);
    if (reason !== null)
      return refusal(
        "INVALID_REGULAR_EXPRESSION",
        `SubscribedTopicRegex \`${regex}\` is not a valid regular expression: ${reason}.`,
      );
  }
  const { writeError } = draft.at;
  if (writeError !== null) {
    // While the partition is not writable, a heartbeat without changes still extends the session. Others must be
    // retried.
    if (isOther || request.memberEpoch === 0 || request.topicPartitions !== null)
      return refusal(coordinatorErrorOf(writeError));
    limitMember(draft, request.groupId, before, "session");
    respond(draft, token, request, entry.group, before, before);
    return null;
  }
  const group = entry.begin();
  const isNew = !group.members.has(memberId);
  const assignor = assignorNameOf(draft.shard.settings, group);
  if (isOther) append(draft, request.groupId, [memberRecord(request.groupId, { ...before, said })]);
  const present = draft.shard.durable.consumers.get(request.groupId)!;
  if (isNew) noteJoin(draft, request, memberId, client);
  const readsOther =
    !sameItems(before.said.subscribedTopicNames, said.subscribedTopicNames) ||
    regexOf(before) !== (said.subscribedTopicRegex || null);
  const hasOtherRegexes = refreshRegexes(draft, present, { regex, client });
  refreshEpoch(
    draft,
    present,
    readsOther || hasOtherRegexes || assignorNameOf(draft.shard.settings, present) !== assignor,
  );
  refreshTarget(draft, present);
  const after = advanceMember(draft, present, memberId, {
    hasNewSubscription: readsOther || hasOtherRegexes,
    told: request.topicPartitions,
  });
  limitMember(draft, request.groupId, after, "session");
  noteState(draft, present, `heartbeat of member ${memberId}`);
  respond(draft, token, request, present, before, after);
  return null;
}

/** Merges a request into the member's metadata. Omitted fields are unchanged. */
function whatIsSaid(
  { said }: ConsumerMember,
  request: ConsumerGroupHeartbeatRequest,
  client: Client,
): ConsumerGroupMemberMetadataValue {
  const names = request.subscribedTopicNames;
  return {
    instanceId: request.instanceId ?? said.instanceId,
    rackId: request.rackId ?? said.rackId,
    clientId: client.clientId,
    clientHost: client.clientHost,
    subscribedTopicNames: names === null ? said.subscribedTopicNames : [...new Set(names)].toSorted(),
    subscribedTopicRegex: request.subscribedTopicRegex ?? said.subscribedTopicRegex,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs === -1 ? said.rebalanceTimeoutMs : request.rebalanceTimeoutMs,
    serverAssignor: request.serverAssignor ?? said.serverAssignor,
    classicMemberMetadata: null,
  };
}

function noteJoin(draft: Draft, request: ConsumerGroupHeartbeatRequest, memberId: string, client: Client): void {
  const { groupId, instanceId: groupInstanceId } = request;
  const { clientId, clientHost } = client;
  const reason = "joined with the consumer protocol";
  draft.note({ type: "memberJoined", groupId, memberId, groupInstanceId, clientId, clientHost, reason });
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
  const saysEverything =
    request.rebalanceTimeoutMs !== -1 &&
    (request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null) &&
    request.topicPartitions !== null;
  const tells = request.memberEpoch === 0 || saysEverything || !sameOwned(before.assigned, after.assigned);
  const { cluster, durable } = draft.shard;
  const isWaiting = group.epoch > group.assignmentEpoch || !isReconciled(after, group.assignmentEpoch);
  const response = newConsumerGroupHeartbeatResponse({
    memberId: after.memberId,
    memberEpoch: after.epoch,
    heartbeatIntervalMs: nextHeartbeatMs(cluster.consumerGroupConfig(group.groupId), {
      isWaiting,
      memberCount: durable.consumers.memberCount,
    }),
    assignment: tells ? { topicPartitions: listPartitions(after.assigned) } : null,
  });
  answerWhenCommitted(draft, token, response);
}

function answerWhenCommitted(draft: Draft, token: Token, response: ConsumerGroupHeartbeatResponse): void {
  draft.afterWrites((later, error) =>
    later.answer(token, error ? refuseHeartbeat(refusal(coordinatorErrorOf(error))) : response),
  );
}

/** Epoch -1 removes the member. With -2, a static member retains its partitions until its session expires. */
function leave(draft: Draft, token: Token, request: ConsumerGroupHeartbeatRequest): Refusal | null {
  const { groupId, memberId, instanceId, memberEpoch } = request;
  const group = draft.shard.durable.consumers.get(groupId);
  if (!group) return refusal("GROUP_ID_NOT_FOUND", `Group ${groupId} is not a consumer group or does not exist.`);
  const member = instanceId === null ? group.members.get(memberId) : group.staticMember(instanceId);
  if (!member) return refusal("UNKNOWN_MEMBER_ID", `Member ${memberId} is not a member of group ${groupId}.`);
  if (member.memberId !== memberId) return refusal("FENCED_INSTANCE_ID", fencedBy(memberId, instanceId, member));
  const { writeError } = draft.at;
  if (writeError !== null) return refusal(coordinatorErrorOf(writeError) satisfies ErrorName);
  if (memberEpoch === AWAY) append(draft, groupId, [standingRecord(groupId, goneForAWhile(member))]);
  else removeOrDowngrade(draft, group, [member], "left");
  answerWhenCommitted(draft, token, newConsumerGroupHeartbeatResponse({ memberId, memberEpoch }));
  return null;
}

function fencedBy(memberId: string, instanceId: string | null, { memberId: present }: ConsumerMember): string {
  return `Static member ${memberId} with instance id ${instanceId} was fenced by member ${present}.`;
}

/** Resets the assignment epochs to 0, so that the member's replacement can commit these partitions in any epoch. */
function goneForAWhile(member: ConsumerMember): ConsumerMember {
  const assigned = new Map(
    [...member.assigned].map(([topicId, epochs]) => [topicId, new Map([...epochs.keys()].map((at) => [at, 0]))]),
  );
  return { ...member, epoch: AWAY, assigned, revoking: NO_PARTITIONS };
}
