import type {
  SharePartitionStatus,
  ShareState,
  ShareStateRange,
  ShareStateUpdate,
  ShareTotals,
} from "@vitrine/protocol/types";
import { backoffOf } from "./backoff.ts";
import { ARCHIVING_RECORDS_MAX, ARCHIVING_RUNS_MAX, OPEN_RECORDS_MAX } from "./limits.ts";
import { RecentFailures } from "./recent-failures.ts";
import {
  COMPLETE,
  isReserved,
  lengthOf,
  type RecordState,
  recordState,
  type Span,
  storedRange,
} from "./record-state.ts";
import { type Run, Runs } from "./runs.ts";
import { decodeLease } from "./stored-lease.ts";
import type { Acquirer, Now, ShareSettings } from "./types.ts";

/** How a delivery ended without an accept or a reject. */
export interface Retry {
  /** False if the lock expired or the session ended. */
  readonly isReleased: boolean;
  /** Null: the group's backoff. */
  readonly delayMs: number | null;
  /** What ended the delivery, and the worker's own error if it gave one. */
  readonly cause: string;
  readonly reason?: string | null;
}

export const REJECTED = "The consumer rejected the record.";
export const RELEASED = "The consumer released the record";
const REMOVED = "The record was deleted from its topic before its delayed delivery.";
const EXPIRED: Retry = { isReleased: false, delayMs: null, cause: "The lock expired" };

/**
 * The records of a share partition and the transitions that sessions and leases have in common. Every span passed to
 * a transition lies within one run.
 */
export class Records {
  readonly runs: Runs;
  readonly failures = new RecentFailures();
  readonly stateEpoch: number;
  settings: ShareSettings;
  /** SP17: the log start passed every delivery batch, and nothing has been acquired since. */
  hasOnlyRemovedBatches = false;
  lastError: SharePartitionStatus["lastError"];
  readonly #totals: { -readonly [Name in keyof ShareTotals]-?: number };
  #takenSequence: number;
  #hasChanges: boolean;
  #logStartOffset = 0;
  #clearedOffset = 0;
  #mayHaveRemovedRecords = false;

  constructor(state: ShareState, settings: ShareSettings, now: Now) {
    this.runs = new Runs(state.startOffset);
    this.stateEpoch = state.stateEpoch;
    this.settings = settings;
    this.#totals = { failedAttempts: 0, ...state.totals };
    this.#takenSequence = state.sequence;
    // SP52: the start offset may have just been resolved from `share.auto.offset.reset`.
    this.#hasChanges = state.sequence === 0;
    for (const range of state.ranges) this.#load(range, now);
  }

