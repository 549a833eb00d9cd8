/**
 * One share partition at its leader, for one leader epoch: its state machine and the state of its I/O (SH10 to SH19).
 */
import type { Rejection } from "@vitrine/core";
import type { ShareState, ShareStateUpdate } from "@vitrine/protocol/types";
import type { Partition } from "@vitrine/replication";
import { type Now, SharePartition, type SharePartitionMachine } from "@vitrine/coordinators/share-partition";
import type { Runtime } from "../runtime/runtime.ts";
import type { DeadLetterSource } from "./dead-letters.ts";
import { DelayScanner } from "./delay-scanner.ts";
import type { ShareGroupSettings } from "./group-settings.ts";
import { type ReadAheadCache, ShareReader } from "./share-reader.ts";
import { resolveStartOffset } from "./start-offset.ts";

const CONFIRMATION_MS_MAX = 5_000;
/** Longer permits need fewer empty writes, but delay a new leader's first acknowledgement (SH18, SH19). */
const PERMIT_MS = 250;
const TAKEOVER_MS = 1.1 * PERMIT_MS;
const GROUP_KEY_LENGTH_MAX = 255;
const BACKOFF_MIN_MS = 20;
const BACKOFF_MAX_MS = 500;

export type StateCall =
  | { readonly type: "read" }
  | { readonly type: "write"; readonly update: ShareStateUpdate; readonly hasChanges: boolean };

export interface ShareHost {
  readonly runtime: Runtime;
  readonly cache: ReadAheadCache;
  compressionTypeOf(topicName: string): string;
  clearedOffsetOf(partition: Partition): number;
  /** Before the next turn ends, sends the share partition's calls, wakes its requests and sets its timer. */
  changed(share: HostedShare): void;
}

/** The purgatory key of a share partition. A long group id is truncated, which at worst wakes extra requests. */
export function shareKey(groupId: string, logKey: string): string {
  return `share ${logKey} ${groupId.slice(0, GROUP_KEY_LENGTH_MAX)}`;
}

export function nowOf(runtime: Runtime): Now {
  return { nowMs: runtime.nowMs, wallMs: runtime.clock.wallMs() };
}

export class HostedShare {
  readonly key: string;
  readonly groupId: string;
  readonly partition: Partition;
  readonly leaderEpoch: number;
  readonly reader: ShareReader;
  usedAtMs: number;
  /** The deadline of its live entry in the timer heap. */
  timerMs = Infinity;
  /** No offset from this one on has been delivered. */
  deliveredEndOffset = 0;
  /** Bound to one state machine, so that a write in progress cannot complete records after a reset. */
  deadLetterSource: DeadLetterSource | null = null;
  /** Null while `machine` is. */
  delays: DelayScanner | null = null;
  readonly #host: ShareHost;
  #settings: ShareGroupSettings;
  #machine: SharePartitionMachine | null = null;
  /** What the coordinator has stored, without the ranges; null until it is loaded. */
  #stored: ShareState | null = null;
  #readSequence = 0;
  #isResolving = false;
  #logStartOffset = -1;
  /** A request waits for the state to be loaded or confirmed. */
  #wantsCall = false;
  /** Retried unchanged until it has a definite result. */
  #call: StateCall | null = null;
  #callFirstSentAtMs = 0;
  #isCalling = false;
  #failedCalls = 0;
  #retryAtMs = 0;
  #confirmedUntilMs = -Infinity;
  /** Requests that arrived up to this time may acquire records. */
  #permitUntilMs = -Infinity;
  /** The latest arrival of a request that has records to acquire. */
  #permitWantedAtMs = -Infinity;
  #isClosed = false;
  #loadError: Rejection | null = null;

  constructor(host: ShareHost, groupId: string, partition: Partition, settings: ShareGroupSettings) {
    this.#host = host;
    this.key = shareKey(groupId, partition.log.descriptor.key);
    this.groupId = groupId;
    this.partition = partition;
    this.leaderEpoch = partition.leaderEpoch;
    this.#settings = settings;
    this.usedAtMs = host.runtime.nowMs;
    this.reader = new ShareReader(host.runtime, partition, host.cache, () => this.changed());
  }

  get settings(): ShareGroupSettings {
    return this.#settings;
  }

  /** Null until the state is loaded and has a start offset. A reload creates another one. */
  get machine(): SharePartitionMachine | null {
    return this.#machine;
  }

