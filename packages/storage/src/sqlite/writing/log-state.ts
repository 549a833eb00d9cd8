import type { Offset } from "@vitrine/core";
import type {
  ArrivalMark,
  EpochEntry,
  LogDescriptor,
  ProducerEntry,
  StoredLeaderWrites,
  StoredProducerBlock,
} from "@vitrine/storage/log";
import type { LogLayout, Extent } from "../transfer/messages.ts";
import type { AbortedRow } from "../files/statements.ts";
import { isIntact } from "../damage/row-checksums.ts";
import { unlessDamaged } from "../disk/disk-errors.ts";
import type { ShardFile } from "../files/shard-file.ts";
import { type Block, lower, type Segment } from "./segments.ts";

/**
 * A log's `partitions` row and segments. The storage thread updates them in memory and writes them once per
 * transaction.
 */
export interface LogState {
  /**
   * The row id, unique in the directory and never reused. A full truncation assigns a new one, making the old rows
   * dead.
   */
  id: number;
  descriptor: LogDescriptor;
  generation: number;
  logStart: number;
  logEnd: number;
  highWatermark: number;
  maxTimestampMs: number;
  /** The exclusive offset up to which the log is compacted. */
  cleanedTo: number;
  /** The number of compactions that changed the log. */
  cleanings: number;
  /** The active file, which holds the log's tail and its authoritative state. */
  fileNo: number;
  tailFrom: number;
  tailBytes: number;
  tailMaxTimestampMs: number;
  /** In offset order, all below tailFrom. */
  segments: Segment[];
  producerBlocks: readonly (Omit<StoredProducerBlock, "id" | "bytes"> & { readonly block: Block })[];
}

/** Side tables that the storage thread does not keep in memory. */
export interface SideTables {
  readonly epochs: readonly EpochEntry[];
  readonly producers: readonly ProducerEntry[];
  readonly purgedTo?: Offset;
  readonly arrivals?: readonly ArrivalMark[];
  readonly leaderWrites?: StoredLeaderWrites;
}

export const NO_SIDE_TABLES: SideTables = { epochs: [], producers: [] };

export function newLogState(id: number, descriptor: LogDescriptor, fileNo: number, generation: number): LogState {
  const offsets = { logStart: 0, logEnd: 0, highWatermark: 0, maxTimestampMs: -1 };
  return {
    id,
    descriptor,
    fileNo,
    generation,
    ...offsets,
    cleanedTo: 0,
    cleanings: 0,
    tailFrom: 0,
    tailBytes: 0,
    tailMaxTimestampMs: -1,
    segments: [],
    producerBlocks: [],
  };
}

/** Stored bytes in [logStart, logEnd). */
export function sizeOf(log: LogState): number {
  let size = log.tailBytes;
  for (const segment of log.segments) size += segment.sizeBytes;
  return size;
}

/** Converts the tail to a segment when the log moves to another active file. An empty tail yields none. */
export function tailAsSegment(log: LogState, file: Pick<ShardFile, "abortedIn">): Segment[] {
  if (log.tailBytes === 0) return [];
  const aborted = unlessDamaged(() => file.abortedIn(log.id, log.tailFrom, log.logEnd));
  // If the aborted transactions are unreadable, any earlier record may be aborted.
  const abortedFrom = aborted?.every((row) => isIntact("aborted_transactions", row)) ? lowestFirst(aborted) : 0;
  return [
    {
      fromOffset: log.tailFrom,
      untilOffset: log.logEnd,
      fileNo: log.fileNo,
      sizeBytes: log.tailBytes,
      maxTimestampMs: log.tailMaxTimestampMs,
      abortedFrom,
      fileCommits: 0,
    },
  ];
}

/** The lowest first offset of these transactions; null if there are none. */
export function lowestFirst(aborted: readonly AbortedRow[]): number | null {
  let lowest: number | null = null;
  for (const row of aborted) lowest = lower(lowest, row.first_offset);
  return lowest;
}

/** Layout of a log for readers. */
export function layoutOf(log: LogState): LogLayout {
  const { fileNo, tailFrom: fromOffset, logStart, segments } = log;
  const open = { untilOffset: Infinity, maxTimestampMs: Infinity, abortedFrom: -Infinity, sizeBytes: 0 };
  return { key: log.descriptor.key, partitionId: log.id, logStart, segments, tail: { fileNo, fromOffset, ...open } };
}

export function extentOf(segment: Segment): Extent {
  return { ...segment, abortedFrom: segment.abortedFrom ?? Infinity };
}
