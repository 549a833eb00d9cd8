import { describe, expect, test, vi } from "vitest";
import { ModelPage, ModelTopic } from "../../test/model-topic.ts";
import {
  outcomeOf,
  problem,
  recordsFrame,
  request,
  requests,
  scriptNetwork,
  socket,
  tick,
  URL_A,
} from "../../test/scripted-network.ts";
import {
  connectRecords,
  type ConsumerRecord,
  feedStore,
  latestStore,
  type LatestStoreOptions,
  type OnRecords,
  type RecordsClient,
  type SubscribeOptions,
} from "../browser.ts";
import { OBSERVER, type Observer } from "../client-activity.ts";
import { scopeOf } from "../snapshot-scope.ts";
import { LatestStore } from "./latest-store.ts";
import { registryOf } from "./sharing.ts";

scriptNetwork();

const frames = (type: string) =>
  socket()
    .take()
    .filter(({ t }) => t === type);
const recordOf = (value: number) => ({ partition: 0, offset: value, key: "k", headers: [], value });
const initialOf = (value: number) => ({
  records: [recordOf(value) as unknown as ConsumerRecord],
  cursor: `0:${value + 1}`,
  scope: scopeOf("latest", "a", {}),
});

function listening<Store extends { subscribe(listener: () => void): () => void }>(store: Store) {
  return { ...store, leave: store.subscribe(() => {}) };
}

describe("latest stores", () => {
  test("200 equal ones make one load and one subscription, which ends with the last (SO1, SO6)", async () => {
    const client = connectRecords(URL_A);
    const stores = Array.from({ length: 200 }, () => listening(latestStore(client, "a")));
    await socket().welcome();
    await request().respond({ records: [recordOf(1)], end: "0:2" });
    stores.push(listening(latestStore(client, "a")));
    await socket().emit(recordsFrame(1, [2]));
    const maps = new Set(stores.map((store) => store.getSnapshot().values));
    expect([requests.length, frames("sub").length, [...maps].map(({ size }) => size)]).toEqual([1, 1, [2]]);
    for (const { leave } of stores.slice(1)) leave();
    expect(frames("unsub")).toEqual([]);
    stores[0]!.leave();
    await tick();
    const retained = [...registryOf(client, "topics"), ...registryOf(client, "starting")];
    expect([frames("unsub").length, retained]).toEqual([1, []]);
  });

  test.each<[LatestStoreOptions, LatestStoreOptions, boolean]>([
    [{}, { copy: true, valueFormat: "auto" }, true],
    [{ filter: { keyPrefix: "k" }, partitions: [0, 1] }, { partitions: [1, 0], filter: { keyPrefix: "k" } }, true],
    [{}, { filter: { key_prefix: "k" } as never }, false],
    [{ from: "earliest" }, { from: "earliest" }, true],
    [{}, { filter: { keyPrefix: "k" } }, false],
    [{}, { filter: { key: undefined as never } }, false],
    [{}, { partitions: [0] }, false],
    [{}, { valueFormat: "schema" }, false],
    [{}, { from: "earliest" }, false],
    [{ from: -5 }, { from: -5 }, false],
  ])("one with %j and a later one with %j share their records: %s (SO1)", async (first, second, isShared) => {
    const client = connectRecords(URL_A);
    listening(latestStore(client, "a", first));
    await socket().welcome();
    await request()?.respond({ records: [], end: "0:2" });
    await socket().emit(recordsFrame(1, [2]));
    const later = listening(latestStore(client, "a", { ...second, onError() {} }));
    expect(later.getSnapshot().values.has("k2")).toBe(isShared);
  });

  test("each gets the error, and a later one tries again (SO1)", async () => {
    const [client, onError] = [connectRecords(URL_A), vi.fn()];
    const open = () => listening(latestStore(client, "a", { from: "earliest", onError }));
    const stores = [open(), open()];
    await socket().welcome();
    await socket().emit({ t: "error", id: 1, problem: problem(422) });
    stores.push(open(), open());
    expect([onError.mock.calls.length, frames("sub").length]).toEqual([2, 2]);
    expect(stores.map((store) => store.getSnapshot().status)).toEqual(["error", "error", "loading", "loading"]);
  });

  test("one that is still loading continues from the initial of one that joins it (SO2)", async () => {
    const client = connectRecords(URL_A);
    const stores = [{}, { initial: initialOf(4) }].map((options) => listening(latestStore(client, "a", options)));
    await socket().welcome();
    expect([stores.map((store) => store.getSnapshot().values.get("k")), requests]).toEqual([[4, 4], []]);
    expect(frames("sub")).toMatchObject([{ from: "0:5" }]);
  });

  test("without a listener, one shows neither the records nor the writes of another (SO3)", async () => {
    const client = connectRecords(URL_A);
    const backend = listening(latestStore(client, "a", { initial: initialOf(4) }));
    void backend.set("secret", 1);
    const rendered = [{}, { initial: initialOf(7) }].map((options) => latestStore(client, "a", options).getSnapshot());
    expect(rendered.map(({ values, isPending }) => [[...values], isPending])).toEqual([
      [[], false],
      [[["k", 7]], false],
    ]);
  });

  test("a copy of the code, as in another bundle, finds the same state", async () => {
    const client = connectRecords(URL_A);
    listening(latestStore(client, "a", { initial: initialOf(4) }));
    const copy = (await import("./latest-store.ts?copy" as string)) as { latestStore: typeof latestStore };
    expect(copy.latestStore).not.toBe(latestStore);
    expect(listening(copy.latestStore(client, "a")).getSnapshot().values.get("k")).toBe(4);
  });
});

