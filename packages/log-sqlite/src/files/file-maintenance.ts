/**
 * Keeps data files few and small: rotates them, moves logs between shards, and empties files that hold mostly dead
 * rows.
 */
import type { LogDescriptor } from "@vitrine/log";
import { floorOf } from "../writing/truncate-log.ts";
import { METADATA_SHARD } from "./file-names.ts";
import type { Leftovers } from "./leftovers.ts";
import { loadSideTables } from "../recovery/load-logs.ts";
import {
  type LogState,
  mergeSegments,
  NO_SIDE_TABLES,
  placeOf,
  type Segment,
  tailAsSegment,
} from "../writing/log-state.ts";
import type { SettledOptions } from "../options.ts";
import { type OpWriter, removeRows, saveWholeLog } from "../writing/op-writer.ts";
import { copyBatch, saveAborted } from "../writing/replace-batches.ts";
import type { ShardFile } from "./shard-file.ts";
import type { FileEntry, Shards } from "./shards.ts";
import { type AbortedRow, prepareStatements } from "./statements.ts";
import { DamagedRange, type PlaceReader } from "../reading/place-reader.ts";
import { ReadFiles } from "../reading/read-files.ts";
import type { BatchRow } from "../reading/read-statements.ts";
import type { Damage } from "../transfer/messages.ts";

/** Bound on what one step of copying forward moves, so that no commit waits long behind it. */
const COPY_STEP_BYTES = 1024 * 1024;

/**
 * A file is rotated to change its journal mode only once it has reached this share of its size limit, to keep the
 * number of files low.
 */
const LEFT_FILE_SHARE = 1 / 4;
/** A file that is written is worth emptying when it has grown to this share of its bound. */
const DEAD_FILE_SHARE = 1 / 8;

/** Whether a shard is to go on in its next file: this one is large or old, or another kind of file suits what comes by now. */
export function isOutgrown(file: ShardFile, { segmentBytes, segmentMs }: SettledOptions): boolean {
  if (file.sizeBytes >= segmentBytes || Date.now() - file.createdMs >= segmentMs || file.hasOutgrownPages) return true;
  const wantsRollback = file.journal === "wal" && file.wantedJournal === "rollback";
  return wantsRollback && file.sizeBytes >= segmentBytes * LEFT_FILE_SHARE;
}

/** Files that are written and hold little that is needed, as when a large topic was deleted: they are sealed early, so that they can be emptied. */
export function deadActiveFiles(shards: Shards, live: ReadonlyMap<number, number>, leftovers: Leftovers): ShardFile[] {
  const { segmentBytes, copyForwardBelow } = shards.options;
  return shards.active.filter((file) => {
    if (file.shard === METADATA_SHARD || file.sizeBytes < segmentBytes * DEAD_FILE_SHARE) return false;
    const liveBytes = live.get(file.fileNo) ?? 0;
    return (
      liveBytes < file.sizeBytes * copyForwardBelow ||
      leftovers.isWorthSealing(file.createdMs, file.sizeBytes, liveBytes)
    );
  });
}

/** Live bytes per file number. */
export function liveBytesByFile(logs: ReadonlyMap<string, LogState>): Map<number, number> {
  const live = new Map<number, number>();
  for (const log of logs.values()) {
    for (const { fileNo, sizeBytes } of log.segments) live.set(fileNo, (live.get(fileNo) ?? 0) + sizeBytes);
    live.set(log.fileNo, (live.get(log.fileNo) ?? 0) + log.tailBytes);
  }
  return live;
}

/** Begins the next file of a shard: it starts with a copy of everything known of the shard's logs, and from then on it tells the truth about them. */
export function rotate(shards: Shards, writer: OpWriter, old: ShardFile): void {
  const mine = [...writer.logs.values()].filter((log) => log.fileNo === old.fileNo);
  const side = loadSideTables(old);
  const moved = new Map<LogState, LogState>();
  shards.create(old.shard, { nextPartitionId: writer.nextPartitionId }, (db, fileNo) => {
    const statements = prepareStatements(db);
    for (const log of mine) {
      const next = inFile(log, fileNo, old);
      moved.set(log, next);
      saveWholeLog({ statements }, next, side.get(log.id) ?? NO_SIDE_TABLES);
    }
  });
  for (const [log, next] of moved) {
    Object.assign(log, next);
    writer.relocated.add(log.descriptor.key);
  }
}

/**
 * Moves the truth about logs to the file of another shard; their batches stay where they are. A crash in between leaves two rows of each, of which the newer
 * generation wins. All at once: a changed setting of the broker may concern thousands, and each commit is synced.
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
      const source = shards.truth(log.fileNo);
      const next = { ...inFile(log, target.fileNo, source), descriptor };
      // Rows that were cut off while the log lived elsewhere must not come back to life in its tail.
      target.statements.truncateBatches.all(log.id, floorOf(target, log.id, log.logEnd), log.logEnd);
      target.statements.removeAborted.run(log.id, log.logEnd, Number.MAX_SAFE_INTEGER);
      saveWholeLog(target, next, loadSideTables(source, log.id).get(log.id) ?? NO_SIDE_TABLES);
      moved.set(log, next);
    }
  });
  for (const source of new Set(Array.from(moved.keys(), ({ fileNo }) => shards.truth(fileNo))))
    transact(shards, source, writer.nextPartitionId, () => {
      for (const { fileNo, id } of moved.keys()) if (fileNo === source.fileNo) removeRows(source, id);
    });
  for (const [log, next] of moved) {
    Object.assign(log, next);
    writer.relocated.add(next.descriptor.key);
  }
}

/** Copies up to COPY_STEP_BYTES of live batches out of a sealed file that is mostly dead, or the one that is to be emptied. False when there is none. */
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
      if (budget <= 0) break;
      const at = log.segments.findIndex((segment) => segment.fileNo === entry.fileNo);
      const segment = log.segments[at];
      if (!segment) continue;
      try {
        const batches = batchesOf(files.reader(log.id, { ...placeOf(segment), path: entry.path }), segment, budget);
        writer.markChanged(log);
        copySegment(shards, log, at, batches);
        budget -= batches.sizeBytes;
      } catch (error) {
        if (!(error instanceof DamagedRange)) throw error;
        // The next step takes another file.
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

/** The beginning of a segment, as it lies in a file. */
interface SegmentStart {
  readonly rows: readonly BatchRow[];
  readonly sizeBytes: number;
  /** Exclusive: the end of the segment where all of it is here. */
  readonly until: number;
  readonly aborted: readonly AbortedRow[];
}

/** As much of a segment as the budget allows, and at least one batch. */
function batchesOf(source: PlaceReader, segment: Segment, budget: number): SegmentStart {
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

/** Puts the beginning of a segment into the file of the log's tail. */
function copySegment(
  shards: Shards,
  log: LogState,
  at: number,
  { rows, sizeBytes, until, aborted }: SegmentStart,
): void {
  const segment = log.segments[at]!;
  const target = shards.truth(log.fileNo);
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
    // The index of aborted transactions goes with the markers.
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
  log.segments = mergeSegments([
    ...log.segments.slice(0, at),
    ...parts.filter((part) => part.sizeBytes > 0),
    ...log.segments.slice(at + 1),
  ]);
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

/** The log as another file will tell of it: what was its tail becomes a segment. */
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

function transact(shards: Shards, file: ShardFile, nextPartitionId: number, work: () => void): void {
  file.begin();
  try {
    work();
    file.commit(nextPartitionId, shards.stagedSequence);
    shards.marker.note(file);
  } finally {
    file.rollback();
  }
}
