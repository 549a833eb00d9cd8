/** The longest throttle time that a call waits out. For longer ones, the HTTP API returns 429. */
export const QUOTA_WAIT_MS_MAX = 1_000;
