/** A transient error: the runtime retries the call. */
export class RetriableError extends Error {
  readonly retriable = true;
  /** The runtime waits at least this long before the retry. */
  retryAfterMs = 0;
}
