/**
 * The memory budget shared by the tails of a store's logs. A batch is evicted when the budget is full, when a budget's
 * worth of data has been written after it, or when it is several minutes old. Each log retains its newest batches.
 */
import type { Offset } from "@vitrine/core";
import { memoryOf, type RecentBatches } from "./recent-batches.ts";

interface LogWithTail {
  readonly tail: RecentBatches;
  /** Everything below may leave memory. */
  readonly evictableBelow: Offset;
}

/** Of the budget, once it was passed. */
const KEPT_PART = 15 / 16;
/** A log lets so much go before it is another's turn. */
const TURN_BYTES = 4096;
/** A batch leaves after so many rounds. */
const ROUNDS = 8;
/** A round ends then at the latest, if anything is written at all. */
const ROUND_MS = 30_000;
/** Of each log, however old. */
const NEWEST_BYTES = 64 << 10;
/** Copied after one commit, so that nobody waits for it. */
const COPIED_AT_ONCE_BYTES = 1 << 20;

export class TailBudget {
  readonly #bytesMax: number;
  readonly #logs: ReadonlyMap<unknown, LogWithTail>;
  #bytes = 0;
  /** Counts up; batches that came in this one carry it. */
  round = 0;
  #roundSinceMs = 0;
  /** Where the newest batch lies, and how much such memory was filled in this round. */
  #newestMemory: ArrayBufferLike | null = null;
  #filledBytes = 0;
  /** Logs that have not let go yet what is old. */
  #toLookAt = new Set<LogWithTail>();

  constructor(bytesMax: number, logs: ReadonlyMap<unknown, LogWithTail>) {
    this.#bytesMax = bytesMax;
    this.#logs = logs;
  }

  appended({ buffer, byteLength }: Uint8Array): void {
    this.#bytes += memoryOf(byteLength);
    if (buffer === this.#newestMemory) return;
    this.#newestMemory = buffer;
    this.#filledBytes += buffer.byteLength;
  }

  removed(log: LogWithTail): void {
    this.#toLookAt.delete(log);
    this.#bytes -= log.tail.memoryBytes;
  }

  /** To be called after each commit, when more may leave memory. Any clock will do. */
  settle(nowMs: number): void {
    if (this.#bytes > this.#bytesMax) this.#evict();
    const isOver = this.#filledBytes >= this.#bytesMax / ROUNDS || Math.abs(nowMs - this.#roundSinceMs) >= ROUND_MS;
    if (isOver && this.#toLookAt.size === 0) {
      this.round++;
      this.#roundSinceMs = nowMs;
      this.#filledBytes = 0;
      this.#toLookAt = new Set(this.#logs.values());
    }
    this.#letGo();
  }

  /**
   * Takes turns over the logs above their share, so that a busy one does not empty the tails of quiet ones. A little more goes than must: then there is
   * nothing to do after most commits, however many logs there are.
   */
  #evict(): void {
    let total = 0;
    for (const { tail } of this.#logs.values()) total += tail.memoryBytes;
    const keptBytes = this.#bytesMax * KEPT_PART;
    const share = keptBytes / this.#logs.size;
    let large = [...this.#logs.values()].filter(({ tail }) => tail.memoryBytes > share);
    while (total > keptBytes && large.length > 0)
      large = large.filter(({ tail, evictableBelow }) => {
        const before = tail.memoryBytes;
        const downTo = Math.max(share, before - TURN_BYTES, before - (total - keptBytes));
        while (tail.memoryBytes > downTo && tail.evictOne(evictableBelow) > 0);
        total -= before - tail.memoryBytes;
        return tail.memoryBytes < before && tail.memoryBytes > share;
      });
    this.#bytes = total;
  }

  /**
   * Batches lie one behind the other in large pieces of memory, those of a quiet log between those of busy ones, and one batch that stays keeps its whole
   * piece. So what is old leaves, or gets memory of its own.
   */
  #letGo(): void {
    let left = COPIED_AT_ONCE_BYTES;
    for (const log of this.#toLookAt) {
      if (left <= 0) return;
      this.#toLookAt.delete(log);
      const before = log.tail.memoryBytes;
      left -= log.tail.letGo(this.round - ROUNDS, log.evictableBelow, NEWEST_BYTES);
      this.#bytes -= before - log.tail.memoryBytes;
    }
  }
}
