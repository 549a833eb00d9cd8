/** The transaction coordinator's settings. The comments give Kafka's setting names, and the defaults are Kafka's. */
export interface TransactionCoordinatorSettings {
  /** `transaction.max.timeout.ms`: the longest timeout that a producer may request. */
  readonly maxTimeoutMs: number;
  /** `transactional.id.expiration.ms`: the idle time after which an id without an open transaction is removed. */
  readonly idExpirationMs: number;
  /** `transaction.abort.timed.out.transaction.cleanup.interval.ms` */
  readonly abortTimedOutIntervalMs: number;
  /** `transaction.remove.expired.transaction.cleanup.interval.ms` */
  readonly removeExpiredIntervalMs: number;
  /** How long a response waits for its record to be committed. Kafka uses the transaction's timeout instead. */
  readonly commitTimeoutMs: number;
}

export const DEFAULT_TRANSACTION_SETTINGS: TransactionCoordinatorSettings = {
  maxTimeoutMs: 900_000,
  idExpirationMs: 604_800_000,
  abortTimedOutIntervalMs: 10_000,
  removeExpiredIntervalMs: 3_600_000,
  commitTimeoutMs: 5_000,
};
