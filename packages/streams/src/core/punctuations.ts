import type { Cancellable } from "../api/processor.ts";

interface Schedule {
  dueMs: number;
  readonly intervalMs: number;
  readonly run: (timeMs: number) => void;
}

/** The punctuators of one clock (ST5). A task has few, so they are searched linearly. */
export class Punctuations {
  /** When the next one is due, or earlier. */
  dueMs = Infinity;
  readonly #schedules = new Set<Schedule>();

  add(dueMs: number, intervalMs: number, run: (timeMs: number) => void): Cancellable {
    const schedule = { dueMs, intervalMs, run };
    this.#schedules.add(schedule);
    this.dueMs = Math.min(this.dueMs, dueMs);
    return { cancel: () => void this.#schedules.delete(schedule) };
  }

  /** Runs each due punctuator once, earliest first. Returns whether any ran. */
  run(timeMs: number): boolean {
    let hasRun = false;
    while (this.dueMs <= timeMs) {
      let first: Schedule | null = null;
      for (const schedule of this.#schedules) if (first === null || schedule.dueMs < first.dueMs) first = schedule;
      this.dueMs = first?.dueMs ?? Infinity;
      if (first === null || first.dueMs > timeMs) break;
      first.dueMs += (Math.floor((timeMs - first.dueMs) / first.intervalMs) + 1) * first.intervalMs;
      first.run(timeMs);
      hasRun = true;
    }
    return hasRun;
  }
}
