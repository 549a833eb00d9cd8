import type { Offset } from "@vitrine/core";
import type { AbortedTransaction, ArrivalMark, Batch, OffsetRange, StoredLeaderWrites } from "../types.ts";
import type { EpochEntry } from "./epoch-cache.ts";
import type { LogDescriptor, LogKey, QuorumStateRecord, SnapshotFile, Ticket } from "../partition-log.ts";
import type { ProducerEntry } from "../producers/producer-entry.ts";
import type { StoredProducerBlock } from "../producers/producer-block.ts";

/** One pending disk operation. Within a write batch, operations are in the order in which they were requested. */
export type LogOp =
  /** Also reports a changed topic name or retention class of an existing log. */
  | { readonly type: "create"; readonly descriptor: LogDescriptor }
  | { readonly type: "remove"; readonly key: LogKey }
  | { readonly type: "append"; readonly key: LogKey; readonly batch: Batch }
  /** The marker that was appended just before ended this transaction. */
  | { readonly type: "aborted"; readonly key: LogKey; readonly transaction: AbortedTransaction }
  /** Removes every batch that contains `offset` or a later one. `offset` becomes the log end offset. */
  | { readonly type: "truncate"; readonly key: LogKey; readonly offset: Offset; readonly logStartOffset: Offset }
  /** Removes all batches, and sets the log start and end to `offset`. */
  | { readonly type: "restart"; readonly key: LogKey; readonly offset: Offset }
  | { readonly type: "log-start"; readonly key: LogKey; readonly offset: Offset }
  /** Compaction and repair: these batches replace those whose last offset is in [from, upTo). */
  | {
      readonly type: "replace";
      readonly key: LogKey;
      readonly from: Offset;
      readonly upTo: Offset;
      readonly batches: readonly Batch[];
      /** Present in a repair, where they replace the range's aborted transactions. The old data may be unreadable. */
      readonly aborted?: readonly AbortedTransaction[];
    }
  | {
      readonly type: "cleaned-to";
      readonly key: LogKey;
      readonly offset: Offset;
      readonly cleanings: number;
      readonly purgedTo: Offset;
    }
  | { readonly type: "arrivals"; readonly key: LogKey; readonly marks: readonly ArrivalMark[] }
  | { readonly type: "leader-writes"; readonly key: LogKey; readonly writes: StoredLeaderWrites }
  | { readonly type: "high-watermark"; readonly key: LogKey; readonly offset: Offset }
  /** The entire epoch cache, which is small and rarely changes. */
  | { readonly type: "epochs"; readonly key: LogKey; readonly entries: readonly EpochEntry[] }
  | {
      readonly type: "producers";
      readonly key: LogKey;
      readonly changed: readonly ProducerEntry[];
      readonly removed: readonly number[];
    }
  /** All of the log's packed producers. A row of `producers` overrides the same producer in a block. */
  | { readonly type: "producer-blocks"; readonly key: LogKey; readonly blocks: readonly StoredProducerBlock[] }
  | { readonly type: "quorum-state"; readonly state: QuorumStateRecord }
  | { readonly type: "snapshot"; readonly snapshot: SnapshotFile };

/** All disk operations of one turn, across all logs. Not to be confused with a record batch. */
export interface WriteBatch {
  readonly ticket: Ticket;
  readonly ops: readonly LogOp[];
  /** The total size of its record batches. */
  readonly bytes: number;
}

/**
 * The exact stored size of a log after a ticket, reported if data was removed since the last report. It corrects the
 * estimate made for data outside the tail.
 */
export interface SizeReport {
  readonly key: LogKey;
  readonly ticket: Ticket;
  readonly sizeBytes: number;
  /** Across all stored batches. */
  readonly maxTimestampMs: number;
}

/** Whether the operation removes data from a log, so that the log's size must be reported. */
export function removesData<Op extends { readonly type: string }>(
  op: Op,
): op is Extract<Op, { readonly type: "truncate" | "restart" | "log-start" | "replace" }> {
  return op.type === "truncate" || op.type === "restart" || op.type === "log-start" || op.type === "replace";
}

/** The state of a log when the store opens. */
export interface LoadedLog {
  readonly descriptor: LogDescriptor;
  readonly logStartOffset: Offset;
  readonly logEndOffset: Offset;
  readonly highWatermark: Offset;
  readonly sizeBytes: number;
  readonly maxTimestampMs: number;
  readonly cleanedTo: Offset;
  /** Unknown in the data of earlier releases. */
  readonly purgedTo?: Offset | undefined;
  readonly arrivals?: readonly ArrivalMark[] | undefined;
  readonly leaderWrites?: StoredLeaderWrites | undefined;
  readonly cleanings: number;
  readonly epochs: readonly EpochEntry[];
  readonly producers: readonly ProducerEntry[];
  readonly producerBlocks?: readonly StoredProducerBlock[];
  /** The ranges that are known to be lost without reading them, such as those of a missing file. */
  readonly damaged?: readonly OffsetRange[];
}
