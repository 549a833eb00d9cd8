/**
 * The phases of a classic rebalance (`GroupMetadataManager`).
 *
 * Prepare: heartbeats return REBALANCE_IN_PROGRESS, the members rejoin, and their JoinGroup requests are parked.
 *
 * Complete: when all have joined or the longest rebalance timeout expires, the JoinGroup responses are sent. The
 * leader's response lists the members.
 *
 * Sync: the leader's assignment is written. Once it is committed, the SyncGroup responses are sent and the group is
 * stable.
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import {
  newJoinGroupResponse,
  newSyncGroupResponse,
  type GroupMetadataValue,
  type JoinGroupResponse,
  type JoinGroupResponseJoinGroupResponseMember,
} from "@vitrine/protocol/types";
import type { ClassicGroup } from "./classic-group.ts";
import { metadataFor, NO_ASSIGNMENT, type ClassicMember } from "./classic-member.ts";
import { readEmbeddedAssignment } from "./embedded-protocol.ts";
import { groupMetadataRecord } from "./records.ts";
import type { Draft } from "./shard.ts";

/** Whether an assigned topic has more partitions than the members were assigned. */
export function hasUnassignedPartitions(draft: Draft, group: ClassicGroup): boolean {
  if (!group.isConsumerGroup) return false;
  const counts = new Map<string, number>();
  for (const { assignment } of group.members.values())
    for (const { topic, partitions } of readEmbeddedAssignment(assignment)?.assigned ?? [])
      counts.set(topic, (counts.get(topic) ?? 0) + partitions.length);
  return [...counts].some(([name, count]) => (draft.shard.cluster.topic(name)?.partitionCount ?? 0) > count);
}

/** Starts a rebalance after a change of members or subscriptions, or tries to complete the one in progress. */
export function rebalanceOrComplete(draft: Draft, group: ClassicGroup, reason: string): void {
  if (group.canRebalance) prepareRebalance(draft, group, reason);
  else completeJoinIfAll(draft, group);
}

/** Starts the join phase. A group that was empty first waits for the initial rebalance delay (KIP-134). */
export function prepareRebalance(draft: Draft, group: ClassicGroup, reason: string): void {
  const { initialRebalanceDelayMs } = draft.shard.settings;
  if (group.state === "CompletingRebalance") dropAssignments(draft, group, "REBALANCE_IN_PROGRESS");
  group.pendingSyncs.clear();
  draft.cancelPendingSync(group);
  const isInitial = group.state === "Empty";
  draft.transition(group, "PreparingRebalance", reason);
  if (isInitial) {
    const remainingMs = Math.max(group.rebalanceTimeoutMs - initialRebalanceDelayMs, 0);
    group.newMemberAdded = false;
    draft.scheduleInitialRebalance(group, initialRebalanceDelayMs, remainingMs);
  } else if (group.hasAllMembersJoined) completeJoin(draft, group);
  else draft.scheduleRebalance(group, group.rebalanceTimeoutMs);
}

/**
 * Extends the initial delay if another member has joined, up to the rebalance timeout. Otherwise completes the join.
 */
export function onInitialDelayExpired(draft: Draft, group: ClassicGroup, delayMs: number, remainingMs: number): void {
  if (!group.newMemberAdded || remainingMs === 0) return completeJoin(draft, group);
  group.newMemberAdded = false;
  const nextDelayMs = Math.min(draft.shard.settings.initialRebalanceDelayMs, remainingMs);
  draft.scheduleInitialRebalance(group, nextDelayMs, Math.max(remainingMs - delayMs, 0));
}

/** Completes the join phase if all members have joined. An initial rebalance always waits for its delay. */
export function completeJoinIfAll(draft: Draft, group: ClassicGroup): void {
  if (group.state !== "PreparingRebalance" || group.previousState === "Empty" || !group.hasAllMembersJoined) return;
  completeJoin(draft, group);
}

/**
 * Ends the join phase: removes the dynamic members that did not rejoin, starts a generation, and sends the responses.
 */
export function completeJoin(draft: Draft, group: ClassicGroup): void {
  draft.cancelRebalance(group);
  for (const member of group.members.values()) {
    if (member.awaitingJoin !== null || member.groupInstanceId !== null) continue;
    group.remove(member.memberId);
    draft.memberLeft(group, member, "did not rejoin within the rebalance timeout");
  }
  if (group.members.size > 0 && !group.electJoinedLeader()) {
    // Only static members remain, and none has rejoined. Wait until one does or their sessions expire.
    draft.scheduleRebalance(group, group.rebalanceTimeoutMs);
    return;
  }
  const from = group.state;
  group.beginGeneration(draft.context.wallMs);
  draft.emitStateChange(group, from, `generation ${group.generation}`);
  if (group.state === "Empty") {
    // If this write fails, the next coordinator loads the previous generation, whose members then time out.
    draft.write([generationRecord(group, new Map())], () => {});
    return;
  }
  for (const member of group.members.values()) {
    respondToJoin(draft, member, joinResponse(group, member));
    draft.scheduleSession(group, member.memberId, member.sessionTimeoutMs);
    member.isNew = false;
    group.pendingSyncs.set(member.memberId, true);
  }
  draft.schedulePendingSync(group);
}

