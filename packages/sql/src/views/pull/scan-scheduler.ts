/** Limits concurrent scans, and lets only one of them run in each turn of the event loop (XV8). */
import { setImmediate } from "node:timers/promises";
import { SqlError } from "../../language/errors.ts";
import { SCAN_QUEUE_TIMEOUT_MS, SCANS_MAX, SCANS_QUEUED_MAX } from "../limits.ts";
import { cancellationOf } from "../table-view.ts";

export class ScanScheduler {
  readonly #queue = new Set<() => void>();
  #running = 0;
  #lastTurn: Promise<void> = Promise.resolve();

  /** Resolves with a function that releases the slot. It must be called exactly once. */
  async acquire(signal: AbortSignal): Promise<() => void> {
    if (this.#running < SCANS_MAX) this.#running++;
    else if (!(await this.#awaitSlot(signal))) {
      if (signal.aborted) throw cancellationOf(signal);
      const message = `this server is running ${SCANS_MAX} table scans, which is its limit; retry, or look up keys`;
      throw new SqlError(message, undefined, "tooManyRequests");
    }
    return () => {
      const [next] = this.#queue;
      if (next === undefined) this.#running--;
      else next();
    };
  }

  nextTurn(): Promise<void> {
    return (this.#lastTurn = this.#lastTurn.then(() => setImmediate()));
  }

  async #awaitSlot(signal: AbortSignal): Promise<boolean> {
    if (signal.aborted || this.#queue.size >= SCANS_QUEUED_MAX) return false;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const finish = (isGranted: boolean) => {
      clearTimeout(timer);
      signal.removeEventListener("abort", deny);
      this.#queue.delete(grant);
      resolve(isGranted);
    };
    const grant = () => finish(true);
    const deny = () => finish(false);
    const timer = setTimeout(deny, SCAN_QUEUE_TIMEOUT_MS);
    signal.addEventListener("abort", deny);
    this.#queue.add(grant);
    return promise;
  }
}
