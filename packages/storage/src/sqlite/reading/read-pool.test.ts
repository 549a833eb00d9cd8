import { once } from "node:events";
import type { Worker } from "node:worker_threads";
import { Offset } from "@vitrine/core";
import type { DiskReport, LogKey } from "@vitrine/storage/log";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ReadPool } from "./read-pool.ts";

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
