/** How an in-memory or simulated disk responds when a query meets injected damage (L110). */
import type { ReadSpec } from "../partition-log.ts";
import { abortedAmong } from "../producers/aborted-transactions.ts";
import type { DiskReport } from "../store/log-disk.ts";
import { describeRanges, rangesWithin } from "../store/offset-ranges.ts";
import { selectBatches, type StoredLog } from "./stored-log.ts";

const REASON = "The damage was injected.";

/** What a scrub of the log finds. */
export function damageReports({ descriptor, damaged }: StoredLog): DiskReport[] {
  return damaged.map((range) => ({ type: "damaged", key: descriptor.key, range, reason: REASON }));
}

export function readStored(id: number, log: StoredLog, spec: ReadSpec): DiskReport[] {
  const [range] = rangesWithin(log.damaged, spec.from, Infinity).filter(({ from }) => from < spec.upTo);
  const batches = selectBatches(log.batches, { ...spec, upTo: range?.from ?? spec.upTo });
  if (!range || batches.length > 0)
    return [{ type: "read", id, batches, aborted: abortedAmong(log.aborted, spec.from, batches) }];
  return [
    { type: "damaged", key: log.descriptor.key, range, reason: REASON },
    { type: "read-failed", id, error: "CORRUPT_MESSAGE", range, reason: `cannot read ${describeRanges([range])}` },
  ];
}

/** The failure of a compaction step; null if the log is intact. */
export function failedCleaning(id: number, log: StoredLog | undefined): DiskReport[] | null {
  if (!log || log.damaged.length === 0) return null;
  return [...damageReports(log), { type: "clean-failed", id, error: "CORRUPT_MESSAGE", reason: REASON }];
}
