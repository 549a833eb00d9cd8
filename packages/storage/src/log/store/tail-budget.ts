/**
 * The memory budget shared by the tails of a store's logs. A batch is evicted when the budget is full, when a budget's
 * worth of data has been written after it, or when it is several minutes old. Each log retains its newest batches.
 */
import type { Offset } from "@vitrine/core";
import { memoryOf, type RecentBatches } from "./recent-batches.ts";

interface LogWithTail {
  readonly tail: RecentBatches;
  /** Batches below this offset can be evicted. */
  readonly evictableBelow: Offset;
}

/** Once the budget is exceeded, eviction reduces usage to this share of it. */
const EVICTION_TARGET = 15 / 16;
/** Bytes evicted from one log before moving on to the next. */
const EVICTION_STEP_BYTES = 4096;
/** A batch is evicted after this many rounds. */
const ROUNDS = 8;
/** A round ends when 1/ROUNDS of the budget has been written, or at the first commit after this time. */
const ROUND_MS = 30_000;
/** Bytes that each log retains regardless of age. */
const NEWEST_BYTES = 64 << 10;
/** Bounds the bytes copied after one commit, to avoid blocking the event loop. */
const COPIED_AT_ONCE_BYTES = 1 << 20;

export class TailBudget {
  readonly #bytesMax: number;
  readonly #logs: ReadonlyMap<unknown, LogWithTail>;
  #bytes = 0;
  /** The current round. Each appended batch is stamped with it. */
  round = 0;
  #roundSinceMs = 0;
  /** The newest batch's buffer, and the total size of the buffers used in this round. */
  #newestMemory: ArrayBufferLike | null = null;
  #filledBytes = 0;
  /** Logs whose old batches have not been evicted yet in this round. */
  #unswept = new Set<LogWithTail>();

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
    this.#unswept.delete(log);
    this.#bytes -= log.tail.memoryBytes;
  }

  /** Call after each commit, which makes more batches evictable. The clock need not be monotonic. */
  settle(nowMs: number): void {
    if (this.#bytes > this.#bytesMax) this.#evict();
    const hasRoundEnded =
      this.#filledBytes >= this.#bytesMax / ROUNDS || Math.abs(nowMs - this.#roundSinceMs) >= ROUND_MS;
    if (hasRoundEnded && this.#unswept.size === 0) {
      this.round++;
      this.#roundSinceMs = nowMs;
      this.#filledBytes = 0;
      this.#unswept = new Set(this.#logs.values());
    }
    this.#evictOld();
  }

  /**
   * Evicts round-robin from the logs above their fair share, so that a busy log cannot displace quiet ones. It frees
   * slightly more than necessary, so that most commits need no scan of the logs.
   */
  #evict(): void {
    let total = 0;
    for (const { tail } of this.#logs.values()) total += tail.memoryBytes;
    const retainedBytes = this.#bytesMax * EVICTION_TARGET;
    const share = retainedBytes / this.#logs.size;
    let large = [...this.#logs.values()].filter(({ tail }) => tail.memoryBytes > share);
    while (total > retainedBytes && large.length > 0)
      large = large.filter(({ tail, evictableBelow }) => {
        const before = tail.memoryBytes;
        const downTo = Math.max(share, before - EVICTION_STEP_BYTES, before - (total - retainedBytes));
        while (tail.memoryBytes > downTo && tail.evictOne(evictableBelow) > 0);
        total -= before - tail.memoryBytes;
        return tail.memoryBytes < before && tail.memoryBytes > share;
      });
    this.#bytes = total;
  }

  /**
   * Batches of different logs share large buffers, and one remaining batch pins its entire buffer. Old batches are
   * therefore evicted or copied out.
   */
  #evictOld(): void {
    let left = COPIED_AT_ONCE_BYTES;
    for (const log of this.#unswept) {
      if (left <= 0) return;
      this.#unswept.delete(log);
      const before = log.tail.memoryBytes;
      left -= log.tail.evictOld(this.round - ROUNDS, log.evictableBelow, NEWEST_BYTES);
      this.#bytes -= before - log.tail.memoryBytes;
    }
  }
}
