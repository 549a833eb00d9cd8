import { Offset } from "@vitrine/core";
import type { Batch } from "../types.ts";
import { BatchRows, ROW_BYTES } from "./batch-rows.ts";
import type { ReadSpec } from "../partition-log.ts";

/**
 * A new chunk has as many rows as the tail has batches, within these bounds. A quiet log therefore uses little memory,
 * and a busy one has few chunks.
 */
const CHUNK_ROWS_MIN = 16;
const CHUNK_ROWS_MAX = 1024;
/**
 * Allocated rows per cached batch, above which a tail is repacked. A log that is still written needs up to five, for
 * its first, last and spare chunks.
 */
const ROWS_PER_BATCH_MAX = { idle: 2, active: 6 };

/**
 * The tail of one log: its newest batches, cached in memory to serve followers and consumers near the log end. They are
 * stored in chunks, so that a push never moves existing entries.
 *
 * Invariants: the tail covers [start, log end) without gaps, and a batch that a queued write still uses is never
 * evicted (T7).
 */
export class RecentBatches {
  /** Only the last chunk can be empty. */
  readonly #chunks: BatchRows[] = [];
  /** The most recently emptied chunk, for reuse. Discarded chunks would accumulate until a major collection. */
  #spare: BatchRows | null = null;
  #start: Offset;
  #memoryBytes = 0;
  /** Batches below this offset have already been copied out of shared buffers. */
  #movedUpTo = 0;

  constructor(start: Offset) {
    this.#start = start;
  }

  /** The first cached offset. Reads below it go to the disk. */
  get start(): Offset {
    return this.#start;
  }

  /** The size of the cached batches, including their per-batch overhead. */
  get memoryBytes(): number {
    return this.#memoryBytes;
  }

  /** The number of allocated rows, used or not. */
  get capacity(): number {
    return this.#chunks.reduce((sum, { capacity }) => sum + capacity, this.#spare?.capacity ?? 0);
  }

