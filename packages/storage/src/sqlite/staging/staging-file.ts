/** staging.db: one table, to which each staging commit appends one row. */
import { rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import Database from "better-sqlite3";
import { STAGING_FILE } from "../files/file-names.ts";
import type { ResolvedOptions } from "../options.ts";
import { CommitSync } from "../writing/commit-sync.ts";
import { SEQUENCE_AT } from "./entry-format.ts";
import { CorruptData } from "../disk/disk-errors.ts";

const SCHEMA = `CREATE TABLE IF NOT EXISTS staged (
  -- Commits that are acknowledged, but perhaps not yet in the data files. The sequence number of the last entry:
  sequence INTEGER PRIMARY KEY,
  crc32 INTEGER NOT NULL,
  entries BLOB NOT NULL
) STRICT`;

/** A commit writes whole pages. Pages of 4 KB need slightly fewer system calls, but write more bytes. */
const PAGE_BYTES = 2048;
/** The WAL is checkpointed and reused at this size. Overwriting a file needs a cheaper sync than extending it. */
const WAL_BYTES = 2 * 1024 * 1024;
const CACHE_KIB = 512;
/** A backup's brief read may need a lock while it opens the file. */
const BUSY_MS = 100;
const SUFFIXES = ["", "-wal", "-shm"];

export type StagingOptions = Pick<ResolvedOptions, "dir" | "durability" | "ephemeral" | "pagesMax">;

export class StagingFile {
  readonly #db: Database.Database;
  readonly #sync: CommitSync | null;
  readonly #insert: Database.Statement<[number, number, Uint8Array]>;
  readonly #insertAndTrim: (sequence: number, entries: Uint8Array, indexedSequence: number) => void;
  #trimmedSequence = -1;

  constructor({ dir, durability, ephemeral, pagesMax }: StagingOptions) {
    const path = join(dir, STAGING_FILE);
    const db = new Database(path, { timeout: BUSY_MS });
    this.#db = db;
    this.#sync = durability === "fsync" ? new CommitSync(path) : null;
    db.pragma(`page_size=${PAGE_BYTES}`);
    db.pragma(`synchronous=${ephemeral ? "OFF" : "NORMAL"}`);
    db.pragma("journal_mode=WAL");
    db.pragma(`wal_autocheckpoint=${WAL_BYTES / PAGE_BYTES}`);
    db.pragma(`journal_size_limit=${4 * WAL_BYTES}`);
    db.pragma(`cache_size=-${CACHE_KIB}`);
    db.pragma("secure_delete=OFF");
    if (process.platform === "darwin" && durability === "fsync") db.pragma("checkpoint_fullfsync=1");
    db.exec(SCHEMA);
    if (pagesMax !== 0) db.pragma(`max_page_count=${Math.abs(pagesMax)}`);
    this.#insert = db.prepare("INSERT INTO staged VALUES (?, ?, ?)");
    const trim = db.prepare<[number]>("DELETE FROM staged WHERE sequence <= ?");
    this.#insertAndTrim = db.transaction((sequence: number, entries: Uint8Array, indexedSequence: number) => {
      trim.run(indexedSequence);
      this.#insert.run(sequence, crc32(entries), entries);
    });
  }

  /** Commits the entries, removes the rows that are indexed, and returns when that is as durable as configured. */
  append(sequence: number, entries: Uint8Array, indexedSequence: number): void {
    if (indexedSequence === this.#trimmedSequence) this.#insert.run(sequence, crc32(entries), entries);
    else this.#insertAndTrim(sequence, entries, indexedSequence);
    this.#trimmedSequence = indexedSequence;
    this.#sync?.sync();
  }

  close(): void {
    this.#sync?.close();
    this.#db.close();
  }
}

export interface StagedRow {
  readonly sequence: number;
  readonly entries: Buffer;
}

/** Yields the rows in order. Throws at a row that is corrupt or does not follow the previous one. */
export function* readStagedRows(dir: string): Generator<StagedRow> {
  const path = join(dir, STAGING_FILE);
  // SQLite would delete the WAL of an empty file.
  if (!statSync(path, { throwIfNoEntry: false })?.size) return;
  const db = new Database(path, { timeout: BUSY_MS });
  try {
    db.pragma("trusted_schema=OFF");
    db.pragma("cell_size_check=ON");
    if (!hasStagedTable(db)) return;
    const rows = db.prepare<[], StagedRow & { crc32: number }>(
      "SELECT sequence, crc32, entries FROM staged ORDER BY sequence",
    );
    let previous: number | null = null;
    for (const row of rows.iterate()) {
      if (!Buffer.isBuffer(row.entries) || crc32(row.entries) !== row.crc32)
        throw new CorruptData(`row ${row.sequence} has a wrong checksum`);
      // A truncated WAL can leave pages of different ages. Replaying past missing rows would leave a gap in a log.
      if (previous !== null && row.entries.readDoubleLE(SEQUENCE_AT) !== previous + 1)
        throw new CorruptData(`the rows after ${previous} are missing`);
      previous = row.sequence;
      yield row;
    }
  } finally {
    db.close();
  }
}

/** The sequence number of the last row, which identifies the file's contents; null if there is none. */
export function lastStagedSequence(db: Database.Database): number | null {
  if (!hasStagedTable(db)) return null;
  return db.prepare<[], number | null>("SELECT max(sequence) FROM staged").pluck().get() ?? null;
}

function hasStagedTable(db: Database.Database): boolean {
  return db.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'staged'").get() !== undefined;
}

/** The database goes first, because SQLite discards a WAL that has none. */
export function removeStagingFile(dir: string): void {
  for (const suffix of SUFFIXES) rmSync(join(dir, `${STAGING_FILE}${suffix}`), { force: true });
}
