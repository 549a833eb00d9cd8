/**
 * Reads the state needed at start-up from the side tables of the active files. It reads no batches, whatever the size
 * of the log.
 */
import { Offset, Uuid } from "@vitrine/core";
import type {
  ArrivalMark,
  StoredLeaderWrites,
  EpochEntry,
  LogKey,
  ProducerEntry,
  QuorumStateRecord,
  SnapshotFile,
} from "@vitrine/storage/log";
import type { LogState, SideTables } from "../writing/log-state.ts";
import { producerOf } from "../writing/producer-rows.ts";
import { locking } from "../disk/foreign-locks.ts";
import type { ShardFile } from "../files/shard-file.ts";
import type { Shards } from "../files/shards.ts";
import type { PackedStateRow, PartitionRow, ProducerRow, SegmentRow } from "../files/statements.ts";
import type { Database } from "better-sqlite3";
import { type CheckedTable, verifiedRow } from "../damage/row-checksums.ts";
import { FORMAT_4_TABLES, hasFormat4Tables, hasOptionalTable, OPTIONAL_TABLES } from "../files/schema.ts";
import { epochsIn } from "../writing/epoch-rows.ts";
import { type PackedState, packedStateOf } from "../writing/log-blocks.ts";
import type { Segment } from "../writing/segments.ts";
import { loadBlocks } from "./load-blocks.ts";

export const SIDE_TABLES = [
  "leader_epochs",
  "packed_epochs",
  "producers",
  "purged_offsets",
  "arrivals",
  "leader_writes",
] as const;

interface StateSource {
  readonly db: Database;
  readonly onCorrected?: (table: CheckedTable) => void;
}

export interface LoadedStates {
  readonly logs: Map<string, LogState>;
  /** Superseded rows left by an interrupted move between shards. They must be deleted. */
  readonly stale: readonly { readonly file: ShardFile; readonly id: number }[];
  readonly nextPartitionId: number;
}

/** Loads every log's state from the active files, and the blocks to which it refers. */
export function loadStates(shards: Shards): LoadedStates {
  const logs = new Map<string, LogState>();
  const stale: { file: ShardFile; id: number }[] = [];
  let nextPartitionId = 1;
  for (const file of shards.active) {
    nextPartitionId = Math.max(nextPartitionId, file.nextPartitionId);
    for (const state of locking(file.path, () => statesIn(file, file.fileNo))) {
      nextPartitionId = Math.max(nextPartitionId, state.id + 1);
      const other = logs.get(state.descriptor.key);
      // A log that was removed and created again has a higher id.
      if (other && (other.id - state.id || other.generation - state.generation) > 0) stale.push({ file, id: state.id });
      else {
        if (other) stale.push({ file: shards.activeFile(other.fileNo), id: other.id });
        logs.set(state.descriptor.key, state);
      }
    }
  }
  loadBlocks(logs.values(), (no) => (shards.isActive(no) ? shards.activeFile(no).db : shards.pathOf(no)));
  return { logs, stale, nextPartitionId };
}

/** Files of earlier formats lack some tables. */
export function hasTable(db: Database, table: CheckedTable): boolean {
  if (OPTIONAL_TABLES.includes(table)) return hasOptionalTable(db, table);
  return !FORMAT_4_TABLES.includes(table) || hasFormat4Tables(db);
}

/** Reads and verifies the rows of a table, or of one partition in it. */
export function rowsOf<Row extends object>({ db, onCorrected }: StateSource, table: CheckedTable, id?: number): Row[] {
  if (!hasTable(db, table)) return [];
  const rows =
    id === undefined
      ? db.prepare<[], Row>(`SELECT * FROM ${table}`).all()
      : db.prepare<[number], Row>(`SELECT * FROM ${table} WHERE partition_id = ?`).all(id);
  return rows.map((row) => {
    const verified = verifiedRow(table, row);
    if (verified !== row) onCorrected?.(table);
    return verified;
  });
}

/** The logs as one file describes them, without the bytes of their blocks. */
export function statesIn(file: StateSource, fileNo: number): LogState[] {
  const segments = Map.groupBy(rowsOf<SegmentRow>(file, "segments"), (row) => row.partition_id);
  const packedStates = packedStatesIn(file);
  return rowsOf<PartitionRow>(file, "partitions").map((row) => {
    const packed = packedStates.get(row.id);
    const all = [...(segments.get(row.id)?.map(segmentOf) ?? []), ...(packed?.segments ?? [])];
    all.sort((a, b) => a.fromOffset - b.fromOffset);
    return { ...stateOf(row, fileNo, all), producerBlocks: packed?.producerBlocks ?? [] };
  });
}

