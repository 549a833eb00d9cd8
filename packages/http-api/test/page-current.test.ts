/** Whether stores know that they are behind, on a real broker, over a WebSocket and over SSE at once. */
import { setTimeout as sleep } from "node:timers/promises";
import { Admin, Producer } from "@vitrine/kafka-client";
import { latestStore, type LatestStoreOptions, type StaleReason } from "@vitrine/live-client/browser";
import { clearCluster } from "@vitrine/operations";
import { expect, onTestFinished, test, vi } from "vitest";
import { startSite } from "./page-site.ts";

vi.setConfig({ testTimeout: 60_000 });

const site = await startSite();
const POLL = { interval: 20, timeout: 25_000 };

/** A store behind each transport, with the reasons that it has had. */
function openStores(topic: string, options: LatestStoreOptions = {}) {
  const open = async (blocksWebSockets: boolean) => {
    const { client, network } = await site.page(() => ({ topics: ["*"] }), { blocksWebSockets });
    const store = latestStore(client, topic, options);
    const reasons: (StaleReason | null)[] = [];
    /** The values at each moment at which it became current. */
    const whenCurrent: unknown[] = [];
    const stop = store.subscribe(({ staleReason, values }) => {
      if (reasons.at(-1) === staleReason) return;
      reasons.push(staleReason);
      if (staleReason === null) whenCurrent.push(Object.fromEntries(values));
    });
    onTestFinished(stop);
    return { client, network, store, reasons, whenCurrent };
  };
  return Promise.all([false, true].map(open));
}

type Pages = Awaited<ReturnType<typeof openStores>>;

const untilReason = (pages: Pages, reason: StaleReason | null) =>
  expect.poll(() => pages.map(({ reasons }) => reasons.at(-1)), POLL).toEqual(pages.map(() => reason));

const sinceCurrent = ({ reasons }: Pages[number]) => reasons.slice(reasons.indexOf(null));

function transactionalProducer(transactionalId: string): Producer {
  const producer = new Producer(site.engine, { transactionalId });
  onTestFinished(() => producer.close());
  return producer;
}

test("an open transaction makes stores stale, also one that loads meanwhile, until they have what it hid", async () => {
  const topic = await site.newTopic(2);
  await site.write(topic, [{ key: "lot", value: 100, partition: 1 }]);
  const early = [...(await openStores(topic)), ...(await openStores(topic, { filter: { key: "lot" } }))];
  const elsewhere = await openStores(topic, { partitions: [0] });
  await untilReason([...early, ...elsewhere], null);
  const producer = transactionalProducer(topic);
  await producer.initTransactions();
  producer.beginTransaction();
  await producer.produce({ topic, partition: 1, key: "other", value: "1" });
  await site.write(topic, [{ key: "lot", value: 250, partition: 1 }]);
  await untilReason(early, "transaction");
  const late = await openStores(topic);
  await untilReason(late, "transaction");
  await producer.abortTransaction();
  await untilReason([...early, ...late], null);
  for (const page of early) expect(sinceCurrent(page)).toEqual([null, "transaction", null]);
  for (const page of early) expect(page.whenCurrent).toEqual([{ lot: 100 }, { lot: 250 }]);
  for (const page of late) expect(page.whenCurrent).toEqual([{ lot: 250 }]);
  for (const page of elsewhere) expect(sinceCurrent(page)).toEqual([null]);
});

test("stores lag on a congested line, also for a quiet topic, and are current once it has drained", async () => {
  const [topic, quietTopic] = [await site.newTopic(2), await site.newTopic()];
  const pages = await openStores(topic);
  const quiet = pages.map(({ client }) => latestStore(client, quietTopic));
  for (const store of quiet) onTestFinished(store.subscribe(() => {}));
  const untilQuiet = (reason: StaleReason | null) =>
    expect.poll(() => quiet.map((store) => store.getSnapshot().staleReason), POLL).toEqual([reason, reason]);
  await Promise.all([untilReason(pages, null), untilQuiet(null)]);
  for (const { network } of pages) network.responseBytesPerSecond = 10_000;
  // The credit covers all of it, so the server has no backlog and cannot know.
  const records = Array.from({ length: 400 }, (_, at) => ({ key: `k${at}`, value: "x".repeat(1_000) }));
  await site.write(topic, records);
  await Promise.all([untilReason(pages, "lagging"), untilQuiet("lagging")]);
  for (const { network } of pages) network.responseBytesPerSecond = Infinity;
  await Promise.all([untilReason(pages, null), untilQuiet(null)]);
  for (const page of pages) {
    expect(sinceCurrent(page)).toEqual([null, "lagging", null]);
    expect(Object.keys(page.whenCurrent[1] as object)).toHaveLength(records.length);
  }
});

test("stores stay current under bursts, short transactions and a stall, and so does a resumed subscription", async () => {
  const topic = await site.newTopic(3);
  const pages = [...(await openStores(topic)), ...(await openStores(topic, { filter: { key: "k1" } }))];
  const paused = pages.slice(0, 2).map(({ client }) => {
    const seen = { calls: [] as boolean[], count: 0 };
    const onCurrent = (isCurrent: boolean) => seen.calls.push(isCurrent);
    return { seen, subscription: client.subscribe(topic, ({ length }) => void (seen.count += length), { onCurrent }) };
  });
  await untilReason(pages, null);
  await expect.poll(() => paused.map(({ seen }) => seen.calls), POLL).toEqual([[true], [true]]);
  for (const { subscription } of paused) subscription.pause();
  const producer = transactionalProducer(topic);
  await producer.initTransactions();
  const burst = (value: number) => Array.from({ length: 100 }, (_, at) => ({ key: `k${at}`, value }));
  const ROUNDS = 40;
  for (let round = 1; round <= ROUNDS; round++) {
    producer.beginTransaction();
    await producer.produce({ topic, partition: round % 3, key: `t${round}`, value: "1" });
    await site.write(topic, burst(round));
    // The time for which each transaction is open, and once a stall of the pages and the server alike.
    await sleep(150);
    if (round === 10) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_000);
    await producer.commitTransaction();
    if (round === 32) for (const { subscription } of paused) subscription.resume();
  }
  await expect
    .poll(() => pages.map(({ store }) => store.getSnapshot().values.get("k1")), POLL)
    .toEqual(pages.map(() => ROUNDS));
  const expected = { calls: [true], count: ROUNDS * 101 };
  await expect.poll(() => paused.map(({ seen }) => seen), POLL).toEqual([expected, expected]);
  expect(pages.map(sinceCurrent)).toEqual(pages.map(() => [null]));
});

test("stores drop the keys of deleted records and of a clear, although nothing is written", async () => {
  const topic = await site.newTopic(2);
  await site.write(
    topic,
    ["a", "b", "c"].map((key, at) => ({ key, value: 1, partition: at % 2 })),
  );
  const pages = await openStores(topic);
  await untilReason(pages, null);
  const untilKeys = (keys: string[]) =>
    expect
      .poll(() => pages.map(({ store }) => [...store.getSnapshot().values.keys()].toSorted()), POLL)
      .toEqual([keys, keys]);
  await site.admin("DELETE", `/topics/${topic}/partitions/0/records?before=1`);
  await untilKeys(["b", "c"]);
  await clearCluster(new Admin(site.engine));
  await untilKeys([]);
  expect(pages.map(sinceCurrent)).toEqual([[null], [null]]);
});
