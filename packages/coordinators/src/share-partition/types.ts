/** The interface between a share partition's state machine and the partition leader that drives it. */
import type { ErrorName } from "@vitrine/core";
import type {
  OpenRecord,
  Settlement,
  SettleResult,
  SharePartitionStatus,
  ShareStateUpdate,
} from "@vitrine/protocol/types";

/** Locks use the monotonic clock. Stored locks and delays use the wall clock. */
export interface Now {
  readonly nowMs: number;
  readonly wallMs: number;
}

export interface ShareSettings {
  readonly lockDurationMs: number;
  readonly deliveryCountLimit: number;
  readonly recordLocksMax: number;
  readonly isRenewEnabled: boolean;
  /** Failed records stay in the archiving state until they are written to the dead-letter topic. */
  readonly hasDeadLetterTopic: boolean;
  /** The delay after the first failed delivery, which doubles with each further one; 0 for none. */
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
  /** Each backoff is longer by up to this fraction. */
  readonly backoffJitter?: number;
}

/** Records whose producer has delayed their first delivery, until a wall-clock time. */
export interface InitialDelay {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly availableAtMs: number;
}

/** A batch that was read from the log and can be sent. */
export interface LogBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** "aborted" is reported only under read_committed. */
  readonly kind: "data" | "control" | "aborted";
}

/**
 * A session is a Kafka share consumer, for which the lock limit bounds the span of open offsets, as in Kafka. A lease
 * is an HTTP receive, for which it bounds the number of locked records.
 */
export type Acquirer =
  | {
      readonly type: "session";
      readonly memberId: string;
      readonly mode: "batch_optimized" | "record_limit";
      readonly batchSize: number;
    }
  | {
      readonly type: "lease";
      readonly leaseId: string;
      readonly worker: string;
      readonly lockMs: number | null;
      /** Its worker runs other records at the same time (SP29). */
      readonly isShared?: boolean;
      /** The records may not have reached its worker (SP25). */
      readonly isReserved?: boolean;
    };

export interface Acquisition {
  readonly acquirer: Acquirer;
  readonly maxRecords: number;
  /** Where the read started. The state may have changed since. */
  readonly fetchOffset: number;
  /** Consecutive in the log, so any offset from `fetchOffset` to the last batch that no batch covers has no record. */
  readonly batches: readonly LogBatch[];
  /** The lease has records of other partitions, so it must not acquire a record's last attempt (SP24). */
  readonly hasOtherRecords?: boolean;
}

export interface AcquiredRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
}

export interface AcknowledgementBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly acknowledgeTypes: readonly number[];
}

export interface AcknowledgeError {
  readonly error: ErrorName;
  readonly message: string;
}

export interface DeadLetter {
  readonly offset: number;
  readonly deliveryCount: number;
  readonly reason: string;
}

/**
 * Changes apply in memory at once and are never undone. The leader retries a failed write, and discards the instance if
 * the write is fenced. Create one with `new SharePartition(state, settings, now)`, from a state with a start offset.
 */
export interface SharePartitionMachine {
  readonly stateEpoch: number;
  readonly startOffset: number;
  configure(settings: ShareSettings): void;

  /** The lowest offset that can be acquired if the log has it; null while the lock limit allows none. */
  nextFetchOffset(acquirer: Acquirer["type"]): number | null;
  acquire(acquisition: Acquisition, now: Now): readonly AcquiredRange[];
  /** A session's acknowledgements, which succeed or fail together. The caller has validated their order and types. */
  acknowledge(memberId: string, batches: readonly AcknowledgementBatch[], now: Now): AcknowledgeError | null;
  /**
   * `endOffset`: the exclusive end of the deliverable records, because an earlier leader may have granted the lease.
   */
  settle(settlement: Settlement, endOffset: number, now: Now): SettleResult;
  /** The member's session has ended. */
  releaseMember(memberId: string, now: Now): void;
  /** The start offset can stay below the log start offset (SP6), but the next fetch offset cannot. */
  advanceLogStart(logStartOffset: number, clearedOffset?: number): void;

  /** The lowest offset from this one on that has no state yet. */
  nextUnreadOffset(offset: number): number;
  /** How many more records may become open (SP22). */
  readonly unreadRoom: number;
  delayUnread(delay: InitialDelay, now: Now): void;
  /** The lowest offset in the log that must not be removed, or `upTo` if none is below that (SP72). */
  retainedOffset(upTo: number): number;

  /** Ends the locks and delays that are due. */
  tick(now: Now): void;
  /** Monotonic; Infinity if nothing is pending. */
  nextDeadlineMs(): number;

  /** The sequence of the update that has, or will have, every change so far. A response waits until it is written. */
  readonly requiredSequence: number;
  readonly writtenSequence: number;
  /** The changes since the last update; null if there are none, or if that update is not written yet. */
  takeUpdate(): ShareStateUpdate | null;
  markWritten(): void;

  /** The lowest archiving records whose state is written. They are returned again until they are marked. */
  deadLetters(countMax: number): readonly DeadLetter[];
  markDeadLettered(offsets: readonly number[]): void;

  status(endOffset: number, list: OpenRecord["state"] | null, listMax: number, now: Now): SharePartitionStatus;
  progress(): NonNullable<SharePartitionStatus["progress"]>;
}
