/**
 * Transactions: visibility to consumers, producer fencing, and atomic commits during failures. The tests use raw
 * requests first, then real clients. `CLIENTS_TARGET=kafka` runs them against Apache Kafka.
 */
import { Kafka, logLevel } from "kafkajs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { coordinatedBy, createAssignedTopic, untilKnown } from "../../references/clients/kafka-requests.ts";
import { RawProducer, type TransactionVersion } from "../../references/clients/raw-producer.ts";
import {
  committedOffset,
  endOffset,
  fetchOnce,
  untilInSync,
  write,
} from "../../references/clients/partition-requests.ts";
import { startTarget, type Target } from "../../references/clients/target.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";

let target: Target;
beforeAll(async () => {
  target = await startTarget();
});
afterAll(() => target?.stop());

const PARTITIONS = [0, 1, 2];

/** Three partitions, each with a different leader. */
async function createTopic(topic: string): Promise<void> {
  const [a, b, c] = target.brokerIds as [number, number, number];
  const replicas = [
    [a, b, c],
    [b, c, a],
    [c, a, b],
  ];
  await createAssignedTopic(target.addressOf(a), topic, replicas);
  const addresses = target.brokerIds.map((id) => target.addressOf(id));
  await untilKnown(addresses, topic, replicas.length);
}

/** Transaction markers are written after the EndTxn response. */
const untilStable = (topic: string, partition: number) =>
  waitFor(
    async () =>
      (await endOffset(target, topic, partition, "read_committed")) ===
      (await endOffset(target, topic, partition, "read_uncommitted")),
    { what: `every transaction in ${topic}-${partition} to be decided` },
  );

test("kafkajs skips an aborted record when its fetch starts inside another aborted transaction, except on Kafka", async () => {
  const topic = "interleaved";
  await createTopic(topic);
  await write(target, topic, 0, ["before"]);
  const [first, second] = [new RawProducer(target, "first", 1), new RawProducer(target, "second", 1)];
  for (const producer of [first, second]) {
    expect(await producer.init()).toBe("NONE");
    expect(await producer.produce(topic, 0, [producer.transactionalId])).toBe("NONE");
  }
  await write(target, topic, 0, ["after"]);
  const kafka = new Kafka({ brokers: target.bootstrapServers.split(","), logLevel: logLevel.NOTHING });
  const consumer = kafka.consumer({ groupId: topic, readUncommitted: false, maxWaitTimeInMs: 100 });
  await using _ = { [Symbol.asyncDispose]: () => consumer.disconnect() };
  const values: string[] = [];
  let lastOffset = "";
  consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload }) => (lastOffset = payload.lastOffset));
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void values.push(String(message.value)) });

  // The last stable offset moves to the second producer's record, so the next fetch starts there.
  expect(await first.end(false)).toBe("NONE");
  await waitFor(() => lastOffset === "1", { what: "the consumer to pass the first aborted record" });
  expect(await second.end(false)).toBe("NONE");
  await waitFor(() => values.includes("after"), { what: "the last record" });
  expect((await fetchOnce(target, topic, 0, "read_committed")).values).toEqual(["before", "after"]);
  // Kafka lists aborted transactions in marker order, which triggers a kafkajs defect (B49).
  expect(values).toEqual(target.name === "kafka" ? ["before", "second", "after"] : ["before", "after"]);
});

const VERSIONS: readonly TransactionVersion[] = [1, 2];

