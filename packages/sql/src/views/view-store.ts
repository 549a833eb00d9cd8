/** The SQLite file of one view: the last record of each key, with the topic positions that they include (XV2). */
import { rmSync } from "node:fs";
import type { Position } from "@vitrine/core";
import Database from "better-sqlite3";
import type { SourceDefinition } from "../catalog/definitions.ts";
import { internalSerde } from "../formats/internal.ts";
import type { Notice } from "../queries/query-result.ts";
import { flawedRowsNotice } from "../topology/notices.ts";
import type { Problem } from "../topology/problems.ts";
import type { Row } from "../values/value.ts";
import { TOMBSTONES_MAX } from "./limits.ts";
import { type RowLayout, rowLayoutOf } from "./row-layout.ts";
import { AFTER_ALL, rowKeyFor } from "./sort-key.ts";

/** Part of a view's identity, so a file of another version is rebuilt. */
export const VIEW_FORMAT_VERSION = 3;

const PAGE_ROWS = 500;
const PAGE_BYTES = 256 * 1024;
/** Reads skip expired windows, so deleting them can be spread over many commits. */
const EXPIRED_PER_COMMIT = 2_000;
/** They are counted again at each commit. */
const COUNTED_FLAWS_MAX = 1_000;

/**
 * `tombstone` numbers the deletions, and is NULL for a live row. `window_ms` is NULL without retention. `row` is a
 * binary string, because a BLOB costs a native buffer per read. The exclusive lock saves system calls per statement.
 *
 * `hidden` has a key's last record in each partition other than that of its row. One of them becomes the row again if
 * the row is replaced by a record with an earlier timestamp.
 *
 * `flaws` has the error of a key's last record in a partition. It counts while that record is the key's row (XV5).
 */
const SCHEMA = `
  PRAGMA locking_mode = EXCLUSIVE;
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = NORMAL;
  PRAGMA cache_size = -4096;
  PRAGMA journal_size_limit = 16777216;
  CREATE TABLE IF NOT EXISTS state (id INTEGER PRIMARY KEY, json TEXT NOT NULL);
  CREATE TABLE IF NOT EXISTS rows (
    key TEXT PRIMARY KEY, part INTEGER NOT NULL, offs INTEGER NOT NULL, timestamp_ms INTEGER NOT NULL,
    window_ms INTEGER, tombstone INTEGER, row TEXT NOT NULL
  ) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS by_offset ON rows (part, offs);
  CREATE INDEX IF NOT EXISTS by_window ON rows (window_ms) WHERE window_ms IS NOT NULL;
  CREATE INDEX IF NOT EXISTS by_tombstone ON rows (tombstone) WHERE tombstone IS NOT NULL;
  CREATE TABLE IF NOT EXISTS hidden (
    key TEXT, part INTEGER, offs INTEGER NOT NULL, timestamp_ms INTEGER NOT NULL,
    window_ms INTEGER, tombstone INTEGER, row TEXT NOT NULL, PRIMARY KEY (key, part)
  ) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS hidden_by_offset ON hidden (part, offs);
  CREATE TABLE IF NOT EXISTS flaws (
    key TEXT, part INTEGER, problem TEXT NOT NULL, PRIMARY KEY (key, part)
  ) WITHOUT ROWID;
  CREATE TEMP TRIGGER delete_hidden AFTER DELETE ON rows BEGIN
    DELETE FROM hidden WHERE key = old.key;
    DELETE FROM flaws WHERE key = old.key;
  END;`;

/** The number of a tombstone that hides a value. It is never pruned, because the value would return. */
const HIDING = Number.MAX_SAFE_INTEGER;

type Stored = [
  key: string,
  part: number,
  offs: number,
  timestampMs: number,
  windowMs: number | null,
  tombstone: number | null,
  row: string,
];

