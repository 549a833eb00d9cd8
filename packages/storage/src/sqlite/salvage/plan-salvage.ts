/** Decides what one log takes from a file that was set aside, without changing anything (DF18, DF19). */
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
  readonly segments: readonly Segment[];
  readonly tailFrom: number;
  readonly cleanedTo: number;
  /** The segments are the file's own. */
  readonly isOwn: boolean;
}

/** Returns null if the file's batches cannot be shown to continue the log. */
export function planSalvage(salvage: Salvage): SalvagePlan | null {
  const { source, log, known } = salvage;
  const { id, row } = log;
  const sharedEnd = known ? sharedEndOf(salvage, known) : 0;
  if (sharedEnd === null) return null;
  const { logStart, tailFrom, isOwn, ...layout } = layoutFor(salvage, sharedEnd);
  const highWatermark = Math.max(row?.highWatermark ?? 0, Math.min(known?.state.highWatermark ?? 0, sharedEnd));
  const replayed = new ReplayedState(known?.side ?? NO_SIDE_TABLES, sharedEnd, highWatermark);
  // Batches below the tail are expired or stored elsewhere, but a producer's state may rest on them.
  unlessDamaged(() => source.batches(id, sharedEnd, tailFrom).forEach((batch) => replayed.append(batch)));
  const { isWhole, ...tail } = scanTail(salvage, tailFrom, replayed);

  const filled = layout.segments.map((segment) => fill(salvage, segment));
  const segments = filled.map(({ segment }) => segment);
  const descriptor = known?.state.descriptor ?? log.descriptor;
  const generation = Math.max(row?.generation ?? 0, known?.state.generation ?? 0) + 1;
  const state = {
    ...newLogState(id, descriptor, TARGET_FILE_NO, generation),
    ...tail,
    logStart,
    tailFrom,
    segments,
    highWatermark: Math.max(logStart, Math.min(highWatermark, tail.logEnd)),
    cleanedTo: Math.min(layout.cleanedTo, tail.logEnd),
    cleanings: Math.max(row?.cleanings ?? 0, known?.state.cleanings ?? 0),
  };
  state.maxTimestampMs = newestOf(state);
  // A stored row is better than a rebuilt one, whose transaction may have begun before the first replayed batch.
  const aborted = [
    ...replayed.aborted.filter(({ last_offset }) => last_offset >= tailFrom),
    ...(source.abortedIn(id, tailFrom, tail.logEnd) ?? []),
    ...filled.flatMap((part) => part.aborted),
  ];
  const storedSide = source.sideOf(id);
  const isDescribed = row !== null || (storedSide !== null && source.segmentsOf(id) !== null);
  const isAtFileEnd = isWhole && (row ? row.logEnd === tail.logEnd : tail.logEnd > sharedEnd || isOwn);
  return {
    state,
    side: isAtFileEnd && storedSide ? storedSide : replayed.sideFrom(logStart),
    aborted,
    isAtFileEnd,
    isChange:
      !known ||
      tail.logEnd !== known.state.logEnd ||
      sharedEnd !== known.state.logEnd ||
      logStart !== known.state.logStart ||
      segments.some(({ fileNo }) => fileNo === TARGET_FILE_NO),
    isComplete: isWhole && isDescribed && segments.every(({ fileNo }) => fileNo !== source.entry.fileNo),
  };
}

/**
 * Where the known log stops being a prefix of the file's, which may have been truncated. Two batches with the same
 * offset and leader epoch have the same history.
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

function layoutFor({ shards, source, log, known }: Salvage, sharedEnd: number): Layout {
  const { id, row } = log;
  const { fileNo } = source.entry;
  const own = source.segmentsOf(id);
  // The first epoch is moved up with the log start offset.
  const hints = [own?.[0]?.fromOffset ?? Infinity, source.sideOf(id)?.epochs[0]?.startOffset ?? Infinity];
  const hinted = own && Math.min(...hints) < Infinity ? Math.min(...hints) : 0;
  const logStart = Math.max(row?.logStart ?? hinted, Math.min(known?.state.logStart ?? 0, sharedEnd));
  const ownTailFrom =
    row?.tailFrom ??
    (own ? (own.at(-1)?.untilOffset ?? 0) : (source.firstOffset(id, Math.max(logStart, sharedEnd)) ?? 0));
  const tailFrom = Math.max(logStart, sharedEnd, ownTailFrom);
  const cut = (segments: readonly Segment[], state: LogState, from: number, upTo: number) =>
    segments.flatMap((segment) => segmentWithout(shards, state, segment, from, upTo));

  // The file's own segments also reflect what was compacted or copied forward since the known state.
  const isOlder = ({ state }: KnownLog) =>
    state.logEnd === sharedEnd &&
    sharedEnd <= Math.max(logStart, ownTailFrom) &&
    state.tailBytes === 0 &&
    state.segments.every((segment) => segment.fileNo < fileNo);
  if (own && (!known || isOlder(known))) {
    const segments = own.filter(({ untilOffset }) => untilOffset > logStart);
    return { logStart, segments, tailFrom, cleanedTo: row?.cleanedTo ?? 0, isOwn: true };
  }

  let segments: Segment[] = [];
  if (known) {
    const { state } = known;
    const all = [...state.segments, ...tailAsSegment(state, shards.activeFile(state.fileNo))];
    segments = cut(cut(all, state, sharedEnd, Infinity), state, 0, logStart);
  }
  // Offsets that nothing accounts for must be reported as damage. They would otherwise look like a compaction gap.
  const fromOffset = Math.max(logStart, sharedEnd);
  const unknown = { fileNo, sizeBytes: 1, maxTimestampMs: row?.maxTimestampMs ?? Date.now(), fileCommits: 0 };
  if (fromOffset < tailFrom) segments.push({ ...unknown, fromOffset, untilOffset: tailFrom, abortedFrom: 0 });
  return { logStart, segments, tailFrom, cleanedTo: known?.state.cleanedTo ?? 0, isOwn: false };
}

/** Follows the intact batches up to the first damage, or the first gap that may hide a batch. */
function scanTail({ source, log }: Salvage, from: number, replayed: ReplayedState) {
  const { id, row } = log;
  const tail = { logEnd: from, tailBytes: 0, tailMaxTimestampMs: -1 };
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
