/**
 * One database file, which only the storage thread opens for writing: pragmas, schema, prepared statements and
 * transactions.
 */
import { rmSync } from "node:fs";
import Database from "better-sqlite3";
import { CommitSync } from "../writing/commit-sync.ts";
import { CorruptData, isBusy } from "../disk/disk-errors.ts";
import { FORMAT_VERSION, rollbackJournalPath } from "./file-names.ts";
import { JournalChoice, type JournalKind } from "./journal-choice.ts";
import type { SettledOptions } from "../options.ts";
import {
  type AbortedRow,
  type MetaRow,
  prepareQueries,
  prepareStatements,
  type Queries,
  type Statements,
} from "./statements.ts";
import { completeFormat1, SCHEMA, upgradeFormat } from "./schema.ts";
import { TIMES_VERSION } from "../recovery/times-version.ts";
import { checksumOf } from "../damage/row-checksums.ts";
import { openReadOnly, requireContents } from "./open-existing.ts";

/** Older ones may lose commits when a WAL is reset (two connections checkpoint or write one file at once). */
const SQLITE_NEWER_THAN: readonly [number, number, number] = [3, 51, 2];
/** Pages of a new file. Small ones where batches are small: every commit writes whole pages. */
const PAGE_BYTES = 4096;
/**
 * Large ones where batches are, by their mean size, largest first: 16 KB batches cost a third less processor time with them, with a quarter of the system
 * calls (packages/log-sqlite/bench/append.ts), and batches of 1 MB a tenth less with the largest. 64 KB would cost an eighth more bytes, and save nothing.
 */
const LARGE_PAGES = [
  { batchBytes: 128 * 1024, pageBytes: 32_768 },
  { batchBytes: 8192, pageBytes: 16_384 },
] as const;
/** So much is looked at before a file is judged. */
const JUDGED_BYTES = 4 * 1024 * 1024;
const CACHE_KIB = 4096;
/** With a rollback journal pages that have no room in the cache are written before their time, and nobody reads from then on: a whole transaction fits. */
const ROLLBACK_CACHE_KIB = 8192;
/** So long a commit waits for whoever reads a file with a rollback journal, outside of this process too. */
const ROLLBACK_BUSY_MS = 100;
/** A WAL is checkpointed after a commit when it has grown to so many times `checkpointPages`: until then it is left to the checkpoint thread. */
const INLINE_CHECKPOINT_FACTOR = 10;
const JOURNAL_SIZE_LIMIT = 32 * 1024 * 1024;
/** Takes a few milliseconds. */
const SUMMED_ROWS = 10_000;

export type FileOptions = Pick<SettledOptions, "durability" | "ephemeral" | "checkpointPages" | "pagesMax">;

/** Says in one sentence why this SQLite must not be used, or null. */
export function whySqliteRefused(version: string): string | null {
  const parts = version.split(".").map(Number);
  for (const [i, refused] of SQLITE_NEWER_THAN.entries()) {
    const part = parts[i] ?? 0;
    if (part > refused) return null;
    if (part < refused) break;
  }
  return (
    `SQLite ${version} may lose acknowledged records (a write-ahead log bug in versions up to 3.51.2); ` +
    "install better-sqlite3 12.9 or newer."
  );
}

export class ShardFile {
  readonly db: Database.Database;
  readonly path: string;
  readonly fileNo: number;
  readonly shard: string;
  readonly createdMs: number;
  readonly queries: Queries;
  readonly #sync: CommitSync;
  readonly #options: FileOptions;
  readonly #choice: JournalChoice;
  #journal: JournalKind;
  /** Commits in this file, as its meta row says. */
  commits: number;
  nextPartitionId: number;
  /** This file contains its part of all staged entries up to this one. */
  stagedSequence: number;
  readonly #pageBytes: number;
  /** Batches that came since it was opened, and their bytes. */
  #batches = 0;
  #batchBytes = 0;
  #committedBatchBytes = 0;

  get hasBatches(): boolean {
    return this.db.prepare("SELECT 1 FROM batches LIMIT 1").get() !== undefined;
  }

