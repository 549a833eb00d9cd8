/**
 * DescribeProducers, version 0 (KIP-664): a replica's idempotent producers and their open transactions. Clients query
 * the leader, or a broker that the user specifies.
 */
import { checkTopicName, errorCode, type ErrorName } from "@vitrine/core";
import type { ProducerEntry } from "@vitrine/storage/log";
import {
  newDescribeProducersResponse,
  newDescribeProducersResponsePartitionResponse,
  newDescribeProducersResponseProducerState,
  type DescribeProducersRequest,
} from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";

export const describeProducers: Handler = (parts, request, _from, reply) => {
  const body = request.body as DescribeProducersRequest;
  const topics = body.topics.map(({ name, partitionIndexes }) => {
    const found = parts.image().topicsByName.get(name);
    const partitions = partitionIndexes.map((partitionIndex) => {
      const reject = (error: ErrorName, errorMessage: string) =>
        newDescribeProducersResponsePartitionResponse({ partitionIndex, errorCode: errorCode(error), errorMessage });
      const illegal = checkTopicName(name);
      if (illegal !== null) return reject("INVALID_TOPIC_EXCEPTION", illegal);
      if (!found?.partitions.has(partitionIndex))
        return reject("UNKNOWN_TOPIC_OR_PARTITION", `partition ${name}-${partitionIndex} is unknown to this broker`);
      const partition = parts.partitions.current(found.id, partitionIndex);
      if (!partition)
        return reject("NOT_LEADER_OR_FOLLOWER", `this broker has no replica of ${name}-${partitionIndex}`);
      const activeProducers = partition.log.producers.entries.map(describe);
      return newDescribeProducersResponsePartitionResponse({ partitionIndex, activeProducers });
    });
    return { name, partitions };
  });
  reply(newDescribeProducersResponse({ topics }));
};

function describe({ producerId, producerEpoch, batches, markers, ...entry }: ProducerEntry) {
  const batch = batches.at(-1);
  const marker = markers.at(-1);
  const newest = marker && (!batch || marker.offset > batch.lastOffset) ? marker : batch;
  return newDescribeProducersResponseProducerState({
    producerId,
    producerEpoch,
    // Sequences restart in each epoch, and a marker may have bumped the epoch since the last batch.
    lastSequence: batch?.producerEpoch === producerEpoch ? batch.lastSequence : -1,
    lastTimestamp: newest?.timestampMs ?? -1,
    coordinatorEpoch: entry.coordinatorEpoch,
    currentTxnStartOffset: entry.transactionFirstOffset ?? -1,
  });
}
