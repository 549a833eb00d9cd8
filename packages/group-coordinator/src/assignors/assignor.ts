/** The input and output of a server-side assignor (`PartitionAssignor.java`). */
import type { PartitionIndex, Uuid } from "@vitrine/core";
import type { TopicPartitions } from "../consumer-group/partitions.ts";

export interface AssignedMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  /** Where it runs (`client.rack`); null: it does not say. */
  readonly rackId: string | null;
  /** Topics it reads that exist. */
  readonly topicIds: ReadonlySet<Uuid>;
  /** What it was to have before. */
  readonly before: TopicPartitions;
}

export interface AssignorInput {
  readonly members: readonly AssignedMember[];
  /** All members read the same topics. */
  readonly isHomogeneous: boolean;
  /** Size of every topic that a member reads. */
  readonly partitionCounts: ReadonlyMap<Uuid, PartitionIndex>;
  /** Racks with a replica, the preferred leader's first; those of brokers that have none are left out. */
  readonly racksOf: (topicId: Uuid, partition: PartitionIndex) => readonly string[];
}

/** Every partition of every topic goes to one of the members that read it. Members that get nothing may be left out. */
export type Assignor = (input: AssignorInput) => ReadonlyMap<string, TopicPartitions>;

/** An assignment in the making. */
export type Building = Map<Uuid, Set<PartitionIndex>>;

export function give(into: Building, topicId: Uuid, partition: PartitionIndex): void {
  let partitions = into.get(topicId);
  if (!partitions) into.set(topicId, (partitions = new Set()));
  partitions.add(partition);
}

export function take(from: Building, topicId: Uuid, partition: PartitionIndex): void {
  const partitions = from.get(topicId);
  partitions?.delete(partition);
  if (partitions?.size === 0) from.delete(topicId);
}
