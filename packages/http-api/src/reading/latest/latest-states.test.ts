import { UNSECURED } from "@vitrine/http-server";
import type { QuotaState } from "@vitrine/kafka-client/engine";
import { ApiKey, type FetchRequest } from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { holdCalls, interceptCalls } from "../../../test/engine-calls.ts";
import { append, logRecord, offsetsOf } from "../../../test/log-records.ts";
import { rejectionOf } from "../../../test/rejection.ts";
import { finish, settle, stopClock } from "../../../test/stopped-clock.ts";
import { TOPIC, TransactionalEngine } from "../../../test/transactional-engine.ts";
import { readRecord } from "../records/record-json.ts";
import type { KeySet } from "../shared-tail/state/key-index.ts";
import { LatestStates } from "./latest-states.ts";

const TABLE_BYTES =
  3 * (200 + 1 + readRecord({ ...logRecord({ key: "a" }), version: "0.0.0.abcdef" }, 0, "auto").length);
const READER_BYTES = 256 * 1024;
const LOADING = { status: 503, type: "/problems/state-loading", retriable: true };

/** A topic with the keys a, b and c, one for each fetch. */
function start(limits: ConstructorParameters<typeof LatestStates>[1] = {}, config = {}, partitions = [0]) {
  stopClock();
  const engine = new TransactionalEngine();
  engine.create(TOPIC, partitions.length, config);
  engine.batchesPerFetch = 1;
  for (const key of "abc") append(engine, [{ key }]);
  const [closing, gone] = [new AbortController(), new AbortController()];
  const states = new LatestStates(closing.signal, limits);
  /** The keys, and then the cursor. */
  const read = async (scope = "", keys: KeySet | null = null) => {
    const caller = { engine, tails: { engine, scope, identity: UNSECURED } };
    const { records, positions } = await states.read(
      caller,
      { topic: engine.topic(TOPIC)!, partitions, keys },
      gone.signal,
    );
    return [...records.map(({ key }) => key), ...offsetsOf(positions)].join("");
  };
  /** The offset from which a read fetches after a pause. */
  const resumesAt = async (pauseMs = 0, scope = "") => {
    vi.advanceTimersByTime(pauseMs);
    engine.calls.length = 0;
    await rejectionOf(read(scope));
    const fetch = engine.calls.find(({ apiKey }) => apiKey === ApiKey.Fetch)?.body as FetchRequest | undefined;
    return fetch?.topics[0]!.partitions[0]!.fetchOffset;
  };
  const afterEachFetch = (change: () => unknown) =>
    interceptCalls(engine, ApiKey.Fetch, (send) => send().finally(change));
  return { engine, closing, gone, read, resumesAt, afterEachFetch };
}

test("exact keys are looked up without a table, and deleted ones are left out (LV6)", async () => {
  const { engine, read, resumesAt } = start();
  append(engine, [{ key: "b", value: null }]);
  expect([await read("", { keys: ["a", "b"], prefixes: [] }), await resumesAt()]).toEqual(["a4", 0]);
});

test("callers share a round, which ends at their request's offsets although writes continue (LV2 LV3)", async () => {
  const { engine, read, afterEachFetch } = start();
  afterEachFetch(() => append(engine, [{ key: "d" }]));
  expect([await Promise.all([read(), read()]), engine.count(ApiKey.ListOffsets)]).toEqual([["abc3", "abc3"], 2]);
});

test.each([
  ["is dropped", {}, 59_999],
  ["may have missed a tombstone", { "cleanup.policy": "compact", "delete.retention.ms": "100" }, 100],
])("a table %s after a pause, and is read again (LV3)", async (_name, config, pauseMs) => {
  const { resumesAt } = start({}, config);
  const offsets = [await resumesAt(), await resumesAt(pauseMs), await resumesAt(pauseMs), await resumesAt(pauseMs + 1)];
  expect(offsets).toEqual([0, 3, 3, 0]);
});

test.each([
  ["a", 0],
  ["b", 4],
])("a busy table is read again if a tombstone that hides a value may be gone; other key: %s (LV3)", async (key, at) => {
  const { engine, resumesAt } = start({}, { "cleanup.policy": "compact", "delete.retention.ms": "100" }, [0, 1]);
  engine.write(1, [key]);
  append(engine, [{ key: "a", value: null, timestampMs: 2 ** 50 }]);
  expect([await resumesAt(), await resumesAt(60), await resumesAt(60)]).toEqual([0, 4, at]);
});

test("a round ends at its time limit, and the next continues, however short-lived tombstones are (LV4)", async () => {
  const { engine, read } = start({ roundMs: 0 }, { "cleanup.policy": "compact", "delete.retention.ms": "1" });
  for (const state of ["abc3", "abcdef6"]) {
    for (const left of [2, 1]) {
      expect(await rejectionOf(read())).toMatchObject({ ...LOADING, detail: expect.stringMatching(`^${left} `) });
      vi.advanceTimersByTime(10);
    }
    expect(await read()).toBe(state);
    for (const key of "def") append(engine, [{ key }]);
  }
});