  get totals(): ShareTotals {
    return { ...this.#totals };
  }

  get logStartOffset(): number {
    return this.#logStartOffset;
  }

  get takenSequence(): number {
    return this.#takenSequence;
  }

  get requiredSequence(): number {
    return this.#takenSequence + (this.#hasChanges ? 1 : 0);
  }

  /** SP22: how many more unread records may be acquired. */
  get unreadRoom(): number {
    const { runs } = this;
    const open = runs.count("available") + runs.count("acquired") + runs.count("delayed") + runs.count("archiving");
    return OPEN_RECORDS_MAX - open;
  }

  get isArchivingFull(): boolean {
    return this.runs.count("archiving") >= ARCHIVING_RECORDS_MAX;
  }

  lock(span: Span, batch: Span | null, deliveryCount: number, holder: Acquirer, deadlineMs: number): void {
    this.hasOnlyRemovedBatches = false;
    this.runs.set(span, recordState("acquired", { deliveryCount, batch, holder, deadlineMs }), false);
  }

  /** SP51: unlike a session's lock, this one is stored. */
  lockForLease(span: Span, batch: Span, deliveryCount: number, holder: Acquirer, lockMs: number, now: Now): void {
    const [deadlineMs, availableAtMs] = [now.nowMs + lockMs, Math.ceil(now.wallMs + lockMs)];
    this.hasOnlyRemovedBatches = false;
    this.#store(span, recordState("acquired", { deliveryCount, batch, holder, deadlineMs, availableAtMs }));
  }

  /** A change that neither starts nor ends a delivery, such as the end of a delay. */
  reschedule(span: Span, state: RecordState): void {
    this.#reopen(span, state);
  }

  accept(span: Span): void {
    this.#totals.accepted += lengthOf(span);
    this.complete(span);
  }

  complete(span: Span): void {
    this.#store(span, COMPLETE);
  }

  lose(span: Span): void {
    this.#totals.lost += lengthOf(span);
    this.complete(span);
  }

  /**
   * Completes the available and unread offsets of a span that has no deliverable record. It may cross runs. An empty
   * offset is lost only if a delay or a redrive shows that it had a job (SP5).
   */
  skip(firstOffset: number, lastOffset: number, cause: "removed" | "undeliverable"): void {
    for (const run of this.runs.slice(firstOffset, lastOffset)) {
      if (run.state.phase !== "available" && run.state.phase !== "unread") continue;
      if (cause === "removed" && run.state.availableAtMs > 0) this.lose(run);
      else this.complete(run);
    }
  }

  fail(run: Run, reason: string): void {
    if (run.lastOffset < this.#clearedOffset) return this.complete(run);
    const { deliveryCount } = run.state;
    this.#totals.failed += lengthOf(run);
    this.failures.add(run, deliveryCount);
    if (!this.settings.hasDeadLetterTopic) this.complete(run);
    else this.#store(run, recordState("archiving", { deliveryCount, reason, sequence: this.#takenSequence + 1 }));
  }

  reject(run: Run, reason: string | null, now: Now): void {
    this.#countFailedAttempt(run, reason ?? REJECTED, now);
    this.fail(run, reason ?? REJECTED);
  }

  /** Schedules another delivery after a backoff, or fails the records at the delivery limit (SP3, SP4). */
  retry(run: Run, { isReleased, delayMs, cause, reason }: Retry, now: Now): void {
    this.#countFailedAttempt(run, reason ?? `${cause}.`, now);
    const { deliveryCount, batch, holder } = run.state;
    // SP29: another record may have crashed the worker.
    const mayBeBystander = !isReleased && holder?.type === "lease" && holder.isShared === true && deliveryCount > 1;
    if (deliveryCount >= this.settings.deliveryCountLimit + (mayBeBystander ? 1 : 0)) {
      this.fail(run, reason ?? `${cause} on ${isReleased ? "its" : "the"} last delivery attempt.`);
      return;
    }
    const waitMs = delayMs ?? backoffOf(this.settings, run.firstOffset, deliveryCount, now);
    const delay = waitMs > 0 ? { deadlineMs: now.nowMs + waitMs, availableAtMs: Math.ceil(now.wallMs + waitMs) } : null;
    this.#reopen(
      run,
      recordState(delay ? "delayed" : "available", { deliveryCount, batch, holder, isReleased, ...delay }),
    );
  }

  /** Makes the record available as if its last delivery had not happened. */
  undoDelivery(run: Run, isReleased = true): void {
    const { deliveryCount, batch, holder } = run.state;
    this.#reopen(run, recordState("available", { deliveryCount: deliveryCount - 1, batch, holder, isReleased }));
  }

  endDueLocksAndDelays(now: Now): void {
    for (let run = this.runs.nextDue(); run && run.state.deadlineMs <= now.nowMs; run = this.runs.nextDue()) {
      if (isReserved(run.state)) this.undoDelivery(run, false);
      else if (run.state.phase === "acquired") this.retry(run, EXPIRED, now);
      // The stored time has passed too, so there is nothing to write.
      else this.runs.set(run, recordState("available", { ...run.state, deadlineMs: Infinity }), false);
    }
  }

  setLogStart(logStartOffset: number, clearedOffset = 0): void {
    this.#clearedOffset = Math.min(clearedOffset, logStartOffset);
    if (logStartOffset <= this.#logStartOffset) return;
    this.#logStartOffset = logStartOffset;
    this.#mayHaveRemovedRecords = true;
  }

  /**
   * Completes or fails the records below the log start offset (SP6, SP17). Call it after an operation, because it
   * changes runs that the operation may still refer to.
   */
  dropRemovedRecords(): void {
    if (!this.#mayHaveRemovedRecords) return;
    this.#mayHaveRemovedRecords = false;
    const { runs } = this;
    const hadBatches = runs.size > 0;
    // Cleared records are neither lost nor dead. A locked one stays, so that its worker can still acknowledge it.
    if (runs.startOffset < this.#clearedOffset)
      for (const run of runs.slice(runs.startOffset, this.#clearedOffset - 1))
        if (run.state.phase !== "acquired" && run.state.phase !== COMPLETE.phase) this.complete(run);
    const removed = runs.slice(runs.startOffset, this.#logStartOffset - 1);
    const isUndeliverable = ({ state }: Run): boolean =>
      state.phase === "unread" || state.phase === "available" || state.phase === "delayed";
    if (!removed.some(isUndeliverable)) return;
    for (const run of removed) {
      if (!isUndeliverable(run) && run.state.holder?.type !== "session") continue;
      const hasRoom = this.settings.hasDeadLetterTopic && runs.runCount("archiving") < ARCHIVING_RUNS_MAX;
      if (run.state.availableAtMs > 0 && hasRoom) {
        this.fail(run, REMOVED);
        continue;
      }
      this.lose(run);
    }
    if (hadBatches && runs.size === 0) this.hasOnlyRemovedBatches = true;
  }

  takeUpdate(): ShareStateUpdate | null {
    if (!this.#hasChanges) return null;
    this.#hasChanges = false;
    this.#takenSequence += 1;
    return {
      stateEpoch: this.stateEpoch,
      sequence: this.#takenSequence,
      startOffset: this.runs.startOffset,
      ranges: this.runs.takeChanged().map((run) => storedRange(run, run.state)),
      totals: this.totals,
    };
  }

  /** SP61: a worker may repeat a release, or send it after its lock has expired. */
  #countFailedAttempt(run: Run, reason: string, { wallMs }: Now): void {
    const { phase, deliveryCount } = this.runs.at(run.firstOffset).state;
    if (phase === "acquired" || deliveryCount < run.state.deliveryCount) this.#totals.failedAttempts += lengthOf(run);
    this.lastError = { offset: run.firstOffset, time_ms: Math.round(wallMs), reason };
  }

  #store(span: Span, state: RecordState): void {
    this.#hasChanges = true;
    this.runs.set(span, state, true);
  }

  #reopen(span: Span, state: RecordState): void {
    if (span.firstOffset < this.#logStartOffset) this.#mayHaveRemovedRecords = true;
    this.#store(span, state);
  }

  #load(range: ShareStateRange, now: Now): void {
    const { deliveryCount, availableAtMs, reason } = range;
    const batch = { firstOffset: Math.max(range.firstOffset, this.runs.startOffset), lastOffset: range.lastOffset };
    if (lengthOf(batch) <= 0) return;
    const holder = decodeLease(reason);
    const deadlineMs = now.nowMs + (availableAtMs - now.wallMs);
    if (range.state === "complete") {
      this.runs.set(batch, COMPLETE, false);
    } else if (range.state === "archiving") {
      this.failures.add(batch, deliveryCount);
      this.runs.set(batch, recordState("archiving", { deliveryCount, reason }), false);
    } else if (holder) {
      const lock = { deliveryCount: deliveryCount + 1, batch, holder, deadlineMs, availableAtMs };
      this.runs.set(batch, recordState("acquired", lock), false);
    } else if (availableAtMs > now.wallMs) {
      this.runs.set(batch, recordState("delayed", { deliveryCount, batch, deadlineMs, availableAtMs }), false);
    } else if (deliveryCount > 0 || availableAtMs > 0) {
      this.runs.set(batch, recordState("available", { deliveryCount, batch, availableAtMs }), false);
    }
  }
}
