/**
 * Sticky assignment for members with different subscriptions (KIP-54). Members keep their valid partitions, and
 * unassigned ones go to the least loaded members. Partitions then move to members that have at least two fewer,
 * preferably to a previous owner, until no move helps. The moves are reverted if they do not improve the balance.
 */
import { compareText, type TopicPartition } from "@vitrine/core";
import {
  type Assignment,
  type AssignorMember,
  partitionId,
  type PartitionCounts,
  partitionsOf,
  subscribedTopics,
} from "./assignor.ts";
import { PartitionMoves } from "./partition-moves.ts";
import type { PreviousOwners } from "./previous-owners.ts";

export function assignMixed(
  members: readonly AssignorMember[],
  counts: PartitionCounts,
  previous: PreviousOwners,
): Assignment {
  const table = new MixedAssignment(members, counts, previous);
  return table.balance();
}

type Held = Map<string, TopicPartition>;

class MixedAssignment {
  readonly #topicsOf = new Map<string, ReadonlySet<string>>();
  readonly #subscribersOf = new Map<string, readonly string[]>();
  readonly #counts: PartitionCounts;
  readonly #earlier: ReadonlyMap<string, string>;
  /** Partitions with the fewest eligible members come first, because they are the hardest to assign. */
  readonly #partitions: readonly TopicPartition[];
  readonly #fresh: readonly TopicPartition[];
  #held: Map<string, Held>;
  #owner = new Map<string, string>();
  /** The members whose assignment may still change, and those whose assignment is final. */
  #open: string[];
  readonly #fixed = new Map<string, Held>();
  #moves = new PartitionMoves();
  #revoked = false;

