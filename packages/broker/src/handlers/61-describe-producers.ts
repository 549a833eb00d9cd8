/**
 * DescribeProducers, version 0 (KIP-664): a replica's idempotent producers and their open transactions. Clients query
 * the leader, or a broker that the user specifies.
 */
import { checkTopicName, errorCode, type ErrorName } from "@vitrine/core";
import type { ProducerEntry, ProducerState } from "@vitrine/storage/log";
import {
  newDescribeProducersResponse,
  newDescribeProducersResponsePartitionResponse,
  newDescribeProducersResponseProducerState,
  type DescribeProducersRequest,
  type ProducerFilter,
  producerFilterOf,
  withMissingProducers,
} from "@vitrine/protocol/types";
import type { BrokerParts, Handler } from "../requests/request.ts";

/** Producers per response, apart from those with an open transaction. Listing them blocks the broker. */
const LISTED_MAX = 100_000;

export const describeProducers: Handler = (parts, request, _from, reply) => {
  const body = request.body as DescribeProducersRequest;
  const filter = producerFilterOf(body);
  const limit = limitPerPartition(parts, body);
  const { producerLimits } = parts;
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
      // A writer takes a missing producer for a request that was never stored, and a follower may only be behind.
      if (typeof filter === "number" && !partition.isLeader)
        return reject("NOT_LEADER_OR_FOLLOWER", `this broker is not the leader of ${name}-${partitionIndex}`);
      const { producers, logEndOffset } = partition.log;
      const activeProducers = select(producers, filter, limit).map(describe);
      const row = newDescribeProducersResponsePartitionResponse({ partitionIndex, activeProducers });
      const omitted = filter === null ? producers.size - activeProducers.length : 0;
      if (omitted > 0) {
        row.errorMessage =
          `DescribeProducers omitted the ${omitted} oldest producers of ${name}-${partitionIndex}: ` +
          `a response lists all open transactions, and at most ${LISTED_MAX} other producers`;
        producerLimits.warnOfOmitted(row.errorMessage);
      }
      const mayHaveForgotten = producerLimits.recentlyForgotten > 0 && logEndOffset > 0;
      return withMissingProducers(row, { omitted, mayHaveForgotten });
    });
    return { name, partitions };
  });
  reply(newDescribeProducersResponse({ topics }));
};

/** Small partitions are listed completely, and the others share the rest of the response equally. */
function limitPerPartition(parts: BrokerParts, { topics }: DescribeProducersRequest): number {
  const sizes = topics.flatMap(({ name, partitionIndexes }) => {
    const topic = parts.image().topicsByName.get(name);
    if (!topic) return [];
    return partitionIndexes.map((index) => parts.partitions.current(topic.id, index)?.log.producers.size ?? 0);
  });
  let remaining = LISTED_MAX;
  for (const [index, size] of sizes.toSorted((a, b) => a - b).entries()) {
    const share = Math.floor(remaining / (sizes.length - index));
    if (size > share) return share;
    remaining -= size;
  }
  return LISTED_MAX;
}

function select(producers: ProducerState, filter: ProducerFilter | null, limit: number): readonly ProducerEntry[] {
  if (typeof filter === "number") return [producers.get(filter)].filter((entry) => entry !== null);
  const open = producers.unpacked.filter(isOpen);
  if (filter === "open" || limit === 0) return open;
  const newest = producers.newest(limit);
  const listed = new Set(newest.filter(isOpen).map(({ producerId }) => producerId));
  return [...open.filter(({ producerId }) => !listed.has(producerId)), ...newest];
}

function isOpen({ transactionFirstOffset }: ProducerEntry): boolean {
  return transactionFirstOffset !== null;
}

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
