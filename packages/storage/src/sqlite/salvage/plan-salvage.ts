/**
 * Decides what one log takes from a file that was set aside, without changing anything (DF18, DF19).
 *
 * When a shard's newest file is damaged, its logs fall back to their state in the previous file. That is the known log.
 * The damaged file may still have the later batches, and any of three descriptions of the log: its `partitions` row,
 * its segments (which older files hold which offsets), and its side tables (leader epochs and producers). Each is null
 * if it cannot be trusted. The planned log is:
 *
 *     logStart                  sharedEnd               tailFrom                 logEnd
 *        | as in the known log     | in the file's segments, | batches to copy      |
 *        |                         | or else damage          | from the file        |
 *
 * Usually `sharedEnd` and `tailFrom` are both the known log's end. The plan guarantees that:
 *
 * - Only verified batches are copied. The tail stops at the first damage, even if intact batches follow it.
 * - Missing offsets are never passed off as a compaction gap. They end the tail, or lie in a damaged segment.
 * - The known log is truncated only if the file shows a truncation, and is not an outdated copy.
 * - `isComplete` is true only with proof, because the caller then stops waiting for the file (DF21).
 */
import { EpochCache } from "@vitrine/storage/log";
import { unlessDamaged } from "../disk/disk-errors.ts";
import type { Shards } from "../files/shards.ts";
import type { AbortedRow } from "../files/statements.ts";
import {
  type LogState,
  lowestFirst,
  newLogState,
  NO_SIDE_TABLES,
  type SideTables,
  tailAsSegment,
} from "../writing/log-state.ts";
import { newestOf, segmentWithout } from "../writing/truncate-log.ts";
import { ReplayedState } from "./replayed-state.ts";
import { NO_END, type SalvageSource, type SourceLog } from "./salvage-source.ts";
import type { Segment } from "../writing/segments.ts";

/** Stands for the active file, which may not exist yet. */
export const TARGET_FILE_NO = -1;

/** A log as the directory has it now, with all of its state unpacked. */
interface KnownLog {
  readonly state: LogState;
  readonly side: SideTables;
}

export interface SalvagePlan {
  /** Its tail and its segments in TARGET_FILE_NO are still to be copied. */
  readonly state: LogState;
  readonly side: SideTables;
  /** Those of all copied ranges. */
  readonly aborted: readonly AbortedRow[];
  /** False if the log has all of this already. */
  readonly isChange: boolean;
  /** The file provably has no further record of the log. */
  readonly isComplete: boolean;
  /** The log ends exactly where it did in the file. */
  readonly isAtFileEnd: boolean;
}

interface Salvage {
  readonly shards: Shards;
  readonly source: SalvageSource;
  readonly log: SourceLog;
  /** The same log in an earlier state; null if it began in the file. */
  readonly known: KnownLog | null;
  /** The file is not an outdated copy. */
  readonly isCurrent: boolean;
}

/** Where the log's older batches are, and where the batches to append begin. */
interface Layout {
  readonly logStart: number;
  readonly segments: Segment[];
  readonly tailFrom: number;
  readonly cleanedTo: number;
  /** The segments are the file's own. */
  readonly isOwn: boolean;
}

/** The batches from `tailFrom` that can be copied. */
interface Tail {
  readonly logEnd: number;
  readonly tailBytes: number;
  readonly tailMaxTimestampMs: number;
  /** The scan ended because the file has no more batches of the log, and not at damage or a suspicious gap. */
  readonly isWhole: boolean;
}

