/** How far a task's operators and stores may let event time pass (SM6, SM10, SM11). */
export class EventClock {
  /** Both are Infinity in a running task without a watermark. */
  watermarkMs = Infinity;
  /** Lookup tables retain the rows that were replaced after this time (SM7). */
  historyFromMs = Infinity;
  /** The largest timestamp that an operator has been held back from. */
  heldMs = -1;
  /** True while the task restores, and again once it has seen a record from the future. */
  mayHaveFutureRows = true;
  readonly #task: { readonly streamTimeMs: number };
  readonly #latestMsNow: () => number;
  #latestMs = -1;

  constructor(task: { readonly streamTimeMs: number }, latestMsNow: () => number) {
    this.#task = task;
    this.#latestMsNow = latestMsNow;
  }

  isFuture(timeMs: number): boolean {
    if (timeMs <= this.#latestMs || timeMs <= (this.#latestMs = this.#latestMsNow())) return false;
    return (this.mayHaveFutureRows = true);
  }

  /** The time by which a store with a row of this time expires its other rows. */
  expiryTimeOf(rowTimeMs: number): number {
    return this.mayHaveFutureRows ? this.settledTimeOf(rowTimeMs) : Math.min(rowTimeMs, this.watermarkMs);
  }

  /** The same for a row that may be from the future. */
  settledTimeOf(rowTimeMs: number): number {
    return rowTimeMs > this.#task.streamTimeMs ? -1 : Math.min(rowTimeMs, this.watermarkMs);
  }
}
