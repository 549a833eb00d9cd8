/**
 * Queue requests: share group requests without a share session, which the HTTP API sends to partition leaders. They
 * carry these values as JSON in `QUEUE_TAG`. The session epoch is ignored, and locks outlive the connection. Any client
 * can send the tag, so the broker validates it.
 */
import type { Uuid } from "@vitrine/core";
import type { ShareTotals } from "./share-state.ts";

export const QUEUE_LIMITS = {
  lockMinMs: 1_000,
  lockMaxMs: 12 * 3_600_000,
  delayMaxMs: 7 * 24 * 3_600_000,
  deliveriesMax: 1_000,
  inFlightMax: 10_000,
  reasonLengthMax: 1_000,
  workerLengthMax: 200,
  /** Per request: records received, settlements, or open records listed. */
  recordsMax: 1_000,
} as const;

/** A record header: queues deliver the record no earlier than this many milliseconds after its timestamp. */
export const DELAY_HEADER = "vitrine-delay-ms";

/** The consumer group whose offsets in a queue's dead-letter topic are those of its oldest dead jobs. */
export function redriveGroup(queue: string): string {
  return `${queue}.redrive`;
}

/** On an ApiVersions request: a broker echoes it if it supports the actions "reopen" and "run_now". */
export const JOB_CONTROL = "job_control";

/** On a ShareFetch request. */
export type QueueFetch =
  /**
   * Acquires at most `maxRecords` offsets, summed over the partitions in request order, without waiting. `memberId` is
   * the lease id, which the caller generates for each request. Markers and aborted records are never acquired; offsets
   * that compaction removed may be. `lockMs` null: the group's lock duration. `isShared`: the worker runs several jobs
   * at once, and can also run one alone (SP29). `isReserved`: the records may never reach the worker (SP25).
   */
  | {
      readonly type: "receive";
      readonly worker: string;
      readonly lockMs: number | null;
      readonly isShared?: boolean;
      readonly isReserved?: boolean;
    }
  /** Acquires nothing. Responds when a partition has a record to acquire or an error, or after `maxWaitMs`. */
  | { readonly type: "wait"; readonly workers?: readonly string[] };

/** On each partition of the response that has acquired records or, after a wait, records to acquire. */
export interface QueueFetched {
  readonly stateEpoch: number;
  /** The locks may not have been stored. Extend them before a worker gets the records. */
  readonly isUnconfirmed?: boolean;
  /** Only after a receive with `isShared`. */
  readonly deliveryCountLimit?: number;
  /** The receive's `isReserved` was applied. A 0.6.0 broker ignores it. */
  readonly isReserved?: boolean;
}

/**
 * A receive's partitions may have settlements, as in a "settle" request. Its response then has this tag, with the
 * partitions whose settlements are written.
 */
export type CarriedResults = readonly {
  readonly topicId: Uuid;
  readonly partitionIndex: number;
  readonly results: readonly SettleResult[];
}[];

export type SettleAction =
  | { readonly type: "accept" }
  /** Makes a complete record available again (SP80). It needs no receipt, so only the settlement's offset is used. */
  | { readonly type: "reopen" }
  /** `delayMs` null: the group's backoff. */
  | { readonly type: "release"; readonly delayMs: number | null; readonly reason: string | null }
  | { readonly type: "reject"; readonly reason: string | null }
  /** `isConfirmation`: it only ends a reservation (SP25). A 0.6.0 broker extends the lock instead. */
  | { readonly type: "extend"; readonly lockMs: number | null; readonly isConfirmation?: boolean }
  /** The record never reached a worker: it becomes available, and the delivery does not count. */
  | { readonly type: "return" }
  /** Ends the record's delay. It needs no receipt: only the offset counts. "redelivered" means that it is locked. */
  | { readonly type: "run_now" }
  /** The offset has no record for this queue. */
  | { readonly type: "gap" };

/**
 * A ShareAcknowledge request has the tag `{"type":"settle"}`, and an array of settlements on each partition. The
 * response has a `SettleResult` for each, on the partition, and is sent when they are durable.
 */
export interface Settlement {
  readonly offset: number;
  readonly leaseId: string;
  readonly deliveryCount: number;
  readonly stateEpoch: number;
  readonly action: SettleAction;
}

export type SettleResult =
  /** Applied now or earlier. `lockMs`: the new lock duration, after an extension. */
  | { readonly status: "ok"; readonly lockMs?: number }
  /** The record was delivered again, and belongs to that delivery. */
  | { readonly status: "redelivered" }
  /** The record is complete, with an outcome other than the requested one, or an extension followed a release. */
  | { readonly status: "completed" }
  /** The group's offsets were reset, or the offset does not exist. */
  | { readonly status: "stale" }
  | { readonly status: "renewal_disabled" };

/**
 * On a DescribeShareGroupOffsets request that names its partitions and is sent to their leader. Each partition of the
 * response has a `SharePartitionStatus`, or an error.
 */
export interface QueueDescribe {
  readonly type: "describe";
  /** Lists up to `listMax` of these per partition. */
  readonly list: OpenRecord["state"] | null;
  readonly listMax: number;
  /** Adds `progress` to each status. A 0.6.0 broker ignores it. */
  readonly withProgress?: boolean;
}

/**
 * On an AlterShareGroupOffsets request: if the group already has offsets for an existing topic, the request succeeds
 * and changes nothing. Concurrent creations of a queue therefore cannot reset it.
 */
export interface QueueCreate {
  readonly type: "create";
}

/** On a group of a DescribeShareGroupOffsets request: the coordinator omits the lag, so it waits for no leader. */
export interface QueueSkipLag {
  readonly type: "skip_lag";
}

export interface OpenRecord {
  readonly offset: number;
  readonly state: "waiting" | "in_flight" | "delayed";
  readonly deliveryCount: number;
  /** A member id or a worker's name, if the record is in flight. */
  readonly holder: string | null;
  /** The wall-clock time at which the lock or delay ends. */
  readonly untilMs: number | null;
}

export interface SharePartitionStatus {
  /** -1 until the first fetch. */
  readonly startOffset: number;
  /** Counted in offsets, so it includes markers and aborted or compacted records that have not been read yet. */
  readonly waiting: number;
  readonly inFlight: number;
  readonly delayed: number;
  /** Failed records that have not been written to the dead-letter topic yet. */
  readonly archiving: number;
  readonly oldestWaitingOffset: number | null;
  /** The exclusive end of the deliverable records, and whether aborted ones are skipped. A 0.6.0 broker omits it. */
  readonly deliverable?: { readonly endOffset: number; readonly readsCommitted: boolean };
  readonly totals: ShareTotals;
  /** The last failed attempt under this leader, for a principal that may read the topic. */
  readonly lastError?: { readonly offset: number; readonly time_ms: number; readonly reason: string } | undefined;
  readonly records: readonly OpenRecord[];
  /** `completed`: the complete offsets above the start offset, as ascending ranges that exclude `to`. */
  readonly progress?:
    | { readonly stateEpoch: number; readonly completed: readonly (readonly [from: number, to: number])[] }
    | undefined;
  /** With the list "in_flight": the holders and recent workers, each with its number of locked records. */
  readonly workers?: readonly (readonly [name: string, inFlight: number])[];
}