/** By partition id. */
export function packedStatesIn(file: StateSource): Map<number, PackedState> {
  return new Map(rowsOf<PackedStateRow>(file, "packed_state").map((row) => [row.partition_id, packedStateOf(row)]));
}

/** The side tables by partition id: of every partition in a file, or of one. */
export function loadSideTables(file: StateSource, only?: number): Map<number, SideTables> {
  const tables = new Map<
    number,
    {
      epochs: EpochEntry[];
      producers: ProducerEntry[];
      purgedTo?: Offset;
      arrivals?: ArrivalMark[];
      leaderWrites?: StoredLeaderWrites;
    }
  >();
  const of = (id: number) => {
    return tables.getOrInsertComputed(id, () => ({ epochs: [], producers: [] }));
  };
  for (const row of rowsOf<{ partition_id: number; bytes: Buffer }>(file, "packed_epochs", only))
    of(row.partition_id).epochs = epochsIn(row.bytes);
  const epochs = rowsOf<{ partition_id: number; epoch: number; start_offset: number }>(file, "leader_epochs", only);
  for (const row of epochs.toSorted((a, b) => a.epoch - b.epoch))
    of(row.partition_id).epochs.push({ epoch: row.epoch, startOffset: Offset(row.start_offset) });
  for (const row of rowsOf<ProducerRow>(file, "producers", only)) of(row.partition_id).producers.push(producerOf(row));
  for (const row of rowsOf<{ partition_id: number; purged_to: number }>(file, "purged_offsets", only))
    of(row.partition_id).purgedTo = Offset(row.purged_to);
  for (const row of rowsOf<{ partition_id: number; marks: string }>(file, "arrivals", only))
    of(row.partition_id).arrivals = JSON.parse(row.marks) as ArrivalMark[];
  for (const row of rowsOf<{ partition_id: number; state: string }>(file, "leader_writes", only))
    of(row.partition_id).leaderWrites = JSON.parse(row.state) as StoredLeaderWrites;
  return tables;
}

export function quorumStateOf(file: StateSource): QuorumStateRecord | null {
  const [row] = rowsOf<{ leader_epoch: number; leader_id: number; voted_id: number; voted_directory_id: string }>(
    file,
    "quorum_state",
  );
  if (!row) return null;
  return {
    leaderEpoch: row.leader_epoch,
    leaderId: row.leader_id,
    votedId: row.voted_id,
    votedDirectoryId: Uuid(row.voted_directory_id),
  };
}

export function snapshotOf(file: StateSource): SnapshotFile | null {
  const row = rowsOf<{ end_offset: number; epoch: number; bytes: Buffer }>(file, "snapshots").at(-1);
  return row ? { endOffset: Offset(row.end_offset), epoch: row.epoch, bytes: new Uint8Array(row.bytes) } : null;
}

/** Earlier formats lack some columns. */
export function segmentOf(row: SegmentRow): Segment {
  return {
    fromOffset: row.from_offset,
    untilOffset: row.until_offset,
    fileNo: row.file_no,
    sizeBytes: row.size_bytes,
    maxTimestampMs: row.max_timestamp_ms,
    abortedFrom: row.aborted_from ?? null,
    fileCommits: row.file_commits ?? 0,
  };
}

export function stateOf(row: PartitionRow, fileNo: number, segments: Segment[]): LogState {
  return {
    id: row.id,
    descriptor: {
      key: row.log_key as LogKey,
      topicId: Uuid(row.topic_id),
      partition: row.partition,
      topicName: row.topic_name,
      retentionClass: row.retention_class,
    },
    generation: row.generation,
    logStart: row.log_start,
    logEnd: row.log_end,
    highWatermark: row.high_watermark,
    maxTimestampMs: row.max_timestamp_ms,
    fileNo,
    segments,
    producerBlocks: [],
    tailFrom: row.tail_from,
    tailBytes: row.tail_bytes,
    tailMaxTimestampMs: row.tail_max_timestamp_ms,
    cleanedTo: row.cleaned_to ?? 0,
    cleanings: row.cleanings ?? 0,
  };
}
