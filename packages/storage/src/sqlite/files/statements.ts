import type { Database, Statement } from "better-sqlite3";
import { prepareSave, type RowWriter, type Value } from "../damage/row-checksums.ts";
import { hasOptionalTable } from "./schema.ts";

/** In all rows, the optional columns are missing from files of earlier formats. */
export interface MetaRow {
  readonly format_version: number;
  readonly file_no: number;
  readonly shard: string;
  readonly created_ms: number;
  readonly commits: number;
  readonly next_partition_id: number;
  readonly staged_sequence?: number;
}

export interface PartitionRow {
  readonly id: number;
  readonly log_key: string;
  readonly topic_name: string;
  readonly topic_id: string;
  readonly partition: number;
  readonly retention_class: string;
  readonly generation: number;
  readonly log_start: number;
  readonly log_end: number;
  readonly high_watermark: number;
  readonly max_timestamp_ms: number;
  readonly tail_from: number;
  readonly tail_bytes: number;
  readonly tail_max_timestamp_ms: number;
  readonly cleaned_to?: number;
  readonly cleanings?: number;
}

export interface SegmentRow {
  readonly partition_id: number;
  readonly from_offset: number;
  readonly until_offset: number;
  readonly file_no: number;
  readonly size_bytes: number;
  readonly max_timestamp_ms: number;
  readonly aborted_from?: number | null;
  readonly file_commits?: number;
}

export interface PackedStateRow {
  readonly partition_id: number;
  readonly segments: string;
  readonly producers: string;
}

export interface AbortedRow {
  readonly last_offset: number;
  readonly first_offset: number;
  readonly producer_id: number;
  readonly last_stable_offset: number;
}

export interface ProducerRow {
  readonly partition_id: number;
  readonly producer_id: number;
  readonly producer_epoch: number;
  readonly last_seen_ms: number | null;
  readonly batches: string;
  readonly transaction_first_offset?: number | null;
  readonly markers?: string | null;
}

/** The storage thread's queries, which work on every format. */
export interface Queries {
  /** Parameters: the partition id and the range [from, upTo) of marker offsets. */
  readonly selectAborted: Statement<[number, number, number], AbortedRow>;
  readonly floorBatch: Statement<[number, number], { base_offset: number; last_offset: number }>;
  readonly sumBytes: Statement<
    [number, number, number, number, number],
    { bytes: number | null; offsets: number | null; newest: number | null }
  >;
  readonly findNewest: Statement<[number, number, number, number, number], { max_timestamp_ms: number }>;
}

/** The storage thread's prepared writes to an active file. */
export interface Statements extends Format3Statements {
  /** Takes `BATCHES_PER_INSERT` lists, each with the values of `insertBatch`. */
  readonly insertBatches: Statement<unknown[]>;
  readonly saveBlock: Statement<Value[]>;
  /** Parameters: the partition id, and a JSON array with the kind and id of each block to keep, concatenated. */
  readonly removeOtherBlocks: Statement<[number, string]>;
  readonly savePackedState: RowWriter;
  readonly removePackedState: Statement<[number]>;
  readonly savePurgedOffset: RowWriter;
  readonly removePurgedOffset: Statement<[number]>;
  /** Absent if the file lacks their table, which every active file gets when it is opened. */
  readonly saveArrivals?: RowWriter;
  readonly removeArrivals?: Statement<[number]>;
  readonly saveLeaderWrites?: RowWriter;
  readonly removeLeaderWrites?: Statement<[number]>;
  readonly savePackedEpochs: RowWriter;
  readonly removePackedEpochs: Statement<[number]>;
}

interface Format3Statements {
  readonly insertBatch: Statement<Value[]>;
  readonly savePartition: RowWriter;
  readonly updatePartition: Statement<Value[]>;
  readonly removePartition: Statement<[number]>;
  readonly insertSegment: RowWriter;
  readonly removeSegments: Statement<[number]>;
  readonly saveAborted: RowWriter;
  readonly removeAborted: Statement<[number, number, number]>;
  readonly insertEpoch: RowWriter;
  readonly removeEpochs: Statement<[number]>;
  readonly saveProducer: RowWriter;
  readonly removeProducer: Statement<[number, number]>;
  readonly removeProducers: Statement<[number]>;
  readonly countCommit: Statement<[number, number, number, number]>;
  readonly truncateBatches: Statement<[number, number, number], { size_bytes: number }>;
  readonly replaceBatches: Statement<
    [number, number, number, number, number],
    { last_offset: number; size_bytes: number; max_timestamp_ms: number }
  >;
  readonly removeBatchesBelow: Statement<[number, number, number]>;
  readonly saveQuorumState: RowWriter;
  readonly saveSnapshot: RowWriter;
  readonly removeSnapshots: Statement<[]>;
}

/** Selects one log's aborted transactions whose markers are in a range. */
export const SELECT_ABORTED = `SELECT * FROM aborted_transactions
  WHERE partition_id = +? AND last_offset >= +? AND last_offset < +? ORDER BY last_offset`;

/** Larger groups save little more. */
export const BATCHES_PER_INSERT = 16;
const BATCH_COLUMNS =
  "(partition_id, base_offset, last_offset, leader_epoch, max_timestamp_ms, record_count, size_bytes, crc, bytes)";
const BATCH_VALUES = "(?, ?, ?, ?, ?, ?, ?, ?, ?)";

