/** The queries that read one data file. */
import { NO_TIME_MS } from "@vitrine/storage/log";
import type { Database, Statement } from "better-sqlite3";
import { type AbortedRow, type PartitionRow, SELECT_ABORTED } from "../files/statements.ts";
import { TIMES_VERSION, timesVersionOf } from "../recovery/times-version.ts";

export interface IndexRow {
  readonly base_offset: number;
  readonly last_offset: number;
  readonly size_bytes: number;
  readonly max_timestamp_ms: number;
}

export interface EntryRow extends IndexRow {
  /** Null if the table has no row that agrees with the index entry. */
  readonly leader_epoch: number | null;
}

export interface BatchRow extends EntryRow {
  readonly bytes: Buffer;
}

/** Several consecutive rows as one. */
export interface RangeRow {
  /** The concatenated batches of the rows that agree with their index entries; null if none does. */
  readonly bytes: Buffer | null;
  /** The number of index entries, and the sum of their base and last offsets. */
  readonly batches: number;
  readonly offset_sum: number;
  /** The sum of the rows' leader epochs. */
  readonly epoch_sum: number;
}

/** Partition id, lowest base offset, and the offsets [from, until). */
export type RangeParameters = [number, number, number, number];

export interface ReadFile {
  readonly db: Database;
  readonly begin: Statement<[]>;
  readonly rollback: Statement<[]>;
  readonly floor: Statement<[number, number], { base_offset: number }>;
  /** The batches that overlap the range. */
  readonly batches: Statement<RangeParameters, BatchRow>;
  /** The same without their bytes. */
  readonly entries: Statement<RangeParameters, EntryRow>;
  /** The batches of a partition whose base offsets are between two offsets, both inclusive. */
  readonly range: Statement<[number, number, number], RangeRow>;
  /** The index's totals for a partition's first batches with base offsets in [from, until). Last comes their number. */
  readonly span: Statement<RangeParameters, { batches: number; bytes: number; last_base_offset: number }>;
  readonly byTimestamp: Statement<[...RangeParameters, number], IndexRow>;
  readonly firstEntry: Statement<RangeParameters, IndexRow>;
  readonly lastEntry: Statement<RangeParameters, IndexRow>;
  /** The last two parameters are a timestamp and its negation (see `isUnexpired` in packages/storage/src/log). */
  readonly firstUnexpired: Statement<[...RangeParameters, number, number], IndexRow>;
  readonly sizesBackwards: Statement<RangeParameters, { base_offset: number; size_bytes: number }>;
  /** The bytes in the range, and how many of its batches end between the first two parameters. */
  readonly totals: Statement<[number, number, ...RangeParameters], { bytes: number; between: number }>;
  /** How many offsets from the first parameter on the batches in the range cover. */
  readonly coveredOffsets: Statement<[number, ...RangeParameters], number>;
  /**
   * False while a file of an earlier version may have batches indexed under the wrong timestamp
   * (recovery/timestamp-repair.ts). All its batches then count as unexpired.
   */
  readonly hasCorrectTimestamps: boolean;
  /** Null for a file of an earlier version, which has no such table. */
  readonly aborted: Statement<[number, number, number], AbortedRow> | null;
  readonly partition: Statement<[number], PartitionRow>;
  readonly commits: Statement<[], number>;
}

