import { errorCode, type ErrorName, randomBelow, seededRandom, type TopicPartition } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import type { WriteTxnMarkersRequest } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import type { BrokerCalls } from "../requests/broker-calls.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { MarkerDelivery, type MarkersToWrite } from "./marker-delivery.ts";

const BROKERS = [11, 12, 13];
const COMMIT_TIMEOUT_MS = 400;
const PARTITIONS = ["orders", "payments", "deleted"].flatMap((topic) =>
  [0, 3, 7].map((partition) => ({ topic, partition })),
);
const ERRORS: ErrorName[] = ["NOT_LEADER_OR_FOLLOWER", "NOT_ENOUGH_REPLICAS", "INVALID_PRODUCER_EPOCH"];
const nameOf = ({ topic, partition }: TopicPartition) => `${topic}-${partition}`;

/** The model of one transaction. */
interface Transaction {
  readonly markers: MarkersToWrite;
  /** Partitions that need no further marker, because their leader has responded or their topic is deleted. */
  readonly settled: Set<string>;
  readonly reported: string[];
  readonly deadlineMs: number;
  cancel: () => void;
  isCancelled: boolean;
  releases: number;
}

interface Call {
  readonly to: number;
  readonly body: WriteTxnMarkersRequest;
  readonly onResponse: (response: object | null) => void;
}

