import type { QuotaState } from "@vitrine/kafka-client/engine";
import { ApiKey, type FetchRequest } from "@vitrine/protocol/types";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { holdCalls, interceptCalls } from "../../../test/engine-calls.ts";
import { append, logRecord, offsetsOf, positionsAt } from "../../../test/log-records.ts";
import { advance, settle, stopClock, timed } from "../../../test/stopped-clock.ts";
import { TOPIC, TransactionalEngine } from "../../../test/transactional-engine.ts";
import type { Positions } from "../reader/reader-state.ts";
import { backfill } from "./backfill.ts";
import { SharedRecord } from "./state/shared-record.ts";
import { type FeedHost, TailFeed } from "./tail-feed.ts";

const RECORD_BYTES = new SharedRecord(logRecord()).sizeBytes;

/** A feed at the end of two partitions with 20 single-record batches each. A buffer holds `capacity` records. */
async function start(capacity = 100, logStart = 0) {
  stopClock();
  const engine = new TransactionalEngine();
  engine.create(TOPIC, 2);
  Object.assign(engine.log(0), { end: logStart });
  for (let count = 0; count < 40; count++) append(engine, 1, count % 2);
  const host = {
    partitionBytes: capacity * RECORD_BYTES,
    reserve: vi.fn<FeedHost["reserve"]>(),
    onError: vi.fn<FeedHost["onError"]>(),
  };
  const onStopped = vi.fn<() => void>();
  const feed = new TailFeed({ engine, topic: engine.topic(TOPIC)!, isolation: "committed", host }, onStopped);
  onTestFinished(() => feed.stop());
  const reach = (...ends: number[]) => timed(feed.reach(positionsAt(...ends), performance.now() + 300));
  expect(await reach(logStart + 20, 20)).toEqual([true, 0]);
  const attach = () => feed.state.attach({ partitions: new Set([0]), keys: null, onReady: () => {} }, positionsAt(20))!;
  const write = (count: number) => {
    append(engine, count);
    return settle();
  };
  /** Returns the fetches, as partition:offset. */
  const fill = async (readers: Positions[], timeoutMs = 60_000) => {
    engine.calls.length = 0;
    await backfill(feed, readers, performance.now() + timeoutMs);
    const requests = engine.calls
      .map(({ body }) => body as FetchRequest)
      .filter(({ maxBytes }) => maxBytes === 2 ** 20);
    return requests.flatMap(({ topics }) => topics[0]!.partitions.map((at) => `${at.partition}:${at.fetchOffset}`));
  };
  return { engine, feed, host, onStopped, reach, attach, write, fill, buffer: feed.state.buffers.get(0)! };
}

describe("a feed", () => {
  test("is awaited until all partitions have reached their offsets, the deadline, or its stop (TL4)", async () => {
    const { engine, feed, reach } = await start();
    expect(await reach(20, 21)).toEqual([false, 300]);
    setTimeout(() => append(engine, 1, 1), 100);
    expect(await reach(20, 21)).toEqual([true, 100]);
    setTimeout(() => feed.stop(), 100);
    expect(await reach(21)).toEqual([false, 100]);
  });

  test("stops five seconds after it was last waited for or read, but not during an admission (TL1)", async () => {
    const { feed, reach, attach, write, onStopped } = await start();
    const cursor = attach();
    feed.isAdmitting = true;
    await advance(7_000, 1_000);
    feed.isAdmitting = false;
    await reach(20);
    await advance(5_000, 1_000);
    await write(1);
    feed.state.take(cursor);
    await write(1);
    await advance(6_000, 1_000);
    expect(feed.isStopped).toBe(false);
    await advance(1_000, 1_000);
    expect([feed.isStopped, cursor.finalPositions?.get(0)?.offset]).toEqual([true, 21]);
    feed.stop();
    expect(onStopped).toHaveBeenCalledOnce();
  });

  test("drops an unused partition after five seconds, and records after a minute (TL1 TL3)", async () => {
    const { feed, engine, attach, write, buffer } = await start();
    await write(2);
    feed.state.take(attach());
    await advance(5_000, 5_000);
    expect([...feed.state.buffers.keys()]).toEqual([0, 1]);
    await advance(1_000, 1_000);
    expect([...feed.state.buffers.keys()]).toEqual([0]);
    append(engine, 1, 1);
    await advance(54_000, 9_000);
    expect(buffer.start).toBe(20);
    await advance(1_000, 1_000);
    expect([buffer.start, feed.isStopped]).toEqual([22, false]);
  });

  test("stays a quarter of a buffer ahead of its readers, unless it is waited for (TL7)", async () => {
    const { feed, attach, write, buffer, reach } = await start(8);
    const cursor = attach();
    for (const count of [2, 1, 1]) await write(count);
    expect(buffer.head.offset).toBe(23);
    expect(await reach(24)).toEqual([true, 0]);
    await write(1);
    expect(buffer.head.offset).toBe(24);
    feed.state.take(cursor);
    await settle();
    expect(buffer.head.offset).toBe(25);
  });

  test("shrinks an overfull buffer to three quarters before it appends (TL3)", async () => {
    const { write, buffer, reach, host, engine } = await start(8);
    const starts: number[] = [];
    for (const count of [8, 1, 1]) {
      await write(count);
      await reach(engine.log(0).end);
      starts.push(buffer.start);
    }
    expect([starts, host.reserve.mock.calls.map(([records]) => records.length)]).toEqual([
      [20, 20, 23],
      [8, 1, 1],
    ]);
  });

  test.each<[string, (engine: TransactionalEngine) => unknown, bugs: number]>([
    ["an added partition", (engine) => engine.grow(engine.byName.get(TOPIC)!, 3), 0],
    ["a recreated topic", (engine) => engine.create(TOPIC, 2), 0],
    ["a quota", (engine) => engine.quotas.set("fetch", {} as QuotaState), 0],
    ["a truncation", (engine) => engine.truncate(0, 10), 0],
    ["a denial", (engine) => engine.denied.add(""), 0],
    [
      "a bug, which it reports",
      (engine) => interceptCalls(engine, ApiKey.Fetch, () => Promise.reject(new Error("bug"))),
      1,
    ],
  ])("stops at %s, and then neither fetches nor follows the metadata (TL8)", async (_name, change, bugs) => {
    const { engine, feed, host, write } = await start();
    await write(1);
    change(engine);
    await write(1);
    expect([feed.isStopped, host.onError.mock.calls.length]).toEqual([true, bugs]);
    const activity = [feed.metadataVersion, engine.calls.length];
    await write(1);
    expect([feed.metadataVersion, engine.calls.length]).toEqual(activity);
  });

  test("reports that it is retrying a partition (TL8)", async () => {
    const { engine, feed, write } = await start();
    expect(feed.hasErrors).toBe(false);
    engine.setLeader(TOPIC, 0, -1);
    await write(1);
    expect([feed.hasErrors, feed.isStopped]).toEqual([true, false]);
  });
});

