/** The transaction coordinator's settings. The comments give Kafka's setting names, and the defaults are Kafka's. */
export interface TransactionCoordinatorSettings {
  /** `transaction.max.timeout.ms`: the longest timeout that a producer may ask for. */
  readonly maxTimeoutMs: number;
  /** `transactional.id.expiration.ms`: a transactional id without an open transaction is forgotten after this time without a change. */
  readonly idExpirationMs: number;
  /** `transaction.abort.timed.out.transaction.cleanup.interval.ms`: how often transactions that are open for too long are looked for. */
  readonly abortTimedOutIntervalMs: number;
  /** `transaction.remove.expired.transaction.cleanup.interval.ms`: how often expired ids are looked for. */
  readonly removeExpiredIntervalMs: number;
  /** How long an answer waits for its record to be committed; Kafka takes the transaction's own timeout for it. */
  readonly commitTimeoutMs: number;
}

export const DEFAULT_TRANSACTION_SETTINGS: TransactionCoordinatorSettings = {
  maxTimeoutMs: 900_000,
  idExpirationMs: 604_800_000,
  abortTimedOutIntervalMs: 10_000,
  removeExpiredIntervalMs: 3_600_000,
  commitTimeoutMs: 5_000,
};
