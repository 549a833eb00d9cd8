/** The private tags with which brokers report damaged replicas and copy batches between them. */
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
} & ({ readonly type: "damaged" } | ({ readonly type: "log-end" } & LogEndReport));
