/** How far operators and stores may let event time pass (SM6, SM10, SM11, SM14). */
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
  /** The clock of the whole task, whose watermark is never behind this one's. */
  #root: EventClock = this;
  #latestMs = -1;

  constructor(task: { readonly streamTimeMs: number }, latestMsNow: () => number) {
    this.#task = task;
    this.#latestMsNow = latestMsNow;
  }

  /** For an operator behind one that holds records. */
  child(): EventClock {
    const child = new EventClock(this.#task, this.#latestMsNow);
    child.#root = this;
    child.watermarkMs = -1;
    return child;
  }

  isFuture(timeMs: number): boolean {
    if (timeMs <= this.#latestMs || timeMs <= (this.#latestMs = this.#latestMsNow())) return false;
    return (this.#root.#hasFutureRows = true);
  }

  limit(timeMs: number): number {
    if (timeMs <= this.watermarkMs) return timeMs;
    this.hold(timeMs, false);
    return this.watermarkMs;
  }

  /** Records that the watermark has yet to reach this time. `emits`: results wait for it. */
  hold(timeMs: number, emits: boolean): void {
    if (timeMs > this.heldMs) this.heldMs = timeMs;
    if (emits && timeMs > this.heldResultsMs) this.heldResultsMs = timeMs;
    if (this.#root !== this && timeMs > this.#root.watermarkMs) this.#root.hold(timeMs, emits);
  }

  /** The time by which a store with a row of this time expires its other rows. */
  expiryTimeOf(rowTimeMs: number): number {
    const { isRestoring } = this.#root;
    if (isRestoring ? this.isFuture(rowTimeMs) : this.#root.#hasFutureRows && rowTimeMs > this.#task.streamTimeMs)
      return -1;
    return isRestoring ? Math.min(rowTimeMs, this.watermarkMs) : this.limit(rowTimeMs);
  }

  /** The same for a row that may be from the future. */
  settledTimeOf(rowTimeMs: number): number {
    return rowTimeMs > this.#task.streamTimeMs ? -1 : Math.min(rowTimeMs, this.watermarkMs);
  }
}
