/**
 * The `uniform` assignor for members with different subscriptions (`UniformHeterogeneousAssignmentBuilder.java`).
 * Members keep their partitions of topics they still subscribe to, and unassigned partitions go to the least loaded
 * members. Partitions then move from the most to the least loaded members, topic by topic.
 */
import { compareText, invariant, type PartitionIndex, type Uuid } from "@vitrine/core";
import type { TopicPartitions } from "../consumer-group/partitions.ts";
import { addPartition, removePartition, type AssignorInput, type MutableAssignment } from "./assignor.ts";

/**
 * Limits balancing, which can take many rounds if subscriptions overlap in a chain. Each round about halves the
 * imbalance.
 */
const ROUNDS_MAX = 16;

interface Subscriber {
  readonly rackId: string | null;
  readonly assigned: MutableAssignment;
  /** The number of assigned partitions, over all topics. */
  load: number;
}

interface Topic {
  readonly id: Uuid;
  readonly partitionCount: PartitionIndex;
  readonly subscribers: Subscriber[];
}

export function assignMixed({
  members,
  partitionCounts,
  racksOf,
}: AssignorInput): ReadonlyMap<string, TopicPartitions> {
  const subscribers = new Map<string, Subscriber>();
  const topics = new Map<Uuid, Topic>();
  const retained = new Map<Uuid, Set<PartitionIndex>>();
  for (const { memberId, rackId, topicIds, before } of members) {
    const subscriber: Subscriber = { rackId, assigned: new Map(), load: 0 };
    subscribers.set(memberId, subscriber);
    for (const id of topicIds) {
      const topic = topics.getOrInsertComputed(id, () => ({
        id,
        partitionCount: partitionCounts.get(id) ?? 0,
        subscribers: [],
      }));
      topic.subscribers.push(subscriber);
      for (const partition of before.get(id) ?? []) {
        if (partition >= topic.partitionCount || retained.get(id)?.has(partition)) continue;
        addPartition(retained, id, partition);
        add(subscriber, id, partition);
      }
    }
  }
  const sorted = [...topics.values()].toSorted(byPartitionsPerSubscriber);
  for (const topic of sorted)
    for (let partition = 0; partition < topic.partitionCount; partition++)
      if (!retained.get(topic.id)?.has(partition))
        add(leastLoaded(topic.subscribers, racksOf(topic.id, partition)), topic.id, partition);
  const shared = sorted.filter((topic) => topic.subscribers.length > 1);
  for (let round = 0; round < ROUNDS_MAX; round++) {
    let moved = 0;
    for (const topic of shared) moved += balance(topic);
    if (moved === 0) break;
  }
  return new Map([...subscribers].map(([memberId, { assigned }]) => [memberId, assigned]));
}

/** Returns how many partitions it moved. */
function balance({ id, subscribers }: Topic): number {
  for (let moved = 0; ; moved++) {
    const most = mostLoadedWith(id, subscribers);
    const least = leastLoaded(subscribers);
    if (!most || most.load - least.load <= 1) return moved;
    const [partition] = most.assigned.get(id)!;
    invariant(partition !== undefined, "a member's assignment contains a topic without partitions");
    removePartition(most.assigned, id, partition);
    most.load -= 1;
    add(least, id, partition);
  }
}

function add(subscriber: Subscriber, topicId: Uuid, partition: PartitionIndex): void {
  addPartition(subscriber.assigned, topicId, partition);
  subscriber.load += 1;
}

/** Ties go to a subscriber in one of `racks`. */
function leastLoaded(subscribers: readonly Subscriber[], racks: readonly string[] = []): Subscriber {
  let least = subscribers[0]!;
  for (const subscriber of subscribers)
    if (
      subscriber.load < least.load ||
      (subscriber.load === least.load && isIn(subscriber, racks) && !isIn(least, racks))
    )
      least = subscriber;
  return least;
}

function isIn({ rackId }: Subscriber, racks: readonly string[]): boolean {
  return rackId !== null && racks.includes(rackId);
}

function mostLoadedWith(topicId: Uuid, subscribers: readonly Subscriber[]): Subscriber | null {
  let most: Subscriber | null = null;
  for (const subscriber of subscribers)
    if (subscriber.assigned.has(topicId) && (most === null || subscriber.load >= most.load)) most = subscriber;
  return most;
}

/**
 * Topics with the most partitions per subscriber come first, because they are the most constrained. Ties are broken
 * deterministically.
 */
function byPartitionsPerSubscriber(a: Topic, b: Topic): number {
  return (
    b.partitionCount / b.subscribers.length - a.partitionCount / a.subscribers.length ||
    a.subscribers.length - b.subscribers.length ||
    compareText(a.id, b.id)
  );
}
