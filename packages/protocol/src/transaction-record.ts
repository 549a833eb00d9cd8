import type { TransactionLogKey, TransactionLogValue } from "./gen/records-transaction-coordinator.types.ts";

/**
 * A record of `__transaction_state`: the state of a transactional id. A null value is a tombstone. `version` is the
 * value's: 0, or 1 from transaction.version 1 on.
 */
export interface TransactionRecord {
  readonly type: "TransactionLog";
  readonly key: TransactionLogKey;
  readonly value: TransactionLogValue | null;
  readonly version: number;
}
