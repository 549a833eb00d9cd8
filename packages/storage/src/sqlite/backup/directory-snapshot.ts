/**
 * The state of a log directory at one instant, held by another process while the node keeps running (L85). A file that
 * can still change is held by a SQLite read transaction. A sealed file is held by a file descriptor, which keeps it
 * readable after the node unlinks it. The operating system releases both if the process is killed.
 */
import { closeSync, existsSync, fstatSync, openSync, read, readdirSync, readFileSync, statSync } from "node:fs";
import { open, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import Database from "better-sqlite3";
import { isBusy, isDamage, sqliteCode } from "../disk/disk-errors.ts";
import {
  CLEAN_SHUTDOWN_FILE,
  DIRECTORY_FILE,
  INCARNATIONS_FILE,
  LOSSES_FILE,
  MARKER_FILE,
  METADATA_FILE,
  parseDataFileName,
  STAGING_FILE,
} from "../files/file-names.ts";
import { lastStagedSequence } from "../staging/staging-file.ts";

const CHUNK_BYTES = 1024 * 1024;
const BUSY_MS = 100;
const FILE_MODE = 0o600;
const readAt = promisify(read);

/** One file of a snapshot. */
export interface HeldFile {
  readonly name: string;
  readonly sizeBytes: number;
  /** The node cannot reuse this file's write-ahead log while it is held, so such files are copied first. */
  readonly isLive: boolean;
  /** Writes and syncs a copy. `onBytes` receives the number of bytes copied so far and may throw to cancel. */
  copyTo(path: string, onBytes: (copied: number) => void): Promise<void>;
  release(): void;
}

export class DirectorySnapshot {
  readonly dir: string;
  /** Files that SQLite cannot open. They are copied byte for byte, and the copy recovers as the original would. */
  readonly unreadable = new Set<string>();
  readonly #sealed = new Map<string, HeldFile>();
  #others: HeldFile[] = [];
  /** The commit count of each live file when it was captured; null for a file that was never finished. */
  readonly #commits = new Map<string, number | null>();
  #stagedSequence: number | null = null;
  #names: readonly string[] = [];

  constructor(dir: string) {
    this.dir = dir;
  }

  get files(): readonly HeldFile[] {
    return [...this.#others, ...this.#sealed.values()];
  }

  /** Opens the sealed files ahead of `capture`, whose duration then does not depend on the amount of data. */
  holdSealed(): void {
    this.#hold((name) => withDatabase(join(this.dir, name), commitsOf) !== null);
  }

  /**
   * Captures the directory, replacing an earlier capture. The result is consistent only if `isCurrent` is true
   * afterwards. The durable marker is part of the snapshot, so that the copy detects missing files and lost commits.
   */
  capture({ isRunning }: { readonly isRunning: boolean }): void {
    this.#releaseOthers();
    this.#hold((name) => {
      const held = holdDatabase(this.dir, name);
      this.#commits.set(name, held?.commits ?? null);
      if (held !== null) this.#others.push(held);
      return held !== null;
    });
    this.#holdEvenIfDamaged(STAGING_FILE, () => this.#captureStaging());
    const smallFiles = [DIRECTORY_FILE, INCARNATIONS_FILE, LOSSES_FILE, MARKER_FILE];
    for (const name of [...smallFiles, ...(isRunning ? [] : [CLEAN_SHUTDOWN_FILE])])
      if (existsSync(join(this.dir, name))) this.#others.push(holdBytes(name, readFileSync(join(this.dir, name))));
  }

  /** Whether the node has committed nothing and created no file since `capture`. */
  isCurrent(): boolean {
    for (const [name, commits] of this.#commits)
      if (withDatabase(join(this.dir, name), commitsOf) !== commits) return false;
    if (!this.unreadable.has(STAGING_FILE) && withStaging(this.dir, lastStagedSequence) !== this.#stagedSequence)
      return false;
    const known = new Set(this.#names);
    return databaseNames(this.dir).every((name) => known.has(name));
  }

  release(): void {
    this.#releaseOthers();
    for (const file of this.#sealed.values()) file.release();
    this.#sealed.clear();
    this.unreadable.clear();
  }

  /** `onLive` is called for each file that can still change, and returns false if that file was never finished. */
  #hold(onLive: (name: string) => boolean): void {
    this.#names = databaseNames(this.dir);
    const shards = new Set<string>();
    for (const name of this.#names) {
      const shard = shardOf(name);
      if (this.#sealed.has(name)) continue;
      this.#holdEvenIfDamaged(name, () => {
        if (shards.has(shard)) {
          // A sealed file keeps its write-ahead log if a reader prevented the last checkpoint.
          const held = hasWal(join(this.dir, name)) ? holdDatabase(this.dir, name) : holdDescriptor(this.dir, name);
          if (held !== null) this.#sealed.set(name, held);
        } else if (onLive(name)) shards.add(shard);
      });
    }
  }

  #holdEvenIfDamaged(name: string, hold: () => void): void {
    try {
      if (!this.unreadable.has(name)) hold();
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      this.unreadable.add(name);
      for (const file of hasWal(join(this.dir, name)) ? [name, `${name}-wal`] : [name])
        this.#sealed.set(file, holdDescriptor(this.dir, file));
    }
  }

  /** The file is small, so it is copied at once instead of keeping the node from reusing its WAL. */
  #captureStaging(): void {
    this.#stagedSequence = withStaging(this.dir, (db) => {
      db.exec("BEGIN");
      const sequence = lastStagedSequence(db);
      if (sequence !== null) this.#others.push(holdBytes(STAGING_FILE, db.serialize()));
      return sequence;
    });
  }

  #releaseOthers(): void {
    for (const file of this.#others) file.release();
    this.#others = [];
    this.#commits.clear();
  }
}

