import { describe, expect, test, vi } from "vitest";
import {
  around,
  countingTokens,
  idle,
  problem,
  reconnect,
  recordsFrame,
  request,
  requests,
  scriptNetwork,
  socket,
  tick,
  URL_A,
} from "../../test/scripted-network.ts";
import { connectRecords, type ConsumerRecord, feedStore, type FeedStoreOptions } from "../browser.ts";
import { scopeOf } from "../snapshot-scope.ts";

scriptNetwork();

const ANN = { caller: "ann", key_ids: ["x", "y"] };
const NO_LEADER = problem(503, "no-leader", { retriable: true });
const MISSING = problem(404, "unknown-topic", { kafka_error: "UNKNOWN_TOPIC_OR_PARTITION", topic: "a" });
const subbed = (id: number, start: unknown, keys?: string[]) => ({ t: "subbed", id, start, key_ids: { a: keys } });
const starts = () =>
  socket()
    .take()
    .flatMap(({ from }) => from ?? []);
const range = (length: number) => Array.from({ length }, (_, at) => at);

function initialOf(count: number, fields = {}) {
  const records = range(count).map(
    (offset) => ({ topic: "a", partition: 0, offset, timestampMs: offset, value: offset }) as ConsumerRecord,
  );
  return { records, cursor: `0:${count}`, scope: scopeOf("history", "a", {}), ...fields };
}

async function open(options: FeedStoreOptions = {}, topics = ["a"]) {
  const client = connectRecords(URL_A);
  const [listener, onError] = [vi.fn(), vi.fn()];
  const { subscribe, getSnapshot: state } = feedStore(client, topics, { ...options, onError });
  const leave = subscribe(listener);
  await socket().welcome(ANN);
  return {
    client,
    state,
    leave,
    listener,
    onError,
    listen: () => subscribe(() => {}),
    values: () => state().records.map(({ value }) => value),
  };
}

test("a store subscribes while it has listeners, and continues after its records (CS1)", async () => {
  const { leave, listen, values } = await open();
  const leaveSecond = listen();
  leave();
  await socket().emit(subbed(1, "0:4"), recordsFrame(1, [4]));
  leaveSecond();
  listen();
  expect([socket().take(), values()]).toMatchObject([
    [{ from: "latest" }, { t: "unsub", id: 1 }, { from: "0:5" }],
    [4],
  ]);
});

test.each([
  [-3, "-3"],
  [new Date(7), "7"],
  [{ a: -1, b: -2 }, "-2"],
])("a topic without a cursor resumes at from %j", async (from, b) => {
  const { leave, listen } = await open({ from }, ["a", "b"]);
  await socket().emit(subbed(1, { a: "0:4" }));
  leave();
  listen();
  expect(starts()[1]).toEqual({ a: "0:4", b });
});

test("a change is reported at once, and those within the next 10 ms together (CS2)", async () => {
  const { listener, state } = await open();
  const sizes = () => listener.mock.calls.map(([feed]) => feed.records.length).join();
  await socket().emit(subbed(1, "0:0"));
  for (const offset of [0, 1, 2]) await socket().emit(recordsFrame(1, [offset]));
  expect(await around(10, sizes)).toEqual(["0,1", "0,1,3"]);
  await tick(10);
  await socket().emit(recordsFrame(1, [3]));
  expect([sizes(), state() === state()]).toEqual(["0,1,3,4", true]);
});

test("a store has caught up when all its topics have, and then sends no probes", async () => {
  const { state } = await open({}, ["a", "b"]);
  for (const [topic, status] of [
    ["a", "loading"],
    ["a", "loading"],
    ["b", "caught-up"],
  ]) {
    await socket().emit({ t: "caught_up", id: 1, topic, next: "0:0" });
    expect(state().status).toBe(status);
  }
  const snapshot = state();
  await idle(35_000);
  await socket().emit({ t: "caught_up", id: 1, next: "0:0" });
  await idle(35_000);
  expect([starts().length, state() === snapshot]).toEqual([1, true]);
});

test("after 5 s of loading, a probe finds the error that is being retried, and holds no write (CS11)", async () => {
  const { state, client, leave } = await open({ from: "earliest" });
  expect(await around(5_000, starts)).toEqual([["earliest"], ["latest"]]);
  void client.produce("a", { value: 1 });
  await socket().emit({ t: "error", id: 2, problem: NO_LEADER });
  expect([state(), requests.length]).toMatchObject([{ status: "loading", error: NO_LEADER }, 1]);
  await socket().emit({ t: "caught_up", id: 1, next: "0:0" }, { t: "error", id: 1, problem: NO_LEADER });
  expect(state()).toMatchObject({ status: "caught-up", error: null });
  leave();
  await reconnect();
  expect(socket().take()).toEqual([]);
});

