/** Checks whether a log can serve a fetch. Used by leaders, and by followers that serve consumers. */
import type { Offset } from "@vitrine/core";
import type { PartitionLog } from "@vitrine/storage/log";
import { endOfEpoch } from "../log-epochs.ts";
import type { FetchCheck } from "../types.ts";

/**
 * Divergence is checked before the offset range, because a fetcher below the log start offset may also have diverged
 * and must truncate first (KAFKA-12996).
 */
export function checkFetch(
  log: PartitionLog,
  fetch: { readonly fetchOffset: Offset; readonly lastFetchedEpoch: number },
  readableEnd: Offset,
): FetchCheck {
  if (fetch.lastFetchedEpoch >= 0) {
    const end = endOfEpoch(log, fetch.lastFetchedEpoch);
    if (end.epoch < fetch.lastFetchedEpoch || end.endOffset < fetch.fetchOffset)
      return { kind: "diverging", diverging: end };
  }
  if (fetch.fetchOffset < log.logStartOffset || fetch.fetchOffset > log.logEndOffset)
    return { kind: "error", error: "OFFSET_OUT_OF_RANGE" };
  return { kind: "ok", readableEnd };
}

/** The limit for consumers: the high watermark, or the last stable offset with `read_committed`. */
export function readableEnd(log: PartitionLog, readsCommitted = false): Offset {
  return readsCommitted ? log.lastStableOffset : log.highWatermark;
}