  private constructor(db: Database.Database, path: string, options: FileOptions, journal: JournalKind) {
    this.db = db;
    this.path = path;
    this.#sync = new CommitSync(path);
    this.#options = options;
    this.#journal = journal;
    this.#choice = new JournalChoice(journal);
    const meta = db.prepare<[], MetaRow>("SELECT * FROM meta").get();
    if (!meta) throw new CorruptData(`${path} has no meta row`);
    this.fileNo = meta.file_no;
    this.shard = meta.shard;
    this.createdMs = meta.created_ms;
    this.commits = meta.commits;
    this.nextPartitionId = meta.next_partition_id;
    this.stagedSequence = meta.staged_sequence ?? 0;
    this.queries = prepareQueries(db);
    const pageBytes = db.pragma("page_size", { simple: true });
    this.#pageBytes = typeof pageBytes === "number" ? pageBytes : PAGE_BYTES;
  }

  get statements(): Statements {
    return (this.#statements ??= prepareStatements(this.db));
  }

  /** A log's aborted transactions with markers in [from, upTo), not verified. */
  abortedIn(id: number, from: number, upTo: number): AbortedRow[] {
    return this.queries.selectAborted.all(id, from, upTo);
  }

  /** Tells of a batch that was put in. */
  noteBatch(sizeBytes: number): void {
    this.#batches++;
    this.#batchBytes += sizeBytes;
  }

  /** Which pages the next file of this shard should have: as this one's batches say, or those that it has itself where too few came. */
  get wantedPageBytes(): number {
    if (this.#batchBytes < JUDGED_BYTES) return this.#pageBytes;
    const meanBytes = this.#batchBytes / this.#batches;
    return LARGE_PAGES.find(({ batchBytes }) => meanBytes >= batchBytes)?.pageBytes ?? PAGE_BYTES;
  }

  /** Whether it is worth a file of its own to have larger pages now. Never the other way round, so that files do not become many. */
  get hasOutgrownPages(): boolean {
    return this.#pageBytes === PAGE_BYTES && this.wantedPageBytes > PAGE_BYTES;
  }

  /** Which journal it has now. */
  get journal(): JournalKind {
    return this.#journal;
  }

  /** Which one its latest commits ask for, and so the next file of this shard has. */
  get wantedJournal(): JournalKind {
    return this.#choice.wanted;
  }

  /** Has the next file begin with a write-ahead log, which lets others read for as long as they like. */
  preferWal(): void {
    this.#choice.preferWal();
  }

  /**
   * Goes over to a write-ahead log. Where somebody reads just now it comes to nothing, and is to be tried again. There is no way back but the next file:
   * whoever has this one open would have to close it.
   */
  beginWal(): void {
    if (this.#journal === "wal") return;
    try {
      setJournal(this.db, this.#options, "wal");
    } catch (error) {
      if (isBusy(error)) return;
      throw error;
    }
    this.#journal = "wal";
    rmSync(rollbackJournalPath(this.path), { force: true });
  }

  /** Opens a file that exists. Throws what SQLite throws, or an Error when the file was never finished. */
  static open(path: string, options: FileOptions): ShardFile {
    const file = ShardFile.openSealed(path, options);
    try {
      setJournal(file.db, options, file.#journal);
      file.preferWal();
      file.beginWal();
      upgradeFormat(file.db);
      return file;
    } catch (error) {
      file.close();
      throw error;
    }
  }

  /** The same for one that is not written any more: it stays as it is. */
  static openSealed(path: string, options: FileOptions): ShardFile {
    requireContents(path);
    return connect(path, options, {}, (db) => {
      completeFormat1(db);
      const isWal = db.pragma("journal_mode", { simple: true }) === "wal";
      return new ShardFile(db, path, options, isWal ? "wal" : "rollback");
    });
  }

  /** Opens the readable part of a sealed file that `openSealed` rejects. */
  static openDamaged(path: string, options: FileOptions): ShardFile {
    const db = openReadOnly(path);
    try {
      return new ShardFile(db, path, options, "rollback");
    } catch (error) {
      db.close();
      throw error;
    }
  }

  /** Makes a file; `fill` adds its first rows in the transaction that makes it. It is wholly in the database file, not only in its WAL, when this returns. */
  static create(
    path: string,
    options: FileOptions,
    identity: FileIdentity,
    fill?: (db: Database.Database) => void,
  ): ShardFile {
    const { fileNo, shard, createdMs, nextPartitionId } = identity;
    const { commits = 1, stagedSequence = 0, pageBytes = PAGE_BYTES, journal = "wal" } = identity;
    return connect(path, options, { pageBytes, journal }, (db) => {
      db.exec("BEGIN IMMEDIATE");
      db.exec(SCHEMA);
      const values = [fileNo, shard, createdMs, commits, nextPartitionId, stagedSequence];
      db.prepare("INSERT INTO meta VALUES (1, ?, ?, ?, ?, ?, ?, ?, ?)").run(
        FORMAT_VERSION,
        ...values,
        checksumOf(values),
      );
      fill?.(db);
      db.pragma(`user_version=${TIMES_VERSION}`);
      db.exec("COMMIT");
      db.pragma("wal_checkpoint(TRUNCATE)");
      return new ShardFile(db, path, options, journal);
    });
  }

  begin(): void {
    this.#begin.run();
  }

  /** Commits a change to the index of a sealed file, which may have any format. */
  commitSealed(): void {
    this.#commit.run();
    if (this.#options.durability === "fsync") this.sync();
  }

  /** Commits, counts the commit, and returns the bytes of its batches when it is as durable as configured. */
  commit(nextPartitionId = 0, stagedSequence = 0): number {
    const counts = [
      this.commits + 1,
      Math.max(this.nextPartitionId, nextPartitionId),
      Math.max(this.stagedSequence, stagedSequence),
    ] as const;
    this.statements.countCommit.run(...counts, checksumOf([this.fileNo, this.shard, this.createdMs, ...counts]));
    this.#commit.run();
    if (this.#options.durability === "fsync") this.sync();
    [this.commits, this.nextPartitionId, this.stagedSequence] = counts;
    const bytes = this.#batchBytes - this.#committedBatchBytes;
    this.#committedBatchBytes = this.#batchBytes;
    this.#choice.note(bytes);
    return bytes;
  }

  /** Puts on disk what was committed and left to the page cache: nothing, where SQLite syncs each commit itself. */
  sync(): void {
    if (this.#journal === "wal") this.#sync.sync();
  }

  /** SQLite may have rolled back by itself (full disk). */
  rollback(): void {
    if (this.db.inTransaction) this.db.exec("ROLLBACK");
  }

  /** Asked after every commit, so it is prepared once. */
  get sizeBytes(): number {
    this.#pageCount ??= this.db.prepare<[], number>("PRAGMA page_count").pluck();
    return (this.#pageCount.get() ?? 0) * this.#pageBytes;
  }

  /** Adds up the next batches, needed or not, by their index. `next`: null when there are no more. */
  sumFrom({ partitionId, baseOffset }: BatchPlace): { readonly sizeBytes: number; readonly next: BatchPlace | null } {
    const next = this.db
      .prepare<[number, number, number], BatchPlace>(
        `SELECT partition_id AS partitionId, base_offset AS baseOffset FROM batches
         WHERE (partition_id, base_offset) >= (?, ?) ORDER BY partition_id, base_offset LIMIT 1 OFFSET ?`,
      )
      .get(partitionId, baseOffset, SUMMED_ROWS);
    const until = next ?? { partitionId: Number.MAX_SAFE_INTEGER, baseOffset: 0 };
    const sizeBytes = this.db
      .prepare<[number, number, number, number], number>(
        "SELECT coalesce(sum(size_bytes), 0) FROM batches WHERE (partition_id, base_offset) >= (?, ?) AND (partition_id, base_offset) < (?, ?)",
      )
      .pluck()
      .get(partitionId, baseOffset, until.partitionId, until.baseOffset);
    return { sizeBytes: sizeBytes ?? 0, next: next ?? null };
  }

  /** Moves the WAL into the file, where there is one. True when all of it was: a reader may be in the way. */
  checkpoint(mode: "PASSIVE" | "TRUNCATE"): boolean {
    const rows = this.db
      .prepare<[], { busy: number; log: number; checkpointed: number }>(`PRAGMA wal_checkpoint(${mode})`)
      .all();
    return rows.every(({ busy, log, checkpointed }) => busy === 0 && log === checkpointed);
  }

  limitPages(pages: number): void {
    this.db.pragma(`max_page_count=${pages}`);
  }

  close(): void {
    this.#sync.close();
    this.db.close();
  }

  get #begin() {
    return (this.#beginStatement ??= this.db.prepare("BEGIN IMMEDIATE"));
  }

  get #commit() {
    return (this.#commitStatement ??= this.db.prepare("COMMIT"));
  }

  #pageCount: Database.Statement<[], number> | null = null;
  /** Prepared on first use, because a sealed file of an earlier format lacks columns. */
  #statements: Statements | null = null;
  #beginStatement: Database.Statement | null = null;
  #commitStatement: Database.Statement | null = null;
}

/** Where a batch stands in the index of its file. */
export interface BatchPlace {
  readonly partitionId: number;
  readonly baseOffset: number;
}

/** What a new file is told of itself. */
interface FileIdentity {
  readonly fileNo: number;
  readonly shard: string;
  readonly createdMs: number;
  readonly nextPartitionId: number;
  readonly commits?: number;
  readonly stagedSequence?: number;
  readonly pageBytes?: number;
  readonly journal?: JournalKind;
}

/** `made`: of a file that is made. A connection that comes to nothing is closed: it would keep the room of a file that is removed, when there is least of it. */
function connect(
  path: string,
  options: FileOptions,
  made: { readonly pageBytes?: number; readonly journal?: JournalKind },
  use: (db: Database.Database) => ShardFile,
): ShardFile {
  const db = new Database(path, { timeout: 0, fileMustExist: made.journal === undefined });
  try {
    if (made.pageBytes !== undefined) db.pragma(`page_size=${made.pageBytes}`);
    if (made.journal !== undefined) setJournal(db, options, made.journal);
    setUp(db, options);
    return use(db);
  } catch (error) {
    db.close();
    throw error;
  }
}

/** PERSIST: the journal is written over, not made and removed again for each commit. */
function setJournal(db: Database.Database, { ephemeral }: FileOptions, journal: JournalKind): void {
  const isWal = journal === "wal";
  // Before the first write of all, which the change to WAL is.
  if (ephemeral) db.pragma("synchronous=OFF");
  db.pragma(`journal_mode=${isWal ? "WAL" : "PERSIST"}`);
  // Of a WAL, FULL would sync each commit with fsync; `commit` does it with less (CommitSync). Checkpoints sync in NORMAL as well.
  if (!ephemeral) db.pragma(`synchronous=${isWal ? "NORMAL" : "FULL"}`);
  db.pragma(`busy_timeout=${isWal ? 0 : ROLLBACK_BUSY_MS}`);
  db.pragma(`cache_size=-${isWal ? CACHE_KIB : ROLLBACK_CACHE_KIB}`);
}

function setUp(db: Database.Database, options: FileOptions): void {
  db.pragma("temp_store=MEMORY");
  db.pragma("trusted_schema=OFF");
  db.pragma("cell_size_check=ON");
  db.pragma("mmap_size=0");
  const pages = db.pragma("page_size", { simple: true });
  const checkpointBytes = options.checkpointPages * INLINE_CHECKPOINT_FACTOR * PAGE_BYTES;
  db.pragma(`wal_autocheckpoint=${Math.ceil(checkpointBytes / (typeof pages === "number" ? pages : PAGE_BYTES))}`);
  db.pragma(`journal_size_limit=${JOURNAL_SIZE_LIMIT}`);
  if (process.platform === "darwin" && options.durability === "fsync") {
    db.pragma("fullfsync=1");
    db.pragma("checkpoint_fullfsync=1");
  }
  if (options.pagesMax > 0) db.pragma(`max_page_count=${options.pagesMax}`);
}
