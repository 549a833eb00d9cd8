import type { ByteTable, Row } from "../core/state.ts";
import type { BinaryString } from "../serdes/binary-string.ts";
import { keyAfter } from "./key-ranges.ts";

const FIRST_PAGE_ROWS = 8;
const MAX_PAGE_ROWS = 512;
const PAGE_BYTES = 1 << 20;

/**
 * Iterates over the rows with `from <= key < to`, a page at a time. Pages start small, so stopping early is cheap. It
 * holds no resource, and the table may be changed meanwhile: a row is returned as it was when its page was read (SS2).
 */
export class RowIterator implements IterableIterator<Row> {
  readonly #table: Pick<ByteTable, "scan">;
  readonly #isReverse: boolean;
  #from: BinaryString;
  #to: BinaryString | null;
  #page: Row[] = [];
  #at = 0;
  /** Zero after the last page. */
  #pageRows = FIRST_PAGE_ROWS;

  constructor(table: Pick<ByteTable, "scan">, from: BinaryString, to: BinaryString | null, isReverse = false) {
    this.#table = table;
    this.#from = from;
    this.#to = to;
    this.#isReverse = isReverse;
  }

  /** The next row, or null at the end. */
  read(): Row | null {
    if (this.#at === this.#page.length && this.#pageRows > 0) this.#readPage();
    return this.#at < this.#page.length ? this.#page[this.#at++]! : null;
  }

  next(): IteratorResult<Row, undefined> {
    const value = this.read();
    return value === null ? { done: true, value: undefined } : { done: false, value };
  }

  [Symbol.iterator](): this {
    return this;
  }

  #readPage(): void {
    const page = this.#table.scan(this.#from, this.#to, this.#pageRows, this.#isReverse);
    this.#page = page;
    this.#at = 0;
    if (page.length < this.#pageRows) {
      this.#pageRows = 0;
      return;
    }
    if (this.#isReverse) this.#to = page.at(-1)![0];
    else this.#from = keyAfter(page.at(-1)![0]);
    let bytes = 1;
    for (const row of page) bytes += row[0].length + row[1].length;
    this.#pageRows = Math.min(MAX_PAGE_ROWS, 4 * page.length, Math.ceil((PAGE_BYTES * page.length) / bytes));
  }
}

/** Continues an iteration after the row with the key `after`, if there is one. */
export function rowsAfter(
  table: Pick<ByteTable, "scan">,
  from: BinaryString,
  to: BinaryString | null,
  isReverse: boolean,
  after: BinaryString | undefined,
): RowIterator {
  if (after === undefined) return new RowIterator(table, from, to, isReverse);
  if (isReverse) return new RowIterator(table, from, to === null || after < to ? after : to, true);
  return new RowIterator(table, after >= from ? keyAfter(after) : from, to);
}

export interface RowReader {
  read(): Row | null;
}

/** Converts rows as they are read. It extends `Iterator` for `toArray`, `map` and the like. */
export class DecodingIterator<T> extends Iterator<T, undefined> {
  readonly #rows: RowReader;
  readonly #decode: (row: Row) => T;

  constructor(rows: RowReader, decode: (row: Row) => T) {
    super();
    this.#rows = rows;
    this.#decode = decode;
  }

  next(): IteratorResult<T, undefined> {
    const row = this.#rows.read();
    return row === null ? { done: true, value: undefined } : { done: false, value: this.#decode(row) };
  }
}
