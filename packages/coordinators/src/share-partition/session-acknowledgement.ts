/** How a Kafka share consumer's locks end (SP15, SP16). */
import type { RecordState, Span } from "./record-state.ts";
import { RELEASED, type Records, type Retry } from "./records.ts";
import type { AcknowledgeError, AcknowledgementBatch, Now } from "./types.ts";

const TYPE = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const;

const RELEASE: Retry = { isReleased: true, delayMs: null, cause: RELEASED };
const SESSION_END: Retry = { isReleased: false, delayMs: null, cause: "The consumer's session ended" };

interface Step extends Span {
  readonly type: number;
}

function isHeldBy({ phase, holder }: RecordState, memberId: string): boolean {
  return phase === "acquired" && holder?.type === "session" && holder.memberId === memberId;
}

/** Splits a batch where its acknowledge type changes. */
function stepsOf({ firstOffset, lastOffset, acknowledgeTypes: types }: AcknowledgementBatch): Step[] {
  const steps: Step[] = [];
  let from = 0;
  for (let at = 1; at < types.length; at++) {
    if (types[at] === types[from]) continue;
    steps.push({ firstOffset: firstOffset + from, lastOffset: firstOffset + at - 1, type: types[from]! });
    from = at;
  }
  steps.push({ firstOffset: firstOffset + from, lastOffset, type: types[from]! });
  return steps;
}

function notHeld(offset: number): AcknowledgeError {
  return {
    error: "INVALID_RECORD_STATE",
    message: `Offset ${offset} is not acquired by this member. Its lock has expired, or it is already acknowledged.`,
  };
}

function checkLastOffset(records: Records, { firstOffset, lastOffset }: Span): AcknowledgeError | null {
  const { runs } = records;
  if (lastOffset < runs.startOffset) return null;
  const run = runs.at(lastOffset);
  if (run.state.phase !== "unread") return null;
  const followsBatch = run.firstOffset > runs.startOffset || records.hasOnlyRemovedBatches;
  if (!followsBatch && firstOffset >= runs.startOffset) return notHeld(firstOffset);
  return { error: "INVALID_REQUEST", message: `Offset ${lastOffset} is beyond the acquired records.` };
}

export function acknowledge(
  records: Records,
  memberId: string,
  batches: readonly AcknowledgementBatch[],
  now: Now,
): AcknowledgeError | null {
  const { runs, settings } = records;
  const steps: Step[] = [];
  // Kafka's validation lets a batch begin at the last offset of the one before it.
  let endedOffset = -1;
  for (const batch of batches) {
    const error = checkLastOffset(records, batch);
    if (error) return error;
    for (const step of stepsOf(batch)) {
      for (const { firstOffset, state } of runs.slice(step.firstOffset, step.lastOffset)) {
        if (!isHeldBy(state, memberId) || firstOffset <= endedOffset) return notHeld(firstOffset);
        if (step.type === TYPE.renew && !settings.isRenewEnabled) {
          const message = "Locks cannot be renewed in this group. Set share.renew.acknowledge.enable to true.";
          return { error: "INVALID_RECORD_STATE", message };
        }
      }
      if (step.type !== TYPE.renew) endedOffset = step.lastOffset;
      steps.push(step);
    }
  }

  for (const { firstOffset, lastOffset, type } of steps) {
    for (const run of runs.slice(firstOffset, lastOffset)) {
      const { batch, deliveryCount, holder } = run.state;
      if (type === TYPE.accept) records.accept(run);
      else if (type === TYPE.release) records.retry(run, RELEASE, now);
      else if (type === TYPE.reject) records.reject(run, null, now);
      else if (type === TYPE.renew)
        records.lock(run, batch, deliveryCount, holder!, now.nowMs + settings.lockDurationMs);
      else records.complete(run);
    }
  }
  return null;
}

export function releaseMember(records: Records, memberId: string, now: Now): void {
  const held = [...records.runs.inPhase("acquired")].filter(({ state }) => isHeldBy(state, memberId));
  for (const run of held) records.retry(run, SESSION_END, now);
}
