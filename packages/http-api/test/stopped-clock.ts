/** A clock that moves only when the test says so. `setImmediate` stays real, because shared queues rely on it. */
import { onTestFinished, vi } from "vitest";

const DAY_MS = 86_400_000;
const STEP_MS = 250;
const TURNS = 60;
let days = 0;

/** Call it first, so that the test's other cleanups still run on this clock. */
export function stopClock(): void {
  const toFake = ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "performance", "Date"] as const;
  vi.useFakeTimers({ toFake: [...toFake] });
  // The delivery queue remembers times, so each test starts later than everything before it.
  vi.advanceTimersByTime(++days * DAY_MS);
  onTestFinished(() => advance(1_000).finally(() => vi.useRealTimers()));
}

/** Runs the work that waits for no timer. */
export async function settle(): Promise<void> {
  for (let turn = 0; turn < TURNS; turn++) await new Promise(setImmediate);
}

export async function advance(durationMs: number, stepMs = STEP_MS): Promise<void> {
  await settle();
  for (let leftMs = durationMs; leftMs > 0; leftMs -= stepMs) {
    vi.advanceTimersByTime(Math.min(stepMs, leftMs));
    await settle();
  }
}

/** Moves the clock until the work is done. */
export async function finish<Result>(work: Promise<Result>, stepMs = 50): Promise<Result> {
  const state = { isDone: false };
  void Promise.allSettled([work]).then(() => (state.isDone = true));
  await settle();
  for (let steps = 0; !state.isDone; steps++) {
    if (steps === 1_000) throw new Error(`the work did not finish in ${steps * stepMs} ms`);
    vi.advanceTimersByTime(stepMs);
    await settle();
  }
  return work;
}

export async function timed<Result>(work: Promise<Result>, stepMs?: number): Promise<[Result, elapsedMs: number]> {
  const startMs = performance.now();
  return [await finish(work, stepMs), performance.now() - startMs];
}
