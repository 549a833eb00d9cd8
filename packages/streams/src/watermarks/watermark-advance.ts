/** Raises a task's watermark and lets its operators follow (SM6). */
import type { TaskState } from "../core/task-state.ts";
import { HISTORY_KEY, SEEN_KEY, WATERMARK_KEY } from "./marks.ts";
import type { TaskWatermark } from "./task-watermark.ts";

/** A watermark can jump by weeks. Each step covers a part of what remains, so few results are due at once. */
const STEP_FRACTION = 1 / 32;
const STEP_MIN_MS = 5_000;
/** The shortest step adapts until it releases about this many results. */
const STEP_RESULTS = 1_000;

export class WatermarkAdvance {
  readonly #state: TaskState;
  readonly #watermark: TaskWatermark | null;
  readonly #drain: () => boolean;
  /** The first listener that has not followed yet; null between steps. */
  #nextListener: number | null = null;
  #hasMoreSteps = false;
  #stepMinMs = STEP_MIN_MS;

  /** Create it before the operators. `drain` empties the caches, and returns false while records are suspended. */
  constructor(state: TaskState, watermark: TaskWatermark | null, drain: () => boolean) {
    const { clock, metadata } = state;
    this.#state = state;
    this.#watermark = watermark;
    this.#drain = drain;
    // A changed topology may no longer have a watermark, but still hold results.
    if (metadata.has(WATERMARK_KEY)) this.#nextListener = 0;
    const committedMs = (key: string) => (Number.isFinite(metadata.get(key)) ? metadata.get(key)! : -1);
    clock.watermarkMs = watermark === null ? Infinity : committedMs(WATERMARK_KEY);
    clock.historyFromMs = watermark?.plan.historyStores.size ? committedMs(HISTORY_KEY) : Infinity;
    if (watermark !== null) this.#publish();
  }

  get blocksInput(): boolean {
    return this.#nextListener !== null || this.#hasMoreSteps;
  }

  /** Returns whether it changed anything. */
  step(): boolean {
    const { suspendedCount, watermarkListeners, stores } = this.#state;
    if (suspendedCount > 0 || (this.#nextListener === null && !this.#raise())) return false;
    while (this.#nextListener! < watermarkListeners.length) {
      const { operator, follow } = watermarkListeners[this.#nextListener!++]!;
      const { forwarded } = operator;
      follow();
      this.#adaptStep(operator.forwarded - forwarded);
      if (!this.#drain()) return true;
    }
    this.#nextListener = null;
    for (const store of stores.values()) store.expire?.();
    this.#publish();
    return true;
  }

  #adaptStep(resultCount: number): void {
    if (resultCount > 2 * STEP_RESULTS) this.#stepMinMs = Math.max(STEP_MIN_MS, this.#stepMinMs / 2);
    else if (resultCount > 0 && resultCount < STEP_RESULTS && this.#hasMoreSteps) this.#stepMinMs *= 2;
  }

  #raise(): boolean {
    if (this.#watermark === null) return false;
    const { clock } = this.#state;
    const fromMs = clock.watermarkMs;
    const targetMs = Math.max(fromMs, this.#watermark.targetMs());
    const historyMs = Math.max(clock.historyFromMs, this.#watermark.historyTargetMs());
    this.#hasMoreSteps = targetMs > fromMs || historyMs > clock.historyFromMs;
    if (!this.#hasMoreSteps || !this.#drain()) return false;
    const remainingMs = Math.min(targetMs, clock.heldResultsMs) - fromMs;
    this.#hasMoreSteps = remainingMs > this.#stepMinMs;
    const stepMs = Math.max(this.#stepMinMs, Math.floor(remainingMs * STEP_FRACTION));
    clock.watermarkMs = this.#hasMoreSteps ? fromMs + stepMs : targetMs;
    // Results that are still held may be joined with a table.
    if (!this.#hasMoreSteps) clock.historyFromMs = historyMs;
    this.#nextListener = 0;
    return true;
  }

  /** Only a completed step is committed, because a restoring store expires its rows by it. */
  #publish(): void {
    const { clock, metadata } = this.#state;
    if (this.#watermark === null) for (const key of [WATERMARK_KEY, HISTORY_KEY, SEEN_KEY]) metadata.delete(key);
    else metadata.set(WATERMARK_KEY, clock.watermarkMs).set(HISTORY_KEY, clock.historyFromMs);
  }
}
