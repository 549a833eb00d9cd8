/**
 * The default assignor, `uniform` (`UniformAssignor.java`). If all members have the same subscription, their partition
 * counts differ by at most one. Members keep their partitions where possible. A newly assigned partition goes to a
 * member in a replica's rack, if the balance allows it. Kafka's assignor did that before 4.0, and has ignored racks
 * since.
 */
import type { PartitionIndex, Uuid } from "@vitrine/core";
import type { TopicPartitions } from "../consumer-group/partitions.ts";
import { addPartition, type AssignorInput, type MutableAssignment } from "./assignor.ts";
import { assignMixed } from "./uniform-mixed.ts";

export function assignUniformly(input: AssignorInput): ReadonlyMap<string, TopicPartitions> {
  return input.isHomogeneous ? assignHomogeneous(input) : assignMixed(input);
}

/** For members with identical subscriptions (`UniformHomogeneousAssignmentBuilder.java`). */
function assignHomogeneous({ members, partitionCounts, racksOf }: AssignorInput): ReadonlyMap<string, TopicPartitions> {
  const topicIds = members[0]?.topicIds ?? new Set<Uuid>();
  let total = 0;
  for (const topicId of topicIds) total += partitionCounts.get(topicId) ?? 0;
  const least = members.length === 0 ? 0 : Math.floor(total / members.length);
  let extraPartitions = members.length === 0 ? 0 : total % members.length;
  const assigned = new Map<string, MutableAssignment>();
  const unfilled: Unfilled[] = [];
  const retained = new Map<Uuid, Set<PartitionIndex>>();
  for (const [index, member] of members.entries()) {
    let room = least + (extraPartitions > 0 ? 1 : 0);
    let isLarger = extraPartitions > 0;
    const into: MutableAssignment = new Map();
    for (const [topicId, partitions] of member.before) {
      if (!topicIds.has(topicId)) continue;
      for (const partition of partitions) {
        if (room === 0) break;
        if (partition >= (partitionCounts.get(topicId) ?? 0) || retained.get(topicId)?.has(partition)) continue;
        addPartition(into, topicId, partition);
        addPartition(retained, topicId, partition);
        room -= 1;
      }
    }
    // A member below its quota leaves the extra partition to a later member, which may already own one more. That
    // requires enough remaining members to take all extra partitions.
    if (room > 0 && isLarger && members.length - index > extraPartitions) {
      room -= 1;
      isLarger = false;
    }
    if (isLarger) extraPartitions -= 1;
    if (room > 0) unfilled.push({ into, rackId: member.rackId, room });
    assigned.set(member.memberId, into);
  }
  const free = [...topicIds].flatMap((topicId) =>
    Array.from({ length: partitionCounts.get(topicId) ?? 0 }, (_, partition) => ({ topicId, partition })).filter(
      ({ partition }) => !retained.get(topicId)?.has(partition),
    ),
  );
  fill(unfilled, assignByRack(unfilled, free, racksOf));
  return assigned;
}

interface Unfilled {
  readonly into: MutableAssignment;
  readonly rackId: string | null;
  room: number;
}

interface FreePartition {
  readonly topicId: Uuid;
  readonly partition: PartitionIndex;
}

/** Assigns partitions to members in a replica's rack, and returns the partitions that remain. */
function assignByRack(
  unfilled: readonly Unfilled[],
  free: readonly FreePartition[],
  racksOf: AssignorInput["racksOf"],
): readonly FreePartition[] {
  const byRack = new Map<string, Unfilled[]>();
  for (const member of unfilled) {
    if (member.rackId === null) continue;
    const inRack = byRack.get(member.rackId);
    if (inRack) inRack.push(member);
    else byRack.set(member.rackId, [member]);
  }
  if (byRack.size === 0) return free;
  return free.filter((each) => {
    for (const rack of racksOf(each.topicId, each.partition)) {
      const inRack = byRack.get(rack);
      const member = inRack?.at(-1);
      if (!member) continue;
      assignTo(member, each);
      if (member.room === 0) inRack!.pop();
      return false;
    }
    return true;
  });
}

function fill(unfilled: readonly Unfilled[], free: readonly FreePartition[]): void {
  let at = 0;
  for (const each of free) {
    while (unfilled[at]?.room === 0) at += 1;
    const member = unfilled[at];
    if (!member) return;
    assignTo(member, each);
  }
}

function assignTo(member: Unfilled, { topicId, partition }: FreePartition): void {
  addPartition(member.into, topicId, partition);
  member.room -= 1;
}
