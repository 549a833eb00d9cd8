/** Handles ShareGroupHeartbeat (KIP-932), with which members join, stay, change their topics and leave. */
import { errorCode, type Rejection, sameItems } from "@vitrine/core";
import {
  newShareGroupHeartbeatResponse as newResponse,
  type ShareGroupHeartbeatRequest,
  type ShareGroupHeartbeatResponse,
} from "@vitrine/protocol/types";
import { readPartitions, samePartitions } from "../consumer-group/partitions.ts";
import { isRejection, rejection } from "../consumer-group/rejection.ts";
import type { Client, Command } from "../coordinator-types.ts";
import { coordinatorErrorOf } from "../records.ts";
import type { Draft } from "../shard.ts";
import { checkCreation, createShareGroup, shareGroupNotFound } from "../share-group/lifecycle.ts";
import {
  extendSession,
  reconcileMember,
  refreshGroupEpoch,
  refreshTargets,
  removeMember,
} from "../share-group/membership.ts";
import { shareRecord } from "../share-group/records.ts";
import type { ShareGroup } from "../share-group/share-group.ts";

const JOIN = 0;
const LEAVE = -1;
const MEMBER_ID_LENGTH_MAX = 36;
/** The longest heartbeat interval while a new target assignment is pending. */
const PENDING_INTERVAL_MS = 500;

export function shareGroupHeartbeat(draft: Draft, { token, request, client }: Command<"shareGroupHeartbeat">): void {
  const result =
    checkFields(request) ??
    checkMember(draft, request) ??
    (request.memberEpoch === LEAVE ? leave(draft, request) : handleHeartbeat(draft, request, client));
  if (isRejection(result)) return draft.respond(token, errorResponse(result));
  draft.afterWrites((later, error) =>
    later.respond(token, error ? errorResponse(rejection(coordinatorErrorOf(error))) : result),
  );
}

function errorResponse({ error, message }: Rejection): ShareGroupHeartbeatResponse {
  return newResponse({ errorCode: errorCode(error), errorMessage: message });
}

function checkFields(request: ShareGroupHeartbeatRequest): Rejection | null {
  const { groupId, memberId, memberEpoch, rackId, subscribedTopicNames } = request;
  const invalid = (message: string) => rejection("INVALID_REQUEST", message);
  if (memberId.trim() === "" || memberId.length > MEMBER_ID_LENGTH_MAX)
    return invalid(`MemberId must have 1 to ${MEMBER_ID_LENGTH_MAX} characters and must not be blank.`);
  if (groupId.trim() === "") return invalid("GroupId can't be empty.");
  if (rackId?.trim() === "") return invalid("RackId can't be empty.");
  if (memberEpoch === JOIN && !subscribedTopicNames?.length)
    return invalid("SubscribedTopicNames must name at least one topic when joining.");
  return memberEpoch < LEAVE ? invalid(`MemberEpoch ${memberEpoch} is invalid.`) : null;
}

function checkMember(draft: Draft, { groupId, memberId, memberEpoch }: ShareGroupHeartbeatRequest): Rejection | null {
  const group = draft.shard.durable.shares.get(groupId);
  if (!group) return memberEpoch === JOIN ? checkCreation(draft, groupId) : shareGroupNotFound(draft, groupId);
  if (!group.members.has(memberId)) {
    if (memberEpoch !== JOIN)
      return rejection("UNKNOWN_MEMBER_ID", `Member ${memberId} is not a member of group ${groupId}.`);
    const { maxSize } = draft.shard.cluster.shareGroupConfig(groupId);
    if (group.members.size < maxSize) return null;
    return rejection("GROUP_MAX_SIZE_REACHED", `The share group is full: group.share.max.size is ${maxSize}.`);
  }
  const { memberEpoch: epoch = JOIN, previousMemberEpoch = JOIN } = group.assignments.get(memberId) ?? {};
  // The previous epoch means that the response with the current one was lost.
  if ([JOIN, LEAVE, epoch, previousMemberEpoch].includes(memberEpoch)) return null;
  const message = `The member sent epoch ${memberEpoch}, but its epoch is ${epoch}. It must rejoin with epoch 0.`;
  return rejection("FENCED_MEMBER_EPOCH", message);
}

function leave(draft: Draft, request: ShareGroupHeartbeatRequest): ShareGroupHeartbeatResponse | Rejection {
  const { groupId, memberId, memberEpoch } = request;
  if (draft.context.writeError !== null) return rejection(coordinatorErrorOf(draft.context.writeError));
  removeMember(draft, draft.shard.durable.shares.get(groupId)!, memberId, "left");
  return newResponse({ memberId, memberEpoch });
}

function handleHeartbeat(
  draft: Draft,
  request: ShareGroupHeartbeatRequest,
  { clientId, clientHost }: Client,
): ShareGroupHeartbeatResponse | Rejection {
  const { groupId, memberId, subscribedTopicNames: names } = request;
  const known = draft.shard.durable.shares.get(groupId);
  const before = known?.members.get(memberId);
  const assignedBefore = known?.assignments.get(memberId);
  const rackId = request.rackId ?? before?.rackId ?? null;
  const subscribedTopicNames = names === null ? before!.subscribedTopicNames : [...new Set(names)].toSorted();
  const hasNewTopics = !before || !sameItems(before.subscribedTopicNames, subscribedTopicNames);
  const hasChanged =
    hasNewTopics || before.rackId !== rackId || before.clientId !== clientId || before.clientHost !== clientHost;
  const { writeError } = draft.context;
  if (writeError !== null && (hasChanged || !assignedBefore)) return rejection(coordinatorErrorOf(writeError));
  const group = known ?? createShareGroup(draft, groupId);
  if (writeError === null) {
    const member = { rackId, clientId, clientHost, subscribedTopicNames };
    if (hasChanged) draft.append([shareRecord("ShareGroupMemberMetadata", { groupId, memberId }, member)]);
    if (!before) draft.messages.push(`share group ${groupId}: member ${memberId} of client ${clientId} joined`);
    // A member without an assignment record is new, or its join was only partly appended.
    refreshGroupEpoch(draft, group, hasNewTopics || !assignedBefore);
    refreshTargets(draft, group);
    reconcileMember(draft, group, memberId, hasNewTopics);
  }
  extendSession(draft, group, memberId);
  const after = group.assignments.get(memberId)!;
  const sendsAssignment =
    names !== null ||
    request.memberEpoch !== assignedBefore?.memberEpoch ||
    (after !== assignedBefore &&
      !samePartitions(readPartitions(assignedBefore.assignedPartitions), readPartitions(after.assignedPartitions)));
  return newResponse({
    memberId,
    memberEpoch: after.memberEpoch,
    heartbeatIntervalMs: intervalMs(draft, group),
    assignment: sendsAssignment ? { topicPartitions: after.assignedPartitions } : null,
  });
}

function intervalMs(draft: Draft, group: ShareGroup): number {
  const { heartbeatIntervalMs } = draft.shard.cluster.shareGroupConfig(group.groupId);
  return group.epoch > group.assignmentEpoch ? Math.min(heartbeatIntervalMs, PENDING_INTERVAL_MS) : heartbeatIntervalMs;
}
