/** Handles JoinGroup: admits the member, assigns its id and decides whether the group must rebalance. */
import type { GroupMetadataValue, JoinGroupRequest } from "@vitrine/protocol/types";
import type { ClassicGroup } from "../classic-group.ts";
import { NO_ASSIGNMENT, hasSameProtocols, type ClassicMember, type MemberProtocol } from "../classic-member.ts";
import { deleteConsumers } from "../consumer-group/migration.ts";
import type { Client, Command, Token } from "../coordinator-types.ts";
import {
  respondToJoin,
  failSync,
  completeJoinIfAll,
  joinResponse,
  generationRecord,
  hasUnassignedPartitions,
  membersOf,
  prepareRebalance,
  rebalanceOrComplete,
  joinError,
} from "../rebalance.ts";
import { coordinatorErrorOf, groupMetadataRecord } from "../records.ts";
import type { Draft } from "../shard.ts";

/** Maximum number of classic groups per partition. At the limit, joining a new group gets COORDINATOR_NOT_AVAILABLE. */
const GROUPS_MAX = 200_000;
/** Maximum number of pending members per group. Further members get a retriable error. */
const PENDING_JOINS_MAX = 20_000;
/** Kafka truncates a client's reason to this length. */
const REASON_MAX = 255;

interface Join {
  readonly token: Token;
  readonly request: JoinGroupRequest;
  readonly client: Client;
  readonly protocols: readonly MemberProtocol[];
  readonly rebalanceTimeoutMs: number;
  readonly reason: string;
}

export function joinGroup(draft: Draft, { token, request, client }: Command<"joinGroup">): void {
  const { groupId, memberId, sessionTimeoutMs } = request;
  const { settings, groups } = draft.shard;
  if (groupId === "") return draft.respond(token, joinError("INVALID_GROUP_ID", memberId));
  if (sessionTimeoutMs < settings.minSessionTimeoutMs || sessionTimeoutMs > settings.maxSessionTimeoutMs)
    return draft.respond(token, joinError("INVALID_SESSION_TIMEOUT", memberId));
  if (draft.shard.durable.shares.get(groupId))
    return draft.respond(token, joinError("INCONSISTENT_GROUP_PROTOCOL", ""));
  const known = groups.get(groupId);
  if (!known && memberId !== "") return draft.respond(token, joinError("UNKNOWN_MEMBER_ID", memberId));
  if (!known && groups.size >= GROUPS_MAX)
    return draft.respond(token, joinError("COORDINATOR_NOT_AVAILABLE", memberId));
  // Only now, because after a rejected request the offsets would be left without a group.
  const emptyConsumerGroup = draft.shard.durable.consumers.get(groupId);
  if (emptyConsumerGroup) deleteConsumers(draft, emptyConsumerGroup);
  const group = known ?? draft.newGroup(groupId);
  const join: Join = {
    token,
    request,
    client,
    // Copied, because the group retains the metadata for longer than the request's memory is valid.
    protocols: request.protocols.map(({ name, metadata }) => ({ name, metadata: metadata.slice() })),
    // Version 0 has no rebalance timeout of its own.
    rebalanceTimeoutMs: client.apiVersion === 0 ? sessionTimeoutMs : request.rebalanceTimeoutMs,
    reason: (request.reason || "not provided").slice(0, REASON_MAX),
  };
  if (!mayJoin(draft, group, memberId)) {
    const member = group.members.get(memberId);
    group.remove(memberId);
    if (member) draft.memberLeft(group, member, "the group is larger than group.max.size");
    else draft.cancelSession(group, memberId);
    draft.respond(token, joinError("GROUP_MAX_SIZE_REACHED", ""));
    // The rebalance may have been waiting only for this member.
    completeJoinIfAll(draft, group);
  } else if (memberId === "") joinAsNewMember(draft, group, join);
  else rejoin(draft, group, join);
  if (!known) writeNewGroup(draft, group);
}

/**
 * Enforces `group.max.size`. During a rebalance only rejoined members count, so a lowered limit excludes the last ones.
 */
function mayJoin(draft: Draft, group: ClassicGroup, memberId: string): boolean {
  const { maxSize } = draft.shard.settings;
  const member = group.members.get(memberId);
  switch (group.state) {
    case "Empty":
    case "Dead":
      return true;
    case "PreparingRebalance":
      return (member !== undefined && member.awaitingJoin !== null) || group.awaitingJoinCount < maxSize;
    case "CompletingRebalance":
    case "Stable":
      return member !== undefined || group.members.size < maxSize;
  }
}

