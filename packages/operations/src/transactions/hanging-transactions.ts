/**
 * Finds and aborts hanging transactions, which are open in a partition but unknown to every coordinator (KIP-664). They
 * never complete, and they block read_committed consumers. An operator aborts them one partition at a time, with the
 * marker that the coordinator would have written.
 */
import type { AbortHangingReply, PartitionProducer } from "@vitrine/api";
import { ownValue, partitionKey } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import {
  type Admin,
  fail,
  type Failure,
  failureOf,
  noPartition,
  pollUntil,
  type ProducerState,
  unreadable,
} from "@vitrine/kafka-client";
import { describeTransactions } from "./transaction-reads.ts";

const DESCRIBE_MS = 2_000;
/** How long to wait for a leader that responds. */
const LEADER_MS = 10_000;

interface Partition {
  readonly topic: TopicInfo;
  readonly partition: number;
}

/** The producers of a partition, and whether a coordinator knows their open transactions. */
export async function partitionProducers(
  admin: Admin,
  at: Partition,
  filter?: "open",
): Promise<{ readonly producers: PartitionProducer[]; readonly omitted: number }> {
  const { producers, omitted } = await producersAt(admin, at, filter);
  const open = producers.filter(isOpenHere).map(({ producerId }) => producerId);
  const owners = await ownersOf(admin, at, open);
  const rows = producers.map((producer): PartitionProducer => {
    const { producerId, currentTxnStartOffset: first } = producer;
    const owner = owners.get(producerId) ?? null;
    return {
      producer_id: producerId,
      producer_epoch: producer.producerEpoch,
      last_sequence: known(producer.lastSequence),
      last_timestamp: known(producer.lastTimestamp),
      coordinator_epoch: known(producer.coordinatorEpoch),
      first_offset: known(first),
      transactional_id: owner,
      hanging: isOpenHere(producer) && owner === null,
    };
  });
  return { producers: rows, omitted };
}

/** Rejects a transaction that a coordinator knows: aborting it in one partition would break its atomicity. */
export async function abortHanging(
  admin: Admin,
  at: Partition,
  { producerId, dryRun }: { readonly producerId: number; readonly dryRun: boolean },
): Promise<AbortHangingReply> {
  const { topic, partition } = at;
  const name = `${topic.name}-${partition}`;
  const find = async () => (await producersAt(admin, at, producerId)).producers[0];
  const before = await find();
  if (!before) fail(noProducer(name, producerId));
  if (!isOpenHere(before)) fail(nothingOpen(name, producerId));
  const owner = (await ownersOf(admin, at, [producerId])).get(producerId);
  if (owner !== undefined) fail(isCoordinated(name, producerId, owner));
  // The transaction may have completed while the coordinators were queried, which would make it look hanging.
  const still = await find();
  if (still?.currentTxnStartOffset !== before.currentTxnStartOffset) fail(nothingOpen(name, producerId));
  if (!dryRun) await admin.abortTransaction({ topic: topic.name, partition }, before);
  return {
    topic: topic.name,
    partition,
    producer_id: producerId,
    producer_epoch: before.producerEpoch,
    first_offset: before.currentTxnStartOffset,
    dry_run: dryRun,
    verdict:
      `the writes of producer ${producerId} to ${name} from offset ${before.currentTxnStartOffset} are aborted; ` +
      "read_committed consumers can continue past them",
  };
}

function isOpenHere({ currentTxnStartOffset }: ProducerState): boolean {
  return currentTxnStartOffset >= 0;
}

const known = (value: number): number | null => (value < 0 ? null : value);

async function producersAt(admin: Admin, { topic, partition }: Partition, filter?: number | "open") {
  if (topic.partitions[partition] === undefined) fail(noPartition(topic, partition));
  const describe = async () => {
    const found = await admin.describeProducers([{ topic: topic.name, partition }], DESCRIBE_MS, filter);
    return found.get(partitionKey(topic.name, partition)) ?? null;
  };
  const producers = await pollUntil(describe, { timeoutMs: LEADER_MS, backoffMs: 100, wakeOn: admin.engine });
  return producers ?? fail(unreadable(admin.engine, topic.name, partition, "LEADER_NOT_AVAILABLE"));
}

/** By producer id, the transactional ids whose open transactions include this partition. */
async function ownersOf(
  admin: Admin,
  { topic, partition }: Partition,
  producerIds: readonly number[],
): Promise<Map<number, string>> {
  if (producerIds.length === 0) return new Map();
  const { transactions, unavailable } = await admin.listTransactions({ producerIds });
  if (unavailable.length > 0)
    fail(
      failureOf(
        "COORDINATOR_NOT_AVAILABLE",
        `cannot check whether a coordinator knows the transaction, because these brokers are not responding: ` +
          unavailable.join(", "),
        { topic: topic.name, partition, unavailable },
      ),
    );
  const described = await describeTransactions(admin, transactions);
  return new Map(
    described
      // A transaction that could not be described may include this partition.
      .filter((row) => row.timeout_ms === null || ownValue(row.partitions, topic.name)?.includes(partition))
      .map((row) => [row.producer_id, row.transactional_id]),
  );
}

function noProducer(name: string, producerId: number): Failure {
  return failureOf("UNKNOWN_PRODUCER_ID", `the leader of ${name} has no state for producer ${producerId}`, {
    retriable: false,
    reason: { kind: "unknown-producer" },
  });
}

function nothingOpen(name: string, producerId: number): Failure {
  return failureOf("INVALID_TXN_STATE", `producer ${producerId} has no open transaction in ${name}`);
}

function isCoordinated(name: string, producerId: number, transactionalId: string): Failure {
  return failureOf(
    "INVALID_TXN_STATE",
    `the transaction of producer ${producerId} in ${name} is not hanging: its coordinator tracks it as ${transactionalId}`,
    { transactionalId, reason: { kind: "coordinated-transaction" } },
  );
}
