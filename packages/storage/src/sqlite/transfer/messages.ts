/**
 * Messages between the storage threads. Payload bytes are never cloned: an append refers to a range of a shared memory
 * slab.
 */
import type { LogLevel, Uuid } from "@vitrine/core";
import type {
  AbortedTransaction,
  CleanStep,
  CompactionPlan,
  DiskReport,
  KeyMatches,
  KeySearch,
  LogKey,
  LogOp,
  LossKind,
  OffsetRange,
  QuorumStateRecord,
  SizeReport,
  SnapshotFile,
  Survey,
  SurveySpec,
} from "@vitrine/storage/log";
import type { LoadedLog } from "@vitrine/storage/log";
import type { ResolvedOptions } from "../options.ts";
import type { StoredSetAside } from "../salvage/set-aside-file.ts";
import type { Baseline } from "../staging/entry-format.ts";
import type { Segment } from "../writing/segments.ts";

/** A byte range in a shared slab. `slab` is an index into the message's slabs. */
export interface SharedBytes {
  readonly slab: number;
  readonly at: number;
  readonly length: number;
}

/**
 * Appends and high watermarks are sent thousands of times per second, so they are packed into one typed array with
 * ROW_COLUMNS numbers each. Structured cloning copies such an array in one step, but objects field by field.
 */
export const ROW = {
  /** An index into the message's keys. */
  key: 0,
  /** The first offset of a batch, or a high watermark. */
  offset: 1,
  lastOffset: 2,
  leaderEpoch: 3,
  maxTimestampMs: 4,
  recordCount: 5,
  crc: 6,
  slab: 7,
  at: 8,
  /** Bytes of the batch; -1: the row is a high watermark. */
  length: 9,
} as const;
export const ROW_COLUMNS = 10;
export const IS_HIGH_WATERMARK = -1;

export type PostedOp =
  | Exclude<LogOp, { type: "append" } | { type: "high-watermark" } | { type: "snapshot" } | { type: "replace" }>
  /** Applies rows [from, until) at this point in the sequence of operations. */
  | { readonly type: "rows"; readonly from: number; readonly until: number }
  /** Rows that replace the batches with last offset in [from, upTo). */
  | {
      readonly type: "replace";
      readonly key: LogKey;
      readonly from: number;
      readonly upTo: number;
      readonly fromRow: number;
      readonly untilRow: number;
      readonly aborted?: readonly AbortedTransaction[];
    }
  | { readonly type: "snapshot"; readonly endOffset: number; readonly epoch: number; readonly bytes: SharedBytes };

/** One or more write batches, sent as a single message. */
export interface PostedWrites {
  readonly type: "writes";
  /** The ticket of the last write batch. */
  readonly ticket: number;
  readonly bytes: number;
  readonly slabs: readonly SharedArrayBuffer[];
  /**
   * Slabs allocated since the previous message. Reused slabs create no garbage, so only these call for a collection.
   */
  readonly newSlabBytes?: number;
  /** The log keys that the rows refer to. */
  readonly keys: readonly string[];
  readonly rows: Float64Array;
  readonly ops: readonly PostedOp[];
}

export type ToStorage =
  | PostedWrites
  /** Index the ring now. */
  | { readonly type: "index" }
  /** A reader could not read a log in this file. The response is `layout-current`, in the order of the requests. */
  | { readonly type: "refresh-layout"; readonly key: string; readonly fileNo: number }
  | { readonly type: "damage"; readonly key: string; readonly damage: Damage }
  | { readonly type: "flip-bit"; readonly key: string; readonly upTo: number }
  | { readonly type: "acknowledge-loss"; readonly kind: LossKind }
  | { readonly type: "release-set-aside"; readonly keys: readonly string[] }
  | { readonly type: "close"; readonly brokerEpoch: number };

/** An offset range of a log that is stored in one file: either a segment or the open-ended tail. */
export interface Extent {
  readonly fileNo: number;
  readonly fromOffset: number;
  /** Exclusive; Infinity for the tail. */
  readonly untilOffset: number;
  readonly maxTimestampMs: number;
  /** An upper bound; 0 for the tail. */
  readonly sizeBytes: number;
  /** The lowest first offset of the transactions aborted in this extent. Infinity if none; -Infinity for the tail. */
  readonly abortedFrom: number;
  /** See `Segment`. */
  readonly fileCommits?: number;
  /** The file has a successor, so it gets no more commits. */
  readonly isSealed?: boolean;
}

