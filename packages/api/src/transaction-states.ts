/** Kafka's states of a transactional id, as ListTransactions names them. */
export const TRANSACTION_STATES = [
  "Ongoing",
  "PrepareCommit",
  "PrepareAbort",
  "Empty",
  "CompleteCommit",
  "CompleteAbort",
] as const;

/** The states in which a transaction blocks read_committed consumers. */
export const OPEN_TRANSACTION_STATES: readonly string[] = ["Ongoing", "PrepareCommit", "PrepareAbort"];
