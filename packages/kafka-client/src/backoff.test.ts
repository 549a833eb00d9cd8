import { expect, onTestFinished, test, vi } from "vitest";
import { sleep } from "./backoff.ts";

test("a sleep can be longer than the 24.8 days of one timer", async () => {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const delayMs = 60 * 86_400_000;
  const endedMs = sleep(delayMs).then(() => Date.now());
  await vi.runAllTimersAsync();
  expect(await endedMs).toBe(delayMs);
});
