/**
 * The components of write latency, as the leader sees them. The leader's disk and the followers work concurrently, so
 * the components do not add up to the total.
 */
export const WRITE_PARTS = [
  /** From the arrival of the complete request until the append to the leader's log. */
  "queue",
  /** From the append until the leader's disk starts the transaction that contains it. */
  "leader_commit_wait",
  "leader_commit",
  /** Until the broker receives the commit event. */
  "leader_commit_told",
  /** From the append until the batch is sent to a follower; one value per follower. */
  "fetch_wait",
  /** From then until that follower reports that the batch is on its disk. */
  "replication",
  /** From the last event that the write waited for until the response. */
  "answer",
  "total",
] as const;
export type WritePart = (typeof WRITE_PARTS)[number];
