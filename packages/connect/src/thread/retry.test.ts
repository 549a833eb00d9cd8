import { afterEach, expect, test, vi } from "vitest";
import { withRetries } from "./retry.ts";

afterEach(() => void vi.useRealTimers());

test("CN33 a retry waits for the error's retryAfterMs, even beyond the longest backoff", async () => {
  vi.useFakeTimers();
  let calls = 0;
  const operation = () => {
    if (++calls === 1) throw Object.assign(new Error("busy"), { retriable: true, retryAfterMs: 120_000 });
  };
  const done = withRetries(operation, {
    delayMaxMs: 10,
    forMs: Infinity,
    signal: new AbortController().signal,
    onRetry: () => undefined,
  });
  await vi.advanceTimersByTimeAsync(119_999);
  expect(calls).toBe(1);
  await vi.advanceTimersByTimeAsync(1);
  await done;
  expect(calls).toBe(2);
});
