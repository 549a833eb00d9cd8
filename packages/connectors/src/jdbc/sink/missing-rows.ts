/**
 * Changes that lack unchanged large values, and whose row does not exist. That is normal when a source repeats changes:
 * the row was deleted later, and the delete is still to come. So they wait before they are rejected (IO46).
 */
import type { SinkRecord } from "@vitrine/connect/plugin";
import { type RowStep, keyOf, rowId } from "./row-step.ts";

export interface Waiting {
  readonly record: SinkRecord;
  readonly step: RowStep;
  readonly sinceMs: number;
}

const IDLE_MAX_MS = 30_000;
const WAIT_MAX_MS = 300_000;
const WAITING_MAX = 10_000;

export class MissingRows {
  /** Oldest first. */
  readonly #waiting = new Set<Waiting>();
  readonly #byRow = new Map<string, Set<Waiting>>();
  #lastStepMs = 0;

  get waiting(): readonly Waiting[] {
    return [...this.#waiting];
  }

  /** Takes each committed step, in order. */
  track(record: SinkRecord, step: RowStep, isMissing: boolean): void {
    if (!isMissing && this.#waiting.size === 0) return;
    this.#lastStepMs = performance.now();
    const id = rowId(step.table, keyOf(step));
    if (isMissing) {
      const one = { record, step, sinceMs: this.#lastStepMs };
      this.#waiting.add(one);
      this.#byRow.set(id, (this.#byRow.get(id) ?? new Set<Waiting>()).add(one));
    } else if (step.kept.length === 0) {
      // The row is deleted or replaced, so its earlier changes no longer matter.
      for (const one of this.#byRow.get(id) ?? []) this.remove(one);
    }
  }

  trackTruncate(sqlName: string): void {
    for (const one of this.#waiting) if (one.step.table.sqlName === sqlName) this.remove(one);
  }

  overdue(): readonly Waiting[] {
    const nowMs = performance.now();
    const isIdle = nowMs - this.#lastStepMs >= IDLE_MAX_MS;
    const excess = this.#waiting.size - WAITING_MAX;
    return this.waiting.filter(({ sinceMs }, index) => isIdle || index < excess || nowMs - sinceMs >= WAIT_MAX_MS);
  }

  remove(one: Waiting): void {
    const id = rowId(one.step.table, keyOf(one.step));
    this.#waiting.delete(one);
    const ofRow = this.#byRow.get(id);
    ofRow?.delete(one);
    if (ofRow?.size === 0) this.#byRow.delete(id);
  }
}
