/**
 * The input and output of assignors: members with their subscriptions and owned partitions, and topics' partition
 * counts.
 */
import { compareText, type TopicPartition } from "@vitrine/core";

/** A member as an assignor sees it. */
export interface AssignorMember {
  readonly memberId: string;
  /** `group.instance.id`; static members come first and in the order of these ids (KIP-345). */
  readonly instanceId: string | null;
  readonly topics: readonly string[];
  /** The partitions that the member reports as owned. */
  readonly owned: readonly TopicPartition[];
  /** The generation in which it was assigned `owned`; -1 if not reported. */
  readonly generation: number;
  /** `client.rack`; null or absent if not reported. */
  readonly rack?: string | null;
}

/** Partition counts by topic. A topic that does not exist has no entry. */
export type PartitionCounts = ReadonlyMap<string, number>;

/** Topic to the racks of each partition's replicas, by partition number. */
export type PartitionRacks = ReadonlyMap<string, readonly (readonly string[])[]>;

/** Assigned partitions by member id. Every member has an entry. */
export type Assignment = ReadonlyMap<string, readonly TopicPartition[]>;

/** Deterministically assigns each partition to one of its topic's subscribers. Only `range` considers racks. */
export type Assignor = (
  members: readonly AssignorMember[],
  counts: PartitionCounts,
  racks?: PartitionRacks,
) => Assignment;

/** A unique key, because a topic name cannot contain a slash. */
export function partitionId(at: TopicPartition): string {
  return `${at.topic}/${at.partition}`;
}

/** Kafka's member order: static members by instance id, then the others by member id. */
export function compareMembers(a: AssignorMember, b: AssignorMember): number {
  if (a.instanceId !== null && b.instanceId !== null) return compareText(a.instanceId, b.instanceId);
  if (a.instanceId !== null) return -1;
  if (b.instanceId !== null) return 1;
  return compareText(a.memberId, b.memberId);
}

/** The sorted names of the existing topics that have a subscriber. */
export function subscribedTopics(members: readonly AssignorMember[], counts: PartitionCounts): string[] {
  const names = new Set(members.flatMap((member) => member.topics));
  return [...names].filter((topic) => (counts.get(topic) ?? 0) > 0).sort(compareText);
}

/** All partitions of the topics, in order. */
export function partitionsOf(topics: Iterable<string>, counts: PartitionCounts): TopicPartition[] {
  const all: TopicPartition[] = [];
  for (const topic of topics) {
    for (let partition = 0; partition < (counts.get(topic) ?? 0); partition++) all.push({ topic, partition });
  }
  return all;
}
