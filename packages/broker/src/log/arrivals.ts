/** When a replica received its records, for topics that are retained by arrival (B113). */
import type { TopicConfig } from "@vitrine/metadata";
import type { PartitionLog } from "@vitrine/storage/log";

const MARKS_PER_RETENTION = 32;
/** Reached only while something else prevents deletion. The records of a dropped mark count as those of the next. */
const MARKS_MAX = 2 * MARKS_PER_RETENTION;

export function markArrivals(log: PartitionLog, config: TopicConfig, wallMs: number): void {
  if (!config.retainsByArrival || !config.cleanupPolicy.delete || config.retentionMs < 0) return;
  const marks = log.arrivals.filter(([offset]) => offset > log.logStartOffset);
  const [lastOffset, lastMs] = marks.at(-1) ?? [log.logStartOffset, -Infinity];
  if (log.highWatermark <= lastOffset) return;
  const periodMs = Math.max(1, config.retentionMs / MARKS_PER_RETENTION);
  if (Math.floor(lastMs / periodMs) === Math.floor(wallMs / periodMs)) marks.pop();
  marks.push([log.highWatermark, wallMs]);
  log.setArrivals(marks.slice(-MARKS_MAX));
}

/** The offset from which `retention.ms` must retain records, whatever their timestamps. */
export function firstRecentArrival(log: PartitionLog, config: TopicConfig, wallMs: number): number {
  if (!config.retainsByArrival) return Infinity;
  return log.arrivals.findLast(([, arrivedMs]) => arrivedMs < wallMs - config.retentionMs)?.[0] ?? 0;
}
