/**
 * The storage backend of a node's logs. It accepts hand-overs in order, reports their commits, and reads batches that
 * are no longer in memory. There are in-memory and SQLite implementations. QueuedStore (queued-store.ts) builds a
 * LogStore on either, so the broker runs the same code on both.
 */
import type { Offset, Uuid } from "@vitrine/core";
import type { AbortedTransaction } from "./aborted-transactions.ts";
import type { CleanError, CleanRequest, CleanStep } from "./cleaning-run.ts";
import type { KeyPlaces, KeySearch } from "./key-search.ts";
import type { HandOver, LoadedLog, SizeReport } from "./log-op.ts";
import type {
  Batch,
  CommitSpan,
  LogKey,
  QuorumStateRecord,
  ReadSpec,
  SnapshotFile,
  StoreHealth,
  Ticket,
} from "./partition-log.ts";
import type { Survey, SurveySpec } from "./virtual-segments.ts";

/** What a disk held when it was opened. */
export interface LoadedDisk {
  readonly directoryId: Uuid;
  readonly logs: readonly LoadedLog[];
  readonly quorumState: QuorumStateRecord | null;
  readonly snapshot: SnapshotFile | null;
  /** False when the disk has lost something that it had confirmed. A process that was killed lost nothing where every commit is synced. */
  readonly cleanShutdown: boolean;
}

export interface OffsetRange {
  readonly from: Offset;
  /** Exclusive. */
  readonly upTo: Offset;
}

export type DiskReport =
  /** Everything up to this ticket is on disk; in ticket order. */
  | {
      readonly type: "committed";
      readonly ticket: Ticket;
      readonly sizes: readonly SizeReport[];
      readonly span?: CommitSpan;
    }
  /** Fail-stop: nothing after this will be committed. */
  | { readonly type: "failed"; readonly reason: string }
  | {
      readonly type: "read";
      readonly id: number;
      readonly batches: readonly Batch[];
      /** Of what is on disk, where it was asked for. */
      readonly aborted?: readonly AbortedTransaction[];
    }
  | {
      readonly type: "read-failed";
      readonly id: number;
      readonly error: "CORRUPT_MESSAGE" | "OFFSET_OUT_OF_RANGE" | "KAFKA_STORAGE_ERROR";
      readonly reason: string;
    }
  | { readonly type: "found"; readonly id: number; readonly batch: Batch | null }
  | { readonly type: "kept"; readonly id: number; readonly offset: Offset | null }
  | { readonly type: "key-found"; readonly id: number; readonly places: KeyPlaces }
  | { readonly type: "surveyed"; readonly id: number; readonly survey: Survey }
  | { readonly type: "cleaned"; readonly id: number; readonly step: CleanStep }
  | {
      readonly type: "clean-failed";
      readonly id: number;
      readonly error: CleanError;
      readonly reason: string;
    };

export interface LogDisk {
  readonly loaded: LoadedDisk;
  /** Memory for one batch that both this thread and the storage thread can see. Valid while somebody holds the view. */
  allocate(sizeBytes: number): Uint8Array;
  /**
   * The bytes in such memory: themselves where they are in it already (a frame that was read into it; nobody changes them any more) and a log that
   * keeps them keeps little else alive, else a copy.
   */
  adopt(bytes: Uint8Array): Uint8Array;
  /** Takes one turn's writes. Never blocks and never throws: what goes wrong is reported. Bytes must come from `allocate` or `adopt`. */
  write(handOver: HandOver): void;
  /** Reads committed batches; the answer is a report with the same id. */
  read(id: number, key: LogKey, spec: ReadSpec): void;
  /** First batch whose newest record is at or after the time and lies in [from, upTo); what is below `from` may still be stored and is passed over. */
  findTimestamp(id: number, key: LogKey, timestampMs: number, range: OffsetRange): void;
  /** The oldest batch from which on the log still holds at least `bytes`: what lies before it is over `retention.bytes`. null = everything is needed. */
  findKept(id: number, key: LogKey, bytes: number): void;
  /** Where the first batch begins that is as young as a time (`isYoung`); null = with the first, the end where there is none. */
  findYoung(id: number, key: LogKey, sinceMs: number): void;
  /** Where records with a key may lie, in a bounded part of the range. */
  findKey(id: number, key: LogKey, search: KeySearch): void;
  /** Whether `findKey` may cost room and work beforehand for this log; it is answered in any case. Default true. */
  indexKeys(key: LogKey, isWanted: boolean): void;
  /** Cuts what is stored in a range into segments. A log that is gone has none. */
  survey(id: number, key: LogKey, spec: SurveySpec): void;
  /** Does the next step of a compaction, reading what is stored. */
  clean(id: number, key: LogKey, request: CleanRequest): void;
  /** Set once, before the first write. */
  onReport(listener: (report: DiskReport) => void): void;
  /** Everything about the directory but the bytes that wait. */
  health(): Pick<StoreHealth, "state" | "freeBytes" | "totalBytes" | "nearlyFull" | "durability">;
  /** Waits for what was written, notes the orderly stop, closes the files. */
  close(brokerEpoch: number): Promise<void>;
}
