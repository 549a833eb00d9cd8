/** DescribeGroups and ListGroups. */
import { errorCode } from "@vitrine/core";
import {
  newDescribeGroupsResponseDescribedGroup as newDescribed,
  type DescribeGroupsResponseDescribedGroup,
  type ListGroupsResponseListedGroup,
} from "@vitrine/protocol/types";
import type { ClassicGroup } from "../classic-group.ts";
import { metadataFor, NO_ASSIGNMENT } from "../classic-member.ts";
import type { Command } from "../coordinator-types.ts";
import type { Draft } from "../shard.ts";

export function describeGroups(draft: Draft, { token, groupIds, client }: Command<"describeGroups">): void {
  const described = groupIds.map((groupId) => {
    const group = draft.shard.visibleGroup(groupId);
    if (group) return describe(group);
    const { consumers, shares } = draft.shard.durable;
    const isOtherType = (consumers.get(groupId) ?? shares.get(groupId))?.isVisible === true;
    return describeMissing(groupId, client.apiVersion, isOtherType ? "is not a classic group" : "not found");
  });
  draft.respond(token, described);
}

/** Before version 6, a missing or non-classic group is reported as "Dead" without an error (KIP-1043). */
function describeMissing(groupId: string, apiVersion: number, reason: string): DescribeGroupsResponseDescribedGroup {
  const groupState = "Dead";
  if (apiVersion < 6) return newDescribed({ groupId, groupState });
  const errorMessage = `Group ${groupId} ${reason}.`;
  return newDescribed({ groupId, groupState, errorCode: errorCode("GROUP_ID_NOT_FOUND"), errorMessage });
}

/** The protocol and the members' subscriptions are returned only for a stable group, in which they are settled. */
function describe(group: ClassicGroup): DescribeGroupsResponseDescribedGroup {
  const isStable = group.state === "Stable";
  return newDescribed({
    groupId: group.groupId,
    groupState: group.state,
    protocolType: group.protocolType ?? "",
    protocolData: isStable ? (group.protocolName ?? "") : "",
    members: [...group.members.values()].map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      memberMetadata: isStable ? metadataFor(member, group.protocolName) : NO_ASSIGNMENT,
      memberAssignment: member.assignment,
    })),
  });
}

/** Kafka's group type names. */
const CLASSIC = "classic";
const CONSUMER = "consumer";
const SHARE = "share";

/** Filters are case-insensitive, and state filters are trimmed. An empty filter matches every group. */
export function listGroups(draft: Draft, { token, statesFilter, typesFilter }: Command<"listGroups">): void {
  const states = new Set(statesFilter.map((state) => state.trim().toLowerCase()));
  const types = new Set(typesFilter.map((type) => type.toLowerCase()));
  const { groups, deleting } = draft.shard;
  const listed: ListGroupsResponseListedGroup[] = [];
  for (const groupId of types.size > 0 && !types.has(CLASSIC) ? [] : new Set([...groups.keys(), ...deleting.keys()])) {
    const group = draft.shard.visibleGroup(groupId);
    if (!group) continue;
    if (states.size > 0 && !states.has(group.state.toLowerCase())) continue;
    const { protocolType, state: groupState } = group;
    listed.push({ groupId, protocolType: protocolType ?? "", groupState, groupType: CLASSIC });
  }
  const { consumers, shares } = draft.shard.durable;
  for (const [groupType, ofType] of [
    [CONSUMER, consumers],
    [SHARE, shares],
  ] as const) {
    if (types.size > 0 && !types.has(groupType)) continue;
    for (const { groupId, state: groupState, isVisible } of ofType.values())
      if (isVisible && (states.size === 0 || states.has(groupState.toLowerCase())))
        listed.push({ groupId, protocolType: groupType, groupState, groupType });
  }
  draft.respond(token, listed);
}
