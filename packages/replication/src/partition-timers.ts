/** The timers of partitions. Partitions without a deadline are never visited. */
import { heapPop, heapPush, type Deadline } from "@vitrine/core";

export interface TimedPartition {
  /** null = never. */
  readonly nextDeadlineMs: number | null;
  tick(nowMs: number): void;
}

/** Maximum partitions visited per turn, so that thousands of simultaneous deadlines do not block the event loop. */
const TICKS_PER_TURN_MAX = 1_000;

interface Timer extends Deadline {
  readonly partition: TimedPartition;
}

export class PartitionTimers {
  readonly #heap: Timer[] = [];
  /**
   * Each partition's current timer. An earlier deadline replaces it, and the replaced timer is discarded when it fires.
   */
  readonly #next = new Map<TimedPartition, Timer>();

  /** A deadline later than the scheduled one is picked up when the scheduled one fires. */
  wake(partition: TimedPartition, deadlineMs: number): void {
    const known = this.#next.get(partition);
    if (known && known.deadlineMs <= deadlineMs) return;
    const timer = { partition, deadlineMs };
    this.#next.set(partition, timer);
    heapPush(this.#heap, timer);
  }

  /** Calls the partitions that are due. Returns how many were visited. */
  tick(nowMs: number): number {
    let visited = 0;
    for (; visited < TICKS_PER_TURN_MAX && this.nextDeadlineMs <= nowMs; visited++) {
      const timer = heapPop(this.#heap)!;
      const { partition } = timer;
      if (this.#next.get(partition) !== timer) continue;
      this.#next.delete(partition);
      const deadlineMs = partition.nextDeadlineMs;
      if (deadlineMs !== null && deadlineMs <= nowMs) partition.tick(nowMs);
      const nextMs = partition.nextDeadlineMs;
      if (nextMs !== null) this.wake(partition, nextMs);
    }
    return visited;
  }

  /** Infinity = never. */
  get nextDeadlineMs(): number {
    return this.#heap[0]?.deadlineMs ?? Infinity;
  }
}
