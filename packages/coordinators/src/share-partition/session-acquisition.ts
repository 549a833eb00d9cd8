/** Which records a Kafka share consumer acquires (SP10 to SP14). Clients see the ranges' edges, so they are Kafka's. */
import { appendRange } from "./acquired-ranges.ts";
import { lengthOf, recordState, type Span } from "./record-state.ts";
import type { Records } from "./records.ts";
import type { Run } from "./runs.ts";
import type { AcquiredRange, Acquirer, Acquisition, LogBatch, Now } from "./types.ts";

type Session = Extract<Acquirer, { type: "session" }>;

interface Fetch {
  readonly records: Records;
  readonly session: Session;
  readonly batches: readonly LogBatch[];
  readonly deadlineMs: number;
}

function windowRoom({ runs, settings, hasOnlyRemovedBatches }: Records): number {
  return settings.recordLocksMax - (hasOnlyRemovedBatches ? 1 : runs.endOffset - runs.startOffset);
}

export function nextSessionOffset(records: Records): number | null {
  const { runs } = records;
  const run = runs.nextAcquirable(runs.startOffset, records.unreadRoom > 0);
  return run && (run.firstOffset < runs.endOffset || windowRoom(records) > 0) ? run.firstOffset : null;
}

export function acquireForSession(
  records: Records,
  session: Session,
  { maxRecords, fetchOffset, batches }: Acquisition,
  now: Now,
): AcquiredRange[] {
  const { runs, settings } = records;
  const room = windowRoom(records);
  let remaining = Math.min(maxRecords, room > 0 ? room : runs.endOffset - fetchOffset);
  if (remaining <= 0) return [];
  const lastOffset = Math.min(batches.at(-1)!.lastOffset, room > 0 ? Infinity : runs.endOffset - 1);
  let offset = batches[0]!.firstOffset;
  records.skip(fetchOffset, offset - 1, "removed");

  const fetch = { records, session, batches, deadlineMs: now.nowMs + settings.lockDurationMs };
  const acquired: AcquiredRange[] = [];
  while (remaining > 0 && offset <= lastOffset) {
    const run = runs.nextAcquirable(offset, records.unreadRoom > 0);
    if (!run || run.firstOffset > lastOffset) break;
    const { batch } = run.state;
    const span = {
      firstOffset: Math.max(offset, run.firstOffset),
      lastOffset: Math.min(lastOffset, (batch ?? run).lastOffset),
    };
    let ranges: AcquiredRange[];
    if (batch) {
      const available = runs
        .slice(span.firstOffset, span.lastOffset)
        .filter(({ state }) => state.phase === "available");
      const isSuspect = available.some(({ state }) => state.deliveryCount >= suspectDeliveryCount(records));
      if (isSuspect && acquired.length > 0) break;
      ranges = acquireFromBatch(fetch, batch, available, remaining);
      if (isSuspect) remaining = 0;
    } else {
      ranges = acquireUnread(fetch, span, Math.min(remaining, records.unreadRoom));
    }
    for (const range of ranges) {
      acquired.push(range);
      remaining -= lengthOf(range);
    }
    offset = span.lastOffset + 1;
  }
  return withoutAborted(records, acquired, batches);
}

/** SP13: the delivery count from which a record may be what makes its consumers fail. */
function suspectDeliveryCount({ settings }: Records): number {
  return Math.max(2, Math.ceil(settings.deliveryCountLimit / 2));
}

/** SP11: forms new delivery batches. */
function acquireUnread(
  { records, session, batches, deadlineMs }: Fetch,
  span: Span,
  countMax: number,
): AcquiredRange[] {
  const wantedOffset = span.firstOffset + countMax - 1;
  const containing = batches.find((batch) => batch.lastOffset >= wantedOffset);
  const roundedOffset = containing && containing.firstOffset <= wantedOffset ? containing.lastOffset : wantedOffset;
  const lastOffset = Math.min(span.lastOffset, roundedOffset);
  let { firstOffset } = span;

  if (session.mode === "record_limit") {
    const batch = { firstOffset, lastOffset };
    const range = { firstOffset, lastOffset: Math.min(lastOffset, wantedOffset), deliveryCount: 1 };
    records.runs.set(batch, recordState("available", { batch }), false);
    records.lock(range, batch, 1, session, deadlineMs);
    return [range];
  }

  const ranges: AcquiredRange[] = [];
  for (const batch of batches) {
    if (batch.firstOffset > lastOffset) break;
    if (batch.firstOffset - firstOffset < Math.max(1, session.batchSize)) continue;
    ranges.push({ firstOffset, lastOffset: batch.firstOffset - 1, deliveryCount: 1 });
    firstOffset = batch.firstOffset;
  }
  ranges.push({ firstOffset, lastOffset, deliveryCount: 1 });
  for (const range of ranges) records.lock(range, range, 1, session, deadlineMs);
  return ranges;
}

/** SP12, SP13: takes available records of one delivery batch. */
function acquireFromBatch(fetch: Fetch, batch: Span, available: readonly Run[], countMax: number): AcquiredRange[] {
  const { records, session, deadlineMs } = fetch;
  const { deliveryCountLimit } = records.settings;
  const suspectCount = suspectDeliveryCount(records);
  const ranges: AcquiredRange[] = [];
  let limit = session.mode === "record_limit" ? countMax : Infinity;
  let isReduced = false;
  let count = 0;
  for (const run of available) {
    const deliveryCount = run.state.deliveryCount + 1;
    if (deliveryCountLimit > 2 && deliveryCount === deliveryCountLimit) {
      if (count > 0) break;
      limit = 1;
    }
    if (deliveryCount > suspectCount && !isReduced) {
      isReduced = true;
      const reduced = Math.max(1, Math.floor(lengthOf(batch) / 2 ** (deliveryCount - suspectCount)));
      // Kafka applies no reduction that the records before this one have already used up.
      if (reduced > count) limit = Math.min(limit, reduced);
    }
    const { firstOffset } = run;
    const span = { firstOffset, lastOffset: Math.min(run.lastOffset, firstOffset + (limit - count) - 1) };
    records.lock(span, batch, deliveryCount, session, deadlineMs);
    appendRange(ranges, span, deliveryCount);
    count += lengthOf(span);
    if (count === limit) break;
  }
  return ranges;
}

/** SP14: aborted records count towards the fetch's maximum, and are then completed instead of delivered. */
function withoutAborted(records: Records, acquired: AcquiredRange[], batches: readonly LogBatch[]): AcquiredRange[] {
  const aborted = batches.filter(({ kind }) => kind === "aborted");
  if (aborted.length === 0) return acquired;
  const kept: AcquiredRange[] = [];
  let next = 0;
  for (const { firstOffset, lastOffset, deliveryCount } of acquired) {
    let offset = firstOffset;
    while (offset <= lastOffset) {
      while (next < aborted.length && aborted[next]!.lastOffset < offset) next += 1;
      const batch = aborted[next];
      const isAborted = batch !== undefined && batch.firstOffset <= offset;
      const end = Math.min(lastOffset, isAborted ? batch.lastOffset : (batch?.firstOffset ?? Infinity) - 1);
      if (isAborted) for (const run of records.runs.slice(offset, end)) records.complete(run);
      else kept.push({ firstOffset: offset, lastOffset: end, deliveryCount });
      offset = end + 1;
    }
  }
  return kept;
}
