/**
 * The status that a partition's row shows (PB116). Whether anything is wrong has been decided by `partition-states.ts`,
 * and arrives here as an alarm. The remaining rows only describe a partition against which the rules have nothing, so
 * none of them is stalled or falling behind, and none raises the group's level.
 */
import type { GroupStatus } from "@vitrine/api";
import { partitionKey } from "@vitrine/core";
import type { LagTrend, MeasuredPartition } from "@vitrine/monitoring/live-state";
import type { GroupAlarm } from "./finding.ts";
import { MEANINGS } from "./group-alarms.ts";

/** How the group's lag moves as a whole. slow: it does not drain, and a partition stays behind. */
type GroupPace = "draining" | "slow" | "other";

export interface ShownPartition extends MeasuredPartition {
  readonly status: GroupStatus;
  /** It makes no progress while the group drains others. A client works through one partition at a time. */
  readonly isWaiting: boolean;
}

/** The first row that matches applies. If none does, the status is unknown. */
const STATUSES: readonly (readonly [GroupStatus, when: (at: MeasuredPartition, group: GroupPace) => boolean])[] = [
  ["idle", ({ isLeftOver }) => isLeftOver],
  ["unknown", ({ backlog, pastEnd }) => backlog === null || pastEnd !== null],
  ["caught_up", ({ trend }) => trend.pace === "current"],
  ["idle", ({ backlog }) => backlog === 0],
  ["rewound", ({ trend }) => trend.hasRewound],
  ["rebalancing", ({ trend }) => trend.reader === "changing"],
  ["stopped", ({ trend }) => trend.reader === "none"],
  // A slow member serves its partitions in turn, which looks like rare commits in each of them.
  ["caught_up", ({ trend }, group) => trend.pace === "late" && group !== "slow"],
  ["draining", ({ trend }, group) => trend.pace === "shrinking" && group === "draining"],
  ["behind", ({ trend }, group) => trend.pace !== "unknown" || group === "draining"],
];

export function shownPartitions(all: readonly MeasuredPartition[], alarms: readonly GroupAlarm[]): ShownPartition[] {
  const alarmed = new Map<string, GroupStatus | undefined>();
  for (const { status, topic, partitions } of alarms)
    for (const partition of partitions) alarmed.getOrInsert(partitionKey(topic, partition), MEANINGS[status].verdict);
  // The rules can tell a topic whose last subscriber has died from one that a deployment has dropped (PB36).
  const stopped = new Set(alarms.flatMap(({ status, topic }) => (status === "stopped" ? topic : [])));
  const partitions = all.map((at) => (at.isLeftOver && stopped.has(at.topic) ? { ...at, isLeftOver: false } : at));
  const group = paceOf(partitions.filter(({ isLeftOver }) => !isLeftOver));
  return partitions.map((at) => {
    const alarm = alarmed.size > 0 ? alarmed.get(partitionKey(at.topic, at.partition)) : undefined;
    if (alarm !== undefined) return { ...at, status: alarm, isWaiting: false };
    const status = STATUSES.find(([, when]) => when(at, group))?.[0] ?? "unknown";
    const isStill = at.trend.pace === "unknown" || at.trend.rate === 0;
    return { ...at, status, isWaiting: status === "behind" && group === "draining" && isStill };
  });
}

function paceOf(partitions: readonly MeasuredPartition[]): GroupPace {
  const trends = partitions.map(({ trend }) => trend);
  const keepsUp = ({ pace }: LagTrend) => pace === "current" || pace === "late";
  const lagging = trends.filter((one) => !keepsUp(one));
  const lagRateOf = (some: readonly LagTrend[]) => some.reduce((sum, { lagRate }) => sum + lagRate, 0);
  // A partition that has just caught up counts, because its member is about to turn to the next.
  const hasGained = trends.some((one) => one.pace === "shrinking" || (keepsUp(one) && one.lagRate < 0));
  if (hasGained && lagRateOf(trends) < 0 && lagRateOf(lagging) <= 0) return "draining";
  return trends.some(({ pace }) => pace === "steady") ? "slow" : "other";
}
