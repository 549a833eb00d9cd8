/** The fixed bounds of one share partition. */

/** Records that are locked, delayed, archiving or waiting for another delivery (SP22). */
export const OPEN_RECORDS_MAX = 100_000;

/** Open records alternate with complete ones at worst. The rest is room for an earlier leader's leases (SP35). */
export const RUNS_MAX = 2.5 * OPEN_RECORDS_MAX;

/** Acquisition stops while this many records wait for the dead-letter topic (SP42). */
export const ARCHIVING_RECORDS_MAX = 1_000;

/**
 * Each archiving run has a reason, and all must fit in one state read. Includes room for the highest lock limit (SP35).
 */
export const ARCHIVING_RUNS_MAX = ARCHIVING_RECORDS_MAX + 10_000;

/** Ranges of failed records that are remembered after they are complete (SP33). */
export const RECENT_FAILURES_MAX = 10_000;

/** A delivery count is an int16 in Kafka's messages. */
export const DELIVERY_COUNT_MAX = 32_767;
