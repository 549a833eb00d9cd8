import type { TailStart } from "@vitrine/kafka-client";
import { ApiKey } from "@vitrine/protocol/types";
import { describe, expect, test, vi } from "vitest";
import { failCalls, holdCalls, interceptCalls } from "../../../test/engine-calls.ts";
import { append, offsetsOf, positionsAt, repeated } from "../../../test/log-records.ts";
import { noRecords } from "../../../test/memory-engine.ts";
import { rejectionOf } from "../../../test/rejection.ts";
import { advance, finish, stopClock } from "../../../test/stopped-clock.ts";
import { TOPIC, TransactionalEngine } from "../../../test/transactional-engine.ts";
import { cursorAt } from "../reader/reader-state.ts";
import { type HistoryQuery, KeyHistory, lastOfEachKey } from "./key-history.ts";
import { ATTACHED } from "../../../../kafka-client/test/fake-engine.ts";

type Change = (engine: TransactionalEngine) => unknown;

const EARLIEST = { from: "earliest" } as const;
const attached: Change = (engine) => Object.assign(engine, ATTACHED);
const damaged: Change = (engine) => engine.store(TOPIC, noRecords(), 0);
const unavailable: Change = (engine) => failCalls(engine, ApiKey.Fetch, "NOT_LEADER_OR_FOLLOWER");
const slow =
  (delayMs: number): Change =>
  (engine) =>
    interceptCalls(engine, ApiKey.Fetch, (send) => send().finally(() => vi.advanceTimersByTime(delayMs)));

/** The key `a` is at 0:0, 1:0, 0:2 and 1:1, in the order of time. With `isLong`, partition 0 ends at 100,001. */
function start({ isLong = false } = {}) {
  stopClock();
  const engine = new TransactionalEngine();
  engine.create(TOPIC, 2);
  for (const [timestampMs, [partition, key]] of (
    [
      [0, "a"],
      [1, "a"],
      [0, "b"],
      [0, "a"],
      [1, "a"],
    ] as const
  ).entries())
    append(engine, [{ key, timestampMs, value: null }], partition);
  if (isLong) engine.log(0).end = 100_000;
  append(engine, [{ key: "c", timestampMs: 9 }]);
  const stopped = new AbortController();
  const query = (more: Partial<HistoryQuery> = {}): HistoryQuery => ({
    topic: engine.topic(TOPIC)!,
    isolation: "committed",
    keys: { keys: ["a"], prefixes: [] },
    signal: stopped.signal,
    ...more,
  });
  return { engine, query, stopped };
}

/** All records as partition:offset, and the offsets at which the next source continues. */
async function drain(history: KeyHistory) {
  const records: string[] = [];
  for (let event = history.poll(); event !== null || !history.isDone; event = history.poll()) {
    if (event === null) await history.load();
    else if (event.type === "records")
      for (const { offset } of event.records) records.push(`${event.partition}:${offset}`);
  }
  return [records.toSorted(), offsetsOf(history.positions())];
}

describe("the last records (TL17)", () => {
  test("are the newest of all partitions, and the positions follow the events", async () => {
    const { engine, query } = start();
    engine.log(0).start = 1;
    const history = await KeyHistory.last(engine, query(), 2);
    expect([history.isDone, history.gaps, history.positions().get(1)!.offset]).toEqual([true, [], 1]);
    const event = {
      partition: 0,
      records: [{ offset: 2 }],
      next: { offset: 4 },
      highWatermark: 4,
      logStart: 1,
      leader: 1,
    };
    expect([history.poll(), offsetsOf(history.positions())]).toMatchObject([event, [4, 1]]);
    expect(await drain(history)).toEqual([["1:1"], [4, 2]]);
  });

  test.each<[Partial<HistoryQuery>, string[]]>([
    [{ partitions: [1] }, ["1:0", "1:1"]],
    [{ matches: ({ offset }) => offset > 0 }, ["0:2", "1:1"]],
    [{ keys: null, matches: ({ offset }) => offset === 1 }, ["0:1", "1:1"]],
  ])("meet every condition (%#)", async (more, records) => {
    const { engine, query } = start();
    const history = await KeyHistory.last(engine, query(more), 9);
    expect([(await drain(history))[0], history.gaps]).toEqual([records, []]);
  });

  test.each([0, 1])("are read a second time if they exceed 1 MiB (by %i)", async (excess) => {
    const { engine, query } = start();
    for (const more of [0, excess])
      append(engine, [{ key: "a", timestampMs: 10, value: Buffer.alloc(2 ** 19 - 100 + more) }]);
    const history = await KeyHistory.last(engine, query(), 2);
    expect([history.isDone, await drain(history)]).toEqual([
      excess === 0,
      [
        ["0:4", "0:5"],
        [6, 2],
      ],
    ]);
  });

  test("are searched for 20 s, and the rest is reported as a gap", async () => {
    const { engine, query } = start({ isLong: true });
    engine.log(0).start = 1;
    engine.log(1).start = 2;
    slow(20_000)(engine);
    const history = await KeyHistory.last(engine, query(), 1);
    const next = history.positions().get(0)!;
    const gap = { partition: 0, from: 1, to: next.offset, reason: "not_searched" };
    expect([history.gaps, history.poll(), engine.count(ApiKey.Fetch)]).toEqual([
      [gap],
      { type: "gap", ...gap, next },
      1,
    ]);
    expect(await drain(history)).toEqual([[], [100_001, 2]]);
  });

  test("are left to a consumer if a batch is damaged", async () => {
    const { engine, query } = start();
    damaged(engine);
    expect(await drain(await KeyHistory.last(engine, query(), 9))).toEqual([[], [0, 0]]);
  });

  test("are searched for eight readers at a time", async () => {
    const { engine, query } = start();
    for (let round = 0; round < 2; round++) {
      const release = holdCalls(engine, ApiKey.Fetch);
      let fetches = 0;
      interceptCalls(engine, ApiKey.Fetch, (send) => {
        fetches++;
        return send();
      });
      const all = repeated(10, query({ partitions: [1] })).map((one) => KeyHistory.last(engine, one, 1));
      await advance(220, 20);
      const started = fetches;
      release();
      await Promise.all(all);
      expect([started, fetches]).toEqual([8, 10]);
    }
  });
});

