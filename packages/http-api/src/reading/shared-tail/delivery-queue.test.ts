import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { advance, settle, stopClock } from "../../../test/stopped-clock.ts";
import { isBusy, runAt, runSoon } from "./delivery-queue.ts";

beforeEach(stopClock);

test("a slice ends after 3 ms, topics take turns, and a task is queued once (TL11)", async () => {
  const done: string[] = [];
  for (const name of ["a1", "a2", "a3", "a4", "b1", "c1", "c2"]) {
    const task = () => {
      done.push(name);
      vi.advanceTimersByTime(1);
    };
    runSoon(name[0]!, task);
    runSoon(name[0]!, task);
  }
  for (const slice of ["a1 a2 a3", "b1 c1 c2", "a4"]) {
    await new Promise(setImmediate);
    expect(done.splice(0).join(" ")).toBe(slice);
  }
});

test("an empty queue schedules nothing more", async () => {
  const schedule = vi.spyOn(globalThis, "setImmediate");
  onTestFinished(() => schedule.mockRestore());
  await new Promise<void>((resolve) => runSoon("a", resolve));
  expect(schedule).toHaveBeenCalledOnce();
});

test("delayed tasks run at the start of their 4 ms step, or soon if that has passed", async () => {
  const startMs = performance.now();
  const timesMs: number[] = [];
  const delay = (delayMs: number) => runAt(startMs + delayMs, "a", () => timesMs.push(performance.now() - startMs));
  for (const delayMs of [4, 7, 8]) delay(delayMs);
  await advance(8, 1);
  delay(9);
  await advance(2, 1);
  expect(timesMs).toEqual([4, 4, 8, 9]);
});

test.each([
  [79, true],
  [80, false],
])("two deliveries of 20 ms, with a pause of %i ms, make the queue busy: %s (TL15)", async (pauseMs, expected) => {
  for (const waitMs of [0, pauseMs]) {
    vi.advanceTimersByTime(waitMs);
    runSoon("a", () => vi.advanceTimersByTime(20));
    await settle();
  }
  expect(isBusy(performance.now())).toBe(expected);
});
