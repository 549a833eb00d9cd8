/** The client's stores, with page tokens on a real broker. */
import {
  type Feed,
  feedStore,
  type Latest,
  latestStore,
  type RecordsClient,
  type Store,
} from "@vitrine/live-client/browser";
import { expect, onTestFinished, test, vi } from "vitest";
import { until } from "./live-server.ts";
import { startSite } from "./page-site.ts";

const site = await startSite();
const ALL = { topics: ["*"] };
const range = (from: number, end: number) => Array.from({ length: end - from }, (_, at) => from + at);
const numbered = (from: number, end: number) => range(from, end).map((value) => ({ key: `k${value % 2}`, value }));

type AnyStore = Store<Feed<unknown> | Latest<unknown>>;

function contents({ getSnapshot }: AnyStore) {
  const now = getSnapshot();
  if ("values" in now) return Object.fromEntries(now.values);
  return now.records.map(({ value }) => value as number).toSorted((a, b) => a - b);
}

function listen(store: AnyStore): () => void {
  const stop = store.subscribe(() => {});
  onTestFinished(stop);
  return stop;
}

const expectShown = (store: AnyStore, expected: unknown) =>
  expect
    .poll(() => [store.getSnapshot().status, contents(store)], { interval: 5, timeout: 10_000 })
    .toEqual(["caught-up", expected]);

async function renew(client: RecordsClient): Promise<void> {
  await client.renewToken();
  await new Promise((resolve) => client.onStatus(({ state }) => state === "live" && resolve(state)));
}

test("CS1 a feed continues after its initial page, and loads the records before it", async () => {
  const topic = await site.newTopic(3);
  const { client } = await site.page(() => ALL);
  await site.write(topic, numbered(0, 10));
  const initial = structuredClone(await client.history(topic, { limit: 4 }));
  await site.write(topic, numbered(10, 15));
  const feed = feedStore(client, topic, { initial });
  expect([contents(feed).length, feed.getSnapshot().hasEarlier]).toEqual([4, true]);
  listen(feed);
  await feed.getSnapshot().loadEarlier();
  await expectShown(feed, range(0, 15));
  expect(() => feedStore(client, topic, { initial: initial.records as never })).toThrow("no cursor");
});

test("CS1 CS2 a feed whose listener leaves at every change gets each record once", async () => {
  const { client } = await site.page(() => ALL);
  const topics = [await site.newTopic(2), "created-later"];
  const feed = feedStore(client, topics);
  const stopFirst = listen(feed);
  await expectShown(feed, []);
  stopFirst();
  for (const value of range(0, 4)) {
    await site.write(topics[value % 2]!, [{ value }]);
    const before = feed.getSnapshot();
    await new Promise<void>((resolve) => {
      const stop: () => void = feed.subscribe(({ records }) => records.length > value && resolve(stop()));
    });
    expect([before.records.length, contents(feed)]).toEqual([value, range(0, value + 1)]);
  }
});

const MODES = ["listening", "listening after it is deleted", "hidden", "hidden until it is deleted"];

test.each(MODES)("CS4 a topic is recreated while %s", async (mode) => {
  const topic = await site.newTopic(3);
  const { client } = await site.page(() => ALL);
  await site.write(
    topic,
    numbered(0, 2).map((record) => ({ ...record, partition: 2 * record.value })),
  );
  const stores = [feedStore(client, topic, { from: "earliest" }), latestStore(client, topic)] as const;
  const { cursor: from } = await client.latest(topic);
  const stops = stores.map(listen);
  await Promise.all([expectShown(stores[0], [0, 1]), expectShown(stores[1], { k0: 0, k1: 1 })]);
  if (mode.startsWith("hidden")) for (const stop of stops) stop();
  await site.admin("DELETE", `/topics/${topic}`);
  if (mode.endsWith("deleted")) {
    stores.forEach(listen);
    await Promise.all([expectShown(stores[0], []), expectShown(stores[1], {})]);
  }
  await site.admin("PUT", `/topics/${topic}`, { partitions: 1 });
  await site.write(topic, [{ key: "new", value: 9 }]);
  stores.forEach(listen);
  await Promise.all([expectShown(stores[0], [9]), expectShown(stores[1], { new: 9 })]);
  expect(stores.map((store) => store.getSnapshot().gap?.reason)).toEqual(["topic_recreated", undefined]);
  const fromDeleted = latestStore(client, topic, { from });
  listen(fromDeleted);
  await expectShown(fromDeleted, { new: 9 });
});

test.each(["listening", "hidden"])("CS3 the token gains a key, and then the user changes, while %s", async (mode) => {
  const topic = await site.newTopic();
  await site.write(topic, numbered(0, 2));
  let grant = { subject: "ann", keys: ["k0"] };
  const { client } = await site.page(() => ({ topics: [topic], ...grant }));
  const feed = feedStore(client, topic, { initial: await client.history(topic) });
  const latest = latestStore(client, topic);
  let stops = [feed, latest].map(listen);
  const change = async (next: typeof grant) => {
    if (mode === "hidden") for (const stop of stops) stop();
    grant = next;
    await renew(client);
    const shown = [feed, latest].map(contents);
    stops = [feed, latest].map(listen);
    return shown;
  };
  await Promise.all([expectShown(feed, [0]), expectShown(latest, { k0: 0 })]);
  await change({ subject: "ann", keys: ["k0", "k1"] });
  await expectShown(latest, { k0: 0, k1: 1 });
  expect(await change({ subject: "bob", keys: ["k1"] })).toEqual([[], {}]);
  await Promise.all([expectShown(feed, [1]), expectShown(latest, { k1: 1 })]);
});

