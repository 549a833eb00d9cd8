/** Delays that producers set, ending a delay early, and protecting delayed records from retention (SP70 to SP72). */
import type { SettleResult } from "@vitrine/protocol/types";
import { RUNS_MAX } from "./limits.ts";
import { recordState } from "./record-state.ts";
import type { Records } from "./records.ts";
import type { Run } from "./runs.ts";
import type { InitialDelay, Now } from "./types.ts";

/** Applies a producer's delay to the records that are still unread (SP70). */
export function delayUnread(
  records: Records,
  { firstOffset, lastOffset, availableAtMs }: InitialDelay,
  now: Now,
): void {
  const waitMs = availableAtMs - now.wallMs;
  for (const run of records.runs.slice(firstOffset, lastOffset)) {
    if (run.state.phase !== "unread") continue;
    const fields = { batch: run, availableAtMs, deadlineMs: waitMs > 0 ? now.nowMs + waitMs : Infinity };
    records.reschedule(run, recordState(waitMs > 0 ? "delayed" : "available", fields));
  }
}

/** Ends a record's delay immediately (SP71). */
export function runNow(records: Records, offset: number, endOffset: number, now: Now): SettleResult {
  const { runs } = records;
  if (offset >= Math.max(endOffset, runs.endOffset)) return { status: "stale" };
  const state = offset < runs.startOffset ? null : runs.at(offset).state;
  if (!state || state.phase === "complete" || state.phase === "archiving") return { status: "completed" };
  if (state.phase === "acquired") return { status: "redelivered" };
  if (state.phase === "unread" && runs.size >= RUNS_MAX) return { status: "stale" };
  // An unread record is stored too, because it may have a delay that has not been read yet.
  const span = { firstOffset: offset, lastOffset: offset };
  const due = { batch: state.batch ?? span, deadlineMs: Infinity, availableAtMs: Math.floor(now.wallMs) };
  if (state.phase !== "available") records.reschedule(span, recordState("available", { ...state, ...due }));
  return { status: "ok" };
}

/** The lowest offset in the log that must not be removed, or `upTo` if none is below that (SP72). */
export function retainedOffset({ runs, logStartOffset }: Records, upTo: number): number {
  const isNeeded = ({ state }: Run) => state.availableAtMs > 0 || state.phase === "archiving";
  return runs.slice(logStartOffset, upTo - 1).find(isNeeded)?.firstOffset ?? upTo;
}
