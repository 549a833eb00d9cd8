/**
 * The read-only connections of one reading thread. A few files stay open, and every batch is verified before it is
 * returned.
 */
import { Offset } from "@vitrine/core";
import { type AbortedTransaction } from "@vitrine/storage/log";
import { type AbortedRow } from "../files/statements.ts";
import { openReadOnly, openSealedReadOnly } from "../files/open-existing.ts";
import { type FileExtent, ExtentReader } from "./extent-reader.ts";
import { type BatchRow, type IndexRow, prepareReads, type ReadFile } from "./read-statements.ts";
import { READ_OPEN_MAX } from "../files/open-file-limits.ts";

export class ReadFiles {
  readonly #files = new Map<string, ReadFile>();
  /** The files that `inTransaction` has used so far; null outside of it. */
  #locked: Set<ReadFile> | null = null;

  /** Locks each file once for a short read. Otherwise every statement takes the lock, with up to ten system calls. */
  inTransaction<Result>(read: () => Result): Result {
    const locked = (this.#locked = new Set<ReadFile>());
    try {
      return read();
    } finally {
      this.#locked = null;
      // COMMIT would fail after a statement that met a corrupt page.
      for (const { db, rollback } of locked) if (db.inTransaction) rollback.run();
    }
  }

  open(path: string, isSealed = false): ReadFile {
    const file = this.#connection(path, isSealed);
    if (this.#locked?.has(file) === false) {
      this.#locked.add(file);
      file.begin.run();
    }
    return file;
  }

  #connection(path: string, isSealed: boolean): ReadFile {
    const known = this.#files.get(path);
    if (known) {
      this.#files.delete(path);
      this.#files.set(path, known);
      return known;
    }
    for (const oldest of this.#files.keys()) {
      if (this.#files.size < READ_OPEN_MAX) break;
      this.forget(oldest);
    }
    const file = prepareFile(isSealed ? openSealedReadOnly(path) : openReadOnly(path));
    this.#files.set(path, file);
    return file;
  }

  forget(path: string): void {
    this.#files.get(path)?.db.close();
    this.#files.delete(path);
  }

  forgetAll(): void {
    for (const path of this.#files.keys()) this.forget(path);
  }

  reader(id: number, extent: FileExtent): ExtentReader {
    return new ExtentReader((path) => this.open(path, extent.isSealed), id, extent);
  }

  /** The batches with last offset in [from, upTo), in order. This and the following methods throw DamagedRange. */
  *batches(id: number, extents: readonly FileExtent[], from: number, upTo: number): Generator<[BatchRow, FileExtent]> {
    for (const extent of extents) for (const row of this.reader(id, extent).batches(from, upTo)) yield [row, extent];
  }

  /** The same without their bytes. */
  *entries(id: number, extents: readonly FileExtent[], from: number, upTo: number): Generator<IndexRow> {
    for (const extent of extents) yield* this.reader(id, extent).entries(from, upTo);
  }

  /** Aborted transactions with records in [from, upTo), in the order of their markers. */
  aborted(id: number, extents: readonly FileExtent[], from: number, upTo: number): AbortedTransaction[] {
    const found: AbortedTransaction[] = [];
    for (const extent of extents) {
      if (extent.abortedFrom >= upTo) continue;
      for (const row of this.reader(id, extent).aborted(from, Infinity)) {
        if (row.first_offset < upTo) found.push(abortedOf(row));
        if (row.last_stable_offset >= upTo) return found;
      }
    }
    return found;
  }

  /** Aborted transactions with markers in [from, upTo), in that order. */
  abortedByMarker(id: number, extents: readonly FileExtent[], from: number, upTo: number): AbortedTransaction[] {
    return extents.flatMap((extent) => Array.from(this.reader(id, extent).aborted(from, upTo), abortedOf));
  }
}

function abortedOf(row: AbortedRow): AbortedTransaction {
  return {
    producerId: row.producer_id,
    firstOffset: Offset(row.first_offset),
    lastOffset: Offset(row.last_offset),
    lastStableOffset: Offset(row.last_stable_offset),
  };
}

function prepareFile(db: ReadFile["db"]): ReadFile {
  try {
    return prepareReads(db);
  } catch (error) {
    db.close();
    throw error;
  }
}
