/**
 * The timestamp under which a batch is indexed, normally that of its newest record. If no record has a timestamp, it is
 * the append time encoded as a negative number: timestamp searches never find the batch, but it still ages for
 * retention. (Kafka uses the segment file's modification time.) -1 means unknown.
 */
import type { Batch } from "../types.ts";

export const NO_TIME_MS = -1;

/** The indexed time of a batch whose records have no timestamp. `wallMs` is its append time. */
export function encodeAppendTime(wallMs: number): number {
  return -wallMs;
}

/** Whether a batch is at or after the given time. A batch with an unknown time counts as unexpired. */
export function isUnexpired(indexedMs: number, sinceMs: number): boolean {
  return indexedMs >= sinceMs || indexedMs === NO_TIME_MS || indexedMs <= -sinceMs;
}

/**
 * The result of `findTimeRetentionOffset` for batches in log order: the offset of the first unexpired batch, or null if
 * that is the first batch.
 */
export function firstUnexpiredOffset(batches: readonly Batch[], sinceMs: number): Batch["meta"]["baseOffset"] | null {
  const at = batches.findIndex(({ meta }) => isUnexpired(meta.maxTimestampMs, sinceMs));
  if (at <= 0) return at === 0 || batches.length === 0 ? null : endOf(batches);
  return batches[at]!.meta.baseOffset;
}

function endOf(batches: readonly Batch[]): Batch["meta"]["baseOffset"] {
  return (batches.at(-1)!.meta.lastOffset + 1) as Batch["meta"]["baseOffset"];
}
