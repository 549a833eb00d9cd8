/**
 * The `simple` assignor of share groups (GC103). Topics with the same subscribers form a pool, which is assigned on its
 * own. Every partition gets the same number of members, and the members' shares differ by at most one partition.
 */
import type { PartitionIndex, Uuid } from "@vitrine/core";
import type { TopicPartitions } from "../consumer-group/partitions.ts";
import { addPartition, type AssignedMember, type MutableAssignment } from "./assignor.ts";

type Member = Pick<AssignedMember, "memberId" | "topicIds" | "before">;

interface Seats {
  readonly topicId: Uuid;
  readonly partition: PartitionIndex;
  /** How many more members the partition needs. */
  vacant: number;
}

export function assignSimply(
  members: readonly Member[],
  partitionCounts: ReadonlyMap<Uuid, number>,
): ReadonlyMap<string, TopicPartitions> {
  const pools = new Map<string, { subscribers: readonly Member[]; topics: Map<Uuid, number> }>();
  for (const [topicId, count] of partitionCounts) {
    const key = members.map(({ topicIds }) => (topicIds.has(topicId) ? "1" : "0")).join("");
    const pool = pools.getOrInsertComputed(key, () => ({
      subscribers: members.filter(({ topicIds }) => topicIds.has(topicId)),
      topics: new Map(),
    }));
    pool.topics.set(topicId, count);
  }
  const assigned = new Map(members.map(({ memberId }): [string, MutableAssignment] => [memberId, new Map()]));
  for (const { subscribers, topics } of pools.values())
    for (const [at, share] of assignPool(subscribers, topics).entries())
      for (const { topicId, partition } of share)
        addPartition(assigned.get(subscribers[at]!.memberId)!, topicId, partition);
  return assigned;
}

/** Returns the share of each member, in the members' order. */
function assignPool(members: readonly Member[], topics: ReadonlyMap<Uuid, number>): readonly ReadonlySet<Seats>[] {
  const partitionCount = [...topics.values()].reduce((sum, count) => sum + count, 0);
  if (members.length === 0 || partitionCount === 0) return [];
  const vacant = Math.ceil(members.length / partitionCount);
  const byTopic = new Map<Uuid, Seats[]>();
  for (const [topicId, length] of topics)
    byTopic.set(
      topicId,
      Array.from({ length }, (_, partition) => ({ topicId, partition, vacant })),
    );
  const least = Math.floor((vacant * partitionCount) / members.length);
  let spare = (vacant * partitionCount) % members.length;
  const shares = members.map(() => new Set<Seats>());
  const previous = members.map(({ before }) =>
    [...before].flatMap(([topicId, partitions]) => [...partitions].flatMap((at) => byTopic.get(topicId)?.[at] ?? [])),
  );
  const fill = (share: Set<Seats>, candidates: Iterable<Seats>, size: number) => {
    for (const seats of candidates) {
      if (share.size >= size) return;
      if (seats.vacant === 0 || share.has(seats)) continue;
      share.add(seats);
      if (--seats.vacant === 0) open.delete(seats);
    }
  };
  // Topics alternate, so that a member's share is spread over them.
  const open = new Set([...byTopic.values()].flat().toSorted((a, b) => a.partition - b.partition));
  const fillSpare = (candidatesOf: (at: number) => Iterable<Seats>) => {
    for (const [at, share] of shares.entries()) {
      if (spare === 0 || share.size !== least) continue;
      fill(share, candidatesOf(at), least + 1);
      spare -= share.size - least;
    }
  };
  for (const [at, share] of shares.entries()) fill(share, previous[at]!, least);
  fillSpare((at) => previous[at]!);
  for (const share of shares) fill(share, open, least);
  fillSpare(() => open);
  return shares;
}
