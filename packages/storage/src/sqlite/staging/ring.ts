/**
 * The shared ring through which entries leave the broker's thread. It has one writer and two readers: the commit thread
 * stages each entry, and the storage thread indexes it later. Space is reused when both have passed it.
 *
 * Positions count bytes modulo 2^32. An entry is never split: a length of zero sends readers back to the start.
 */
import { INDEXED_SEQUENCE_AT, SEQUENCE_AT } from "./entry-format.ts";

/** A power of two. It bounds the data that is staged but not indexed, and so the work of recovery. */
export const RING_BYTES = 4 * 1024 * 1024;

const WRITTEN = 0;
const STAGED = 1;
const INDEXED = 2;
/** Changes whenever the commit thread has something to do, so that it cannot miss a wake-up. */
const SIGNAL = 3;
const IS_STOPPING = 4;
const IS_SUSPENDED = 5;
const WORDS = 6;
const BEGAN_MS = 0;
const ENDED_MS = 1;
const TIMES = 2;

/** Consecutive entries at [start, end) of the memory. */
export interface Span {
  readonly start: number;
  readonly end: number;
  /** The position after them. */
  readonly next: number;
  /** The sequence numbers in the last entry. */
  readonly sequence: number;
  readonly indexedSequence: number;
}

export class Ring {
  readonly memory: SharedArrayBuffer;
  readonly bytes: Buffer;
  readonly #words: Int32Array<SharedArrayBuffer>;
  readonly #times: Float64Array;

  constructor(memory = new SharedArrayBuffer(RING_BYTES + WORDS * 4 + TIMES * 8)) {
    this.memory = memory;
    this.bytes = Buffer.from(memory, 0, RING_BYTES);
    this.#times = new Float64Array(memory, RING_BYTES, TIMES);
    this.#words = new Int32Array(memory, RING_BYTES + TIMES * 8, WORDS);
  }

  get written(): number {
    return Atomics.load(this.#words, WRITTEN);
  }

  get staged(): number {
    return Atomics.load(this.#words, STAGED);
  }

  get indexed(): number {
    return Atomics.load(this.#words, INDEXED);
  }

  get unindexedBytes(): number {
    return (this.written - this.indexed) | 0;
  }

  /** Set by the storage thread while a backup needs all commits to go through it. */
  get isSuspended(): boolean {
    return Atomics.load(this.#words, IS_SUSPENDED) === 1;
  }

  set isSuspended(isSuspended: boolean) {
    Atomics.store(this.#words, IS_SUSPENDED, isSuspended ? 1 : 0);
  }

  /** The times of the last staging commit. They are statistics, so a read may race with the next commit. */
  get lastCommit(): { readonly beganMs: number; readonly endedMs: number } {
    const endedMs = this.#times[ENDED_MS]!;
    return { beganMs: Math.min(this.#times[BEGAN_MS]!, endedMs), endedMs };
  }

  /** Called by the writer. Returns where an entry of at most this size can be written, or -1 if the ring is full. */
  reserve(bytesMax: number): number {
    const { written } = this;
    const at = written & (RING_BYTES - 1);
    const skippedBytes = at + bytesMax > RING_BYTES ? RING_BYTES - at : 0;
    const usedBytes = Math.max((written - this.staged) | 0, (written - this.indexed) | 0);
    if (usedBytes + skippedBytes + bytesMax > RING_BYTES) return -1;
    return skippedBytes > 0 ? 0 : at;
  }

  /** Called by the writer. Publishes the entry at a reserved position, and returns the position after it. */
  publish(start: number, length: number): number {
    const { written } = this;
    const at = written & (RING_BYTES - 1);
    if (at !== start) this.bytes.writeUInt32LE(0, at);
    const next = (written + (at === start ? 0 : RING_BYTES - at) + length) | 0;
    Atomics.store(this.#words, WRITTEN, next);
    this.#signal();
    return next;
  }

  /** The entries from a position up to the last one or the end of the ring; null if there are none. */
  spanFrom(position: number): Span | null {
    const { written, bytes } = this;
    if (position === written) return null;
    let start = position & (RING_BYTES - 1);
    let next = position;
    if (bytes.readUInt32LE(start) === 0) {
      next = (next + RING_BYTES - start) | 0;
      start = 0;
    }
    let last = start;
    let end = start;
    while (next !== written && end < RING_BYTES) {
      const length = bytes.readUInt32LE(end);
      if (length === 0) break;
      last = end;
      end += length;
      next = (next + length) | 0;
    }
    const sequence = bytes.readDoubleLE(last + SEQUENCE_AT);
    return { start, end, next, sequence, indexedSequence: bytes.readDoubleLE(last + INDEXED_SEQUENCE_AT) };
  }

  /** Called by the commit thread. Blocks until there are entries to stage, or returns null when it must stop. */
  awaitUnstaged(): Span | null {
    for (;;) {
      const signal = Atomics.load(this.#words, SIGNAL);
      if (Atomics.load(this.#words, IS_STOPPING) === 1) return null;
      const span = this.spanFrom(this.staged);
      if (span) return span;
      Atomics.wait(this.#words, SIGNAL, signal);
    }
  }

  markStaged(position: number, beganMs: number, endedMs: number): void {
    this.#times[BEGAN_MS] = beganMs;
    this.#times[ENDED_MS] = endedMs;
    Atomics.store(this.#words, STAGED, position);
    Atomics.notify(this.#words, STAGED);
  }

  markIndexed(position: number): void {
    Atomics.store(this.#words, INDEXED, position);
  }

  /** Resolves when the staged position differs from this one, or after `skipUnstaged`. */
  whenStagedAfter(position: number): Promise<unknown> {
    return Promise.resolve(Atomics.waitAsync(this.#words, STAGED, position).value);
  }

  /** Called by the writer after the commit thread has exited, so that its successor starts with the next entry. */
  skipUnstaged(): void {
    Atomics.store(this.#words, STAGED, this.written);
    Atomics.notify(this.#words, STAGED);
  }

  stopCommitThread(): void {
    Atomics.store(this.#words, IS_STOPPING, 1);
    this.#signal();
  }

  #signal(): void {
    Atomics.add(this.#words, SIGNAL, 1);
    Atomics.notify(this.#words, SIGNAL);
  }
}
