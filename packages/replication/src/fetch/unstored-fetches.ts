/**
 * Tracks which data fetched from one leader is not yet on the local disk, and which is on disk but not yet reported to
 * the leader, so that idle partitions are never visited. Also tracks recent disk latency.
 */
import type { Partition } from "../partition.ts";

export class UnstoredFetches {
  readonly #unstored = new Set<Partition>();
  /** More of them is durable than the leader was told. */
  readonly #news = new Set<Partition>();

  /** Whether nothing waits for the disk. What was cut off needs no commit any more. */
  isAllStored(): boolean {
    for (const partition of this.#unstored) {
      if (!isStored(partition)) return false;
      this.#unstored.delete(partition);
    }
    return true;
  }

  get news(): ReadonlySet<Partition> {
    return this.#news;
  }

  appended(partition: Partition): void {
    if (!isStored(partition)) this.#unstored.add(partition);
  }

  /** Our disk went on in this partition. */
  committed(partition: Partition): void {
    if (!this.#unstored.has(partition)) return;
    if (isStored(partition)) this.#unstored.delete(partition);
    this.#news.add(partition);
  }

  /** The leader is told of it now. */
  told(partition: Partition): void {
    this.#news.delete(partition);
  }

  remove(partition: Partition): void {
    this.#unstored.delete(partition);
    this.#news.delete(partition);
  }
}

function isStored({ log }: Partition): boolean {
  return log.durableEndOffset >= log.logEndOffset;
}
