/** A consumer group's health status and its message, determined by the group's worst partition (V7 to V9). */
import { counted, partitionText, unreachable } from "@vitrine/core";
import { isRebalancing, type GroupState } from "../views/group-rows.ts";
import type { GroupStatus, HealthLevel } from "./health-status.ts";
import type { PartitionHealth } from "./partition-health.ts";
import { durationText } from "./cluster-health.ts";

export interface GroupHealth {
  readonly verdict: GroupStatus;
  readonly level: HealthLevel;
  readonly text: string;
  /** Estimated seconds until the lag reaches zero, or null if it is not shrinking. */
  readonly drainS: number | null;
}

export interface GroupHealthInput {
  readonly state: GroupState;
  readonly members: number;
  readonly coordinator: number;
  /** When the group entered its state, or null if unknown. */
  readonly stateSinceMs: number | null;
  readonly partitions: readonly (PartitionHealth & { readonly name: string; readonly lag: number | null })[];
  readonly lag: number | null;
  readonly commitMs: number | null;
  readonly nowMs: number;
}

const WORST_FIRST: readonly GroupStatus[] = [
  "stalled",
  "stopped",
  "rewound",
  "growing",
  "behind",
  "draining",
  "unknown",
  "rebalancing",
  "caught_up",
  "idle",
];

export function evaluateGroup(group: GroupHealthInput): GroupHealth {
  const worst = WORST_FIRST.find((kind) => group.partitions.some((partition) => partition.verdict === kind));
  const drainS = worst === "draining" ? drainOf(group) : null;
  if (group.coordinator < 0) {
    return of("unknown", "warning", "Coordinator unreachable: showing the last known state", drainS);
  }
  if (isRebalancing(group.state)) {
    const since = group.stateSinceMs === null ? "" : ` for ${durationText(group.nowMs - group.stateSinceMs)}`;
    return of(
      "rebalancing",
      "ok",
      `Rebalancing${since}: partitions are being reassigned among ${counted(group.members, "member")}`,
      drainS,
    );
  }
  if (worst === undefined) return of("idle", "ok", noPartitions(group), null);
  if (worst === "stalled" && group.commitMs === null)
    return of("unknown", "ok", "No committed offsets: only the group's members know their positions", null);
  return of(worst, levelOf(worst, group), statusMessage(worst, group, drainS), drainS);
}

const LEVELS: Record<GroupStatus, HealthLevel> = {
  caught_up: "ok",
  idle: "ok",
  draining: "ok",
  behind: "warning",
  growing: "warning",
  rebalancing: "ok",
  rewound: "warning",
  stalled: "critical",
  stopped: "critical",
  unknown: "ok",
};

/** If the group has members, its unassigned partitions often belong to a topic that it no longer subscribes to. */
function levelOf(worst: GroupStatus, { members: count }: GroupHealthInput): HealthLevel {
  return worst === "stopped" && count > 0 ? "warning" : LEVELS[worst];
}

function of(verdict: GroupStatus, level: HealthLevel, text: string, drainS: number | null): GroupHealth {
  return { verdict, level, text, drainS };
}

function statusMessage(kind: GroupStatus, group: GroupHealthInput, drainS: number | null): string {
  const affected = group.partitions.filter((partition) => partition.verdict === kind);
  const where = affected.length === 1 ? partitionText(affected[0]!.name) : `${affected.length} partitions`;
  const count = affected.reduce((sum, partition) => sum + (partition.lag ?? 0), 0);
  const waiting = `lag of ${records(count)} on ${where}`;
  switch (kind) {
    case "stopped": {
      const last = group.commitMs === null ? "" : `; last commit ${durationText(group.nowMs - group.commitMs)} ago`;
      const unread = affected.length === 1 ? "no member is assigned to it" : "no member is assigned to them";
      return `Stopped: ${waiting}, and ${group.members === 0 ? "the group has no members" : unread}${last}`;
    }
    case "stalled":
      return `Stalled: ${waiting}, and no offsets are being committed there`;
    case "rewound":
      return `Rewound: the committed offset of ${where} moved backwards; ${waiting}`;
    case "growing":
      return `Falling behind: records arrive faster than they are committed; ${waiting}`;
    case "behind":
      return `Behind: steady ${waiting}`;
    case "draining":
      return `Draining: ${waiting}${drainS === null ? "" : `, about ${durationText(drainS * 1_000)} remaining`}`;
    case "caught_up":
      return group.lag === 0 ? "Caught up: no lag" : `Keeping up: lag of ${records(group.lag ?? 0)}`;
    case "idle":
      return "Idle: no consumers and no lag";
    case "unknown":
      return `Not enough data yet: ${waiting}`;
    case "rebalancing":
      return `Rebalancing: ${waiting}`;
    default:
      return unreachable(kind);
  }
}

function noPartitions(group: GroupHealthInput): string {
  if (group.members === 0) return "No members and no committed offsets";
  return "No partitions assigned yet";
}

/** Partitions drain in parallel, so the slowest one determines the time. */
function drainOf({ partitions }: GroupHealthInput): number | null {
  const seconds = partitions.flatMap(({ verdict, lag, lagRate }) =>
    verdict === "draining" && lag !== null && lagRate < 0 ? [lag / -lagRate] : [],
  );
  return seconds.length === 0 ? null : Math.ceil(Math.max(...seconds));
}

function records(count: number): string {
  return count === 1 ? "1 record" : `${count.toLocaleString("en-US")} records`;
}
