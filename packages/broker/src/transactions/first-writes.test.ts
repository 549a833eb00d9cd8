/** A transactional producer's first batches in a partition, and the errors of their verification (KIP-890). */
import type { ErrorName } from "@vitrine/core";
import type { BatchMetadata } from "@vitrine/core";
import type { Partition } from "@vitrine/replication";
import { expect, test } from "vitest";
import { FirstSequences, producerKey } from "./first-sequences.ts";
import { writeErrorOf } from "./write-errors.ts";

const KNOWN_PRODUCER = 9;
const partitionOf = (key: string) => {
  const producers = new Map([[KNOWN_PRODUCER, { batches: [{}] }]]);
  return { leaderEpoch: 1, log: { descriptor: { key }, producers } } as unknown as Partition;
};
const batch = (producerId: number, producerEpoch: number, baseSequence: number) =>
  ({ producerId, producerEpoch, baseSequence }) as BatchMetadata;

test("KAFKA-14402 a batch waits only for an earlier one of its own producer, epoch, partition and leader epoch", () => {
  const sequences = new FirstSequences();
  const [orders, users] = [partitionOf("orders"), partitionOf("users")];
  for (const sequence of [8, 5, 7]) sequences.arrived(orders, batch(1, 2, sequence));
  sequences.arrived(orders, batch(KNOWN_PRODUCER, 2, 5));
  sequences.arrived(users, batch(3, 2, 5));
  const waits = (partition: Partition, meta: BatchMetadata) => sequences.isAhead(partition, meta, false);
  expect([5, 6].map((sequence) => waits(orders, batch(1, 2, sequence)))).toEqual([false, true]);
  const unrelated = [batch(1, 3, 6), batch(3, 2, 6), batch(KNOWN_PRODUCER, 2, 6)];
  expect([...unrelated.map((meta) => waits(orders, meta)), waits(users, batch(1, 2, 6))]).not.toContain(true);
  // In transactions v2, a producer always starts at 0.
  expect([0, 1].map((sequence) => sequences.isAhead(orders, batch(4, 2, sequence), true))).toEqual([false, true]);

  Object.assign(orders, { leaderEpoch: 2 });
  sequences.applyDelta();
  expect([waits(orders, batch(1, 2, 6)), waits(users, batch(3, 2, 6))]).toEqual([false, true]);
  sequences.forget(producerKey(users, batch(3, 2, 0)));
  expect(waits(users, batch(3, 2, 6))).toBe(false);
});

test.for<[ErrorName, ErrorName, ErrorName]>([
  ["CONCURRENT_TRANSACTIONS", "CONCURRENT_TRANSACTIONS", "NOT_ENOUGH_REPLICAS"],
  ["TRANSACTION_ABORTABLE", "INVALID_TXN_STATE", "TRANSACTION_ABORTABLE"],
  ["PRODUCER_FENCED", "INVALID_PRODUCER_EPOCH", "INVALID_PRODUCER_EPOCH"],
  ["NOT_COORDINATOR", "NOT_ENOUGH_REPLICAS", "NOT_ENOUGH_REPLICAS"],
  ["COORDINATOR_LOAD_IN_PROGRESS", "NOT_ENOUGH_REPLICAS", "NOT_ENOUGH_REPLICAS"],
  ["INVALID_PRODUCER_ID_MAPPING", "INVALID_PRODUCER_ID_MAPPING", "INVALID_PRODUCER_ID_MAPPING"],
])("%s is %s for a client that knows concurrent transactions, and %s for one that knows abortable errors", (row) => {
  const errors = [true, false].map((is) => writeErrorOf(row[0], { concurrentTransactions: is, abortable: !is }).error);
  expect(errors).toEqual(row.slice(1));
});
