/**
 * Determines from a log's dirty segments which part can be compacted now and whether that is worthwhile (Kafka's
 * LogCleanerManager).
 */
import type { Offset } from "@vitrine/core";
import type { VirtualSegment } from "./virtual-segments.ts";

export interface CleanableRules {
  /** `min.compaction.lag.ms` */
  readonly minLagMs: number;
  /** `max.compaction.lag.ms`; Infinity or a huge value means no limit. */
  readonly maxLagMs: number;
  /** `min.cleanable.dirty.ratio` */
  readonly minDirtyRatio: number;
  /** The records from this offset on must not change yet. */
  readonly heldFrom?: number | undefined;
}

export interface CleanableState {
  /** The segments from the first dirty offset on. The last is the active segment. */
  readonly segments: readonly VirtualSegment[];
  /** The size of the whole log. */
  readonly sizeBytes: number;
  /** Wall clock: record timestamps are compared with it. */
  readonly nowMs: number;
}

export interface Cleanable {
  /** Exclusive: the first offset that must not change. */
  readonly upTo: Offset;
  readonly bytes: number;
  /** Cleanable bytes divided by cleanable plus clean bytes. `max-dirty-percent` reports the largest ratio. */
  readonly ratio: number;
  /** Whether compaction is due, by ratio or because data has waited for `max.compaction.lag.ms`. */
  readonly isDue: boolean;
}

/** Returns null if nothing can be compacted, because all dirty data is in the active segment or too recent. */
export function cleanableOf(state: CleanableState, rules: CleanableRules): Cleanable | null {
  const { segments, nowMs } = state;
  const isOverdue = ({ firstTimestampMs }: VirtualSegment) =>
    firstTimestampMs > 0 && firstTimestampMs < nowMs - rules.maxLagMs;
  // Only a write rolls a segment, but the deadline for deleting a value also holds in an idle topic.
  const closed = segments.slice(-1).some(isOverdue) ? segments : segments.slice(0, -1);
  const { minLagMs, heldFrom = Infinity } = rules;
  const firstKept = closed.findIndex(
    (it) => it.endOffset > heldFrom || (minLagMs > 0 && it.largestTimestampMs > nowMs - minLagMs),
  );
  const cleanable = firstKept === -1 ? closed : closed.slice(0, firstKept);
  const last = cleanable.at(-1);
  if (!last) return null;
  const bytes = sum(cleanable);
  const ratio = bytes / (cleanBytesOf(state) + bytes);
  const hasWaited = closed.some(isOverdue);
  // Use the next segment's base offset, so that any gap before it is included.
  const upTo = segments[cleanable.length]?.baseOffset ?? last.endOffset;
  return { upTo, bytes, ratio, isDue: hasWaited || ratio > rules.minDirtyRatio };
}

/** Bytes of the log that were compacted before. */
export function cleanBytesOf({ segments, sizeBytes }: CleanableState): number {
  return Math.max(0, sizeBytes - sum(segments));
}

function sum(segments: readonly VirtualSegment[]): number {
  let bytes = 0;
  for (const { sizeBytes } of segments) bytes += sizeBytes;
  return bytes;
}
