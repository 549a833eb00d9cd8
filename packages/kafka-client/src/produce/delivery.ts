/** The destination of a write and its outcome. */
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import type { Compression } from "@vitrine/protocol";
import type { Failure } from "../failure.ts";

export type Acks = "0" | "1" | "all";

export interface Delivery {
  /** The write fails if this topic is deleted, even if another one takes its name. */
  readonly topic: TopicInfo;
  readonly partition: number;
  readonly acks: Acks;
  /** Covers queueing and all retries. May be `Infinity`. */
  readonly timeoutMs: number;
  /** Default: none. */
  readonly compression?: Compression;
  /** For whom the records are written. A Vitrine broker shows it in the data flow; writers still share batches. */
  readonly writerName?: string | undefined;
  /** Asked while the partition is unavailable. If it returns true, the records are not sent any more (PR30). */
  readonly shouldWithdraw?: (() => boolean) | undefined;
}

/** A partition is unavailable once a write has been retried this long. Creating it or moving its leader is faster. */
export const UNAVAILABLE_MS = 1_000;

export interface Written {
  readonly ok: true;
  /** The offset of the first record; the others follow without a gap. */
  readonly firstOffset: number;
  /** Set if the topic has `message.timestamp.type=LogAppendTime`. */
  readonly logAppendTimeMs: number | null;
  readonly leader: number;
  readonly leaderEpoch: number;
  /** The leader epoch of the stored batch, for a record's version. Only Vitrine reports it, and only to `send`. */
  readonly batchEpoch?: number | undefined;
  /** The batch had been written before, at these offsets. */
  readonly duplicate?: true;
}

export interface Failed {
  readonly ok: false;
  readonly failure: Failure;
  /** The invalid records, if the leader identified them. */
  readonly invalidRecords?: readonly InvalidRecord[];
}

export type ProduceOutcome = Written | Failed;

export interface InvalidRecord {
  readonly index: number;
  readonly failure: Failure;
}

/** Called once for each run of adjacent records that share an outcome. */
export type OutcomeListener = (index: number, count: number, outcome: ProduceOutcome) => void;

/** The fields by which a leader recognizes a retried batch (KIP-98). */
export interface BatchIdentity {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly isTransactional?: true;
}

/** The part of an engine that does no I/O. */
export type ClusterMetadata = Pick<
  Engine,
  "topic" | "topicById" | "broker" | "hasQuorum" | "outage" | "ages" | "selfId" | "connections"
>;

const RECORD_ERRORS: ReadonlySet<string> = new Set([
  "MESSAGE_TOO_LARGE",
  "RECORD_LIST_TOO_LARGE",
  "INVALID_RECORD",
  "INVALID_TIMESTAMP",
  "CORRUPT_MESSAGE",
]);

/** Whether records were rejected for their size, timestamp or content, and certainly not written. */
export function isRecordFailure({ error, sideEffects }: Failure): boolean {
  return sideEffects === "none" && RECORD_ERRORS.has(error);
}
