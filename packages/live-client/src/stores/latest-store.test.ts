import { describe, expect, test, vi } from "vitest";
import {
  around,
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
import { connectRecords, latestStore, type LatestStoreOptions } from "../browser.ts";
import { scopeOf } from "../snapshot-scope.ts";

scriptNetwork();

const FILTERED = { filter: { keyPrefix: "k" } };
const starts = () =>
  socket()
    .take()
    .flatMap(({ from }) => from ?? []);
const range = (from: number, length: number) => Array.from({ length }, (_, at) => from + at);
const caughtUp = (id: number, offset: number) => ({ t: "caught_up", id, next: `0:${offset}` });
const transient = (status: number) => problem(status, "busy", { retriable: true });

function respond(offsets: readonly number[]) {
  const records = offsets.map((offset) => ({ partition: 0, offset, key: `k${offset}`, headers: [], value: offset }));
  return request().respond({ records, end: `0:${offsets.at(-1)! + 1}` });
}

async function open(options: LatestStoreOptions = {}, isLive = true) {
  const client = connectRecords(URL_A);
  const { subscribe, getSnapshot: state } = latestStore(client, "a", { ...options, onError() {} });
  const listen = () => subscribe(() => {});
  const leave = listen();
  await (isLive ? socket().welcome({ caller: "ann" }) : tick());
  return { client, state, listen, leave, values: () => [...state().values.values()] };
}

async function follow(options: LatestStoreOptions = {}, offsets = [3, 4]) {
  const opened = await open(options);
  await respond(offsets);
  await socket().emit(caughtUp(1, offsets.at(-1)! + 1));
  return opened;
}

describe("the start (CS5)", () => {
  test("is a load, which is followed from its cursor", async () => {
    const { values, state } = await follow({ ...FILTERED, partitions: [0] });
    await socket().emit(recordsFrame(1, [5]));
    expect([request().line, starts(), values(), state().status]).toEqual([
      "GET /v1/topics/a/latest?key_prefix=k&partitions=0",
      ["0:5"],
      [3, 4, 5],
      "caught-up",
    ]);
  });

  test.each<[LatestStoreOptions, string]>([
    [{ from: -9 }, "-9"],
    [{ filter: { key: "k" } }, "-1"],
  ])("with %j is a subscription from %s", async (options, from) => {
    const { state } = await open(options);
    await reconnect();
    await socket().emit(caughtUp(2, 70));
    expect([starts(), requests, state().status]).toEqual([[from], [], "caught-up"]);
  });

  test.each([
    [problem(404), 1],
    [problem(401), 3],
    [transient(502), 3],
  ])("reads the log after failed loads (%#)", async (error, attempts) => {
    const { state } = await open();
    for (let count = 0; count < attempts; count++) {
      expect([starts(), state().error]).toEqual([[], count === 0 ? null : error]);
      await request().reject(error);
      await tick(1_000);
    }
    expect([starts(), requests.length]).toEqual([["earliest"], attempts]);
  });

  test.each([
    [429, true],
    [503, true],
    [502, false],
  ])("retries status %d with backoff if the connection is live: %s", async (status, isLive) => {
    const { state } = await open({}, isLive);
    for (const [at, delayMs] of [250, 500, 1_000, 2_000].entries()) {
      await request().reject(transient(status));
      expect(await around(delayMs, () => requests.length)).toEqual([at + 1, at + 2]);
    }
    expect(state().error).toEqual(isLive ? transient(status) : null);
  });

  test("fails if the connection is rejected", async () => {
    const { state } = await open();
    await socket().drop(4403);
    await request().reject(problem(401));
    expect(state().status).toBe("error");
  });

  test.each<[string, object, object, boolean]>([
    ["another user", { caller: "bob" }, {}, false],
    ["a token that is limited to keys", { caller: "ann" }, { key_ids: ["k1"] }, false],
    ["the same user", { caller: "ann" }, {}, true],
  ])(
    "after a reconnect as %s, uses an earlier response only if it is still right",
    async (_name, welcome, fields, isKept) => {
      const { values } = await open();
      const earlier = request();
      await reconnect(welcome);
      await earlier.respond({
        records: [{ partition: 0, offset: 1, key: "k1", headers: [], value: 1 }],
        end: "0:2",
        ...fields,
      });
      await tick(500);
      expect([values(), requests.length]).toEqual(isKept ? [[1], 1] : [[], 2]);
    },
  );

  test("ends with the last listener, or with the client", async () => {
    const { client, leave, listen, values } = await open();
    leave();
    await respond([1]);
    listen();
    client.close();
    await tick(1_000);
    expect([values(), starts(), requests.length]).toEqual([[], [], 1]);
  });
});

describe("a gap (CS6)", () => {
  test.each([
    ["retention", [3, 4]],
    ["truncated", []],
  ])("for %s leaves %j until a load, which clears it", async (reason, left) => {
    const { state, values } = await follow();
    await socket().emit({ t: "gap", id: 1, reason });
    expect([values(), state().gap]).toMatchObject([left, { reason }]);
    await respond([8]);
    expect([values(), state().gap, starts()]).toEqual([[8], null, ["0:5", "0:9"]]);
    await socket().emit({ t: "gap", id: 2, reason });
    expect(await around(250, () => requests.length)).toEqual([2, 3]);
    await request().respond("<html>");
    expect([values(), state().status, starts()]).toEqual([[], "loading", ["earliest"]]);
  });

  test.each<[string, LatestStoreOptions, number, string[]]>([
    ["not_searched", { filter: { key: "k" } }, 0, []],
    ["retention", { filter: { key: "k" } }, 1, []],
    ["truncated", { filter: { key: "k" } }, 1, []],
    ["retention", { from: "earliest" }, 0, []],
    ["truncated", { from: "earliest" }, 0, ["earliest"]],
    ["truncated", { from: -5 }, 0, ["-5"]],
    ["truncated", { from: "0:5" }, 1, []],
  ])("for %s with %j causes %d loads and the subscriptions %j", async (reason, options, loads, restarts) => {
    await open(options);
    starts();
    await socket().emit({ t: "gap", id: 1, reason });
    expect([requests.length, starts()]).toEqual([loads, restarts]);
  });
});

describe("a backlog (CS6, CS7)", () => {
  test.each([
    [2, 1_000],
    [1_100, 1_100],
  ])("for %d keys is read up to %d records", async (keys, limit) => {
    await follow({}, range(0, keys));
    await reconnect();
    for (const [offsets, loads] of [
      [range(keys, limit), 1],
      [[keys + limit], 2],
    ] as const) {
      await socket().emit(recordsFrame(2, offsets, { r: offsets.map((o) => ({ o, k: "k0", v: o })) }));
      expect(requests).toHaveLength(loads);
    }
  });

  describe.each(["a reconnect", "a time without listeners"])("after %s", (cause) => {
    test.each<[LatestStoreOptions, number[], number, boolean]>([
      [{}, [5, 6], 60_000, false],
      [{}, [6], 250, true],
      [FILTERED, [6], 59_999, false],
      [FILTERED, [6], 60_000, true],
    ])("with %j, the records %j of 5 and 6 after %d ms cause a load: %s", async (options, offsets, ms, isLoaded) => {
      const { leave, listen } = await follow(options);
      const endMs = Date.now() + ms;
      if (cause === "a reconnect") await reconnect();
      else leave();
      vi.setSystemTime(endMs);
      listen();
      await socket().emit(recordsFrame(2, offsets), caughtUp(2, 7));
      expect(requests).toHaveLength(isLoaded ? 2 : 1);
    });
  });

  test.each([
    [5, "caught-up", 0],
    [6, "loading", 1],
  ])("after initial at 5 that ends at %d without records is %s", async (end, status, loads) => {
    const { state } = await open({
      ...FILTERED,
      initial: { records: [], cursor: "0:5", scope: scopeOf("latest", "a", FILTERED) },
    });
    await socket().emit(caughtUp(1, end));
    expect([state().status, requests.length]).toEqual([status, loads]);
  });

  test("does not concern a store that reads the log", async () => {
    await open({ from: "earliest" });
    await socket().emit(caughtUp(1, 5));
    await reconnect();
    await socket().emit(caughtUp(2, 9));
    expect(requests).toEqual([]);
  });
});

test("records below the log start are dropped on catching up (CS11)", async () => {
  const { values, state } = await follow();
  await socket().emit(recordsFrame(1, [5], { log_start: 4 }));
  expect(values()).toEqual([3, 4, 5]);
  await socket().emit(caughtUp(1, 6));
  const snapshot = state();
  await socket().emit(caughtUp(1, 6));
  expect([values(), state() === snapshot]).toEqual([[4, 5], true]);
});
