/** The health statuses that view rows carry. */

export type VerdictLevel = "ok" | "warning" | "critical";

/**
 * caught_up: nothing waits, or nothing but what came a moment ago. draining: behind, and the lag shrinks. behind: it neither shrinks nor grows.
 * growing: commits move, the lag grows. stalled: it has a reader, but no commit moved. stopped: records wait and nobody is there to read them.
 * rewound: a committed offset went back. rebalancing: partitions change hands. idle: no reader, nothing waits. unknown: not seen for long enough.
 */
export const GROUP_VERDICTS = [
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

export type GroupVerdictKind = (typeof GROUP_VERDICTS)[number];
