/**
 * Messages between the storage threads. Payload bytes are never cloned: an append refers to a range of a shared memory
 * slab.
 */
import type {
  AbortedTransaction,
  CleanStep,
  CompactionPlan,
  DiskReport,
  KeyPlaces,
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
} from "@vitrine/log";
import type { LoadedLog } from "@vitrine/log";
import type { LogLevel, SettledOptions } from "../options.ts";
import type { Baseline } from "../staging/entry-format.ts";

/** A place in a shared slab; `slab` indexes the slabs of its message. */
export interface SharedBytes {
  readonly slab: number;
  readonly at: number;
  readonly length: number;
}

/**
 * Appends and high watermarks cross by the thousand each second. They are numbers in one array (ROW_COLUMNS each), because an array of numbers is
 * copied at once, where objects are taken apart and put together field by field.
 */
export const ROW = {
  /** Indexes the keys of the message. */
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
  /** These rows, in this place among the operations. */
  | { readonly type: "rows"; readonly from: number; readonly until: number }
  /** Rows that take the place of the batches with last offset in [from, upTo). */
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

/** Hand-overs that cross together. */
export interface PostedHandOver {
  readonly type: "hand-over";
  /** Of the last one. */
  readonly ticket: number;
  readonly bytes: number;
  readonly slabs: readonly SharedArrayBuffer[];
  /** Slabs allocated since the previous message. Reused slabs create no garbage, so only these call for a collection. */
  readonly newSlabBytes?: number;
  /** Logs of the rows. */
  readonly keys: readonly string[];
  readonly rows: Float64Array;
  readonly ops: readonly PostedOp[];
}

export type ToStorage =
  | PostedHandOver
  /** Index the ring now. */
  | { readonly type: "index" }
  /** A reader could not read a log in this file. The response is `layout-current`, in the order of the requests. */
  | { readonly type: "refresh-layout"; readonly key: string; readonly fileNo: number }
  | { readonly type: "damage"; readonly key: string; readonly damage: Damage }
  | { readonly type: "flip-bit"; readonly key: string; readonly upTo: number }
  | { readonly type: "acknowledge-loss"; readonly kind: LossKind }
  | { readonly type: "close"; readonly brokerEpoch: number };

/** Where a log's batches lie, for readers. The tail has no end: it grows. */
export interface ReadPlace {
  readonly fileNo: number;
  readonly fromOffset: number;
  /** Exclusive; Infinity for the tail. */
  readonly untilOffset: number;
  readonly maxTimestampMs: number;
  /** At most; 0 for the tail. */
  readonly sizeBytes: number;
  /** No aborted transaction whose marker lies there began before this offset; Infinity where there is none, -Infinity for the tail. */
  readonly abortedFrom: number;
  /** See `Segment`. */
  readonly fileCommits?: number;
}

/** Batches of one log that one file has lost. The range has no end if the file cannot state where the log ends. */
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
  readonly places: readonly ReadPlace[];
}

export interface OpenedDirectory {
  readonly logs: readonly LoadedLog[];
  readonly layouts: readonly LogLayout[];
  readonly files: readonly { readonly fileNo: number; readonly path: string }[];
  readonly quorumState: QuorumStateRecord | null;
  readonly snapshot: SnapshotFile | null;
  readonly cleanShutdown: boolean;
  readonly lostMetadata: boolean;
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
  /** The directory cannot be opened; one sentence for people. */
  | { readonly type: "refused"; readonly reason: string }
  | {
      readonly type: "committed";
      /** Everything up to it; 0 if only staged entries were indexed. */
      readonly ticket: number;
      readonly baseline: Baseline;
      readonly sizes: readonly SizeReport[];
      readonly layouts: readonly LogLayout[];
      readonly removed: readonly string[];
      readonly stats: CommitStats;
    }
  /** Layouts that changed without a hand-over: rotation, copying forward. Files that are new; files that are gone. */
  | {
      readonly type: "moved";
      readonly layouts: readonly LogLayout[];
      readonly added: readonly { readonly fileNo: number; readonly path: string }[];
      readonly unlinked: readonly number[];
    }
  /** A transaction met a full disk; the ballast is gone and it is being tried again. */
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
  readonly options: SettledOptions;
  /** The memory of `FileAccess`. */
  readonly turns: SharedArrayBuffer;
  /** The memory of `Ring`. */
  readonly ring: SharedArrayBuffer;
}

/** To and from the checkpoint thread. */
export type ToCheckpoint =
  | { readonly type: "checkpoint"; readonly path: string }
  | { readonly type: "release"; readonly path: string }
  | { readonly type: "close" };

export type FromCheckpoint =
  | { readonly type: "done"; readonly path: string }
  | { readonly type: "failed"; readonly path: string; readonly reason: string };

