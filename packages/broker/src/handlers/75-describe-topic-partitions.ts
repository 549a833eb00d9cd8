/**
 * DescribeTopicPartitions, version 0 (KIP-966): a paginated list of topics with their eligible leader replicas.
 *
 * - Topics are sorted by name, and an empty list requests all. A response holds at most
 *   `max.request.partition.size.limit` partitions, or the client's lower limit, and a cursor for the next page.
 * - A cursor names the first topic and partition of a page. A request for all topics skips a topic that was deleted
 *   between pages.
 */
import { checkTopicName, compareText, errorCode, isInternalTopic, ZERO_UUID, type ErrorName } from "@vitrine/core";
import type { MetadataImage, PartitionImage, TopicImage } from "@vitrine/metadata";
import {
  newDescribeTopicPartitionsResponse,
  newDescribeTopicPartitionsResponseDescribeTopicPartitionsResponsePartition as newPartition,
  newDescribeTopicPartitionsResponseDescribeTopicPartitionsResponseTopic as newTopic,
  type DescribeTopicPartitionsRequest,
  type DescribeTopicPartitionsResponseDescribeTopicPartitionsResponseTopic as ResponseTopic,
} from "@vitrine/protocol/types";
import { split, TOPIC_DENIED } from "../authorization/rule.ts";
import type { Handler } from "../requests/request.ts";
import { TOPIC_OPERATIONS } from "./authorized-operations.ts";

interface Cursor {
  readonly topicName: string;
  readonly partitionIndex: number;
}

export const describeTopicPartitions: Handler = (parts, request, from, reply) => {
  const body = request.body as DescribeTopicPartitionsRequest;
  const image = parts.image();
  const { cursor } = body;
  const wantsAll = body.topics.length === 0;
  const requested = wantsAll ? [...image.topicsByName.keys()] : body.topics.map(({ name }) => name);
  const names = [...new Set(requested)].filter((name) => name >= (cursor?.topicName ?? "")).toSorted(compareText);
  const isCursorValid = cursor === null || wantsAll || names.includes(cursor.topicName);
  if (!isCursorValid || (cursor !== null && cursor.partitionIndex < 0)) {
    // The response has no top-level error code, so every topic carries the error.
    const topics = body.topics.map(({ name }) => newTopic({ name, errorCode: errorCode("INVALID_REQUEST") }));
    reply(newDescribeTopicPartitionsResponse({ topics }));
    return;
  }
  const partitionsMax = parts.runtime.settings.requestPartitionsMax;
  const limit = Math.max(1, Math.min(body.responsePartitionLimit, partitionsMax));
  const access = parts.access.of(from.principal, request.apiKey);
  if (access === null)
    return reply(newDescribeTopicPartitionsResponse(pageOf(image, names, { cursor, limit, wantsAll })));
  // Filtered before pagination, because a cursor would otherwise name a hidden topic.
  const [visible, denied] = split(names, (name) => access[wantsAll ? "allows" : "check"]("DESCRIBE", "TOPIC", name));
  const { topics, nextCursor } = pageOf(image, visible, { cursor, limit, wantsAll });
  for (const topic of topics) topic.topicAuthorizedOperations = access.operations("TOPIC", topic.name ?? "");
  const errors = wantsAll ? [] : denied.map((name) => newTopic({ name, errorCode: TOPIC_DENIED }));
  reply(newDescribeTopicPartitionsResponse({ topics: [...topics, ...errors], nextCursor }));
};

function pageOf(
  image: MetadataImage,
  names: readonly string[],
  { cursor, limit, wantsAll }: { cursor: Cursor | null; limit: number; wantsAll: boolean },
): { topics: ResponseTopic[]; nextCursor: Cursor | null } {
  const topics: ResponseTopic[] = [];
  let left = limit;
  for (const name of names) {
    if (left <= 0) return { topics, nextCursor: { topicName: name, partitionIndex: 0 } };
    const topic = image.topicsByName.get(name);
    if (!topic) {
      if (!wantsAll) topics.push(unknownTopic(name));
      continue;
    }
    const from = name === cursor?.topicName ? cursor.partitionIndex : 0;
    const end = Math.min(topic.partitions.size, from + left);
    topics.push(describeTopic(image, topic, from, end));
    if (end < topic.partitions.size) return { topics, nextCursor: { topicName: name, partitionIndex: end } };
    left -= Math.max(0, end - from);
  }
  return { topics, nextCursor: null };
}

/** Partitions [from, end) of a topic. */
function describeTopic(image: MetadataImage, topic: TopicImage, from: number, end: number): ResponseTopic {
  const partitions = [];
  for (let index = from; index < end; index++)
    partitions.push(describePartition(image, index, topic.partitions.get(index)!));
  return newTopic({
    name: topic.name,
    topicId: topic.id,
    isInternal: isInternalTopic(topic.name),
    partitions,
    topicAuthorizedOperations: TOPIC_OPERATIONS,
  });
}

function describePartition(image: MetadataImage, partitionIndex: number, partition: PartitionImage) {
  return newPartition({
    partitionIndex,
    leaderId: partition.leader,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes: partition.replicas,
    isrNodes: partition.isr,
    eligibleLeaderReplicas: partition.elr,
    lastKnownElr: partition.lastKnownElr,
    offlineReplicas: partition.replicas.filter((id) => image.brokers.get(id)?.fenced !== false),
  });
}

function unknownTopic(name: string): ResponseTopic {
  const error: ErrorName = checkTopicName(name) === null ? "UNKNOWN_TOPIC_OR_PARTITION" : "INVALID_TOPIC_EXCEPTION";
  const isInternal = isInternalTopic(name);
  return newTopic({ name, topicId: ZERO_UUID, errorCode: errorCode(error), isInternal });
}
