/**
 * The `range` assignor (`RangeAssignor.java`). It splits each topic into one range per subscriber, ordered by instance
 * id and then member id. Topics with the same partition count and subscribers are therefore co-partitioned, as joins
 * require. Like Kafka's, it ignores racks.
 */
import { compareText, type PartitionIndex, type Uuid } from "@vitrine/core";
import type { TopicPartitions } from "../consumer-group/partitions.ts";
import type { AssignedMember, AssignorInput } from "./assignor.ts";

export function assignRanges({ members, partitionCounts }: AssignorInput): ReadonlyMap<string, TopicPartitions> {
  const sorted = members.toSorted(byInstanceThenMember);
  const subscribers = new Map<Uuid, number>();
  for (const { topicIds } of sorted)
    for (const topicId of topicIds) subscribers.set(topicId, (subscribers.get(topicId) ?? 0) + 1);
  /** Per topic: the number of ranges assigned so far, and the first unassigned partition. */
  const served = new Map<Uuid, { count: number; next: PartitionIndex }>();
  return new Map(
    sorted.map(({ memberId, topicIds }) => {
      const assigned = new Map<Uuid, ReadonlySet<PartitionIndex>>();
      for (const topicId of topicIds) {
        const partitionCount = partitionCounts.get(topicId) ?? 0;
        const subscriberCount = subscribers.get(topicId)!;
        const { count, next } = served.get(topicId) ?? { count: 0, next: 0 };
        const size = Math.floor(partitionCount / subscriberCount) + (count < partitionCount % subscriberCount ? 1 : 0);
        served.set(topicId, { count: count + 1, next: next + size });
        if (size > 0) assigned.set(topicId, new Set(Array.from({ length: size }, (_, at) => next + at)));
      }
      return [memberId, assigned];
    }),
  );
}

/** Static members come first. */
function byInstanceThenMember(a: AssignedMember, b: AssignedMember): number {
  if (a.instanceId !== null && b.instanceId !== null) return compareText(a.instanceId, b.instanceId);
  if (a.instanceId !== null || b.instanceId !== null) return a.instanceId !== null ? -1 : 1;
  return compareText(a.memberId, b.memberId);
}