describe.each(VERSIONS)("raw requests, transaction.version %i", (version) => {
  const producer = (name: string, timeoutMs?: number) =>
    new RawProducer(target, `${name}-${version}`, version, timeoutMs);

  test("an open transaction blocks read_committed consumers, also from other producers' later records", async () => {
    const topic = `open-${version}`;
    await createTopic(topic);
    await write(target, topic, 0, ["before"]);
    const mine = producer("open");
    expect(await mine.init()).toBe("NONE");
    expect(await mine.produce(topic, 0, ["a", "b"])).toBe("NONE");
    await write(target, topic, 0, ["behind"]);
    expect(await endOffset(target, topic, 0, "read_committed")).toBe(1);
    expect(await endOffset(target, topic, 0, "read_uncommitted")).toBe(4);
    expect(await fetchOnce(target, topic, 0, "read_committed")).toEqual({
      abortedTransactions: [],
      lastStableOffset: 1,
      highWatermark: 4,
      values: ["before"],
    });
    expect(await fetchOnce(target, topic, 0, "read_uncommitted")).toMatchObject({
      abortedTransactions: null,
      values: ["before", "a", "b", "behind"],
    });
    expect(await mine.end(true)).toBe("NONE");
    await untilStable(topic, 0);
    expect(await fetchOnce(target, topic, 0, "read_committed")).toEqual({
      abortedTransactions: [],
      // The marker has an offset too.
      lastStableOffset: 5,
      highWatermark: 5,
      values: ["before", "a", "b", "behind"],
    });
  });

  test("read_committed hides aborted records, but not the same producer's committed ones", async () => {
    const topic = `aborted-${version}`;
    await createTopic(topic);
    const mine = producer("aborted");
    await mine.init();
    for (const [value, isCommitted] of [
      ["first", true],
      ["no", false],
      ["second", true],
      ["never", false],
    ] as const) {
      for (const partition of PARTITIONS) expect(await mine.produce(topic, partition, [value])).toBe("NONE");
      expect(await mine.end(isCommitted)).toBe("NONE");
    }
    for (const partition of PARTITIONS) {
      await untilStable(topic, partition);
      expect(await fetchOnce(target, topic, partition, "read_committed")).toMatchObject({
        abortedTransactions: [
          { producerId: mine.producerId, firstOffset: 2 },
          { producerId: mine.producerId, firstOffset: 6 },
        ],
        values: ["first", "second"],
      });
      const { values } = await fetchOnce(target, topic, partition, "read_uncommitted");
      expect(values).toEqual(["first", "no", "second", "never"]);
    }
  });

  test("a second producer with the same transactional id fences the first and aborts its transaction", async () => {
    const topic = `fenced-${version}`;
    await createTopic(topic);
    const [first, second] = [producer("fenced"), producer("fenced")];
    await first.init();
    expect(await first.produce(topic, 0, ["of the first"])).toBe("NONE");
    expect(await second.init()).toBe("NONE");
    expect(second.producerId).toBe(first.producerId);
    expect(second.producerEpoch).toBeGreaterThan(first.producerEpoch);
    expect({
      produce: await first.produce(topic, 0, ["late"], true),
      produceElsewhere: await first.produce(topic, 1, ["late"], true),
      add: await first.add(topic, [0]),
      sendOffset: await first.sendOffset(`fenced-${version}`, topic, 0, 1),
      commit: await first.end(true),
      abort: await first.end(false),
    }).toEqual({
      produce: "INVALID_PRODUCER_EPOCH",
      produceElsewhere: "INVALID_PRODUCER_EPOCH",
      add: "PRODUCER_FENCED",
      // Version 1 contacts the transaction coordinator first; version 2 contacts only the group coordinator.
      sendOffset: version === 1 ? "PRODUCER_FENCED" : "INVALID_PRODUCER_EPOCH",
      commit: "PRODUCER_FENCED",
      abort: "PRODUCER_FENCED",
    });
    expect(await second.produce(topic, 0, ["of the second"])).toBe("NONE");
    expect(await second.end(true)).toBe("NONE");
    await untilStable(topic, 0);
    expect((await fetchOnce(target, topic, 0, "read_committed")).values).toEqual(["of the second"]);
    expect(await endOffset(target, topic, 1, "read_uncommitted")).toBe(0);
  });

  test("a transaction that times out is aborted and cannot be committed", async () => {
    const topic = `slow-${version}`;
    await createTopic(topic);
    const mine = producer("slow", 500);
    await mine.init();
    expect(await mine.produce(topic, 0, ["too late"])).toBe("NONE");
    await untilStable(topic, 0);
    expect((await fetchOnce(target, topic, 0, "read_committed")).values).toEqual([]);
    expect(await mine.end(true)).toBe(version === 1 ? "PRODUCER_FENCED" : "INVALID_TXN_STATE");
    expect(await mine.produce(topic, 0, ["still too late"], true)).toBe("INVALID_PRODUCER_EPOCH");
    const successor = producer("slow");
    expect(await successor.init()).toBe("NONE");
    expect(await successor.produce(topic, 0, ["in time"])).toBe("NONE");
    expect(await successor.end(true)).toBe("NONE");
    await untilStable(topic, 0);
    expect((await fetchOnce(target, topic, 0, "read_committed")).values).toEqual(["in time"]);
  });

  test("transactional offsets become visible at the commit, and stable reads must wait until then", async () => {
    const [topic, group] = [`offsets-${version}`, `offsets-${version}`];
    await createTopic(topic);
    const committed = (isStable: boolean) => committedOffset(target, group, topic, 0, isStable);
    const mine = producer("offsets");
    await mine.init();
    expect(await mine.sendOffset(group, topic, 0, 7)).toBe("NONE");
    expect(await committed(true)).toBe("UNSTABLE_OFFSET_COMMIT");
    expect(await committed(false)).toBe(-1);
    expect(await mine.end(true)).toBe("NONE");
    const untilCommitted = () =>
      waitFor(async () => (await committed(true)) === 7, { what: "the offset to be committed" });
    await untilCommitted();
    expect(await mine.sendOffset(group, topic, 0, 9)).toBe("NONE");
    expect(await committed(true)).toBe("UNSTABLE_OFFSET_COMMIT");
    expect(await committed(false)).toBe(7);
    expect(await mine.end(false)).toBe("NONE");
    await untilCommitted();
  });
});