  constructor(members: readonly AssignorMember[], counts: PartitionCounts, previous: PreviousOwners) {
    this.#counts = counts;
    this.#earlier = previous.earlier;
    const topics = subscribedTopics(members, counts);
    for (const member of members) {
      this.#topicsOf.set(member.memberId, new Set(member.topics.filter((topic) => topics.includes(topic))));
    }
    for (const topic of topics) {
      const subscribers = members.filter((member) => member.topics.includes(topic)).map((member) => member.memberId);
      this.#subscribersOf.set(topic, subscribers);
    }
    const hardestFirst = topics.toSorted(
      (a, b) => this.#subscribersOf.get(a)!.length - this.#subscribersOf.get(b)!.length || compareText(a, b),
    );
    this.#partitions = partitionsOf(hardestFirst, counts);
    this.#open = members.map((member) => member.memberId);
    this.#held = new Map(this.#open.map((id) => [id, new Map()]));
    for (const id of this.#open) for (const at of previous.owned.get(id)!) this.#keep(id, at);
    this.#fresh = this.#partitions.filter((at) => !this.#owner.has(partitionId(at)));
  }

  balance(): Assignment {
    const initializing = [...this.#held.values()].every((held) => held.size === 0);
    for (const at of this.#fresh) this.#put(at, this.#leastLoaded(at.topic)!);
    const movable = (at: TopicPartition) => this.#subscribersOf.get(at.topic)!.length > 1;
    this.#finalizeMembers();
    const before = { held: copy(this.#held), owner: new Map(this.#owner) };
    // New partitions move first, because they have no owner yet.
    if (!this.#revoked) this.#rearrange(this.#fresh.filter(movable));
    const moved = this.#rearrange(this.#partitions.filter(movable));
    if (!initializing && moved && imbalance(this.#held) >= imbalance(before.held)) {
      this.#held = before.held;
      this.#owner = before.owner;
    }
    const all = new Map([...this.#held, ...this.#fixed]);
    return new Map([...this.#topicsOf.keys()].map((id) => [id, [...all.get(id)!.values()]]));
  }

  #keep(id: string, at: TopicPartition): void {
    if (this.#topicsOf.get(id)!.has(at.topic)) this.#put(at, id);
    else this.#revoked = true;
  }

  #put(at: TopicPartition, id: string): void {
    this.#held.get(id)!.set(partitionId(at), at);
    this.#owner.set(partitionId(at), id);
  }

  /** The topic's least loaded subscriber whose assignment may still change; null if there is none. */
  #leastLoaded(topic: string): string | null {
    let best: string | null = null;
    for (const id of this.#open) {
      if (!this.#topicsOf.get(id)!.has(topic)) continue;
      if (best === null || this.#compareLoad(id, best) < 0) best = id;
    }
    return best;
  }

  #compareLoad(a: string, b: string): number {
    return this.#held.get(a)!.size - this.#held.get(b)!.size || compareText(a, b);
  }

  /** A member's assignment is final if it has all its eligible partitions and no other member is eligible for them. */
  #finalizeMembers(): void {
    for (const id of this.#open) {
      const held = this.#held.get(id)!;
      const most = this.#mostOf(id);
      const shared = [...held.values()].some((at) => this.#subscribersOf.get(at.topic)!.length > 1);
      if (held.size < most || shared) continue;
      this.#open = this.#open.filter((other) => other !== id);
      this.#fixed.set(id, held);
      this.#held.delete(id);
    }
  }

  #mostOf(id: string): number {
    let most = 0;
    for (const topic of this.#topicsOf.get(id)!) most += this.#counts.get(topic)!;
    return most;
  }

  #rearrange(partitions: readonly TopicPartition[]): boolean {
    let movedAny = false;
    for (let moved = true; moved;) {
      moved = false;
      for (const at of partitions) {
        if (this.#isBalanced()) break;
        if (!this.#improve(at)) continue;
        moved = true;
        movedAny = true;
      }
    }
    return movedAny;
  }

  /** Moves a partition if an eligible member has at least two fewer than its owner. */
  #improve(at: TopicPartition): boolean {
    const owner = this.#owner.get(partitionId(at))!;
    const size = (id: string) => this.#held.get(id)?.size ?? Number.POSITIVE_INFINITY;
    const earlier = this.#earlier.get(partitionId(at));
    if (earlier !== undefined && size(owner) > size(earlier) + 1) {
      this.#move(at, owner, earlier);
      return true;
    }
    if (!this.#subscribersOf.get(at.topic)!.some((other) => size(owner) > size(other) + 1)) return false;
    this.#move(at, owner, this.#leastLoaded(at.topic)!);
    return true;
  }

  #move(wanted: TopicPartition, from: string, to: string): void {
    const at = this.#moves.better(wanted, from, to);
    const id = partitionId(at);
    const owner = this.#owner.get(id)!;
    this.#moves.record(at, owner, to);
    this.#held.get(owner)!.delete(id);
    this.#put(at, to);
  }

  #isBalanced(): boolean {
    const byLoad = this.#open.toSorted((a, b) => this.#compareLoad(a, b));
    const [least, most] = [byLoad[0], byLoad.at(-1)];
    if (least === undefined || most === undefined) return true;
    if (this.#held.get(least)!.size >= this.#held.get(most)!.size - 1) return true;
    return byLoad.every((id) => !this.#couldHaveMore(id));
  }

  /** Whether a member with more partitions owns one that this member is eligible for. */
  #couldHaveMore(id: string): boolean {
    const held = this.#held.get(id)!;
    if (held.size === this.#mostOf(id)) return false;
    for (const at of partitionsOf(this.#topicsOf.get(id)!, this.#counts)) {
      const owner = this.#owner.get(partitionId(at));
      const other = owner === undefined || owner === id ? undefined : this.#held.get(owner);
      if (other !== undefined && held.size < other.size) return true;
    }
    return false;
  }
}

/** Sum of the differences between all pairs of members: 0 is perfect. */
function imbalance(held: ReadonlyMap<string, Held>): number {
  const sizes = Array.from(held.values(), (partitions) => partitions.size);
  let sum = 0;
  for (let i = 0; i < sizes.length; i++) {
    for (let j = i + 1; j < sizes.length; j++) sum += Math.abs(sizes[i]! - sizes[j]!);
  }
  return sum;
}

function copy(held: ReadonlyMap<string, Held>): Map<string, Held> {
  return new Map(Array.from(held, ([id, partitions]) => [id, new Map(partitions)]));
}
