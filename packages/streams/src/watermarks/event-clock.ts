/** Clocks that differ by less count as agreeing (SM19). */
const SKEW_MS = 5_000;
/** A timestamp that is further ahead is not explained by a fast clock (SM10). */
const FAST_CLOCK_MAX_MS = 3_600_000;

interface WallClock {
  readonly config: { readonly maxTimestampAheadMs?: number };
  nowMs(): number;
}

/** How far operators and stores may let event time pass (SM6, SM10, SM11, SM14, SM19). */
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
  /** On the task's clock: the time for which the latest record that was ahead has counted (SM19). */
  substituteMs = -1;
  #hasRowsAhead = false;
  readonly #task: { readonly streamTimeMs: number };
  readonly #wall: WallClock;
  readonly #aheadMaxMs: number;
  /** The clock of the whole task, whose watermark is never behind this one's. */
  #root: EventClock = this;
  #latestMs = -1;

  constructor(task: { readonly streamTimeMs: number }, wall: WallClock) {
    this.#task = task;
    this.#wall = wall;
    this.#aheadMaxMs = wall.config.maxTimestampAheadMs ?? Infinity;
  }

  /** For an operator behind one that holds records. */
  child(): EventClock {
    const child = new EventClock(this.#task, this.#wall);
    child.#root = this;
    child.watermarkMs = -1;
    return child;
  }

  nowMs(): number {
    return Math.floor(this.#wall.nowMs());
  }

  /** Whether event time may not reach this timestamp yet. */
  isAhead(timeMs: number): boolean {
    return timeMs > this.#latestMs && timeMs > (this.#latestMs = this.nowMs() + this.#aheadMaxMs);
  }

  /** Whether it is ahead by more than clocks usually differ. */
  isFarAhead(timeMs: number): boolean {
    return this.#isAheadBy(timeMs, SKEW_MS);
  }

  /** Whether it is so far ahead that it says nothing about time or order (SM10). */
  isFuture(timeMs: number): boolean {
    return this.#isAheadBy(timeMs, FAST_CLOCK_MAX_MS);
  }

  /** A positive limit is the application's own margin. */
  #isAheadBy(timeMs: number, marginMs: number): boolean {
    if (!this.isAhead(timeMs) || (this.#aheadMaxMs === 0 && timeMs <= this.#latestMs + marginMs)) return false;
    return (this.#root.#hasRowsAhead = true);
  }

  /** The time to which a record with this timestamp advances an operator; -1 for none. */
  timeOf(timestampMs: number): number {
    if (!this.isAhead(timestampMs)) return timestampMs;
    return this.isFuture(timestampMs) ? -1 : this.#root.substituteMs;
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
    const root = this.#root;
    const isAhead = this.isAhead(rowTimeMs);
    if (root.isRestoring) return isAhead ? -1 : Math.min(rowTimeMs, this.watermarkMs);
    // The window of a record that is ahead can start before the wall clock.
    const isUnreached = (isAhead || root.#hasRowsAhead) && rowTimeMs > this.#task.streamTimeMs;
    return this.limit(isUnreached ? Math.min(rowTimeMs, root.substituteMs) : rowTimeMs);
  }

  /** The same for a row that may be from the future. */
  settledTimeOf(rowTimeMs: number): number {
    return rowTimeMs > this.#task.streamTimeMs ? -1 : Math.min(rowTimeMs, this.watermarkMs);
  }
}