test.each([1, 2, 3, 4, 5, 6])("each partition gets its transaction's marker despite failures, seed %i", (seed) => {
  const random = seededRandom(seed);
  const oneIn = (count: number) => randomBelow(random, count) === 0;
  const pick = <Item>(items: readonly Item[]) => items[randomBelow(random, items.length)]!;
  const brokers = new Map(BROKERS.map((id) => [id, { fenced: false }]));
  const newTopic = () => ({ partitions: new Map([0, 3, 7].map((index) => [index, { leader: pick(BROKERS) }])) });
  const topicsByName = new Map(["orders", "payments"].map((name) => [name, newTopic()]));
  const partitions = [...topicsByName.values()].flatMap((topic) => [...topic.partitions.values()]);
  /** By producer id. */
  const transactions = new Map<number, Transaction>();
  const turns: (() => void)[] = [];
  const inFlight: Call[] = [];
  const warnings: string[] = [];
  const expectedWarnings: string[] = [];
  const runtime = {
    nowMs: 1_000,
    settings: { transactions: { commitTimeoutMs: COMMIT_TIMEOUT_MS } },
    enqueue: (turn: () => void) => turns.push(turn),
    logger: (level: string, line: string) => warnings.push(`${level} ${line}`),
  };
  const call = (to: number, _queue: string, { body }: Pick<Call, "body">, onResponse: Call["onResponse"]) => {
    inFlight.push({ to, body, onResponse });
    expect(inFlight.filter((other) => other.to === to).length).toBeLessThanOrEqual(5);
    for (const { topics, ...marker } of body.markers) {
      const { markers, isCancelled, settled } = transactions.get(marker.producerId)!;
      const { producerEpoch, coordinatorEpoch, transactionVersion, commits } = markers;
      expect(marker).toMatchObject({ producerEpoch, coordinatorEpoch, transactionVersion, transactionResult: commits });
      expect(isCancelled).toBe(false);
      const missing = markers.partitions.map(nameOf).filter((name) => !settled.has(name));
      const sent = topics.flatMap(({ name, partitionIndexes }) => partitionIndexes.map((index) => `${name}-${index}`));
      expect(sent.filter((name) => !missing.includes(name))).toEqual([]);
    }
  };
  const image = () => ({ topicsByName, brokers }) as unknown as MetadataImage;
  const delivery = new MarkerDelivery(runtime as unknown as Runtime, { call } as unknown as BrokerCalls, image);
  const isComplete = ({ reported, markers }: Transaction) => reported.length === markers.partitions.length;

  function decide(): void {
    const number = transactions.size;
    const markers: MarkersToWrite = {
      type: "writeMarkers",
      deliveryId: 900 + number,
      transactionalId: `transfer-${number}`,
      producerId: 5_000 + number,
      producerEpoch: 100 + number,
      coordinatorEpoch: 300 + number,
      commits: oneIn(2),
      transactionVersion: pick([1, 2]),
      partitions: PARTITIONS.filter(() => oneIn(2)),
    };
    const transaction: Transaction = {
      markers,
      settled: new Set(markers.partitions.filter(({ topic }) => topic === "deleted").map(nameOf)),
      reported: [],
      deadlineMs: runtime.nowMs + COMMIT_TIMEOUT_MS,
      cancel: () => {},
      isCancelled: false,
      releases: 0,
    };
    transactions.set(markers.producerId, transaction);
    transaction.cancel = delivery.deliver(markers, (written) => {
      // The report of deleted partitions is queued at once, so it can follow a cancellation in the same turn.
      if (transaction.isCancelled) expect(written.filter(({ topic }) => topic !== "deleted")).toEqual([]);
      expect(written.map(nameOf).filter((name) => !transaction.settled.has(name))).toEqual([]);
      transaction.reported.push(...written.map(nameOf));
    });
    delivery.afterDelivery(markers.transactionalId, () => transaction.releases++);
  }

  function respond(mayFail: boolean): void {
    const [{ to, body, onResponse }] = inFlight.splice(randomBelow(random, inFlight.length), 1) as [Call];
    if (mayFail && oneIn(6)) return onResponse(null);
    const write = (producerId: number, topic: string, partitionIndex: number) => {
      const transaction = transactions.get(producerId)!;
      const name = `${topic}-${partitionIndex}`;
      let error: ErrorName = mayFail && oneIn(4) ? pick(ERRORS) : "NONE";
      if (mayFail && oneIn(40)) error = "TRANSACTION_COORDINATOR_FENCED";
      if (topicsByName.get(topic)!.partitions.get(partitionIndex)!.leader !== to) error = "NOT_LEADER_OR_FOLLOWER";
      if (error === "NONE" || error === "INVALID_PRODUCER_EPOCH") transaction.settled.add(name);
      if (error === "TRANSACTION_COORDINATOR_FENCED") transaction.isCancelled = true;
      if (error === "TRANSACTION_COORDINATOR_FENCED" || error === "INVALID_PRODUCER_EPOCH") {
        const { transactionalId, producerEpoch } = transaction.markers;
        const subject = `transaction ${transactionalId} (producer ${producerId}, epoch ${producerEpoch})`;
        expectedWarnings.push(`warn ${subject}: ${name} rejected its marker as stale (${error})`);
      }
      return { partitionIndex, errorCode: errorCode(error) };
    };
    const markers = body.markers.map(({ producerId, topics }) => ({
      producerId,
      topics: topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((index) => write(producerId, name, index)),
      })),
    }));
    onResponse({ markers });
  }

  /** As in a broker, the part is ticked only when its deadline is due. */
  function advance(durationMs: number): void {
    runtime.nowMs += durationMs;
    if (delivery.nextDeadlineMs() <= runtime.nowMs) delivery.tick();
    while (turns.length > 0) turns.shift()!();
    const all = [...transactions.values()];
    const isReleased = (one: Transaction) => isComplete(one) || one.deadlineMs <= runtime.nowMs;
    expect(all.map(({ releases }) => releases).join()).toBe(all.map((one) => Number(isReleased(one))).join());
  }

  for (let step = 0; step < 60; step++) {
    if (oneIn(10) && transactions.size > 0) {
      const transaction = pick([...transactions.values()]);
      transaction.isCancelled = true;
      transaction.cancel();
    }
    if (oneIn(4)) {
      pick(partitions).leader = pick([-1, ...BROKERS]);
      brokers.get(pick(BROKERS))!.fenced = oneIn(3);
      delivery.applyDelta();
    }
    while (oneIn(3)) decide();
    while (inFlight.length > 0 && oneIn(2)) respond(true);
    advance(randomBelow(random, 30));
  }
  for (const broker of brokers.values()) broker.fenced = false;
  for (const partition of partitions) partition.leader = pick(BROKERS);
  for (let step = 0; step < 10; step++) {
    while (inFlight.length > 0) respond(false);
    advance(50);
  }

  for (const { markers, reported, isCancelled } of transactions.values())
    if (!isCancelled) expect(reported.toSorted()).toEqual(markers.partitions.map(nameOf).toSorted());
  expect(warnings.toSorted()).toEqual(expectedWarnings.toSorted());
  expect(delivery.nextDeadlineMs()).toBe(Infinity);
});
