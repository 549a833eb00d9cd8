/** The requests that a record costs on its way from a producer to a tail of the same process. */
import type { PeerNetwork } from "@vitrine/broker";
import { randomBelow, seededRandom } from "@vitrine/core";
import { Admin, type LogRecord, openRecordTail, Producer } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import { ApiKey } from "@vitrine/protocol/types";
import { expect, onTestFinished, test, vi } from "vitest";
import { startBroker } from "../../../connect/test/one-broker.ts";
import { ECHO_WAIT_MS } from "../log/echoed-writes.ts";
import { embeddedEngine } from "./embedded.ts";

const TOPIC = "feed";
const NO_PEERS: PeerNetwork = { setEndpoints() {}, request() {}, probe() {}, onPeerEvent() {} };
const numbers = (count: number) => Array.from({ length: count }, (_, index) => String(index));
const nextTurn = () => new Promise((resolve) => setImmediate(resolve));

async function turnsUntil(holds: () => boolean): Promise<void> {
  while (!holds()) await nextTurn();
}

async function start(configs: Record<string, string> = {}, partitions = 1) {
  const node = await startBroker({
    "transaction.state.log.num.partitions": "1",
    "transaction.state.log.replication.factor": "1",
    "transaction.state.log.min.isr": "1",
  });
  const { broker, engine } = node;
  const closing = new AbortController();
  onTestFinished(() => {
    closing.abort();
    vi.restoreAllMocks();
    return node.stop();
  });
  await new Admin(engine).ensureTopic({ name: TOPIC, partitions, replicationFactor: 1, configs });
  const submit = broker.submit.bind(broker);
  const world = {
    engine,
    /** The engine of another process. */
    foreign: embeddedEngine({ broker, peers: NO_PEERS, nowMs: () => performance.now() }),
    requests: [] as number[],
    waitingFetches: 0,
    losesAcknowledgements: false,
    lostAcknowledgements: 0,
    failsNextFetch: false,
    /** Reads from the end, and resolves when its fetch waits at the leader. */
    async tail() {
      const options = { topic: TOPIC, start: { from: "latest" }, isolation: "committed" } as const;
      const tail = await openRecordTail({ engine, closing: closing.signal }, options);
      const records: (LogRecord & { partition: number })[] = [];
      const fetchesBefore = world.waitingFetches;
      void (async () => {
        for (let event = await tail.next(); event !== null; event = await tail.next())
          if (event.type === "records")
            records.push(...event.records.map((record) => ({ ...record, partition: event.partition })));
      })();
      await turnsUntil(() => world.waitingFetches > fetchesBefore);
      return { records, values: () => records.map(({ value }) => Buffer.from(value!).toString()) };
    },
  };
  vi.spyOn(broker, "submit").mockImplementation((request, from, reply) => {
    const waits = request.apiKey === ApiKey.Fetch && (request.body as { maxWaitMs: number }).maxWaitMs > 0;
    world.requests.push(request.apiKey);
    if (waits && world.failsNextFetch) {
      world.failsNextFetch = false;
      return reply("close");
    }
    if (waits) world.waitingFetches++;
    submit(request, from, (...response) => {
      if (waits) world.waitingFetches--;
      if (request.apiKey === ApiKey.Produce && world.losesAcknowledgements) world.lostAcknowledgements++;
      else reply(...response);
    });
  });
  return world;
}

/** No wait ends until the returned function advances the clock. */
function stopClock(): (elapsedMs: number) => void {
  const startMs = performance.now();
  const now = vi.spyOn(performance, "now").mockReturnValue(startMs);
  return (elapsedMs) => void now.mockReturnValue(startMs + elapsedMs);
}

function writerOf(engine: Engine, options?: ConstructorParameters<typeof Producer>[1]) {
  const producer = new Producer(engine, options);
  const write = (value: string, partition = 0) =>
    producer.produce({ topic: TOPIC, partition, value: Buffer.from(value), timestampMs: 1_000 });
  return { producer, write };
}

