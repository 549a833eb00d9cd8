/**
 * A heap of deadlines, one per key. Postponing a deadline (as a heartbeat does) costs nothing until the earlier
 * deadline is reached, so the heap holds about one entry per key.
 */
import { heapPop, heapPush } from "@vitrine/core";

interface Live<Event> {
  deadlineMs: number;
  /** The deadline of the key's heap entry; never later than `deadlineMs`. */
  queuedMs: number;
  event: Event;
}

interface Entry {
  readonly deadlineMs: number;
  readonly seq: number;
  readonly key: string;
}

/** The heap is rebuilt when stale entries outnumber live ones by more than this. */
const HEAP_SLACK = 64;

export class Timers<Event> {
  readonly #live = new Map<string, Live<Event>>();
  #heap: Entry[] = [];
  #seq = 0;

  get size(): number {
    return this.#live.size;
  }

  schedule(key: string, deadlineMs: number, event: Event): void {
    const known = this.#live.get(key);
    if (known && known.queuedMs <= deadlineMs) {
      known.deadlineMs = deadlineMs;
      known.event = event;
      return;
    }
    this.#live.set(key, { deadlineMs, queuedMs: deadlineMs, event });
    this.#push(key, deadlineMs);
  }

  has(key: string): boolean {
    return this.#live.has(key);
  }

  cancel(key: string): void {
    this.#live.delete(key);
  }

  /** Removes and returns the earliest event that is due; null if none is. */
  takeDue(nowMs: number): Event | null {
    for (let first = this.#peek(); first && first.deadlineMs <= nowMs; first = this.#peek()) {
      const { event } = this.#live.get(first.key)!;
      this.#live.delete(first.key);
      return event;
    }
    return null;
  }

  nextDeadlineMs(): number | null {
    return this.#peek()?.deadlineMs ?? null;
  }

  /** Returns the entry with the earliest deadline, after dropping cancelled entries and requeuing postponed ones. */
  #peek(): Entry | null {
    for (;;) {
      const first = this.#heap[0];
      if (!first) return null;
      const live = this.#live.get(first.key);
      if (live && live.queuedMs === first.deadlineMs && live.deadlineMs === first.deadlineMs) return first;
      heapPop(this.#heap);
      if (!live || live.queuedMs !== first.deadlineMs) continue;
      live.queuedMs = live.deadlineMs;
      this.#push(first.key, live.deadlineMs);
    }
  }

  #push(key: string, deadlineMs: number): void {
    if (this.#heap.length > 2 * this.#live.size + HEAP_SLACK) this.#rebuild();
    else heapPush(this.#heap, { deadlineMs, seq: this.#seq++, key });
  }

  #rebuild(): void {
    this.#heap = [];
    for (const [key, live] of this.#live) {
      live.queuedMs = live.deadlineMs;
      heapPush(this.#heap, { deadlineMs: live.deadlineMs, seq: this.#seq++, key });
    }
  }
}