/** A cold read: batches with from <= lastOffset < upTo, place by place. */
export interface ReadRequest {
  readonly type: "read";
  readonly id: number;
  readonly key: string;
  readonly partitionId: number;
  readonly places: readonly (ReadPlace & { readonly path: string })[];
  readonly from: number;
  readonly upTo: number;
  readonly maxBytes: number;
  /** Then there are also places above, where markers of what is read may lie. */
  readonly tellsAborted: boolean;
  /** Only the aborted transactions whose markers are returned are looked up. */
  readonly isForRepair: boolean;
  /** Whether the batches will be released explicitly, and can therefore be transferred instead of copied. */
  readonly transfers: boolean;
}

/** A step of the scrub. */
export interface CheckRequest extends Omit<ReadRequest, "type" | "tellsAborted" | "isForRepair" | "transfers"> {
  readonly type: "check";
}

export interface CheckStep {
  /** Where the next step starts. */
  readonly next: number;
  /** The requested end, or the log's if that is lower. */
  readonly upTo: number;
  readonly bytes: number;
  readonly damage?: Damage;
}

export interface FindRequest {
  readonly type: "find";
  readonly id: number;
  readonly key: string;
  readonly partitionId: number;
  readonly places: readonly (ReadPlace & { readonly path: string })[];
  readonly from: number;
  readonly upTo: number;
  readonly timestampMs: number;
}

/** Which batch is the oldest that the log needs to hold so many bytes? */
export interface KeptRequest {
  readonly type: "kept";
  readonly id: number;
  readonly key: string;
  readonly partitionId: number;
  readonly places: readonly (ReadPlace & { readonly path: string })[];
  readonly from: number;
  readonly bytes: number;
}

/** Where does what is as young as a time begin? From the index alone. */
export interface YoungRequest {
  readonly type: "young";
  readonly id: number;
  readonly key: string;
  readonly partitionId: number;
  readonly places: readonly (ReadPlace & { readonly path: string })[];
  readonly from: number;
  readonly sinceMs: number;
}

/** Where a log's segments would end; from the index alone. */
export interface SurveyMessage {
  readonly type: "survey";
  readonly id: number;
  readonly key: string;
  readonly partitionId: number;
  readonly places: readonly (ReadPlace & { readonly path: string })[];
  readonly spec: SurveySpec;
}

/** The next step of a compaction. The plan, which may name many producers, comes with the first step alone. */
export interface CleanMessage {
  readonly type: "clean";
  readonly id: number;
  readonly key: string;
  readonly partitionId: number;
  readonly places: readonly (ReadPlace & { readonly path: string })[];
  readonly run: number;
  readonly plan: CompactionPlan | null;
  readonly from: number;
}

/** Where records with a key may lie. */
export interface KeyMessage {
  readonly type: "find-key";
  readonly id: number;
  readonly key: string;
  readonly partitionId: number;
  readonly places: readonly (ReadPlace & { readonly path: string })[];
  readonly search: KeySearch;
}

/** Does the next step of a data file's index of keys. */
export interface IndexMessage {
  readonly type: "index-keys";
  readonly path: string;
  /** Ids of partitions whose keys are not wanted; what the first step says counts. */
  readonly omitted: readonly number[];
}

export type ToReader =
  | ReadRequest
  | CheckRequest
  | FindRequest
  | KeptRequest
  | YoungRequest
  | SurveyMessage
  | CleanMessage
  | KeyMessage
  | IndexMessage
  | { readonly type: "forget"; readonly path: string }
  | { readonly type: "close" };

/** Batches one behind the other in shared memory, which one answer alone uses; `ends` says where each ends. */
export interface BatchesInMemory {
  readonly memory: SharedArrayBuffer;
  readonly ends: readonly number[];
}

/** Batches in buffers that are transferred with the message: one buffer for each batch, or one for all. */
export interface TransferredBatches {
  readonly buffers: readonly ArrayBuffer[];
  readonly sizes: readonly number[];
}

/** `fault`: why there will be no index, in a sentence. */
export interface IndexStep {
  readonly isDone: boolean;
  readonly tookMs: number;
  readonly fault: string | null;
}

export type FromReader =
  | ({
      readonly type: "answer";
      readonly id: number;
      readonly aborted?: readonly AbortedTransaction[];
    } & (BatchesInMemory | TransferredBatches))
  | { readonly type: "key-found"; readonly id: number; readonly places: KeyPlaces }
  | ({ readonly type: "keys-indexed" } & IndexStep)
  | { readonly type: "surveyed"; readonly id: number; readonly survey: Survey }
  /** `survivors`: the batches of the step, which has none itself, with the time each is filed under. */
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
  /** The cleaner's: the bytes are what was stored, and cannot be unpacked. */
  | { readonly type: "no-records"; readonly id: number; readonly reason: string }
  /** A file could not be read for a reason other than damage. */
  | { readonly type: "unreadable"; readonly id: number; readonly reason: string };

/** What is wrong with a batch that trying again does not help, in a sentence. */
export type Fault = Pick<Extract<FromReader, { readonly type: "no-records" }>, "type" | "reason">;