/** The log end offset of each partition in a log directory, keyed by `topic-partition topicId`. */
export function readLogEnds(dir: string): Map<string, number> {
  const ends = new Map<string, number>();
  const query = "SELECT topic_name || '-' || partition || ' ' || topic_id AS key, log_end AS offset FROM partitions";
  for (const [newest] of Map.groupBy(databaseNames(dir), shardOf).values()) {
    try {
      const rows = withDatabase(join(dir, newest!), (db) =>
        db.prepare<[], { key: string; offset: number }>(query).all(),
      );
      for (const { key, offset } of rows) ends.set(key, Math.max(offset, ends.get(key) ?? 0));
    } catch (error) {
      if (!isUnreadable(error)) throw error;
    }
  }
  return ends;
}

/** Newest first. */
function databaseNames(dir: string): string[] {
  return readdirSync(dir)
    .map((name) => ({ name, fileNo: name === METADATA_FILE ? 0 : (parseDataFileName(name)?.fileNo ?? -1) }))
    .filter(({ fileNo }) => fileNo >= 0)
    .toSorted((a, b) => b.fileNo - a.fileNo)
    .map(({ name }) => name);
}

function shardOf(name: string): string {
  return parseDataFileName(name)?.shard ?? name;
}

function isUnreadable(error: unknown): boolean {
  return isDamage(error instanceof Error ? (error.cause ?? error) : error);
}

function hasWal(path: string): boolean {
  return (statSync(`${path}-wal`, { throwIfNoEntry: false })?.size ?? 0) > 0;
}

function openReadOnly(path: string): Database.Database {
  try {
    try {
      return connect(path, { readonly: true });
    } catch (error) {
      if (sqliteCode(error) !== "SQLITE_READONLY_ROLLBACK") throw error;
      // The node was killed during a commit. A writable connection rolls it back, as the node's next start would.
      connect(path, { readonly: false }).close();
      return connect(path, { readonly: true });
    }
  } catch (error) {
    const reason = isBusy(error) ? "it is locked; if its node is frozen, resume it" : String(error);
    throw new Error(`cannot read ${path} (${reason})`, { cause: error });
  }
}

function connect(path: string, { readonly }: { readonly readonly: boolean }): Database.Database {
  const db = new Database(path, { readonly, fileMustExist: true, timeout: BUSY_MS });
  try {
    // SQLite checks locks and the journal at the first read.
    db.pragma("schema_version");
    return db;
  } catch (error) {
    db.close();
    throw error;
  }
}

function withDatabase<Result>(path: string, use: (db: Database.Database) => Result): Result {
  const db = openReadOnly(path);
  try {
    return use(db);
  } finally {
    db.close();
  }
}

function withStaging(dir: string, use: (db: Database.Database) => number | null): number | null {
  const path = join(dir, STAGING_FILE);
  return existsSync(path) ? withDatabase(path, use) : null;
}

/** Returns null for a file whose first transaction has not committed. */
function commitsOf(db: Database.Database): number | null {
  if (db.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'meta'").get() === undefined) return null;
  return db.prepare<[], number>("SELECT commits FROM meta").pluck().get() ?? null;
}

function holdDatabase(dir: string, name: string): (HeldFile & { readonly commits: number }) | null {
  const db = openReadOnly(join(dir, name));
  let held = null;
  try {
    db.exec("BEGIN");
    const commits = commitsOf(db);
    if (commits === null) return null;
    const pageBytes = Number(db.pragma("page_size", { simple: true }));
    const sizeBytes = Number(db.pragma("page_count", { simple: true })) * pageBytes;
    const copyTo: HeldFile["copyTo"] = async (path, onBytes) => {
      await writeFile(path, "", { flag: "wx", mode: FILE_MODE });
      // SQLite's backup reads through the open transaction, so later commits neither show in it nor restart it.
      await db.backup(path, {
        progress({ totalPages, remainingPages }) {
          onBytes((totalPages - remainingPages) * pageBytes);
          return CHUNK_BYTES / pageBytes;
        },
      });
    };
    held = { name, sizeBytes, commits, isLive: true, copyTo, release: () => void db.close() };
    return held;
  } finally {
    if (held === null) db.close();
  }
}

function holdDescriptor(dir: string, name: string): HeldFile {
  const fd = openSync(join(dir, name), "r");
  const { size: sizeBytes, mtimeMs } = fstatSync(fd);
  const hadWal = hasWal(join(dir, name));
  let isOpen = true;
  return {
    name,
    sizeBytes,
    isLive: false,
    async copyTo(path, onBytes) {
      await using target = await open(path, "wx", FILE_MODE);
      const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
      for (let copied = 0; ; onBytes(copied)) {
        const { bytesRead } = await readAt(fd, chunk, 0, CHUNK_BYTES, copied);
        if (bytesRead === 0) break;
        await target.writeFile(chunk.subarray(0, bytesRead));
        copied += bytesRead;
      }
      await target.sync();
      // Only the upgrade of an earlier version's files writes to a sealed file (L66).
      if (fstatSync(fd).mtimeMs !== mtimeMs || hasWal(join(dir, name)) !== hadWal)
        throw new Error(`${join(dir, name)} changed while it was being copied; run the backup again`);
    },
    release() {
      if (isOpen) closeSync(fd);
      isOpen = false;
    },
  };
}

function holdBytes(name: string, bytes: Buffer): HeldFile {
  return {
    name,
    sizeBytes: bytes.length,
    isLive: false,
    copyTo: (path) => writeFile(path, bytes, { flag: "wx", mode: FILE_MODE, flush: true }),
    release() {},
  };
}
