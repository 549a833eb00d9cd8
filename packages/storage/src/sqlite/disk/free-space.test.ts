import { expect, test } from "vitest";
import { FreeSpace } from "./free-space.ts";
import { resolveOptions } from "../options.ts";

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
