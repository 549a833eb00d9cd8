/**
 * Replaces an offset range with compacted or repaired batches. In the active file, old rows are deleted and new ones
 * inserted. In sealed files the old rows remain as dead rows, because `segments` now points to the range's new
 * location. This is one transaction, whose cost is proportional to the range.
 */
import { floorOf, newestOf, rangeOf, remainder, segmentWithout } from "./truncate-log.ts";
import { type LogState, lowestFirst } from "./log-state.ts";
import type { ShardFile } from "../files/shard-file.ts";
import type { Shards } from "../files/shards.ts";
import type { AbortedRow, Statements } from "../files/statements.ts";
import type { AbortedTransaction } from "@vitrine/storage/log";
import { verifiedRow } from "../damage/row-checksums.ts";
import type { BatchRow } from "../reading/read-statements.ts";
import { batchOf } from "./batch-header.ts";
import { mergeSegments, type Segment, segmentsIn, unpackRange } from "./segments.ts";

export interface OffsetSpan {
  readonly from: number;
  /** Exclusive. */
  readonly upTo: number;
  /** Present in a repair. */
  readonly aborted?: readonly AbortedTransaction[];
}

export interface Survivor {
  readonly lastOffset: number;
  readonly sizeBytes: number;
  readonly maxTimestampMs: number;
  /** Compaction left nothing but its header. */
  readonly isEmpty: boolean;
}

/**
 * The aborted transactions whose markers are in the span: a repair's own, or the stored ones. Null if those are
 * damaged.
 */
export function abortedOf(shards: Shards, file: ShardFile, log: LogState, span: OffsetSpan): AbortedRow[] | null {
  if (span.aborted)
    return span.aborted.map(({ lastOffset, firstOffset, producerId, lastStableOffset }) => ({
      last_offset: lastOffset,
      first_offset: firstOffset,
      producer_id: producerId,
      last_stable_offset: lastStableOffset,
    }));
  const aborted: AbortedRow[] = [];
  const tail = { fromOffset: log.tailFrom, untilOffset: Infinity, fileNo: file.fileNo, abortedFrom: 0 };
  const segments = segmentsIn(log.segments, span.from, span.upTo);
  for (const { fromOffset, untilOffset, fileNo, abortedFrom } of [...segments, tail]) {
    const start = Math.max(span.from, fromOffset);
    const end = Math.min(span.upTo, untilOffset);
    if (abortedFrom === null || start >= end) continue;
    const rows = shards.query(fileNo, (source) =>
      source.abortedIn(log.id, start, end).map((row) => verifiedRow("aborted_transactions", row)),
    );
    if (!rows) return null;
    aborted.push(...rows);
  }
  return aborted;
}

/** Inserts a verified batch from another file. */
export function copyBatch({ insertBatch }: Statements, id: number, { bytes, max_timestamp_ms }: BatchRow): void {
  const { baseOffset, lastOffset, leaderEpoch, recordCount, crc } = batchOf(bytes).meta;
  insertBatch.run(id, baseOffset, lastOffset, leaderEpoch, max_timestamp_ms, recordCount, bytes.length, crc, bytes);
}

/** Reinserts and returns the aborted transactions whose markers survive. */
export function putAborted(
  file: ShardFile,
  log: LogState,
  aborted: readonly AbortedRow[],
  survivors: readonly Survivor[],
): AbortedRow[] {
  if (aborted.length === 0) return [];
  const markers = new Set(survivors.flatMap(({ lastOffset, isEmpty }) => (isEmpty ? [] : [lastOffset])));
  const left = aborted.filter((row) => markers.has(row.last_offset));
  for (const row of left) saveAborted(file, log.id, row);
  return left;
}

export function saveAborted({ statements }: ShardFile, id: number, row: AbortedRow): void {
  statements.saveAborted.run(id, row.last_offset, row.first_offset, row.producer_id, row.last_stable_offset);
}