/** Batches of one log that one file has lost. */
export interface Damage {
  readonly fileNo: number;
  readonly path: string;
  readonly range: OffsetRange;
  readonly cause: string;
}

export interface LogLayout {
  readonly key: string;
  readonly partitionId: number;
  readonly logStart: number;
  readonly segments: readonly Segment[];
  /** Only in a message: this many segments of the log's previous layout precede `segments`. */
  readonly keptSegments?: number;
  readonly tail: Extent;
}

export interface OpenedDirectory {
  readonly logs: readonly LoadedLog[];
  readonly layouts: readonly LogLayout[];
  readonly files: readonly { readonly fileNo: number; readonly path: string }[];
  readonly quorumState: QuorumStateRecord | null;
  readonly snapshot: SnapshotFile | null;
  readonly cleanShutdown: boolean;
  readonly lostMetadata: boolean;
  readonly lostProducerIds: number;
  readonly earlierIncarnations: readonly Uuid[];
  readonly setAside: readonly StoredSetAside[];
  readonly baseline: Baseline;
}

export interface CommitStats {
  /** On the clock that all threads share (`transfer/thread-clock.ts`). */
  readonly beganMs: number;
  readonly endedMs: number;
  readonly bytes: number;
}

export type FromStorage =
  | { readonly type: "opened"; readonly opened: OpenedDirectory }
  /** The directory cannot be opened. Carries a message for the operator. */
  | { readonly type: "open-failed"; readonly reason: string }
  | {
      readonly type: "committed";
      /** All tickets up to this one are committed; 0 if only staged entries were indexed. */
      readonly ticket: number;
      readonly baseline: Baseline;
      readonly sizes: readonly SizeReport[];
      readonly layouts: readonly LogLayout[];
      readonly removed: readonly string[];
      readonly stats: CommitStats;
    }
  /** Layouts changed by rotation or copying forward, and the files that were created or deleted. */
  | {
      readonly type: "moved";
      readonly layouts: readonly LogLayout[];
      readonly added: readonly { readonly fileNo: number; readonly path: string }[];
      readonly unlinked: readonly number[];
    }
  /** A transaction failed on a full disk. Ballast was released, and the transaction is being retried. */
  | { readonly type: "full" }
  | { readonly type: "layout-current"; readonly logEnd: number | null }
  | { readonly type: "flipped"; readonly key: string; readonly offset: number }
  | Extract<DiskReport, { readonly type: "damaged" }>
  | { readonly type: "failed"; readonly reason: string }
  | {
      readonly type: "log";
      readonly level: LogLevel;
      readonly message: string;
      readonly fields: Record<string, unknown>;
    }
  | { readonly type: "closed" };

export interface StorageThreadData {
  readonly options: ResolvedOptions;
  /** The memory of `FileAccess`. */
  readonly fileAccess: SharedArrayBuffer;
  /** The memory of `Ring`. */
  readonly ring: SharedArrayBuffer;
}

/** Messages to and from the checkpoint thread. */
export type ToCheckpoint =
  | { readonly type: "checkpoint"; readonly path: string }
  | { readonly type: "release"; readonly path: string }
  | { readonly type: "close" };

export type FromCheckpoint =
  | { readonly type: "done"; readonly path: string }
  | { readonly type: "failed"; readonly path: string; readonly reason: string };

/** The fields that all queries of one log share. */
interface LogQuery {
  readonly id: number;
  readonly key: string;
  readonly partitionId: number;
  readonly extents: readonly (Extent & { readonly path: string })[];
}

/** A cold read of the batches with from <= lastOffset < upTo. */
export interface ReadRequest extends LogQuery {
  readonly type: "read";
  readonly from: number;
  readonly upTo: number;
  readonly maxBytes: number;
  /** Also return aborted transactions. The extents then include later ones that may hold their markers. */
  readonly includesAborted: boolean;
  /** Only the aborted transactions whose markers are returned are looked up. */
  readonly isForRepair: boolean;
  /** Whether the batches will be released explicitly, and can therefore be transferred instead of copied. */
  readonly transfers: boolean;
  /** As in `ReadSpec`. It applies when the result reaches the broker's thread. */
  readonly joinsBatches?: boolean;
}

