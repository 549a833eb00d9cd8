/**
 * Kafka's `range` assignor. For each topic, the sorted subscribers get consecutive partitions, and the first ones get
 * one more if the count does not divide evenly. Topics with the same partition count and subscribers are therefore
 * co-partitioned.
 *
 * Rack awareness (KIP-881) applies when members and replicas share racks and some partition lacks a replica in one of
 * them. Members then first get partitions with a replica in their rack, up to their quota. Co-partitioning is
 * preserved: a member gets a partition number in all of those topics or in none. The remaining partitions are assigned
 * as without racks.
 */
import { compareText, type TopicPartition } from "@vitrine/core";
import {
  type AssignorMember,
  type Assignor,
  compareMembers,
  type PartitionCounts,
  type PartitionRacks,
  subscribedTopics,
} from "./assignor.ts";

export const assignRange: Assignor = (
  members: readonly AssignorMember[],
  counts: PartitionCounts,
  racks: PartitionRacks = new Map(),
) => {
  const assignment = new Map<string, TopicPartition[]>(members.map((member) => [member.memberId, []]));
  const ordered = members.toSorted(compareMembers);
  const shares = subscribedTopics(members, counts).map((topic) => {
    const subscribers = ordered.filter((member) => member.topics.includes(topic));
    return new TopicShare(topic, { subscribers, count: counts.get(topic)!, racks: racks.get(topic) ?? [], assignment });
  });
  if (shares.some((share) => share.isRackAware)) assignByRacks(shares);
  for (const share of shares) share.giveRanges(() => true);
  for (const partitions of assignment.values())
    partitions.sort((a, b) => compareText(a.topic, b.topic) || a.partition - b.partition);
  return assignment;
};

/** Assigns co-partitioned topics together, and the others individually. */
function assignByRacks(shares: readonly TopicShare[]): void {
  const copartitioned = Map.groupBy(shares, (share) => share.partitioning);
  for (const group of copartitioned.values()) {
    if (group.length > 1) assignCopartitioned(group);
    else if (group[0]!.isRackAware)
      group[0]!.giveRanges((member, partition) => group[0]!.matchesRack(member, partition));
  }
}

function assignCopartitioned(shares: readonly TopicShare[]): void {
  const { subscribers, rackedCount } = shares[0]!;
  const remaining = new Set(subscribers);
  for (let partition = 0; partition < rackedCount && remaining.size > 0; partition++) {
    const found = remaining
      .values()
      .find((member) =>
        shares.every((share) => share.matchesRack(member, partition) && share.remainingQuota(member) > 0),
      );
    if (found === undefined) continue;
    for (const share of shares) share.give(found, [partition]);
    if (shares.every((share) => share.remainingQuota(found) === 0)) remaining.delete(found);
  }
}

interface TopicParts {
  readonly subscribers: readonly AssignorMember[];
  readonly count: number;
  /** By partition. */
  readonly racks: readonly (readonly string[])[];
  readonly assignment: ReadonlyMap<string, TopicPartition[]>;
}

/** The state of one topic during the assignment. */
class TopicShare {
  readonly topic: string;
  readonly subscribers: readonly AssignorMember[];
  /** Whether racks affect this topic's assignment. */
  readonly isRackAware: boolean;
  /** The partition count; 0 if no subscriber has a rack. */
  readonly rackedCount: number;
  /** Equal for co-partitioned topics. */
  readonly partitioning: string;
  readonly #racks: readonly (readonly string[])[];
  readonly #assignment: TopicParts["assignment"];
  readonly #each: number;
  readonly #given = new Map<AssignorMember, number>();
  readonly #left: Set<number>;
  #withOneMore: number;

  constructor(topic: string, { subscribers, count, racks, assignment }: TopicParts) {
    this.topic = topic;
    this.subscribers = subscribers;
    this.#racks = racks;
    this.#assignment = assignment;
    this.#each = Math.floor(count / subscribers.length);
    this.#withOneMore = count % subscribers.length;
    this.#left = new Set(Array.from({ length: count }, (_, partition) => partition));
    const ofSubscribers = new Set(subscribers.flatMap((member) => (hasRack(member) ? [member.rack] : [])));
    const ofReplicas = new Set(racks.flat());
    this.rackedCount = ofSubscribers.size > 0 ? count : 0;
    this.partitioning = JSON.stringify([subscribers.map((member) => member.memberId), this.rackedCount]);
    this.isRackAware =
      !ofSubscribers.isDisjointFrom(ofReplicas) && !racks.every((each) => new Set(each).size === ofReplicas.size);
  }

  matchesRack(member: AssignorMember, partition: number): boolean {
    return !hasRack(member) || this.#racks[partition]?.includes(member.rack) === true;
  }

  remainingQuota(member: AssignorMember): number {
    return Math.max(0, this.#each + (this.#withOneMore > 0 ? 1 : 0) - (this.#given.get(member) ?? 0));
  }

  /** Gives each subscriber in order the unassigned partitions that it is eligible for, up to its quota. */
  giveRanges(mayGive: (member: AssignorMember, partition: number) => boolean): void {
    for (const member of this.subscribers) {
      if (this.#left.size === 0) return;
      const fit = [...this.#left]
        .filter((partition) => mayGive(member, partition))
        .slice(0, this.remainingQuota(member));
      if (fit.length > 0) this.give(member, fit);
    }
  }

  give(member: AssignorMember, partitions: readonly number[]): void {
    const given = (this.#given.get(member) ?? 0) + partitions.length;
    this.#given.set(member, given);
    if (given > this.#each) this.#withOneMore--;
    for (const partition of partitions) {
      this.#left.delete(partition);
      this.#assignment.get(member.memberId)!.push({ topic: this.topic, partition });
    }
  }
}

function hasRack(member: AssignorMember): member is AssignorMember & { readonly rack: string } {
  return member.rack !== undefined && member.rack !== null && member.rack !== "";
}
