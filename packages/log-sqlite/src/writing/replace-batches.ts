/**
 * Replaces an offset range with its compacted batches. In the active file, the old rows are deleted and new ones
 * inserted. In sealed files the old rows remain as dead rows, because `segments` now points to the range's new
 * location. This is one transaction, whose cost is proportional to the range.
 */
import { floorOf, newestOf, rangeOf } from "./truncate-log.ts";
import { type LogState, lowestFirst, mergeSegments, type Segment } from "./log-state.ts";
import type { ShardFile } from "../files/shard-file.ts";
import type { Shards } from "../files/shards.ts";
import type { AbortedRow } from "../files/statements.ts";

export interface OffsetSpan {
  readonly from: number;
  /** Exclusive. */
  readonly upTo: number;
}

export interface Survivor {
  readonly lastOffset: number;
  readonly sizeBytes: number;
  readonly maxTimestampMs: number;
  /** Compaction left nothing but its header. */
  readonly isEmpty: boolean;
}

/** The aborted transactions whose markers lie in the span, out of the index of the file that is written; in others they are dead with their rows. */
export function takeAborted(shards: Shards, file: ShardFile, log: LogState, { from, upTo }: OffsetSpan): AbortedRow[] {
  const aborted: AbortedRow[] = [];
  for (const { fromOffset, untilOffset, fileNo, abortedFrom } of log.segments) {
    const start = Math.max(from, fromOffset);
    const end = Math.min(upTo, untilOffset);
    if (abortedFrom === null || start >= end) continue;
    aborted.push(...(shards.file(fileNo)?.statements.selectAborted.all(log.id, start, end) ?? []));
  }
  const { selectAborted, removeAborted } = file.statements;
  if (upTo > log.tailFrom) aborted.push(...selectAborted.all(log.id, Math.max(from, log.tailFrom), upTo));
  removeAborted.run(log.id, from, upTo);
  return aborted;
}

/** Puts back those whose markers are left. Gives them. */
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

/** Takes everything with last offset in the span out of the log. The survivors' rows are put in afterwards, and `noteSurvivors` counts them. */
export function takeOut(shards: Shards, file: ShardFile, log: LogState, { from, upTo }: OffsetSpan): void {
  const segments: Segment[] = [];
  // Before the rows go: a segment may lie in the file that is written.
  for (const segment of log.segments) segments.push(...without(shards, log, segment, from, upTo));
  let newestGone = -1;
  for (const row of file.statements.replaceBatches.all(log.id, floorOf(file, log.id, from), from, upTo)) {
    if (row.last_offset < log.tailFrom) continue;
    log.tailBytes -= row.size_bytes;
    newestGone = Math.max(newestGone, row.max_timestamp_ms);
  }
  log.segments = segments;
  if (log.tailBytes === 0) log.tailMaxTimestampMs = -1;
  else if (newestGone >= log.tailMaxTimestampMs)
    log.tailMaxTimestampMs = newestIn(file, log, log.tailFrom, log.logEnd, newestGone);
}

/** Counts what was put into the file that is written: below the tail it is a segment there. */
export function noteSurvivors(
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
    const segment = { fromOffset: from, untilOffset, fileNo: file.fileNo, sizeBytes, maxTimestampMs, abortedFrom };
    log.segments = mergeSegments([...log.segments, segment].toSorted((a, b) => a.fromOffset - b.fromOffset));
  }
  log.maxTimestampMs = newestOf(log);
}

/** What is left of a segment on both sides of a span, counted without looking at what lies behind it. */
function without(shards: Shards, log: LogState, segment: Segment, from: number, upTo: number): Segment[] {
  const { fromOffset, untilOffset, fileNo } = segment;
  if (untilOffset <= from || fromOffset >= upTo) return [segment];
  const file = shards.file(fileNo);
  if (!file) return [];
  const gone = rangeOf(file, log.id, Math.max(fromOffset, from), Math.min(untilOffset, upTo));
  const left = fromOffset < from ? rangeOf(file, log.id, fromOffset, from) : null;
  const rightBytes = segment.sizeBytes - gone.bytes - (left?.bytes ?? 0);
  const parts: Segment[] = [];
  if (left) parts.push({ ...segment, untilOffset: from, sizeBytes: left.bytes, maxTimestampMs: left.newest });
  if (untilOffset > upTo) {
    const hasNewest = gone.newest < segment.maxTimestampMs && (left?.newest ?? -1) < segment.maxTimestampMs;
    const maxTimestampMs = hasNewest
      ? segment.maxTimestampMs
      : (shards.ask(fileNo, () => newestIn(file, log, upTo, untilOffset, segment.maxTimestampMs)) ??
        segment.maxTimestampMs);
    parts.push({ ...segment, fromOffset: upTo, sizeBytes: rightBytes, maxTimestampMs });
  }
  return parts.filter(({ sizeBytes }) => sizeBytes > 0);
}

/** Newest time in a range; mostly something there is as new as what was known. */
function newestIn(file: ShardFile, log: LogState, from: number, until: number, known: number): number {
  const row = file.statements.findNewest.get(log.id, floorOf(file, log.id, from), from, until, known);
  return row ? row.max_timestamp_ms : rangeOf(file, log.id, from, until).newest;
}
