import {
  type BatchMetadata,
  holdMemory,
  type MemoryHolds,
  type Offset,
  releaseMemory,
  retainMemory,
} from "@vitrine/core";
import type { Batch } from "../types.ts";

/** The columns of a row. */
const ROW = {
  baseOffset: 0,
  lastOffset: 1,
  leaderEpoch: 2,
  /** The TailBudget round in which the batch was appended. */
  age: 3,
  crc: 4,
  attributes: 5,
  baseTimestampMs: 6,
  maxTimestampMs: 7,
  producerId: 8,
  producerEpoch: 9,
  baseSequence: 10,
  recordCount: 11,
  isControl: 12,
  isTransactional: 13,
  /** The batch's position and length in its buffer. */
  bytesAt: 14,
  bytesLength: 15,
} as const;
const COLUMNS = 16;
/** The memory overhead per batch: its row and the reference to its buffer. */
export const ROW_BYTES = COLUMNS * 8 + 8;
/** A batch that fills at least this share of its buffer is not worth copying out. */
const WELL_FILLED = 1 / 4;

/**
 * Stores consecutive batches as rows of numbers next to the buffers that hold their bytes. A batch object is created
 * only when its row is read. Long-lived objects would be promoted out of V8's young generation, and those garbage
 * collection pauses delay small acknowledged writes.
 */
export class BatchRows {
  readonly #rows: Float64Array;
  readonly #buffers: (ArrayBufferLike | null)[];
  /** Rows [head, end) are in use. */
  #head = 0;
  #end = 0;

  constructor(capacity: number) {
    this.#rows = new Float64Array(capacity * COLUMNS);
    this.#buffers = Array.from({ length: capacity }, () => null);
  }

  get capacity(): number {
    return this.#buffers.length;
  }

  get head(): number {
    return this.#head;
  }

  get end(): number {
    return this.#end;
  }

  get isFull(): boolean {
    return this.#end === this.#buffers.length;
  }

  get isEmpty(): boolean {
    return this.#end === this.#head;
  }

