/**
 * Keeps data files few and small: rotates them, moves logs between shards, and empties files that hold mostly dead
 * rows.
 */
import type { LogDescriptor } from "@vitrine/storage/log";
import { floorOf } from "../writing/truncate-log.ts";
import { METADATA_SHARD } from "./file-names.ts";
import type { SpaceReclaimer } from "./space-reclaimer.ts";
import { loadSideTables, rowsOf, SIDE_TABLES } from "../recovery/load-logs.ts";
import { type LogState, NO_SIDE_TABLES, extentOf, tailAsSegment } from "../writing/log-state.ts";
import type { ResolvedOptions } from "../options.ts";
import { type OpWriter, removeRows, saveWholeLog } from "../writing/op-writer.ts";
import { copyBatch, saveAborted } from "../writing/replace-batches.ts";
import type { ShardFile } from "./shard-file.ts";
import type { FileEntry, Shards } from "./shards.ts";
import { type AbortedRow, prepareStatements } from "./statements.ts";
import { DamagedRange, type ExtentReader } from "../reading/extent-reader.ts";
import { ReadFiles } from "../reading/read-files.ts";
import type { BatchRow } from "../reading/read-statements.ts";
import type { Damage } from "../transfer/messages.ts";
import { prepareBulkSave, valuesOf } from "../damage/row-checksums.ts";
import { mergeSegments, type Segment, segmentInFile, unpackRange } from "../writing/segments.ts";
import { moveBlocks } from "./state-packing.ts";
import { unlessDamaged } from "../disk/disk-errors.ts";

/** Maximum bytes per copy-forward step, which bounds the delay for commits. */
const COPY_STEP_BYTES = 1024 * 1024;
/** The least that a segment counts towards a step, because its log's state is written too. */
const SEGMENT_COST_BYTES = 8 * 1024;

/**
 * A file is rotated to change its journal mode only once it has reached this share of its size limit, to keep the
 * number of files low.
 */
const JOURNAL_CHANGE_SHARE = 1 / 4;
/** An active file is sealed early for its dead rows only once it reaches this share of the size limit. */
const DEAD_FILE_SHARE = 1 / 8;
const DEAD_FILE_SHARE_ON_FULL_DISK = 1 / 64;

/** Whether to rotate the file, because of its size or age, or because the load needs another page size or journal. */
export function shouldRotate(file: ShardFile, { segmentBytes, segmentMs }: ResolvedOptions): boolean {
  if (file.sizeBytes >= segmentBytes || Date.now() - file.createdMs >= segmentMs || file.hasOutgrownPages) return true;
  const wantsRollback = file.journal === "wal" && file.wantedJournal === "rollback";
  return wantsRollback && file.sizeBytes >= segmentBytes * JOURNAL_CHANGE_SHARE;
}

/** Active files with little live data, as after a topic deletion. They are sealed early so that they can be emptied. */
export function deadActiveFiles(
  shards: Shards,
  live: ReadonlyMap<number, number>,
  reclaimer: SpaceReclaimer,
): ShardFile[] {
  const { segmentBytes, copyForwardBelow } = shards.options;
  const share = reclaimer.isSpaceLow ? DEAD_FILE_SHARE_ON_FULL_DISK : DEAD_FILE_SHARE;
  return shards.active.filter((file) => {
    // The state with which a file began is not dead space: its successor would begin with as much.
    const sizeBytes = file.sizeBytes - file.initialBytes;
    if (file.shard === METADATA_SHARD || sizeBytes < segmentBytes * share) return false;
    const liveBytes = live.get(file.fileNo) ?? 0;
    return liveBytes < sizeBytes * copyForwardBelow || reclaimer.isWorthSealing(file.createdMs, sizeBytes, liveBytes);
  });
}

