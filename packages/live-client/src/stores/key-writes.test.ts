import { randomBelow, seededRandom } from "@vitrine/core";
import { ref } from "@vue/reactivity";
import { expect, test, vi } from "vitest";
import { ModelPage, ModelTopic } from "../../test/model-topic.ts";
import { around, outcomeOf, problem, scriptNetwork, tick } from "../../test/scripted-network.ts";
import type { LatestStoreOptions } from "../browser.ts";
import { DEFERRED, STATE } from "../client-activity.ts";
import { KeyWrites } from "./key-writes.ts";
import type { Origin } from "./write-model.ts";

scriptNetwork();

const increment = (count: unknown = 0) => (count as number) + 1;
const DONE = { value: undefined };
const BUSY = problem(503, "busy", { retriable: true });

/** The key k has the value 5. */
async function open(fields = {}, options: LatestStoreOptions = {}) {
  const topic = new ModelTopic<unknown>();
  topic.append("k", 5, fields);
  const page = new ModelPage(topic, options);
  const listener = vi.fn();
  const leave = page.store.subscribe(listener);
  await page.roundTrip();
  const { store } = page;
  return {
    topic,
    page,
    store,
    leave,
    listener,
    state: store.getSnapshot,
    add: () => outcomeOf(store.update("k", increment)),
  };
}

test("a write shows within its call, and is pending until its record arrives (PW1, PW4)", async () => {
  const { page, state, listener } = await open({ sender: "ann" });
  const [before, value] = [ref(state()).value, [6]];
  const outcome = outcomeOf(before.set("k", value));
  value.push(7);
  expect(listener.mock.lastCall![0].entry("k")).toEqual({ value: [6], isPending: true });
  page.serve();
  await page.respond();
  expect([outcome, structuredClone(state()).isPending]).toStrictEqual([{}, true]);
  await page.deliver();
  expect([outcome, state().isPending, state().set]).toStrictEqual([DONE, false, before.set]);
  expect([before.entry("k"), state().entry("k"), state().entry("x")]).toEqual([
    { value: 5, version: "0.0.0.abcdef", sender: "ann", isPending: false },
    { value: [6], version: "0.1.0.abcdef", isPending: false },
    undefined,
  ]);
});

test("values keep their identity until they change", async () => {
  const { page, store, state } = await open();
  void store.set("k", {});
  const { values } = state();
  page.reconnect();
  expect(state().values).toBe(values);
  void store.set("other", 1);
  expect(page.shown()).toBe(values.get("k"));
});

test("sets overlap in their key's partition, and other writes wait for their turn (PW3)", async () => {
  const { page, store, add } = await open();
  void Promise.all([store.set("k", 1), store.set("k", 2), store.delete("k")]);
  add();
  add();
  const sent = () => page.requests.map(({ record }) => record);
  expect(sent()).toEqual([1, 2].map((value) => ({ key: "k", value, partition: 0, [STATE]: true })));
  await page.roundTrip().then(() => page.roundTrip());
  expect(sent()).toEqual([{ key: "k", value: null, [DEFERRED]: true, [STATE]: true }]);
  await page.roundTrip();
  expect(sent()).toEqual([{ key: "k", value: 2, ifNoneMatch: "*", [DEFERRED]: true, [STATE]: true }]);
});

test("an update without a listener loads the store, and then releases it (PW7)", async () => {
  const page = new ModelPage((await open()).topic);
  const change = vi.fn(increment);
  const outcome = outcomeOf(page.store.update("k", change));
  expect([page.shown(), page.store.toInitial()]).toEqual([undefined, undefined]);
  await page.roundTrip().then(() => page.roundTrip());
  await tick(250);
  expect([outcome, change.mock.calls, page.reader, page.store.getSnapshot().isCurrent]).toEqual([
    { value: 6 },
    [[5]],
    undefined,
    false,
  ]);
});

