/** Reads one file while other processes append to it, rename it or overwrite it. */
import { type FileHandle, open } from "node:fs/promises";
import type { Position } from "@vitrine/connect/plugin";
import type { CsvTable } from "@vitrine/formats/csv";
import type { FileError } from "@vitrine/formats/files";
import { CR, LF } from "@vitrine/formats/lines";
import type { FilePosition } from "./file-position.ts";
import { type Checksums, extended, matchesHead, matchesTail, NO_CHECKSUMS, readAt } from "./fingerprint.ts";
import { millisOf } from "./found-files.ts";
import type { FileRecord, FileSplitter } from "./file-splitter.ts";

const CHUNK_BYTES = 256 * 1024;
/** Beyond the header row and its next row, the start of a file is read only up to this size. */
const LEADING_BYTES_MAX = 4 * 1024 * 1024;
/** A file that changes all the time is reread at this average rate at most; its tail is verified on every change. */
const VERIFIED_BYTES_PER_MS = 10_000;
const ALWAYS_VERIFIED_BYTES = 1024 * 1024;

export interface HeaderSearch {
  /** The number of leading records that `find` and the file's table need. */
  readonly recordsMax: number;
  /** Picks the header row, once a row follows it. */
  readonly find: (records: readonly FileRecord[]) => FileRecord | null;
}

export interface FollowOptions {
  /** `header` is null while it is being searched for, and if there is none. */
  readonly splitter: (position: number, header: FileRecord | null) => FileSplitter;
  /** Neither the header row nor the rows above it are data. Null if all records are data. */
  readonly header: HeaderSearch | null;
  readonly recordBytesMax: number;
  readonly onOverwritten?: (path: string) => void;
}

export class FollowedFile {
  path: string;
  /** Records of the current content were skipped. */
  hasErrors = false;
  /** Records of the current content were written before this task started. */
  isResumed = false;
  /** No writer is expected to continue it, so a last line without a line break is complete. */
  isFinished = false;
  /** The CSV columns of the current content, or why they are unclear. Null until a row needs them. */
  table: CsvTable | FileError | null = null;
  /** As in the offset from which this task resumed. */
  types: string | null = null;
  readonly #options: FollowOptions;
  readonly #inode: bigint;
  #handle: FileHandle | null;
  #splitter: FileSplitter;
  /** Position after the last byte that was read. */
  #readTo = 0;
  /** Records not yet returned, from one chunk at most. */
  #ready: FileRecord[] = [];
  #header: FileRecord | null = null;
  #storedHeaderEnd: number | null = null;
  /** The records that were searched for the header row. */
  #leading: FileRecord[] = [];
  #headless: FileRecord | null = null;
  #checksums: Checksums = NO_CHECKSUMS;
  /** The ctime at which the checksums last matched; null if they must be verified. */
  #verifiedChangeMs: number | null = null;
  /** From after the latest read, so that a copy that lacks some of its bytes is not newer. */
  #status = { modifiedMs: 0, sizeBytes: 0 };
  #nextVerificationMs = 0;
  #mustRead = true;
  #isDeleted = false;
  /** The last record ended with a CR or with nothing, so the next bytes may belong to it. */
  #openEnding: { readonly isAfterCr: boolean; readonly openStart: number | null } | null = null;

  private constructor(path: string, handle: FileHandle, inode: bigint, options: FollowOptions) {
    this.path = path;
    this.#handle = handle;
    this.#inode = inode;
    this.#options = options;
    this.#splitter = options.splitter(0, null);
  }

  /** Resumes at `from`, or starts at the beginning if the content has been replaced since. */
  static async follow(path: string, from: FilePosition | null, options: FollowOptions): Promise<FollowedFile> {
    const handle = await open(path, "r");
    try {
      const file = new FollowedFile(path, handle, (await handle.stat({ bigint: true })).ino, options);
      if (from !== null) await file.#resume(handle, from);
      return file;
    } catch (error) {
      await handle.close();
      throw error;
    }
  }

  get isOpen(): boolean {
    return this.#handle !== null;
  }

  /** Whether `read` has something to do. */
  get hasMore(): boolean {
    return this.#ready.length > 0 || this.#mustRead;
  }

  /** Whether `takeLast` may have something to return. */
  get hasOpenRecord(): boolean {
    return this.#splitter.isHolding;
  }

  /** Null until a row follows the header row. */
  get header(): FileRecord | null {
    return this.#header;
  }

  /** The first record of a file in which no header row with data below it was found. */
  get headless(): FileRecord | null {
    return this.#headless;
  }

  takeLeading(): FileRecord[] {
    return this.#leading.splice(0).filter(({ isOpen }) => isOpen !== true || this.isFinished);
  }

