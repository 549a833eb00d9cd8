/**
 * Reads one topic with long-poll Fetch requests and delivers one batch at a time. It keeps a cursor and no queue. SSE,
 * NDJSON and WebSocket readers all use it. For backpressure, a leader is fetched from again only after its previous
 * response is consumed, so memory is limited to one fetch (`fetchBytes`) per leader plus the batch being processed.
 */
import type { NodeId, Uuid, Position } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import type { Failure } from "./failure.ts";
import type { LogRecord } from "./read/log-record.ts";
import { startTail } from "./read/tail-loop.ts";

/** Where a reader stands in one partition. */
export type TailPosition = Position;

/** Partition to position. */
export type TailVector = ReadonlyMap<number, TailPosition>;

export type TailStart =
  | { readonly from: "earliest" }
  | { readonly from: "latest" }
  /** The last n records of each partition. */
  | { readonly from: "last"; readonly count: number }
  /** The first record at or after a wall-clock time, milliseconds since 1970. */
  | { readonly from: "timestamp"; readonly timestampMs: number }
  /** Partitions without an entry start at `otherwise`. */
  | { readonly from: "cursor"; readonly positions: TailVector; readonly otherwise: "earliest" | "latest" };

/** What a tail reads through, and when it has to end. */
export interface TailContext {
  readonly engine: Engine;
  readonly closing: AbortSignal;
}

export interface TailOptions {
  readonly topic: string;
  /** All of the topic's, also those added later, when absent. */
  readonly partitions?: readonly number[];
  readonly start: TailStart;
  readonly isolation: "committed" | "uncommitted";
  /** Bytes asked of one leader at once. Default 1 MiB. */
  readonly fetchBytes?: number;
}

/** Why records between two offsets were not delivered. */
export type GapReason = "retention" | "truncated" | "topic_recreated";

export type TailEvent =
  | {
      readonly type: "records";
      readonly partition: number;
      /** Never empty, ascending. */
      readonly records: readonly LogRecord[];
      /** Position after the last of them: resume here. */
      readonly next: TailPosition;
      readonly highWatermark: number;
      readonly logStart: number;
      readonly leader: NodeId;
    }
  /** `to` is where reading goes on; with "truncated" and "topic_recreated" it is at or below `from`: the reader must undo what it has from `to` on. */
  | {
      readonly type: "gap";
      readonly partition: number;
      readonly from: number;
      readonly to: number;
      readonly reason: GapReason;
      readonly next: TailPosition;
    }
  /** Every partition stands at its high watermark; said once each time the end is reached. */
  | { readonly type: "caught-up" }
  /** The tail cannot go on: the topic is gone and none has taken its name, or a partition never existed. The tail is closed. */
  | { readonly type: "error"; readonly failure: Failure };

export interface RecordTail {
  /** Id of the topic; one that is deleted and created again has another. */
  readonly topicId: Uuid;
  /** Positions as far as events were taken by `next`; a vector to resume from. Those that name no topic are in this one. */
  positions(): TailVector;
  /** High watermarks as last seen. */
  highWatermarks(): ReadonlyMap<number, number>;
  logStarts(): ReadonlyMap<number, number>;
  /** The next event; null when the tail is closed or the signal fires. One call at a time. */
  next(signal?: AbortSignal): Promise<TailEvent | null>;
  /** An event that is at hand now, or null. */
  poll(): TailEvent | null;
  /** Starts again elsewhere; what was at hand and not taken is dropped. */
  seek(start: TailStart): Promise<void>;
  close(): void;
}

/** Opens a tail once its start is known. Fails with a KafkaError: unknown topic or partition, offset outside the log. */
export function openRecordTail(context: TailContext, options: TailOptions): Promise<RecordTail> {
  return startTail(context, options);
}