/** Returns null if the file's batches cannot be shown to continue the log. */
export function planSalvage(salvage: Salvage): SalvagePlan | null {
  const { source, log, known } = salvage;
  const sharedEnd = known ? sharedEndOf(salvage, known) : 0;
  if (sharedEnd === null) return null;
  const layout = layoutFor(salvage, sharedEnd);
  const { logStart, tailFrom } = layout;

  // Above `sharedEnd`, the known high watermark refers to batches that were truncated, and not to their replacements.
  const knownHighWatermark = Math.min(known?.state.highWatermark ?? 0, sharedEnd);
  const highWatermark = Math.max(log.row?.highWatermark ?? 0, knownHighWatermark);
  const replayed = new ReplayedState(known?.side ?? NO_SIDE_TABLES, sharedEnd, highWatermark);
  // Batches below the tail are expired or stored elsewhere, but a producer's state may rest on them.
  unlessDamaged(() => source.batches(log.id, sharedEnd, tailFrom).forEach((batch) => replayed.append(batch)));
  const tail = scanTail(salvage, tailFrom, replayed);

  const filled = layout.segments.map((segment) => fill(salvage, segment));
  const segments = filled.map(({ segment }) => segment);
  const state = plannedState(salvage, { ...layout, segments }, tail, highWatermark);
  // Of two rows for one transaction, the later is kept. A stored row is better than a rebuilt one, whose transaction
  // may have begun before the first replayed batch.
  const aborted = [
    ...replayed.aborted.filter(({ last_offset }) => last_offset >= tailFrom),
    ...(source.abortedIn(log.id, tailFrom, tail.logEnd) ?? []),
    ...filled.flatMap((part) => part.aborted),
  ];

  // The file's side tables describe the log at its end in the file. For a log that ends earlier, they would list
  // batches that it lacks, and a producer's retry of one would be dropped as a duplicate.
  const isAtFileEnd = endsAsInFile(log, layout, tail, sharedEnd);
  const storedSide = isAtFileEnd ? source.sideOf(log.id) : null;
  return {
    state,
    side: storedSide ?? replayed.sideFrom(logStart),
    aborted,
    isAtFileEnd,
    isChange: known === null || changesLog(known.state, state, sharedEnd),
    isComplete: tail.isWhole && accountsForOlderBatches(salvage, segments),
  };
}

function plannedState({ log, known }: Salvage, layout: Layout, tail: Tail, highWatermark: number): LogState {
  const { id, row } = log;
  const { logStart, tailFrom, segments, cleanedTo } = layout;
  const { logEnd, tailBytes, tailMaxTimestampMs } = tail;
  const generation = Math.max(row?.generation ?? 0, known?.state.generation ?? 0) + 1;
  const state = {
    ...newLogState(id, known?.state.descriptor ?? log.descriptor, TARGET_FILE_NO, generation),
    logStart,
    segments,
    tailFrom,
    logEnd,
    tailBytes,
    tailMaxTimestampMs,
    // Damage may have ended the log below the offsets that the file recorded.
    highWatermark: Math.max(logStart, Math.min(highWatermark, logEnd)),
    cleanedTo: Math.min(cleanedTo, logEnd),
    cleanings: Math.max(row?.cleanings ?? 0, known?.state.cleanings ?? 0),
  };
  state.maxTimestampMs = newestOf(state);
  return state;
}

function endsAsInFile({ row }: SourceLog, layout: Layout, tail: Tail, sharedEnd: number): boolean {
  if (!tail.isWhole) return false;
  if (row) return row.logEnd === tail.logEnd;
  // The file's end is not recorded. If the plan takes neither offsets nor segments from the file, its end is only the
  // known log's, which may be beyond the file's.
  return tail.logEnd > sharedEnd || layout.isOwn;
}

function changesLog(known: LogState, planned: LogState, sharedEnd: number): boolean {
  // After a truncation, other batches may bring the log to the same end again.
  const isTruncated = sharedEnd !== known.logEnd;
  const copiesSegment = planned.segments.some(({ fileNo }) => fileNo === TARGET_FILE_NO);
  return isTruncated || copiesSegment || planned.logEnd !== known.logEnd || planned.logStart !== known.logStart;
}

/** Whether the file provably has nothing more for the offsets below the tail. */
function accountsForOlderBatches({ source, log }: Salvage, segments: readonly Segment[]): boolean {
  // Without the row, it takes both other descriptions to tell where the log and its tail begin.
  const isDescribed = log.row !== null || (source.sideOf(log.id) !== null && source.segmentsOf(log.id) !== null);
  // A segment that still names the file is one that could not be copied.
  return isDescribed && segments.every(({ fileNo }) => fileNo !== source.entry.fileNo);
}

