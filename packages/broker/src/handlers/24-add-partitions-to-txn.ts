/**
 * AddPartitionsToTxn, versions 0 to 5: registers the partitions that a transaction writes to, so that each gets a
 * marker when it ends.
 *
 * - Clients send versions 0 to 3, for one transaction. Brokers send v4+, for several: they add partitions for
 *   transactions v2 clients and only verify them for older clients (KIP-890). As in Kafka, a client may
 *   send them too, and @platformatic/kafka does.
 * - One unknown partition fails all partitions of that transaction in the request; the others get
 *   OPERATION_NOT_ATTEMPTED.
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import {
  newAddPartitionsToTxnResponse,
  type AddPartitionsToTxnRequest,
  type AddPartitionsToTxnRequestAddPartitionsToTxnTransaction as Transaction,
  type AddPartitionsToTxnResponseAddPartitionsToTxnResult as Result,
} from "@vitrine/protocol/types";
import type { BrokerParts, Handler } from "../requests/request.ts";
import { versionOf } from "./request-version.ts";
import { gather } from "./gather.ts";

/** The first version for brokers. */
const BATCHED_SINCE = 4;

export const addPartitionsToTxn: Handler = (parts, request, _from, reply) => {
  const body = request.body as AddPartitionsToTxnRequest;
  const apiVersion = versionOf(request);
  const isBatched = apiVersion >= BATCHED_SINCE;
  const add = (transaction: Transaction, complete: (result: Result) => void) => {
    const missing = unknownPartitions(parts, transaction);
    if (missing) complete(missing);
    else
      parts.transactions.submit(
        transaction.transactionalId,
        { type: "addPartitions", transaction, apiVersion },
        complete,
        (error) => complete(resultOf(transaction, () => error)),
      );
  };
  if (isBatched)
    gather(body.transactions, add, (results) =>
      reply(newAddPartitionsToTxnResponse({ resultsByTransaction: results })),
    );
  else
    add(ofClient(body), ({ topicResults }) =>
      reply(newAddPartitionsToTxnResponse({ resultsByTopicV3AndBelow: topicResults })),
    );
};

function ofClient(body: AddPartitionsToTxnRequest): Transaction {
  return {
    transactionalId: body.v3AndBelowTransactionalId,
    producerId: body.v3AndBelowProducerId,
    producerEpoch: body.v3AndBelowProducerEpoch,
    verifyOnly: false,
    topics: body.v3AndBelowTopics,
  };
}

/** Returns an error result if any partition is unknown, otherwise null. */
function unknownPartitions(parts: BrokerParts, transaction: Transaction): Result | null {
  const { topicsByName } = parts.image();
  const exists = (name: string, partition: number) => topicsByName.get(name)?.partitions.has(partition) === true;
  if (transaction.topics.every(({ name, partitions }) => partitions.every((index) => exists(name, index)))) return null;
  return resultOf(transaction, (name, partition) =>
    exists(name, partition) ? "OPERATION_NOT_ATTEMPTED" : "UNKNOWN_TOPIC_OR_PARTITION",
  );
}

function resultOf(
  { transactionalId, topics }: Transaction,
  errorOf: (topic: string, partition: number) => ErrorName,
): Result {
  const topicResults = topics.map(({ name, partitions }) => ({
    name,
    resultsByPartition: partitions.map((partitionIndex) => ({
      partitionIndex,
      partitionErrorCode: errorCode(errorOf(name, partitionIndex)),
    })),
  }));
  return { transactionalId, topicResults };
}
