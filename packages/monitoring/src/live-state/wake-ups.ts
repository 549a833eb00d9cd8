import { runningMs } from "@vitrine/core/running-time";

/** Smaller differences between the clocks are rounding, or the adjustments of a time service. */
const PAUSE_MIN_MS = 200;

/**
 * Notices when the wall clock has moved on without this process, as when a laptop has slept. Alarms are dated by the
 * wall clock, and must not blame a broker or a consumer for a time in which nothing ran (PB7, PB112).
 */
export class WakeUps {
  /** The wall clock minus the running time, at the last check. Null while the checks are not periodic. */
  #originMs: number | null = null;
  #pausedMs = 0;
  #wokeMs = -Infinity;

  /** From now on, the caller reads `pausedMs` every second, so that a longer gap is a pause. */
  start(): void {
    this.#originMs = Date.now() - runningMs();
  }

  /** The total length of the pauses so far. */
  pausedMs(): number {
    if (this.#originMs === null) return 0;
    const [before, nowMs] = [this.#originMs, runningMs()];
    this.#originMs = Date.now() - nowMs;
    if (this.#originMs - before >= PAUSE_MIN_MS) {
      this.#pausedMs += Math.round(this.#originMs - before);
      this.#wokeMs = nowMs;
    }
    return this.#pausedMs;
  }

  /** The running time since the last pause that `pausedMs` has found. */
  get awakeMs(): number {
    return runningMs() - this.#wokeMs;
  }
}
