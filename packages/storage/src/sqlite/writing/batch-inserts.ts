/**
 * Inserts the batches that the main thread has posted, several with one statement.
 *
 * A follower that copies a log of single records inserts a row for each of them. Starting and resetting a statement
 * then takes over a third of the time, so small batches are collected, and inserted in groups. The rows, their order
 * and their ids are the same as with one statement for each.
 */
import { invariant } from "@vitrine/core";
import type { Value } from "../damage/row-checksums.ts";
import type { ShardFile } from "../files/shard-file.ts";
import { BATCHES_PER_INSERT } from "../files/statements.ts";
import { ROW, type SharedBytes } from "../transfer/messages.ts";
import type { Survivor } from "./replace-batches.ts";

/** SQLite copies all the values of a statement before it runs. For larger batches, that would only cost memory. */
const GROUPED_BATCH_BYTES_MAX = 8 * 1024;

/** Serves one operation. Until `finish` has returned, the files may lack the latest rows, so nothing may query them. */
export class BatchInserts {
  readonly #rows: Float64Array;
  readonly #slabs: readonly Buffer[];
  /** The file that the waiting rows belong to. */
  #file: ShardFile | null = null;
  #waiting: Value[][] = [];

  constructor(rows: Float64Array, slabs: readonly Buffer[]) {
    this.#rows = rows;
    this.#slabs = slabs;
  }

  /** Adds the batch that the posted row at index `at` describes to a log's active file. */
  add(file: ShardFile, partitionId: number, at: number): Survivor {
    const rows = this.#rows;
    const sizeBytes = rows[at + ROW.length]!;
    const lastOffset = rows[at + ROW.lastOffset]!;
    const maxTimestampMs = rows[at + ROW.maxTimestampMs]!;
    const recordCount = rows[at + ROW.recordCount]!;
    if (file !== this.#file) this.finish();
    this.#file = file;
    this.#waiting.push([
      partitionId,
      rows[at + ROW.offset]!,
      lastOffset,
      rows[at + ROW.leaderEpoch]!,
      maxTimestampMs,
      recordCount,
      sizeBytes,
      rows[at + ROW.crc]!,
      bytesOf({ slab: rows[at + ROW.slab]!, at: rows[at + ROW.at]!, length: sizeBytes }, this.#slabs),
    ]);
    if (sizeBytes > GROUPED_BATCH_BYTES_MAX) this.finish();
    else if (this.#waiting.length === BATCHES_PER_INSERT) {
      file.statements.insertBatches.run(...this.#waiting);
      this.#waiting = [];
    }
    file.recordBatch(sizeBytes);
    return { lastOffset, sizeBytes, maxTimestampMs, isEmpty: recordCount === 0 };
  }

  /** Inserts the rows that do not fill a group, one by one. */
  finish(): void {
    for (const values of this.#waiting) this.#file!.statements.insertBatch.run(...values);
    this.#waiting = [];
  }
}

export function bytesOf(range: SharedBytes, slabs: readonly Buffer[]): Buffer {
  const slab = slabs[range.slab];
  invariant(slab, "the message must include the slab that it refers to");
  return slab.subarray(range.at, range.at + range.length);
}
