/**
 * Sticky assignment for members with identical subscriptions (KIP-54, KAFKA-9987). Each member keeps its partitions up
 * to its quota, and members below quota are filled in turn. Quotas differ by at most one, and movement is minimal.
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
import type { PreviousOwners } from "./previous-owners.ts";

export function assignUniformly(
  members: readonly AssignorMember[],
  counts: PartitionCounts,
  previous: PreviousOwners,
): Assignment {
  const all = partitionsOf(subscribedTopics(members, counts), counts);
  const ids = members.map((member) => member.memberId).toSorted(compareText);
  const shares = new Shares(ids, all.length);
  const taken = new Set<string>();
  for (const id of ids) {
    for (const at of shares.keep(id, previous.owned.get(id)!.toSorted(comparePartitionFirst)))
      taken.add(partitionId(at));
  }
  shares.sortWaiting();
  for (const at of all) if (!taken.has(partitionId(at))) shares.give(at);
  return shares.assignment;
}

function comparePartitionFirst(a: TopicPartition, b: TopicPartition): number {
  return a.partition - b.partition || compareText(a.topic, b.topic);
}

/** The quotas: `least` partitions for every member, and one more for `extraSlots` members. */
class Shares {
  readonly assignment = new Map<string, TopicPartition[]>();
  readonly #least: number;
  readonly #most: number;
  readonly #extraSlots: number;
  #extrasTaken = 0;
  /** Members below the minimum quota, which are filled in turn. */
  readonly #below: string[] = [];
  /** Members at the minimum quota, which may still get one more. */
  #atLeast: string[] = [];
  #turn = 0;

  constructor(ids: readonly string[], partitions: number) {
    this.#least = Math.floor(partitions / ids.length);
    this.#most = Math.ceil(partitions / ids.length);
    this.#extraSlots = partitions % ids.length;
    for (const id of ids) this.assignment.set(id, []);
  }

  /** Returns the owned partitions that the member's quota lets it keep. */
  keep(id: string, owned: readonly TopicPartition[]): readonly TopicPartition[] {
    const retained = owned.slice(0, this.#keepCount(owned.length));
    this.assignment.get(id)!.push(...retained);
    if (retained.length < this.#least) this.#below.push(id);
    else if (retained.length > this.#least) this.#countExtraSlot();
    else if (this.#extrasTaken < this.#extraSlots) this.#atLeast.push(id);
    return retained;
  }

  sortWaiting(): void {
    this.#below.sort(compareText);
    this.#atLeast.sort(compareText);
  }

  /** Assigns the partition to the next member in turn. */
  give(at: TopicPartition): void {
    const fromBelow = this.#below.length > 0;
    if (fromBelow && this.#turn >= this.#below.length) this.#turn = 0;
    const id = fromBelow ? this.#below[this.#turn]! : this.#atLeast.shift()!;
    const list = this.assignment.get(id)!;
    list.push(at);
    if (list.length === this.#least) {
      this.#below.splice(this.#turn, 1);
      this.#atLeast.push(id);
      return;
    }
    if (fromBelow) this.#turn++;
    if (list.length === this.#most) this.#countExtraSlot();
  }

  #keepCount(owned: number): number {
    if (owned < this.#least) return owned;
    return owned >= this.#most && this.#extrasTaken < this.#extraSlots ? this.#most : this.#least;
  }

  #countExtraSlot(): void {
    if (++this.#extrasTaken === this.#extraSlots) this.#atLeast = [];
  }
}
