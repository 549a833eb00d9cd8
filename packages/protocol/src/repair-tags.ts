/** The private tags with which brokers report the state of their replicas and copy batches between them. */
import type { Discard, Uuid } from "@vitrine/core";
import { FIRST_PRIVATE_TAG } from "./tags.ts";

/** On a peer's Fetch without topics, and on its response: a range of a replica, in any role. */
export const REPAIR_TAG = FIRST_PRIVATE_TAG + 15;

/** On an AlterPartition request without topics: an array of `ReplicaReport`, as JSON. */
export const REPLICA_REPORTS_TAG = FIRST_PRIVATE_TAG + 16;

/** On a Fetch partition with CORRUPT_MESSAGE: the first unreadable offset, and the first one after the damage. */
export const DAMAGED_RANGE_TAG = FIRST_PRIVATE_TAG + 17;

/**
 * On a DeleteRecords partition: accept the loss of its damaged offsets instead, by force if the number is 1. On the
 * result: a `LossDecision`, as JSON.
 */
export const ACCEPT_LOSS_TAG = FIRST_PRIVATE_TAG + 40;

export type LossDecision =
  | { readonly ok: true; readonly ranges: readonly { readonly from: number; readonly upTo: number }[] }
  | { readonly ok: false; readonly message: string };

export interface LogEndReport {
  readonly latestEpoch: number;
  readonly logEndOffset: number;
  readonly highWatermark: number;
}

export type ReplicaReport = {
  readonly topicId: string;
  readonly partition: number;
  readonly leaderEpoch: number;
} & (
  | { readonly type: "damaged" }
  /** `hasSetAsideFile`: a file that was set aside may hold more of this log. */
  | ({ readonly type: "log-end"; readonly hasSetAsideFile?: boolean } & LogEndReport)
  /** This leader came from an unclean election, and its epoch starts at this offset. */
  | { readonly type: "recovered"; readonly fromOffset: number }
  /** This follower holds offsets that the leader lacks, and that were or may have been committed. */
  | { readonly type: "diverged"; readonly fromOffset: number; readonly toOffset: number; readonly isCertain: boolean }
  | { readonly type: "loss-accepted"; readonly fromOffset: number; readonly toOffset: number }
);

/**
 * Records that former leaders have truncated, as JSON. On an AlterPartition request without topics: an array of
 * `DiscardReport`, and on its response: true. On a NoOpRecord: what the controller has recorded. On a request that
 * alters no configs: the id of a topic whose discards are dismissed.
 */
export const DISCARDS_TAG = FIRST_PRIVATE_TAG + 193;

export interface DiscardReport {
  readonly topicId: Uuid;
  readonly partition: number;
  readonly discard: Discard;
}

/** On BrokerRegistration: a `StartReport`. On its response: a `StartVerdict`. Both are JSON. */
export const START_REPORT_TAG = FIRST_PRIVATE_TAG + 28;

export type StartedLog = readonly [
  partition: number,
  logEndOffset: number,
  highWatermark: number,
  newestEpochs: readonly (readonly [epoch: number, startOffset: number])[],
];

export interface StartReport {
  /** The earlier processes of this directory. Empty if it has lost data. */
  readonly earlierIncarnations: readonly string[];
  /** The logs that have records. null in a retry, after the controller has accepted them. */
  readonly logs: readonly (readonly [topicId: string, logs: readonly StartedLog[]])[] | null;
}

export type StartVerdict =
  /** The broker is not registered yet, and must retry. */
  | { readonly awaitedPeers: readonly number[] }
  /** `isIntact`: its directory is that of its previous registration. `logsBehind` counts logs that a peer exceeds. */
  | { readonly isIntact: boolean; readonly logsBehind: number };