/** Starts a shard's next file with its logs' rows, which refer to their blocks. It is authoritative from then on. */
export function rotate(shards: Shards, writer: OpWriter, old: ShardFile): void {
  const logs = [...writer.logs.values()].filter((log) => log.fileNo === old.fileNo);
  const side = SIDE_TABLES.map((table) => ({ table, rows: rowsOf(old, table) }));
  // Most files have no aborted transaction, which saves a query per log.
  const hasNoAborted = unlessDamaged(() => old.db.prepare("SELECT 1 FROM aborted_transactions").get() === undefined);
  const source = hasNoAborted ? { commits: old.commits, abortedIn: () => [] } : old;
  const moved = new Map<LogState, LogState>();
  shards.create(old.shard, { nextPartitionId: writer.nextPartitionId }, (db, fileNo) => {
    const bulk = {
      savePartition: prepareBulkSave(db, "partitions"),
      insertSegment: prepareBulkSave(db, "segments"),
      savePackedState: prepareBulkSave(db, "packed_state"),
    };
    const statements = { ...prepareStatements(db), ...bulk };
    for (const log of logs) {
      const next = inFile(log, fileNo, source);
      moved.set(log, next);
      saveWholeLog({ statements }, next, NO_SIDE_TABLES);
    }
    for (const save of Object.values(bulk)) save.flush();
    for (const { table, rows } of side) {
      const save = prepareBulkSave(db, table);
      for (const row of rows) save.run(...valuesOf(table, row));
      save.flush();
    }
  });
  for (const [log, next] of moved) {
    Object.assign(log, next);
    writer.relocated.add(log.descriptor.key);
  }
}

/**
 * Moves the state of logs to another shard's active file; their batches stay in place. A crash midway leaves two rows
 * per log, and the higher generation wins. The logs move together, because a broker setting may affect thousands and
 * every commit is synced.
 */
export function moveLogs(
  shards: Shards,
  writer: OpWriter,
  logs: ReadonlyMap<LogState, LogDescriptor>,
  target: ShardFile,
): void {
  const moved = new Map<LogState, LogState>();
  transact(shards, target, writer.nextPartitionId, () => {
    for (const [log, descriptor] of logs) {
      const source = shards.activeFile(log.fileNo);
      const next = { ...inFile(log, target.fileNo, source), descriptor };
      // Delete rows that were truncated while the log was in another shard, or they would reappear in its tail.
      target.statements.truncateBatches.all(log.id, floorOf(target, log.id, log.logEnd), log.logEnd);
      target.statements.removeAborted.run(log.id, log.logEnd, Number.MAX_SAFE_INTEGER);
      saveWholeLog(target, next, loadSideTables(source, log.id).get(log.id) ?? NO_SIDE_TABLES);
      moved.set(log, next);
    }
  });
  for (const source of new Set(Array.from(moved.keys(), ({ fileNo }) => shards.activeFile(fileNo))))
    transact(shards, source, writer.nextPartitionId, () => {
      for (const { fileNo, id } of moved.keys()) if (fileNo === source.fileNo) removeRows(source, id);
    });
  for (const [log, next] of moved) {
    Object.assign(log, next);
    writer.relocated.add(next.descriptor.key);
  }
}

/**
 * Copies up to COPY_STEP_BYTES of live data out of a sealed file that is mostly dead or is selected as `emptied`.
 * Returns false if there is no such file.
 */
export function copyForwardStep(
  shards: Shards,
  writer: OpWriter,
  live: ReadonlyMap<number, number>,
  emptied: number | null,
  { commit, onDamage }: { readonly commit: () => void; readonly onDamage: (key: string, damage: Damage) => void },
): boolean {
  const entry = worthEmptying(shards, live, emptied);
  if (!entry) return false;
  let budget = COPY_STEP_BYTES;
  const files = new ReadFiles();
  writer.done.clear();
  try {
    for (const log of writer.logs.values()) {
      budget -= moveBlocks(shards, writer, log, entry.fileNo, budget);
      if (budget <= 0) break;
      const segment = segmentInFile(log.segments, entry.fileNo);
      if (!segment) continue;
      try {
        const batches = batchesOf(files.reader(log.id, { ...extentOf(segment), path: entry.path }), segment, budget);
        writer.markChanged(log);
        copySegment(shards, log, segment, batches);
        budget -= Math.max(batches.sizeBytes, SEGMENT_COST_BYTES);
      } catch (error) {
        if (!(error instanceof DamagedRange)) throw error;
        // The next step skips this file.
        onDamage(log.descriptor.key, error.damage);
        break;
      }
    }
  } finally {
    files.forgetAll();
  }
  writer.flush();
  commit();
  return true;
}

