/** Builds the input of a group's health from lag samples. */
import type { GroupHealth, MeasuredGroup, MeasuredPartition } from "@vitrine/monitoring/live-state";
import type { GroupAlarm } from "../src/cluster-problems/rules/finding.ts";
import { groupHealth } from "../src/cluster-problems/rules/group-health.ts";
import { type Assignment, type LagSample, type LagTrend, measureTrend } from "../src/live-state/groups/lag-trend.ts";

type Pair = readonly [committed: number, lag: number];
type Partition = Partial<MeasuredPartition> & Pick<MeasuredPartition, "lag" | "trend">;

/** Ten seconds apart. */
export function samples(...pairs: readonly Pair[]): LagSample[] {
  return pairs.map(([committed, lag], index) => ({ atMs: index * 10_000, committed, lag }));
}

export function sampled(history: readonly LagSample[], assignment: Assignment = "member"): Partition {
  return { lag: history.at(-1)!.lag, trend: measureTrend(history, assignment) };
}

export function trending(lag: number, trend: Partial<LagTrend>): Partition {
  return { lag, trend: { reader: "member", pace: "unknown", hasRewound: false, rate: 0, lagRate: 0, ...trend } };
}

export function alarm(status: GroupAlarm["status"], level: GroupAlarm["level"], ...partitions: number[]): GroupAlarm {
  return { group: "billing", status, level, topic: "orders", partitions };
}

/** A stable group of two members on these partitions of `orders`, five minutes after its last commit. */
export function healthOf(
  partitions: readonly Partition[],
  alarms: readonly GroupAlarm[] = [],
  group: Partial<MeasuredGroup> = {},
): GroupHealth {
  const own = { topic: "orders", isLeftOver: false, pastEnd: null };
  const measured = partitions.map((at, partition) => ({ ...own, partition, backlog: at.lag, ...at }));
  const times = { stateSinceMs: 0, commitMs: 0, hasCommits: true, nowMs: 300_000 };
  const stable = { id: "billing", state: "Stable", members: 2, hasCoordinator: true, omitted: 0 } as const;
  return groupHealth({ ...stable, ...times, partitions: measured, ...group }, alarms);
}
