/** Delivers a complete record again, for a redrive in place (SP80, SP81). */
import type { SettleResult } from "@vitrine/protocol/types";
import { RUNS_MAX } from "./limits.ts";
import type { Records } from "./records.ts";
import { recordState } from "./record-state.ts";
import type { Acquirer, Now } from "./types.ts";

/** No receipt has this lease id, so a repeat of the reject that failed the record does not fail it again. */
const NO_LEASE: Acquirer = { type: "lease", leaseId: "", worker: "", lockMs: null };

export function reopen(records: Records, offset: number, endOffset: number, now: Now): SettleResult {
  const { runs } = records;
  if (offset < records.logStartOffset || offset >= Math.max(endOffset, runs.endOffset)) return { status: "stale" };
  const phase = offset < runs.startOffset ? "complete" : runs.at(offset).state.phase;
  if (phase !== "complete" && phase !== "archiving") return { status: "ok" };
  if (phase === "archiving" || records.unreadRoom <= 0 || runs.size >= RUNS_MAX) return { status: "redelivered" };
  const span = { firstOffset: offset, lastOffset: offset };
  if (offset < runs.startOffset) runs.rewind(offset);
  records.failures.forget(offset);
  // As a delay that has just ended, it is protected from retention (SP72).
  const fields = { batch: span, holder: NO_LEASE, availableAtMs: Math.floor(now.wallMs) };
  records.reschedule(span, recordState("available", fields));
  return { status: "ok" };
}