function joinAsNewMember(draft: Draft, group: ClassicGroup, join: Join): void {
  const { token, request, client } = join;
  if (!group.supports(request.protocolType, join.protocols))
    return draft.respond(token, joinError("INCONSISTENT_GROUP_PROTOCOL", ""));
  const newMemberId = draft.shard.newMemberId(group, request.groupInstanceId ?? client.clientId);
  if (request.groupInstanceId !== null) {
    const oldMemberId = group.staticMembers.get(request.groupInstanceId);
    const old = oldMemberId === undefined ? undefined : group.members.get(oldMemberId);
    if (old) replaceStaticMember(draft, group, old, newMemberId, join);
    else addMember(draft, group, newMemberId, join);
  } else if (client.apiVersion >= 4) {
    if (group.pendingJoins.size >= PENDING_JOINS_MAX)
      return draft.respond(token, joinError("COORDINATOR_NOT_AVAILABLE", ""));
    group.pendingJoins.set(newMemberId, true);
    draft.scheduleSession(group, newMemberId, request.sessionTimeoutMs);
    draft.respond(token, joinError("MEMBER_ID_REQUIRED", newMemberId));
  } else addMember(draft, group, newMemberId, join);
}

function rejoin(draft: Draft, group: ClassicGroup, join: Join): void {
  const { token, request } = join;
  const { memberId, groupInstanceId } = request;
  if (!group.supports(request.protocolType, join.protocols))
    return draft.respond(token, joinError("INCONSISTENT_GROUP_PROTOCOL", memberId));
  // Only dynamic members have pending ids. A static member that sends one is rejected below.
  if (group.pendingJoins.has(memberId) && groupInstanceId === null) return addMember(draft, group, memberId, join);
  const error = group.checkMember(memberId, groupInstanceId);
  if (error) return draft.respond(token, joinError(error, memberId));
  const member = group.members.get(memberId)!;
  const isUnchanged = hasSameProtocols(member, join.protocols);
  switch (group.state) {
    case "CompletingRebalance":
      // The member may have missed its JoinGroup response.
      if (isUnchanged) return draft.respond(token, joinResponse(group, member));
      break;
    case "Stable":
      // A rejoining leader always triggers a rebalance, because it may have seen a change such as new partitions.
      if (isUnchanged && group.leaderId !== memberId)
        return draft.respond(token, { ...joinResponse(group, member), members: [] });
      break;
    case "PreparingRebalance":
      break;
    default:
      return draft.respond(token, joinError("UNKNOWN_MEMBER_ID", memberId));
  }
  updateMember(draft, member, join);
  const role = group.leaderId === memberId ? "leader" : "member";
  rebalanceOrComplete(draft, group, `${role} ${memberId} rejoined; client reason: ${join.reason}`);
}

function addMember(draft: Draft, group: ClassicGroup, memberId: string, join: Join): void {
  const { request, client, token, protocols, rebalanceTimeoutMs, reason } = join;
  const { groupInstanceId, sessionTimeoutMs, protocolType } = request;
  if (group.state === "PreparingRebalance" && group.previousState === "Empty") group.newMemberAdded = true;
  group.add({
    memberId,
    groupInstanceId,
    clientId: client.clientId,
    clientHost: client.clientHost,
    protocolType,
    rebalanceTimeoutMs,
    sessionTimeoutMs,
    protocols,
    assignment: NO_ASSIGNMENT,
    awaitingJoin: token,
    awaitingSync: null,
    isNew: true,
  });
  draft.emit({
    type: "memberJoined",
    groupId: group.groupId,
    memberId,
    groupInstanceId,
    clientId: client.clientId,
    clientHost: client.clientHost,
    reason,
  });
  // A new member sends no heartbeats before its response, so only this timeout detects that it has failed.
  draft.scheduleSession(group, memberId, draft.shard.settings.newMemberJoinTimeoutMs);
  rebalanceOrComplete(draft, group, `new member ${memberId}; client reason: ${reason}`);
}

