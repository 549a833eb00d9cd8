import type { CoordinatorRecord } from "./coordinator-record.ts";
import type { TransactionLogKey, TransactionLogValue } from "./gen/records-transaction-coordinator.types.ts";

/**
 * A record of `__transaction_state`: the state of a transactional id. A null value is a tombstone. `version` is the
 * value's: 0, or 1 from transaction.version 1 on.
 */
export type TransactionRecord = CoordinatorRecord<"TransactionLog", TransactionLogKey, TransactionLogValue>;
