/** Sets of partitions by topic, as used in consumer group assignments. */
import type { PartitionIndex, Uuid } from "@vitrine/core";

export type TopicPartitions = ReadonlyMap<Uuid, ReadonlySet<PartitionIndex>>;
/** Maps each partition to the epoch in which it was assigned. Commits may use any epoch since then (KIP-1251). */
export type OwnedPartitions = ReadonlyMap<Uuid, ReadonlyMap<PartitionIndex, number>>;

export const NO_PARTITIONS: ReadonlyMap<Uuid, never> = new Map<Uuid, never>();

interface Listed {
  readonly topicId: Uuid;
  readonly partitions: readonly PartitionIndex[];
}

/** Partitions are sorted, which matches the order in which Kafka writes small sets. */
export function listPartitions(
  partitions: TopicPartitions | OwnedPartitions,
): { topicId: Uuid; partitions: number[] }[] {
  return [...partitions].map(([topicId, ofTopic]) => ({ topicId, partitions: ascending(ofTopic.keys()) }));
}

export function readPartitions(listed: readonly Listed[]): TopicPartitions {
  return new Map(listed.map(({ topicId, partitions }) => [topicId, new Set(partitions)]));
}

export function ascending(partitions: Iterable<PartitionIndex>): PartitionIndex[] {
  return [...partitions].toSorted((a, b) => a - b);
}

export function samePartitions(a: TopicPartitions, b: TopicPartitions): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  for (const [topicId, partitions] of a) {
    const others = b.get(topicId);
    if (others?.size !== partitions.size) return false;
    for (const partition of partitions) if (!others.has(partition)) return false;
  }
  return true;
}

export function sameOwned(a: OwnedPartitions, b: OwnedPartitions): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  for (const [topicId, epochs] of a) {
    const others = b.get(topicId);
    if (others?.size !== epochs.size) return false;
    for (const [partition, epoch] of epochs) if (others.get(partition) !== epoch) return false;
  }
  return true;
}

/** Whether every listed partition is among the owned ones. */
export function ownsAll(owned: OwnedPartitions, listed: readonly Listed[]): boolean {
  return listed.every(({ topicId, partitions }) => {
    const ofTopic = owned.get(topicId);
    return partitions.every((partition) => ofTopic?.has(partition) === true);
  });
}

/** Whether any listed partition is among the owned ones. */
export function ownsAny(owned: OwnedPartitions, listed: readonly Listed[]): boolean {
  return listed.some(({ topicId, partitions }) => {
    const ofTopic = owned.get(topicId);
    return ofTopic !== undefined && partitions.some((partition) => ofTopic.has(partition));
  });
}