/** Removes the members of this generation that did not send SyncGroup in time (KAFKA-12890). */
export function onSyncTimeout(draft: Draft, group: ClassicGroup, generation: number): void {
  const isSyncExpected = group.state === "CompletingRebalance" || group.state === "Stable";
  if (generation !== group.generation || !isSyncExpected || group.pendingSyncs.size === 0) return;
  for (const memberId of group.pendingSyncs.keys()) {
    const member = group.members.get(memberId)!;
    group.remove(memberId);
    draft.memberLeft(group, member, "did not send SyncGroup within the rebalance timeout");
  }
  prepareRebalance(draft, group, "members did not send SyncGroup in time");
}

/** Removes a member whose session has expired, or a pending member that did not join with its id (KIP-394). */
export function onSessionTimeout(draft: Draft, group: ClassicGroup, memberId: string): void {
  if (group.pendingJoins.has(memberId)) {
    group.remove(memberId);
    if (group.state === "PreparingRebalance" && group.hasAllMembersJoined) completeJoin(draft, group);
    return;
  }
  const member = group.members.get(memberId);
  // A member with a parked request cannot send heartbeats, so it counts as alive. Only its first join can time out.
  if (!member || (!member.isNew && (member.awaitingJoin !== null || member.awaitingSync !== null))) return;
  removeMember(
    draft,
    group,
    member,
    member.isNew ? "its first join timed out" : "no heartbeat within its session timeout",
  );
  if (group.state === "Stable" || group.state === "CompletingRebalance")
    rebalanceOrComplete(draft, group, `the session of member ${memberId} expired`);
  else if (group.state === "PreparingRebalance" && group.hasAllMembersJoined) completeJoin(draft, group);
}

/** Fails the member's parked requests first, so that it rejoins if it is still alive. */
export function removeMember(draft: Draft, group: ClassicGroup, member: ClassicMember, reason: string): void {
  respondToJoin(draft, member, joinError("UNKNOWN_MEMBER_ID", ""));
  failSync(draft, member, "UNKNOWN_MEMBER_ID");
  group.remove(member.memberId);
  draft.memberLeft(group, member, reason);
}

/** Applies the leader's committed assignment and sends the parked SyncGroup responses. */
export function propagateAssignment(
  draft: Draft,
  group: ClassicGroup,
  assignment: ReadonlyMap<string, Uint8Array>,
): void {
  for (const member of group.members.values()) member.assignment = assignment.get(member.memberId) ?? NO_ASSIGNMENT;
  for (const member of group.members.values()) {
    if (member.awaitingSync === null) continue;
    draft.respond(member.awaitingSync, syncResponse(group, member));
    member.awaitingSync = null;
    // The session could not expire while the request was parked.
    draft.scheduleSession(group, member.memberId, member.sessionTimeoutMs);
  }
}

/** Clears all assignments and fails the parked SyncGroup requests. */
export function dropAssignments(draft: Draft, group: ClassicGroup, error: ErrorName): void {
  for (const member of group.members.values()) {
    member.assignment = NO_ASSIGNMENT;
    if (member.awaitingSync === null) continue;
    failSync(draft, member, error);
    draft.scheduleSession(group, member.memberId, member.sessionTimeoutMs);
  }
}

export function syncResponse(group: ClassicGroup, member: ClassicMember) {
  const { protocolType, protocolName } = group;
  return newSyncGroupResponse({ protocolType, protocolName, assignment: member.assignment });
}

/** The JoinGroup response for the current generation. Only the leader's lists the members. */
export function joinResponse(group: ClassicGroup, member: ClassicMember): JoinGroupResponse {
  const { generation: generationId, protocolType, protocolName, leaderId } = group;
  const { memberId } = member;
  const members = leaderId === memberId ? membersOf(group) : [];
  return newJoinGroupResponse({ generationId, protocolType, protocolName, leader: leaderId ?? "", memberId, members });
}

/** The members and their subscriptions for the selected protocol, from which the leader computes the assignment. */
export function membersOf(group: ClassicGroup): JoinGroupResponseJoinGroupResponseMember[] {
  return [...group.members.values()].map((member) => ({
    memberId: member.memberId,
    groupInstanceId: member.groupInstanceId,
    metadata: metadataFor(member, group.protocolName),
  }));
}

/** `memberId` is the id that the client must use for its next attempt, or "". */
export function joinError(error: ErrorName, memberId: string): JoinGroupResponse {
  return newJoinGroupResponse({ errorCode: errorCode(error), memberId, protocolName: null });
}

/** Responds to the member's parked JoinGroup request, if there is one. */
export function respondToJoin(draft: Draft, member: ClassicMember, response: JoinGroupResponse): void {
  if (member.awaitingJoin === null) return;
  draft.respond(member.awaitingJoin, response);
  member.awaitingJoin = null;
}

/** Fails the member's parked SyncGroup request, if there is one. */
export function failSync(draft: Draft, member: ClassicMember, error: ErrorName): void {
  if (member.awaitingSync === null) return;
  draft.respond(member.awaitingSync, newSyncGroupResponse({ errorCode: errorCode(error) }));
  member.awaitingSync = null;
}

export function generationRecord(group: ClassicGroup, assignment: ReadonlyMap<string, Uint8Array>) {
  const value: GroupMetadataValue = {
    protocolType: group.protocolType ?? "",
    generation: group.generation,
    protocol: group.protocolName,
    leader: group.leaderId,
    currentStateTimestamp: group.stateSinceMs ?? -1,
    members: [...group.members.values()].map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      rebalanceTimeout: member.rebalanceTimeoutMs,
      sessionTimeout: member.sessionTimeoutMs,
      subscription: metadataFor(member, group.protocolName),
      assignment: assignment.get(member.memberId) ?? NO_ASSIGNMENT,
    })),
  };
  return groupMetadataRecord(group.groupId, value);
}
