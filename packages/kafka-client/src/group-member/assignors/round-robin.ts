/**
 * Kafka's `roundrobin` assignor. It assigns the sorted partitions to the sorted members in turn, skipping members that
 * do not subscribe to the topic.
 */
import type { TopicPartition } from "@vitrine/core";
import {
  type AssignorMember,
  type Assignor,
  compareMembers,
  type PartitionCounts,
  partitionsOf,
  subscribedTopics,
} from "./assignor.ts";

export const assignRoundRobin: Assignor = (members: readonly AssignorMember[], counts: PartitionCounts) => {
  const assignment = new Map<string, TopicPartition[]>(members.map((member) => [member.memberId, []]));
  const ordered = members.toSorted(compareMembers);
  let turn = 0;
  for (const at of partitionsOf(subscribedTopics(members, counts), counts)) {
    // The topic has a subscriber, so the loop ends.
    while (!ordered[turn % ordered.length]!.topics.includes(at.topic)) turn++;
    assignment.get(ordered[turn % ordered.length]!.memberId)!.push(at);
    turn++;
  }
  return assignment;
};
