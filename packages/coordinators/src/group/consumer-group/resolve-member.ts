/** Identifies the member that sent a heartbeat and validates its epoch, before any record is written. */
import type { Rejection } from "@vitrine/core";
import type { ConsumerGroupHeartbeatRequest } from "@vitrine/protocol/types";
import type { Draft } from "../shard.ts";
import { ConsumerGroup } from "./consumer-group.ts";
import { STATIC_LEAVE_EPOCH, classicMetadata, newConsumerMember, type ConsumerMember } from "./consumer-member.ts";
import { planUpgrade, upgrade } from "./migration.ts";
import { ownsAll } from "./partitions.ts";
import { append } from "./rebalance.ts";
import { memberRecord, memberTombstones, currentAssignmentRecord, targetRecord } from "./records.ts";
import { isRejection, rejection } from "./rejection.ts";
import { cancelTimeouts } from "./timeouts.ts";

export interface ResolvedMember {
  /** The group, or a preview of it if it has yet to be created or upgraded. */
  readonly group: ConsumerGroup;
  /** The member before this request; a blank one if it is new. */
  readonly member: ConsumerMember;
  /** Writes the preparatory records, which upgrade a classic group or replace a static member's id. */
  readonly begin: () => ConsumerGroup;
}

export function resolveMember(draft: Draft, request: ConsumerGroupHeartbeatRequest): ResolvedMember | Rejection {
  const { groupId, memberId, instanceId, memberEpoch } = request;
  const found = findGroup(draft, groupId, memberEpoch === 0);
  if (isRejection(found)) return found;
  const { group } = found;
  const holder = group.staticMember(instanceId);
  const { consumerMaxSize } = draft.shard.settings;
  if (memberEpoch === 0 && !holder && !group.members.has(memberId) && group.members.size >= consumerMaxSize)
    return rejection(
      "GROUP_MAX_SIZE_REACHED",
      `The consumer group has reached its maximum capacity of ${consumerMaxSize} members.`,
    );
  if (memberEpoch === 0 && holder && holder.memberId !== memberId) {
    // With the consumer protocol, the previous owner of an instance id must leave before it can be replaced.
    if (holder.epoch !== STATIC_LEAVE_EPOCH && classicMetadata(holder) === null)
      return rejection(
        "UNRELEASED_INSTANCE_ID",
        `Static member ${memberId} with instance id ${instanceId} cannot join the group because the instance id is owned by ${holder.memberId} member.`,
      );
    const member: ConsumerMember = { ...holder, memberId, epoch: 0, previousEpoch: 0 };
    return { group, member, begin: () => replaceMember(draft, found.begin(), holder, member) };
  }
  const member = instanceId === null ? group.members.get(memberId) : holder;
  if (!member) {
    if (memberEpoch === 0) return { group, member: newConsumerMember(memberId), begin: found.begin };
    return rejection("UNKNOWN_MEMBER_ID", `Member ${memberId} is not a member of group ${groupId}.`);
  }
  if (member.memberId !== memberId)
    return rejection(
      "FENCED_INSTANCE_ID",
      `Static member ${memberId} with instance id ${instanceId} was fenced by member ${member.memberId}.`,
    );
  return checkEpoch(member, request) ?? { group, member, begin: found.begin };
}

interface Found {
  readonly group: ConsumerGroup;
  readonly begin: () => ConsumerGroup;
}

function findGroup(draft: Draft, groupId: string, isJoining: boolean): Found | Rejection {
  const group = draft.shard.durable.consumers.get(groupId);
  if (group) return { group, begin: () => group };
  if (draft.shard.durable.shares.get(groupId))
    return rejection("GROUP_ID_NOT_FOUND", `Group ${groupId} is not a consumer group.`);
  const classic = draft.shard.groups.get(groupId);
  if (!isJoining)
    return rejection(
      "GROUP_ID_NOT_FOUND",
      classic ? `Group ${groupId} is not a consumer group.` : `Consumer group ${groupId} not found.`,
    );
  if (!classic) {
    const fresh = new ConsumerGroup(groupId);
    return { group: fresh, begin: () => fresh };
  }
  const plan = planUpgrade(draft, classic);
  return isRejection(plan) ? plan : { group: plan.group, begin: () => upgrade(draft, classic, plan) };
}

/**
 * Accepts epoch 0 (a rejoin) and the current epoch. It also accepts the previous epoch if the member may have missed
 * the last response.
 */
function checkEpoch(
  member: ConsumerMember,
  { memberEpoch, topicPartitions }: ConsumerGroupHeartbeatRequest,
): Rejection | null {
  if (memberEpoch === 0 || memberEpoch === member.epoch) return null;
  const isBehind = memberEpoch < member.epoch;
  const hasMissedResponse =
    isBehind &&
    memberEpoch === member.previousEpoch &&
    topicPartitions !== null &&
    ownsAll(member.assigned, topicPartitions);
  if (hasMissedResponse) return null;
  return rejection(
    "FENCED_MEMBER_EPOCH",
    `The consumer group member has a ${isBehind ? "smaller" : "greater"} member epoch (${memberEpoch}) than the one known by the group coordinator (${member.epoch}). The member must abandon all its partitions and rejoin.`,
  );
}

/** Transfers a restarted static member's metadata and assignments to its new member id. */
export function replaceMember(
  draft: Draft,
  group: ConsumerGroup,
  old: ConsumerMember,
  member: ConsumerMember,
): ConsumerGroup {
  const { groupId } = group;
  const target = group.targetOf(old.memberId);
  cancelTimeouts(draft, groupId, old.memberId);
  append(draft, groupId, [
    ...memberTombstones(groupId, old.memberId),
    memberRecord(groupId, member),
    targetRecord(groupId, member.memberId, target),
    currentAssignmentRecord(groupId, member),
  ]);
  return group;
}
