/** Retries with exponential backoff, bounded by a deadline and an abort signal. */
import type { Engine } from "@vitrine/engine";
import { KafkaError } from "./failure.ts";

/** Most transient conditions, such as pending transaction markers or a loading coordinator, last milliseconds. */
const BACKOFF_MS = 2;
const BACKOFF_MAX_MS = 100;

export interface RetryOptions {
  /** No attempt starts later than this after the first. May be `Infinity`. */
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

/** The delays of one retry loop. Use it directly where errors are values: `while (failed && (await backoff.wait()))`. */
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
    return Math.max(0, this.#deadline - performance.now());
  }

  /** Whether the deadline has passed or the signal has fired. */
  get isExpired(): boolean {
    return this.remainingMs === 0 || this.#options.signal?.aborted === true;
  }

  /** Restarts the timeout and the delays, after progress. */
  reset(): void {
    this.#deadline = performance.now() + this.#options.timeoutMs;
    this.#delayMs = this.#options.backoffMs ?? BACKOFF_MS;
  }

  /** Waits before the next attempt, for at least `minMs`. Returns false at once if the caller should give up. */
  async wait(minMs = 0): Promise<boolean> {
    if (this.isExpired) return false;
    const { backoffMs = 0, backoffMaxMs = Math.max(backoffMs, BACKOFF_MAX_MS), signal, wakeOn } = this.#options;
    const delayMs = Math.min(this.#delayMs, backoffMaxMs);
    this.#delayMs = 2 * delayMs;
    await sleep(Math.min(Math.max(delayMs, minMs), this.remainingMs), signal, wakeOn);
    return true;
  }
}

/** Whether the request may succeed if it is sent again. That is safe only if it is idempotent or had no side effects. */
export function isRetriable(error: unknown): boolean {
  return error instanceof KafkaError && error.failure.retriable;
}

/** Repeats an idempotent operation while it throws a retriable error. Rejects with the last error. */
export async function retry<Result>(
  attempt: () => Promise<Result>,
  options: RetryOptions & { readonly isRetriable?: (error: unknown) => boolean },
): Promise<Result> {
  const backoff = new Backoff(options);
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (!(options.isRetriable ?? isRetriable)(error) || !(await backoff.wait())) throw error;
    }
  }
}

/** Repeats `attempt` while it returns null, and calls it at least once. Returns null if it never had a result. */
export async function pollUntil<Result>(
  attempt: () => Promise<Result | null>,
  options: RetryOptions,
): Promise<Result | null> {
  const backoff = new Backoff(options);
  for (;;) {
    const result = await attempt();
    if (result !== null || !(await backoff.wait())) return result;
  }
}

/** Resolves after the delay, when the signal fires, or when the metadata of `wakeOn` changes. Never rejects. */
export function sleep(delayMs: number, signal?: AbortSignal, wakeOn?: RetryOptions["wakeOn"]): Promise<void> {
  if (signal?.aborted === true) return Promise.resolve();
  const { promise, resolve } = Promise.withResolvers<void>();
  const finish = () => {
    clearTimeout(timer);
    unsubscribe?.();
    signal?.removeEventListener("abort", finish);
    resolve();
  };
  const timer = setTimeout(finish, Math.max(0, delayMs));
  const unsubscribe = wakeOn?.onMetadata(finish);
  signal?.addEventListener("abort", finish);
  return promise;
}
