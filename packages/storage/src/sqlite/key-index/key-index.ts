/**
 * The key index maps keys to the batches of a data file. It is a separate file, `<data file>-keys`, built once after
 * the data file is sealed. It can always be deleted and rebuilt, so it is never synced; each page has a checksum
 * instead.
 *
 * A 4 KB page holds 511 entries and their CRC-32C. The first page lists the runs, and the last pages list the omitted
 * partitions. A run is sorted. Each entry is a hash of partition and key (30 bits) and the batch's row, relative to the
 * run's first row (23 bits).
 */
import { closeSync, existsSync, openSync, readSync, renameSync, rmSync, writeSync } from "node:fs";
import { crc32c } from "@vitrine/protocol/crc32c";
import { invariant } from "@vitrine/core";
import { keyIndexPath, unfinishedKeyIndexPath } from "../files/file-names.ts";

const PAGE_BYTES = 4096;
const PAGE_ENTRIES = PAGE_BYTES / 8 - 1;
const CHECKED_BYTES = PAGE_ENTRIES * 8;
/** The magic number "VKEY" and the format version. */
const HEAD = [0x564b_4559, 1] as const;
/** The header continues with the run count, the number of omitted partitions and the first page of their list. */
const RUNS_AT = HEAD.length + 3;
const RUN_NUMBERS = 3;
const RUNS_MAX = Math.floor((PAGE_ENTRIES - RUNS_AT) / RUN_NUMBERS);
/** Maximum entries per run, which take 8 MB while it is built. */
const RUN_ENTRIES_MAX = 2 ** 20;
const ROWS = 2 ** 23;
const HASHES = 2 ** 30;
/** The hash for a batch that cannot be decoded. It matches every key. */
const ANY_KEY = HASHES - 1;
const WRITE_PAGES = 64;

interface Run {
  readonly firstRow: number;
  readonly entries: number;
  readonly firstPage: number;
}

/** A page of the index is corrupt, so the index cannot be used. */
export class DamagedKeyIndex extends Error {}

export class KeyIndexWriter {
  readonly #dataPath: string;
  #fd: number | null;
  readonly #bytesMax: number;
  readonly #omitted: ReadonlySet<number>;
  readonly #entries = new Float64Array(RUN_ENTRIES_MAX);
  #count = 0;
  #firstRow = 0;
  readonly #runs: Run[] = [];
  #pages = 1;

  /** An index that exceeds `bytesMax` is marked as unusable. Partitions in `omitted` are not indexed. */
  constructor(dataPath: string, bytesMax: number, omitted: readonly number[]) {
    this.#dataPath = dataPath;
    this.#bytesMax = bytesMax;
    this.#omitted = new Set(omitted);
    this.#fd = openSync(unfinishedKeyIndexPath(dataPath), "w", 0o600);
  }

