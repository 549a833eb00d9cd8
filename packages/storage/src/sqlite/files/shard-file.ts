/**
 * One database file, which only the storage thread opens for writing: pragmas, schema, prepared statements and
 * transactions.
 */
import { rmSync } from "node:fs";
import Database from "better-sqlite3";
import { CommitSync } from "../writing/commit-sync.ts";
import { CorruptData, isBusy } from "../disk/disk-errors.ts";
import { locking } from "../disk/foreign-locks.ts";
import { FORMAT_VERSION, rollbackJournalPath } from "./file-names.ts";
import { JournalChoice, type JournalKind } from "./journal-choice.ts";
import type { ResolvedOptions } from "../options.ts";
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

/** Versions up to this one may lose commits when a WAL is reset while another connection writes or checkpoints. */
const SQLITE_NEWER_THAN: readonly [number, number, number] = [3, 51, 2];
/** The default page size. Commits write whole pages, so small pages suit small batches. */
const PAGE_BYTES = 4096;
/**
 * Larger page sizes by mean batch size, in descending order. With them, 16 KB batches take a third less CPU and a
 * quarter of the system calls, and 1 MB batches take a tenth less CPU (packages/storage/bench/sqlite/append.ts). 64 KB
 * pages would write an eighth more bytes for no gain.
 */
const LARGE_PAGES = [
  { batchBytes: 128 * 1024, pageBytes: 32_768 },
  { batchBytes: 8192, pageBytes: 16_384 },
] as const;
/** The batch bytes to observe before choosing a page size. */
const SAMPLE_BYTES = 4 * 1024 * 1024;
const CACHE_KIB = 4096;
/** Holds an entire transaction. With a rollback journal, a cache spill would lock out readers before the commit. */
const ROLLBACK_CACHE_KIB = 8192;
/** How long a commit waits for readers of a rollback-journal file, including other processes. */
const ROLLBACK_BUSY_MS = 100;
/** A commit runs the checkpoint itself once the WAL reaches this multiple of `checkpointPages`. */
const INLINE_CHECKPOINT_FACTOR = 10;
const JOURNAL_SIZE_LIMIT = 32 * 1024 * 1024;
/** Rows per `sumFrom` call, which takes a few milliseconds. */
const SUMMED_ROWS = 10_000;

export type FileOptions = Pick<ResolvedOptions, "durability" | "ephemeral" | "checkpointPages" | "pagesMax">;

