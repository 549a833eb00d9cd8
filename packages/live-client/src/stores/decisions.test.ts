/** What an update decides on, and what its caller learns. */
import { expect, test, vi } from "vitest";
import { ModelPage, ModelTopic } from "../../test/model-topic.ts";
import {
  around,
  countingTokens,
  outcomeOf,
  problem,
  request,
  requests,
  scriptNetwork,
  socket,
  tick,
  URL_A,
} from "../../test/scripted-network.ts";
import { connectRecords, latestStore } from "../browser.ts";

scriptNetwork();

const take = (left = 0) => (left > 0 ? left - 1 : undefined);
const versionAt = (offset: number) => `0.${offset}.0.abcdef`;

async function open(value: number, { isListening = true } = {}) {
  const topic = new ModelTopic<number>();
  topic.append("k", value);
  const page = new ModelPage(topic);
  if (isListening) page.store.subscribe(() => {});
  await page.roundTrip();
  return { topic, page, store: page.store };
}

function pay(balance = 0): number {
  if (balance < 60) throw new RangeError(`only ${balance}`);
  return balance - 60;
}

test.each([
  ["declines", take, 99],
  ["throws", pay, 40],
])("an update that %s on an outdated value decides again on the server's (PW10)", async (_name, change, expected) => {
  const { topic, page, store } = await open(0);
  topic.append("k", 100);
  const outcome = outcomeOf(store.update("k", change));
  await page.roundTrip();
  expect([outcome, topic.last("k")!.value]).toEqual([{ value: expected }, expected]);
});

test("an update that throws on the server's value rejects with that error, and is called once per value", async () => {
  const { topic, store } = await open(0);
  const change = vi.fn(pay);
  await expect(store.update("k", change)).rejects.toThrow("only 0");
  topic.append("k", 10);
  await expect(store.update("k", change)).rejects.toThrow("only 10");
  expect([change.mock.calls, store.getSnapshot().values.get("k")]).toEqual([[[0], [0], [10]], 10]);
});

test("a read confirms only the updates that were called before it began (PW10)", async () => {
  const { topic, page, store } = await open(0);
  page.delaysReads = true;
  const early = outcomeOf(store.tryUpdate("k", take));
  await tick();
  topic.append("k", 1);
  const late = outcomeOf(store.tryUpdate("k", take));
  await page.respond().then(() => page.respond());
  await page.roundTrip();
  expect([early, late]).toMatchObject([{ value: { isWritten: false } }, { value: { isWritten: true } }]);
});

test("an update that declined in a record that fails is decided again, and does not share the error", async () => {
  const { page, store } = await open(1);
  const outcomes = [store.update("k", take), store.update("k", take)].map(outcomeOf);
  await page.roundTrip(problem(403));
  await page.roundTrip();
  expect(outcomes).toMatchObject([{ error: { status: 403 } }, { value: 0 }]);
});

test.each([true, false])(
  "of many buyers of three items, three learn that they won; listening: %s",
  async (isListening) => {
    const { page, store } = await open(3, { isListening });
    const outcomes = Array.from({ length: 50 }, () => outcomeOf(store.tryUpdate("k", take)));
    for (let round = 0; round < 4; round++) await page.roundTrip();
    const winners = [2, 1, 0].map((value, at) => ({ isWritten: true, value, version: versionAt(at + 1) }));
    const losers = Array.from({ length: 47 }, () => ({ isWritten: false, value: 0, version: versionAt(3) }));
    expect(outcomes.map(({ value }) => value)).toEqual([...winners, ...losers]);
    // The losers share one read, and without a listener nothing else is loaded or followed (PW7).
    expect([page.lookups, page.readers.length]).toEqual(isListening ? [["load", "k"], 1] : [["k", "k", "k", "k"], 0]);
  },
);

test("the version that tryUpdate returns is that of its value, also among updates that share a record (PW3)", async () => {
  const { topic, page, store } = await open(5);
  const look = () => store.tryUpdate("k", () => undefined);
  const calls = [look(), store.update("k", take), look(), store.update("k", take), store.tryUpdate("k", () => null)];
  const outcomes = calls.map(outcomeOf);
  await page.roundTrip().then(() => page.roundTrip());
  expect(topic.log.map((record) => record!.value)).toEqual([5, 4, null]);
  expect(outcomes.map(({ value }) => value)).toStrictEqual([
    { isWritten: false, value: 5, version: versionAt(0) },
    4,
    { isWritten: false, value: 4, version: versionAt(1) },
    3,
    { isWritten: true, value: undefined, version: undefined },
  ]);
});