/** A step of the scrub. */
export interface CheckRequest extends Omit<ReadRequest, "type" | "includesAborted" | "isForRepair" | "transfers"> {
  readonly type: "check";
  /** The step ends here at the latest, because later segments are not among its extents. */
  readonly stopAt?: number;
}

export interface CheckStep {
  /** Where the next step starts. */
  readonly next: number;
  /** The requested end, or the log's if that is lower. */
  readonly upTo: number;
  readonly bytes: number;
  readonly damage?: Damage;
}

export interface FindRequest extends LogQuery {
  readonly type: "find";
  readonly from: number;
  readonly upTo: number;
  readonly timestampMs: number;
}

/** Finds the new log start offset for size-based retention. */
export interface SizeRetentionRequest extends LogQuery {
  readonly type: "size-retention";
  readonly from: number;
  readonly bytes: number;
}

/** Finds the new log start offset for time-based retention, without reading batch contents. */
export interface TimeRetentionRequest extends LogQuery {
  readonly type: "time-retention";
  readonly from: number;
  readonly sinceMs: number;
}

/** Computes a log's virtual segments, without reading batch contents. */
export interface SurveyMessage extends LogQuery {
  readonly type: "survey";
  readonly spec: SurveySpec;
}

/** The next step of a compaction. Only the first step carries the plan, which may list many producers. */
export interface CleanMessage extends LogQuery {
  readonly type: "clean";
  readonly run: number;
  readonly plan: CompactionPlan | null;
  readonly from: number;
  readonly approved?: readonly number[] | undefined;
}

/** Finds the offset ranges that may contain a key. */
export interface KeyMessage extends LogQuery {
  readonly type: "find-key";
  readonly search: KeySearch;
}

/** Runs the next step of building a data file's key index. */
export interface IndexMessage {
  readonly type: "index-keys";
  readonly path: string;
  /** Ids of the partitions to leave out. Only the first step's value is used. */
  readonly omitted: readonly number[];
}

export type FileRequest =
  | ReadRequest
  | CheckRequest
  | FindRequest
  | SizeRetentionRequest
  | TimeRetentionRequest
  | SurveyMessage
  | CleanMessage
  | KeyMessage;

export type ToReader =
  | FileRequest
  | IndexMessage
  | { readonly type: "forget"; readonly path: string }
  | { readonly type: "close" };

/** Concatenated batches in a shared buffer that belongs to one response. `ends` has each batch's end position. */
export interface BatchesInMemory {
  readonly memory: SharedArrayBuffer;
  readonly ends: readonly number[];
}

/** Pieces of one or more batches, in transferred buffers: each piece at the start of its own, or all in one. */
export interface TransferredBatches {
  readonly buffers: readonly ArrayBuffer[];
  readonly sizes: readonly number[];
}

/** `failure` is an error message if the index cannot be built. */
export interface IndexStep {
  readonly isDone: boolean;
  readonly tookMs: number;
  readonly failure: string | null;
}

export type FromReader =
  | ({
      readonly type: "batches";
      readonly id: number;
      readonly aborted?: readonly AbortedTransaction[];
    } & (BatchesInMemory | TransferredBatches))
  | {
      readonly type: "key-found";
      readonly id: number;
      readonly matches: KeyMatches;
      readonly unindexed: ReadonlySet<number>;
    }
  | ({ readonly type: "keys-indexed" } & IndexStep)
  | { readonly type: "surveyed"; readonly id: number; readonly survey: Survey }
  /** `survivors` replaces `step.batches`, and includes each batch's indexed timestamp. */
  | {
      readonly type: "cleaned";
      readonly id: number;
      readonly step: CleanStep;
      readonly survivors: (BatchesInMemory & { readonly timesMs: readonly number[] }) | null;
    }
  | { readonly type: "kept"; readonly id: number; readonly offset: number | null; readonly damage?: Damage | undefined }
  | ({ readonly type: "checked"; readonly id: number; readonly tookMs: number } & CheckStep)
  | { readonly type: "closed" }
  | { readonly type: "corrupt"; readonly id: number; readonly damage: Damage }
  /** From the cleaner: a batch is intact, but its records cannot be decoded. */
  | { readonly type: "undecodable"; readonly id: number; readonly reason: string }
  /** A file could not be read for a reason other than damage. */
  | { readonly type: "unreadable"; readonly id: number; readonly reason: string };

/** A non-retriable failure to decode a batch. */
export type DecodeFailure = Pick<Extract<FromReader, { readonly type: "undecodable" }>, "type" | "reason">;
