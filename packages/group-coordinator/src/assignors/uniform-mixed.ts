/**
 * The `uniform` assignor for members with different subscriptions (`UniformHeterogeneousAssignmentBuilder.java`).
 * Members keep their partitions of topics they still subscribe to, and unassigned partitions go to the least loaded
 * members. Partitions then move from the most to the least loaded members, topic by topic.
 */
import { compareText, invariant, type PartitionIndex, type Uuid } from "@vitrine/core";
import type { TopicPartitions } from "../consumer-group/partitions.ts";
import { give, take, type AssignorInput, type Building } from "./assignor.ts";

/**
 * Limits balancing, which can take many rounds if subscriptions overlap in a chain. Each round about halves the
 * imbalance.
 */
const ROUNDS_MAX = 16;

interface Reader {
  readonly rackId: string | null;
  readonly assigned: Building;
  /** The number of assigned partitions, over all topics. */
  load: number;
}

interface Topic {
  readonly id: Uuid;
  readonly partitionCount: PartitionIndex;
  readonly readers: Reader[];
}

export function assignMixed({
  members,
  partitionCounts,
  racksOf,
}: AssignorInput): ReadonlyMap<string, TopicPartitions> {
  const readers = new Map<string, Reader>();
  const topics = new Map<Uuid, Topic>();
  const kept = new Map<Uuid, Set<PartitionIndex>>();
  for (const { memberId, rackId, topicIds, before } of members) {
    const reader: Reader = { rackId, assigned: new Map(), load: 0 };
    readers.set(memberId, reader);
    for (const id of topicIds) {
      let topic = topics.get(id);
      if (!topic) topics.set(id, (topic = { id, partitionCount: partitionCounts.get(id) ?? 0, readers: [] }));
      topic.readers.push(reader);
      for (const partition of before.get(id) ?? []) {
        if (partition >= topic.partitionCount || kept.get(id)?.has(partition)) continue;
        give(kept, id, partition);
        add(reader, id, partition);
      }
    }
  }
  const sorted = [...topics.values()].toSorted(byPartitionsForEachReader);
  for (const topic of sorted)
    for (let partition = 0; partition < topic.partitionCount; partition++)
      if (!kept.get(topic.id)?.has(partition))
        add(leastLoaded(topic.readers, racksOf(topic.id, partition)), topic.id, partition);
  const shared = sorted.filter((topic) => topic.readers.length > 1);
  for (let round = 0; round < ROUNDS_MAX; round++) {
    let moved = 0;
    for (const topic of shared) moved += balance(topic);
    if (moved === 0) break;
  }
  return new Map([...readers].map(([memberId, { assigned }]) => [memberId, assigned]));
}

/** Returns how many partitions it moved. */
function balance({ id, readers }: Topic): number {
  for (let moved = 0; ; moved++) {
    const most = mostLoadedWith(id, readers);
    const least = leastLoaded(readers);
    if (!most || most.load - least.load <= 1) return moved;
    const [partition] = most.assigned.get(id)!;
    invariant(partition !== undefined, "a member's assignment contains a topic without partitions");
    take(most.assigned, id, partition);
    most.load -= 1;
    add(least, id, partition);
  }
}

function add(reader: Reader, topicId: Uuid, partition: PartitionIndex): void {
  give(reader.assigned, topicId, partition);
  reader.load += 1;
}

/** Ties go to a subscriber in one of `racks`. */
function leastLoaded(readers: readonly Reader[], racks: readonly string[] = []): Reader {
  let least = readers[0]!;
  for (const reader of readers)
    if (reader.load < least.load || (reader.load === least.load && isIn(reader, racks) && !isIn(least, racks)))
      least = reader;
  return least;
}

function isIn({ rackId }: Reader, racks: readonly string[]): boolean {
  return rackId !== null && racks.includes(rackId);
}

function mostLoadedWith(topicId: Uuid, readers: readonly Reader[]): Reader | null {
  let most: Reader | null = null;
  for (const reader of readers)
    if (reader.assigned.has(topicId) && (most === null || reader.load >= most.load)) most = reader;
  return most;
}

/**
 * Topics with the most partitions per subscriber come first, because they are the most constrained. Ties are broken
 * deterministically.
 */
function byPartitionsForEachReader(a: Topic, b: Topic): number {
  return (
    b.partitionCount / b.readers.length - a.partitionCount / a.readers.length ||
    a.readers.length - b.readers.length ||
    compareText(a.id, b.id)
  );
}
