import { spawnSync } from "node:child_process";
import { expect, onTestFinished, test, vi } from "vitest";
import { heapFlags, heapGrowthFlags, limitHeapGrowthLater, threadPoolFlags } from "./heap-flags.ts";

test("the heap is bounded, and NODE_OPTIONS overrides the young generation size", () => {
  expect(heapFlags({})).toEqual(["--max-semi-space-size=16"]);
  expect(heapFlags({ NODE_OPTIONS: "--max_semi_space_size=64" })).toEqual([]);
  expect(heapGrowthFlags("24.1.0")).toEqual(["--heap-growing-percent=50"]);
  expect(heapGrowthFlags("99.0.0")).toEqual([]);
});

test("V8's threads leave a core free, unless NODE_OPTIONS sets their number", () => {
  const flags = [1, 2, 4, 5].map((cores) => threadPoolFlags({}, cores));
  expect(flags).toEqual([["--v8-pool-size=1"], ["--v8-pool-size=1"], ["--v8-pool-size=3"], []]);
  expect(threadPoolFlags({ NODE_OPTIONS: "--v8-pool-size=8" }, 2)).toEqual([]);
});

test.each([
  { largeAtMs: 0, limitedAtMs: 0 },
  { largeAtMs: 2_500, limitedAtMs: 3_000 },
  { largeAtMs: Infinity, limitedAtMs: 30_000 },
])("a heap that is large at $largeAtMs ms is limited at $limitedAtMs ms", ({ largeAtMs, limitedAtMs }) => {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const limits: number[] = [];
  limitHeapGrowthLater(
    () => void limits.push(Date.now()),
    () => (Date.now() < largeAtMs ? 40e6 : 100e6),
  );
  vi.runAllTimers();
  expect(limits).toEqual([limitedAtMs]);
});

/** The hash of V8's version and flags that precompiled code must match. */
function codeCacheTag(flags: readonly string[], setUp = ""): string {
  const args = [...flags, "--print", `${setUp}; v8.cachedDataVersionTag()`];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  return stdout;
}

test("the current Node accepts the flags, and starts with its precompiled code", () => {
  const byDefault = codeCacheTag([]);
  expect(codeCacheTag([...heapFlags({}), ...threadPoolFlags({}, 2)])).toBe(byDefault);
  const limit = `require(${JSON.stringify(`${import.meta.dirname}/heap-flags.ts`)}).limitHeapGrowth()`;
  expect(codeCacheTag([], limit)).not.toBe(byDefault);
});