  /**
   * Starts a batch; rows must ascend. Returns false if its keys must not be added, because its partition is omitted or
   * it has too many records. In the latter case it matches every key.
   */
  begin(row: number, partitionId: number, recordCount: number): boolean {
    if (this.#omitted.has(partitionId)) return false;
    const isLarge = recordCount >= RUN_ENTRIES_MAX;
    if (this.#count + (isLarge ? 1 : recordCount + 1) > RUN_ENTRIES_MAX || row - this.#firstRow >= ROWS) this.#endRun();
    if (this.#count === 0) this.#firstRow = row;
    if (isLarge) this.addAny(row);
    return !isLarge;
  }

  add(row: number, partitionId: number, hash: number): void {
    this.#entries[this.#count++] = entryHashOf(partitionId, hash) * ROWS + row - this.#firstRow;
  }

  /** Marks a batch as matching every key. */
  addAny(row: number): void {
    this.#entries[this.#count++] = ANY_KEY * ROWS + row - this.#firstRow;
  }

  /** Writes the header and makes the index visible to lookups. */
  finish(): void {
    this.#endRun();
    const isWorthIt = this.#runs.length <= RUNS_MAX && this.#pages * PAGE_BYTES <= this.#bytesMax;
    const runs = isWorthIt ? this.#runs : [];
    const head = [...HEAD, isWorthIt ? runs.length : -1, this.#omitted.size, this.#pages];
    this.#write(Float64Array.from(this.#omitted), this.#pages);
    for (const { firstRow, entries, firstPage } of runs) head.push(firstRow, entries, firstPage);
    this.#write(Float64Array.from(head), 0);
    this.#close();
    renameSync(unfinishedKeyIndexPath(this.#dataPath), keyIndexPath(this.#dataPath));
    // The data file may have been deleted in the meantime.
    if (!existsSync(this.#dataPath)) rmSync(keyIndexPath(this.#dataPath), { force: true });
  }

  abandon(): void {
    this.#close();
    rmSync(unfinishedKeyIndexPath(this.#dataPath), { force: true });
  }

  #close(): void {
    if (this.#fd !== null) closeSync(this.#fd);
    this.#fd = null;
  }

  #endRun(): void {
    if (this.#count === 0) return;
    const sorted = this.#entries.subarray(0, this.#count).sort();
    let entries = 0;
    // Deduplicate keys that occur several times in one batch.
    for (const entry of sorted) if (entries === 0 || sorted[entries - 1] !== entry) sorted[entries++] = entry;
    this.#count = 0;
    const firstPage = this.#pages;
    this.#pages += Math.ceil(entries / PAGE_ENTRIES);
    this.#runs.push({ firstRow: this.#firstRow, entries, firstPage });
    // Stop writing once the index is too large to be used.
    if (this.#pages * PAGE_BYTES <= this.#bytesMax) this.#write(sorted.subarray(0, entries), firstPage);
  }

  #write(numbers: Float64Array, firstPage: number): void {
    invariant(this.#fd !== null, "a finished index cannot be written to");
    const pages = Math.ceil(numbers.length / PAGE_ENTRIES);
    for (let page = 0; page < pages; page += WRITE_PAGES) {
      const count = Math.min(WRITE_PAGES, pages - page);
      const bytes = Buffer.alloc(count * PAGE_BYTES);
      const out = new Float64Array(bytes.buffer, bytes.byteOffset, bytes.length / 8);
      for (let at = 0; at < count; at++) {
        const from = (page + at) * PAGE_ENTRIES;
        const start = at * (PAGE_ENTRIES + 1);
        out.set(numbers.subarray(from, from + PAGE_ENTRIES), start);
        out[start + PAGE_ENTRIES] = crc32c(bytes.subarray(at * PAGE_BYTES, at * PAGE_BYTES + CHECKED_BYTES));
      }
      writeSync(this.#fd, bytes, 0, bytes.length, (firstPage + page) * PAGE_BYTES);
    }
  }
}

export class KeyIndex {
  readonly #fd: number;
  readonly #runs: readonly Run[];
  readonly #omitted: ReadonlySet<number>;

  private constructor(fd: number, runs: readonly Run[], omitted: ReadonlySet<number>) {
    this.#fd = fd;
    this.#runs = runs;
    this.#omitted = omitted;
  }

  /** Returns null if the index is missing or marked as unusable. Throws DamagedKeyIndex. */
  static open(dataPath: string): KeyIndex | null {
    let fd: number;
    try {
      fd = openSync(keyIndexPath(dataPath), "r");
    } catch {
      return null;
    }
    try {
      const head = readPage(fd, 0);
      if (HEAD.some((number, at) => head[at] !== number)) throw new DamagedKeyIndex();
      const [count, omitted, omittedPage] = head.subarray(HEAD.length, RUNS_AT) as unknown as [number, number, number];
      if (count >= 0) {
        const runs = Array.from({ length: count }, (_, run): Run => {
          const at = RUNS_AT + run * RUN_NUMBERS;
          return { firstRow: head[at]!, entries: head[at + 1]!, firstPage: head[at + 2]! };
        });
        return new KeyIndex(fd, runs, new Set(readNumbers(fd, omittedPage, omitted)));
      }
    } catch (error) {
      closeSync(fd);
      throw error;
    }
    closeSync(fd);
    return null;
  }

  /** The row ids of the batches that may contain the key; null if the partition is not indexed. */
  rowsOf(partitionId: number, hash: number): number[] | null {
    if (this.#omitted.has(partitionId)) return null;
    const entryHash = entryHashOf(partitionId, hash);
    return this.#runs.flatMap((run) => [...new Set([...this.#rowsAt(run, entryHash), ...this.#rowsAt(run, ANY_KEY)])]);
  }

  close(): void {
    closeSync(this.#fd);
  }

  #rowsAt({ firstRow, entries, firstPage }: Run, entryHash: number): number[] {
    const first = entryHash * ROWS;
    const pages = Math.ceil(entries / PAGE_ENTRIES);
    const lengthOf = (page: number) => Math.min(PAGE_ENTRIES, entries - page * PAGE_ENTRIES);
    // Hashes are uniformly distributed, so interpolation usually finds the right page or its neighbour.
    const guess = Math.floor(((entryHash / HASHES) * entries) / PAGE_ENTRIES);
    let low = 0;
    let high = pages - 1;
    for (let page = guess; low < high; page = (low + high) >> 1) {
      const numbers = readPage(this.#fd, firstPage + page);
      if (numbers[lengthOf(page) - 1]! < first) low = page + 1;
      else {
        high = page;
        if (numbers[0]! < first) low = page;
      }
    }
    const rows: number[] = [];
    for (let page = low; page < pages; page++) {
      const numbers = readPage(this.#fd, firstPage + page);
      for (let at = 0; at < lengthOf(page); at++) {
        const entry = numbers[at]!;
        if (entry >= first + ROWS) return rows;
        if (entry >= first) rows.push(firstRow + entry - first);
      }
    }
    return rows;
  }
}

function readPage(fd: number, page: number): Float64Array {
  const bytes = Buffer.alloc(PAGE_BYTES);
  const numbers = new Float64Array(bytes.buffer, bytes.byteOffset, PAGE_BYTES / 8);
  const length = readSync(fd, bytes, 0, PAGE_BYTES, page * PAGE_BYTES);
  if (length !== PAGE_BYTES || crc32c(bytes.subarray(0, CHECKED_BYTES)) !== numbers[PAGE_ENTRIES])
    throw new DamagedKeyIndex();
  return numbers;
}

function readNumbers(fd: number, firstPage: number, count: number): number[] {
  const numbers: number[] = [];
  for (let page = firstPage; numbers.length < count; page++)
    numbers.push(...readPage(fd, page).subarray(0, PAGE_ENTRIES));
  return numbers.slice(0, count);
}

/** Hashes the partition and key to 30 bits. Murmur3's finalizer spreads the correlated key hashes of one partition. */
function entryHashOf(partitionId: number, hash: number): number {
  let mixed = hash ^ Math.imul(partitionId, 0x9e37_79b1);
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85eb_ca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2_ae35);
  const entryHash = (mixed ^ (mixed >>> 16)) >>> 2;
  return entryHash === ANY_KEY ? 0 : entryHash;
}
