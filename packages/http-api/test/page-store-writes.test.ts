/** A store's writes, with page tokens on a real broker. */
import { randomBelow, seededRandom } from "@vitrine/core";
import { Admin, Producer } from "@vitrine/kafka-client";
import { feedStore, latestStore, type LatestStoreOptions } from "@vitrine/live-client/browser";
import { expect, test } from "vitest";
import { startSite } from "./page-site.ts";

const site = await startSite();
const EDITOR = { topics: ["*"], operations: ["READ", "WRITE"], subject: "ann" };
const increment = (count: unknown = 0) => (count as number) + 1;

async function open(topic: string, grant: object = EDITOR, options: LatestStoreOptions = {}, blocksWebSockets = false) {
  const page = await site.page(() => grant, { blocksWebSockets });
  return { ...page, store: latestStore(page.client, topic, options) };
}

test.each([false, true])(
  "a store reads its own sets and deletes, also with WebSockets blocked: %s",
  async (isBlocked) => {
    const { store } = await open(await site.newTopic(3), EDITOR, {}, isBlocked);
    for (const value of [0, "", "12", "null", false, { a: [null] }]) {
      await store.set("k", value);
      expect(store.getSnapshot().entry("k")).toEqual({
        value,
        sender: "ann",
        version: expect.any(String),
        isPending: false,
      });
    }
    await store.delete("k");
    expect(store.getSnapshot().entry("k")).toBeUndefined();
  },
);

test("a set resolves if the token cannot read its key, and is rolled back if it cannot write it", async () => {
  const topic = await site.newTopic();
  const grant = {
    grants: [
      { topics: [topic], keys: ["read"] },
      { topics: [topic], keys: ["write"], operations: ["WRITE"] },
    ],
  };
  await site.write(topic, [{ key: "read", value: 1 }]);
  const { store } = await open(topic, grant);
  await expect(store.set("read", 2)).rejects.toMatchObject({ problem: { status: 403, side_effects: "none" } });
  await store.set("write", 2);
  expect([...store.getSnapshot().values]).toEqual([["read", 1]]);
  expect(store.toInitial()!.keyIds).toHaveLength(1);
});

test.each(["in turn", "at once"])(
  "eight pages that each update a counter 100 times %s count 800",
  { timeout: 120_000 },
  async (mode) => {
    const topic = await site.newTopic(3);
    const counts = await Promise.all(
      Array.from({ length: 8 }, async () => {
        const { store } = await open(topic);
        const [shown, results] = [[] as number[], [] as Promise<unknown>[]];
        store.subscribe(({ values }) => shown.push(Number(values.get("k") ?? 0)));
        while (results.length < 100) {
          results.push(store.update("k", increment));
          if (mode === "in turn") await results.at(-1);
        }
        const own = await Promise.all(results);
        expect(shown).toEqual(shown.toSorted((a, b) => a - b));
        return own;
      }),
    );
    expect(new Set(counts.flat())).toEqual(new Set(Array.from({ length: 800 }, (_, at) => at + 1)));
  },
);

test.each([true, false])(
  "an update whose response is lost applies once; it had a conflict: %s",
  async (hasConflict) => {
    const topic = await site.newTopic();
    const { store, network } = await open(topic);
    store.subscribe(() => {});
    await store.set("k", 1);
    await expect.poll(() => store.getSnapshot().isCurrent).toBe(true);
    network.dropsResponses = true;
    if (hasConflict) await site.write(topic, [{ key: "k", value: 10 }]);
    const updates = Promise.all(["k", "marker"].map((key) => store.update(key, increment)));
    await expect.poll(() => site.admin("GET", `/topics/${topic}/latest`)).toMatchObject({ records: { length: 2 } });
    network.dropConnections();
    network.dropsResponses = false;
    expect(await updates).toEqual([hasConflict ? 11 : 2, 1]);
  },
);

test.each([0, 1])(
  "an update, set and delete find their key in partition %d, despite its future timestamp",
  async (partition) => {
    const topic = `moved-${partition}`;
    await site.admin("PUT", `/topics/${topic}`, { partitions: 2, config: { "cleanup.policy": "compact" } });
    await site.write(
      topic,
      ["a", "b", "c"].map((key) => ({ key, value: 1, partition, timestamp: Date.now() + 60_000 })),
    );
    const { store } = await open(topic);
    await store.update("a", increment);
    await Promise.all([store.set("b", 3), store.delete("c")]);
    expect(Object.fromEntries(store.getSnapshot().values)).toEqual({ a: 2, b: 3 });
  },
);

test.each<LatestStoreOptions>([{ filter: { key: "k" } }, { from: "latest" }])(
  "a store with %j can update",
  async (options) => {
    const topic = await site.newTopic(2);
    await site.write(topic, [{ key: "k", value: 1 }]);
    expect(await (await open(topic, EDITOR, options)).store.update("k", increment)).toBe(2);
  },
);