describe("a backfill (TL5)", () => {
  test("reads each partition once from the lowest position of the readers that can be attached", async () => {
    const { fill, buffer, engine, host } = await start();
    engine.batchesPerFetch = 3;
    const readers = [positionsAt(18, 20), positionsAt(15, 19), positionsAt(17, 20), positionsAt(2, 21)];
    expect(await fill(readers)).toEqual(["0:15", "1:19", "0:18"]);
    expect([await fill(readers), await fill([positionsAt(14)])]).toEqual([[], ["0:14"]]);
    expect(offsetsOf(buffer.read(14).records)).toEqual([14, 15, 16, 17, 18, 19]);
    expect([buffer.floor, buffer.head, host.reserve.mock.calls.flat(2).length]).toEqual([
      0,
      { offset: 20, epoch: 0 },
      7,
    ]);
  });

  test("has the leader check an epoch, even in an overfull buffer, and skips a truncated position", async () => {
    const { fill, buffer, engine, write } = await start(1);
    engine.moveLeader(0);
    await write(3);
    const positions = [
      { offset: 21, epoch: 0 },
      { offset: 22, epoch: 2 },
      { offset: 23, epoch: 3 },
    ];
    expect(await fill(positions.map((at) => new Map([[0, at]])))).toEqual(["0:21", "0:22", "0:23"]);
    expect(positions.map((at) => buffer.covers(at))).toEqual([false, true, true]);
  });

  test("fills a buffer exactly, and after an overflow goes back only half as far", async () => {
    const { fill, buffer, write } = await start(6);
    await write(1);
    expect(await fill([9, 14, 15].map((offset) => positionsAt(offset)))).toEqual(["0:9", "0:15"]);
    expect(buffer).toMatchObject({ start: 15, floor: 15 });
  });

  test("counts the buffered records against the limit", async () => {
    const { fill, buffer, write } = await start(6);
    await write(1);
    await fill([positionsAt(14)]);
    expect(buffer).toMatchObject({ start: 20, floor: 17 });
  });

  test("gives up after eight fetches, or at its deadline", async () => {
    const { fill, buffer, engine } = await start();
    engine.batchesPerFetch = 1;
    expect(await fill([positionsAt(11)], 0)).toEqual([]);
    expect(await fill([positionsAt(11)])).toHaveLength(8);
    expect(buffer).toMatchObject({ start: 20, floor: 16 });
  });

  test("goes back at most 30,000 offsets", async () => {
    const { fill } = await start(100, 30_000);
    expect(await fill([positionsAt(19), positionsAt(20)])).toEqual(["0:20"]);
  });

  test("does not join records to a buffer that an eviction has moved", async () => {
    const { fill, buffer, write, host } = await start();
    await write(2);
    host.reserve.mockImplementation(() => buffer.shrinkTo(RECORD_BYTES));
    await fill([positionsAt(15)]);
    expect(buffer).toMatchObject({ start: 21, floor: 21 });
  });

  test.each<[string, (engine: TransactionalEngine) => unknown, fetches: string[]]>([
    ["no leader", (engine) => engine.setLeader(TOPIC, 0, -1), []],
    ["deleted records", (engine) => (engine.log(0).start = 16), ["0:15"]],
    [
      "no response",
      (engine) => interceptCalls(engine, ApiKey.Fetch, async () => ({ ok: false, reason: "timeout" })),
      [],
    ],
  ])("leaves a partition with %s as it is", async (_name, change, fetches) => {
    const { fill, buffer, engine } = await start();
    change(engine);
    expect([await fill([positionsAt(15)]), buffer.start, buffer.floor]).toEqual([fetches, 20, 0]);
  });

  test("ends when the feed stops", async () => {
    const { fill, buffer, engine, feed } = await start();
    const release = holdCalls(engine, ApiKey.Fetch);
    const filling = fill([positionsAt(15)]);
    feed.stop();
    release();
    expect([await filling, await fill([positionsAt(15)]), buffer.start]).toEqual([["0:15"], [], 20]);
  });
});
