/**
 * The entries of a `__consumer_offsets` partition: group records, transactional offset commits and transaction markers.
 */
import type { GroupRecord } from "@vitrine/protocol/types";

export type OffsetCommitRecord = Extract<GroupRecord, { readonly type: "OffsetCommit" }>;

/** An offset that counts once its producer's transaction is committed (KIP-98). */
export interface TransactionalOffset {
  readonly type: "TransactionalOffset";
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly record: OffsetCommitRecord;
}

/** The marker of a transaction. */
export interface TransactionEnd {
  readonly type: "TransactionEnd";
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
  readonly commits: boolean;
  /** Finalized level of `transaction.version` when it was decided; the log keeps other rules for epochs by it. */
  readonly transactionVersion: number;
}

export type GroupLogEntry = GroupRecord | TransactionalOffset | TransactionEnd;
