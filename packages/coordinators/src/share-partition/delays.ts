/** Delays that producers set, ending a delay early, and protecting delayed records from retention (SP70 to SP74). */
import type { SettleResult } from "@vitrine/protocol/types";
import { OVERDUE_MS_MAX, RUNS_MAX } from "./limits.ts";
import { type RecordState, recordState } from "./record-state.ts";
import type { Records } from "./records.ts";
import type { InitialDelay, Now } from "./types.ts";

const OVERDUE = "The record is past the topic's retention, and no consumer received it within a day after its delay.";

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

/** Returns the offset below which retention may delete, and fails overdue delayed records (SP72, SP73). */
export function retainedOffset(records: Records, expiredOffset: number, now: Now): number {
  const { runs } = records;
  records.expired = { offset: expiredOffset, wallMs: Math.floor(now.wallMs) };
  let retained = expiredOffset;
  for (const run of runs.slice(records.logStartOffset, expiredOffset - 1)) {
    if (run.state.availableAtMs === 0) continue;
    if (isOverdue(run.state, now) && !records.isArchivingFull) records.fail(run, OVERDUE);
    retained = Math.min(retained, run.firstOffset);
  }
  return retained;
}

/** Like `retainedOffset`, once that has failed the overdue records, but changes nothing (SP74). */
export function previewRetainedOffset({ runs, logStartOffset }: Records, expiredOffset: number, now: Now): number {
  const expired = runs.slice(logStartOffset, expiredOffset - 1);
  return expired.find(({ state }) => state.availableAtMs > 0 && !isOverdue(state, now))?.firstOffset ?? expiredOffset;
}

function isOverdue({ phase, availableAtMs }: RecordState, now: Now): boolean {
  return phase === "available" && now.wallMs >= availableAtMs + OVERDUE_MS_MAX;
}
