/**
 * The entries of a `__consumer_offsets` partition: group records, transactional offset commits and transaction markers.
 */
import type { GroupRecord } from "@vitrine/protocol/types";

export type OffsetCommitRecord = Extract<GroupRecord, { readonly type: "OffsetCommit" }>;

/** An offset commit that takes effect when its producer's transaction commits (KIP-98). */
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
  /**
   * The finalized level of `transaction.version` when the transaction was decided. It selects the log's epoch checks.
   */
  readonly transactionVersion: number;
}

export type GroupLogEntry = GroupRecord | TransactionalOffset | TransactionEnd;
