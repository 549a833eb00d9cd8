/**
 * Reads producer state from partition leaders: where open transactions start, and how far the high watermark is ahead.
 */
import type { Transaction, TransactionPosition } from "@vitrine/api";
import { type NodeId, partitionKey } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import type { TopicPartition } from "@vitrine/group-member";
import {
  ApiKey,
  type DescribeProducersResponseProducerState as ProducerState,
  newDescribeProducersRequest,
} from "@vitrine/protocol/types";
import { fail, unserved, LATEST, offsetsOfLeader } from "@vitrine/kafka-client";
import { isOpen } from "./transaction-reads.ts";

const ASK_MS = 2_000;

/** Fills in `positions` of those that are open; two requests to each leader. */
export async function withPositions(
  engine: Engine,
  transactions: readonly Transaction[],
  timeoutMs = ASK_MS,
): Promise<Transaction[]> {
  const wanted = new Map<string, TopicPartition>();
  for (const transaction of transactions)
    for (const at of partitionsOf(transaction)) wanted.set(partitionKey(at.topic, at.partition), at);
  const [producers, ends] = await Promise.all([
    producersOf(engine, [...wanted.values()], timeoutMs),
    highWatermarks(engine, [...wanted.values()], timeoutMs),
  ]);
  return transactions.map((transaction) => {
    if (!isOpen(transaction)) return transaction;
    const positions = partitionsOf(transaction).map(({ topic, partition }): TransactionPosition => {
      const key = partitionKey(topic, partition);
      const known = producers.get(key);
      const end = ends.get(key) ?? null;
      const found = known?.find(({ producerId }) => producerId === transaction.producer_id);
      const first = found === undefined || found.currentTxnStartOffset < 0 ? null : found.currentTxnStartOffset;
      const isUnknown = known === undefined || end === null;
      const heldBack = isUnknown ? null : first === null ? 0 : Math.max(0, end - first);
      return { topic, partition, first_offset: first, high_watermark: end, held_back: heldBack };
    });
    return { ...transaction, positions };
  });
}

/** Only open ones have any. */
function partitionsOf(transaction: Transaction): TopicPartition[] {
  if (!isOpen(transaction)) return [];
  return Object.entries(transaction.partitions).flatMap(([topic, partitions]) =>
    partitions.map((partition) => ({ topic, partition })),
  );
}

/** Producers by `topic/partition`; partitions whose leader does not answer are missing. */
export async function producersOf(
  engine: Engine,
  partitions: readonly TopicPartition[],
  timeoutMs = ASK_MS,
): Promise<Map<string, readonly ProducerState[]>> {
  const found = new Map<string, readonly ProducerState[]>();
  await eachLeader(engine, partitions, async (node, topics) => {
    const request = newDescribeProducersRequest({
      topics: topics.map(([name, partitionIndexes]) => ({ name, partitionIndexes })),
    });
    const result = await engine.call(ApiKey.DescribeProducers, request, { to: { node }, timeoutMs });
    if (!result.ok && result.reason === "unserved") fail(unserved(ApiKey.DescribeProducers));
    if (!result.ok) return;
    for (const { name, partitions: rows } of result.body.topics)
      for (const { partitionIndex, errorCode, activeProducers } of rows)
        if (errorCode === 0) found.set(partitionKey(name, partitionIndex), activeProducers);
  });
  return found;
}

async function highWatermarks(
  engine: Engine,
  partitions: readonly TopicPartition[],
  timeoutMs: number,
): Promise<Map<string, number>> {
  const found = new Map<string, number>();
  await eachLeader(engine, partitions, async (node, topics) => {
    const led = topics.flatMap(([topic, indexes]) => indexes.map((partition) => ({ topic, partition })));
    const ask = { node, partitions: led, timestamp: LATEST, isolation: "uncommitted", timeoutMs } as const;
    for (const [key, { error, offset }] of await offsetsOfLeader(engine, ask))
      if (error === "NONE") found.set(key, offset);
  });
  return found;
}

type TopicPartitions = readonly [topic: string, partitions: readonly number[]];

async function eachLeader(
  engine: Engine,
  partitions: readonly TopicPartition[],
  ask: (leader: NodeId, topics: readonly TopicPartitions[]) => Promise<void>,
): Promise<void> {
  const leaderOf = ({ topic, partition }: TopicPartition) => engine.topic(topic)?.partitions[partition]?.leader ?? -1;
  await Promise.all(
    Array.from(Map.groupBy(partitions, leaderOf), async ([leader, rows]) => {
      if (leader < 0) return;
      const topics = Map.groupBy(rows, ({ topic }) => topic);
      await ask(
        leader,
        Array.from(topics, ([topic, of]) => [topic, of.map(({ partition }) => partition)] as const),
      );
    }),
  );
}