/** The first batches of a segment. */
interface SegmentStart {
  readonly rows: readonly BatchRow[];
  readonly sizeBytes: number;
  /** The exclusive end offset, which equals the segment's if all of its batches fit. */
  readonly until: number;
  readonly aborted: readonly AbortedRow[];
}

/** As much of a segment as the budget allows, and at least one batch. */
function batchesOf(source: ExtentReader, segment: Segment, budget: number): SegmentStart {
  const { fromOffset, untilOffset } = segment;
  const rows: BatchRow[] = [];
  let sizeBytes = 0;
  let until = untilOffset;
  for (const row of source.batches(fromOffset, untilOffset)) {
    if (sizeBytes >= budget) {
      until = rows.at(-1)!.last_offset + 1;
      break;
    }
    rows.push(row);
    sizeBytes += row.size_bytes;
  }
  const aborted = [...source.aborted(fromOffset, until)];
  return { rows, sizeBytes, until, aborted };
}

/** Copies the start of a segment into the log's active file. */
function copySegment(
  shards: Shards,
  log: LogState,
  segment: Segment,
  { rows, sizeBytes, until, aborted }: SegmentStart,
): void {
  const target = shards.activeFile(log.fileNo);
  const { statements } = target;
  let newest = -1;
  if (rows[0]) {
    statements.replaceBatches.all(
      log.id,
      floorOf(target, log.id, segment.fromOffset),
      segment.fromOffset,
      until,
      until,
    );
    // Aborted transactions are stored in the same file as their markers.
    statements.removeAborted.run(log.id, segment.fromOffset, until);
  }
  for (const row of rows) {
    copyBatch(statements, log.id, row);
    newest = Math.max(newest, row.max_timestamp_ms);
  }
  for (const row of aborted) saveAborted(target, log.id, row);
  const copy = {
    ...segment,
    fileNo: target.fileNo,
    untilOffset: until,
    sizeBytes,
    maxTimestampMs: newest,
    fileCommits: 0,
  };
  const rest = { ...segment, fromOffset: until, sizeBytes: Math.max(1, segment.sizeBytes - sizeBytes) };
  const parts = until === segment.untilOffset ? [copy] : [copy, rest];
  log.segments = mergeSegments(
    unpackRange(log.segments, segment.fromOffset, segment.untilOffset).flatMap((other) =>
      other.fromOffset === segment.fromOffset ? parts.filter((part) => part.sizeBytes > 0) : [other],
    ),
  );
}

function worthEmptying(shards: Shards, live: ReadonlyMap<number, number>, emptied: number | null): FileEntry | null {
  for (const entry of shards.sealedFiles) {
    if (shards.isDamaged(entry.fileNo)) continue;
    const bytes = live.get(entry.fileNo) ?? 0;
    const isMostlyDead = () => bytes < shards.sealedBytes(entry.fileNo) * shards.options.copyForwardBelow;
    if (bytes > 0 && (entry.fileNo === emptied || isMostlyDead())) return entry;
  }
  return null;
}

/** The log's state for a new active file, in which its former tail is a segment. */
export function inFile(log: LogState, fileNo: number, before: Pick<ShardFile, "commits" | "abortedIn">): LogState {
  return {
    ...log,
    fileNo,
    generation: log.generation + 1,
    segments: mergeSegments([...log.segments, ...tailAsSegment(log, before)]).map((segment) =>
      segment.fileNo === log.fileNo ? { ...segment, fileCommits: before.commits } : segment,
    ),
    tailFrom: log.logEnd,
    tailBytes: 0,
    tailMaxTimestampMs: -1,
  };
}

export function transact(shards: Shards, file: ShardFile, nextPartitionId: number, work: () => void): void {
  file.begin();
  try {
    work();
    file.commit(nextPartitionId, shards.stagedSequence);
    shards.marker.record(file);
  } finally {
    file.rollback();
  }
}
