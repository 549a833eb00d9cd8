/** Kafka's `sticky` (KIP-54) and `cooperative-sticky` (KIP-429) assignors: the best balance with the fewest moves. */
import {
  type Assignment,
  type Assignor,
  type AssignorMember,
  partitionId,
  type PartitionCounts,
  subscribedTopics,
} from "./assignor.ts";
import { previousOwners, type PreviousOwners } from "./previous-owners.ts";
import { assignMixed } from "./sticky-mixed.ts";
import { assignUniformly } from "./sticky-uniform.ts";

export const assignSticky: Assignor = (members, counts) => assign(members, counts, ownersOf(members, counts));

/**
 * Like `sticky`, but a partition that changes owner stays unassigned in this round. Its owner revokes it and rejoins,
 * and the next round assigns it. Members therefore never stop reading the partitions that they keep.
 */
export const assignCooperativeSticky: Assignor = (members, counts) => {
  const previous = ownersOf(members, counts);
  const ideal = assign(members, counts, previous);
  const ownedBy = new Map<string, Set<string>>();
  for (const member of members) {
    for (const at of member.owned) {
      const id = partitionId(at);
      const owners = ownedBy.get(id) ?? new Set();
      ownedBy.set(id, owners.add(member.memberId));
    }
  }
  return new Map(
    Array.from(ideal, ([memberId, partitions]) => [
      memberId,
      partitions.filter((at) => !changesOwner(ownedBy.get(partitionId(at)), memberId)),
    ]),
  );
};

function changesOwner(owners: ReadonlySet<string> | undefined, memberId: string): boolean {
  return owners !== undefined && (owners.size > 1 || !owners.has(memberId));
}

/** A member can keep only existing partitions of topics that it still subscribes to. */
function ownersOf(members: readonly AssignorMember[], counts: PartitionCounts): PreviousOwners {
  const topics = new Set(subscribedTopics(members, counts));
  return previousOwners(members, new Map([...counts].filter(([topic]) => topics.has(topic))));
}

function assign(members: readonly AssignorMember[], counts: PartitionCounts, previous: PreviousOwners): Assignment {
  if (members.length === 0) return new Map();
  return haveSameTopics(members) ? assignUniformly(members, counts, previous) : assignMixed(members, counts, previous);
}

function haveSameTopics(members: readonly AssignorMember[]): boolean {
  const first = new Set(members[0]!.topics);
  return members.every(({ topics }) => {
    const mine = new Set(topics);
    return mine.size === first.size && [...mine].every((topic) => first.has(topic));
  });
}