  addBuffersTo(buffers: Set<ArrayBufferLike>): void {
    for (const chunk of [...this.#chunks, this.#spare]) chunk?.addBuffersTo(buffers);
  }

  /** `age` is a logical append time, by which `evictOld` selects batches. */
  push(batch: Batch, age = 0): void {
    let last = this.#chunks.at(-1);
    if (last === undefined || last.isFull) {
      last = this.#newChunk();
      this.#chunks.push(last);
    }
    last.push(batch, age);
    this.#memoryBytes += memoryOf(batch.bytes.byteLength);
  }

  /**
   * Removes every batch that contains `offset` or a later one. Returns the bytes removed and the new log end offset,
   * which is lower than `offset` if that was inside a batch.
   */
  truncateTo(offset: Offset): { readonly bytes: number; readonly end: Offset } {
    let bytes = 0;
    let end: number = offset;
    for (let chunk = this.#chunks.at(-1); chunk && !chunk.isEmpty; chunk = this.#chunks.at(-1)) {
      const last = chunk.end - 1;
      if (chunk.lastOffset(last) < offset) break;
      bytes += chunk.bytesLength(last);
      this.#memoryBytes -= memoryOf(chunk.bytesLength(last));
      end = Math.min(end, chunk.baseOffset(last));
      chunk.dropLast();
      if (chunk.isEmpty) this.#chunks.pop();
    }
    if (this.#start > end) this.#start = Offset(end);
    this.#movedUpTo = Math.min(this.#movedUpTo, end);
    return { bytes, end: Offset(end) };
  }

  /** Removes all batches and restarts at `offset`. */
  restart(offset: Offset): void {
    this.#chunks.length = 0;
    this.#spare = null;
    this.#memoryBytes = 0;
    this.#start = offset;
    this.#movedUpTo = 0;
  }

  /** Evicts the batches that end below `offset`, and returns their size. */
  dropBelow(offset: Offset): number {
    let dropped = 0;
    for (let bytes = this.evictOne(offset); bytes > 0; bytes = this.evictOne(offset)) dropped += bytes;
    return dropped;
  }

  /** Evicts the oldest batch if it ends below the offset. Returns its size, or 0. */
  evictOne(below: Offset): number {
    const chunk = this.#chunks[0];
    if (chunk === undefined || chunk.isEmpty) return 0;
    const { head } = chunk;
    const lastOffset = chunk.lastOffset(head);
    if (lastOffset >= below) return 0;
    const bytes = chunk.bytesLength(head);
    this.#memoryBytes -= memoryOf(bytes);
    if (lastOffset + 1 > this.#start) this.#start = Offset(lastOffset + 1);
    chunk.dropFirst();
    if (chunk.isEmpty && this.#chunks.length > 1) this.#spare = this.#chunks.shift()!;
    return bytes;
  }

  /**
   * Evicts batches appended before age `before` and below offset `below`, but retains the newest `retainedBytes`. Old
   * batches that remain are copied out, so that they do not pin shared buffers. Returns the bytes copied.
   */
  evictOld(before: number, below: Offset, retainedBytes: number): number {
    for (let first = this.#chunks[0]; first && !first.isEmpty; first = this.#chunks[0]) {
      const { head } = first;
      const isRetained = this.#memoryBytes - memoryOf(first.bytesLength(head)) < retainedBytes;
      if (first.age(head) >= before || isRetained || this.evictOne(below) === 0) break;
    }
    let copied = 0;
    for (const chunk of this.#chunks) {
      const from = chunk.indexOf(this.#movedUpTo);
      let to = from;
      while (to < chunk.end && chunk.age(to) < before) to++;
      if (to === from) continue;
      copied += chunk.moveOut(from, to);
      this.#movedUpTo = chunk.lastOffset(to - 1) + 1;
      if (to < chunk.end) break;
    }
    return copied + this.#releaseUnusedRows(before);
  }

  /** Whole batches from the one that contains `from` (or the next after it); `from` is at or above `start`. */
  read(spec: ReadSpec): Batch[] {
    const found: Batch[] = [];
    let bytes = 0;
    for (let at = this.#chunkOf(spec.from); at < this.#chunks.length; at++) {
      const chunk = this.#chunks[at]!;
      for (let i = chunk.indexOf(spec.from); i < chunk.end; i++) {
        if (chunk.lastOffset(i) >= spec.upTo) return found;
        bytes += chunk.bytesLength(i);
        if (found.length > 0 && bytes > spec.maxBytes) return found;
        found.push(chunk.batch(i, spec.holds));
      }
    }
    return found;
  }

  /** The first batch in [from, upTo) whose max timestamp is at or after the given one, or null. */
  findTimestamp(timestampMs: number, from: Offset, upTo: Offset): Batch | null {
    for (let at = this.#chunkOf(from); at < this.#chunks.length; at++) {
      const chunk = this.#chunks[at]!;
      for (let i = chunk.indexOf(from); i < chunk.end; i++) {
        if (chunk.lastOffset(i) >= upTo) return null;
        if (chunk.maxTimestampMs(i) >= timestampMs) return chunk.batch(i);
      }
    }
    return null;
  }

  /** Scans all cached batches for the max timestamp; -1 if none has one. */
  newestTimestamp(): number {
    let newest = -1;
    for (const chunk of this.#chunks)
      for (let i = chunk.head; i < chunk.end; i++) newest = Math.max(newest, chunk.maxTimestampMs(i));
    return newest;
  }

  get #batchCount(): number {
    return this.#chunks.reduce((sum, { head, end }) => sum + end - head, 0);
  }

  /**
   * The budget counts only used rows, so every log that was once busy would otherwise keep its large chunks outside it.
   * Returns the bytes copied.
   */
  #releaseUnusedRows(idleBefore: number): number {
    const count = this.#batchCount;
    const last = this.#chunks.at(-1);
    const isIdle = last === undefined || last.isEmpty || last.age(last.end - 1) < idleBefore;
    const rowsMax = Math.max(count, CHUNK_ROWS_MIN) * ROWS_PER_BATCH_MAX[isIdle ? "idle" : "active"];
    if (count > CHUNK_ROWS_MAX || this.capacity <= rowsMax) return 0;
    const packed = new BatchRows(Math.max(count, CHUNK_ROWS_MIN));
    for (const chunk of this.#chunks.splice(0, Infinity, packed)) packed.takeFrom(chunk);
    this.#spare = null;
    return count * ROW_BYTES;
  }

  #newChunk(): BatchRows {
    const spare = this.#spare;
    this.#spare = null;
    const wanted = Math.min(CHUNK_ROWS_MAX, Math.max(CHUNK_ROWS_MIN, this.#batchCount));
    return spare && spare.capacity >= wanted / 2 && spare.capacity <= wanted * 2 ? spare : new BatchRows(wanted);
  }

  /** The index of the first chunk with a batch whose last offset is at or above `offset`. */
  #chunkOf(offset: Offset): number {
    let low = 0;
    let high = this.#chunks.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      const chunk = this.#chunks[middle]!;
      if (!chunk.isEmpty && chunk.lastOffset(chunk.end - 1) < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** The memory that a cached batch of this size uses. */
export function memoryOf(bytes: number): number {
  return bytes + ROW_BYTES;
}
