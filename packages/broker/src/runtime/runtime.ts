/** State shared by the broker's components: configuration, ports, the current turn's time, and the two queues. */
import type { ContainedErrors, Offset, Random } from "@vitrine/core";
import type {
  AbortedTransaction,
  Batch,
  CleanError,
  CleanRequest,
  CleanStep,
  KeyPlaces,
  KeySearch,
  LogStore,
  OffsetRange,
  PartitionLog,
  ReadSpec,
  Survey,
  SurveySpec,
  Ticket,
} from "@vitrine/log";
import type { BrokerConfig } from "../config/config.ts";
import type { Clock, PeerNetwork } from "../ports.ts";
import type { BrokerSettings } from "../config/settings.ts";
import type { ClockGuard } from "../safeguards/clock-guard.ts";

export type LogLevel = "debug" | "info" | "warn" | "error";

/** Receives log messages: pino in production, and the trace in the simulator. */
export type Logger = (level: LogLevel, message: string, fields?: Record<string, unknown>) => void;

/** What a read below the tail found. */
export type ColdRead =
  | { readonly ok: true; readonly batches: readonly Batch[]; readonly aborted?: readonly AbortedTransaction[] }
  | {
      readonly ok: false;
      readonly error: "CORRUPT_MESSAGE" | "OFFSET_OUT_OF_RANGE" | "KAFKA_STORAGE_ERROR";
      readonly range?: OffsetRange | undefined;
      readonly reason: string;
    };

/** What a search by timestamp found; a null batch: nothing that late. */
export type TimestampSearch =
  | { readonly ok: true; readonly batch: Batch | null }
  | { readonly ok: false; readonly error: "CORRUPT_MESSAGE" | "OFFSET_OUT_OF_RANGE" | "KAFKA_STORAGE_ERROR" };

/** Which batches a search looks at; without `from` it begins at the log start. */
export interface SearchRange {
  readonly from?: Offset;
  readonly upTo: Offset;
}

/** What a step of a compaction came to. */
export type CleanAnswer =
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
  /** Where the turn calls outward: an error in an answer or in a listener must not end it (B54 to B57). */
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
  /** Reads below the tail; the answer is an input of a later turn. */
  readCold(log: PartitionLog, spec: ReadSpec, onRead: (read: ColdRead) => void): void;
  /** First batch at or after a timestamp; null = none. The answer is an input of a later turn. */
  findTimestamp(
    log: PartitionLog,
    timestampMs: number,
    range: SearchRange,
    onFound: (found: TimestampSearch) => void,
  ): void;
  /** Base offset from which on a log still holds so many bytes; null = all of it is needed. The answer is an input of a later turn. */
  findKept(log: PartitionLog, bytes: number, onKept: (offset: Offset | null) => void): void;
  /** Where what is as young as a time begins (`PartitionLog.findYoung`); null = everything is. The answer is an input of a later turn. */
  findYoung(log: PartitionLog, sinceMs: number, onFound: (offset: Offset | null) => void): void;
  /** Where records with a key may lie; null = it cannot be told now. The answer is an input of a later turn. */
  findKey(log: PartitionLog, search: KeySearch, onFound: (places: KeyPlaces | null) => void): void;
  /** Segments of a part of a log; null = it could not be looked at. The answer is an input of a later turn. */
  survey(log: PartitionLog, spec: SurveySpec, onSurvey: (survey: Survey | null) => void): void;
  /** The next step of a compaction. The answer is an input of a later turn. */
  clean(log: PartitionLog, request: CleanRequest, onStep: (answer: CleanAnswer) => void): void;
  /** Wakes parked requests that watch the key. */
  touch(key: string): void;
  /** The same if only a partition's high watermark or a replica's position changed; followers are not woken (F20). */
  touchProgress(key: string): void;
}