  /** The loaded state, while no fetch has resolved its start offset. */
  get unresolved(): ShareState | null {
    return this.#machine === null ? this.#stored : null;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Why the state could not be loaded. The instance is then closed. */
  get loadError(): Rejection | null {
    return this.#loadError;
  }

  get isLeader(): boolean {
    return !this.#isClosed && this.partition.isLeader && this.partition.leaderEpoch === this.leaderEpoch;
  }

  get readsCommitted(): boolean {
    return this.#settings.isolationLevel === "read_committed";
  }

  /** Whether the broker compresses the topic's batches. */
  get isRecompressed(): boolean {
    return this.#host.compressionTypeOf(this.partition.topicName) !== "producer";
  }

  /** The exclusive end of the deliverable records. */
  get endOffset(): number {
    const { log } = this.partition;
    return this.readsCommitted ? log.lastStableOffset : log.highWatermark;
  }

  /** Whether the coordinator has recently confirmed this state, which acquisition requires (SH14). */
  get isConfirmed(): boolean {
    const isStarting = this.#machine !== null && this.#stored!.startOffset < 0;
    return !isStarting && this.#host.runtime.nowMs < this.#confirmedUntilMs;
  }

  get isCalling(): boolean {
    return this.#isCalling;
  }

  /** Whether the last call to the coordinator failed. */
  get isRetrying(): boolean {
    return this.#failedCalls > 0;
  }

  /** Whether a reload would restore everything (SH17). */
  get isEvictable(): boolean {
    const machine = this.#machine;
    return (
      machine === null ||
      (machine.nextDeadlineMs() === Infinity &&
        machine.requiredSequence === machine.writtenSequence &&
        machine.deadLetters(1).length === 0)
    );
  }

  nextDeadlineMs(): number {
    const isBackingOff = this.#host.runtime.nowMs < this.#retryAtMs;
    return Math.min(this.#machine?.nextDeadlineMs() ?? Infinity, isBackingOff ? this.#retryAtMs : Infinity);
  }

  /** Call it after changing the state machine. */
  changed(): void {
    this.#host.changed(this);
  }

  configure(settings: ShareGroupSettings): void {
    if (settings === this.#settings) return;
    this.#settings = settings;
    this.#machine?.configure(settings);
    this.changed();
  }

  /** Loads the state, or has it confirmed, if necessary. */
  load(): void {
    if (this.#wantsCall || this.#host.runtime.nowMs < this.#confirmedUntilMs) return;
    this.#wantsCall = true;
    this.changed();
  }

  /** Whether no later leader can have confirmed an accept before this time (SH18). */
  hasPermit(arrivedAtMs: number): boolean {
    return this.isConfirmed && arrivedAtMs <= this.#permitUntilMs;
  }

  requestPermit(arrivedAtMs: number): void {
    if (arrivedAtMs <= Math.max(this.#permitUntilMs, this.#permitWantedAtMs)) return;
    this.#permitWantedAtMs = arrivedAtMs;
    this.changed();
  }

  /** Resolves the start offset of a loaded state that has none. Only fetches do this. */
  start(): void {
    const state = this.unresolved;
    if (state === null || this.#isResolving) return;
    this.#isResolving = true;
    resolveStartOffset(this.#host.runtime, this.partition, this.#settings.offsetReset, (startOffset) => {
      this.#isResolving = false;
      if (startOffset === null) return;
      // With sequence 0, the state machine has its start offset written at once (SP52).
      if (this.unresolved === state) this.#activate({ ...state, startOffset, sequence: 0 });
      this.changed();
    });
  }

  /** Applies the log start offset and the time to the state machine. */
  catchUp(): void {
    const machine = this.#machine;
    if (machine === null) return;
    const { runtime } = this.#host;
    const { logStartOffset } = this.partition.log;
    if (logStartOffset > this.#logStartOffset) {
      this.#logStartOffset = logStartOffset;
      machine.advanceLogStart(logStartOffset, this.#host.clearedOffsetOf(this.partition));
      this.changed();
    }
    if (machine.nextDeadlineMs() <= runtime.nowMs) {
      machine.tick(nowOf(runtime));
      this.changed();
    }
  }

  /** Drops the state, which the next request loads again. That read fences any write in flight (SH16). */
  discard(): void {
    this.#machine = null;
    this.deadLetterSource = null;
    this.delays = null;
    this.#stored = null;
    this.#call = null;
    this.#confirmedUntilMs = -Infinity;
    this.reader.dropBelow(Infinity);
    this.changed();
  }

  close(): void {
    this.#isClosed = true;
    this.reader.close();
    this.discard();
  }

  /**
   * The coordinator call to send now, if none is in flight. It must be followed by `onRead`, `onWritten`, `onRejected`
   * or `onCallFailed`.
   */
  takeCall(): StateCall | null {
    if (this.#isClosed || this.#isCalling || this.#host.runtime.nowMs < this.#retryAtMs) return null;
    if (this.#call === null) this.#callFirstSentAtMs = this.#host.runtime.nowMs;
    this.#call ??= this.#nextCall();
    this.#isCalling = this.#call !== null;
    return this.#call;
  }

  onRead(state: ShareState): void {
    if (this.#endCall() === null) return;
    this.#confirm(state);
    const mayHavePredecessor = this.leaderEpoch > 0 && state.startOffset >= 0;
    if (mayHavePredecessor && this.#readSequence === 0) this.#retryAtMs = this.#host.runtime.nowMs + TAKEOVER_MS;
    this.#readSequence = state.sequence;
    if (state.startOffset >= 0) this.#activate(state);
  }

  onWritten(): void {
    const call = this.#endCall();
    if (call?.type !== "write") return;
    this.#confirm(call.update);
    if (!call.hasChanges) return;
    this.#machine!.markWritten();
    this.reader.dropBelow(this.#machine!.startOffset);
  }

  /** The coordinator has rejected the call, and would reject it again. */
  onRejected(error: Rejection): void {
    const call = this.#endCall();
    if (call?.type === "write") this.discard();
    if (call?.type !== "read") return;
    this.#loadError = error;
    this.close();
  }

  onCallFailed(): void {
    const backoffMs = Math.min(BACKOFF_MAX_MS, BACKOFF_MIN_MS * 2 ** this.#failedCalls);
    this.#isCalling = false;
    this.#failedCalls += 1;
    this.#retryAtMs = this.#host.runtime.nowMs + backoffMs;
    this.changed();
  }

  #nextCall(): StateCall | null {
    const stored = this.#stored;
    if (stored === null) return this.#wantsCall ? { type: "read" } : null;
    // Confirmations use sequences too, so the state machine's own are not sent.
    const update = this.#machine?.takeUpdate();
    if (update) return { type: "write", update: { ...update, sequence: stored.sequence + 1 }, hasChanges: true };
    if (this.#permitWantedAtMs > this.#permitUntilMs)
      return { type: "write", update: { ...stored, sequence: stored.sequence + 1 }, hasChanges: false };
    if (!this.#wantsCall) return null;
    // A repeated write is checked but not stored. Before the first write there is none to repeat.
    const sequence = Math.max(stored.sequence, this.#readSequence + 1);
    return { type: "write", update: { ...stored, sequence }, hasChanges: false };
  }

  /** Returns the call; null if the state was discarded while it was in flight. */
  #endCall(): StateCall | null {
    const call = this.#call;
    this.#call = null;
    this.#isCalling = false;
    this.#failedCalls = 0;
    this.changed();
    return call;
  }

  #confirm(stored: ShareState): void {
    const { nowMs, settings } = this.#host.runtime;
    if (stored.sequence !== this.#stored?.sequence) this.#permitUntilMs = this.#callFirstSentAtMs + PERMIT_MS;
    this.#stored = { ...stored, ranges: [] };
    this.#wantsCall = false;
    // Shorter than the time after which an unreachable broker loses its partitions.
    this.#confirmedUntilMs = nowMs + Math.min(CONFIRMATION_MS_MAX, settings.sessionTimeoutMs / 2);
  }

  #activate(state: ShareState): void {
    const machine = new SharePartition(state, this.#settings, nowOf(this.#host.runtime));
    this.#machine = machine;
    this.delays = new DelayScanner(this, machine, () => nowOf(this.#host.runtime));
    this.deadLetterSource = {
      groupId: this.groupId,
      partition: this.partition,
      deadLetters: (countMax) => (this.#machine === machine && this.isLeader ? machine.deadLetters(countMax) : []),
      markDeadLettered: (offsets) => {
        if (this.#machine !== machine) return;
        machine.markDeadLettered(offsets);
        this.changed();
      },
    };
    this.deliveredEndOffset = (state.ranges.at(-1)?.lastOffset ?? -1) + 1;
    this.#logStartOffset = -1;
    this.catchUp();
  }
}