test("a backend that loses a conflict reads again when its backoff ends", async () => {
  const { topic, page, store } = await open(9, { isListening: false });
  const outcome = outcomeOf(store.tryUpdate("k", take));
  for (const value of [8, 7]) {
    await tick();
    topic.append("k", value);
    await page.roundTrip();
  }
  expect(await around(50, () => page.requests.length)).toEqual([0, 1]);
  await page.roundTrip();
  expect(outcome).toMatchObject({ value: { value: 6 } });
});

test("tryUpdate gives up after 40 s of conflicts, and one behind it starts afresh", async () => {
  const { topic, page, store } = await open(9);
  const [first, second] = [take, take].map((change) => outcomeOf(store.tryUpdate("k", change)));
  const startMs = Date.now();
  for (await tick(); !first!.error && topic.log.length < 100; await tick(1_000)) {
    topic.append("k", 9);
    await page.roundTrip();
  }
  expect([first, Math.round((Date.now() - startMs) / 10_000)]).toMatchObject([
    { error: { type: "/problems/too-many-conflicts", side_effects: "none" } },
    4,
  ]);
  await page.roundTrip();
  expect(second).toMatchObject({ value: { value: 8 } });
});

test("an update whose read is denied fails, and one of an earlier user stops reading", async () => {
  const client = connectRecords(URL_A);
  const denied = outcomeOf(latestStore<number>(client, "a").tryUpdate("k", take));
  await tick();
  await request().reject(problem(403));
  const renewable = connectRecords(URL_A, { token: countingTokens() });
  const abandoned = outcomeOf(latestStore<number>(renewable, "a").tryUpdate("k", take));
  await tick();
  await request().reject(problem(503, "busy", { retriable: true }));
  await renewable.renewToken();
  await tick(250);
  await request().reject(problem(503, "busy", { retriable: true }));
  const count = requests.length;
  await tick(10_000);
  expect([denied, abandoned]).toMatchObject([
    { error: { status: 403 } },
    { error: { type: "/problems/user-changed" } },
  ]);
  expect(requests).toHaveLength(count);
});

test("an update does not wait for a long load, and reads its key instead", async () => {
  const store = latestStore<number>(connectRecords(URL_A), "a");
  store.subscribe(() => {});
  const outcome = outcomeOf(store.tryUpdate("k", take));
  await socket().welcome();
  expect(await around(5_000, () => requests.length)).toEqual([1, 2]);
  await request().respond({ records: [], end: "0:2" });
  expect([outcome, store.getSnapshot().status]).toMatchObject([{ value: { isWritten: false } }, "loading"]);
});

test("at most 16 updates read at once (PW6)", async () => {
  const { page, store } = await open(0, { isListening: false });
  page.delaysReads = true;
  const outcomes = Array.from({ length: 40 }, (_, at) => outcomeOf(store.tryUpdate(`key-${at}`, take)));
  const inFlight = [];
  for (await tick(); page.responses.length > 0; await page.respond()) inFlight.push(page.responses.length);
  expect([Math.max(...inFlight), outcomes.filter(({ value }) => value).length]).toEqual([16, 40]);
});

test("behind an open transaction, writes resolve, stay in every store, and build on each other (PW4)", async () => {
  const { topic, page, store } = await open(5);
  const row = page.newStore({ filter: { key: "k" } });
  row.subscribe(() => {});
  topic.stableOffset = topic.append("other", 0).offset;
  await page.deliver();
  const outcomes = [store.tryUpdate("k", take), row.tryUpdate("k", take), store.delete("gone")].map(outcomeOf);
  for (let round = 0; round < 3; round++) await page.roundTrip();
  await tick(60_000);
  const entries = () => [store, row].map((one) => one.getSnapshot().entry("k"));
  const entry = { value: 3, version: topic.last("k")!.version, isPending: false };
  expect([outcomes.filter((one) => "value" in one).length, entries()]).toEqual([3, [entry, entry]]);
  expect([store.getSnapshot().staleReason, store.toInitial()!.records[0]!.value]).toEqual(["transaction", 5]);
  const later = page.newStore({ filter: { keyPrefix: "k" } });
  later.subscribe(() => {});
  await page.roundTrip();
  expect([...later.getSnapshot().values]).toEqual([["k", 3]]);
  topic.append("k", 8);
  topic.stableOffset = undefined;
  await page.deliver(3);
  expect(page.shown()).toBe(3);
  await page.deliver();
  expect(entries()).toMatchObject([{ value: 8 }, { value: 8 }]);
});

