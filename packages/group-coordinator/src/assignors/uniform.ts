/**
 * The default assignor, `uniform` (`UniformAssignor.java`). Partition counts differ by at most one between members, and
 * members keep their partitions where possible. A newly assigned partition goes to a member in a replica's rack, if one
 * has capacity. Kafka's assignor did that before 4.0, and has ignored racks since.
 */
import type { PartitionIndex, Uuid } from "@vitrine/core";
import type { TopicPartitions } from "../consumer-group/partitions.ts";
import { give, type AssignorInput, type Building } from "./assignor.ts";
import { assignMixed } from "./uniform-mixed.ts";

export function assignUniformly(input: AssignorInput): ReadonlyMap<string, TopicPartitions> {
  return input.isHomogeneous ? assignAlike(input) : assignMixed(input);
}

/** For members with identical subscriptions (`UniformHomogeneousAssignmentBuilder.java`). */
function assignAlike({ members, partitionCounts, racksOf }: AssignorInput): ReadonlyMap<string, TopicPartitions> {
  const topicIds = members[0]?.topicIds ?? new Set<Uuid>();
  let total = 0;
  for (const topicId of topicIds) total += partitionCounts.get(topicId) ?? 0;
  const least = members.length === 0 ? 0 : Math.floor(total / members.length);
  let oneMore = members.length === 0 ? 0 : total % members.length;
  const assigned = new Map<string, Building>();
  const unfilled: Unfilled[] = [];
  const kept = new Map<Uuid, Set<PartitionIndex>>();
  for (const [index, member] of members.entries()) {
    let room = least + (oneMore > 0 ? 1 : 0);
    let isLarger = oneMore > 0;
    const into: Building = new Map();
    for (const [topicId, partitions] of member.before) {
      if (!topicIds.has(topicId)) continue;
      for (const partition of partitions) {
        if (room === 0) break;
        if (partition >= (partitionCounts.get(topicId) ?? 0) || kept.get(topicId)?.has(partition)) continue;
        give(into, topicId, partition);
        give(kept, topicId, partition);
        room -= 1;
      }
    }
    // A member below its quota leaves the extra partition to a later member, which may already own one more. That
    // requires enough remaining members to take all extra partitions.
    if (room > 0 && isLarger && members.length - index > oneMore) {
      room -= 1;
      isLarger = false;
    }
    if (isLarger) oneMore -= 1;
    if (room > 0) unfilled.push({ into, rackId: member.rackId, room });
    assigned.set(member.memberId, into);
  }
  const free = [...topicIds].flatMap((topicId) =>
    Array.from({ length: partitionCounts.get(topicId) ?? 0 }, (_, partition) => ({ topicId, partition })).filter(
      ({ partition }) => !kept.get(topicId)?.has(partition),
    ),
  );
  fill(unfilled, giveInRacks(unfilled, free, racksOf));
  return assigned;
}

interface Unfilled {
  readonly into: Building;
  readonly rackId: string | null;
  room: number;
}

interface FreePartition {
  readonly topicId: Uuid;
  readonly partition: PartitionIndex;
}

/** Assigns partitions to members in a replica's rack, and returns the partitions that remain. */
function giveInRacks(
  unfilled: readonly Unfilled[],
  free: readonly FreePartition[],
  racksOf: AssignorInput["racksOf"],
): readonly FreePartition[] {
  const byRack = new Map<string, Unfilled[]>();
  for (const member of unfilled) {
    if (member.rackId === null) continue;
    const there = byRack.get(member.rackId);
    if (there) there.push(member);
    else byRack.set(member.rackId, [member]);
  }
  if (byRack.size === 0) return free;
  return free.filter((each) => {
    for (const rack of racksOf(each.topicId, each.partition)) {
      const there = byRack.get(rack);
      const member = there?.at(-1);
      if (!member) continue;
      take(member, each);
      if (member.room === 0) there!.pop();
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
    take(member, each);
  }
}

function take(member: Unfilled, { topicId, partition }: FreePartition): void {
  give(member.into, topicId, partition);
  member.room -= 1;
}
