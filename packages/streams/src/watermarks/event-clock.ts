/** How far a task's operators and stores may let event time pass (SM6, SM10, SM11). */
export class EventClock {
  /** Both are Infinity in a running task without a watermark. */
  watermarkMs = Infinity;
  /** Lookup tables retain the rows that were replaced after this time (SM7). */
  historyFromMs = Infinity;
  /** The largest timestamp that an operator or a store has been held back from. */
  heldMs = -1;
  /** The same, of the operators that release results. */
  heldResultsMs = -1;
  isRestoring = true;
  #hasFutureRows = false;
  readonly #task: { readonly streamTimeMs: number };
  readonly #latestMsNow: () => number;
  #latestMs = -1;

  constructor(task: { readonly streamTimeMs: number }, latestMsNow: () => number) {
    this.#task = task;
    this.#latestMsNow = latestMsNow;
  }

  isFuture(timeMs: number): boolean {
    if (timeMs <= this.#latestMs || timeMs <= (this.#latestMs = this.#latestMsNow())) return false;
    return (this.#hasFutureRows = true);
  }

  limit(timeMs: number): number {
    if (timeMs <= this.watermarkMs) return timeMs;
    if (timeMs > this.heldMs) this.heldMs = timeMs;
    return this.watermarkMs;
  }

  /** The time by which a store with a row of this time expires its other rows. */
  expiryTimeOf(rowTimeMs: number): number {
    if (this.isRestoring ? this.isFuture(rowTimeMs) : this.#hasFutureRows && rowTimeMs > this.#task.streamTimeMs)
      return -1;
    return this.isRestoring ? Math.min(rowTimeMs, this.watermarkMs) : this.limit(rowTimeMs);
  }

  /** The same for a row that may be from the future. */
  settledTimeOf(rowTimeMs: number): number {
    return rowTimeMs > this.#task.streamTimeMs ? -1 : Math.min(rowTimeMs, this.watermarkMs);
  }
}