test("transactions stay atomic when the coordinator dies before, during and after their commit", async () => {
  const topic = "coordinator-dies";
  await createTopic(topic);
  const [first, victim] = target.brokerIds as [number, number];
  const open = async (name: string, version: TransactionVersion) => {
    const prefix = `${name}-${version}`;
    const id = await coordinatedBy(target.addressOf(first), victim, prefix, "transaction");
    const producer = new RawProducer(target, id, version);
    await producer.init();
    for (const partition of PARTITIONS) expect(await producer.produce(topic, partition, [prefix])).toBe("NONE");
    expect(await producer.sendOffset(prefix, topic, 0, 5)).toBe("NONE");
    return { producer, prefix };
  };
  const openAll = (names: readonly string[]) =>
    Promise.all(names.flatMap((name) => VERSIONS.map((version) => open(name, version))));
  const before = await openAll(["before"]);
  const meanwhile = await openAll(["a", "b", "c", "d", "e"]);
  const after = await openAll(["after"]);
  for (const { producer } of after) expect(await producer.end(true)).toBe("NONE");
  // Staggered, so that the kill hits each commit at a different stage.
  const ending = meanwhile.map(async ({ producer }, at) => {
    await new Promise((resolve) => setTimeout(resolve, (meanwhile.length - at) * 2));
    return producer.end(true);
  });
  await new Promise((resolve) => setTimeout(resolve, meanwhile.length));
  await target.killBroker(victim);
  expect(await Promise.all(ending)).toEqual(meanwhile.map(() => "NONE"));
  for (const { producer } of before) expect(await producer.end(true)).toBe("NONE");
  const all = [...before, ...meanwhile, ...after].map(({ prefix }) => prefix).toSorted();
  for (const partition of PARTITIONS) {
    await waitFor(() => untilStable(topic, partition).then(() => true), { what: "a leader", timeoutMs: 40_000 });
    expect((await fetchOnce(target, topic, partition, "read_committed")).values.toSorted()).toEqual(all);
  }
  for (const group of all)
    await waitFor(async () => (await committedOffset(target, group, topic, 0)) === 5, {
      what: `the offset of ${group} to be committed`,
    });
  await target.restartBroker(victim);
  await untilInSync(target);
});
