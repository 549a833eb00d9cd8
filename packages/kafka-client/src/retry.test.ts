import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { failureOf, KafkaError } from "./failure.ts";
import { pollUntil, retry } from "./retry.ts";
import { Backoff } from "./backoff.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const TRANSIENT = new KafkaError(failureOf("LEADER_NOT_AVAILABLE", "no leader"));

test("delays double up to their limit, and the last attempt is made at the deadline", async () => {
  const startMs = performance.now();
  const times: number[] = [];
  const attempt = () => (times.push(performance.now() - startMs), Promise.resolve(null));
  const result = pollUntil(attempt, { timeoutMs: 100, backoffMs: 10, backoffMaxMs: 30 });
  await vi.runAllTimersAsync();
  expect(await result).toBeNull();
  expect(times).toEqual([0, 10, 30, 60, 90, 100]);
});

test("only retriable errors are retried", async () => {
  const fatal = new KafkaError(failureOf("INVALID_CONFIG", "bad value"));
  const attempt = vi.fn<() => Promise<void>>().mockRejectedValueOnce(TRANSIENT).mockRejectedValue(fatal);
  const result = retry(attempt, { timeoutMs: Infinity }).catch((error: unknown) => error);
  await vi.runAllTimersAsync();
  expect(await result).toBe(fatal);
  expect(attempt).toHaveBeenCalledTimes(2);
});

test.each([
  [new Error("busy"), TRANSIENT],
  [TRANSIENT, new Error("broken")],
  [new KafkaError(failureOf("INVALID_CONFIG", "bad value")), TRANSIENT],
])("the caller's predicate replaces the default: %s is retried, and %s is not", async (retried, fatal) => {
  const attempt = vi.fn<() => Promise<void>>().mockRejectedValueOnce(retried).mockRejectedValueOnce(fatal);
  const isRetriable = (error: unknown) => error === retried;
  const result = retry(attempt, { timeoutMs: Infinity, isRetriable }).catch((error: unknown) => error);
  await vi.runAllTimersAsync();
  expect(await result).toBe(fatal);
  expect(attempt).toHaveBeenCalledTimes(2);
});

test("a metadata change or the signal ends a delay, and leaves no listener or timer", async () => {
  const listeners = new Set<() => void>();
  const wakeOn = { onMetadata: (listener: () => void) => (listeners.add(listener), () => listeners.delete(listener)) };
  const abort = new AbortController();
  const backoff = new Backoff({ timeoutMs: Infinity, backoffMs: 1_000, signal: abort.signal, wakeOn });
  const first = backoff.wait();
  for (const listener of listeners) listener();
  expect(await first).toBe(true);
  const second = backoff.wait();
  abort.abort();
  await second;
  expect(await backoff.wait()).toBe(false);
  expect([listeners.size, vi.getTimerCount()]).toEqual([0, 0]);
});

test.each([0, 1, 3])("a pause of the process during attempt %d does not end the retries", async (pausedAttempt) => {
  const timersMs = performance.now.bind(performance);
  let [attempts, pausedMs] = [0, 0];
  using _clock = vi.spyOn(performance, "now").mockImplementation(() => timersMs() + pausedMs);
  const attempt = () => {
    if (attempts++ === pausedAttempt) pausedMs += 3_600_000;
    return attempts < 6 ? Promise.reject(TRANSIENT) : Promise.resolve("done");
  };
  const result = retry(attempt, { timeoutMs: 30_000 }).catch((error: unknown) => error);
  await vi.runAllTimersAsync();
  expect(await result).toBe("done");
});
