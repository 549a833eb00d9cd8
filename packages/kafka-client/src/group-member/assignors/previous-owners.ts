/** Determines each partition's previous owner from the members' claims, as the basis for sticky assignment. */
import type { TopicPartition } from "@vitrine/core";
import { type AssignorMember, partitionId, type PartitionCounts } from "./assignor.ts";

export interface PreviousOwners {
  /** The partitions that each member may keep. Every member has an entry. */
  readonly owned: ReadonlyMap<string, readonly TopicPartition[]>;
  /** Each partition's owner in an earlier generation, if that is not its current owner. */
  readonly earlier: ReadonlyMap<string, string>;
}

/** Of two claims to a partition, the newer generation's wins. If the generations are equal, neither does. */
export function previousOwners(members: readonly AssignorMember[], counts: PartitionCounts): PreviousOwners {
  const owned = new Map<string, TopicPartition[]>(members.map((member) => [member.memberId, []]));
  const owners = new Map<string, AssignorMember>();
  const newest = Math.max(-1, ...members.map((member) => member.generation));
  for (const member of members) {
    for (const at of member.owned) {
      if (!exists(at, counts)) continue;
      const id = partitionId(at);
      const other = owners.get(id);
      if (other !== undefined && other.generation > member.generation) continue;
      if (other !== undefined) drop(owned.get(other.memberId)!, id);
      owners.set(id, member);
      if (other?.generation !== member.generation) owned.get(member.memberId)!.push(at);
    }
  }
  const earlier = new Map<string, string>();
  const generations = new Map<string, number>();
  for (const member of members) {
    if (member.generation >= newest) continue;
    for (const at of member.owned) {
      // A partition cannot return to a member that is no longer eligible for it.
      if (!member.topics.includes(at.topic)) continue;
      const id = partitionId(at);
      if ((generations.get(id) ?? -2) >= member.generation) continue;
      generations.set(id, member.generation);
      earlier.set(id, member.memberId);
    }
  }
  return { owned, earlier };
}

function exists(at: TopicPartition, counts: PartitionCounts): boolean {
  return at.partition < (counts.get(at.topic) ?? 0);
}

function drop(list: TopicPartition[], id: string): void {
  const index = list.findIndex((at) => partitionId(at) === id);
  if (index >= 0) list.splice(index, 1);
}
