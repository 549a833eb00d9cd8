/** The limits of the server. The manual states each. Those on concurrent queries are properties. */
export const SOURCES_MAX = 10_000;
export const TYPES_MAX = 1_000;
/** Limits a statement with its plan. It is below Kafka's default `message.max.bytes`. */
export const COMMAND_BYTES_MAX = 1_000_000;
/** For a `commandSequenceNumber`. */
export const COMMAND_WAIT_MS = 5_000;
/** For reading or changing the catalog. */
export const CATALOG_TIMEOUT_MS = 15_000;
export const WAITING_CHANGES_MAX = 1_000;
export const INSERT_TIMEOUT_MS = 30_000;
/** Per session. */
export const VARIABLES_MAX = 1_000;
/** The columns of an undeclared topic are inferred from this many of its last records. */
export const SAMPLE_RECORDS_MAX = 200;
export const SAMPLE_BYTES_MAX = 4 << 20;
export const PERMISSION_CHECK_INTERVAL_MS = 2_000;
/** Longer than a crashed server stays a member of its queries' groups. */
export const STOP_TIMEOUT_MS = 60_000;
