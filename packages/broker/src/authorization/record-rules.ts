/** The rules for requests that write, locate or delete records. */
import { checkTopicName } from "@vitrine/core";
import {
  CONDITION_BYTES_TAG,
  keyQueryOf,
  newDescribeProducersResponsePartitionResponse,
  newListOffsetsResponseListOffsetsPartitionResponse,
  newOffsetForLeaderEpochResponseEpochEndOffset,
  newProduceResponsePartitionProduceResponse,
  tagData,
} from "@vitrine/protocol/types";
import { previewedChanges } from "../log/retention-preview.ts";
import { isTransactional } from "../transactions/transactional-batch.ts";
import {
  appendTo,
  checkTopic,
  type ErrorFields,
  type Request,
  type Rule,
  split,
  TOPIC_DENIED,
  TRANSACTION_DENIED,
} from "./rule.ts";

export const produce: Rule<"Produce"> = (request, context) => {
  const { access } = context;
  const { transactionalId, topicData } = request;
  if (
    transactionalId !== null &&
    topicData.some(({ partitionData }) => partitionData.some(({ records }) => isTransactional(records))) &&
    !access.check("WRITE", "TRANSACTIONAL_ID", transactionalId)
  ) {
    const errorMessage = access.message("WRITE", "TRANSACTIONAL_ID");
    return withoutTopics(request, [], topicData, { errorCode: TRANSACTION_DENIED, errorMessage });
  }
  const [writable, unwritable] = split(topicData, (topic) => checkTopic(context, "WRITE", topic));
  const [allowed, unreadable] = split(
    writable,
    (topic) => !topic.partitionData.some(readsKeys) || checkTopic(context, "READ", topic),
  );
  const denied = [...unwritable, ...unreadable];
  if (denied.length === 0) return null;
  const errorMessage = access.message(unwritable.length > 0 ? "WRITE" : "READ", "TOPIC");
  return withoutTopics(request, allowed, denied, { errorCode: TOPIC_DENIED, errorMessage });
};

/** A condition reveals whether a key has a value, and its offset (CW6). */
function readsKeys(partition: Parameters<typeof tagData>[0]): boolean {
  return tagData(partition, CONDITION_BYTES_TAG) !== null;
}

type ProducedTopics = Request<"Produce">["topicData"];

/** Never a rejection, because only the handler knows that acks=0 has no response. */
function withoutTopics(
  request: Request<"Produce">,
  allowed: ProducedTopics,
  denied: ProducedTopics,
  error: ErrorFields,
): ReturnType<Rule<"Produce">> {
  const errors = denied.map(({ name, topicId, partitionData }) => ({
    name,
    topicId,
    partitionResponses: partitionData.map(({ index }) =>
      newProduceResponsePartitionProduceResponse({ index, baseOffset: -1, ...error }),
    ),
  }));
  return { permitted: { ...request, topicData: allowed }, amend: appendTo("responses", errors) };
}

/** A key search reveals which keys exist, and a retention preview reveals the topic's configs (BA7). */
export const listOffsets: Rule<"ListOffsets"> = (request, { access }) => {
  const isPreview = previewedChanges(request) !== null;
  const [topics, denied] = split(
    request.topics,
    ({ name, partitions }) =>
      access.check("DESCRIBE", "TOPIC", name) &&
      (!isPreview || access.check("DESCRIBE_CONFIGS", "TOPIC", name)) &&
      (partitions.every((partition) => keyQueryOf(partition) === null && !readsKeys(partition)) ||
        access.check("READ", "TOPIC", name)),
  );
  if (denied.length === 0) return null;
  const errors = denied.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) =>
      newListOffsetsResponseListOffsetsPartitionResponse({ partitionIndex, errorCode: TOPIC_DENIED }),
    ),
  }));
  return { permitted: { ...request, topics }, amend: appendTo("topics", errors) };
};

export const offsetForLeaderEpoch: Rule<"OffsetForLeaderEpoch"> = (request, { access }) => {
  if (access.allows("CLUSTER_ACTION", "CLUSTER")) return null;
  const [topics, denied] = split(request.topics, ({ topic }) => access.check("DESCRIBE", "TOPIC", topic));
  const errors = denied.map(({ topic, partitions }) => ({
    topic,
    partitions: partitions.map(({ partition }) =>
      newOffsetForLeaderEpochResponseEpochEndOffset({ partition, errorCode: TOPIC_DENIED }),
    ),
  }));
  return { permitted: { ...request, topics }, amend: appendTo("topics", errors) };
};

export const deleteRecords: Rule<"DeleteRecords"> = (request, { access }) => {
  const [topics, denied] = split(request.topics, ({ name }) => access.check("DELETE", "TOPIC", name));
  const errors = denied.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, lowWatermark: -1, errorCode: TOPIC_DENIED })),
  }));
  return { permitted: { ...request, topics }, amend: appendTo("topics", errors) };
};

/** As in Kafka, an invalid name is reported before the permission is checked. */
export const describeProducers: Rule<"DescribeProducers"> = (request, { access }) => {
  const [topics, denied] = split(
    request.topics,
    ({ name }) => checkTopicName(name) !== null || access.check("READ", "TOPIC", name),
  );
  const error = { errorCode: TOPIC_DENIED, errorMessage: access.message("READ", "TOPIC") };
  const errors = denied.map(({ name, partitionIndexes }) => ({
    name,
    partitions: partitionIndexes.map((partitionIndex) =>
      newDescribeProducersResponsePartitionResponse({ partitionIndex, ...error }),
    ),
  }));
  return { permitted: { ...request, topics }, amend: appendTo("topics", errors) };
};
