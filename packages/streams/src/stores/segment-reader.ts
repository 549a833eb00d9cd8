import type { Row } from "../core/state.ts";
import { type BinaryString, int64At, int64String } from "../serdes/binary-string.ts";
import { delimited, prefixEnd } from "./key-ranges.ts";
import type { Rows } from "./record-cache.ts";
import { type RowIterator, type RowReader, rowsAfter } from "./row-iterator.ts";
import type { SegmentedRows } from "./segmented-rows.ts";

/** With more segments to visit than a store retains, most are empty, so the reader searches for the next one. */
const MAX_DENSE_SEGMENTS = 4;

/** All bounds are inclusive, and a null key is open. Times are those of `SegmentedRows`. */
export interface Selection {
  readonly fromKey: BinaryString | null;
  readonly toKey: BinaryString | null;
  readonly fromMs: number;
  readonly toMs: number;
  /** For sessions. */
  readonly latestStartMs?: number | undefined;
  readonly isReverse?: boolean | undefined;
  /** Continues a scan after the row with this key. */
  readonly after?: BinaryString | undefined;
}

/** Reads the selected rows by segment, then key, then time, as Java's stores return them. */
export class SegmentReader implements RowReader {
  readonly #rows: Rows;
  readonly #layout: SegmentedRows;
  readonly #selection: Selection;
  /** The bounds within each segment. */
  readonly #from: BinaryString;
  readonly #to: BinaryString | null;
  /** The segments that remain. */
  #first: number;
  #last: number;
  #current: RowIterator | null = null;

  /** The selection's times must be non-negative safe integers, unless it is empty. */
  constructor(rows: Rows, layout: SegmentedRows, selection: Selection) {
    const { fromKey, toKey, fromMs, toMs, after } = selection;
    this.#rows = rows;
    this.#layout = layout;
    this.#selection = selection;
    this.#from = fromKey === null ? "" : delimited(fromKey) + int64String(fromMs);
    this.#to = toKey === null ? null : delimited(toKey) + int64String(toMs + 1);
    this.#first = layout.segmentOf(fromMs);
    this.#last = fromMs <= toMs ? layout.segmentOf(toMs) : -1;
    if (after === undefined) return;
    if (selection.isReverse === true) this.#last = Math.min(this.#last, int64At(after, 0));
    else this.#first = Math.max(this.#first, int64At(after, 0));
  }

  read(): Row | null {
    for (;;) {
      const row = this.readCandidate();
      if (row === null || this.isSelected(row[0])) return row;
    }
  }

  /** The next row in the selection's segments and key range, whatever its times. */
  readCandidate(): Row | null {
    for (;;) {
      const row = this.#current?.read() ?? null;
      if (row !== null || !this.#openSegment()) return row;
    }
  }

  isSelected(rowKey: BinaryString): boolean {
    const { fromMs, toMs, latestStartMs } = this.#selection;
    const timeMs = this.#layout.timeOf(rowKey);
    if (timeMs < fromMs || timeMs > toMs) return false;
    return latestStartMs === undefined || int64At(rowKey, rowKey.length - 8) <= latestStartMs;
  }

  #openSegment(): boolean {
    const { isReverse = false, after } = this.#selection;
    if (this.#last - this.#first >= MAX_DENSE_SEGMENTS) {
      const [row] = this.#rows.scan(int64String(this.#first), int64String(this.#last + 1), 1, isReverse);
      if (row === undefined) return false;
      if (isReverse) this.#last = int64At(row[0], 0);
      else this.#first = int64At(row[0], 0);
    }
    if (this.#first > this.#last) return false;
    const segment = int64String(isReverse ? this.#last-- : this.#first++);
    const to = this.#to === null ? prefixEnd(segment) : segment + this.#to;
    this.#current = rowsAfter(this.#rows, segment + this.#from, to, isReverse, after);
    return true;
  }
}
