import { KafkaError } from "@vitrine/kafka-client";

/** Long enough for a broker restart or a leader change. */
const RETRY_FOR_MS = 60_000;
const BACKOFF_MS = 200;

/** Bounds a run of consecutive errors. */
export class Backoff {
  readonly #signal: AbortSignal;
  #sinceMs: number | null = null;

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  reset(): void {
    this.#sinceMs = null;
  }

  /** False when the caller should give up: the errors have lasted too long, or the move was interrupted. */
  async pause(): Promise<boolean> {
    this.#sinceMs ??= performance.now();
    if (this.#signal.aborted || performance.now() - this.#sinceMs > RETRY_FOR_MS) return false;
    await new Promise((resolve) => setTimeout(resolve, BACKOFF_MS));
    return true;
  }
}

/** Repeats an idempotent request while it fails with a retriable error. */
export async function retrying<Value>(signal: AbortSignal, request: () => Promise<Value>): Promise<Value> {
  const backoff = new Backoff(signal);
  for (;;) {
    try {
      return await request();
    } catch (error) {
      const isRetriable = error instanceof KafkaError && error.failure.retriable;
      if (!isRetriable || !(await backoff.pause())) throw error;
    }
  }
}
