/** Handles SyncGroup: the leader submits the assignment, and each member receives its part. */
import { errorCode, type ErrorName } from "@vitrine/core";
import { newSyncGroupResponse, type SyncGroupRequest } from "@vitrine/protocol/types";
import type { ClassicGroup } from "../classic-group.ts";
import type { Command } from "../coordinator-types.ts";
import {
  failSync,
  syncResponse,
  dropAssignments,
  generationRecord,
  rebalanceOrComplete,
  propagateAssignment,
} from "../rebalance.ts";
import { coordinatorErrorOf } from "../records.ts";
import type { Draft } from "../shard.ts";

export function syncGroup(draft: Draft, { token, request }: Command<"syncGroup">): void {
  const reject = (error: ErrorName) => draft.respond(token, newSyncGroupResponse({ errorCode: errorCode(error) }));
  if (request.groupId === "") return reject("INVALID_GROUP_ID");
  const group = draft.shard.groups.get(request.groupId);
  if (!group || group.state === "Empty") return reject("UNKNOWN_MEMBER_ID");
  const error = checkSync(group, request);
  if (error) return reject(error);
  const member = group.members.get(request.memberId)!;
  switch (group.state) {
    case "PreparingRebalance":
      return reject("REBALANCE_IN_PROGRESS");
    case "CompletingRebalance":
      // Complete the member's earlier SyncGroup request, if one is still parked.
      failSync(draft, member, "REBALANCE_IN_PROGRESS");
      member.awaitingSync = token;
      hasSynced(draft, group, member.memberId);
      if (group.leaderId === member.memberId) writeAssignment(draft, group, request);
      return;
    case "Stable":
      hasSynced(draft, group, member.memberId);
      return draft.respond(token, syncResponse(group, member));
    default:
      return reject("COORDINATOR_NOT_AVAILABLE");
  }
}

function checkSync(group: ClassicGroup, request: SyncGroupRequest): ErrorName | null {
  const error = group.checkMember(request.memberId, request.groupInstanceId);
  if (error) return error;
  if (request.generationId !== group.generation) return "ILLEGAL_GENERATION";
  const differs = (sent: string | null, known: string | null) => sent !== null && known !== null && sent !== known;
  return differs(request.protocolType, group.protocolType) || differs(request.protocolName, group.protocolName)
    ? "INCONSISTENT_GROUP_PROTOCOL"
    : null;
}

function hasSynced(draft: Draft, group: ClassicGroup, memberId: string): void {
  group.pendingSyncs.delete(memberId);
  if (group.pendingSyncs.size === 0) draft.cancelPendingSync(group);
}

/** Writes the generation with its assignment. Members receive their partitions only after that record is committed. */
function writeAssignment(draft: Draft, group: ClassicGroup, request: SyncGroupRequest): void {
  const { generation } = group;
  const assignment = new Map(request.assignments.map((item) => [item.memberId, item.assignment.slice()]));
  draft.write([generationRecord(group, assignment)], (later, error) => {
    // Another rebalance may have started during the write.
    if (group.state !== "CompletingRebalance" || group.generation !== generation) return;
    if (error) {
      const clientError = coordinatorErrorOf(error);
      dropAssignments(later, group, clientError);
      rebalanceOrComplete(later, group, `the assignment could not be written: ${clientError}`);
      return;
    }
    group.isVisible = true;
    propagateAssignment(later, group, assignment);
    later.transition(group, "Stable", `the leader's assignment for generation ${generation} is committed`);
  });
}
