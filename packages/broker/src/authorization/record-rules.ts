/** The rules for requests that write, locate or delete records. */
import { checkTopicName } from "@vitrine/core";
import {
  ApiKey,
  carries,
  INTERNAL_OPERATIONS,
  newDescribeProducersResponsePartitionResponse,
  newListOffsetsResponseListOffsetsPartitionResponse,
  newOffsetForLeaderEpochResponseEpochEndOffset,
  newProduceResponsePartitionProduceResponse,
  operationsOf,
} from "@vitrine/protocol/types";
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

const { conditionalWrite } = INTERNAL_OPERATIONS;
const isConditional = (partition: Parameters<typeof carries>[0]) => carries(partition, conditionalWrite);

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
    (topic) =>
      !topic.partitionData.some(isConditional) || checkTopic(context, conditionalWrite.permission.topic, topic),
  );
  const denied = [...unwritable, ...unreadable];
  if (denied.length === 0) return null;
  const errorMessage = access.message(unwritable.length > 0 ? "WRITE" : conditionalWrite.permission.topic, "TOPIC");
  return withoutTopics(request, allowed, denied, { errorCode: TOPIC_DENIED, errorMessage });
};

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

/** An internal operation on the request applies to all its topics, and one on a partition to that topic (BA7). */
export const listOffsets: Rule<"ListOffsets"> = (request, { access }) => {
  const mayUseOperations = ({ name, partitions }: Request<"ListOffsets">["topics"][number]) =>
    operationsOf(ApiKey.ListOffsets).every((operation) => {
      const { permission, items } = operation;
      if (typeof permission !== "object") return true;
      const isUsed = (items ? partitions : [request]).some((struct) => carries(struct, operation));
      return !isUsed || access.check(permission.topic, "TOPIC", name);
    });
  const [topics, denied] = split(
    request.topics,
    (topic) => access.check("DESCRIBE", "TOPIC", topic.name) && mayUseOperations(topic),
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