test("a write resolves after an unmount, also if its record is never delivered (PW4)", async () => {
  const { topic, page, store, leave } = await open();
  const outcome = outcomeOf(store.set("unreadable", 1));
  leave();
  await tick(1_000);
  page.serve();
  topic.log[1] = undefined;
  await page.roundTrip();
  await tick(250);
  expect([outcome, page.shown("unreadable")]).toStrictEqual([DONE, undefined]);
});

test.each([
  [{ partition: 1 }, { partitions: [0] }, DONE],
  [{ partition: 1 }, {}, {}],
  [{}, {}, DONE],
  [{ version: "0.0.0.second" }, {}, {}],
])("the receipt %j in a store with %j gives %o (PW4)", async (range, options, expected) => {
  const { page, store } = await open({}, options);
  const outcome = outcomeOf(store.set("x", 1));
  page.requests[0]!.resolve([{ partition: 0, lastOffset: 0, ...range }]);
  await tick();
  expect(outcome).toStrictEqual(expected);
});

test("an update reads its key if the subscription does not explain the conflict (PW5)", async () => {
  const { topic, page, add } = await open();
  topic.log[0] = undefined;
  topic.append("other", 9);
  const outcome = add();
  await page.roundTrip();
  expect(await around(1_000, () => page.requests.length)).toEqual([0, 1]);
  await page.roundTrip();
  expect(outcome).toEqual({ value: 1 });
});

test("an update backs off, ends at its 1,000th conflict, and a later one continues (PW5)", async () => {
  const { topic, page, add } = await open();
  const outcomes = [add()];
  await tick();
  for (let count = 1; count <= 1_000; count++) {
    if (count === 1_000) outcomes.push({ ...outcomes[0] }, add());
    topic.append("k", count);
    await page.roundTrip();
    expect(page.requests).toHaveLength(count === 1 ? 1 : 0);
    await tick(count < 4 ? 250 : 1_000);
  }
  await page.roundTrip();
  expect(outcomes).toEqual([
    { error: expect.objectContaining({ status: 412, side_effects: "none" }) },
    {},
    { value: 1_001 },
  ]);
});

test("an update retries a transient error for 40 s (PW5)", async () => {
  const { page, add } = await open();
  const outcome = add();
  for (let seconds = 0; seconds <= 40; seconds++) {
    expect(outcome).toEqual({});
    await page.roundTrip(BUSY);
    await tick(1_000);
  }
  expect([outcome, page.shown()]).toEqual([{ error: BUSY }, 5]);
});

test.each<[string, (page: ModelPage<unknown>) => void, number]>([
  ["store-timeout", (page) => page.setStatus({ state: "waiting" }), 40_000],
  ["client-closed", (page) => page.setStatus({ state: "closed" }), 0],
  ["failed", (page) => page.reader!.options.onError!(problem(422)), 0],
])(
  "the error %s fails the unsent writes, and a stored one resolves and stays (PW4, PW6)",
  async (slug, interrupt, ms) => {
    const { page, store, add } = await open();
    const outcomes = [outcomeOf(store.set("k", 1)), add()];
    const unconfirmed = outcomeOf(store.set("other", 1));
    page.serve();
    await page.respond();
    interrupt(page);
    outcomes.push(outcomeOf(store.delete("k")));
    await tick(ms);
    const type = `/problems/${slug}`;
    const failed = { error: { type, side_effects: "none" } };
    expect([outcomes[0], outcomes.slice(1)]).toMatchObject([DONE, [failed, failed]]);
    expect([outcomes[0], page.shown(), unconfirmed, page.requests.length]).toStrictEqual([DONE, 1, {}, 1]);
  },
);

test("during a slow first load, update waits for the other keys, and tryUpdate does not", async () => {
  const topic = new ModelTopic<number>();
  topic.append("a", 2);
  topic.append("b", 3);
  const page = new ModelPage(topic, { from: "earliest" });
  const sum = () => (page.shown("a") ?? 0) + (page.shown("b") ?? 0);
  const outcomes = [outcomeOf(page.store.update("sum", sum)), outcomeOf(page.store.tryUpdate("k", () => 1))];
  await tick(30_000);
  expect(page.requests.map(({ record }) => record.key)).toEqual(["k"]);
  for (let round = 0; round < 2; round++) await page.roundTrip();
  expect(outcomes).toMatchObject([{ value: 5 }, { value: { isWritten: true } }]);
});