/**
 * Where the known log stops being a prefix of the file's, which may have been truncated. Two batches with the same
 * offset and leader epoch have the same history. Returns null if damage prevents the comparison, or an outdated copy
 * disagrees with the log.
 */
function sharedEndOf({ source, log, isCurrent }: Salvage, { state, side }: KnownLog): number | null {
  const from = Math.max(state.logStart, log.row?.tailFrom ?? 0);
  const epochs = new EpochCache(side.epochs);
  return unlessDamaged(() => {
    for (const batch of source.batches(log.id, from, NO_END)) {
      if (batch.base_offset >= state.logEnd) break;
      const epoch = epochs.epochAt(batch.base_offset);
      // An outdated copy may have batches that were truncated later.
      if (epoch >= 0 && epoch !== batch.leader_epoch) return isCurrent ? batch.base_offset : null;
      if (batch.last_offset + 1 >= state.logEnd) break;
    }
    return state.logEnd;
  });
}

/** Takes the segments either all from the file, or all from the known log. */
function layoutFor(salvage: Salvage, sharedEnd: number): Layout {
  const { source, log, known } = salvage;
  const ownSegments = source.segmentsOf(log.id);
  const knownLogStart = Math.min(known?.state.logStart ?? 0, sharedEnd);
  const logStart = Math.max(logStartInFile(salvage, ownSegments), knownLogStart);
  // Offsets below this one are deleted, or the known log has them.
  const neededFrom = Math.max(logStart, sharedEnd);
  const ownTailFrom = tailFromInFile(salvage, ownSegments, neededFrom);
  const tailFrom = Math.max(neededFrom, ownTailFrom);

  // The file's own segments are preferred, because they reflect what was compacted or copied forward after the previous
  // file was sealed. But the known log may have moved on since the file was set aside: an earlier start may have
  // salvaged part of it, or compaction may have rewritten a range into a newer file. The file's segments know nothing
  // of that. They would drop those batches, or point to older files that have since been deleted.
  const ownSegmentsEnd = Math.max(logStart, ownTailFrom);
  if (ownSegments && (!known || precedesFile(known.state, source, sharedEnd, ownSegmentsEnd))) {
    const segments = ownSegments.filter(({ untilOffset }) => untilOffset > logStart);
    return { logStart, segments, tailFrom, cleanedTo: log.row?.cleanedTo ?? 0, isOwn: true };
  }

  const segments = known ? knownSegmentsIn(salvage.shards, known.state, logStart, sharedEnd) : [];
  if (neededFrom < tailFrom) segments.push(unaccountedSegment(salvage, neededFrom, tailFrom));
  return { logStart, segments, tailFrom, cleanedTo: known?.state.cleanedTo ?? 0, isOwn: false };
}

/** 0 if the file does not tell. */
function logStartInFile({ source, log }: Salvage, ownSegments: readonly Segment[] | null): number {
  if (log.row) return log.row.logStart;
  if (ownSegments === null) return 0;
  // The first segment and the first leader epoch are both moved up with the log start offset.
  const firstSegmentFrom = ownSegments[0]?.fromOffset ?? Infinity;
  const firstEpochFrom = source.sideOf(log.id)?.epochs[0]?.startOffset ?? Infinity;
  const lowest = Math.min(firstSegmentFrom, firstEpochFrom);
  return lowest === Infinity ? 0 : lowest;
}

/** From the best evidence that is left: the row, the end of the segments, or the first batch that the log needs. */
function tailFromInFile({ source, log }: Salvage, ownSegments: readonly Segment[] | null, neededFrom: number): number {
  if (log.row) return log.row.tailFrom;
  if (ownSegments) return ownSegments.at(-1)?.untilOffset ?? 0;
  return source.firstOffset(log.id, neededFrom) ?? 0;
}

/** Whether the file's segments, which end at `ownSegmentsEnd`, supersede everything that the known log has. */
function precedesFile(known: LogState, source: SalvageSource, sharedEnd: number, ownSegmentsEnd: number): boolean {
  const isPrefix = known.logEnd === sharedEnd && sharedEnd <= ownSegmentsEnd;
  const isInOlderFiles = known.tailBytes === 0 && known.segments.every(({ fileNo }) => fileNo < source.entry.fileNo);
  return isPrefix && isInOlderFiles;
}

