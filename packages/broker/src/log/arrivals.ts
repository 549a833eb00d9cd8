/** When a replica received its records, for those that are retained from their arrival (B113, B120, B121). */
import type { TopicConfig } from "@vitrine/metadata";
import type { PartitionLog } from "@vitrine/storage/log";

const MARKS_PER_RETENTION = 32;
/** Reached only while something else prevents deletion. The records of a dropped mark count as those of the next. */
const MARKS_MAX = 2 * MARKS_PER_RETENTION;

export function markArrivals(log: PartitionLog, config: TopicConfig, wallMs: number): void {
  if (!config.retainsByArrival || !config.cleanupPolicy.delete || config.retentionMs < 0) return;
  const imports = log.arrivals.filter(([, , kind]) => kind === "import");
  const marks = log.arrivals.filter(([offset, , kind]) => kind !== "import" && offset > log.logStartOffset);
  const [lastOffset, lastMs] = marks.at(-1) ?? [log.logStartOffset, -Infinity];
  if (log.highWatermark <= lastOffset) return;
  const periodMs = Math.max(1, config.retentionMs / MARKS_PER_RETENTION);
  if (Math.floor(lastMs / periodMs) === Math.floor(wallMs / periodMs)) marks.pop();
  marks.push([log.highWatermark, wallMs]);
  log.setArrivals([...marks.slice(-MARKS_MAX), ...imports].toSorted(([a], [b]) => a - b));
}

/** The offset from which `retention.ms` must retain records, whatever their timestamps. */
export function firstRecentArrival(log: PartitionLog, config: TopicConfig, wallMs: number, restoredMs: number): number {
  const sinceMs = wallMs - config.retentionMs;
  if (restoredMs >= sinceMs) return 0;
  const imported =
    log.arrivals.find(([, arrivedMs, kind]) => kind === "import" && arrivedMs >= sinceMs)?.[0] ?? Infinity;
  if (!config.retainsByArrival) return imported;
  return Math.min(imported, log.arrivals.findLast(([, arrivedMs]) => arrivedMs < sinceMs)?.[0] ?? 0);
}