test("feeds that start together share a subscription, and one that starts later has its own (SO4)", async () => {
  const client = connectRecords(URL_A);
  const open = (keep: number) => listening(feedStore(client, "a", { keep }));
  const feeds = [open(1), open(9), open(9)];
  listening(feedStore(client, "a", { from: -1 }));
  await socket().welcome();
  await socket().emit({ t: "subbed", id: 1, start: "0:4" }, recordsFrame(1, [4, 5]));
  feeds.push(open(9));
  feeds[1]!.leave();
  await socket().emit(recordsFrame(1, [6]));
  expect(feeds.map((feed) => feed.getSnapshot().records.map(({ value }) => value))).toEqual([
    [6],
    [4, 5],
    [4, 5, 6],
    [],
  ]);
  expect(frames("sub").map(({ from }) => from)).toEqual(["latest", "-1", "latest"]);
  feeds[0]!.leave();
  feeds[2]!.leave();
  expect(frames("unsub")).toEqual([{ t: "unsub", id: 1 }]);
});

describe("the writes of a key (SO5)", () => {
  async function open() {
    const topic = new ModelTopic<string>();
    topic.append("k", "old");
    const page = new ModelPage(topic);
    const [all, row, other] = [{}, { filter: { key: "k" } }, { filter: { key: "x" } }].map((options) =>
      listening(page.newStore(options)),
    );
    await page.roundTrip();
    return { topic, page, all: all!, row: row!, other: other! };
  }

  test("show within the call in every store that selects the key, also in one that starts later", async () => {
    const { page, all, row, other } = await open();
    const listener = vi.fn();
    all.subscribe(listener);
    void row.update("k", (text) => `${text}!`);
    expect(listener.mock.lastCall![0]).toMatchObject({ isPending: true, values: new Map([["k", "old!"]]) });
    const later = listening(page.newStore({ filter: { keyPrefix: "k" } }));
    const elsewhere = listening(page.newStore({ partitions: [1] }));
    expect([later, other, elsewhere].map((store) => store.getSnapshot().isPending)).toEqual([true, false, false]);
  });

  test("stay in order across stores, although the first has lost its listener", async () => {
    const { topic, page, row } = await open();
    page.reconnect();
    const first = outcomeOf(row.update("k", () => "first"));
    row.leave();
    const second = outcomeOf(listening(page.newStore({ filter: { key: "k" } })).set("k", "second"));
    for (let round = 0; round < 3; round++) await page.roundTrip();
    expect([first, second]).toStrictEqual([{ value: "first" }, { value: undefined }]);
    expect(topic.log.map((record) => record!.value)).toEqual(["old", "first", "second"]);
  });

  test("stay in a store that gets the record later than the one that wrote it (PW4)", async () => {
    const { page, all, row } = await open();
    const outcome = outcomeOf(row.set("k", "new"));
    page.serve();
    await page.respond();
    await page.deliver(
      1,
      page.readers.filter(({ options }) => options.filter),
    );
    expect([outcome, all.getSnapshot().entry("k")]).toMatchObject([{ value: undefined }, { value: "new" }]);
    expect(all.getSnapshot().isPending).toBe(false);
  });

  test("stay in a store that returns to a selection that has loaded without them (SO2, PW4)", async () => {
    const topic = new ModelTopic<unknown>();
    topic.append("k", "old");
    topic.stableOffset = 1;
    const page = new ModelPage(topic);
    const first = listening(page.store);
    await page.roundTrip();
    void first.tryUpdate("k", () => "new");
    await page.roundTrip();
    first.leave();
    listening(page.newStore());
    await page.roundTrip();
    expect(listening(page.store).getSnapshot().values.get("k")).toBe("new");
  });

  test.each(["new", null])("a store whose initial has %s does not join one that is behind (SO2)", async (value) => {
    const { topic, page } = await open();
    topic.append("k", value);
    const other = new ModelPage(topic);
    listening(other.store);
    await tick();
    const fresh = listening(page.newStore({ initial: other.store.toInitial() }));
    expect(fresh.getSnapshot().values.get("k")).toBe(value ?? undefined);
  });

  test("do not give way to an older value when a clear removes their record (PW4)", async () => {
    const { topic, page, all } = await open();
    const outcome = outcomeOf(all.set("k", "new"));
    page.serve();
    await page.respond();
    topic.log = topic.log.map(() => undefined);
    await page.deliver();
    await tick(250);
    expect([outcome, all.getSnapshot().entry("k")]).toMatchObject([{ value: undefined }, { value: "new" }]);
    const { options } = page.readers.find((reader) => !reader.options.filter)!;
    const observer = Reflect.get(options, OBSERVER) as Observer;
    observer.logStart!(0, 2);
    observer.expired!();
    await tick(250);
    expect(all.getSnapshot().values.size).toBe(0);
  });

  test.each([
    ["has a later value", "later", "later!"],
    ["was deleted", null, "!"],
  ])("an update of an outdated store builds on the others' state if the key %s (PW1)", async (_, value, expected) => {
    const { topic, page, all } = await open();
    const outdated = page.newStore({ initial: all.toInitial() });
    topic.append("k", value);
    await page.deliver();
    void outdated.tryUpdate("k", (before = "") => `${before as string}!`);
    expect(all.getSnapshot().values.get("k")).toBe(expected);
    await tick();
    expect(page.requests.map(({ record }) => record.value)).toEqual([expected]);
  });

  test("an update of a store that has not loaded leaves the value in the others", async () => {
    const { page, all } = await open();
    page.delaysReads = true;
    void page.newStore().tryUpdate("k", () => "new");
    expect(all.getSnapshot().entry("k")).toMatchObject({ value: "old", isPending: true });
  });
});

