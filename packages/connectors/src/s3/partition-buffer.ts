/**
 * The records of a partition that are not in the store yet, cut into batches. A batch is a range of offsets that is
 * written together, as one object per folder and schema. Where it ends follows from the records alone (IO80).
 */
import type { TopicOffset } from "@vitrine/connect/plugin";
import type { Prepared } from "./object-format.ts";

export interface Buffered extends Prepared {
  readonly original: TopicOffset;
  /** Tells the record from one at the same offset of an earlier topic of the same name. */
  readonly origin: string;
  /** After routing transforms. */
  readonly topic: string;
  readonly prefix: string;
  readonly timeMs: number;
  readonly period: number;
  readonly arrivedMs: number;
}

export interface BatchLimits {
  readonly records: number;
  readonly bytes: number;
  /** Between the times of the first and the last record. */
  readonly spanMs: number;
}

/** What a buffered record takes besides its value. */
const OVERHEAD_BYTES = 200;

export class PartitionBuffer {
  readonly #limits: BatchLimits;
  #records: Buffered[] = [];
  #sizeBytes = 0;
  /** The records that are known to belong to the first batch. */
  #scanned = { count: 0, bytes: 0 };
  /** The last offset of the first batch, where an earlier run has decided it. */
  #lastOffset: number | null = null;
  /** The offset after the last accepted record. A retried `put` repeats earlier records. */
  next = 0;

  constructor(limits: BatchLimits) {
    this.#limits = limits;
  }

  get first(): Buffered | undefined {
    return this.#records[0];
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  add(record: Buffered): void {
    this.#records.push(record);
    this.#sizeBytes += record.sizeBytes + OVERHEAD_BYTES;
  }

  /** The first batch, or null while it is incomplete. With `early`, an incomplete batch is returned too. */
  batch(early: boolean): readonly Buffered[] | null {
    const records = this.#records;
    const [first] = records;
    if (first === undefined) return null;
    const lastOffset = this.#lastOffset;
    if (lastOffset !== null)
      return this.next > lastOffset ? records.filter(({ original }) => original.offset <= lastOffset) : null;
    const limits = this.#limits;
    const scanned = this.#scanned;
    while (scanned.count < limits.records && scanned.bytes < limits.bytes) {
      const record = records[scanned.count];
      if (record === undefined) return early ? records.slice() : null;
      // A late record joins the batch: ending it each time would turn out-of-order times into tiny objects.
      if (record.period > first.period || record.timeMs - first.timeMs >= limits.spanMs) break;
      scanned.count++;
      scanned.bytes += record.sizeBytes + OVERHEAD_BYTES;
    }
    return records.slice(0, scanned.count);
  }

  /** An earlier run wrote the first batch up to this offset. Returns false if that has been decided before. */
  endAt(lastOffset: number): boolean {
    if (this.#lastOffset !== null) return false;
    this.#lastOffset = lastOffset;
    return true;
  }

  /** Removes the first batch once it is stored. */
  remove(count: number): void {
    for (const { sizeBytes } of this.#records.splice(0, count)) this.#sizeBytes -= sizeBytes + OVERHEAD_BYTES;
    this.#scanned = { count: 0, bytes: 0 };
    this.#lastOffset = null;
  }
}
