import { errorFromCode } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import type { TopicPartition } from "@vitrine/group-member";
import {
  type AddPartitionsToTxnResponse,
  ApiKey,
  newAddOffsetsToTxnRequest,
  newAddPartitionsToTxnRequest,
} from "@vitrine/protocol/types";
import { transactionCall } from "../groups/coordinator-call.ts";
import { fail, failureOf } from "../failure.ts";

interface WritingProducer {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
}

/**
 * The same for the offsets of a group. Our brokers, and Kafka's where transactions are of version 2, do it by themselves; whom we are attached to need not be one.
 */
export async function addOffsetsToTransaction(
  engine: Engine,
  { transactionalId, producerId, producerEpoch }: WritingProducer,
  groupId: string,
): Promise<void> {
  if (engine.isAttached !== true) return;
  const answer = await transactionCall(engine, transactionalId, {
    apiKey: ApiKey.AddOffsetsToTxn,
    body: newAddOffsetsToTxnRequest({ transactionalId, producerId, producerEpoch, groupId }),
    errorOf: ({ errorCode }) => errorCode,
  });
  const { name, message } = errorFromCode(answer.body.errorCode);
  if (name !== "NONE")
    fail(failureOf(name, `cannot add the offsets of group ${groupId} to the transaction: ${message}`));
}

/**
 * Tells the coordinator which partitions take part. Who is no broker must, as clients of before KIP-890 do: it speaks versions that older brokers serve.
 * For a broker's own writes the partitions' leaders do it.
 */
export async function addPartitionsToTransaction(
  engine: Engine,
  producer: WritingProducer,
  partitions: readonly TopicPartition[],
): Promise<void> {
  if (engine.selfId !== null || partitions.length === 0) return;
  const { transactionalId, producerId, producerEpoch } = producer;
  const body = newAddPartitionsToTxnRequest({
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: Array.from(
      Map.groupBy(partitions, ({ topic }) => topic),
      ([name, of]) => ({ name, partitions: of.map(({ partition }) => partition) }),
    ),
  });
  const errorOf = ({ resultsByTopicV3AndBelow: topics }: AddPartitionsToTxnResponse) =>
    topics.flatMap((topic) => topic.resultsByPartition).find((row) => row.partitionErrorCode !== 0)
      ?.partitionErrorCode ?? 0;
  const answer = await transactionCall(engine, transactionalId, { apiKey: ApiKey.AddPartitionsToTxn, body, errorOf });
  const { name, message } = errorFromCode(errorOf(answer.body));
  if (name !== "NONE") fail(failureOf(name, `cannot add the partitions to the transaction: ${message}`));
}
