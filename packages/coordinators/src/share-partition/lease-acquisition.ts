/** Which records an HTTP receive acquires (SP20 to SP24). */
import { appendRange } from "./acquired-ranges.ts";
import { lengthOf, type RecordState, withoutReservation } from "./record-state.ts";
import type { Records } from "./records.ts";
import type { AcquiredRange, Acquirer, Acquisition, Now } from "./types.ts";

function lockRoom({ runs, settings }: Records): number {
  return settings.recordLocksMax - runs.count("acquired");
}

/** Nothing was heard of the last delivery, so it did not count. The record may have crashed the confirming process. */
function hasExpiredReservation({ holder, isReleased }: RecordState): boolean {
  return holder?.type === "lease" && holder.isReserved === true && !isReleased;
}

export function nextLeaseOffset(records: Records): number | null {
  if (lockRoom(records) <= 0) return null;
  return records.runs.nextAcquirable(records.runs.startOffset, records.unreadRoom > 0)?.firstOffset ?? null;
}

export function acquireForLease(
  records: Records,
  lease: Extract<Acquirer, { type: "lease" }>,
  { maxRecords, fetchOffset, batches, hasOtherRecords = false }: Acquisition,
  now: Now,
): AcquiredRange[] {
  const { runs, settings } = records;
  const lockMs = lease.lockMs ?? settings.lockDurationMs;
  const acquired: AcquiredRange[] = [];
  let remaining = Math.min(maxRecords, lockRoom(records));
  let offset = Math.min(fetchOffset, batches[0]!.firstOffset);
  let next = 0;
  for (;;) {
    const run = runs.nextAcquirable(offset, records.unreadRoom > 0);
    if (!run) break;
    offset = Math.max(offset, run.firstOffset);
    while (next < batches.length && batches[next]!.lastOffset < offset) next += 1;
    const batch = batches[next];
    if (!batch) break;

    // This continues after the maximum is reached, so that the marker after a job is not counted as waiting.
    if (offset < batch.firstOffset || batch.kind !== "data") {
      const isRemoved = offset < batch.firstOffset;
      const lastOffset = isRemoved ? batch.firstOffset - 1 : batch.lastOffset;
      records.skip(offset, lastOffset, isRemoved ? "removed" : "undeliverable");
      offset = lastOffset + 1;
      continue;
    }

    const deliveryCount = run.state.deliveryCount + 1;
    if (deliveryCount > 1 && deliveryCount >= settings.deliveryCountLimit) {
      if (acquired.length > 0 || hasOtherRecords) break;
      remaining = Math.min(remaining, 1);
    }
    if (remaining <= 0) break;
    const count = run.state.phase === "unread" ? Math.min(remaining, records.unreadRoom) : remaining;
    const wantedOffset = Math.min(run.lastOffset, offset + count - 1);
    while (batches[next]!.lastOffset < wantedOffset) {
      const following = batches[next + 1];
      if (following?.kind !== "data" || following.firstOffset !== batches[next]!.lastOffset + 1) break;
      next += 1;
    }
    const span = { firstOffset: offset, lastOffset: Math.min(wantedOffset, batches[next]!.lastOffset) };
    const holder = hasExpiredReservation(run.state) ? withoutReservation(lease) : lease;
    records.lockForLease(span, run.state.batch ?? span, deliveryCount, holder, lockMs, now);
    appendRange(acquired, span, deliveryCount);
    remaining -= lengthOf(span);
    offset = span.lastOffset + 1;
  }
  return acquired;
}
