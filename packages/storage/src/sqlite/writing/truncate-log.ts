/**
 * Truncates a log at either end. The log's state is exact immediately. Rows in sealed files remain as dead rows;
 * truncating the end also deletes the rows in the active file.
 */
import { NO_TIME_MS } from "@vitrine/storage/log";
import { METADATA_FILE_NO } from "../files/file-names.ts";
import type { LogState } from "./log-state.ts";
import type { ShardFile } from "../files/shard-file.ts";
import type { Shards } from "../files/shards.ts";
import { type Segment, unpackRange } from "./segments.ts";

/** Removes every batch that contains `offset` or a later one. The caller sets the log start offset. */
export function truncateEnd(shards: Shards, file: ShardFile, log: LogState, offset: number): void {
  const { statements } = file;
  const first = floorOf(file, log.id, offset);
  // Before the rows are deleted: a segment may be in the active file.
  const retained = log.segments.flatMap((segment) => segmentWithout(shards, log, segment, offset, Infinity));
  let dropped = 0;
  for (const { size_bytes } of statements.truncateBatches.all(log.id, first, offset)) dropped += size_bytes;
  statements.removeAborted.run(log.id, offset, Number.MAX_SAFE_INTEGER);
  if (offset < log.tailFrom) {
    log.tailFrom = offset;
    log.tailBytes = 0;
    log.segments = retained;
  } else log.tailBytes = remainder(log.tailBytes, dropped);
  log.logEnd = offset;
  log.highWatermark = Math.min(log.highWatermark, offset);
  log.cleanedTo = Math.min(log.cleanedTo, offset);
  const tail = log.tailBytes === 0 ? null : rangeOf(file, log.id, log.tailFrom, offset);
  log.tailMaxTimestampMs = tail?.newest ?? -1;
  log.maxTimestampMs = newestOf(log);
}

/** Advances the log start offset. Returns whether the segments changed. */
export function truncateStart(shards: Shards, file: ShardFile, log: LogState, offset: number): boolean {
  log.logStart = Math.max(log.logStart, offset);
  let changed = false;
  const first = log.segments[0];
  if (first && first.fromOffset < offset) {
    changed = true;
    log.segments = log.segments.flatMap((segment) => segmentWithout(shards, log, segment, 0, offset));
  }
  if (log.tailFrom < offset) {
    if (log.tailBytes > 0)
      log.tailBytes =
        offset >= log.logEnd ? 0 : remainder(log.tailBytes, rangeOf(file, log.id, log.tailFrom, offset).bytes);
    log.tailFrom = Math.min(offset, log.logEnd);
    if (log.tailBytes === 0) log.tailMaxTimestampMs = -1;
  }
  // The metadata log is never rotated: its prefix is deleted, and the pages are used again.
  if (file.fileNo === METADATA_FILE_NO) file.statements.removeBatchesBelow.run(log.id, offset, offset);
  log.maxTimestampMs = newestOf(log);
  return changed;
}

/** The log's max timestamp, computed from its segments and tail. */
export function newestOf(log: LogState): number {
  return log.segments.reduce((newest, segment) => Math.max(newest, segment.maxTimestampMs), log.tailMaxTimestampMs);
}

/** A damaged index may overstate a size. The rest must not count as empty then, because it would be dropped. */
export function remainder(sizeBytes: number, removedBytes: number): number {
  return removedBytes > sizeBytes ? 1 : sizeBytes - removedBytes;
}

/**
 * Returns the parts of a segment outside [from, upTo). If the file lacks some of the segment's bytes, they are
 * attributed to the parts that have offset gaps. Those parts then fail the size check too, and stay damaged (DF6).
 */
export function segmentWithout(shards: Shards, log: LogState, segment: Segment, from: number, upTo: number): Segment[] {
  const { fromOffset, untilOffset, fileNo } = segment;
  if (untilOffset <= from || fromOffset >= upTo) return [segment];
  if (fromOffset >= from && untilOffset <= upTo) return [];
  if (segment.packed)
    return unpackRange([segment], from, upTo).flatMap((part) => segmentWithout(shards, log, part, from, upTo));
  const count = (start: number, end: number) => {
    const totals = start < end ? shards.query(fileNo, (file) => rangeOf(file, log.id, start, end)) : null;
    const { bytes = 0, offsets = 0, newest = NO_TIME_MS } = totals ?? {};
    return { start, end, bytes, newest, gaps: Math.max(0, end - start - offsets) };
  };
  const left = count(fromOffset, from);
  const gone = count(Math.max(fromOffset, from), Math.min(untilOffset, upTo));
  const right = count(upTo, untilOffset);
  const missingBytes = segment.sizeBytes - left.bytes - gone.bytes - right.bytes;
  const bytesPerGap = missingBytes / Math.max(1, left.gaps + gone.gaps + right.gaps);
  return [left, right].flatMap(({ start, end, bytes, newest, gaps }) => {
    if (start >= end) return [];
    const part = { ...segment, fromOffset: start, untilOffset: end };
    if (missingBytes === 0) {
      // Retention trusts this bound, so it is lowered only if another part accounts for it.
      const isExplained = Math.max(left.newest, gone.newest, right.newest) === segment.maxTimestampMs;
      return bytes === 0
        ? []
        : [{ ...part, sizeBytes: bytes, maxTimestampMs: isExplained ? newest : part.maxTimestampMs }];
    }
    const chargedBytes = gaps === 0 ? 0 : Math.max(1, Math.round(gaps * bytesPerGap));
    return [{ ...part, sizeBytes: Math.max(1, Math.min(bytes, segment.sizeBytes) + chargedBytes) }];
  });
}

/** Bytes, covered offsets and newest timestamp of the batches with last offset in [from, until). */
export function rangeOf(
  file: ShardFile,
  id: number,
  from: number,
  until: number,
): { bytes: number; offsets: number; newest: number } {
  const floor = file.queries.floorBatch.get(id, from);
  const row = file.queries.sumBytes.get(id, floor?.base_offset ?? from, from, until, until);
  const belowFrom = floor && floor.last_offset >= from && floor.last_offset < until ? from - floor.base_offset : 0;
  return {
    bytes: row?.bytes ?? 0,
    offsets: (row?.offsets ?? 0) - belowFrom,
    newest: Math.max(NO_TIME_MS, row?.newest ?? NO_TIME_MS),
  };
}

/** The base offset of the last batch that starts at or before `offset`, where a scan must begin. */
export function floorOf(file: ShardFile, id: number, offset: number): number {
  return file.queries.floorBatch.get(id, offset)?.base_offset ?? offset;
}