/** Returns an error message if this SQLite version is unsafe, or null. */
export function checkSqliteVersion(version: string): string | null {
  const parts = version.split(".").map(Number);
  for (const [i, lastUnsafe] of SQLITE_NEWER_THAN.entries()) {
    const part = parts[i] ?? 0;
    if (part > lastUnsafe) return null;
    if (part < lastUnsafe) break;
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
  /** The commit count in the file's meta row. */
  commits: number;
  nextPartitionId: number;
  /** This file contains its part of all staged entries up to this one. */
  stagedSequence: number;
  /** The size after its creation; 0 if an earlier process created it. */
  initialBytes = 0;
  readonly #pageBytes: number;
  /** The number and size of the batches inserted since the file was opened. */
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

  recordBatch(sizeBytes: number): void {
    this.#batches++;
    this.#batchBytes += sizeBytes;
  }

  /** The page size for the shard's next file, based on this file's batches. Unchanged if there were too few. */
  get wantedPageBytes(): number {
    if (this.#batchBytes < SAMPLE_BYTES) return this.#pageBytes;
    const meanBytes = this.#batchBytes / this.#batches;
    return LARGE_PAGES.find(({ batchBytes }) => meanBytes >= batchBytes)?.pageBytes ?? PAGE_BYTES;
  }

  /**
   * Whether to rotate now for larger pages. Smaller pages never trigger a rotation, which limits the number of files.
   */
  get hasOutgrownPages(): boolean {
    return this.#pageBytes === PAGE_BYTES && this.wantedPageBytes > PAGE_BYTES;
  }

  get journal(): JournalKind {
    return this.#journal;
  }

  /** The journal mode that suits the recent commits. The shard's next file uses it. */
  get wantedJournal(): JournalKind {
    return this.#choice.wanted;
  }

  /** Makes the next file use a write-ahead log, which allows long-running readers. */
  preferWal(): void {
    this.#choice.preferWal();
  }

  /**
   * Switches to a write-ahead log. Does nothing if a reader holds a lock, so the caller must retry. Switching back
   * needs a new file, because all other connections would have to close.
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

  /** Opens an existing file for writing. Throws on a SQLite error, a lock, or if its creation never finished. */
  static open(path: string, options: FileOptions): ShardFile {
    return locking(path, () => ShardFile.#open(path, options));
  }

  static #open(path: string, options: FileOptions): ShardFile {
    const file = ShardFile.openSealed(path, options);
    try {
      setJournal(file.db, options, file.#journal);
      file.preferWal();
      file.beginWal();
      upgradeFormat(file.db);
      file.db.exec("BEGIN IMMEDIATE; ROLLBACK");
      return file;
    } catch (error) {
      file.close();
      throw error;
    }
  }

  /** Opens a sealed file, preserving its journal mode and format version. */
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

  /**
   * Creates a file. `fill` inserts its first rows in the same transaction, which is checkpointed before this returns.
   */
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
      const file = new ShardFile(db, path, options, journal);
      file.initialBytes = file.sizeBytes;
      return file;
    });
  }

  begin(): void {
    locking(this.path, () => this.#begin.run());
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
    locking(this.path, () => this.#commit.run());
    if (this.#options.durability === "fsync") this.sync();
    [this.commits, this.nextPartitionId, this.stagedSequence] = counts;
    const bytes = this.#batchBytes - this.#committedBatchBytes;
    this.#committedBatchBytes = this.#batchBytes;
    this.#choice.record(bytes);
    return bytes;
  }

  /** Flushes committed transactions to disk. With a rollback journal, SQLite has already done so. */
  sync(): void {
    if (this.#journal === "wal") this.#sync.sync();
  }

  /** SQLite may already have rolled back, as it does on a full disk. */
  rollback(): void {
    if (this.db.inTransaction) this.db.exec("ROLLBACK");
  }

  get sizeBytes(): number {
    this.#pageCount ??= this.db.prepare<[], number>("PRAGMA page_count").pluck();
    return (this.#pageCount.get() ?? 0) * this.#pageBytes;
  }

  /** Sums the sizes of the next live and dead batches, using only the index. `next` is null at the end. */
  sumFrom({ partitionId, baseOffset }: BatchKey): { readonly sizeBytes: number; readonly next: BatchKey | null } {
    const next = this.db
      .prepare<[number, number, number], BatchKey>(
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

  /** Checkpoints the WAL, if any. Returns false if a reader prevented a complete checkpoint. */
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

/** A batch's key in the file's index. */
export interface BatchKey {
  readonly partitionId: number;
  readonly baseOffset: number;
}

/** The initial metadata and settings of a new file. */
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

/**
 * `creation` has the settings for a new file. The connection is closed on failure, because it would otherwise pin a
 * deleted file's space while the disk is full.
 */
function connect(
  path: string,
  options: FileOptions,
  creation: { readonly pageBytes?: number; readonly journal?: JournalKind },
  use: (db: Database.Database) => ShardFile,
): ShardFile {
  const db = new Database(path, { timeout: 0, fileMustExist: creation.journal === undefined });
  try {
    if (creation.pageBytes !== undefined) db.pragma(`page_size=${creation.pageBytes}`);
    if (creation.journal !== undefined) setJournal(db, options, creation.journal);
    setUp(db, options);
    return use(db);
  } catch (error) {
    db.close();
    throw error;
  }
}

/** PERSIST overwrites the rollback journal, instead of creating and deleting it for each commit. */
function setJournal(db: Database.Database, { ephemeral }: FileOptions, journal: JournalKind): void {
  const isWal = journal === "wal";
  // Set first, because switching to WAL is already a write.
  if (ephemeral) db.pragma("synchronous=OFF");
  db.pragma(`journal_mode=${isWal ? "WAL" : "PERSIST"}`);
  // With a WAL, FULL would fsync each commit; CommitSync uses the cheaper fdatasync. NORMAL still syncs checkpoints.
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