test("a table follows retention, and is rebuilt after a truncation (LV3)", async () => {
  const { engine, read } = start();
  await read();
  engine.truncate(0, 2);
  append(engine, [{ key: "d" }, { key: "e" }]);
  expect([await rejectionOf(read()), await read()]).toMatchObject([LOADING, "abde4"]);
  for (const key of "fg") append(engine, [{ key }]);
  engine.log(0).start = 5;
  expect(await read()).toBe("g6");
});

test.each<[string, (site: ReturnType<typeof start>) => unknown, object]>([
  ["retention", ({ engine }) => (engine.log(0).start = 2), LOADING],
  ["a shutdown", ({ closing }) => closing.abort(), LOADING],
  ["a denial", ({ engine }) => engine.denied.add(""), { status: 403 }],
])("%s during a round is an error, not a partial state (LV2)", async (_name, change, problem) => {
  const site = start();
  site.afterEachFetch(() => change(site));
  expect(await finish(rejectionOf(site.read()))).toMatchObject(problem);
});

test("an interrupted request starts no table", async () => {
  const { engine, read, gone } = start();
  gone.abort();
  expect([await rejectionOf(read()), engine.calls]).toMatchObject([LOADING, []]);
});

test("a caller with a quota neither uses nor leaves a table (LV3)", async () => {
  const { engine, read, resumesAt } = start();
  await read();
  engine.quotas.set("fetch", {} as QuotaState);
  expect([await resumesAt(), await resumesAt()]).toEqual([0, 0]);
});

test("a table that is too large is released, and not read again for a minute, but a part of it is (LV5)", async () => {
  const { engine, read, resumesAt } = start({ tableBytes: TABLE_BYTES, totalBytes: 2 * READER_BYTES + TABLE_BYTES });
  const prefix = { keys: [], prefixes: ["b"] };
  expect(await read("", prefix)).toBe("abc3");
  append(engine, [{ key: "d" }]);
  expect([await rejectionOf(read()), await read("", prefix)]).toMatchObject([{ status: 422 }, "b4"]);
  expect([await resumesAt(59_999), await resumesAt(1)]).toEqual([undefined, 0]);
});

test("a log that repeats its keys for more than 8 MiB gives their last records, in order (LV1 LV7)", async () => {
  const { engine, read } = start();
  const value = Buffer.alloc(3 * 2 ** 20);
  for (const key of "bbb") append(engine, [{ key, value }]);
  append(engine, [{ key: "a", value: null }, { key: "d" }, { key: "b" }]);
  expect(await read()).toBe("bcd9");
});

test("a round notices after 8 MiB that its table is too large (LV5)", async () => {
  const { engine, read } = start({ tableBytes: 1 });
  const large = { value: Buffer.alloc(4 * 2 ** 20) };
  for (const record of [large, large, {}, {}, {}, {}]) append(engine, [record]);
  await rejectionOf(read());
  expect(engine.count(ApiKey.Fetch)).toBe(6);
});

test.each([
  ["its own limit", { tableBytes: 8 * 2 ** 20 }, "/problems/state-too-large"],
  ["the total limit", { totalBytes: 8 * 2 ** 20 }, "/problems/too-many-states"],
])("a table that exceeds %s only as JSON is rejected (LV5)", async (_name, limits, type) => {
  const { engine, read } = start(limits);
  for (const key of "defg") append(engine, [{ key, value: Buffer.alloc(2 ** 20, 2) }]);
  expect(await rejectionOf(read())).toMatchObject({ type });
});

test("at the total limit, the oldest idle table makes room (LV5)", async () => {
  const { resumesAt } = start({ totalBytes: 2 * (READER_BYTES + TABLE_BYTES) });
  const offsets = [];
  for (const scope of "xyxzyzx") offsets.push(await resumesAt(0, scope));
  expect(offsets).toEqual([0, 0, 3, 0, 3, 3, 0]);
});

test("no table is started while those in use exceed the total limit (LV5)", async () => {
  const { engine, read } = start({ totalBytes: READER_BYTES + TABLE_BYTES });
  const release = holdCalls(engine, ApiKey.Fetch);
  const others = Promise.allSettled([read("x"), read("y")]);
  await settle();
  expect(await finish(rejectionOf(read("z")))).toMatchObject({
    status: 503,
    type: "/problems/too-many-states",
    retriable: true,
  });
  release();
  await others;
});

test("other work gets a turn after every 250 keys that are encoded or listed", async () => {
  const { engine, read } = start();
  const turnsWith = async (count: number) => {
    engine.create(TOPIC);
    append(
      engine,
      Array.from({ length: count }, (_, key) => ({ key: String(key) })),
    );
    await settle();
    const reading = read();
    let turns = 0;
    while (typeof (await Promise.race([reading, new Promise(setImmediate)])) !== "string") turns++;
    return turns;
  };
  expect((await turnsWith(1_000)) - (await turnsWith(249))).toBe(8);
});
