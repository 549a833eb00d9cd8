/**
 * Validates the fields of a ConsumerGroupHeartbeat request, independently of the group
 * (`throwIfConsumerGroupHeartbeatRequestIsInvalid`).
 */
import type { Rejection } from "@vitrine/core";
import type { ConsumerGroupHeartbeatRequest } from "@vitrine/protocol/types";
import { STATIC_LEAVE_EPOCH, LEAVE_EPOCH } from "./consumer-member.ts";
import { rejection } from "./rejection.ts";

/** The first version in which members generate their own ids (KIP-1082). */
const OWN_MEMBER_IDS_SINCE = 1;

export function checkHeartbeat(
  request: ConsumerGroupHeartbeatRequest,
  apiVersion: number,
  assignors: readonly string[],
): Rejection | null {
  const { memberEpoch, memberId, serverAssignor } = request;
  const invalid = (message: string) => rejection("INVALID_REQUEST", message);
  const needsMemberId = apiVersion >= OWN_MEMBER_IDS_SINCE || memberEpoch > 0 || memberEpoch === LEAVE_EPOCH;
  if (needsMemberId && isBlank(memberId)) return invalid("MemberId can't be empty.");
  if (isBlank(request.groupId)) return invalid("GroupId can't be empty.");
  if (isBlank(request.instanceId)) return invalid("InstanceId can't be empty.");
  if (isBlank(request.rackId)) return invalid("RackId can't be empty.");
  if (memberEpoch === 0) {
    if (request.rebalanceTimeoutMs === -1) return invalid("RebalanceTimeoutMs must be provided in first request.");
    if (request.topicPartitions?.length !== 0) return invalid("TopicPartitions must be empty when (re-)joining.");
    if (request.subscribedTopicNames === null && request.subscribedTopicRegex === null)
      return invalid("Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.");
  }
  if (memberEpoch === STATIC_LEAVE_EPOCH && request.instanceId === null) return invalid("InstanceId can't be null.");
  if (memberEpoch < STATIC_LEAVE_EPOCH) return invalid("MemberEpoch is invalid.");
  if (serverAssignor !== null && !assignors.includes(serverAssignor))
    return rejection(
      "UNSUPPORTED_ASSIGNOR",
      `ServerAssignor ${serverAssignor} is not supported. Supported assignors: ${assignors.join(", ")}.`,
    );
  return null;
}

function isBlank(text: string | null): boolean {
  return text !== null && text.trim() === "";
}
