import { isDeepStrictEqual } from "node:util";
import type { EpochEntry } from "../../src/log/store/epoch-cache.ts";
import type { PartitionLog } from "../../src/log/partition-log.ts";
import type { ProducerEntry } from "../../src/log/producers/producer-entry.ts";
import type { AbortedTransaction, Batch } from "../../src/log/types.ts";

/** A log modelled as an array. Epochs and producers are copied from the real classes, which have their own tests. */
export interface ModelLog {
  readonly batches: readonly Batch[];
  readonly logStart: number;
  readonly logEnd: number;
  readonly highWatermark: number;
  readonly cleanedTo: number;
  readonly cleanings: number;
  readonly epochs: readonly EpochEntry[];
  readonly producers: readonly ProducerEntry[];
  readonly aborted: readonly Aborted[];
}

/** An aborted transaction. `lastOffset` is the offset of its marker. */
export type Aborted = Pick<AbortedTransaction, "producerId" | "firstOffset" | "lastOffset">;

export const EMPTY: ModelLog = {
  batches: [],
  logStart: 0,
  logEnd: 0,
  highWatermark: 0,
  cleanedTo: 0,
  cleanings: 0,
  epochs: [],
  producers: [],
  aborted: [],
};

/** Whether a log loaded from disk matches the model. */
export function matches(expected: ModelLog | undefined, log: PartitionLog | undefined): boolean {
  if (!expected || !log) return !expected && !log;
  return (
    expected.logStart === log.logStartOffset &&
    expected.logEnd === log.logEndOffset &&
    expected.cleanedTo === log.cleanedTo &&
    expected.cleanings === log.cleanings &&
    JSON.stringify(expected.epochs) === JSON.stringify(log.epochs.entries) &&
    // Truncated batches and their replacements may have the same offsets and size.
    isDeepStrictEqual(producersOf(expected.producers), producersOf(log.producers.entries)) &&
    sizeOf(expected) === log.sizeBytes
  );
}

export function producersOf(entries: readonly ProducerEntry[]) {
  return entries
    .map((entry) => ({ ...entry, lastSeenMs: null, batches: entry.batches.slice(-5) }))
    .toSorted((a, b) => a.producerId - b.producerId);
}

export function identityOf(batch: Batch): string {
  return `${batch.meta.baseOffset}-${batch.meta.lastOffset}@${batch.meta.leaderEpoch} ${new TextDecoder().decode(batch.bytes.subarray(61))}`;
}

export function sizeOf(log: ModelLog): number {
  return log.batches.reduce((sum, batch) => sum + batch.bytes.byteLength, 0);
}

export function keptFrom(log: ModelLog, keepBytes: number): number | null {
  let retained = 0;
  const first = log.batches.findLast((batch) => (retained += batch.bytes.byteLength) >= keepBytes);
  return first && first !== log.batches[0] ? first.meta.baseOffset : null;
}
