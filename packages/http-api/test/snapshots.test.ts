/** `history()` and `latest()` with the subscription from their cursor, compared with the whole log. */
import { parseValue, valueJson } from "@vitrine/api";
import { ANONYMOUS, randomBelow, seededRandom } from "@vitrine/core";
import { Admin, Producer } from "@vitrine/kafka-client";
import type { ConsumerRecord, Gap, RecordsClient, SubscribeOptions } from "@vitrine/live-client/browser";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { LatestStates } from "../src/reading/latest/latest-states.ts";
import type { KeySet } from "../src/reading/shared-tail/state/key-index.ts";
import { startSite } from "./page-site.ts";

const site = await startSite();
const { engine } = site;
const admin = new Admin(engine);
const SEEDS = Array.from({ length: 3 }, (_, run) => fc.readConfigureGlobal().seed! + run);

function untilCaughtUp(client: RecordsClient, topic: string, options: SubscribeOptions) {
  return new Promise<ConsumerRecord[]>((resolve, onError) => {
    const records: ConsumerRecord[] = [];
    const subscription = client.subscribe(topic, (batch) => void records.push(...batch), {
      ...options,
      onError,
      onCaughtUp() {
        subscription.close();
        resolve(records);
      },
    });
  });
}

const byTime = (records: readonly ConsumerRecord[]) => records.toSorted((a, b) => a.timestampMs - b.timestampMs);
const idOf = ({ partition, offset }: ConsumerRecord) => `${partition}:${offset}`;
const valuesOf = (records: readonly ConsumerRecord[]) => records.map(({ value }) => value);
const clientOf = async (topic: string, limit = {}) => (await site.page(() => ({ topics: [topic], ...limit }))).client;

function folded(records: readonly ConsumerRecord[]): ConsumerRecord[] {
  const last = new Map(byTime(records).map((record) => [record.key, record]));
  return byTime([...last.values()].filter(({ key, text }) => key !== null && text !== null));
}

test.each(SEEDS)("LV1 LV2 a snapshot and its subscription have each record once, seed %d", async (seed) => {
  const random = seededRandom(seed);
  const pick = <Item>(items: readonly Item[]) => items[randomBelow(random, items.length)] as Item;
  let [partitions, timestampMs] = [2, Date.now() - 60_000];
  const topic = await site.newTopic(partitions);
  const limits = [{}, {}, { keys: ["a1", "b1"] }, { keys: ["b1"], key_prefixes: ["a"] }];
  const clients = await Promise.all(limits.map((limit) => clientOf(topic, limit)));
  const [plain, transactional] = [new Producer(engine), new Producer(engine, { transactionalId: topic })];
  onTestFinished(async () => {
    await Promise.all([plain.close(), transactional.close()]);
  });
  await transactional.initTransactions();
  const newRecord = () => ({
    topic,
    partition: randomBelow(random, partitions),
    key: pick(["a1", "a2", "b1", '"b1"', "", "é", Uint8Array.of(0x61, 0xff), null]),
    value: pick([null, "null", "text", '{"id":\n9007199254740993}', Uint8Array.of(0xfe)]),
    timestampMs: ++timestampMs,
  });
  /** `readableMs`: the records up to this time were readable before the call. */
  const snapshot = async (readableMs: number) => {
    const client = pick(clients);
    const options = {
      ...pick([{}, { filter: { key: "a1" } }, { filter: { keyPrefix: "a" } }]),
      ...pick([{}, {}, { partitions: [1] }]),
    };
    const [state, page] = await Promise.all([
      client.latest(topic, options),
      client.history(topic, { ...options, limit: 9 }),
    ]);
    return { client, options, state, page, readableMs };
  };
  const snapshots: ReturnType<typeof snapshot>[] = [];
  for (let round = 0; round < 4; round++) {
    if (round === 2) await site.admin("PATCH", `/topics/${topic}`, { partitions: ++partitions });
    const readableMs = timestampMs;
    transactional.beginTransaction();
    for (const producer of [plain, transactional, plain]) {
      snapshots.push(snapshot(readableMs));
      await producer.produceAll(Array.from({ length: 8 }, newRecord));
    }
    await snapshots.at(-1);
    await (pick([true, false]) ? transactional.commitTransaction() : transactional.abortTransaction());
    // It waits for the transaction's markers.
    await expect.poll(() => isStable(topic), { interval: 2 }).toBe(true);
  }
  for (const { client, options, state, page, readableMs } of await Promise.all(snapshots)) {
    expect(parseValue(valueJson({ state, page }))).toStrictEqual({ state, page });
    const log = await untilCaughtUp(client, topic, { ...options, from: "earliest" });
    const changes = await untilCaughtUp(client, topic, { ...options, from: state.cursor });
    const later = new Set(changes.map(idOf));
    expect(byTime(state.records)).toEqual(folded(log.filter((record) => !later.has(idOf(record)))));
    expect(changes.filter((record) => record.timestampMs <= readableMs)).toEqual([]);
    const earlier = await client.history(topic, { ...options, before: page.earlier, limit: 1_000 });
    const live = await untilCaughtUp(client, topic, { ...options, from: page.cursor });
    expect(byTime([...earlier.records, ...page.records, ...live])).toEqual(byTime(log));
  }
});