function updateMember(draft: Draft, member: ClassicMember, join: Join): void {
  member.protocols = join.protocols;
  member.rebalanceTimeoutMs = join.rebalanceTimeoutMs;
  member.sessionTimeoutMs = join.request.sessionTimeoutMs;
  // Complete the member's earlier JoinGroup request, if one is still parked.
  respondToJoin(draft, member, joinError("REBALANCE_IN_PROGRESS", member.memberId));
  member.awaitingJoin = join.token;
}

/**
 * Handles a restarted static member. It gets a new member id and retains its assignment, if possible without a
 * rebalance.
 */
function replaceStaticMember(
  draft: Draft,
  group: ClassicGroup,
  old: ClassicMember,
  newMemberId: string,
  join: Join,
): void {
  const { writeError } = draft.context;
  if (group.state === "Stable" && writeError !== null)
    return draft.respond(join.token, joinError(coordinatorErrorOf(writeError), ""));
  const leaderBefore = group.leaderId;
  // A request that is parked under the old id comes from another process with the same instance id.
  respondToJoin(draft, old, joinError("FENCED_INSTANCE_ID", old.memberId));
  failSync(draft, old, "FENCED_INSTANCE_ID");
  draft.memberLeft(group, old, "replaced by a new member with the same group.instance.id");
  const member = group.replaceStaticMember(old, newMemberId);
  updateMember(draft, member, join);
  draft.scheduleSession(group, newMemberId, member.sessionTimeoutMs);
  const { groupId } = group;
  const { groupInstanceId, clientId, clientHost } = member;
  draft.emit({
    type: "memberJoined",
    groupId,
    memberId: newMemberId,
    groupInstanceId,
    clientId,
    clientHost,
    reason: join.reason,
  });
  const reason = `static member ${groupInstanceId} rejoined; client reason: ${join.reason}`;
  switch (group.state) {
    case "Stable":
      if (group.protocolName !== group.selectProtocol()) return rebalanceOrComplete(draft, group, reason);
      if (group.leaderId === newMemberId) {
        if (hasUnassignedPartitions(draft, group)) return rebalanceOrComplete(draft, group, reason);
        group.hasLeaderSkippedAssignment = true;
      }
      return keepGeneration(draft, group, member, leaderBefore, join);
    case "CompletingRebalance":
      // The leader may be computing an assignment for the old id.
      return prepareRebalance(draft, group, reason);
    default:
      return completeJoinIfAll(draft, group);
  }
}

function keepGeneration(
  draft: Draft,
  group: ClassicGroup,
  member: ClassicMember,
  leaderBefore: string | null,
  join: Join,
): void {
  const assignment = new Map([...group.members.values()].map(({ memberId, assignment: bytes }) => [memberId, bytes]));
  const { memberId } = member;
  draft.write([generationRecord(group, assignment)], (later, error) => {
    if (member.awaitingJoin !== join.token) return;
    if (error) return respondToJoin(later, member, joinError(coordinatorErrorOf(error), ""));
    if (group.state !== "Stable") return;
    const known = joinResponse(group, member);
    const isLeader = group.leaderId === memberId;
    // A restarted leader must not assign again. Since v9 it gets `skipAssignment` (KIP-814). Older clients get the old
    // leader id, so that they act as followers.
    if (join.client.apiVersion >= 9)
      respondToJoin(later, member, { ...known, members: isLeader ? membersOf(group) : [], skipAssignment: isLeader });
    else respondToJoin(later, member, { ...known, members: [], leader: leaderBefore ?? "" });
  });
}

/** Writes an empty record for a new group, so that the group exists in the log before its first generation. */
function writeNewGroup(draft: Draft, group: ClassicGroup): void {
  const value: GroupMetadataValue = {
    protocolType: "",
    generation: 0,
    protocol: null,
    leader: null,
    currentStateTimestamp: group.stateSinceMs ?? -1,
    members: [],
  };
  draft.write([groupMetadataRecord(group.groupId, value)], (later, error) => {
    // After a timeout the record is still in the log.
    if (!error || error === "REQUEST_TIMED_OUT") {
      group.isVisible = true;
      later.shard.touch(group.groupId);
      return;
    }
    if (group.generation > 0) return;
    for (const member of group.members.values()) respondToJoin(later, member, joinError(coordinatorErrorOf(error), ""));
    later.dropGroup(group);
  });
}
