/** The values that a consumer reports about its partitions. */
import type { ErrorName, NodeId, Position, TopicPartition } from "@vitrine/core";
import type { CallFailure } from "@vitrine/kafka-client/engine";
import type { Compression, StoredRecord } from "@vitrine/protocol";
import type { Failure } from "../../failure.ts";

/** `auto.offset.reset`. */
export type OffsetReset = "earliest" | "latest" | "none";

export type SeekTarget = Position | "earliest" | "latest" | "committed";

export interface TopicPosition extends TopicPartition {
  /** The next offset to read. Its `topic` is the topic id, once that is known. */
  readonly next: Position;
  /** Stored with the offset when it is committed. */
  readonly metadata?: string;
}

export interface LogOffsets {
  readonly logStart: number;
  /** The first offset that cannot be read yet: the high watermark, or the last stable offset. */
  readonly end: number;
  readonly highWatermark: number;
}

/** The consumer moved a position, because it was no longer valid (CO6 to CO8). */
export interface PositionReset {
  readonly reason: "retention" | "beyond_end" | "truncated" | "topic_recreated";
  readonly from: Position;
}

/** Consecutive records of one partition. `next` is the position after them, so a batch can be passed to `commit`. */
export interface ConsumerBatch<Bytes = Uint8Array> extends TopicPosition {
  /** Empty only if `reset` is set. */
  readonly records: readonly StoredRecord<Bytes>[];
  readonly reset: PositionReset | null;
  /** As the leader last reported them; null after a topic was recreated. */
  readonly log: LogOffsets | null;
  readonly leader: NodeId;
  readonly compression: Compression;
}

export interface PartitionStatus extends TopicPartition {
  /** After the last record that `poll` returned; null until it has been looked up. */
  readonly position: Position | null;
  /** Null until the leader has responded for the current position. */
  readonly log: LogOffsets | null;
  /** When the last successful fetch was sent, in milliseconds since 1970. `log` is at least that recent. */
  readonly logRequestedMs: number;
  /** Since the last seek, the longest time between two successful fetches after which the log had unread records. */
  readonly longestPauseMs: number;
  readonly isPaused: boolean;
  /** The error of the last request, retriable or not; null after a successful one. */
  readonly lastError: ErrorName | CallFailure | null;
  /** Set while the partition fails with an error that retrying is unlikely to fix (CO9). */
  readonly failure: Failure | null;
}

export interface TakeLimits {
  readonly maxRecords?: number;
  /** Counts keys and values. The first record is returned even if it is larger. */
  readonly maxBytes?: number;
  readonly maxBatches?: number;
}
