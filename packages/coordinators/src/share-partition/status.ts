/** The counts and lists that describe a share partition (SP60). */
import type { OpenRecord, SharePartitionStatus } from "@vitrine/protocol/types";
import type { RecordState } from "./record-state.ts";
import type { Records } from "./records.ts";
import type { Run, Runs } from "./runs.ts";
import type { Now } from "./types.ts";

function* waitingRuns(runs: Runs, endOffset: number): Generator<Run> {
  for (let offset = runs.startOffset; offset < endOffset;) {
    const run = runs.nextAcquirable(offset, true)!;
    if (run.firstOffset < endOffset) yield { ...run, lastOffset: Math.min(run.lastOffset, endOffset - 1) };
    offset = run.lastOffset + 1;
  }
}

function holderName({ phase, holder }: RecordState): string | null {
  if (phase !== "acquired" || !holder) return null;
  return holder.type === "session" ? holder.memberId : holder.worker;
}

function untilMs({ phase, deadlineMs, availableAtMs }: RecordState, now: Now): number | null {
  if (phase === "acquired") return Math.round(now.wallMs + (deadlineMs - now.nowMs));
  return phase === "delayed" ? availableAtMs : null;
}

function listRecords(runs: Runs, endOffset: number, list: OpenRecord["state"], max: number, now: Now): OpenRecord[] {
  const listed =
    list === "waiting" ? waitingRuns(runs, endOffset) : runs.inPhase(list === "delayed" ? "delayed" : "acquired");
  const records: OpenRecord[] = [];
  for (const { firstOffset, lastOffset, state } of listed) {
    const { deliveryCount } = state;
    for (let offset = firstOffset; offset <= lastOffset; offset++) {
      if (records.length >= max) return records;
      records.push({ offset, state: list, deliveryCount, holder: holderName(state), untilMs: untilMs(state, now) });
    }
  }
  return records;
}

export function statusOf(
  { runs, totals, lastError }: Records,
  endOffset: number,
  list: OpenRecord["state"] | null,
  listMax: number,
  now: Now,
): SharePartitionStatus {
  const waiting = runs.count("available") + runs.count("unread") + Math.max(0, endOffset - runs.endOffset);
  return {
    startOffset: runs.startOffset,
    waiting,
    inFlight: runs.count("acquired"),
    delayed: runs.count("delayed"),
    archiving: runs.count("archiving"),
    oldestWaitingOffset: waiting > 0 ? runs.nextAcquirable(runs.startOffset, true)!.firstOffset : null,
    totals,
    lastError,
    records: list ? listRecords(runs, Math.max(endOffset, runs.endOffset), list, listMax, now) : [],
  };
}
