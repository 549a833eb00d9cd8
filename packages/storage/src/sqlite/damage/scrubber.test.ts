/** The order, pace and saved progress of the scrub (DF12). */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import timers from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { MIB, testDir } from "../../../test/sqlite/local-storage.ts";
import { blockingClock, imported, throwing } from "../../../test/sqlite/system-calls.ts";
import { SCRUB_FILE } from "../files/file-names.ts";
import { readJsonFile } from "../files/json-file.ts";
import { resolveOptions, type SqliteDiskOptions } from "../options.ts";
import { ReadPool } from "../reading/read-pool.ts";
import { Scrubber } from "./scrubber.ts";

const DELAY_MS = 77;
const INTERVAL_MS = 9_999_999;

interface Scenario extends Partial<SqliteDiskOptions> {
  readonly isEmpty?: boolean;
  readonly tookMs?: number;
  /** Called before each step with its log and offset. A string fails the step. */
  readonly onStep?: (step: string, logKeys: string[], scrubber: Scrubber) => string | void;
}

/** Scrubs the logs a, b and c, in two steps of 100 bytes each, up to the pause between passes or a `stop`. */
async function scrub({ dir = testDir(), isEmpty = false, tookMs = 0, onStep, ...options }: Scenario = {}) {
  const clock = blockingClock();
  const { promise: idle, resolve: onIdle } = Promise.withResolvers<void>();
  const seen = { steps: [] as string[], requests: [] as object[], pausesMs: [] as number[], levels: [] as string[] };
  const realDelay = timers.setTimeout;
  let own: AbortSignal | undefined;
  const delay = imported(vi.spyOn(timers, "setTimeout")).mockImplementation(async (ms = 0, value, more) => {
    if (more?.signal !== (own ??= more?.signal)) return realDelay(ms, value, more);
    seen.pausesMs.push(ms);
    clock.elapsedMs += ms;
    if (ms < INTERVAL_MS) return value;
    onIdle();
    return realDelay(ms, value, more);
  });
  const logKeys = ["c", "a", "b"];
  const check = async (key: string, request: { from: number }) => {
    seen.steps.push(key + request.from);
    seen.requests.push(request);
    return onStep?.(key + request.from, logKeys, scrubber) ?? { next: request.from + 1, upTo: 2, bytes: 100, tookMs };
  };
  const pool = { logKeys, check, stopIdleThreads: () => seen.steps.push("idle") } as unknown as ReadPool;
  const times = { scrubDelayMs: DELAY_MS, scrubIntervalMs: INTERVAL_MS, scrubBytesPerSecond: 1_000 };
  const logger = (level: string) => {
    seen.levels.push(level);
    if (level === "error") onIdle();
  };
  const resolved = resolveOptions({ dir, durability: "os", ...times, ...options });
  const scrubber: Scrubber = new Scrubber(resolved, pool, logger, { isEmpty });
  own?.addEventListener("abort", () => onIdle());
  if (own) await idle;
  const saved = readJsonFile(join(dir, SCRUB_FILE));
  await scrubber.stop();
  delay.mockRestore();
  return { ...seen, dir, saved, steps: seen.steps.join(" "), stats: scrubber.stats };
}

test("a pass checks each log up to its first known end, at the rate limit, and saves its time", async () => {
  const { dir, steps, requests, pausesMs, levels, stats, saved } = await scrub();
  expect([steps, levels]).toEqual(["a0 a1 b0 b1 c0 c1 idle", []]);
  expect(requests.slice(0, 2)).toEqual([
    { from: 0, upTo: Infinity, maxBytes: 1_000 },
    { from: 1, upTo: 2, maxBytes: 1_000 },
  ]);
  expect(pausesMs).toEqual([DELAY_MS, 100, 100, 100, 100, 100, 100, INTERVAL_MS]);
  expect(stats).toEqual({ bytes: 600, passes: 1, completedMs: expect.any(Number) });
  expect(saved).toEqual({ key: "", offset: 0, completedMs: stats.completedMs });
  const disabled = await scrub({ dir, scrubBytesPerSecond: 0 });
  expect(disabled).toMatchObject({ steps: "", stats: { ...stats, bytes: 0, passes: 0 } });
});

test.each([
  [{ tookMs: 300, scrubTimeShare: 0.5 }, [DELAY_MS, 100, 400, 600]],
  [{ tookMs: 300, scrubTimeShare: 0.001 }, [DELAY_MS, 100, 30_000, 30_000]],
  [{ isEmpty: true }, [600_000, 100, 100, 100]],
  [{ scrubDelayMs: Infinity }, [2 ** 31 - 1]],
])("with %o, the first pauses take %j ms", async (scenario, pausesMs) => {
  expect((await scrub(scenario)).pausesMs.slice(0, 4)).toEqual(pausesMs);
});

test("a step reads at most 1 MiB, and a disabled scrub writes no file", async () => {
  expect((await scrub({ scrubBytesPerSecond: 8 * MIB })).requests[0]).toMatchObject({ maxBytes: MIB });
  expect(readdirSync((await scrub({ scrubBytesPerSecond: 0 })).dir)).toEqual([]);
});

test("a stopped pass is resumed, and followed by a whole one", async () => {
  const first = await scrub({ onStep: (step, _, scrubber) => void (step === "b1" && scrubber.stop()) });
  expect(first).toMatchObject({
    steps: "a0 a1 b0 b1",
    levels: [],
    stats: { bytes: 300, passes: 0, completedMs: null },
  });
  expect(await scrub({ dir: first.dir })).toMatchObject({
    steps: "b1 c0 c1 a0 a1 b0 b1 c0 c1 idle",
    stats: { passes: 2 },
  });
});

test("the progress is saved after the first step, and then every ten minutes", async () => {
  const dir = testDir();
  const saved: unknown[] = [];
  // Each step is followed by a pause of 200 s.
  await scrub({ dir, scrubBytesPerSecond: 0.5, onStep: () => void saved.push(readJsonFile(join(dir, SCRUB_FILE))) });
  const [first, fourth] = [
    { key: "a", offset: 1 },
    { key: "b", offset: 2 },
  ];
  expect(saved).toMatchObject(["missing", first, first, first, fourth, fourth]);
});

test("a failed step leaves the pass incomplete, unless its log was removed", async () => {
  const steps = "a0 a1 b0 c0 c1 idle";
  const failed = await scrub({ onStep: (step) => (step === "b0" ? "EIO" : undefined) });
  expect(failed).toMatchObject({ steps, levels: ["warn"], stats: { passes: 0, completedMs: null } });
  const removed = await scrub({ onStep: (step, logKeys) => (step === "b0" ? `no log ${logKeys.pop()}` : undefined) });
  expect(removed).toMatchObject({ steps, levels: [], stats: { passes: 1 } });
});

test("an unexpected error stops the scrub, and a failed save does not", async () => {
  expect(await scrub({ onStep: throwing(new Error("bug")) })).toMatchObject({ steps: "a0", levels: ["error"] });
  expect(await scrub({ dir: join(testDir(), "missing") })).toMatchObject({
    levels: ["warn", "warn"],
    stats: { passes: 1 },
  });
});
