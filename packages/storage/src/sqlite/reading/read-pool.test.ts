import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { Offset } from "@vitrine/core";
import type { CompactionPlan, DiskReport, LogKey } from "@vitrine/storage/log";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { LOG, range } from "../../../test/sqlite/local-storage.ts";
import { SILENT_THREAD } from "../../../test/sqlite/silent-thread.ts";
import { inFile } from "../files/file-maintenance.ts";
import { dataFileName, missingFileName } from "../files/file-names.ts";
import type { FromReader, IndexStep } from "../transfer/messages.ts";
import { layoutOf, newLogState } from "../writing/log-state.ts";
import { type DamagePort, ReadPool } from "./read-pool.ts";

beforeEach(() => void vi.useFakeTimers({ toFake: ["performance", "setTimeout", "clearTimeout"] }));
afterEach(() => void vi.useRealTimers());

test("reader threads that keep exiting are restarted again after a cooldown", async () => {
  // The threads exit immediately, as they would without enough memory.
  const pool = new ReadPool(1, new SharedArrayBuffer(8), "reader", new URL("data:text/javascript,process.exit(1)"));
  const key = "t-0" as LogKey;
  const extent = { fileNo: 1, fromOffset: 0, untilOffset: Infinity, maxTimestampMs: 0, sizeBytes: 0, abortedFrom: 0 };
  pool.update([{ key, partitionId: 1, logStart: 0, segments: [], tail: extent }], [{ fileNo: 1, path: "data.db" }]);
  const read = () =>
    new Promise<DiskReport>((resolve) => {
      pool.onReport(resolve);
      pool.read(1, key, { from: Offset(0), upTo: Offset(1), maxBytes: 1 });
    });
  const ended = { error: "KAFKA_STORAGE_ERROR", reason: expect.stringContaining("a reader thread exited") };
  for (let i = 0; i < 10; i++) expect(await read()).toMatchObject(ended);
  expect(await read()).toMatchObject({ reason: expect.stringContaining("another will be started after a delay") });
  vi.advanceTimersByTime(30_000);
  expect(await read()).toMatchObject(ended);
});

test("a thread stops after background work, but stays once it has served a client", async () => {
  const pool = new ReadPool(1, new SharedArrayBuffer(8));
  const key = "t-0" as LogKey;
  const tail = { fileNo: 1, fromOffset: 0, untilOffset: Infinity, maxTimestampMs: 0, sizeBytes: 0, abortedFrom: 0 };
  pool.update([{ key, partitionId: 1, logStart: 0, segments: [], tail }], []);
  pool.onDamage({ refreshLayout: (_key, _fileNo, then) => then(null), record: () => {} });
  const workers: Worker[] = [];
  const onWorker = (worker: Worker) => workers.push(worker);
  process.on("worker", onWorker);
  const check = () => pool.check(key, { from: 0, upTo: 1, maxBytes: 1 });

  expect(await check()).toContain("the file is missing");
  vi.advanceTimersByTime(60_000);
  await once(workers[0]!, "exit");

  // The failure of a read must reach its own caller, even while a check is in progress.
  const checked = check();
  const report = new Promise<DiskReport>((resolve) => pool.onReport(resolve));
  pool.read(1, key, { from: Offset(0), upTo: Offset(1), maxBytes: 1 });
  expect(await Promise.all([checked, report])).toMatchObject([expect.any(String), { type: "read-failed", id: 1 }]);
  vi.advanceTimersByTime(60_000);
  await check();
  expect(workers).toHaveLength(2);
  process.off("worker", onWorker);
  await pool.close();
});