export function prepareReads(db: Database): ReadFile {
  // The unary plus stops SQLite from replanning the statement for each bound range value, which takes several times as
  // long as the search.
  const where = "WHERE partition_id = +? AND base_offset >= +? AND last_offset >= +? AND last_offset < +?";
  const meta = "base_offset, last_offset, size_bytes, max_timestamp_ms";
  // `i` is read from the index and `t` from the table, so each copy of a column checks the other.
  const checked = (columns: string) =>
    `SELECT ${meta}, ${columns} FROM batches AS i LEFT JOIN batches AS t NOT INDEXED USING (id, partition_id, ${meta})
     WHERE partition_id = +? AND base_offset >= +? AND last_offset >= +? AND base_offset < +? ORDER BY base_offset`;
  const hasAborted = db.prepare("SELECT 1 FROM sqlite_schema WHERE 'aborted_transactions' IN (name, tbl_name)").get();
  // An old log has more files than stay open, and preparing every statement would cost more than a plain read.
  const lazy: { -readonly [Name in keyof ReadFile]?: ReadFile[Name] } = {};
  return {
    db,
    begin: db.prepare("BEGIN"),
    rollback: db.prepare("ROLLBACK"),
    floor: db.prepare(
      "SELECT base_offset FROM batches WHERE partition_id = +? AND base_offset <= +? ORDER BY base_offset DESC LIMIT 1",
    ),
    batches: db.prepare(checked("t.leader_epoch, t.bytes")),
    get entries() {
      return (lazy.entries ??= db.prepare(checked("t.leader_epoch")));
    },
    get range() {
      const isSame = ["id", "partition_id", ...meta.split(", ")].map((name) => `t.${name} = i.${name}`).join(" AND ");
      return (lazy.range ??= db.prepare(
        `SELECT CAST(group_concat(t.bytes, '') AS BLOB) AS bytes, count(*) AS batches,
           total(i.base_offset + i.last_offset) AS offset_sum, total(t.leader_epoch) AS epoch_sum
         FROM batches AS i LEFT JOIN batches AS t NOT INDEXED
           ON ${isSame} AND typeof(t.leader_epoch) = 'integer'
           AND typeof(t.bytes) = 'blob' AND length(t.bytes) = i.size_bytes
         WHERE i.partition_id = +? AND i.base_offset >= +? AND i.base_offset <= +?`,
      ));
    },
    get span() {
      return (lazy.span ??= db.prepare(
        `SELECT count(*) AS batches, total(size_bytes) AS bytes, max(base_offset) AS last_base_offset FROM (
           SELECT base_offset, size_bytes FROM batches
           WHERE partition_id = +? AND base_offset >= +? AND base_offset < +? ORDER BY base_offset LIMIT +?)`,
      ));
    },
    get byTimestamp() {
      return (lazy.byTimestamp ??= db.prepare(
        `SELECT ${meta} FROM batches ${where} AND max_timestamp_ms >= +? ORDER BY base_offset LIMIT 1`,
      ));
    },
    get firstEntry() {
      return (lazy.firstEntry ??= db.prepare(`SELECT ${meta} FROM batches ${where} ORDER BY base_offset LIMIT 1`));
    },
    get lastEntry() {
      return (lazy.lastEntry ??= db.prepare(`SELECT ${meta} FROM batches ${where} ORDER BY base_offset DESC LIMIT 1`));
    },
    get firstUnexpired() {
      return (lazy.firstUnexpired ??= db.prepare(
        `SELECT ${meta} FROM batches ${where}
       AND (max_timestamp_ms >= +? OR max_timestamp_ms = ${NO_TIME_MS} OR max_timestamp_ms <= +?) ORDER BY base_offset LIMIT 1`,
      ));
    },
    get sizesBackwards() {
      return (lazy.sizesBackwards ??= db.prepare(
        `SELECT base_offset, size_bytes FROM batches ${where} ORDER BY base_offset DESC`,
      ));
    },
    get totals() {
      return (lazy.totals ??= db.prepare(
        `SELECT total(size_bytes) AS bytes, total(last_offset >= +? AND last_offset < +?) AS "between" FROM batches ${where}`,
      ));
    },
    get coveredOffsets() {
      return (lazy.coveredOffsets ??= db
        .prepare<[number, ...RangeParameters], number>(
          `SELECT total(last_offset + 1 - max(base_offset, ?)) FROM batches
         WHERE partition_id = +? AND base_offset >= +? AND last_offset >= +? AND base_offset < +?`,
        )
        .pluck());
    },
    get hasCorrectTimestamps() {
      return timesVersionOf(db) >= TIMES_VERSION;
    },
    aborted: hasAborted ? db.prepare(SELECT_ABORTED) : null,
    partition: db.prepare("SELECT * FROM partitions WHERE id = +?"),
    commits: db.prepare<[], number>("SELECT commits FROM meta").pluck(),
  };
}

/** The base offset of the last batch that starts at or before `offset`, where a scan must begin. */
export function floorOf(file: ReadFile, id: number, offset: number): number {
  return file.floor.get(id, offset)?.base_offset ?? offset;
}
