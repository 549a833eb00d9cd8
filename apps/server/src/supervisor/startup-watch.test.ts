import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { CpuUse } from "../cpu-meter.ts";
import { StartupWatch } from "./startup-watch.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

async function outcome(useAt: (seconds: number) => Partial<CpuUse>, pidsAt = (_seconds: number) => [1]) {
  const startMs = Date.now();
  const seconds = () => (Date.now() - startMs) / 1000;
  const read = () => ({ ranMs: 20, waitedMs: 0, isInIo: false, ...useAt(seconds()) });
  const watch = new StartupWatch({ pids: () => pidsAt(seconds()), meterOf: () => ({ read }) });
  await vi.runAllTimersAsync();
  return watch.expired;
}

test("UW2 an idle start fails after 60 s", async () => {
  expect(await outcome(() => ({}))).toBe("is not ready after 60 s: it has made no progress for 60 s");
});

test.each([{ ranMs: 900 }, { waitedMs: 900 }, { isInIo: true }])("UW1 %j is progress", async (use) => {
  expect(await outcome((seconds) => (seconds <= 200 ? use : {}))).toMatch(/^is not ready after 260 s/);
});

test("UW1 a process that becomes ready is progress", async () => {
  const pidsAt = (seconds: number) => (seconds < 50 ? [1, 2] : [1]);
  expect(await outcome(() => ({}), pidsAt)).toMatch(/^is not ready after 110 s/);
});

test("UW2 progress does not extend a start for ever", async () => {
  expect(await outcome(() => ({ waitedMs: 900 }))).toBe("is not ready after 600 s: the machine is short of CPU time");
});