test("a feed whose onError throws does not keep the error from one that shares its subscription (SO4)", async () => {
  const [client, reportError] = [connectRecords(URL_A), vi.fn()];
  vi.stubGlobal("reportError", reportError);
  const throwError = () => {
    throw new Error("thrown by the application");
  };
  const feeds = [throwError, () => {}].map((onError) => listening(feedStore(client, "a", { onError })));
  await socket().welcome();
  await socket().emit({ t: "error", id: 1, problem: problem(422) });
  expect(feeds.map((feed) => feed.getSnapshot().status)).toEqual(["error", "error"]);
  expect(reportError).toHaveBeenCalledOnce();
});

test("a substitute for the client can deliver records before its subscribe() returns", () => {
  const record = { ...recordOf(1), topic: "a" } as unknown as ConsumerRecord;
  const substitute = {
    onStatus: () => () => {},
    subscribe(_topics: string[], onRecords: OnRecords<unknown>, { onStart }: SubscribeOptions) {
      onStart!({ topic: "a", cursor: "0:1", hasEarlier: false });
      void onRecords([record], { cursor: "0:2" });
      return { cursor: () => "0:2", close() {} };
    },
  } as unknown as RecordsClient;
  const feeds = [1, 2].map(() => listening(feedStore(substitute, "a")));
  expect(feeds.map((feed) => feed.getSnapshot().records)).toEqual([[record], [record]]);
});