describe("with responses from the test", () => {
  const { key } = LOG;
  const SPEC = { ...range(5, 20), maxBytes: 1 };
  const damage = { fileNo: 1, path: "a.db", range: range(6, 30), cause: "injected" };
  const retriable = { type: "read-failed", id: 1, error: "KAFKA_STORAGE_ERROR" };

  /** The log starts at offset 5 in file 1, and continues at offset 10 in file 2. */
  function scripted(logEnd: number | null = 20, readers = 1) {
    const pool = new ReadPool(readers, new SharedArrayBuffer(8), "reader", SILENT_THREAD);
    const post = vi.spyOn(Worker.prototype, "postMessage");
    onTestFinished(() => pool.close().then(() => post.mockRestore()));
    const old = { ...newLogState(1, LOG, 1, 1), logStart: 5, tailFrom: 5, logEnd: 10, tailBytes: 100 };
    const layout = layoutOf(inFile(old, 2, { commits: 1, abortedIn: () => [] }));
    pool.update(
      [layout],
      [2, 1, 3].map((fileNo) => ({ fileNo, path: dataFileName(fileNo < 3 ? "a" : "b", fileNo) })),
    );
    const reports: DiskReport[] = [];
    const record = vi.fn<DamagePort["record"]>();
    pool.onReport((report) => reports.push(report));
    pool.onDamage({ refreshLayout: (_key, _fileNo, then) => then(logEnd), record });
    const worker = () => post.mock.contexts.at(-1) as Worker;
    const respond = (message: FromReader) => worker().emit("message", message);
    return { pool, layout, reports, record, worker, respond, requests: () => post.mock.calls.flat() };
  }

  test("requests name the current files, of which all but a shard's newest are sealed", () => {
    const { pool, layout, requests } = scripted();
    pool.update([{ ...layout, segments: [], keptSegments: 1 }], []);
    expect(() => pool.update([{ ...layout, keptSegments: 2 }], [])).toThrow(key);
    pool.findTimestamp(1, key, 0, range(0, 20));
    pool.forgetFiles([1, 9]);
    pool.read(2, key, { ...SPEC, ...range(5, 10) });
    pool.read(3, key, { ...SPEC, ...range(5, 10), includesAborted: true, isForRepair: true });
    expect(requests()).toMatchObject([
      { from: 5, extents: [{ path: dataFileName("a", 1), isSealed: true }, { isSealed: false }] },
      { type: "forget", path: dataFileName("a", 1) },
      ...[2, 3].map((id) => ({ id, extents: [{ path: missingFileName(1) }] })),
    ]);
  });

  test("queries for deleted offsets and removed logs get their result later, without a thread", async () => {
    const { pool, reports, requests } = scripted();
    pool.read(1, key, { ...SPEC, from: Offset(4) });
    expect(pool.logKeys).toEqual([key]);
    pool.forgetLogs([key]);
    pool.read(1, key, SPEC);
    pool.findKey(1, key, { ...SPEC, hash: 0, order: "oldest" });
    pool.clean(1, key, { run: 1, plan: {} as CompactionPlan, from: SPEC.from });
    pool.findTimestamp(2, key, 0, SPEC);
    pool.findSizeRetentionOffset(3, key, 0);
    pool.findTimeRetentionOffset(4, key, 0);
    pool.survey(5, key, { ...SPEC, rules: { segmentBytes: 1, segmentMs: 1 }, last: null });
    expect([reports, requests()]).toEqual([[], []]);
    expect(await pool.check(key, SPEC)).toContain(key);
    expect(reports).toMatchObject([
      { type: "read-failed", error: "OFFSET_OUT_OF_RANGE" },
      retriable,
      retriable,
      retriable,
      { type: "found", id: 2, batch: null },
      ...[3, 4].map((id) => ({ type: "kept", id, offset: null })),
      { type: "surveyed", id: 5, survey: { segments: [], upTo: 20 } },
    ]);
  });

  test("damage is recorded and reported up to the log end, before the query's one result", () => {
    const { pool, reports, record, respond } = scripted();
    pool.read(1, key, SPEC);
    pool.findSizeRetentionOffset(2, key, 0);
    respond({ type: "kept", id: 2, offset: 5, damage });
    for (const id of [1, 1]) respond({ type: "corrupt", id, damage });
    const damaged = { type: "damaged", key, range: range(6, 20) };
    expect(reports).toMatchObject([damaged, { id: 2, offset: 5 }, damaged, { id: 1, error: "CORRUPT_MESSAGE" }]);
    expect(record).toHaveBeenLastCalledWith(key, { ...damage, range: damaged.range });
  });

  test.each([
    [6, 1],
    [null, 0],
  ])("damage that covers no records of a log ending at %s is retriable (DF16)", (logEnd, recorded) => {
    const { pool, reports, record, respond } = scripted(logEnd);
    pool.read(1, key, SPEC);
    respond({ type: "corrupt", id: 1, damage });
    expect([reports, record.mock.calls.length]).toMatchObject([[retriable], recorded]);
  });

  test("a query whose log keeps moving is tried 20 times, and reports no damage (DF4)", () => {
    const { pool, layout, reports, respond, requests } = scripted();
    pool.read(1, key, SPEC);
    for (let attempt = 1; attempt <= 20; attempt++) {
      pool.update([layout], []);
      respond(attempt % 2 === 0 ? { type: "corrupt", id: 1, damage } : { type: "unreadable", id: 1, reason: "" });
    }
    expect([reports, requests().length]).toMatchObject([[retriable], 20]);
  });

  test("an exit fails only that thread's queries, once, and ends an indexing step", async () => {
    const { pool, reports, worker } = scripted(20, 2);
    const steps: (IndexStep | null)[] = [];
    pool.indexKeys("a.db", [], (step) => steps.push(step));
    for (const id of [2, 1]) pool.read(id, key, SPEC);
    worker().emit("error", new Error("out of memory"));
    await worker().terminate();
    expect([reports, steps]).toEqual([[{ ...retriable, reason: expect.stringContaining("out of memory") }], [null]]);
    await pool.close();
    pool.indexKeys("a.db", [], (step) => steps.push(step));
    expect([reports.length, steps]).toEqual([1, [null, null]]);
  });
});
