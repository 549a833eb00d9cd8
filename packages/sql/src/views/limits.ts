/** The limits of table views, pull queries and subscriptions. The manual states each. */
export const VIEWS_OPEN_MAX = 100;
/** A view without queries and subscriptions stops following its topic. Its file stays. */
export const VIEW_IDLE_MS = 30 * 60_000;
/** Removes the files of tables that were dropped while this server was down. */
export const VIEW_FILE_UNUSED_MS = 7 * 86_400_000;
/** A pull query sees every record that was committed this long before it started. */
export const STALENESS_MAX_MS = 1_000;
export const CATCH_UP_TIMEOUT_MS = 15_000;
/** Per table. A cursor from before the oldest of them gets a new snapshot. */
export const TOMBSTONES_MAX = 100_000;

/** For pull queries that join, group or sort. The queries that wait for a slot count as concurrent pull queries. */
export const SLOTS_MAX = 16;
export const SLOT_TIMEOUT_MS = 15_000;
/** A query that has waited this long for a slot ends one that has waited this long, in total, for its client. */
export const SLOT_TAKEOVER_MS = 7_000;
/** Processing time of one pull query, without the time that it waits for other work or for its client. */
export const PULL_BUSY_MAX_MS = 30_000;
/** Added for each record that is read from a topic, so that a scan of any length can finish. */
export const PULL_BUSY_PER_RECORD_MS = 1;
export const SCAN_STALL_MAX_MS = 30_000;
/** The rows, keys and groups that one pull query holds in memory. */
export const PULL_MEMORY_BYTES = 48 * 1024 ** 2;
/** How far a query over undeclared topics runs ahead of its response. The gateway waits 330 s for one to begin. */
export const TYPE_CHECK_ROWS_MAX = 1_000_000;
export const TYPE_CHECK_MAX_MS = 240_000;
export const WIDENINGS_MAX = 32;
/** How long a client may stop reading the result of a pull query that reads only tables. */
export const PULL_UNREAD_MAX_MS = 60_000;
/** Disk space of one pull query for sorting, grouping and joining. */
export const SCRATCH_BYTES_MAX = 2 * 1024 ** 3;

/** Per server. Subscriptions do not count as push queries. */
export const SUBSCRIPTIONS_MAX = 10_000;
/** A subscription reports that its view is stale after this time. */
export const SUBSCRIPTION_STALENESS_MAX_MS = 10_000;
/** The encoded changes that the subscriptions of one table share. */
export const SHARED_CHANGES_BYTES = 4 * 1024 ** 2;