test("CS5 CS6 the bytes of a latest store grow with the keys, at its start and after a long absence", async () => {
  const topic = await site.newTopic();
  const { client, network } = await site.page(() => ALL);
  await site.write(topic, [{ key: "other", value: 0 }, ...numbered(0, 5_000)]);
  const latest = latestStore(client, topic, { filter: { keyPrefix: "k" } });
  const stop = listen(latest);
  await expectShown(latest, { k0: 4_998, k1: 4_999 });
  expect(network.responseBytes).toBeLessThan(5_000);
  stop();
  await site.write(topic, [...numbered(0, 9_000), { key: "k0", tombstone: true }]);
  listen(latest);
  await expectShown(latest, { k1: 8_999 });
  expect(network.responseBytes).toBeLessThan(150_000);
});

test("CS6 CS7 a complete backlog needs no load, and one whose delete has expired does", async () => {
  const topic = await site.newTopic();
  const { client } = await site.page(() => ALL);
  await site.write(topic, numbered(0, 2));
  const initial = await client.latest(topic);
  await site.write(topic, [{ key: "k0", tombstone: true }, ...numbered(3, 4)]);
  const loads = vi.spyOn(client, "latest");
  for (const expectedLoads of [0, 1]) {
    const latest = latestStore(client, topic, { initial });
    const stop = listen(latest);
    await expectShown(latest, { k1: 3 });
    expect(loads).toHaveBeenCalledTimes(expectedLoads);
    stop();
    await site.admin("DELETE", `/topics/${topic}/partitions/0/records?before=3`);
  }
});

test("CS5 a latest store waits for its topic, and one that was denied loads after a grant", async () => {
  let topics = ["other"];
  const { client } = await site.page(() => ({ topics }));
  const latest = latestStore(client, "awaited", { onError() {} });
  listen(latest);
  await until(() => latest.getSnapshot().error?.status === 403);
  topics = ["awaited"];
  await renew(client);
  await expectShown(latest, {});
  await site.write("awaited", numbered(0, 1));
  await expectShown(latest, { k0: 0 });
});

test.each([
  [404, "reads the log", 1],
  [503, "retries", 2],
])("CS5 after a proxy's %d, a latest store %s", async (status, _outcome, expectedLoads) => {
  const topic = await site.newTopic();
  const { client } = await site.page(() => ALL);
  await site.write(topic, numbered(0, 4));
  const send = fetch;
  let loads = 0;
  vi.stubGlobal("fetch", async (url: string, init: RequestInit) =>
    url.includes("/latest") && ++loads === 1 ? new Response("", { status }) : send(url, init),
  );
  onTestFinished(() => void vi.unstubAllGlobals());
  await renew(client);
  const latest = latestStore(client, topic);
  const errors: unknown[] = [];
  const load = client.latest.bind(client);
  vi.spyOn(client, "latest").mockImplementation((...call) => {
    errors.push(latest.getSnapshot().error?.status);
    return load(...call);
  });
  listen(latest);
  await expectShown(latest, { k0: 2, k1: 3 });
  expect([errors.includes(503), latest.getSnapshot().error]).toEqual([status === 503, null]);
  expect(loads).toBe(expectedLoads);
});

test.each([
  ["the same keys", { keys: ["k0", "k1"] }, {}, 0],
  ["fewer keys", { keys: ["k0"] }, {}, 1],
  ["all keys", {}, {}, 1],
  ["another filter", { keys: ["k0", "k1"] }, { filter: { keyPrefix: "k0" } }, 1],
])("CS10 stores show their own view after an initial with %s", async (_name, limit, options, expectedLoads) => {
  const topic = await site.newTopic();
  await site.write(topic, [...numbered(0, 2), { key: "other", value: 2 }]);
  const { client: server } = await site.page(() => ({ topics: [topic], ...limit }));
  const { client } = await site.page(() => ({ topics: [topic], keys: ["k1", "k0"] }));
  const loads = vi.spyOn(client, "latest");
  const initial = await server.history(topic, options);
  const feed = feedStore(client, topic, { initial });
  const latest = latestStore(client, topic, { initial: await server.latest(topic, options) });
  [feed, latest].forEach(listen);
  await Promise.all([expectShown(feed, [0, 1]), expectShown(latest, { k0: 0, k1: 1 })]);
  expect(loads).toHaveBeenCalledTimes(expectedLoads);
  expect(feed.getSnapshot().records[0] === initial.records[0]).toBe(expectedLoads === 0);
  expect(contents(latestStore(client, topic, { initial }))).toEqual({});
});

test("CS11 keys below the log start are dropped at the start, with a record, and without one", async () => {
  const topic = await site.newTopic();
  const { client } = await site.page(() => ALL);
  const trim = (before: number) => site.admin("DELETE", `/topics/${topic}/partitions/0/records?before=${before}`);
  await site.write(topic, numbered(0, 2));
  const latest = latestStore(client, topic, { initial: await client.latest(topic) });
  await trim(1);
  listen(latest);
  await expectShown(latest, { k1: 1 });
  await trim(2);
  await site.write(topic, numbered(2, 3));
  await expectShown(latest, { k0: 2 });
  await trim(3);
  await expectShown(latest, {});
});