test.each([false, true])(
  "load() has another client's acknowledged write; with a listener: %s (PW11)",
  async (listens) => {
    const topic = await site.newTopic(3);
    const { client, store } = await open(topic);
    const feed = feedStore(client, [topic, "missing"], { from: "earliest", filter: { keyPrefix: "k" } });
    const writer = await open(topic);
    if (listens) for (const one of [store, feed]) one.subscribe(() => {});
    for (let count = 1; count <= 15; count++) {
      await writer.client.produce(
        topic,
        [`k${count}`, "other"].map((key) => ({ key, value: count })),
      );
      const [{ values }, { records }] = await Promise.all([store.load(), feed.load()]);
      expect([values.get(`k${count}`), values.get("other"), records.length]).toEqual([count, count, count]);
    }
  },
);

test("an oversized update fails alone", async () => {
  const { store } = await open(await site.newTopic());
  await store.set("k", "a");
  const updates = ["b", "x".repeat(2e6), "c"].map((text) => store.update("k", (value) => (value as string) + text));
  const reason = { problem: { hint: expect.stringContaining("several keys") } };
  expect(await Promise.allSettled(updates)).toMatchObject([{ value: "ab" }, { reason }, { value: "abc" }]);
});

test.each([1, 2, 3, 4])(
  "stores agree on keys in several partitions, and their writes win: seed %d (LV9, PW9)",
  async (seed) => {
    const [topic, random, futureMs] = [`split-${seed}`, seededRandom(seed), Date.now() + 60_000];
    const below = (count: number) => randomBelow(random, count);
    const keys = Array.from({ length: 12 }, (_, at) => `é${at}`);
    await site.admin("PUT", `/topics/${topic}`, { partitions: 3, config: { "cleanup.policy": "compact" } });
    // A token with few keys is served from the key index.
    const { client, store } = await open(topic, seed % 2 ? EDITOR : { ...EDITOR, keys });
    const stores = [store];
    const expectAgreement = async () => {
      const state = new Map((await client.latest(topic)).records.map(({ key, value }) => [key, value]));
      for (const one of stores) await expect.poll(() => one.getSnapshot().values, { interval: 5 }).toEqual(state);
      return [...state.values()];
    };
    store.subscribe(() => {});
    for (let round = 0; round < 6; round++) {
      await client.produce(
        topic,
        keys.map((key) => ({
          key,
          value: below(3) ? round : null,
          partition: below(3),
          timestampMs: futureMs + below(3),
        })),
      );
      for (const initial of [await client.latest(topic), store.toInitial()]) {
        // A copy counts as another client, so each store keeps records of its own.
        stores.push(latestStore({ ...client }, topic, { initial }));
        stores.at(-1)!.subscribe(() => {});
      }
      await expectAgreement();
    }
    const writer = stores.at(-2)!;
    for (const value of [9, null, 8]) {
      await Promise.all(keys.map((key) => (value ? writer.set(key, value) : writer.delete(key))));
      expect(await expectAgreement()).toEqual(value ? keys.map(() => value) : []);
    }
  },
);

test("a store of one key shows another partition's value when that becomes the newest (LV1)", async () => {
  const [topic, futureMs] = [await site.newTopic(2), Date.now() + 60_000];
  await site.write(
    topic,
    [0, 1].map((partition) => ({ key: "k", value: partition, partition, timestamp: futureMs + partition })),
  );
  const { client, store } = await open(topic, EDITOR, { filter: { key: "k" } });
  store.subscribe(() => {});
  await expect.poll(() => store.getSnapshot().isCurrent).toBe(true);
  await store.set("k", 2);
  expect((await client.latest(topic)).records).toMatchObject([{ value: 2 }]);
  await site.write(topic, [{ key: "k", value: 3, partition: 1 }]);
  await expect.poll(() => store.getSnapshot().values.get("k")).toBe(0);
});

test("a write behind an open transaction is not echoed, also if that one's records are deleted (B111)", async () => {
  const topic = await site.newTopic();
  await site.write(topic, [{ key: "deleted", value: 1 }]);
  const { store } = await open(topic);
  store.subscribe(() => {});
  await store.load();
  const producer = new Producer(site.engine, { transactionalId: topic });
  await producer.initTransactions();
  producer.beginTransaction();
  await producer.produce({ topic, key: "open", value: "1" });
  await new Admin(site.engine).deleteRecords({ topic, partition: 0 }, 2);
  await expect.poll(store.getSnapshot).toMatchObject({ values: { size: 0 }, isCurrent: true });
  await site.write(topic, [{ key: "behind", value: 1 }]);
  await expect.poll(store.getSnapshot).toMatchObject({ values: { size: 0 }, staleReason: "transaction" });
  await producer.close();
  await expect.poll(() => [...store.getSnapshot().values.keys()]).toEqual(["behind"]);
});
