/** Exponential backoff, bounded by a deadline and an abort signal. It loads little, so task threads can use it. */
import { runningDeadline, runningMs } from "@vitrine/core/running-time";
import type { Engine } from "@vitrine/kafka-client/engine";

/** Most transient conditions, such as pending transaction markers or a loading coordinator, last milliseconds. */
const BACKOFF_MS = 2;
const BACKOFF_MAX_MS = 100;

export interface RetryOptions {
  /** No attempt starts later than this after the first, not counting pauses of the process. May be `Infinity`. */
  readonly timeoutMs: number;
  /** The first delay, which doubles after every attempt. */
  readonly backoffMs?: number;
  /** The longest delay. By default 100 ms, or `backoffMs` if that is longer. */
  readonly backoffMaxMs?: number;
  /** Ends the current delay, and allows no further one. */
  readonly signal?: AbortSignal | undefined;
  /** A change of this engine's metadata ends the current delay, so that a new leader is tried at once. */
  readonly wakeOn?: Pick<Engine, "onMetadata">;
}

/** The delays of one retry loop. `retry` and `pollUntil` cover the common loops. */
export class Backoff {
  readonly #options: RetryOptions;
  #deadline = 0;
  #delayMs = 0;

  constructor(options: RetryOptions) {
    this.#options = options;
    this.reset();
  }

  /** The time until the deadline, for the timeout of an attempt. */
  get remainingMs(): number {
    return Math.max(0, this.#deadline - runningMs());
  }

  /** Whether the deadline has passed or the signal has fired. */
  get isExpired(): boolean {
    return this.remainingMs === 0 || this.#options.signal?.aborted === true;
  }

  /** Restarts the timeout and the delays, after progress. */
  reset(): void {
    this.#deadline = runningDeadline(this.#options.timeoutMs);
    this.#delayMs = this.#options.backoffMs ?? BACKOFF_MS;
  }

  /**
   * Waits before the next attempt. `minMs` lengthens the delay, but the deadline, the signal and `wakeOn` still end it.
   * Returns false at once if the caller should give up.
   */
  async wait(minMs = 0): Promise<boolean> {
    if (this.isExpired) return false;
    const { backoffMs = 0, backoffMaxMs = Math.max(backoffMs, BACKOFF_MAX_MS), signal, wakeOn } = this.#options;
    const delayMs = Math.min(this.#delayMs, backoffMaxMs);
    this.#delayMs = 2 * delayMs;
    await sleep(Math.min(Math.max(delayMs, minMs), this.remainingMs), signal, wakeOn);
    return true;
  }
}

/** Node fires a timer of more than these 24.8 days at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** Resolves after the delay, when the signal fires, or when the metadata of `wakeOn` changes. Never rejects. */
export function sleep(delayMs: number, signal?: AbortSignal, wakeOn?: RetryOptions["wakeOn"]): Promise<void> {
  if (signal?.aborted === true || delayMs <= 0) return Promise.resolve();
  const { promise, resolve } = Promise.withResolvers<void>();
  const finish = () => {
    clearTimeout(timer);
    unsubscribe?.();
    signal?.removeEventListener("abort", finish);
    resolve();
  };
  const arm = (leftMs: number): NodeJS.Timeout =>
    leftMs > TIMER_MS_MAX
      ? setTimeout(() => (timer = arm(leftMs - TIMER_MS_MAX)), TIMER_MS_MAX)
      : setTimeout(finish, leftMs);
  let timer = arm(delayMs);
  const unsubscribe = wakeOn?.onMetadata(finish);
  signal?.addEventListener("abort", finish);
  return promise;
}
