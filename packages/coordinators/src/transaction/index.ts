/** Transactions: the producer that owns each transactional id, its partitions, and commit or abort. Free of I/O. */
export * from "./coordinator-types.ts";
export { TransactionCoordinator } from "./coordinator.ts";
export { DEFAULT_TRANSACTION_SETTINGS, type TransactionCoordinatorSettings } from "./settings.ts";
export { isTransactionState } from "./transaction-state.ts";