/**
 * The known log's batches in [from, upTo). Its tail becomes a segment, because the salvaged batches start a new one.
 */
function knownSegmentsIn(shards: Shards, known: LogState, from: number, upTo: number): Segment[] {
  return [...known.segments, ...tailAsSegment(known, shards.activeFile(known.fileNo))]
    .flatMap((segment) => segmentWithout(shards, known, segment, upTo, Infinity))
    .flatMap((segment) => segmentWithout(shards, known, segment, 0, from));
}

/**
 * Stands for offsets that nothing accounts for. Without a segment they would look like a compaction gap, and consumers
 * would skip them unnoticed. This one names the file that was set aside, so it is reported as damage (DF1) unless
 * `fill` finds every offset there. Its size is unknown, but must not be 0, or finding no batch would explain it (DF3).
 */
function unaccountedSegment({ source, log }: Salvage, fromOffset: number, untilOffset: number): Segment {
  return {
    fromOffset,
    untilOffset,
    fileNo: source.entry.fileNo,
    sizeBytes: 1,
    maxTimestampMs: log.row?.maxTimestampMs ?? Date.now(),
    abortedFrom: 0,
    fileCommits: 0,
  };
}

/** Follows the intact batches up to the first damage, or the first gap that may hide a batch. */
function scanTail({ source, log }: Salvage, from: number, replayed: ReplayedState): Tail {
  const { id, row } = log;
  const tail = { logEnd: from, tailBytes: 0, tailMaxTimestampMs: -1 };
  // Compaction leaves gaps, but so does a lost row. None is lost if the sizes add up, or the table and its index agree.
  const hasOnlyRealGaps = row
    ? source.bytesIn(id, row.tailFrom, row.logEnd) === row.tailBytes
    : source.hasIntactBatches;
  const reachesEnd = unlessDamaged(() => {
    for (const batch of source.batches(id, from, row?.logEnd ?? NO_END)) {
      if ((batch.base_offset > tail.logEnd && !hasOnlyRealGaps) || !replayed.append(batch)) return false;
      tail.logEnd = batch.last_offset + 1;
      tail.tailBytes += batch.size_bytes;
      tail.tailMaxTimestampMs = Math.max(tail.tailMaxTimestampMs, batch.max_timestamp_ms);
    }
    return true;
  });
  const isWhole = reachesEnd === true && (tail.logEnd >= (row?.logEnd ?? Infinity) || hasOnlyRealGaps);
  return { ...tail, logEnd: isWhole ? Math.max(tail.logEnd, row?.logEnd ?? 0) : tail.logEnd, isWhole };
}

/** Takes a segment whose file is gone from the source, if that has all of it. Otherwise it stays damaged (DF1). */
function fill({ shards, source, log }: Salvage, segment: Segment): { segment: Segment; aborted: AbortedRow[] } {
  const { fromOffset, untilOffset, fileNo } = segment;
  const unchanged = { segment, aborted: [] };
  if (fileNo !== source.entry.fileNo && shards.files.has(fileNo)) return unchanged;
  const found = unlessDamaged(() => {
    const totals = { sizeBytes: 0, maxTimestampMs: -1, gaplessEnd: fromOffset };
    for (const batch of source.batches(log.id, fromOffset, untilOffset)) {
      totals.sizeBytes += batch.size_bytes;
      totals.maxTimestampMs = Math.max(totals.maxTimestampMs, batch.max_timestamp_ms);
      if (batch.base_offset <= totals.gaplessEnd) totals.gaplessEnd = batch.last_offset + 1;
    }
    return totals;
  });
  const aborted = source.abortedIn(log.id, fromOffset, untilOffset);
  if (!found || !aborted || (found.sizeBytes !== segment.sizeBytes && found.gaplessEnd < untilOffset)) return unchanged;
  const { sizeBytes, maxTimestampMs } = found;
  const copied = { fileNo: TARGET_FILE_NO, fileCommits: 0, sizeBytes, maxTimestampMs };
  return { segment: { ...segment, ...copied, abortedFrom: lowestFirst(aborted) }, aborted };
}