/** Removes the batches with last offset in the span. The caller then inserts the survivors and calls `addSurvivors`. */
export function removeRange(shards: Shards, file: ShardFile, log: LogState, { from, upTo, aborted }: OffsetSpan): void {
  // Computed before the rows are deleted, because a segment may be in the active file.
  const segments = unpackRange(log.segments, from, upTo).flatMap((segment) => {
    if (segment.untilOffset <= from || segment.fromOffset >= upTo) return [segment];
    const isVerified = !aborted && !shards.isDamaged(segment.fileNo);
    const parts = isVerified
      ? shards.query(segment.fileNo, (source) => without(source, log, segment, from, upTo))
      : null;
    return parts ?? segmentWithout(shards, log, segment, from, upTo);
  });
  file.statements.removeAborted.run(log.id, from, upTo);
  let newestRemoved = -1;
  for (const row of file.statements.replaceBatches.all(log.id, floorOf(file, log.id, from), from, upTo, upTo)) {
    if (row.last_offset < log.tailFrom) continue;
    log.tailBytes = remainder(log.tailBytes, row.size_bytes);
    newestRemoved = Math.max(newestRemoved, row.max_timestamp_ms);
  }
  log.segments = segments;
  if (log.tailBytes === 0) log.tailMaxTimestampMs = -1;
  else if (newestRemoved >= log.tailMaxTimestampMs)
    log.tailMaxTimestampMs = newestIn(file, log, log.tailFrom, log.logEnd, newestRemoved);
}

/** Adds the inserted batches to the log's state. Those below the tail form a segment in the active file. */
export function addSurvivors(
  file: ShardFile,
  log: LogState,
  { from, upTo }: OffsetSpan,
  survivors: readonly Survivor[],
  aborted: readonly AbortedRow[],
): void {
  let sizeBytes = 0;
  let maxTimestampMs = -1;
  for (const survivor of survivors) {
    if (survivor.lastOffset >= log.tailFrom) {
      log.tailBytes += survivor.sizeBytes;
      log.tailMaxTimestampMs = Math.max(log.tailMaxTimestampMs, survivor.maxTimestampMs);
    } else {
      sizeBytes += survivor.sizeBytes;
      maxTimestampMs = Math.max(maxTimestampMs, survivor.maxTimestampMs);
    }
  }
  const untilOffset = Math.min(upTo, log.tailFrom);
  if (sizeBytes > 0) {
    const abortedFrom = lowestFirst(aborted);
    const segment = {
      fromOffset: from,
      untilOffset,
      fileNo: file.fileNo,
      sizeBytes,
      maxTimestampMs,
      abortedFrom,
      fileCommits: 0,
    };
    log.segments = mergeSegments([...log.segments, segment].toSorted((a, b) => a.fromOffset - b.fromOffset));
  }
  log.maxTimestampMs = newestOf(log);
}

/** Like `segmentWithout`, for a segment that compaction has just verified up to `upTo`. It does not count the rest. */
function without(file: ShardFile, log: LogState, segment: Segment, from: number, upTo: number): Segment[] | null {
  const { fromOffset, untilOffset } = segment;
  const gone = rangeOf(file, log.id, Math.max(fromOffset, from), Math.min(untilOffset, upTo));
  const left = fromOffset < from ? rangeOf(file, log.id, fromOffset, from) : null;
  const rightBytes = segment.sizeBytes - gone.bytes - (left?.bytes ?? 0);
  if (rightBytes <= 0 || untilOffset <= upTo) return null;
  const parts: Segment[] = [];
  if (left) parts.push({ ...segment, untilOffset: from, sizeBytes: left.bytes, maxTimestampMs: left.newest });
  const hasNewest = gone.newest < segment.maxTimestampMs && (left?.newest ?? -1) < segment.maxTimestampMs;
  const maxTimestampMs = hasNewest
    ? segment.maxTimestampMs
    : newestIn(file, log, upTo, untilOffset, segment.maxTimestampMs);
  parts.push({ ...segment, fromOffset: upTo, sizeBytes: rightBytes, maxTimestampMs });
  return parts.filter(({ sizeBytes }) => sizeBytes > 0);
}

/** The max timestamp in a range. A batch with the previous maximum usually remains, which avoids a full scan. */
function newestIn(file: ShardFile, log: LogState, from: number, until: number, known: number): number {
  const row = file.queries.findNewest.get(log.id, floorOf(file, log.id, from), from, until, known);
  return row ? row.max_timestamp_ms : rangeOf(file, log.id, from, until).newest;
}
