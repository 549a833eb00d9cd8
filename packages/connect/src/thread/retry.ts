/** Retries transient errors with a backoff that starts at 300 ms and doubles (CN33). */
import { Backoff } from "@vitrine/kafka-client/backoff";
import { isRetriable } from "./call-port.ts";

const FIRST_DELAY_MS = 300;
const RETRY_AFTER_MS_MAX = 3_600_000;

export interface RetryPolicy {
  readonly delayMaxMs: number;
  /** How long to retry; may be Infinity. */
  readonly forMs: number;
  readonly signal: AbortSignal;
  readonly onRetry: (error: unknown) => void;
}

/** Runs `operation` until it succeeds. Rejects with the last error if it is not retriable or the timeout expires. */
export async function withRetries<Result>(
  operation: () => Promise<Result> | Result,
  { delayMaxMs, forMs, signal, onRetry }: RetryPolicy,
): Promise<Result> {
  const backoff = new Backoff({ timeoutMs: forMs, backoffMs: FIRST_DELAY_MS, backoffMaxMs: delayMaxMs, signal });
  for (;;) {
    try {
      return await operation();
    } catch (error) {
      if (!isRetriable(error) || backoff.isExpired) throw error;
      onRetry(error);
      const requestedMs = Math.min(RETRY_AFTER_MS_MAX, Number((error as { retryAfterMs?: unknown }).retryAfterMs) || 0);
      await backoff.wait(requestedMs);
      if (signal.aborted && requestedMs > 0) throw error;
    }
  }
}
