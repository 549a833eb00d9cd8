/** Virtual time: a heap of future events, ordered by time and then by scheduling order. It never waits in real time. */
import { heapPop, heapPush } from "@vitrine/core";

export interface Timer {
  readonly deadlineMs: number;
  readonly seq: number;
  /** null: cancelled. */
  run: (() => void) | null;
}

export const START_WALL_MS = 1_700_000_000_000;

export class VirtualTime {
  /** Quiet time that has passed on all wall clocks, but for no timer. */
  skippedMs = 0;
  readonly #heap: Timer[] = [];
  #nowMs = 0;
  #seq = 0;
  #events = 0;

  /** Milliseconds since the run began. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** The true time of day. */
  get wallMs(): number {
    return Math.floor(START_WALL_MS + this.skippedMs + this.#nowMs);
  }

  /** The number of events so far, for detecting livelock. */
  get events(): number {
    return this.#events;
  }

  /** Runs after a delay, never inside this call. */
  after(delayMs: number, run: () => void): Timer {
    const timer: Timer = { deadlineMs: this.#nowMs + Math.max(0, delayMs), seq: ++this.#seq, run };
    heapPush(this.#heap, timer);
    return timer;
  }

  cancel(timer: Timer | null): void {
    if (timer) timer.run = null;
  }

  /** Runs all events up to `endMs`, or until `stop` returns true after an event. */
  runUntil(endMs: number, stop: () => boolean = () => false): void {
    for (let next = this.#heap[0]; next && next.deadlineMs <= endMs; next = this.#heap[0]) {
      heapPop(this.#heap);
      const { run } = next;
      if (!run) continue;
      this.#nowMs = next.deadlineMs;
      this.#events += 1;
      next.run = null;
      run();
      if (stop()) return;
    }
    this.#nowMs = Math.max(this.#nowMs, endMs);
  }
}