export function prepareStatements(db: Database): Statements {
  let insertBatches: Statements["insertBatches"] | undefined;
  return {
    ...prepareFormat3Statements(db),
    // Prepared on demand, because most files never need it. Without OR FAIL, SQLite would keep a journal with which to
    // undo only this statement, although any error rolls back the whole transaction.
    get insertBatches() {
      return (insertBatches ??= db.prepare(
        `INSERT OR FAIL INTO batches ${BATCH_COLUMNS}
         VALUES ${Array.from({ length: BATCHES_PER_INSERT }, () => BATCH_VALUES).join(", ")}`,
      ));
    },
    saveBlock: db.prepare("INSERT OR REPLACE INTO blocks (partition_id, kind, id, bytes) VALUES (?, ?, ?, ?)"),
    removeOtherBlocks: db.prepare(
      "DELETE FROM blocks WHERE partition_id = ? AND kind || id NOT IN (SELECT value FROM json_each(?))",
    ),
    savePackedState: prepareSave(db, "packed_state"),
    removePackedState: db.prepare("DELETE FROM packed_state WHERE partition_id = ?"),
    savePurgedOffset: prepareSave(db, "purged_offsets"),
    removePurgedOffset: db.prepare("DELETE FROM purged_offsets WHERE partition_id = ?"),
    ...(hasOptionalTable(db, "arrivals") && {
      saveArrivals: prepareSave(db, "arrivals"),
      removeArrivals: db.prepare<[number]>("DELETE FROM arrivals WHERE partition_id = ?"),
    }),
    ...(hasOptionalTable(db, "leader_writes") && {
      saveLeaderWrites: prepareSave(db, "leader_writes"),
      removeLeaderWrites: db.prepare<[number]>("DELETE FROM leader_writes WHERE partition_id = ?"),
    }),
    savePackedEpochs: prepareSave(db, "packed_epochs"),
    removePackedEpochs: db.prepare("DELETE FROM packed_epochs WHERE partition_id = ?"),
  };
}

export function prepareFormat3Statements(db: Database): Format3Statements {
  return {
    insertBatch: db.prepare(`INSERT INTO batches ${BATCH_COLUMNS} VALUES ${BATCH_VALUES}`),
    savePartition: prepareSave(db, "partitions"),
    updatePartition: db.prepare(
      `UPDATE partitions SET log_start = ?, log_end = ?, high_watermark = ?, max_timestamp_ms = ?, tail_from = ?, tail_bytes = ?,
       tail_max_timestamp_ms = ?, cleaned_to = ?, cleanings = ?, checksum = ? WHERE id = ?`,
    ),
    removePartition: db.prepare("DELETE FROM partitions WHERE id = ?"),
    insertSegment: prepareSave(db, "segments"),
    saveAborted: prepareSave(db, "aborted_transactions"),
    removeAborted: db.prepare(
      "DELETE FROM aborted_transactions WHERE partition_id = ? AND last_offset >= ? AND last_offset < ?",
    ),
    removeSegments: db.prepare("DELETE FROM segments WHERE partition_id = ?"),
    insertEpoch: prepareSave(db, "leader_epochs"),
    removeEpochs: db.prepare("DELETE FROM leader_epochs WHERE partition_id = ?"),
    saveProducer: prepareSave(db, "producers"),
    removeProducer: db.prepare("DELETE FROM producers WHERE partition_id = ? AND producer_id = ?"),
    removeProducers: db.prepare("DELETE FROM producers WHERE partition_id = ?"),
    countCommit: db.prepare("UPDATE meta SET commits = ?, next_partition_id = ?, staged_sequence = ?, checksum = ?"),
    truncateBatches: db.prepare(
      "DELETE FROM batches WHERE partition_id = ? AND base_offset >= ? AND last_offset >= ? RETURNING size_bytes",
    ),
    replaceBatches: db.prepare(
      `DELETE FROM batches WHERE partition_id = ? AND base_offset >= ? AND last_offset >= ? AND last_offset < ?
       AND base_offset < ? RETURNING last_offset, size_bytes, max_timestamp_ms`,
    ),
    removeBatchesBelow: db.prepare(
      "DELETE FROM batches WHERE partition_id = ? AND base_offset < ? AND last_offset < ?",
    ),
    saveQuorumState: prepareSave(db, "quorum_state"),
    saveSnapshot: prepareSave(db, "snapshots"),
    removeSnapshots: db.prepare("DELETE FROM snapshots"),
  };
}

export function prepareQueries(db: Database): Queries {
  return {
    selectAborted: db.prepare(SELECT_ABORTED),
    floorBatch: db.prepare(
      "SELECT base_offset, last_offset FROM batches WHERE partition_id = ? AND base_offset <= ? ORDER BY base_offset DESC LIMIT 1",
    ),
    // Totals the batches with last offset in [from, until). Parameters: id, lowest base offset, from, until, until.
    sumBytes: db.prepare(
      `SELECT sum(size_bytes) AS bytes, max(max_timestamp_ms) AS newest,
       sum(last_offset - base_offset + 1) AS offsets FROM batches
       WHERE partition_id = ? AND base_offset >= ? AND last_offset >= ? AND last_offset < ? AND base_offset < ?`,
    ),
    findNewest: db.prepare(
      `SELECT max_timestamp_ms FROM batches WHERE partition_id = ? AND base_offset >= ? AND last_offset >= ? AND last_offset < ?
       AND max_timestamp_ms >= ? LIMIT 1`,
    ),
  };
}
