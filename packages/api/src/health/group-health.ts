/** A consumer group's health status and its message, determined by the group's worst partition (V7 to V11). */
import { counted, partitionKey, partitionText, unreachable } from "@vitrine/core";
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

/** A listed problem with a group's progress in a topic. */
export interface GroupAlarm {
  readonly status: "stalled" | "stopped" | "growing";
  readonly level: HealthLevel;
  readonly topic: string;
  readonly partitions: readonly number[];
}

export interface GroupHealthInput {
  /** Undefined if the server has no current problem list. */
  readonly alarms?: readonly GroupAlarm[] | undefined;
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

/** Corrects the statuses of a group's partitions, so that they agree with the problem list (V11). */
export function withAlarms<At extends { topic: string; partition: number; health: PartitionHealth }>(
  partitions: At[],
  alarms: readonly GroupAlarm[] | undefined,
): At[] {
  if (alarms === undefined) return partitions;
  const statuses = new Map<string, GroupStatus>();
  for (const { status, topic, partitions: affected } of alarms)
    for (const partition of affected)
      if (status !== "growing" || !statuses.has(partitionKey(topic, partition)))
        statuses.set(partitionKey(topic, partition), status);
  const waiting = partitions.some(({ health }) => health.verdict === "draining") ? "draining" : "unknown";
  return partitions.map((at) => {
    const alarm = statuses.size > 0 ? statuses.get(partitionKey(at.topic, at.partition)) : undefined;
    const verdict = alarm ?? (at.health.verdict === "stalled" ? waiting : undefined);
    return verdict === undefined ? at : { ...at, health: { ...at.health, verdict } };
  });
}

export function evaluateGroup(group: GroupHealthInput): GroupHealth {
  const worst =
    WORST_FIRST.find((kind) => group.alarms?.some(({ status }) => status === kind)) ??
    WORST_FIRST.find((kind) => group.partitions.some((partition) => partition.verdict === kind));
  const drainS = worst === "draining" ? drainOf(group) : null;
  if (group.coordinator < 0) {
    return of("unknown", "warning", "Coordinator unreachable: showing the last known state", drainS);
  }
  if (isRebalancing(group.state)) {
    const since = group.stateSinceMs === null ? "" : ` for ${durationText(group.nowMs - group.stateSinceMs)}`;
    return of(
      "rebalancing",
      levelOf("rebalancing", group),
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
function levelOf(worst: GroupStatus, { members: count, alarms }: GroupHealthInput): HealthLevel {
  if (alarms)
    return (["critical", "warning"] as const).find((one) => alarms.some(({ level }) => level === one)) ?? "ok";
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

/** The slowest partition determines the time, unless others are still waiting for their turn. */
function drainOf({ partitions }: GroupHealthInput): number | null {
  const draining = partitions.filter(({ verdict }) => verdict === "draining");
  const moving = draining.filter(({ lag, lagRate }) => lag !== null && lagRate < 0);
  if (moving.length === 0) return null;
  const totalLag = draining.reduce((sum, { lag }) => sum + (lag ?? 0), 0);
  const totalRate = partitions.reduce((sum, { lagRate }) => sum - Math.min(0, lagRate), 0);
  return Math.ceil(Math.max(totalLag / totalRate, ...moving.map(({ lag, lagRate }) => lag! / -lagRate)));
}

function records(count: number): string {
  return count === 1 ? "1 record" : `${count.toLocaleString("en-US")} records`;
}
