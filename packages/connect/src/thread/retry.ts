/** Retries transient errors with a backoff that starts at 300 ms and doubles (CN33). */
import { isRetriable } from "./call-port.ts";

const FIRST_DELAY_MS = 300;
const RETRY_AFTER_MS_MAX = 3_600_000;

export interface RetryPolicy {
  readonly delayMaxMs: number;
  /** So long it is tried again; Infinity: until it goes well. */
  readonly forMs: number;
  readonly signal: AbortSignal;
  readonly onRetry: (error: unknown) => void;
}

/** Runs `act` until it goes well; rejects with what it threw last where that will not pass, or the time is over. */
export async function withRetries<Result>(
  act: () => Promise<Result> | Result,
  { delayMaxMs, forMs, signal, onRetry }: RetryPolicy,
): Promise<Result> {
  const deadline = performance.now() + forMs;
  for (let delayMs = Math.min(delayMaxMs, FIRST_DELAY_MS); ; delayMs = Math.min(delayMaxMs, 2 * delayMs)) {
    try {
      return await act();
    } catch (error) {
      if (!isRetriable(error) || signal.aborted || performance.now() >= deadline) throw error;
      onRetry(error);
      const askedMs = Math.min(RETRY_AFTER_MS_MAX, Number((error as { retryAfterMs?: unknown }).retryAfterMs) || 0);
      await pause(Math.min(Math.max(delayMs, askedMs), deadline - performance.now()), signal);
      if (signal.aborted && askedMs > 0) throw error;
    }
  }
}

/** Resolves after the time, or when the signal fires. */
export function pause(delayMs: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted || delayMs <= 0) return Promise.resolve();
  const { promise, resolve } = Promise.withResolvers<void>();
  const finish = () => {
    clearTimeout(timer);
    signal.removeEventListener("abort", finish);
    resolve();
  };
  const timer = setTimeout(finish, delayMs);
  signal.addEventListener("abort", finish);
  return promise;
}