test("at most 10,000 writes of one store are pending (PW6)", async () => {
  const { page, add } = await open();
  const outcomes = Array.from({ length: 10_001 }, add);
  outcomes.push(outcomeOf(page.newStore().update("k", increment)));
  await page.roundTrip();
  expect(outcomes.slice(-3)).toMatchObject([{ value: 10_005 }, { error: { status: 429 } }, { value: 10_006 }]);
});

test.each(["user", "lostKeys"])(
  "after a change of %s, earlier writes are neither shown nor sent (PW7)",
  async (name) => {
    const { topic, page, store, add } = await open();
    const outcomes = [outcomeOf(store.set("other", 1)), add()];
    await tick();
    outcomes.push(add());
    topic.append("k", 9);
    page.changes = { ...page.changes, [name]: 1 };
    page.reader!.options.onReset!();
    expect(store.getSnapshot().values.size).toBe(0);
    await page.roundTrip().then(() => page.roundTrip());
    const changed = { error: { type: "/problems/user-changed", side_effects: "none" } };
    expect([outcomes, page.requests, page.shown()]).toMatchObject([[DONE, changed, changed], [], 9]);
  },
);

test.each<[string, (list: number[]) => unknown]>([
  ["throws", (list) => list.push(1) + list[9]!.valueOf()],
  ["only mutates", (list) => void list.push(1)],
  ["is asynchronous", async (list) => list],
  ["returns NaN", () => [NaN]],
  ["returns bytes", () => new Uint8Array(1)],
  ["returns a function", () => increment],
])("a change that %s fails alone (PW8)", async (_name, change) => {
  const { page, store } = await open({ value: [5] });
  const outcomes = [change, (list: number[]) => list.push(6) && list].map((one) =>
    outcomeOf(store.update("k", one as never)),
  );
  await page.roundTrip();
  expect(outcomes).toEqual([{ error: expect.any(TypeError) }, { value: [5, 6] }]);
});

test.each([
  [undefined, 5, 1],
  [5, 5, 2],
  [null, undefined, 2],
])("a change to %s gives %s and %d records", async (result, value, count) => {
  const { topic, page, store } = await open();
  const outcome = outcomeOf(store.update("k", () => result));
  await page.roundTrip();
  expect([outcome, page.shown(), topic.log.length]).toStrictEqual([{ value }, value, count]);
});

test.each<[object, object, string]>([
  [{ text: "[0.123456789012345678]" }, {}, "0.123456789012345678"],
  [{ text: "1E999" }, {}, "1E999"],
  [{ encoding: "base64" }, {}, "binary"],
  [{ encoding: "text" }, {}, "set() replaces it"],
  [{ keyBase64: true }, {}, "plain string"],
  [{ decodedKey: 1 }, {}, "plain string"],
  [{ version: undefined }, {}, "no version"],
  [{}, { filter: { key: "x" } }, "filter"],
  [{}, { filter: { keyPrefix: "x" } }, "filter"],
  [{ schemaError: "unknown id" }, { valueFormat: "schema" }, "binary"],
])("an update of the record %o in a store with %j is rejected (PW8)", async (fields, options, text) => {
  const { page, store } = await open(fields, options);
  const before = store.getSnapshot().values;
  await expect(store.update("k", increment)).rejects.toHaveProperty("message", expect.stringContaining(text));
  expect([page.requests, store.getSnapshot().values]).toEqual([[], before]);
});

test("digits in strings, and numbers that a double holds, can be updated", async () => {
  const { page, add } = await open(
    { text: '["\\"9007199254740993",0.30000000000000004,1.50,1e3,-7,9007199254740993]' },
    { filter: { key: "k" } },
  );
  const outcome = add();
  await page.roundTrip();
  expect(outcome).toEqual({ value: 6 });
});

