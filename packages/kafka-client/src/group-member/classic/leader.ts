/** The group leader's work: decodes all subscriptions, computes the assignment and detects later topic changes. */
import type { JoinGroupResponse, SyncGroupRequest } from "@vitrine/protocol/types";
import type { AssignorMember, PartitionRacks } from "../assignors/assignor.ts";
import { assignBy } from "../assignors/by-name.ts";
import type { CustomAssignor } from "../assignors/custom.ts";
import { readCustomSubscription, readSubscription, writeAssignment } from "../consumer-protocol.ts";
import type { MemberContext } from "../member-types.ts";

export interface LeaderPlan {
  readonly assignments: SyncGroupRequest["assignments"];
  /** Whether a topic's partition count has changed since the assignment was computed. */
  isStale(partitionsOf: (topic: string) => number): boolean;
}

/** Uses the assignor that the coordinator chose. A member whose subscription cannot be decoded gets no partitions. */
export function assignAsLeader(
  joined: JoinGroupResponse,
  { partitionsOf, racksOf }: Pick<MemberContext, "partitionsOf" | "racksOf">,
): LeaderPlan {
  const members = joined.members.map((member): AssignorMember => {
    const subscription = readSubscription(member.metadata);
    return {
      memberId: member.memberId,
      instanceId: member.groupInstanceId,
      topics: subscription?.topics ?? [],
      owned: subscription?.owned ?? [],
      generation: subscription?.generation ?? -1,
      rack: subscription?.rack ?? null,
    };
  });
  const topics = new Set(members.flatMap((member) => member.topics));
  const counts = new Map([...topics].map((topic) => [topic, partitionsOf(topic)]));
  const racks: PartitionRacks = new Map(racksOf ? [...topics].map((topic) => [topic, racksOf(topic)]) : []);
  const assigned = assignBy(joined.protocolName ?? "")(members, counts, racks);
  return {
    assignments: members.map(({ memberId }) => ({
      memberId,
      assignment: writeAssignment(assigned.get(memberId) ?? []),
    })),
    isStale: (now) => [...counts].some(([topic, count]) => now(topic) !== count),
  };
}

/** The application watches the topics itself, so the plan never becomes stale (GM25). */
export function assignWithCustom(joined: JoinGroupResponse, assignor: CustomAssignor): LeaderPlan | null {
  if (joined.skipAssignment) return null;
  const members = joined.members.map(({ memberId, groupInstanceId, metadata }) => ({
    memberId,
    instanceId: groupInstanceId,
    ...(readCustomSubscription(metadata) ?? { topics: [], owned: [], generation: -1, userData: null }),
  }));
  const assignments = Array.from(assignor.assign(members), ([memberId, { partitions, userData }]) => ({
    memberId,
    assignment: writeAssignment(partitions, userData),
  }));
  return { assignments, isStale: () => false };
}