test("B111 CO17: a record costs one request, and no fetch for any of the waiting tails", async () => {
  const world = await start();
  const tails = [await world.tail(), await world.tail()];
  const { write } = writerOf(world.engine);
  stopClock();
  world.requests.length = 0;
  for (const value of numbers(100)) await write(value);
  await turnsUntil(() => tails.every(({ records }) => records.length === 100));
  expect(tails.map(({ values }) => values())).toEqual([numbers(100), numbers(100)]);
  expect(world.requests).toEqual(numbers(100).map(() => ApiKey.Produce));
});

test("B111: a fetch returns after 256 echoed offsets, and repeats no record", async () => {
  const world = await start();
  const { values } = await world.tail();
  const { write } = writerOf(world.engine);
  stopClock();
  world.requests.length = 0;
  for (const value of numbers(600)) await write(value);
  await turnsUntil(() => values().length >= 600);
  expect(values()).toEqual(numbers(600));
  expect(world.requests.filter((apiKey) => apiKey === ApiKey.Fetch).length).toBe(2);
});

test("B111: a record whose acknowledgement is lost is fetched after the wait", async () => {
  const world = await start();
  const { values } = await world.tail();
  const advanceTo = stopClock();
  world.losesAcknowledgements = true;
  const { producer, write } = writerOf(world.engine);
  write("lost").catch(() => {});
  await turnsUntil(() => world.lostAcknowledgements === 1);
  await nextTurn();
  expect(values()).toEqual([]);
  advanceTo(ECHO_WAIT_MS + 1);
  await expect.poll(values).toEqual(["lost"]);
  producer.cancel();
});

test.each([
  ["another process", {}, true, "x"],
  ["a topic that sets its timestamp", { "message.timestamp.type": "LogAppendTime" }, false, "x"],
  ["a large batch", {}, false, "x".repeat(5_000)],
])("B111: a record of %s is fetched without a wait", async (_name, configs, isForeign, value) => {
  const world = await start(configs);
  const { records, values } = await world.tail();
  stopClock();
  world.requests.length = 0;
  await writerOf(isForeign ? world.foreign : world.engine).write(value);
  await turnsUntil(() => records.length > 0 && world.requests.includes(ApiKey.Fetch));
  expect(values()).toEqual([value]);
  expect(records[0]!.timestampMs === 1_000).toBe(!("message.timestamp.type" in configs));
});

test("CO17: the first record after a failed fetch is not delayed", async () => {
  const world = await start();
  world.failsNextFetch = true;
  const { values } = await world.tail();
  stopClock();
  await writerOf(world.engine).write("first");
  await expect.poll(values).toEqual(["first"]);
});

test("CO17: a committed reader gets nothing past an open transaction, and no aborted record", async () => {
  const world = await start();
  const { values } = await world.tail();
  const [plain, transactional] = [writerOf(world.engine), writerOf(world.engine, { transactionalId: "t" })];
  await transactional.producer.initTransactions();
  await plain.write("before");
  transactional.producer.beginTransaction();
  await transactional.write("aborted");
  await plain.write("during");
  await nextTurn();
  expect(values()).toEqual(["before"]);
  await transactional.producer.abortTransaction();
  await plain.write("after");
  await expect.poll(values).toEqual(["before", "during", "after"]);
});

test.each([1, 2, 3])("CO17: a tail equals the log when own and foreign writes interleave (seed %i)", async (seed) => {
  const world = await start({}, 3);
  const { records, values } = await world.tail();
  const random = seededRandom(seed);
  const below = (limit: number) => randomBelow(random, limit);
  const writers = [world.engine, world.engine, world.engine, world.foreign].map((engine) => writerOf(engine));
  const writes: Promise<string>[] = [];
  for (const value of numbers(400)) {
    const written = writers[below(writers.length)]!.write(value, below(3));
    writes.push(written.then(({ partition, offset }) => `${partition} ${offset} ${value}`));
    for (let turns = below(6); turns > 0; turns--) await nextTurn();
  }
  const expected = await Promise.all(writes);
  await expect.poll(() => records.length).toBe(expected.length);
  const texts = values();
  expect(records.map(({ partition, offset }, at) => `${partition} ${offset} ${texts[at]}`).toSorted()).toEqual(
    expected.toSorted(),
  );
  for (const ofPartition of Map.groupBy(records, ({ partition }) => partition).values())
    expect(ofPartition.map(({ offset }) => String(offset))).toEqual(numbers(ofPartition.length));
});