  /** Whether the file, with this ctime, is known to have been read to its end. */
  isReadAt(changedMs: number): boolean {
    return !this.hasMore && changedMs === this.#verifiedChangeMs;
  }

  /** Takes the result of a directory scan. */
  updateStatus(sizeBytes: number, changedMs: number): void {
    this.#isDeleted = false;
    const isWaitingForHeader = this.#options.header !== null && this.#header === null;
    if (changedMs !== this.#verifiedChangeMs || (sizeBytes !== this.#readTo && !isWaitingForHeader))
      this.#mustRead = true;
  }

  /** Data that was appended before the deletion is still read. */
  markDeleted(): void {
    if (!this.#isDeleted) this.#mustRead = true;
    this.#isDeleted = true;
  }

  /** The next records, `max` at most; none once every complete record has been returned, or after an overwrite. */
  async read(max: number): Promise<FileRecord[]> {
    const handle = (this.#handle ??= await this.#reopen());
    // Without a handle the file has been renamed, and the next scan finds it.
    if (handle === null) this.#mustRead = false;
    while (handle !== null && this.#mustRead && this.#ready.length === 0) if (!(await this.#readChunk(handle))) break;
    return this.#ready.splice(0, max);
  }

  /** The record that is held back at the end, once all others have been returned; otherwise null. */
  takeLast(): FileRecord | null {
    if (this.hasMore) return null;
    const last = this.#splitter.last();
    if (last === null) return null;
    const isAtEnd = last.end === this.#readTo;
    this.#seek(last.end);
    this.#mustRead = !isAtEnd;
    if (last.isOpen || last.endsWithCr)
      this.#openEnding = { isAfterCr: last.endsWithCr === true, openStart: last.start };
    return last;
  }

  /** Undoes `takeLast`. */
  putBack({ start }: FileRecord): void {
    this.#seek(start);
    this.#mustRead = true;
  }

  /** The offset to store once `record`, from the latest `read` or `takeLast`, is written. */
  positionAfter({ start, end, isOpen }: FileRecord, hasTypes: boolean): Position {
    const { table } = this;
    const isInferred = hasTypes && table !== null && "typeLetters" in table;
    const types = isInferred ? table.typeLetters : this.types;
    const { headBytes, headCrc32, tailEnd, tailCrc32 } = this.#checksums;
    return {
      filename: this.path,
      position: end,
      headBytes,
      headCrc32,
      tailEnd,
      tailCrc32,
      changedMs: this.#verifiedChangeMs,
      ...this.#status,
      headerEnd: this.#header?.end ?? null,
      openStart: isOpen === true ? start : null,
      hasErrors: this.hasErrors,
      ...(hasTypes && { types }),
    };
  }

  async close(): Promise<void> {
    const handle = this.#handle;
    this.#handle = null;
    await handle?.close();
  }

  async #resume(handle: FileHandle, from: FilePosition): Promise<void> {
    const { position, changedMs, headerEnd, openStart, hasErrors, types, ...checksums } = from;
    this.isResumed = position > 0;
    this.types = types;
    this.#checksums = checksums;
    this.#verifiedChangeMs = changedMs;
    this.#storedHeaderEnd = headerEnd;
    this.hasErrors = hasErrors;
    this.#seek(position);
    if (!(await this.#isIntact(handle, checksums))) return this.#restart();
    this.#checksums = await extended(handle, checksums, position, Buffer.alloc(0));
    const previous = position === 0 ? LF : (await readAt(handle, position - 1, 1))[0];
    if (previous !== LF) this.#openEnding = { isAfterCr: previous === CR, openStart };
  }

  /**
   * False if the file was overwritten. It verifies after reading, so that bytes of a newer version are never taken for
   * a continuation.
   */
  async #readChunk(handle: FileHandle): Promise<boolean> {
    const search = this.#header === null ? this.#options.header : null;
    const from = search === null ? this.#readTo : 0;
    const chunk = search === null ? await readAt(handle, from, CHUNK_BYTES) : await this.#readStart(handle, search);
    // The new checksums include the chunk, in case the file was overwritten right after it was read.
    const checksums = await extended(handle, this.#checksums, from + chunk.length, chunk);
    if (!(await this.#isIntact(handle, checksums))) {
      this.#restart();
      return false;
    }
    this.#checksums = checksums;
    if (search !== null) this.#findHeader(chunk, search);
    else if (chunk.length === 0) this.#mustRead = false;
    else this.#split(chunk);
    return true;
  }

  #split(chunk: Buffer): void {
    const ending = this.#openEnding;
    this.#openEnding = null;
    if (ending !== null && (chunk[0] === LF || (chunk[0] === CR && !ending.isAfterCr))) {
      this.#seek(this.#readTo + 1);
      if (chunk[0] === CR) this.#openEnding = { isAfterCr: true, openStart: null };
    } else if (ending !== null && !ending.isAfterCr && ending.openStart !== null) {
      // The writer continued a line that was taken as complete. Its rest alone would be a wrong record (IO10).
      this.#seek(ending.openStart);
    } else {
      this.#readTo += chunk.length;
      this.#ready = this.#splitter.push(chunk);
      if (this.#splitter.openBytes > this.#options.recordBytesMax)
        this.#tooLong(this.#readTo - this.#splitter.openBytes);
    }
  }

  async #isIntact(handle: FileHandle, checksums: Checksums): Promise<boolean> {
    const nowMs = Date.now();
    const { size, mtimeMs, ctimeNs } = await handle.stat({ bigint: true });
    this.#status = { modifiedMs: Number(mtimeMs), sizeBytes: Number(size) };
    const ctimeMs = millisOf(ctimeNs);
    if (size < this.#readTo) return false;
    if (ctimeMs === this.#verifiedChangeMs) return true;
    this.#verifiedChangeMs = null;
    if (!(await matchesTail(handle, this.#checksums)) || !(await matchesTail(handle, checksums))) return false;
    const { headBytes } = checksums;
    if (headBytes > ALWAYS_VERIFIED_BYTES && performance.now() < this.#nextVerificationMs) return true;
    if (!(await matchesHead(handle, checksums))) return false;
    this.#nextVerificationMs = performance.now() + headBytes / VERIFIED_BYTES_PER_MS;
    // A write within the same tick of the file system's clock would not change the ctime.
    const tickMs = ctimeMs % 1000 === 0 ? 2000 : 20;
    if (Math.abs(nowMs - ctimeMs) > tickMs) this.#verifiedChangeMs = ctimeMs;
    return true;
  }

  #restart(): void {
    if (this.#readTo > 0) this.#options.onOverwritten?.(this.path);
    this.#header = null;
    this.#storedHeaderEnd = null;
    this.#checksums = NO_CHECKSUMS;
    this.#verifiedChangeMs = null;
    this.hasErrors = false;
    this.isResumed = false;
    this.table = null;
    this.types = null;
    this.#seek(0);
  }

  #seek(position: number): void {
    this.#readTo = position;
    this.#ready = [];
    this.#splitter = this.#options.splitter(position, this.#header);
    this.#openEnding = null;
  }

  /** Null if the path no longer refers to this inode. */
  async #reopen(): Promise<FileHandle | null> {
    try {
      const handle = await open(this.path, "r");
      if ((await handle.stat({ bigint: true })).ino === this.#inode) return handle;
      await handle.close();
      return null;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return null;
      throw error;
    }
  }

  /** Enough of the start of the file to find its header row. */
  async #readStart(handle: FileHandle, { recordsMax, find }: HeaderSearch): Promise<Buffer> {
    const splitter = this.#options.splitter(0, null);
    const chunks: Buffer[] = [];
    let records: FileRecord[] = [];
    for (let at = 0; records.length < recordsMax;) {
      if (at >= LEADING_BYTES_MAX && find(records) !== null) break;
      const chunk = await readAt(handle, at, CHUNK_BYTES);
      if (chunk.length === 0) break;
      chunks.push(chunk);
      at += chunk.length;
      records = records.concat(splitter.push(chunk));
      if (splitter.openBytes <= this.#options.recordBytesMax) continue;
      if (records.length < 2) this.#tooLong(at - splitter.openBytes);
      break;
    }
    return Buffer.concat(chunks);
  }

  #findHeader(start: Buffer, { recordsMax, find }: HeaderSearch): void {
    const recordsAfter = (header: FileRecord | null) => {
      const splitter = this.#options.splitter(header?.end ?? 0, header);
      return [...splitter.push(start.subarray(header?.end)), splitter.last()].filter((record) => record !== null);
    };
    const records = recordsAfter(null);
    const stored = records.find(({ end }) => end === this.#storedHeaderEnd);
    const header = stored ?? find(records);
    // A view would keep the whole start of the file in memory.
    this.#header = header && { ...header, bytes: Uint8Array.from(header.bytes) };
    // Only the header row shows where quotes open a cell, so the rows below it are split again.
    const leading = header === null ? [] : [...records.slice(0, records.indexOf(header) + 1), ...recordsAfter(header)];
    this.#leading = leading.slice(0, recordsMax + 1);
    this.#headless = header === null ? (records[0] ?? null) : null;
    if (this.#header === null) this.#mustRead = false;
    else if (this.#readTo < this.#header.end) this.#seek(this.#header.end);
    else this.#splitter = this.#options.splitter(this.#readTo, this.#header);
  }

  #tooLong(position: number): never {
    throw new Error(
      `${this.path} has no line break in ${this.#options.recordBytesMax} bytes from byte ${position} on; if its records are that long, raise record.max.bytes`,
    );
  }
}
