/** State shared by the broker's components: configuration, ports, the current turn's time, and the two queues. */
import type { ContainedErrors, Logger, Offset, Random } from "@vitrine/core";
import type {
  AbortedTransaction,
  Batch,
  CleanError,
  CleanRequest,
  CleanStep,
  KeyMatches,
  KeySearch,
  LogStore,
  OffsetRange,
  PartitionLog,
  ReadSpec,
  Survey,
  SurveySpec,
  Ticket,
} from "@vitrine/storage/log";
import type { BrokerConfig } from "../config/config.ts";
import type { Clock, PeerNetwork } from "../ports.ts";
import type { BrokerSettings } from "../config/settings.ts";
import type { ClockGuard } from "../safeguards/clock-guard.ts";

/** The result of a disk read, for batches that are no longer in memory. */
export type ColdRead =
  | { readonly ok: true; readonly batches: readonly Batch[]; readonly aborted?: readonly AbortedTransaction[] }
  | {
      readonly ok: false;
      readonly error: "CORRUPT_MESSAGE" | "OFFSET_OUT_OF_RANGE" | "KAFKA_STORAGE_ERROR";
      readonly range?: OffsetRange | undefined;
      readonly reason: string;
    };

/** `batch` is null if no batch has a timestamp at or after the requested one. */
export type TimestampSearch =
  | { readonly ok: true; readonly batch: Batch | null }
  | { readonly ok: false; readonly error: "CORRUPT_MESSAGE" | "OFFSET_OUT_OF_RANGE" | "KAFKA_STORAGE_ERROR" };

/** `from` defaults to the log start offset. */
export interface SearchRange {
  readonly from?: Offset;
  readonly upTo: Offset;
}

/** The result of one compaction step. */
export type CleanResult =
  | { readonly ok: true; readonly step: CleanStep }
  | { readonly ok: false; readonly error: CleanError; readonly reason: string };

export interface Runtime {
  readonly config: BrokerConfig;
  readonly settings: BrokerSettings;
  readonly clock: Clock;
  /** The wall clock for everything that deletes by age. */
  readonly clockGuard: ClockGuard;
  readonly random: Random;
  readonly store: LogStore;
  readonly network: PeerNetwork;
  readonly logger: Logger;
  /** Catches the errors of replies and listeners, which must not end the turn (B54 to B57). */
  readonly errors: ContainedErrors;
  /** Monotonic time at the start of this turn. */
  readonly nowMs: number;
  /** Queues an input for the next turn. */
  enqueue(run: () => void): void;
  /** The same for an input of the write path, which does not concern the control plane (T15). */
  enqueueData(run: () => void): void;
  /** Runs once the ticket is committed; at once if it is already. */
  afterTicket(ticket: Ticket, run: () => void): void;
  /** Runs once everything that this turn writes is committed. If the disk stalls, `onStalled` runs instead (DH9). */
  afterThisTurn(run: () => void, onStalled?: () => void): void;
  nextReadId(): number;
  /**
   * Reads batches from disk. This and the following disk operations deliver their result in a later turn. All except
   * `clean` fail immediately if too many are pending.
   */
  readCold(log: PartitionLog, spec: ReadSpec, onRead: (read: ColdRead) => void): void;
  /** Finds the first batch at or after a timestamp. */
  findTimestamp(
    log: PartitionLog,
    timestampMs: number,
    range: SearchRange,
    onFound: (found: TimestampSearch) => void,
  ): void;
  /** Finds the highest base offset from which the log still holds `bytes`; null if nothing can be deleted. */
  findSizeRetentionOffset(log: PartitionLog, bytes: number, onFound: (offset: Offset | null) => void): void;
  /** Finds the first batch that is not older than `sinceMs`; null if nothing can be deleted. */
  findTimeRetentionOffset(log: PartitionLog, sinceMs: number, onFound: (offset: Offset | null) => void): void;
  /** Finds the offset ranges that may contain a key; null if the key index is unavailable. */
  findKey(log: PartitionLog, search: KeySearch, onFound: (ranges: KeyMatches | null) => void): void;
  /** Divides a range of the log into segments; null if the range could not be read. */
  survey(log: PartitionLog, spec: SurveySpec, onSurvey: (survey: Survey | null) => void): void;
  /** Runs the next step of a compaction. */
  clean(log: PartitionLog, request: CleanRequest, onStep: (result: CleanResult) => void): void;
  /** Wakes parked requests that watch the key. */
  touch(key: string): void;
  /** The same for a new high watermark or replica position. It wakes only followers that serve consumers (F20). */
  touchProgress(key: string): void;
}
