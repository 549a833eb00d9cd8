/** The input and output of a server-side assignor (`PartitionAssignor.java`). */
import type { PartitionIndex, Uuid } from "@vitrine/core";
import type { TopicPartitions } from "../consumer-group/partitions.ts";

export interface AssignedMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  /** `client.rack`; null if it is not set. */
  readonly rackId: string | null;
  /** The subscribed topics that exist. */
  readonly topicIds: ReadonlySet<Uuid>;
  /** The member's previous target assignment. */
  readonly before: TopicPartitions;
}

export interface AssignorInput {
  readonly members: readonly AssignedMember[];
  /** Whether all members subscribe to the same topics. */
  readonly isHomogeneous: boolean;
  /** The partition count of every subscribed topic. */
  readonly partitionCounts: ReadonlyMap<Uuid, PartitionIndex>;
  /** The racks of a partition's replicas, preferred leader first. Brokers without a rack are omitted. */
  readonly racksOf: (topicId: Uuid, partition: PartitionIndex) => readonly string[];
}

/** Assigns every partition to one subscriber of its topic. The result may omit members without partitions. */
export type Assignor = (input: AssignorInput) => ReadonlyMap<string, TopicPartitions>;

export type MutableAssignment = Map<Uuid, Set<PartitionIndex>>;

export function addPartition(into: MutableAssignment, topicId: Uuid, partition: PartitionIndex): void {
  const partitions = into.getOrInsertComputed(topicId, () => new Set());
  partitions.add(partition);
}

export function removePartition(from: MutableAssignment, topicId: Uuid, partition: PartitionIndex): void {
  const partitions = from.get(topicId);
  partitions?.delete(partition);
  if (partitions?.size === 0) from.delete(topicId);
}