  /** Adds the buffers that this chunk keeps alive. */
  addBuffersTo(buffers: Set<ArrayBufferLike>): void {
    buffers.add(this.#rows.buffer);
    for (let i = this.#head; i < this.#end; i++)
      if (i === this.#head || this.#buffers[i] !== this.#buffers[i - 1]) buffers.add(this.#buffers[i]!);
  }

  push({ meta, bytes }: Batch, age: number): void {
    const rows = this.#rows;
    const at = this.#end * COLUMNS;
    rows[at + ROW.baseOffset] = meta.baseOffset;
    rows[at + ROW.lastOffset] = meta.lastOffset;
    rows[at + ROW.leaderEpoch] = meta.leaderEpoch;
    rows[at + ROW.age] = age;
    rows[at + ROW.crc] = meta.crc;
    rows[at + ROW.attributes] = meta.attributes;
    rows[at + ROW.baseTimestampMs] = meta.baseTimestampMs;
    rows[at + ROW.maxTimestampMs] = meta.maxTimestampMs;
    rows[at + ROW.producerId] = meta.producerId;
    rows[at + ROW.producerEpoch] = meta.producerEpoch;
    rows[at + ROW.baseSequence] = meta.baseSequence;
    rows[at + ROW.recordCount] = meta.recordCount;
    rows[at + ROW.isControl] = meta.isControl ? 1 : 0;
    rows[at + ROW.isTransactional] = meta.isTransactional ? 1 : 0;
    rows[at + ROW.bytesAt] = bytes.byteOffset;
    rows[at + ROW.bytesLength] = bytes.byteLength;
    this.#buffers[this.#end++] = bytes.buffer;
    retainMemory(bytes.buffer);
  }

  /** Appends all batches of `source`, which must fit, and takes over its references to their buffers. */
  takeFrom(source: BatchRows): void {
    this.#rows.set(source.#rows.subarray(source.#head * COLUMNS, source.#end * COLUMNS), this.#end * COLUMNS);
    for (let i = source.#head; i < source.#end; i++) this.#buffers[this.#end++] = source.#buffers[i]!;
    source.#head = source.#end = 0;
  }

  dropFirst(): void {
    this.#replaceBuffer(this.#head++, null);
    if (this.isEmpty) this.#head = this.#end = 0;
  }

  dropLast(): void {
    this.#replaceBuffer(--this.#end, null);
    if (this.isEmpty) this.#head = this.#end = 0;
  }

  baseOffset(index: number): Offset {
    return this.#rows[index * COLUMNS + ROW.baseOffset] as Offset;
  }

  lastOffset(index: number): Offset {
    return this.#rows[index * COLUMNS + ROW.lastOffset] as Offset;
  }

  maxTimestampMs(index: number): number {
    return this.#rows[index * COLUMNS + ROW.maxTimestampMs]!;
  }

  age(index: number): number {
    return this.#rows[index * COLUMNS + ROW.age]!;
  }

  bytesLength(index: number): number {
    return this.#rows[index * COLUMNS + ROW.bytesLength]!;
  }

  /** The index of the first batch whose last offset is at or above `offset`; `end` if there is none. */
  indexOf(offset: number): number {
    let low = this.#head;
    let high = this.#end;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.lastOffset(middle) < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The bytes are valid until `holds` is released, or permanently if there is none. */
  batch(index: number, holds?: MemoryHolds): Batch {
    holdMemory(this.#buffers[index]!, holds);
    const rows = this.#rows;
    const at = index * COLUMNS;
    const meta: BatchMetadata = {
      baseOffset: rows[at + ROW.baseOffset] as Offset,
      lastOffset: rows[at + ROW.lastOffset] as Offset,
      leaderEpoch: rows[at + ROW.leaderEpoch]!,
      sizeBytes: rows[at + ROW.bytesLength]!,
      crc: rows[at + ROW.crc]!,
      attributes: rows[at + ROW.attributes]!,
      baseTimestampMs: rows[at + ROW.baseTimestampMs]!,
      maxTimestampMs: rows[at + ROW.maxTimestampMs]!,
      producerId: rows[at + ROW.producerId]!,
      producerEpoch: rows[at + ROW.producerEpoch]!,
      baseSequence: rows[at + ROW.baseSequence]!,
      recordCount: rows[at + ROW.recordCount]!,
      isControl: rows[at + ROW.isControl] === 1,
      isTransactional: rows[at + ROW.isTransactional] === 1,
    };
    return { meta, bytes: this.#bytes(index) };
  }

  /**
   * Copies the batches in rows [from, to) into one compact buffer, except those that use enough of their current one.
   * Returns the number of bytes copied.
   */
  moveOut(from: number, to: number): number {
    let sizeBytes = 0;
    for (let i = from; i < to; i++) if (!this.#isWellFilled(i)) sizeBytes += this.bytesLength(i);
    if (sizeBytes === 0) return 0;
    const own = new Uint8Array(sizeBytes);
    let at = 0;
    for (let i = from; i < to; i++) {
      if (this.#isWellFilled(i)) continue;
      own.set(this.#bytes(i), at);
      this.#replaceBuffer(i, own.buffer);
      this.#rows[i * COLUMNS + ROW.bytesAt] = at;
      at += this.bytesLength(i);
    }
    return sizeBytes;
  }

  #replaceBuffer(index: number, buffer: ArrayBuffer | null): void {
    releaseMemory(this.#buffers[index]!);
    this.#buffers[index] = buffer;
  }

  #isWellFilled(index: number): boolean {
    return this.bytesLength(index) >= this.#buffers[index]!.byteLength * WELL_FILLED;
  }

  #bytes(index: number): Uint8Array {
    return new Uint8Array(
      this.#buffers[index]!,
      this.#rows[index * COLUMNS + ROW.bytesAt],
      this.#rows[index * COLUMNS + ROW.bytesLength],
    );
  }
}