test("calls of load() that waited for the same load share one second subscription (PW11)", async () => {
  const topic = new ModelTopic<number>();
  const page = new ModelPage(topic);
  const loads = [1, 2, 3].map(() => outcomeOf(page.store.load()));
  await tick();
  await page.deliver();
  await tick(10);
  expect(page.readers).toHaveLength(2);
  // The shared one may have reached the end before this record, so the next call needs its own.
  topic.append("k", 1);
  loads.push(outcomeOf(page.store.load()));
  expect(page.readers).toHaveLength(3);
  await page.deliver();
  await tick(10);
  expect(loads).toMatchObject(loads.map(() => ({ value: { values: new Map([["k", 1]]) } })));
  expect(page.readers).toEqual([]);
});

describe("a store that joins one that has caught up (SO7)", () => {
  async function open() {
    const topic = new ModelTopic<string>();
    topic.append("k", "old");
    const page = new ModelPage(topic);
    listening(page.store);
    await page.roundTrip();
    await tick(10);
    return { topic, page };
  }

  test("is loading until it has the records that existed at its start", async () => {
    const { topic, page } = await open();
    topic.append("k", "new");
    const seen: unknown[] = [];
    page.newStore().subscribe(({ status, isCurrent, values }) => seen.push([status, isCurrent, values.get("k")]));
    // The second subscription reaches the end before the shared one has the record.
    await page.deliver(Infinity, page.readers.slice(1));
    await tick(10);
    expect(seen).toEqual([["loading", false, "old"]]);
    expect(page.store.getSnapshot().isCurrent).toBe(true);
    await page.deliver();
    await tick(10);
    expect(seen.filter((one) => String(one).startsWith("caught-up"))).toEqual([["caught-up", true, "new"]]);
    expect([page.lookups, page.readers.length]).toEqual([["load"], 1]);
  });

  test("shares the second subscription with those of the same turn, and the last to leave closes it", async () => {
    const { page } = await open();
    const rows = Array.from({ length: 200 }, () => listening(page.newStore()));
    expect(page.readers).toHaveLength(2);
    for (const { leave } of rows) leave();
    expect(page.readers).toHaveLength(1);
  });

  test("shows the shared values as loading in a hook's first render", async () => {
    const client = connectRecords(URL_A);
    const running = listening(latestStore(client, "a", { from: "earliest" }));
    await socket().welcome();
    await socket().emit(recordsFrame(1, [2]), { t: "caught_up", id: 1, next: "0:3" });
    const hook = new LatestStore(client, "a", { from: "earliest" });
    hook.showShared();
    expect([running, hook].map((store) => store.getSnapshot())).toMatchObject([
      { status: "caught-up", values: { size: 1 } },
      { status: "loading", isCurrent: false, values: { size: 1 } },
    ]);
  });

  test("waits through an outage", async () => {
    const { topic, page } = await open();
    page.setStatus({ state: "waiting" });
    topic.append("k", "new");
    const store = listening(page.newStore());
    await tick(60_000);
    expect(store.getSnapshot()).toMatchObject({ status: "loading", staleReason: "disconnected" });
    page.reconnect();
    for (let round = 0; round < 2; round++) await page.deliver().then(() => tick(10));
    expect(store.getSnapshot()).toMatchObject({ status: "caught-up", values: new Map([["k", "new"]]) });
  });

  test("keeps its status when it returns, but is not current at once", async () => {
    const { page } = await open();
    const { leave, ...store } = listening(page.newStore());
    await page.deliver();
    leave();
    expect(listening(store).getSnapshot()).toMatchObject({ status: "caught-up", isCurrent: false });
    await page.deliver();
    expect(store.getSnapshot().isCurrent).toBe(true);
  });
});
