/** Resolves `share.auto.offset.reset` (SH12). */
import { Offset } from "@vitrine/core";
import type { ShareOffsetReset } from "@vitrine/metadata";
import { findRecordByTime, ProtocolError } from "@vitrine/protocol";
import type { Partition } from "@vitrine/replication";
import type { Runtime } from "../runtime/runtime.ts";

/** The high watermark or last stable offset; null while a new leader's may still be below its predecessor's. */
export function settledEndOffset(partition: Partition, readsCommitted: boolean): Offset | null {
  const latest = partition.latestOffset({ asReplica: false, currentLeaderEpoch: -1, readsCommitted });
  return latest.ok ? latest.offset : null;
}

/** Calls `onResolved` once, now or in a later turn; with null if the offset cannot be determined yet. */
export function resolveStartOffset(
  runtime: Runtime,
  partition: Partition,
  reset: ShareOffsetReset,
  onResolved: (offset: number | null) => void,
): void {
  const { log } = partition;
  if (reset.type === "earliest") return onResolved(log.logStartOffset);
  const upTo = settledEndOffset(partition, false);
  if (upTo === null || reset.type !== "by_duration") return onResolved(upTo);
  const sinceMs = Math.max(0, runtime.clock.wallMs() - reset.durationMs);
  runtime.findTimestamp(log, sinceMs, { upTo }, (found) => {
    if (!found.ok) return onResolved(null);
    if (!found.batch) return onResolved(upTo);
    const { bytes, meta } = found.batch;
    try {
      // Compaction or the log start may have removed the matching records of the batch.
      onResolved(findRecordByTime(bytes, sinceMs, log.logStartOffset)?.offset ?? Offset(meta.lastOffset + 1));
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      onResolved(meta.baseOffset);
    }
  });
}