test("a loading store shows its own retried error, and without listeners never probes", async () => {
  const { state, leave } = await open({ from: -1 });
  await socket().emit({ t: "error", id: 1, problem: NO_LEADER });
  leave();
  await tick(5_000);
  expect([state().error, starts()]).toEqual([NO_LEADER, ["-1"]]);
});

test.each([
  [403, ["latest"]],
  [422, []],
])("status %d ends a store until its next listener, or 403 until a reconnect (PC15)", async (status, restarts) => {
  const { state, onError, leave, listen } = await open();
  await socket().emit({ t: "error", id: 1, problem: problem(status) });
  await socket().drop();
  await tick(250);
  expect([state(), onError.mock.calls]).toMatchObject([{ status: "error", error: { status } }, [[{ status }]]]);
  await socket().welcome();
  expect(starts()).toEqual(restarts);
  leave();
  listen();
  expect(state()).toMatchObject({ status: "loading", error: null });
});

describe.each([true, false])("with a listener: %s", (isListening) => {
  test.each<[object, FeedStoreOptions, boolean]>([
    [ANN, {}, false],
    [{ caller: "bob" }, {}, true],
    [{ ...ANN, key_ids: ["x"] }, {}, true],
    [{ ...ANN, key_ids: ["x"] }, { filter: { key: "x" } }, false],
  ])("the welcome %j resets a store with %j: %s (CS3)", async (welcome, options, isReset) => {
    const { leave, listen, values } = await open(options);
    await socket().emit(subbed(1, "0:4"), recordsFrame(1, [4]));
    if (!isListening) leave();
    await reconnect(welcome);
    expect([values(), socket().messages.length > 0]).toEqual([isReset ? [] : [4], isListening]);
    listen();
    expect(starts().at(-1)).toBe(isReset ? "latest" : "0:5");
  });

  test.each([[["x"]], [["x", "y"]]])("only keys beyond x are a gap: %j (CS3)", async (keys) => {
    const { leave, listen, state, values } = await open();
    await socket().emit(subbed(1, "0:4,1:0", ["x"]), recordsFrame(1, [4]));
    if (!isListening) leave();
    await reconnect();
    listen();
    await socket().emit(subbed(2, "0:5,1:0", keys));
    const gap = { topic: "a", partition: 0, from: isListening ? 4 : 0, to: 5, reason: "granted" };
    expect([state().gap, values()]).toEqual([keys.length > 1 ? gap : null, [4]]);
  });
});

describe("initial (CS10)", () => {
  test.each([
    [["x"], 2, []],
    [[], 2, ["-50"]],
    [undefined, 120, ["-120"]],
  ])("for the key x is reset if the token's keys differ: %j", async (keys, count, restarts) => {
    const { values } = await open({ initial: initialOf(count, { keyIds: ["x"] }) });
    expect([values(), starts()]).toEqual([range(count), [`0:${count}`]]);
    await socket().emit(subbed(1, `0:${count}`, keys));
    expect([values(), starts()]).toEqual([restarts.length > 0 ? [] : range(count), restarts]);
  });

  test("of a missing topic suits any keys, and by default 100 records are retained", async () => {
    const { values } = await open({ initial: initialOf(0, { cursor: "earliest" }) });
    await socket().emit(subbed(1, "0:0", ["x"]), recordsFrame(1, range(101)));
    expect(values()).toEqual(range(101).slice(1));
  });

  test.each<[FeedStoreOptions, number]>([
    [{ partitions: [10, 2, 3] }, 1],
    [{ partitions: [2] }, 0],
    [{ filter: { keyPrefix: "q" } }, 0],
  ])("is used only for an equal scope: %j", (changed, count) => {
    const options = { partitions: [3, 10, 2], filter: { keyPrefix: "p" } };
    const initial = initialOf(1, { scope: scopeOf("history", "a", options) });
    expect(
      feedStore(connectRecords(URL_A), "a", { ...options, ...changed, initial }).getSnapshot().records,
    ).toHaveLength(count);
  });

  test.each(["scope", "cursor", "records"])("is rejected without %s", (name) => {
    expect(() => feedStore(connectRecords(URL_A), "a", { initial: initialOf(1, { [name]: undefined }) })).toThrow(
      "history()",
    );
  });

  test.each([true, false])("survives renewToken() only once the user is known: %s", async (isKnown) => {
    const client = connectRecords(URL_A, { token: countingTokens() });
    const store = feedStore(client, "a", { initial: initialOf(1) });
    client.onStatus(() => {});
    await tick();
    if (isKnown) await socket().welcome(ANN);
    await client.renewToken();
    expect(store.getSnapshot().records).toHaveLength(isKnown ? 1 : 0);
  });
});

