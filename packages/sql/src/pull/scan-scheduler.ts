/** Limits the queries that need temporary space, and lets only one scan run per turn of the event loop (XV8). */
import { setImmediate } from "node:timers/promises";
import { SqlError } from "../language/errors.ts";
import { SLOT_TAKEOVER_MS, SLOT_TIMEOUT_MS, SLOTS_MAX } from "../views/limits.ts";
import { cancellationOf } from "../views/table-view.ts";

export interface SlotHolder {
  /** The total time for which it has waited for its client; 0 while it is not waiting. */
  unreadMs(): number;
  /** Releases the slot. */
  fail(error: SqlError): void;
}

export class ScanScheduler {
  readonly holders = new Set<SlotHolder>();
  readonly #queue = new Set<() => void>();
  #running = 0;
  #lastTurn: Promise<void> = Promise.resolve();

  /** Resolves with a function that releases the slot. It must be called exactly once. */
  async acquire(signal: AbortSignal): Promise<() => void> {
    if (this.#running < SLOTS_MAX) this.#running++;
    else if (!(await this.#awaitSlot(signal))) {
      if (signal.aborted) throw cancellationOf(signal);
      const message = `this server is at its limit of ${SLOTS_MAX} pull queries that join, group or sort; retry later`;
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
    if (signal.aborted) return false;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const finish = (isGranted: boolean) => {
      clearTimeout(timer);
      clearInterval(takeover);
      signal.removeEventListener("abort", deny);
      this.#queue.delete(grant);
      resolve(isGranted);
    };
    const grant = () => finish(true);
    const deny = () => finish(false);
    const timer = setTimeout(deny, SLOT_TIMEOUT_MS);
    const takeover = setInterval(() => this.#endSlowestReader(), SLOT_TAKEOVER_MS);
    signal.addEventListener("abort", deny);
    this.#queue.add(grant);
    return promise;
  }

  #endSlowestReader(): void {
    const [slowest] = [...this.holders].toSorted((a, b) => b.unreadMs() - a.unreadMs());
    if (slowest === undefined || slowest.unreadMs() < SLOT_TAKEOVER_MS) return;
    slowest.fail(new SqlError("the result was read slowly while other queries waited; read it faster, or add a LIMIT"));
  }
}