export interface ViewState {
  /** A hash of the table's definition and its topic id, which is the same on every server. */
  readonly identity: string;
  /** By partition. */
  readonly positions: readonly Position[];
  /** By partition, the offset from which all tombstones are stored. */
  readonly tombstonesFrom: readonly number[];
  readonly tombstoneCount: number;
  /** Windows before this time have expired; null if none has. */
  readonly expiredBeforeMs: number | null;
  /** The time of the newest window that the retention has removed; null if none. Files of 0.4.0 lack it. */
  readonly omittedUntilMs?: number | null;
  /** A copy of `expiredBeforeMs`. It is absent or differs in a file that 0.4.0 wrote last. */
  readonly knownExpiredBeforeMs?: number | null;
  /** Wall clock: every record that is missing from the view was written after this time. */
  readonly completeAtMs: number;
  /** The records that were skipped, because they belong to no key. */
  readonly skipped: readonly Notice[];
}

export interface Change {
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  /** In a tombstone, only the key and window have values. */
  readonly row: Row;
  readonly isDeleted: boolean;
  /** Why the record could not be read completely. */
  readonly flaw?: Problem | undefined;
}

/** Sort keys; `from` is inclusive and `to` exclusive. */
export interface KeyRange {
  readonly from: string;
  readonly to: string;
}

export const ALL_KEYS: KeyRange = { from: "", to: AFTER_ALL };

export interface ChangePage {
  readonly changes: readonly Pick<Change, "row" | "isDeleted">[];
  /** By partition, where the next page starts. */
  readonly next: readonly number[];
}

export class ViewStore {
  readonly layout: RowLayout;
  readonly #database: Database.Database;
  readonly #statements: ReturnType<typeof prepareStatements>;
  readonly #serde: ReturnType<typeof internalSerde>;
  readonly #keyOf: (row: Row) => string;
  readonly #retentionMs: number | null;
  readonly #expiresWithTopic: boolean;
  #state: ViewState;
  /** While it is false, a change needs no deletion from `flaws`. */
  #hasFlaws = false;
  #flawedRows: Notice | null = null;