test("an export has no pending values, and continues as initial, even without versions (PW1)", async () => {
  const { topic, store } = await open();
  void store.set("k", 9);
  const initial = JSON.parse(JSON.stringify(store.toInitial()).replace("version", "other"));
  topic.append("later", 1);
  const page = new ModelPage(topic, { initial });
  const outcome = outcomeOf(page.store.update("k", increment));
  expect(page.shown()).toBe(6);
  await page.roundTrip().then(() => page.roundTrip());
  expect([outcome, page.shown("later")]).toEqual([{ value: 6 }, 1]);
  expect(new ModelPage(topic, { from: -1 }).store.toInitial).toThrow("from");
});

test("an export during a backlog does not skip a compacted tombstone (CS7)", async () => {
  const { topic, page, store } = await open();
  page.reconnect();
  for (const key of ["k", "x", "y"]) topic.append(key, key === "k" ? null : 1);
  topic.compact();
  await page.deliver(2);
  const next = new ModelPage(topic, { initial: store.toInitial() });
  next.store.subscribe(() => {});
  await next.roundTrip();
  expect([...next.store.getSnapshot().values.keys()]).toEqual(["x", "y"]);
});

test("a set resolves with its own record, before the store has caught up (PW4)", async () => {
  const { topic, page, store } = await open();
  page.reconnect();
  const outcome = outcomeOf(store.set("k", 1));
  page.serve();
  topic.append("later", 1);
  await page.respond().then(() => page.deliver(1));
  expect(outcome).toStrictEqual(DONE);
});

test("sets and deletes retry a transient error in order (PW5)", async () => {
  const { topic, page, store } = await open();
  const outcomes = [store.set("k", 1), store.set("k", 2), store.delete("k")].map(outcomeOf);
  for (const failure of [BUSY, BUSY, undefined, undefined, BUSY, undefined])
    await page.roundTrip(failure).then(() => tick(1_000));
  expect(outcomes).toStrictEqual([DONE, DONE, DONE]);
  expect(topic.log.map((record) => record!.value)).toEqual([5, 1, 2, null]);
});

test("a rejected set is sent again after a second, and a later set waits behind it (PW3, PW5)", async () => {
  const { page, store } = await open();
  void store.set("k", 1);
  await page.roundTrip(BUSY);
  void store.set("k", 2);
  expect(await around(1_000, () => page.requests.map(({ record }) => record.value))).toEqual([[], [1, 2]]);
});

test("updates whose shared value is rejected are sent in halves, until the one at fault fails alone", async () => {
  const { page, store } = await open();
  const outcomes = [1, 2, 1_000, 4].map((step) => outcomeOf(store.update("k", (count) => (count as number) + step)));
  const sent: unknown[] = [];
  for (await tick(); page.requests.length > 0;) {
    sent.push(page.requests[0]!.record.value);
    await page.roundTrip((sent.at(-1) as number) > 100 ? problem(413) : undefined);
  }
  expect(sent).toEqual([1_012, 8, 1_012, 1_008, 12]);
  expect(outcomes).toMatchObject([{ value: 6 }, { value: 8 }, { error: { status: 413 } }, { value: 12 }]);
});

test("an update is not sent again on a record that is older than the one that it lost to (PW5)", async () => {
  const { topic, page, add } = await open();
  add();
  await tick();
  for (const value of [10, 20]) topic.append("k", value);
  page.serve();
  await page.respond().then(() => page.deliver(1));
  expect(page.requests).toEqual([]);
  await page.deliver();
  expect(page.requests).toMatchObject([{ record: { value: 21 } }]);
});

test("a store that encodes values shares neither a record nor a shown value with one that does not", async () => {
  const { page, store, add } = await open();
  const decoding = page.newStore({ valueFormat: "schema" });
  decoding.subscribe(() => {});
  await page.roundTrip();
  add();
  void decoding.update("k", increment);
  await tick();
  expect(page.requests).toMatchObject([{ record: { value: 6 } }]);
  expect([store, decoding].map((one) => one.getSnapshot().entry("k"))).toMatchObject([
    { value: 5, isPending: true },
    { value: 7, isPending: true },
  ]);
});

