/** The health statuses that view rows carry. */

export type HealthLevel = "ok" | "warning" | "critical";

/**
 * caught_up: no lag, or only very recent records. draining: the lag is shrinking. behind: it is not shrinking.
 * growing: commits advance, but the lag grows. stalled: it has a consumer, but commits do not advance.
 * stopped: lag and no consumer. rewound: a committed offset decreased. rebalancing: partitions are being reassigned.
 * idle: no consumer and no lag. unknown: not observed for long enough, held up by the cluster, or not evaluated.
 * The problem list's rules decide it (PB116, PB117).
 */
export const GROUP_STATUSES = [
  "caught_up",
  "idle",
  "draining",
  "behind",
  "growing",
  "rebalancing",
  "rewound",
  "stalled",
  "stopped",
  "unknown",
] as const;

export type GroupStatus = (typeof GROUP_STATUSES)[number];

/**
 * What in the cluster keeps a client from making progress. coordinator, partition: it is unavailable, or has too few
 * in-sync replicas. quorum: it is lost. fault: an injected one. recovery: one of these has just ended.
 */
export type BlockingCause = "coordinator" | "partition" | "quorum" | "fault" | "recovery";