  /** `initial` applies if the file is new. `resultStart` returns where the results of the last rebuild begin (XB9). */
  constructor(path: string, source: SourceDefinition, initial: ViewState, resultStart = (): readonly number[] => []) {
    this.layout = rowLayoutOf(source);
    this.#serde = internalSerde(this.layout.types);
    this.#keyOf = rowKeyFor(this.layout.types, this.layout.identity);
    this.#retentionMs = source.window?.retentionMs ?? null;
    this.#expiresWithTopic = source.window?.expiresWithTopic === true;
    this.#database = new Database(path, { timeout: 0 });
    try {
      this.#database.exec(SCHEMA);
      this.#database.function("isSinceRebuild", (partition: number, offset: number) =>
        Number(offset >= (resultStart()[partition] ?? 0)),
      );
      this.#statements = prepareStatements(this.#database);
      const stored = this.#statements.loadState.get();
      this.#state = stored === undefined ? initial : (JSON.parse(stored) as ViewState);
      this.#countFlaws();
    } catch (error) {
      this.#database.close();
      throw error;
    }
  }

  get state(): ViewState {
    return this.#state;
  }

  /** What the table lacks, with one notice for each reason. A lookup passes its `keys`, and no other row matters. */
  skipped(keys?: readonly KeyRange[]): readonly Notice[] {
    const unkeyed = this.#state.skipped.filter(({ reason }) => keys === undefined || reason !== "null_key");
    const flawed = this.#flawedRows && (keys === undefined ? this.#flawedRows : this.#flawsIn(keys));
    return flawed === null || unkeyed.some(({ reason }) => reason === flawed.reason) ? unkeyed : [...unkeyed, flawed];
  }

  #flawsIn(ranges: readonly KeyRange[]): Notice | null {
    if (!this.isOpen) return this.#flawedRows;
    const { expiredBeforeMs } = this.#state;
    const found = ranges.flatMap(({ from, to }) => this.#statements.flaws.all(from, to, expiredBeforeMs));
    if (found.length === 0) return null;
    return flawedRowsNotice(JSON.parse(found[0]!) as Problem, found.length, found.length >= COUNTED_FLAWS_MAX);
  }

  #countFlaws(): void {
    this.#hasFlaws = this.#statements.anyFlaw.get() !== undefined;
    const notice = this.#flawsIn([ALL_KEYS]);
    // Subscribers are sent each new object.
    if (notice?.message !== this.#flawedRows?.message) this.#flawedRows = notice;
  }

  get isOpen(): boolean {
    return this.#database.open;
  }

  /**
   * Stores the changes and the new state in one transaction. `starts` are the topic's first positions (XV17). Without
   * `prunes`, all tombstones stay, because another partition may have unread values that they hide.
   */
  commit(
    changes: readonly Change[],
    update: Partial<ViewState>,
    starts: readonly Position[] | null = null,
    prunes = false,
  ): void {
    const { put, hide, promote, unhide, hideRow, newestBefore, expire, pruneTombstones, saveState } = this.#statements;
    const state = { ...this.#state, ...update };
    const tombstonesFrom = [...state.tombstonesFrom];
    let { tombstoneCount, expiredBeforeMs, omittedUntilMs = expiredBeforeMs && expiredBeforeMs - 1 } = state;
    const nowMs = Date.now();
    this.#state = this.#database.transaction(() => {
      for (const { partition, offset, timestampMs, row, isDeleted, flaw } of changes) {
        const windowMs = this.#retentionMs === null ? null : Number(row[this.layout.expiresBy!]);
        if (this.#expiresWithTopic) {
          if (expiredBeforeMs !== null && !isDeleted) expiredBeforeMs = Math.min(expiredBeforeMs, windowMs!);
        } else if (windowMs !== null && !isDeleted)
          expiredBeforeMs = Math.max(expiredBeforeMs ?? -Infinity, Math.min(windowMs, nowMs) - this.#retentionMs! + 1);
        const tombstone = isDeleted ? ++tombstoneCount : null;
        const key = this.#keyOf(row);
        this.#hasFlaws ||= flaw !== undefined;
        if (flaw !== undefined) this.#statements.putFlaw.run(key, partition, JSON.stringify(flaw));
        else if (this.#hasFlaws) this.#statements.deleteFlaw.run(key, partition);
        const stored: Stored = [
          key,
          partition,
          offset,
          timestampMs,
          windowMs,
          tombstone,
          this.#serde.toBinaryString(row),
        ];
        if (put.run(...stored).changes > 0) continue;
        hideRow.run(key);
        hide.run(...stored);
        promote.run({ key, tombstone: tombstoneCount });
        unhide.run({ key });
      }
      if (starts !== null) expiredBeforeMs = this.#expiryByTopic(starts, expiredBeforeMs);
      const omittedMs = this.#expiresWithTopic ? undefined : newestBefore.get(expiredBeforeMs);
      if (omittedMs !== undefined) omittedUntilMs = Math.max(omittedUntilMs ?? -Infinity, omittedMs);
      if (expiredBeforeMs !== null) expire.run(expiredBeforeMs, EXPIRED_PER_COMMIT + changes.length);
      if (prunes && tombstoneCount > TOMBSTONES_MAX)
        for (const [partition, offset] of pruneTombstones.all(tombstoneCount - TOMBSTONES_MAX))
          tombstonesFrom[partition] = Math.max(tombstonesFrom[partition] ?? 0, offset + 1);
      const expiry = { expiredBeforeMs, knownExpiredBeforeMs: expiredBeforeMs, omittedUntilMs };
      const next = { ...state, tombstonesFrom, tombstoneCount, ...expiry };
      saveState.run(JSON.stringify(next));
      return next;
    })();
    if (this.#hasFlaws) this.#countFlaws();
  }

  /** Windows expire together by their time, because that is all that subscribers can be sent. */
  #expiryByTopic(starts: readonly Position[], expiredBeforeMs: number | null): number | null {
    const { newestBefore, oldestInTopic } = this.#statements;
    const retainedFromMs = (newestBefore.get(Date.now()) ?? -Infinity) - this.#retentionMs! + 1;
    const fromMs = expiredBeforeMs ?? -Infinity;
    const oldestMs = oldestInTopic.get(fromMs, JSON.stringify(starts.map(({ offset }) => offset)));
    const goneMs = newestBefore.get(Math.min(retainedFromMs, oldestMs ?? Infinity));
    return goneMs === undefined ? expiredBeforeMs : Math.max(fromMs, goneMs + 1);
  }

  /** The first live rows of the range, in key order, and the range that remains. */
  readRows({ from, to }: KeyRange): { readonly rows: readonly Row[]; readonly rest: KeyRange | null } {
    const rows: Row[] = [];
    let bytes = 0;
    for (const stored of this.#statements.range.iterate(from, to, this.#state.expiredBeforeMs)) {
      const row = this.#serde.fromBinaryString(stored);
      rows.push(row);
      bytes += stored.length;
      if (rows.length === PAGE_ROWS || bytes >= PAGE_BYTES)
        return { rows, rest: { from: this.#keyOf(row) + AFTER_ALL, to } };
    }
    return { rows, rest: null };
  }

  /** Faster than `readRows` for a table without windows. */
  readRow(key: string): Row | null {
    const stored = this.#statements.get.get(key);
    return stored === undefined ? null : this.#serde.fromBinaryString(stored);
  }

  /** Appends ROWPARTITION to a row that has just been read. */
  withPartition(row: Row): Row {
    return [...row, this.#statements.partition.get(this.#keyOf(row))!];
  }

  hasRows(): boolean {
    return this.#statements.range.get(ALL_KEYS.from, ALL_KEYS.to, this.#state.expiredBeforeMs) !== undefined;
  }

  /** The rows that last changed at or after `from`, without the tombstones before `deletionsFrom`. */
  readChanges(from: readonly number[], deletionsFrom: readonly number[]): ChangePage {
    const { positions, expiredBeforeMs } = this.#state;
    const next = positions.map((_, partition) => from[partition] ?? 0);
    const changes: ChangePage["changes"][number][] = [];
    let count = 0;
    let bytes = 0;
    // The first partition varies, so that a busy one cannot starve the others.
    const first = next.reduce((hash, offset) => (hash + (offset % 1_000_003)) % 1_000_003, 0);
    for (let turn = 0; turn < next.length; turn++) {
      const partition = (first + turn) % next.length;
      const end = positions[partition]!.offset;
      if (next[partition]! >= end) continue;
      const from = next[partition]!;
      const hiddenFrom = Math.max(from, deletionsFrom[partition] ?? 0);
      const changed = this.#statements.changed.iterate({ partition, from, hiddenFrom });
      for (const [offset, windowMs, tombstone, row] of changed) {
        if (count++ === PAGE_ROWS || bytes >= PAGE_BYTES) return { changes, next };
        next[partition] = offset + 1;
        if (tombstone !== null && offset < (deletionsFrom[partition] ?? 0)) continue;
        if (windowMs !== null && windowMs < (expiredBeforeMs ?? -Infinity)) continue;
        bytes += row.length;
        changes.push({ row: this.#serde.fromBinaryString(row), isDeleted: tombstone !== null });
      }
      next[partition] = end;
    }
    return { changes, next };
  }

  close(): void {
    this.#database.close();
  }
}

/** The file must be closed. */
export function deleteViewFile(path: string): void {
  for (const suffix of ["", "-wal"]) rmSync(path + suffix, { force: true });
}

export function isCorruptFile(error: unknown): boolean {
  return error instanceof Database.SqliteError && /^SQLITE_(?:CORRUPT|NOTADB)/.test(error.code);
}

function prepareStatements(database: Database.Database) {
  return {
    loadState: database.prepare<[], string>("SELECT json FROM state").pluck(),
    saveState: database.prepare<[string]>("INSERT OR REPLACE INTO state VALUES (1, ?)"),
    // It changes nothing if another partition has the key.
    put: database.prepare<Stored>(
      `INSERT INTO rows VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT (key) DO UPDATE
       SET offs = excluded.offs, timestamp_ms = excluded.timestamp_ms, tombstone = excluded.tombstone, row = excluded.row
       WHERE excluded.part = part AND NOT EXISTS (SELECT 1 FROM hidden WHERE key = excluded.key)`,
    ),
    hideRow: database.prepare<[string]>("INSERT INTO hidden SELECT * FROM rows WHERE key = ?"),
    hide: database.prepare<Stored>("INSERT OR REPLACE INTO hidden VALUES (?, ?, ?, ?, ?, ?, ?)"),
    // A record from before the last rebuild always loses, because results have the times of their events.
    promote: database.prepare<{ key: string; tombstone: number }>(
      `UPDATE rows SET (part, offs, timestamp_ms, tombstone, row) = (
         SELECT part, offs, timestamp_ms, CASE WHEN tombstone IS NULL THEN NULL
           WHEN EXISTS (SELECT 1 FROM hidden WHERE key = :key AND tombstone IS NULL) THEN ${HIDING} ELSE :tombstone END, row
         FROM hidden WHERE key = :key ORDER BY isSinceRebuild(part, offs) DESC, timestamp_ms DESC, part LIMIT 1
       ) WHERE key = :key`,
    ),
    unhide: database.prepare<{ key: string }>(
      "DELETE FROM hidden WHERE key = :key AND part = (SELECT part FROM rows WHERE key = :key)",
    ),
    newestBefore: database
      .prepare<[number | null], number>(
        "SELECT window_ms FROM rows WHERE window_ms < ? AND tombstone IS NULL ORDER BY window_ms DESC LIMIT 1",
      )
      .pluck(),
    oldestInTopic: database
      .prepare<[number, string], number>(
        `SELECT window_ms FROM rows WHERE window_ms >= ? AND tombstone IS NULL AND offs >= ? ->> part
         ORDER BY window_ms LIMIT 1`,
      )
      .pluck(),
    expire: database.prepare<[number, number]>(
      "DELETE FROM rows WHERE key IN (SELECT key FROM rows WHERE window_ms < ? LIMIT ?)",
    ),
    pruneTombstones: database
      .prepare<[number], [number, number]>(
        "DELETE FROM rows WHERE tombstone <= ? AND key NOT IN (SELECT key FROM flaws) RETURNING part, offs",
      )
      .raw(),
    putFlaw: database.prepare<[string, number, string]>("INSERT OR REPLACE INTO flaws VALUES (?, ?, ?)"),
    deleteFlaw: database.prepare<[string, number]>("DELETE FROM flaws WHERE key = ? AND part = ?"),
    anyFlaw: database.prepare<[], number>("SELECT 1 FROM flaws LIMIT 1").pluck(),
    flaws: database
      .prepare<[string, string, number | null], string>(
        `SELECT problem FROM flaws CROSS JOIN rows USING (key, part)
         WHERE key >= ? AND key < ? AND (window_ms < ?) IS NOT TRUE LIMIT ${COUNTED_FLAWS_MAX}`,
      )
      .pluck(),
    get: database.prepare<[string], string>("SELECT row FROM rows WHERE key = ? AND tombstone IS NULL").pluck(),
    partition: database.prepare<[string], number>("SELECT part FROM rows WHERE key = ?").pluck(),
    range: database
      .prepare<[string, string, number | null], string>(
        `SELECT row FROM rows WHERE key >= ? AND key < ? AND tombstone IS NULL AND (window_ms < ?) IS NOT TRUE
         ORDER BY key`,
      )
      .pluck(),
    // A hidden record may have uncovered a row that is before the reader's position, so that row is sent again.
    changed: database
      .prepare<{ partition: number; from: number; hiddenFrom: number }, [number, number | null, number | null, string]>(
        `SELECT offs, window_ms, tombstone, row FROM rows WHERE part = :partition AND offs >= :from
         UNION ALL SELECT hidden.offs, rows.window_ms, rows.tombstone, rows.row FROM hidden CROSS JOIN rows USING (key)
         WHERE hidden.part = :partition AND hidden.offs >= :hiddenFrom ORDER BY 1`,
      )
      .raw(),
  };
}
