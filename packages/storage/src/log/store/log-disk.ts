/**
 * The storage backend of a node's logs. It accepts write batches in order, reports their commits, and reads batches
 * that are no longer in memory. There are in-memory and SQLite implementations. QueuedStore (store/queued-store.ts)
 * builds a LogStore on either, so the broker runs the same code on both.
 */
import type { Uuid } from "@vitrine/core";
import type { CleanRequest } from "../compaction/cleaning-run.ts";
import type { OffsetRange } from "../types.ts";
import type { KeySearch } from "./key-search.ts";
import type { WriteBatch, LoadedLog, SizeReport } from "./log-op.ts";
import type {
  CommitSpan,
  LogDescriptor,
  LogEvent,
  LogKey,
  LossKind,
  QuorumStateRecord,
  ReadSpec,
  SnapshotFile,
  StoreHealth,
  Ticket,
} from "../partition-log.ts";
import type { SurveySpec } from "../compaction/virtual-segments.ts";

/** The contents of a disk when it was opened. */
export interface LoadedDisk {
  readonly directoryId: Uuid;
  readonly logs: readonly LoadedLog[];
  readonly quorumState: QuorumStateRecord | null;
  readonly snapshot: SnapshotFile | null;
  /** False if the disk has lost acknowledged data. If every commit is synced, a killed process loses nothing. */
  readonly cleanShutdown: boolean;
  /** See `LogStore.lostMetadata`. Default false. */
  readonly lostMetadata?: boolean;
  /** See `LogStore.earlierIncarnations`. Default: none. */
  readonly earlierIncarnations?: readonly Uuid[];
  /** Producer ids whose stored state was unreadable. Default 0. */
  readonly lostProducerIds?: number;
}

export type DiskReport =
  /** Everything up to this ticket is on disk; in ticket order. */
  | {
      readonly type: "committed";
      readonly ticket: Ticket;
      readonly sizes: readonly SizeReport[];
      readonly span?: CommitSpan;
    }
  | Exclude<LogEvent, { readonly type: "committed" }>;

export interface LogDisk {
  readonly loaded: LoadedDisk;
  /**
   * Allocates uninitialized memory that is shared with the storage thread. The caller has one reference to it, and the
   * memory is valid until that is released, if ever (L100).
   */
  allocate(sizeBytes: number): Uint8Array;
  /** Released memory that is kept for `allocate`. */
  readonly reusableBytes?: number;
  /**
   * Returns the bytes in shared memory. They are used in place if they are already there (a frame that was read into it
   * and is no longer modified) and retaining them keeps little other memory alive. Otherwise they are copied, and
   * the caller has one reference to the copy.
   */
  adopt(bytes: Uint8Array): Uint8Array;
  /**
   * Submits one turn's writes. It never blocks or throws; failures are reported as events. Bytes must come from
   * `allocate` or `adopt`. The disk must not use them after it has reported the commit, because they may be reused.
   */
  write(writeBatch: WriteBatch): void;
  /** Reads committed batches. The result is a report with the same id. */
  read(id: number, key: LogKey, spec: ReadSpec): void;
  /**
   * Finds the first batch in [from, upTo) whose newest record is at or after the timestamp. Batches below `from` may
   * still be stored and are skipped.
   */
  findTimestamp(id: number, key: LogKey, timestampMs: number, range: OffsetRange): void;
  /**
   * Finds the batch from which the log still holds at least `bytes`; everything before it exceeds `retention.bytes`.
   * null = the whole log is needed.
   */
  findSizeRetentionOffset(id: number, key: LogKey, bytes: number): void;
  /**
   * Finds the offset of the first unexpired batch (`isUnexpired`): null if it is the log's first batch, or the
   * end if there is none.
   */
  findTimeRetentionOffset(id: number, key: LogKey, sinceMs: number): void;
  /** Finds the offsets that may contain a key, searching a bounded part of the range. */
  findKey(id: number, key: LogKey, search: KeySearch): void;
  /**
   * Whether the disk may spend space and time on a key index for this log. `findKey` works either way. Default true.
   */
  indexKeys(key: LogKey, isWanted: boolean): void;
  /** Splits the stored batches of a range into segments. A removed log has none. */
  survey(id: number, key: LogKey, spec: SurveySpec): void;
  /** Computes the next step of a compaction from the stored batches. */
  clean(id: number, key: LogKey, request: CleanRequest): void;
  /** See `LogStore.acknowledgeLoss`. A disk that never reports a loss can omit it. */
  acknowledgeLoss?(kind: LossKind): void;
  /** See `LogStore`. A disk that never sets a file aside can omit both. */
  setAsideFileOf?(descriptor: LogDescriptor): string | null;
  releaseSetAside?(key: LogKey): void;
  /** Set once, before the first write. */
  onReport(listener: (report: DiskReport) => void): void;
  /** The directory's health, without the pending bytes. */
  health(): Pick<StoreHealth, "state" | "freeBytes" | "totalBytes" | "nearlyFull" | "durability">;
  /** Waits for pending writes, records the clean shutdown and closes the files. */
  close(brokerEpoch: number): Promise<void>;
}
