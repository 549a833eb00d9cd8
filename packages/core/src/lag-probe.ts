/**
 * The `rack_id` of a Fetch that only measures a group's lag. A Vitrine broker does not count such a fetch as
 * consumption; Apache Kafka treats it as a rack without replicas. The client id would be the more obvious marker, but
 * quotas and the client list are keyed by it, and these fetches share their connections with other HTTP reads.
 */
export const LAG_PROBE_RACK_ID = "vitrine-lag-probe";

/** Likewise for a Fetch that shows records in the console. Unlike a lag probe, it appears in a record's trace. */
export const CONSOLE_RACK_ID = "vitrine-console";