test("a current store waits 3 s for a write's record, and then shows its receipt (PW4)", async () => {
  const { page, store } = await open(5);
  const outcome = outcomeOf(store.set("k", 6));
  page.serve();
  await page.respond();
  expect(await around(3_000, () => ["value" in outcome, page.shown()])).toEqual([
    [false, 6],
    [true, 6],
  ]);
});

test("a receipt is dropped if its topic was deleted, or the user changes (PW4)", async () => {
  const { page, store } = await open(5);
  void store.set("k", 6);
  page.requests.shift()!.resolve([{ partition: 0, lastOffset: 7, version: "0.7.0.second" }]);
  void store.set("secret", 1);
  page.requests.shift()!.resolve([{ partition: 0, lastOffset: 8, version: versionAt(8) }]);
  await tick(3_000);
  expect([page.shown(), page.shown("secret")]).toEqual([5, 1]);
  page.changes = { ...page.changes, user: 1 };
  page.reader!.options.onReset!();
  expect(store.getSnapshot().values.size).toBe(0);
});

test("read() returns the server's value, and outlasts transient errors for 40 s", async () => {
  const { read } = latestStore(connectRecords(URL_A), "a");
  const busy = problem(503, "busy", { retriable: true });
  const record = { partition: 0, offset: 1, key: "k", headers: [], value: 7, version: versionAt(1) };
  const found = outcomeOf(read("k"));
  await request().reject(busy);
  await tick(250);
  await request().respond({ records: [record], end: "0:2" });
  const absent = outcomeOf(read("x"));
  await request().respond({ records: [], end: "0:2" });
  const denied = outcomeOf(read("k"));
  await request().reject(problem(403));
  expect([found, absent, denied]).toMatchObject([
    { value: { value: 7, version: versionAt(1) } },
    { value: { value: undefined, version: undefined } },
    { error: { status: 403 } },
  ]);
  const [late, startMs] = [outcomeOf(read("k")), Date.now()];
  for (; !late.error && requests.length < 100; await tick(1_000)) await request().reject(busy);
  expect([late.error, Math.floor((Date.now() - startMs) / 10_000)]).toEqual([busy, 4]);
});

test("load() waits until the store is current or behind a transaction, and then leaves (PW11)", async () => {
  const { topic, page, store } = await open(5, { isListening: false });
  const load = async () => {
    const outcome = outcomeOf(store.load());
    await tick();
    expect(outcome).toEqual({});
    for (let round = 0; round < 2; round++) await page.deliver().then(() => tick(20));
    return outcome.value;
  };
  expect(await load()).toMatchObject({ values: new Map([["k", 5]]), isCurrent: true });
  topic.append("k", 6);
  topic.stableOffset = topic.append("k", 7).offset;
  expect(await load()).toMatchObject({ values: new Map([["k", 6]]), staleReason: "transaction" });
  expect(page.readers).toEqual([]);
});

test("load() of a store that is current waits for the records that are on their way (PW11)", async () => {
  const { topic, page, store } = await open(5);
  topic.append("k", 6);
  const outcome = outcomeOf(store.load());
  await page.deliver(Infinity, page.readers.slice(1)).then(() => tick(20));
  expect([outcome, page.readers.length]).toEqual([{}, 2]);
  await page.deliver().then(() => tick(20));
  expect([outcome.value, page.readers.length]).toMatchObject([{ values: new Map([["k", 6]]) }, 1]);
});

test("tryUpdate does not report the deletion of a key without a value", async () => {
  const { topic, store } = await open(5);
  expect([await store.tryUpdate("absent", () => null), topic.log.length]).toEqual([{ isWritten: false }, 1]);
});

test.each<[string, (page: ModelPage<number>) => void, number]>([
  ["store-timeout", (page) => page.setStatus({ state: "waiting" }), 40_000],
  ["store-timeout", () => {}, 600_000],
  ["client-closed", (page) => page.setStatus({ state: "closed" }), 20],
  ["failed", (page) => page.reader!.options.onError!(problem(422)), 20],
])("load() rejects with %s (PW11)", async (slug, interrupt, ms) => {
  const { page, store } = await open(5, { isListening: false });
  const outcome = outcomeOf(store.load());
  await tick();
  interrupt(page);
  if (ms >= 40_000) expect(await around(ms, () => "error" in outcome)).toEqual([false, true]);
  else await tick(ms);
  expect([outcome, page.readers]).toMatchObject([{ error: { type: `/problems/${slug}` } }, []]);
});
