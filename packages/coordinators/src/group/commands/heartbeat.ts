import { errorCode, type ErrorName } from "@vitrine/core";
import { newHeartbeatResponse, type HeartbeatRequest } from "@vitrine/protocol/types";
import type { Command } from "../coordinator-types.ts";
import { hasUnassignedPartitions, prepareRebalance } from "../rebalance.ts";
import type { Draft } from "../shard.ts";

/** Handles Heartbeat: extends the member's session, and notifies the member of a rebalance. */
export function heartbeat(draft: Draft, { token, request }: Command<"heartbeat">): void {
  draft.respond(token, newHeartbeatResponse({ errorCode: errorCode(handleHeartbeat(draft, request)) }));
}

function handleHeartbeat(draft: Draft, request: HeartbeatRequest): ErrorName {
  if (request.groupId === "") return "INVALID_GROUP_ID";
  const group = draft.shard.groups.get(request.groupId);
  if (!group) return "UNKNOWN_MEMBER_ID";
  const error = group.checkMember(request.memberId, request.groupInstanceId);
  if (error) return error;
  if (request.generationId !== group.generation) return "ILLEGAL_GENERATION";
  if (group.state === "Empty" || group.state === "Dead") return "UNKNOWN_MEMBER_ID";
  draft.scheduleSession(group, request.memberId, group.members.get(request.memberId)!.sessionTimeoutMs);
  // When the leader rejoined, its metadata may have been newer than this broker's (GC17).
  const isUninformedLeader = group.hasLeaderSkippedAssignment && request.memberId === group.leaderId;
  if (isUninformedLeader && group.state === "Stable" && hasUnassignedPartitions(draft, group))
    prepareRebalance(draft, group, "a topic has unassigned partitions");
  return group.state === "PreparingRebalance" ? "REBALANCE_IN_PROGRESS" : "NONE";
}
