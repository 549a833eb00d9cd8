/**
 * Reads producer state from partition leaders: where open transactions start, and how far the high watermark is ahead.
 */
import type { Transaction, TransactionPosition } from "@vitrine/api";
import { partitionKey, type TopicPartition } from "@vitrine/core";
import { type Admin, LATEST, leaderOf } from "@vitrine/kafka-client";
import { isOpen } from "./transaction-reads.ts";

const TIMEOUT_MS = 2_000;

/** Adds `positions` to the open transactions, with two requests to each leader. */
export async function withPositions(
  admin: Admin,
  transactions: readonly Transaction[],
  timeoutMs = TIMEOUT_MS,
): Promise<Transaction[]> {
  const wanted = new Map<string, TopicPartition>();
  for (const transaction of transactions)
    for (const at of partitionsOf(transaction)) wanted.set(partitionKey(at.topic, at.partition), at);
  const [producers, ends] = await Promise.all([
    admin.describeProducers([...wanted.values()], timeoutMs, "open"),
    highWatermarks(admin, [...wanted.values()], timeoutMs),
  ]);
  return transactions.map((transaction) => {
    if (!isOpen(transaction)) return transaction;
    const positions = partitionsOf(transaction).map(({ topic, partition }): TransactionPosition => {
      const key = partitionKey(topic, partition);
      const known = producers.get(key)?.producers;
      const end = ends.get(key) ?? null;
      const found = known?.find(({ producerId }) => producerId === transaction.producer_id);
      const first = found?.currentTxnStartOffset ?? null;
      const isUnknown = known === undefined || end === null;
      const heldBack = isUnknown ? null : first === null ? 0 : Math.max(0, end - first);
      return { topic, partition, first_offset: first, high_watermark: end, held_back: heldBack };
    });
    return { ...transaction, positions };
  });
}

function partitionsOf(transaction: Transaction): TopicPartition[] {
  if (!isOpen(transaction)) return [];
  return Object.entries(transaction.partitions).flatMap(([topic, partitions]) =>
    partitions.map((partition) => ({ topic, partition })),
  );
}

/** By partition key. Partitions whose leader does not respond are missing. */
async function highWatermarks(admin: Admin, all: readonly TopicPartition[], timeoutMs: number) {
  const found = new Map<string, number>();
  const byLeader = Map.groupBy(all, (at) => leaderOf(admin.engine, at));
  byLeader.delete(-1);
  const calls = Array.from(byLeader, async ([node, partitions]) => {
    const query = { node, partitions, timestamp: LATEST, isolation: "uncommitted", timeoutMs } as const;
    for (const [key, { error, offset }] of await admin.listLeaderOffsets(query))
      if (error === "NONE") found.set(key, offset);
  });
  await Promise.all(calls);
  return found;
}
