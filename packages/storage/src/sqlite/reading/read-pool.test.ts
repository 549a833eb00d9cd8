import { Offset } from "@vitrine/core";
import type { DiskReport, LogKey } from "@vitrine/storage/log";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ReadPool } from "./read-pool.ts";

beforeEach(() => void vi.useFakeTimers({ toFake: ["performance"] }));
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
