import { invariant } from "@vitrine/core";
import type {
  OpenRecord,
  Settlement,
  SettleResult,
  SharePartitionStatus,
  ShareState,
  ShareStateUpdate,
} from "@vitrine/protocol/types";
import { delayUnread, retainedOffset } from "./delays.ts";
import { acquireForLease, nextLeaseOffset } from "./lease-acquisition.ts";
import { settle } from "./lease-settlement.ts";
import { REJECTED, Records } from "./records.ts";
import { acknowledge, releaseMember } from "./session-acknowledgement.ts";
import { acquireForSession, nextSessionOffset } from "./session-acquisition.ts";
import { statusOf } from "./status.ts";
import type {
  AcknowledgeError,
  AcknowledgementBatch,
  AcquiredRange,
  Acquirer,
  Acquisition,
  DeadLetter,
  InitialDelay,
  Now,
  SharePartitionMachine,
  ShareSettings,
} from "./types.ts";

/** The delivery state of one partition for one share group. The rules are in SPEC.md. */
export class SharePartition implements SharePartitionMachine {
  readonly #records: Records;
  #writtenSequence: number;

  constructor(state: ShareState, settings: ShareSettings, now: Now) {
    invariant(state.startOffset >= 0, "a share partition needs a resolved start offset");
    this.#records = new Records(state, settings, now);
    this.#writtenSequence = state.sequence;
    this.configure(settings);
  }

  get stateEpoch(): number {
    return this.#records.stateEpoch;
  }

  get startOffset(): number {
    return this.#records.runs.startOffset;
  }

  get requiredSequence(): number {
    return this.#records.requiredSequence;
  }

  get writtenSequence(): number {
    return this.#writtenSequence;
  }

  get unreadRoom(): number {
    return this.#records.unreadRoom;
  }

  configure(settings: ShareSettings): void {
    const records = this.#records;
    records.settings = settings;
    if (settings.hasDeadLetterTopic) return;
    for (const run of Array.from(records.runs.inPhase("archiving"))) records.complete(run);
  }

  nextFetchOffset(acquirer: Acquirer["type"]): number | null {
    if (this.#records.isArchivingFull) return null;
    return acquirer === "session" ? nextSessionOffset(this.#records) : nextLeaseOffset(this.#records);
  }

  acquire(acquisition: Acquisition, now: Now): readonly AcquiredRange[] {
    const { acquirer, batches } = acquisition;
    if (batches.length === 0 || this.#records.isArchivingFull) return [];
    return acquirer.type === "session"
      ? acquireForSession(this.#records, acquirer, acquisition, now)
      : acquireForLease(this.#records, acquirer, acquisition, now);
  }

  acknowledge(memberId: string, batches: readonly AcknowledgementBatch[], now: Now): AcknowledgeError | null {
    this.tick(now);
    const error = acknowledge(this.#records, memberId, batches, now);
    this.#records.dropRemovedRecords();
    return error;
  }

  settle(settlement: Settlement, endOffset: number, now: Now): SettleResult {
    const result = settle(this.#records, settlement, endOffset, now);
    this.#records.dropRemovedRecords();
    return result;
  }

  releaseMember(memberId: string, now: Now): void {
    releaseMember(this.#records, memberId, now);
    this.#records.dropRemovedRecords();
  }

  advanceLogStart(logStartOffset: number, clearedOffset = 0): void {
    this.#records.setLogStart(logStartOffset, clearedOffset);
    this.#records.dropRemovedRecords();
  }

  nextUnreadOffset(offset: number): number {
    return this.#records.runs.nextUnread(offset);
  }

  delayUnread(delay: InitialDelay, now: Now): void {
    delayUnread(this.#records, delay, now);
  }

  retainedOffset(upTo: number): number {
    return retainedOffset(this.#records, upTo);
  }

  tick(now: Now): void {
    this.#records.endDueLocksAndDelays(now);
    this.#records.dropRemovedRecords();
  }

  nextDeadlineMs(): number {
    return this.#records.runs.nextDue()?.state.deadlineMs ?? Infinity;
  }

  takeUpdate(): ShareStateUpdate | null {
    return this.#writtenSequence === this.#records.takenSequence ? this.#records.takeUpdate() : null;
  }

  markWritten(): void {
    this.#writtenSequence = this.#records.takenSequence;
  }

  deadLetters(countMax: number): readonly DeadLetter[] {
    const letters: DeadLetter[] = [];
    for (const { firstOffset, lastOffset, state } of this.#records.runs.inPhase("archiving")) {
      if (state.sequence > this.#writtenSequence) continue;
      for (let offset = firstOffset; offset <= lastOffset; offset++) {
        if (letters.length >= countMax) return letters;
        letters.push({ offset, deliveryCount: state.deliveryCount, reason: state.reason ?? REJECTED });
      }
    }
    return letters;
  }

  markDeadLettered(offsets: readonly number[]): void {
    const records = this.#records;
    for (const offset of offsets) {
      if (offset < this.startOffset || records.runs.at(offset).state.phase !== "archiving") continue;
      records.complete({ firstOffset: offset, lastOffset: offset });
    }
  }

  progress(): NonNullable<SharePartitionStatus["progress"]> {
    const { stateEpoch, runs } = this.#records;
    return {
      stateEpoch,
      completed: Array.from(runs.inPhase("complete"), (run) => [run.firstOffset, run.lastOffset + 1]),
    };
  }

  status(endOffset: number, list: OpenRecord["state"] | null, listMax: number, now: Now): SharePartitionStatus {
    return statusOf(this.#records, endOffset, list, listMax, now);
  }
}
