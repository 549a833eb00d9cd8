/**
 * Finds and aborts hanging transactions, which are open in a partition but unknown to every coordinator (KIP-664). They
 * never complete, and they block read_committed consumers. An operator aborts them one partition at a time, with the
 * marker that the coordinator would have written.
 */
import type { AbortHangingReply, PartitionProducer } from "@vitrine/api";
import { errorFromCode, ownValue, partitionKey } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/engine";
import {
  ApiKey,
  type DescribeProducersResponseProducerState as ProducerState,
  newWriteTxnMarkersRequest,
} from "@vitrine/protocol/types";
import {
  ADMIN_MS,
  Attempts,
  fail,
  type Failure,
  failureOf,
  nextMetadata,
  unreadable,
  noPartition,
} from "@vitrine/kafka-client";
import { producersOf } from "./partition-producers.ts";
import { describeTransactions, listTransactions } from "./transaction-reads.ts";

interface Place {
  readonly topic: TopicInfo;
  readonly partition: number;
}

/** The producers of a partition, with the coordinators' word on the transactions that are open there. */
export async function partitionProducers(engine: Engine, at: Place): Promise<PartitionProducer[]> {
  const producers = await producersAt(engine, at);
  const open = producers.filter(isOpenHere).map(({ producerId }) => producerId);
  const owners = await ownersOf(engine, at, open);
  return producers.map((producer): PartitionProducer => {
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
}

/** Refuses what a coordinator still knows: ended in one partition alone, a transaction would count in some and not in others. */
export async function abortHanging(
  engine: Engine,
  at: Place,
  { producerId, dryRun }: { readonly producerId: number; readonly dryRun: boolean },
): Promise<AbortHangingReply> {
  const { topic, partition } = at;
  const place = `${topic.name}-${partition}`;
  const find = async () => (await producersAt(engine, at)).find((producer) => producer.producerId === producerId);
  const before = await find();
  if (!before) fail(noProducer(place, producerId));
  if (!isOpenHere(before)) fail(nothingOpen(place, producerId));
  const owner = (await ownersOf(engine, at, [producerId])).get(producerId);
  if (owner !== undefined) fail(isCoordinated(place, producerId, owner));
  // It may have ended while the coordinators were asked, and then none of them knows it any more.
  const still = await find();
  if (still?.currentTxnStartOffset !== before.currentTxnStartOffset) fail(nothingOpen(place, producerId));
  if (!dryRun) await writeAbortMarker(engine, at, before);
  return {
    topic: topic.name,
    partition,
    producer_id: producerId,
    producer_epoch: before.producerEpoch,
    first_offset: before.currentTxnStartOffset,
    dry_run: dryRun,
    verdict:
      `the writes of producer ${producerId} to ${place} from offset ${before.currentTxnStartOffset} are aborted; ` +
      "read_committed consumers can continue past them",
  };
}

function isOpenHere({ currentTxnStartOffset }: ProducerState): boolean {
  return currentTxnStartOffset >= 0;
}

const known = (value: number): number | null => (value < 0 ? null : value);

async function producersAt(engine: Engine, { topic, partition }: Place): Promise<readonly ProducerState[]> {
  if (topic.partitions[partition] === undefined) fail(noPartition(topic, partition));
  const deadline = performance.now() + ADMIN_MS;
  for (;;) {
    const found = await producersOf(engine, [{ topic: topic.name, partition }]);
    const producers = found.get(partitionKey(topic.name, partition));
    if (producers) return producers;
    if (performance.now() >= deadline) fail(unreadable(engine, topic.name, partition, "LEADER_NOT_AVAILABLE"));
    await nextMetadata(engine, 100);
  }
}

/** Producer id to the transactional id whose open transaction takes part in this partition, as its coordinator has it. */
async function ownersOf(
  engine: Engine,
  { topic, partition }: Place,
  producerIds: readonly number[],
): Promise<Map<number, string>> {
  if (producerIds.length === 0) return new Map();
  const { transactions, unavailable } = await listTransactions(engine, { producerIds });
  if (unavailable.length > 0)
    fail(
      failureOf(
        "COORDINATOR_NOT_AVAILABLE",
        `cannot check whether a coordinator knows the transaction, because these brokers are not responding: ` +
          unavailable.join(", "),
        { topic: topic.name, partition, unavailable },
      ),
    );
  const described = await describeTransactions(engine, transactions);
  return new Map(
    described
      // One that is not described may take part in it.
      .filter((row) => row.timeout_ms === null || ownValue(row.partitions, topic.name)?.includes(partition))
      .map((row) => [row.producer_id, row.transactional_id]),
  );
}

async function writeAbortMarker(engine: Engine, { topic, partition }: Place, producer: ProducerState): Promise<void> {
  const { producerId, producerEpoch, coordinatorEpoch } = producer;
  const topics = [{ name: topic.name, partitionIndexes: [partition] }];
  const marker = {
    producerId,
    producerEpoch,
    transactionResult: false,
    // Before the first marker none is known; 0 is not above that of any coordinator to come.
    coordinatorEpoch: Math.max(0, coordinatorEpoch),
    transactionVersion: 0,
    topics,
  };
  const deadline = performance.now() + ADMIN_MS;
  const attempts = new Attempts();
  for (;;) {
    const leader = engine.topic(topic.name)?.partitions[partition]?.leader ?? -1;
    const timeoutMs = Math.max(100, deadline - performance.now());
    const result =
      leader < 0
        ? ({ ok: false, reason: "not-sent" } as const)
        : await engine.call(ApiKey.WriteTxnMarkers, newWriteTxnMarkersRequest({ markers: [marker] }), {
            to: { node: leader },
            timeoutMs,
          });
    const code = result.ok ? (result.body.markers[0]?.topics[0]?.partitions[0]?.errorCode ?? -1) : 0;
    const { name, message } = errorFromCode(code);
    if (result.ok && name === "NONE") return;
    attempts.record(result.ok ? name : result.reason);
    const place = `${topic.name}-${partition}`;
    // A second marker ends nothing, so every failure that may pass is tried again.
    const passes = !result.ok || name === "NOT_LEADER_OR_FOLLOWER" || name === "NOT_ENOUGH_REPLICAS";
    if (!passes)
      fail(
        attempts.failure(
          failureOf(name, `the transaction of producer ${producerId} in ${place} could not be aborted: ${message}`, {
            topic: topic.name,
            partition,
          }),
        ),
      );
    if (performance.now() >= deadline)
      fail(attempts.failure(unreadable(engine, topic.name, partition, result.ok ? name : result.reason)));
    await nextMetadata(engine, 100);
  }
}

function noProducer(place: string, producerId: number): Failure {
  return failureOf("UNKNOWN_PRODUCER_ID", `the leader of ${place} has no state for producer ${producerId}`, {
    retriable: false,
    reason: { kind: "unknown-producer" },
  });
}

function nothingOpen(place: string, producerId: number): Failure {
  return failureOf("INVALID_TXN_STATE", `producer ${producerId} has no open transaction in ${place}`);
}

function isCoordinated(place: string, producerId: number, transactionalId: string): Failure {
  return failureOf(
    "INVALID_TXN_STATE",
    `the transaction of producer ${producerId} in ${place} is not hanging: its coordinator tracks it as ${transactionalId}`,
    { transactionalId, reason: { kind: "coordinated-transaction" } },
  );
}
