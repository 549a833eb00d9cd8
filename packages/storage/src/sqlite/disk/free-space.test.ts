import { statSync } from "node:fs";
import files from "node:fs/promises";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { MIB, testDir, useFakeClock } from "../../../test/sqlite/local-storage.ts";
import { imported, systemError } from "../../../test/sqlite/system-calls.ts";
import { BALLAST_FILE } from "../files/file-names.ts";
import { resolveOptions, type SqliteDiskOptions } from "../options.ts";
import { FreeSpace } from "./free-space.ts";

test("a hung disk gets only one free space query", async () => {
  const results: (() => void)[] = [];
  const queryBlocks = () =>
    new Promise<{ blocks: number; bavail: number; bsize: number }>((resolve) => {
      results.push(() => resolve({ blocks: 100, bavail: 50, bsize: 4096 }));
    });
  const free = new FreeSpace(
    resolveOptions({ dir: "/data", durability: "fsync", ballastBytes: 0 }),
    () => {},
    queryBlocks,
  );
  const checks = [free.check(), free.check()];
  free.markFull();
  expect(results).toHaveLength(1);
  results[0]!();
  await Promise.all(checks);
  expect(free.freeBytes).toBe(50 * 4096);
  void free.check();
  expect(results).toHaveLength(2);
});

/** The disk is nearly full below 1,000 free bytes, until 1,250 are free. A query fails if `freeBytes` is null. */
function monitor(options: Partial<SqliteDiskOptions> = {}) {
  useFakeClock();
  const dir = testDir();
  const disk = { freeBytes: 5_000 as number | null, queries: 0, ballastChecks: 0, ballastMs: 0 };
  const { stat } = files;
  // A complete ballast is only looked at, so no real I/O races with the fake clock.
  imported(vi.spyOn(files, "stat")).mockImplementation(async (path, more) => {
    if (path !== join(dir, BALLAST_FILE)) return stat(path, more);
    disk.ballastChecks++;
    if (disk.ballastMs > 0) await new Promise((resolve) => setTimeout(resolve, disk.ballastMs));
    return Object.assign(statSync(dir), { size: 100 });
  });
  const levels: string[] = [];
  const limits = { freeBytesMin: 1_000, ballastBytes: 100, freeSpacePollMs: 1e9, ...options };
  const free = new FreeSpace(
    resolveOptions({ dir, durability: "os", ...limits }),
    (level) => levels.push(level),
    async () => {
      disk.queries++;
      if (disk.freeBytes === null) throw systemError("EIO");
      return { blocks: 9_000, bavail: disk.freeBytes, bsize: 1 };
    },
  );
  const isFullAt = async (...sizes: (number | null)[]) => {
    const found = [];
    for (disk.freeBytes of sizes) found.push(await free.check().then(() => free.countsAsFull));
    return found;
  };
  return { free, disk, levels, isFullAt };
}

test("a disk is full from below the minimum to the resume threshold, whatever queries fail", async () => {
  const { free, disk, levels, isFullAt } = monitor();
  expect(await isFullAt(null, 5_000, 1_000)).toEqual([false, false, false]);
  expect(await isFullAt(999, 998, null, 1_249)).toEqual([true, true, true, true]);
  expect(await isFullAt(1_250, 1_000, 999)).toEqual([false, false, true]);
  expect([levels, free.totalBytes, disk.ballastChecks]).toEqual([["warn", "info", "warn"], 9_000, 0]);
});

test("a write that finds the disk full is logged once until space is freed", async () => {
  const { free, disk, levels, isFullAt } = monitor();
  disk.freeBytes = 0;
  for (let failures = 1; failures <= 3; failures++) {
    free.markFull();
    expect([free.countsAsFull, disk.queries]).toEqual([true, failures]);
    await free.check();
  }
  expect(await isFullAt(null, 1_249, 1_250, 1_100)).toEqual([true, true, false, false]);
  free.markFull();
  expect(levels).toEqual(["error", "info", "error"]);
});

test.each([
  [500, 500],
  [60_000, 30_000],
])("a simulation of %i ms lasts %i ms", (wantedMs, lastsMs) => {
  const { free } = monitor();
  free.simulateFull(wantedMs);
  vi.advanceTimersByTime(lastsMs - 1);
  expect([free.countsAsFull, free.nearlyFull]).toEqual([true, false]);
  vi.advanceTimersByTime(1);
  expect(free.countsAsFull).toBe(false);
});

test("the space is checked after every 8 MiB", async () => {
  const { free, disk } = monitor();
  for (const queries of [0, 1]) {
    free.recordCommit(8 * MIB - 1);
    expect(disk.queries).toBe(queries);
    free.recordCommit(1);
    expect(disk.queries).toBe(queries + 1);
    await free.check();
  }
});

test("the space is polled until the stop", async () => {
  const { free, disk } = monitor({ freeSpacePollMs: 100 });
  free.start();
  await vi.advanceTimersByTimeAsync(1_000);
  free.stop();
  await vi.advanceTimersByTimeAsync(5_000);
  // The polls are aligned with the wall clock.
  expect(disk.queries).toBeOneOf([9, 10]);
  expect(disk.ballastChecks).toBe(0);
});

test.each([
  [100, 1_100, 1],
  [100, 1_099, 0],
  [100, 5_000, 1],
  [0, 5_000, 0],
])(
  "a ballast of %i bytes with %i free is written %i times, 2 s after the start",
  async (ballastBytes, freeBytes, times) => {
    const { free, disk, isFullAt } = monitor({ ballastBytes });
    free.start();
    await isFullAt(freeBytes);
    await vi.advanceTimersByTimeAsync(1_999);
    expect(disk.ballastChecks).toBe(0);
    await vi.advanceTimersByTimeAsync(1);
    expect(disk.ballastChecks).toBe(times);
  },
);

test("the ballast is looked for every 30 s and after a full disk, if it fits and is not being written", async () => {
  const { free, disk, isFullAt } = monitor();
  const checksAfter = async (ms: number, ...sizes: number[]) => {
    await vi.advanceTimersByTimeAsync(ms);
    await isFullAt(...sizes);
    return disk.ballastChecks;
  };
  free.start();
  expect(await checksAfter(31_999, 5_000)).toBe(1);
  expect(await checksAfter(1, 1_350)).toBe(1);
  expect(await checksAfter(0, 1_351)).toBe(2);
  disk.ballastMs = 60_000;
  expect(await checksAfter(0, 999, 1_351)).toBe(3);
  expect(await checksAfter(30_000, 5_000)).toBe(3);
});
