/**
 * The components of write latency, as the leader sees them. The leader's disk and the followers work concurrently, so
 * the components do not add up to the total.
 */
export const WRITE_PARTS = [
  /** From the whole request to the leader's log. */
  "queue",
  /** From there until the leader's disk begins the transaction that holds it. */
  "leader_commit_wait",
  "leader_commit",
  /** Until the broker has heard of the commit. */
  "leader_commit_told",
  /** From the leader's log until it is on its way to a follower; for each. */
  "fetch_wait",
  /** From there until that follower has said that it is on its disk. */
  "replication",
  /** From the last thing that it waited for to the answer. */
  "answer",
  "total",
] as const;
export type WritePart = (typeof WRITE_PARTS)[number];
