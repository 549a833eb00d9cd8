import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { randomBelow, seededRandom } from "@vitrine/core";
import { RetryPeriod, runningDeadline, runningMs, setRunningTimeout } from "./running-time.ts";

/** The most that a pause may count. */
const PAUSE_COST_MS = 2_000;

let pausedMs = 0;
beforeEach(() => {
  vi.useFakeTimers();
  const timersMs = performance.now.bind(performance);
  vi.spyOn(performance, "now").mockImplementation(() => timersMs() + pausedMs);
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

const WAITS: Record<string, (durationMs: number) => () => boolean> = {
  "a deadline": (durationMs) => {
    const endMs = runningDeadline(durationMs);
    return () => runningMs() >= endMs;
  },
  "a timeout": (durationMs) => {
    const callback = vi.fn<() => void>();
    setRunningTimeout(callback, durationMs);
    return () => callback.mock.calls.length > 0;
  },
  "a retry period": (durationMs) => {
    const period = new RetryPeriod(durationMs);
    period.allowsRetry();
    return () => !period.allowsRetry();
  },
};

test.each(Object.keys(WAITS))("%s ends after its running time, however often the process is paused", (name) => {
  const random = seededRandom(1);
  const waits: { readonly isOver: () => boolean; leftMs: number; pauses: number }[] = [];
  for (let step = 0; step < 600; step++) {
    const [choice, ms] = [randomBelow(random, 6), randomBelow(random, 20_000)];
    if (choice === 0) waits.push({ isOver: WAITS[name]!(4 * ms + 1), leftMs: 4 * ms + 1, pauses: 0 });
    else if (choice === 1) {
      pausedMs += 1_000 * ms;
      for (const wait of waits) wait.pauses++;
    } else {
      vi.advanceTimersByTime(ms);
      for (const wait of waits) wait.leftMs -= ms;
    }
    for (const { isOver, leftMs, pauses } of waits)
      if (leftMs <= 0) expect(isOver()).toBe(true);
      else if (leftMs > pauses * (PAUSE_COST_MS + 1)) expect(isOver()).toBe(false);
  }
  vi.runAllTimers();
});

test("a retry period starts at the first failure, and again after progress", () => {
  const period = new RetryPeriod(10_000);
  const allowedAfter = (ms: number) => (vi.advanceTimersByTime(ms), period.allowsRetry());
  runningDeadline(100_000);
  expect([period.hasStarted, ...[30_000, 9_999, 1].map(allowedAfter)]).toEqual([false, true, true, false]);
  period.reset();
  expect([30_000, 9_999, 1].map(allowedAfter)).toEqual([true, true, false]);
});

test("a cancelled timeout never fires", () => {
  const callback = vi.fn<() => void>();
  const cancel = setRunningTimeout(callback, 5_000);
  vi.advanceTimersByTime(3_500);
  cancel();
  vi.runAllTimers();
  expect(callback).not.toHaveBeenCalled();
});
