/**
 * The timestamp under which a batch is indexed, normally that of its newest record. If no record has a timestamp, it is
 * the append time encoded as a negative number: timestamp searches never find the batch, but it still ages for
 * retention. (Kafka uses the segment file's modification time.) -1 means unknown.
 */
import type { Batch } from "./partition-log.ts";

export const NO_TIME_MS = -1;

/** Of a batch whose records have no time. `wallMs`: when it was appended. */
export function filedAtAppend(wallMs: number): number {
  return -wallMs;
}

/** Whether a batch is as young as a time. Of which nothing is known, it is. */
export function isYoung(filedMs: number, sinceMs: number): boolean {
  return filedMs >= sinceMs || filedMs === NO_TIME_MS || filedMs <= -sinceMs;
}

/** The answer to `findYoung` over batches in order: where the first young one begins; null where that is the first of all. */
export function youngFrom(batches: readonly Batch[], sinceMs: number): Batch["facts"]["baseOffset"] | null {
  const at = batches.findIndex(({ facts }) => isYoung(facts.maxTimestampMs, sinceMs));
  if (at <= 0) return at === 0 || batches.length === 0 ? null : endOf(batches);
  return batches[at]!.facts.baseOffset;
}

function endOf(batches: readonly Batch[]): Batch["facts"]["baseOffset"] {
  return (batches.at(-1)!.facts.lastOffset + 1) as Batch["facts"]["baseOffset"];
}
