/** The timers of partitions. Partitions without a deadline are never visited. */
import { heapPop, heapPush, type Deadline } from "@vitrine/core";

export interface TimedPartition {
  /** null = never. */
  readonly nextDeadlineMs: number | null;
  tick(nowMs: number): void;
}

/** Partitions called at once; the others follow in the next turn, so that a broker that became leader of thousands does not stand still later on. */
const CALLED_MAX = 1_000;

interface Wake extends Deadline {
  readonly partition: TimedPartition;
}

export class PartitionTimers {
  readonly #heap: Wake[] = [];
  /**
   * Each partition's current timer. An earlier deadline replaces it, and the replaced timer is discarded when it fires.
   */
  readonly #next = new Map<TimedPartition, Wake>();

  /** A deadline later than the scheduled one is picked up when the scheduled one fires. */
  wake(partition: TimedPartition, deadlineMs: number): void {
    const known = this.#next.get(partition);
    if (known && known.deadlineMs <= deadlineMs) return;
    const wake = { partition, deadlineMs };
    this.#next.set(partition, wake);
    heapPush(this.#heap, wake);
  }

  /** Calls the partitions that are due. Returns how many were visited. */
  tick(nowMs: number): number {
    let looked = 0;
    for (; looked < CALLED_MAX && this.nextDeadlineMs <= nowMs; looked++) {
      const wake = heapPop(this.#heap)!;
      const { partition } = wake;
      if (this.#next.get(partition) !== wake) continue;
      this.#next.delete(partition);
      const deadlineMs = partition.nextDeadlineMs;
      if (deadlineMs !== null && deadlineMs <= nowMs) partition.tick(nowMs);
      const nextMs = partition.nextDeadlineMs;
      if (nextMs !== null) this.wake(partition, nextMs);
    }
    return looked;
  }

  /** Infinity = never. */
  get nextDeadlineMs(): number {
    return this.#heap[0]?.deadlineMs ?? Infinity;
  }
}
