/** Raises a task's watermark, and lets its operators follow that and their origins (SM6, SM13 to SM15). */
import type { TaskState } from "../core/task-state.ts";
import { HISTORY_KEY, SEEN_KEY, WATERMARK_KEY } from "./marks.ts";
import type { TaskWatermark } from "./task-watermark.ts";
import { type NodeTime, oldestHeldMs, type TimeOrigin } from "./time-graph.ts";

/** A watermark can jump by weeks. Each step covers a part of what remains, so few results are due at once. */
const STEP_FRACTION = 1 / 32;
const STEP_MIN_MS = 5_000;
/** The shortest step adapts until it releases about this many results. */
const STEP_RESULTS = 1_000;

export class WatermarkAdvance {
  readonly #state: TaskState;
  readonly #watermark: TaskWatermark | null;
  readonly #drain: () => boolean;
  #followers: readonly NodeTime[] | null = null;
  /** The first operator that has not followed yet; null between passes. */
  #nextFollower: number | null = null;
  /** Changes whenever a mark has advanced. */
  #marksSum = 0;
  #hasMoreSteps = false;
  #stepMinMs = STEP_MIN_MS;

  /** Create it before the operators. `drain` empties the caches, and returns false while records are suspended. */
  constructor(state: TaskState, watermark: TaskWatermark | null, drain: () => boolean) {
    const { clock, metadata, times } = state;
    this.#state = state;
    this.#watermark = watermark;
    this.#drain = drain;
    // A changed topology may no longer have a watermark, but still hold results.
    if (metadata.has(WATERMARK_KEY)) this.#nextFollower = 0;
    const committedMs = (key: string) => (Number.isFinite(metadata.get(key)) ? metadata.get(key)! : -1);
    clock.watermarkMs = watermark?.limitsTime ? committedMs(WATERMARK_KEY) : Infinity;
    clock.historyFromMs = watermark?.plan.historyStores.size ? committedMs(HISTORY_KEY) : Infinity;
    for (const [key, own] of times.ownClocks()) own.watermarkMs = committedMs(key);
    this.#publish();
  }

  get blocksInput(): boolean {
    return this.#nextFollower !== null || this.#hasMoreSteps;
  }

  /** Follows the marks of the task's inputs. Returns whether it changed anything. */
  step(): boolean {
    if (this.#state.suspendedCount > 0 || (this.#nextFollower === null && !this.#raise())) return false;
    this.#continuePass();
    return true;
  }

  /**
   * Passes on the time of the records that were processed, and returns false if that is unfinished. Call it when the
   * caches are empty: until then, an operator may not have received the records that precede that time.
   */
  settle(): boolean {
    this.#nextFollower ??= 0;
    return this.#continuePass();
  }

  #continuePass(): boolean {
    const { clock, stores, times } = this.#state;
    this.#followers ??= times.times.filter((time) => time.listeners.length > 0 || time.clock !== clock);
    while (this.#nextFollower! < this.#followers.length) {
      this.#follow(this.#followers[this.#nextFollower!++]!);
      if (!this.#drain()) return false;
    }
    this.#nextFollower = null;
    for (const store of stores.values()) store.expire?.();
    if (this.#watermark !== null) this.#watermark.hasTimers = oldestHeldMs(times.holders.values()) < Infinity;
    this.#publish();
    return true;
  }

  #follow(time: NodeTime): void {
    const { clock: taskClock, host } = this.#state;
    const { clock, holders, listeners, hasTimers } = time;
    // Records on their way through an internal topic are older than their origin's time.
    if (time.internalTopics.values().some((topic) => host.isInTransit!(topic))) return;
    let reachedMs = this.#state.times.idleMs;
    for (const origin of time.origins) reachedMs = Math.max(reachedMs, this.#timeOf(origin));
    if (clock !== taskClock) {
      const limitMs = Math.min(Math.max(reachedMs, clock.heldMs), taskClock.watermarkMs, oldestHeldMs(holders));
      clock.watermarkMs = Math.max(clock.watermarkMs, limitMs);
    }
    let resultCount = 0;
    for (const { operator, follow } of listeners) {
      const { forwarded } = operator;
      follow(hasTimers ? reachedMs : -1);
      resultCount += operator.forwarded - forwarded;
    }
    this.#adaptStep(resultCount);
  }

  #timeOf({ node, maxMs }: TimeOrigin): number {
    return Math.max(maxMs, this.#watermark?.reachedMs(node) ?? -1);
  }

  #adaptStep(resultCount: number): void {
    if (resultCount > 2 * STEP_RESULTS) this.#stepMinMs = Math.max(STEP_MIN_MS, this.#stepMinMs / 2);
    else if (resultCount > 0 && resultCount < STEP_RESULTS && this.#hasMoreSteps) this.#stepMinMs *= 2;
  }

  #raise(): boolean {
    if (this.#watermark === null) return false;
    const { clock, times } = this.#state;
    const fromMs = clock.watermarkMs;
    const targetMs = Math.max(fromMs, this.#watermark.targetMs());
    let historyMs = this.#watermark.historyTargetMs();
    // Results that are still held may be joined with a table.
    if (historyMs > clock.historyFromMs) historyMs = Math.min(historyMs, oldestHeldMs(times.holders.values()));
    const marksSum = this.#watermark.hasTimers ? this.#watermark.marksSum() : this.#marksSum;
    this.#hasMoreSteps = targetMs > fromMs || historyMs > clock.historyFromMs || marksSum !== this.#marksSum;
    if (!this.#hasMoreSteps || !this.#drain()) return false;
    const remainingMs = Math.min(targetMs, clock.heldResultsMs) - fromMs;
    this.#hasMoreSteps = remainingMs > this.#stepMinMs;
    const stepMs = Math.max(this.#stepMinMs, Math.floor(remainingMs * STEP_FRACTION));
    clock.watermarkMs = this.#hasMoreSteps ? fromMs + stepMs : targetMs;
    this.#marksSum = marksSum;
    if (!this.#hasMoreSteps) clock.historyFromMs = Math.max(clock.historyFromMs, historyMs);
    this.#nextFollower = 0;
    return true;
  }

  /** Only a completed pass is committed, because a restoring store expires its rows by it. */
  #publish(): void {
    const { clock, metadata, times } = this.#state;
    for (const [key, own] of times.ownClocks()) metadata.set(key, own.watermarkMs);
    if (this.#watermark !== null) metadata.set(WATERMARK_KEY, clock.watermarkMs).set(HISTORY_KEY, clock.historyFromMs);
    else if (this.#nextFollower === null)
      for (const key of [WATERMARK_KEY, HISTORY_KEY, SEEN_KEY]) metadata.delete(key);
  }
}