test("after a token loses keys, responses settle the sent writes, and a single-key store continues (PW7)", async () => {
  const { page, store } = await open();
  const row = page.newStore({ filter: { key: "row" } });
  const outcomes = [store.set("stored", 1), store.set("denied", 1), store.set("busy", 1), row.set("row", 1)].map(
    outcomeOf,
  );
  page.serve();
  await page.respond();
  page.changes = { ...page.changes, lostKeys: 1 };
  for (const failure of [problem(403), BUSY, BUSY]) await page.roundTrip(failure);
  await tick(1_000).then(() => page.roundTrip());
  expect(outcomes.slice(1, 3)).toMatchObject([
    { error: { status: 403 } },
    { error: { type: "/problems/user-changed" } },
  ]);
  expect([outcomes[0], outcomes[3]]).toStrictEqual([DONE, DONE]);
});

test("a late rejection does not extend the 40 s of an outage (PW6)", async () => {
  const { page, add } = await open();
  const outcome = add();
  await tick(30_000);
  page.setStatus({ state: "waiting" });
  page.serve(BUSY);
  await page.respond();
  expect(await around(10_000, () => "error" in outcome)).toEqual([false, true]);
});

test.each([
  [2, DONE],
  [3, { error: expect.objectContaining({ status: 409, side_effects: "applied" }) }],
])("a set that is hidden %d times by a record of another partition gives %o (PW9)", async (times, expected) => {
  vi.spyOn(console, "warn").mockImplementation(() => {});
  const { topic, page, store } = await open();
  const outcome = outcomeOf(store.set("x", 1));
  for (let count = 1; count <= times; count++) {
    topic.append("x", 2, { partition: 1, timestampMs: 10 * count });
    page.serve();
    Object.assign(topic.log.at(-1)!, { timestampMs: 10 * count - 1 });
    await page.respond().then(() => page.deliver());
  }
  expect(page.requests).toHaveLength(times === 2 ? 1 : 0);
  page.serve();
  if (times === 2) Object.assign(topic.log.at(-1)!, { timestampMs: 99 });
  await page.roundTrip();
  expect([outcome, page.shown("x")]).toStrictEqual([expected, times === 2 ? 1 : 2]);
});

test("a delete resolves once the store has passed its tombstone in every partition that had the key (PW4)", () => {
  const random = seededRandom(1);
  for (let round = 0; round < 30; round++) {
    const appliedOffsets = [100, 200, 300, 400];
    const origin: Origin = {
      condition: "current",
      endedBy: null,
      hasSchema: false,
      hasRecords: true,
      stateOf: () => undefined,
      recordsOf: () => [],
      hasPassed: (_key, { partition, offset }) => appliedOffsets[partition]! >= offset,
    };
    const ranges = [3, 0, 2].slice(randomBelow(random, 3)).map((partition) => {
      const firstOffset = appliedOffsets[partition]! + 1;
      return { partition, firstOffset, lastOffset: firstOffset + randomBelow(random, 3) };
    });
    const writes = new KeyWrites<Origin>("k", vi.fn(), (store) => store);
    const outcome = { resolve: vi.fn(), reject: vi.fn() };
    const call = { kind: "delete", json: undefined } as const;
    const attempt = writes.add({ call, origin, startMs: 0, userNumber: 0, losses: 0, sharersMax: 1, ...outcome })!;
    writes.onResponse(attempt, { type: "receipt", ranges }, 0, 0);

    let missingRecords = ranges.flatMap(({ partition, firstOffset, lastOffset }) =>
      Array.from({ length: lastOffset - firstOffset + 1 }, () => partition),
    );
    for (writes.step(0); missingRecords.length > 0; writes.step(0)) {
      expect(outcome.resolve).not.toHaveBeenCalled();
      const next = randomBelow(random, missingRecords.length);
      appliedOffsets[missingRecords[next]!]! += 1;
      missingRecords = missingRecords.toSpliced(next, 1);
    }
    expect(outcome.resolve).toHaveBeenCalledOnce();
  }
});
