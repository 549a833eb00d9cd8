import { invariant } from "@vitrine/core";
import type { Batch, WriteBatch, LogOp } from "@vitrine/storage/log";
import { IS_HIGH_WATERMARK, type PostedWrites, type PostedOp, ROW, ROW_COLUMNS, type SharedBytes } from "./messages.ts";
import type { Slabs } from "./slabs.ts";

type RowOp = Extract<LogOp, { type: "append" } | { type: "high-watermark" }>;

/**
 * Encodes write batches for the storage thread. Each slab is listed once, payloads become ranges of slabs, and frequent
 * operations become rows of numbers.
 */
export function postedFrom(writeBatches: readonly WriteBatch[], memory: Slabs): PostedWrites {
  return new Posting(memory).post(writeBatches);
}

class Posting {
  readonly #memory: Slabs;
  readonly #slabs: SharedArrayBuffer[] = [];
  readonly #keyIndexes = new Map<string, number>();

  constructor(memory: Slabs) {
    this.#memory = memory;
  }

  post(writeBatches: readonly WriteBatch[]): PostedWrites {
    let count = 0;
    let ticket = 0;
    let bytes = 0;
    for (const writeBatch of writeBatches) {
      ({ ticket } = writeBatch);
      bytes += writeBatch.bytes;
      for (const op of writeBatch.ops) {
        if (isRow(op)) count++;
        else if (op.type === "replace") count += op.batches.length;
      }
    }
    const rows = new Float64Array(count * ROW_COLUMNS);
    const ops: PostedOp[] = [];
    let row = 0;
    let from = 0;
    const closeRun = () => {
      if (row > from) ops.push({ type: "rows", from, until: row });
      from = row;
    };
    for (const writeBatch of writeBatches) {
      for (const op of writeBatch.ops) {
        if (isRow(op)) this.#fill(rows, row++ * ROW_COLUMNS, op);
        else if (op.type === "replace") {
          closeRun();
          const { type, key, from: fromOffset, upTo, aborted } = op;
          const fromRow = row;
          for (const batch of op.batches) this.#fillBatch(rows, row++ * ROW_COLUMNS, key, batch);
          ops.push({ type, key, from: fromOffset, upTo, fromRow, untilRow: row, ...(aborted && { aborted }) });
          from = row;
        } else {
          closeRun();
          ops.push(this.#other(op));
        }
      }
    }
    closeRun();
    const newSlabBytes = this.#memory.takeAllocatedBytes();
    const keys = [...this.#keyIndexes.keys()];
    return { type: "writes", ticket, bytes, slabs: this.#slabs, newSlabBytes, keys, rows, ops };
  }

  #fill(rows: Float64Array, at: number, op: RowOp): void {
    if (op.type === "append") return this.#fillBatch(rows, at, op.key, op.batch);
    rows[at + ROW.key] = this.#keyOf(op.key);
    rows[at + ROW.offset] = op.offset;
    rows[at + ROW.length] = IS_HIGH_WATERMARK;
  }

  #fillBatch(rows: Float64Array, at: number, key: string, { meta, bytes }: Batch): void {
    rows[at + ROW.key] = this.#keyOf(key);
    const range = this.#rangeOf(bytes);
    rows[at + ROW.offset] = meta.baseOffset;
    rows[at + ROW.lastOffset] = meta.lastOffset;
    rows[at + ROW.leaderEpoch] = meta.leaderEpoch;
    rows[at + ROW.maxTimestampMs] = meta.maxTimestampMs;
    rows[at + ROW.recordCount] = meta.recordCount;
    rows[at + ROW.crc] = meta.crc;
    rows[at + ROW.slab] = range.slab;
    rows[at + ROW.at] = range.at;
    rows[at + ROW.length] = range.length;
  }

  #other(op: Exclude<LogOp, RowOp | { readonly type: "replace" }>): PostedOp {
    if (op.type !== "snapshot") return op;
    const { endOffset, epoch, bytes } = op.snapshot;
    return { type: "snapshot", endOffset, epoch, bytes: this.#rangeOf(bytes) };
  }

  #keyOf(key: string): number {
    let index = this.#keyIndexes.get(key);
    if (index === undefined) this.#keyIndexes.set(key, (index = this.#keyIndexes.size));
    return index;
  }

  #rangeOf(bytes: Uint8Array): SharedBytes {
    const shared = bytes.buffer instanceof SharedArrayBuffer ? bytes : this.#memory.adopt(bytes);
    const { buffer } = shared;
    invariant(buffer instanceof SharedArrayBuffer, "slabs must be shared memory");
    // The most recently used slab is the likeliest match.
    let slab = this.#slabs.lastIndexOf(buffer);
    if (slab === -1) slab = this.#slabs.push(buffer) - 1;
    return { slab, at: shared.byteOffset, length: shared.byteLength };
  }
}

function isRow(op: LogOp): op is RowOp {
  return op.type === "append" || op.type === "high-watermark";
}
