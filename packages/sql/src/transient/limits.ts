/** What one push query may hold. */

/** Its windows, joins and aggregates, on disk. */
export const STATE_BYTES_MAX = 2 * 1024 ** 3;
/** The rows that a single input record, or one flush of the caches, may produce. */
export const PENDING_ROWS_MAX = 1_000_000;