describe("the records since a start (TL18)", () => {
  test.each<[TailStart, string[]]>([
    [EARLIEST, ["0:2", "1:0", "1:1"]],
    [cursorAt(positionsAt(2, 2)), ["0:2"]],
  ])("from %j are %j", async (from, records) => {
    const { engine, query } = start({ isLong: true });
    engine.log(0).start = 1;
    const history = (await KeyHistory.since(engine, query(), from))!;
    expect([history.bounds.earliest, history.bounds.latest].map(offsetsOf)).toEqual([
      [1, 0],
      [100_001, 2],
    ]);
    expect(await drain(history)).toEqual([records, [100_001, 2]]);
  });

  test.each<[string, TailStart, Partial<HistoryQuery>, Change?]>([
    ["from latest", { from: "latest" }, {}],
    ["without keys", EARLIEST, { keys: null }],
    ["for a prefix", EARLIEST, { keys: { keys: [], prefixes: ["a"] } }],
    ["on an attached cluster", EARLIEST, {}, attached],
    ["without a leader", EARLIEST, {}, (engine) => engine.setLeader(TOPIC, 1, -1)],
    ["from an earlier topic", cursorAt(new Map([[0, { offset: 0, epoch: 0, topic: "former" }]])), {}],
  ])("are left to a consumer, without a request, %s", async (_name, from, more, change?: Change) => {
    const { engine, query } = start({ isLong: true });
    change?.(engine);
    expect([await KeyHistory.since(engine, query(more), from), engine.calls]).toEqual([null, []]);
  });

  test("are left to a consumer from near the end, or from a position that a leader does not confirm", async () => {
    const { engine, query } = start({ isLong: true });
    engine.log(1).start = 1;
    engine.moveLeader(1);
    append(engine, 1, 1);
    engine.write(1, ["a"], true);
    const diverged = positionsAt(0).set(1, { offset: 3, epoch: 0 });
    for (const positions of [positionsAt(95_000, 1), positionsAt(0, 0), positionsAt(0, 4), diverged])
      expect(await KeyHistory.since(engine, query(), cursorAt(positions))).toBeNull();
  });

  test.each<[string, (engine: TransactionalEngine, stopped: AbortController) => unknown]>([
    ["retention", (engine) => (engine.log(0).start = 1)],
    ["a damaged batch", (engine) => Object.assign(engine.log(0).batches[0]!, { bytes: noRecords() })],
    ["a failure", unavailable],
    ["the loss of another leader", (engine) => engine.setLeader(TOPIC, 1, -1)],
    ["an abort", (_engine, stopped) => stopped.abort()],
  ])("end at %s without skipping a record (RD6)", async (_name, change) => {
    const { engine, query, stopped } = start({ isLong: true });
    const history = (await KeyHistory.since(engine, query(), cursorAt(positionsAt(0, 2))))!;
    change(engine, stopped);
    expect(await finish(drain(history), 2_000)).toEqual([[], [0, 2]]);
  });
});

describe("the last record of each key (LV6)", () => {
  test("is the newest of all partitions", async () => {
    const { engine, query } = start();
    const { found, positions } = (await lastOfEachKey(
      engine,
      query({ keys: { keys: ["a", "x", "b"], prefixes: [] } }),
    ))!;
    expect(found.map(({ partition, record }) => `${partition}:${record.offset}`)).toEqual(["1:1", "0:1"]);
    expect(offsetsOf(positions)).toEqual([4, 2]);
  });

  test.each<[string, boolean, (engine: TransactionalEngine, stopped: AbortController) => unknown]>([
    ["within 10 s", true, slow(10_000)],
    ["after 10 s", false, slow(10_001)],
    ["on an attached cluster", false, attached],
    ["beside a damaged batch", false, damaged],
    ["after an abort", false, (_engine, stopped) => stopped.abort()],
  ])("%s is found: %s", async (_name, isFound, change) => {
    const { engine, query, stopped } = start();
    change(engine, stopped);
    expect((await lastOfEachKey(engine, query({ partitions: [0] }))) !== null).toBe(isFound);
  });
});

test("a search for last records fails if a leader stays unavailable", async () => {
  const { engine, query } = start();
  unavailable(engine);
  const searches = [KeyHistory.last(engine, query(), 1), lastOfEachKey(engine, query())];
  expect(await finish(Promise.all(searches.map(rejectionOf)), 2_000)).toMatchObject([{ status: 503 }, { status: 503 }]);
});