describe("gaps (CS4)", () => {
  async function openWithRecords() {
    const opened = await open();
    await socket().emit(
      { ...subbed(1, "0:1,1:3"), topic_ids: { a: "old-id" } },
      recordsFrame(1, [1, 2]),
      recordsFrame(1, [3], { p: 1 }),
    );
    return opened;
  }

  test.each([
    ["retention", [1, 2, 3]],
    ["truncated", [1, 3]],
    ["topic_recreated", []],
  ])("%s leaves the records %j", async (reason, left) => {
    const { values, state } = await openWithRecords();
    await socket().emit({ t: "gap", id: 1, p: 0, to: 2, reason });
    expect([values(), state().gap]).toMatchObject([left, { reason }]);
  });

  test("the second gap of a recreated topic leaves the new records", async () => {
    const { values } = await openWithRecords();
    const gap = (p: number) => ({ t: "gap", id: 1, p, reason: "topic_recreated", next: `${p}:0`, topic_id: "new-id" });
    await socket().emit(gap(0), recordsFrame(1, [0]), gap(1));
    expect(values()).toEqual([0]);
  });

  test("a deleted topic loses its records, and its successor is read from the beginning", async () => {
    const { state } = await openWithRecords();
    await socket().emit({ t: "error", id: 1, problem: MISSING });
    await socket().emit({ t: "error", id: 3, problem: MISSING });
    expect(state()).toMatchObject({
      records: [],
      hasEarlier: false,
      gap: { from: 4, to: 0, reason: "topic_recreated" },
    });
    expect(starts()).toEqual(["latest", "earliest"]);
  });
});

describe("loadEarlier()", () => {
  async function load(count?: unknown) {
    const opened = await open({ partitions: [0] });
    await socket().emit(subbed(1, "0:4"), recordsFrame(1, [4]));
    void opened.state().loadEarlier(count as number);
    return opened;
  }

  test.each([
    [7, 7],
    [new Event("click"), 50],
  ])("requests one page at a time, until the beginning (%#)", async (count, limit) => {
    const { state, values } = await load(count);
    await state().loadEarlier();
    expect(state()).toMatchObject({ isLoadingEarlier: true, hasEarlier: true });
    await request().respond({
      records: [{ partition: 0, offset: 3, timestamp: 3, headers: [], value: 3 }],
      end: "0:5",
      up_to_date: true,
    });
    const loaded = state();
    await loaded.loadEarlier();
    expect([loaded, values(), state() === loaded]).toMatchObject([
      { isLoadingEarlier: false, hasEarlier: false },
      [3, 4],
      true,
    ]);
    expect(requests.map(({ url }) => new URL(url).search)).toEqual([
      `?order=newest&limit=${limit}&cursor=0%3A4&partitions=0`,
    ]);
  });

  test("shows its error until the next call, and its 403 does not restart the store", async () => {
    const { state, values } = await load();
    await request().reject(problem(403));
    await socket().emit({ t: "caught_up", id: 1, next: "0:5" });
    await reconnect();
    expect([state().error, values()]).toEqual([problem(403), [4]]);
    void state().loadEarlier();
    expect(state().error).toBeNull();
  });

  test.each([
    ["an error of the subscription", () => socket().emit({ t: "error", id: 1, problem: problem(422) }), problem(422)],
    ["a reset", () => reconnect({ caller: "bob" }), null],
  ])("does not show its error after %s", async (_name, interrupt, error) => {
    const { state } = await load();
    await interrupt();
    await request().drop();
    expect(state().error).toEqual(error);
  });
});

test("a probe that starts is closed, and log starts do not concern a feed (CS11)", async () => {
  const reportError = vi.fn();
  vi.stubGlobal("reportError", reportError);
  const { values } = await open();
  await tick(5_000);
  await socket().emit(subbed(1, "0:4"), recordsFrame(1, [4]), { ...subbed(2, "0:5"), log_start: "0:5" });
  expect([socket().take().at(-1), values(), reportError.mock.calls]).toEqual([{ t: "unsub", id: 2 }, [4], []]);
});
