/** Immutable sets of topic partitions. */
import type { PartitionIndex, TopicPartition } from "@vitrine/core";

export type PartitionSet = ReadonlyMap<string, ReadonlySet<PartitionIndex>>;

export const NO_PARTITIONS: PartitionSet = new Map();

export function partitionSet(partitions: Iterable<TopicPartition>): PartitionSet {
  const set = new Map<string, Set<PartitionIndex>>();
  for (const { topic, partition } of partitions) {
    const known = set.get(topic);
    if (known) known.add(partition);
    else set.set(topic, new Set([partition]));
  }
  return set;
}

export function hasPartition(set: PartitionSet, { topic, partition }: TopicPartition): boolean {
  return set.get(topic)?.has(partition) ?? false;
}

export function withPartitions(set: PartitionSet, added: PartitionSet): PartitionSet {
  const out = new Map(set);
  for (const [topic, partitions] of added) out.set(topic, new Set([...(set.get(topic) ?? []), ...partitions]));
  return out;
}

export function withoutPartitions(set: PartitionSet, removed: PartitionSet): PartitionSet {
  const out = new Map(set);
  for (const [topic, partitions] of removed) {
    const left = new Set([...(set.get(topic) ?? [])].filter((partition) => !partitions.has(partition)));
    if (left.size > 0) out.set(topic, left);
    else out.delete(topic);
  }
  return out;
}

export function* listPartitions(set: PartitionSet): Iterable<TopicPartition> {
  for (const [topic, partitions] of set) for (const partition of partitions) yield { topic, partition };
}