async function isStable(topic: string): Promise<boolean> {
  const end = async (isolation: string) =>
    (await site.admin<{ end: string }>("GET", `/topics/${topic}/records?order=newest&limit=1&isolation=${isolation}`))
      .end;
  return (await end("committed")) === (await end("uncommitted"));
}

test("LV1 LV3 the state follows the creation, trimming and recreation of its topic", async () => {
  const client = await clientOf("late");
  const empty = await client.latest("late");
  expect(empty).toEqual({ records: [], cursor: "earliest", scope: expect.any(String) });
  await expect(client.history("late")).rejects.toMatchObject({ problem: { status: 404 } });
  expect(await client.history("late", { allowMissing: true })).toMatchObject({ records: [], cursor: "earliest" });
  await site.admin("PUT", "/topics/late", { partitions: 1 });
  await site.write(
    "late",
    [1, 2].map((value) => ({ key: `k${value}`, value })),
  );
  const snapshots = [await client.latest("late"), await client.history("late")];
  await admin.deleteRecords({ topic: "late", partition: 0 }, 1);
  expect(valuesOf((await client.latest("late")).records)).toEqual([2]);
  await expect(client.latest("late", { partitions: [-1] })).rejects.toThrow("partitions");
  await fetch(`${site.url}/topics/late`, { method: "DELETE", headers: site.headers });
  await site.admin("PUT", "/topics/late", { partitions: 1 });
  await site.write("late", [{ key: "k3", value: 3 }]);
  expect(valuesOf((await client.latest("late")).records)).toEqual([3]);
  for (const { cursor: from } of snapshots) {
    const gaps: Gap[] = [];
    expect(valuesOf(await untilCaughtUp(client, "late", { from, onGap: (gap) => gaps.push(gap) }))).toEqual([3]);
    expect(gaps).toMatchObject([{ reason: "topic_recreated" }]);
  }
});

test("history() reads since a time, and latest() rejects that option", async () => {
  const topic = await site.newTopic();
  const client = await clientOf(topic);
  await site.write(topic, [{ value: "old", timestamp: Date.now() - 7_200_000 }, { value: "new" }]);
  expect(valuesOf((await client.history(topic, { since: "1h" })).records)).toEqual(["new"]);
  await expect(client.latest(topic, { since: "1h" } as never)).rejects.toThrow("no option since");
});

/** A topic that takes several fetches, and a server's tables with these limits. */
async function longLog(limits: ConstructorParameters<typeof LatestStates>[1]) {
  const name = await site.newTopic();
  // Two of these batches exceed the size of a snapshot's fetch.
  const records = Array.from({ length: 100 }, (_, at) => ({ key: `k${at}`, value: "x".repeat(2_100) }));
  for (let batch = 0; batch < 4; batch++) await site.write(name, records);
  const { signal } = new AbortController();
  const states = new LatestStates(signal, limits);
  const caller = { engine, tails: { engine, scope: "", identity: { principal: ANONYMOUS } } };
  const read = (keys: KeySet | null = null) =>
    states.read(caller, { topic: engine.topic(name)!, partitions: [0], keys }, signal);
  return { name, read };
}

test("LV3 LV4 concurrent callers share a round, and the next round continues it", async () => {
  const { name, read } = await longLog({ roundMs: 0 });
  for (const left of [300, 200, 100])
    await Promise.all(
      [read(), read()].map((state) => expect(state).rejects.toThrow(`${left} offsets of ${name} remain`)),
    );
  expect((await read()).records).toHaveLength(100);
  expect((await (await clientOf(name)).latest(name)).records).toHaveLength(100);
});

test("LV5 a state that is too large is an error, and a part of it can be read", async () => {
  const { read } = await longLog({ tableBytes: 50_000 });
  await expect(read()).rejects.toThrow("take more than 50000 bytes");
  expect((await read({ keys: [], prefixes: ["k1"] })).records).toHaveLength(11);
  await expect((await longLog({ totalBytes: 1 })).read()).rejects.toThrow("bytes together");
});

test("a duration starts that long before the server's time", async () => {
  const topic = await site.newTopic();
  await site.write(
    topic,
    [90, 30].map((value) => ({ value, timestamp: Date.now() - value * 60_000 })),
  );
  const client = await clientOf(topic);
  expect(valuesOf(await untilCaughtUp(client, topic, { from: "1h" }))).toEqual([30]);
  expect(valuesOf(await untilCaughtUp(client, topic, { from: "9999w" }))).toEqual([90, 30]);
  await expect(untilCaughtUp(client, topic, { from: "1.5" })).rejects.toMatchObject({ status: 422 });
  expect(await site.admin("GET", `/topics/${topic}/records?timestamp=1h`)).toMatchObject({ records: [{ value: 30 }] });
});
