/** Sums up a group's alarms and the statuses of its partitions as the health in its row (PB117, PB118). */
import { durationText, type GroupStatus, type HealthLevel, isRebalancing } from "@vitrine/api";
import { counted, unreachable } from "@vitrine/core";
import type { GroupHealth, MeasuredGroup } from "@vitrine/monitoring/live-state";
import { amount, type GroupAlarm, SUSTAINED_MS } from "./finding.ts";
import { MEANINGS } from "./group-alarms.ts";
import { type ShownPartition, shownPartitions } from "./partition-statuses.ts";

interface Group extends MeasuredGroup {
  /** Only those that decide the status: not those that are left over, or unknown because they are past the end. */
  readonly partitions: readonly ShownPartition[];
  readonly alarms: readonly GroupAlarm[];
}

type Summary = Pick<GroupHealth, "verdict" | "text"> & Partial<Pick<GroupHealth, "drainS" | "blockedBy">>;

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

/** `all` is in the order of `MEANINGS`. */
export function groupHealth(measured: MeasuredGroup, all: readonly GroupAlarm[]): GroupHealth {
  const shown = shownPartitions(measured.partitions, all);
  const partitions = shown.filter((at) => !at.isLeftOver && !(at.pastEnd && at.status === "unknown"));
  // An alarm outlasts its member until the next evaluation.
  const alarms = all.filter(({ status }) => status !== "busy" || partitions.length > 0);
  const group = { ...measured, partitions, alarms };
  const { verdict, text, drainS = null, blockedBy = null } = withPastEnd(summaryOf(group), shown, alarms);
  return {
    verdict,
    level: levelOf(group),
    text: [text, ...lagNotes(shown, measured.omitted)].join("; "),
    drainS,
    blockedBy,
    statuses: shown.map(({ status }) => status),
    hasUnmeasuredLag: shown.length === 0 && all.some((alarm) => alarm.partitions.length > 0),
  };
}

function levelOf({ alarms, hasCoordinator }: Group): HealthLevel {
  if (alarms.some(({ level }) => level === "critical")) return "critical";
  return !hasCoordinator || alarms.some(({ level }) => level === "warning") ? "warning" : "ok";
}

function summaryOf(group: Group): Summary {
  const { alarms, hasCoordinator } = group;
  if (!hasCoordinator)
    return {
      verdict: "unknown",
      text: "Coordinator unreachable: showing the last known state",
      blockedBy: "coordinator",
    };
  const deciding = alarms.find(({ status }) => MEANINGS[status].verdict !== undefined);
  const summary = deciding ? alarmedSummary(group, deciding) : quietSummary(group);
  return { ...summary, text: alarmText(alarms) ?? summary.text };
}

/** The most telling alarm may have a message of its own, also if another one decides the status. */
function alarmText(alarms: readonly GroupAlarm[]): string | undefined {
  if (alarms[0]?.status !== "lost") return alarms[0] && MEANINGS[alarms[0].status].text;
  const count = alarms.reduce((sum, { lostRecords = 0 }) => sum + lostRecords, 0);
  return `Lost records: the group lost up to ${amount(count, "unread record")} to retention or a deletion`;
}

function alarmedSummary(group: Group, { status, obstacle }: GroupAlarm): Summary {
  const verdict = MEANINGS[status].verdict!;
  if (obstacle) return { verdict, text: `Waiting for the cluster: ${obstacle.reason}`, blockedBy: obstacle.kind };
  return { verdict, text: statusText(verdict, group) };
}

/** The rules have nothing against the group's progress, so its worst partition describes it. */
function quietSummary(group: Group): Summary {
  const { state, stateSinceMs, members, partitions, nowMs } = group;
  if (isRebalancing(state)) {
    const since = stateSinceMs === null ? "" : ` for ${durationText(nowMs - stateSinceMs)}`;
    const text = `Rebalancing${since}: partitions are being reassigned among ${counted(members, "member")}`;
    return { verdict: "rebalancing", text };
  }
  const verdict = WORST_FIRST.find((status) => partitions.some((at) => countsAs(at) === status));
  if (verdict === undefined)
    return {
      verdict: "idle",
      text: members === 0 ? "No members and no committed offsets" : "No partitions assigned yet",
    };
  // Kafka Connect's workers, for example, store their offsets elsewhere.
  if (verdict === "unknown" && members > 0 && !group.hasCommits)
    return { verdict, text: "No committed offsets: only the group's members know their positions" };
  return { verdict, text: statusText(verdict, group), drainS: verdict === "draining" ? drainOf(partitions) : null };
}

/** A partition that waits for its turn is part of the drain, and of the time remaining. */
const countsAs = ({ status, isWaiting }: ShownPartition) => (isWaiting ? "draining" : status);

/** Such a partition has no lag, which would otherwise read as if the group had consumed it (PB121). */
function withPastEnd(summary: Summary, partitions: readonly ShownPartition[], alarms: readonly GroupAlarm[]): Summary {
  const [first, ...rest] = partitions.filter(({ pastEnd }) => pastEnd !== null);
  if (first === undefined) return summary;
  const { committed, end } = first.pastEnd!;
  const others = rest.length > 0 ? ` (and ${counted(rest.length, "more partition")})` : "";
  const detail = `${partitionsText([first])} ends at ${end}, but its committed offset is ${committed}${others}`;
  const isQuiet = (summary.verdict === "idle" || summary.verdict === "caught_up") && alarms.length === 0;
  if (isQuiet) return { verdict: "unknown", text: `Offset past the end: ${detail}` };
  return { ...summary, text: `${summary.text}; an offset is past the end: ${detail}` };
}

/** Why the row's lag differs from the one in the message. */
function* lagNotes(partitions: readonly ShownPartition[], omitted: number): Generator<string> {
  const lagOf = (some: readonly ShownPartition[]) => some.reduce((sum, { lag }) => sum + (lag ?? 0), 0);
  const leftOver = lagOf(partitions.filter((at) => at.isLeftOver));
  const aborted = lagOf(partitions.filter((at) => !at.isLeftOver && at.backlog === 0));
  if (leftOver > 0) yield `offsets left over from an earlier subscription add a lag of ${amount(leftOver, "offset")}`;
  if (aborted > 0)
    yield `aborted transactions add a lag of ${amount(aborted, "offset")}, which read_committed consumers skip`;
  if (omitted > 0)
    yield `the lag omits ${counted(omitted, "partition")} without a commit, as the group has no subscription`;
}

function statusText(status: GroupStatus, group: Group): string {
  const affected = group.partitions.filter((at) => countsAs(at) === status);
  const where = partitionsText(affected);
  const lag = `lag of ${amount(backlogOf(affected), "offset")}`;
  const waiting = `${lag} on ${where}`;
  // A problem stays listed for a few seconds after its repair, so that it does not flicker.
  if ((status === "stalled" || status === "growing") && affected.length > 0 && affected.every((at) => at.backlog === 0))
    return `Recovering: no lag on ${where}`;
  switch (status) {
    case "stopped":
      return stoppedText(group, affected, waiting);
    case "stalled":
      return `Stalled: ${waiting}, and no offsets are being committed there`;
    case "rewound":
      return `Rewound: the committed offset of ${where} moved backwards; ${waiting}`;
    case "growing":
      return `Falling behind: records arrive faster than they are committed; ${waiting}`;
    case "behind": {
      const sinceMs = Math.min(...group.alarms.map((alarm) => alarm.sinceMs ?? Infinity));
      return `${sinceMs < Infinity ? `Busy for ${durationText(group.nowMs - sinceMs)}` : "Behind"}: ${waiting}`;
    }
    case "draining": {
      const [still, drainS] = [affected.filter(({ isWaiting }) => isWaiting), drainOf(group.partitions)];
      const note = still.length === 0 ? "" : ` (no progress on ${partitionsText(still)})`;
      return `Draining: ${waiting}${note}${drainS === null ? "" : `, about ${durationText(drainS * 1_000)} remaining`}`;
    }
    case "caught_up":
      return backlogOf(affected) === 0 ? "Caught up: no lag" : `Keeping up: ${lag}`;
    case "idle":
      return "Idle: no consumers and no lag";
    case "unknown":
      return `Not enough data yet: ${waiting}`;
    case "rebalancing":
      return `Rebalancing: ${waiting}`;
    default:
      return unreachable(status);
  }
}

function stoppedText({ members, alarms, commitMs, nowMs }: Group, affected: Group["partitions"], waiting: string) {
  if (affected.length === 0) return "Stopped: its consumer ended before its first commit";
  const last = commitMs === null ? "" : `; last commit ${durationText(nowMs - commitMs)} ago`;
  // A consumer that assigns its own partitions is recognized only at its second commit.
  const mayBeRead = alarms.length === 0 && commitMs !== null && nowMs - commitMs < SUSTAINED_MS;
  if (members === 0)
    return mayBeRead ? `No members: ${waiting}${last}` : `Stopped: ${waiting}, and the group has no members${last}`;
  const unread = affected.some(({ trend }) => trend.reader === "member")
    ? "no member has resumed committing there"
    : `no member is assigned to ${affected.length === 1 ? "it" : "them"}`;
  return `Stopped: ${waiting}, and ${unread}${last}`;
}

/** The slowest partition determines the time, unless others are still waiting for their turn. */
function drainOf(partitions: readonly ShownPartition[]): number | null {
  const draining = partitions.filter((at) => countsAs(at) === "draining");
  const moving = draining.filter(({ trend }) => trend.lagRate < 0);
  const rateOf = (some: typeof partitions) => some.reduce((sum, { trend }) => sum - trend.lagRate, 0);
  // When a member has just turned to its next partition, only the finished one shows how fast it is.
  const finishedRate = rateOf(partitions.filter(({ backlog }) => backlog === 0));
  const totalRate = Math.max(rateOf(draining), finishedRate);
  if (totalRate <= 0) return null;
  const slowest = moving.map(({ backlog, trend }) => backlog! / Math.max(-trend.lagRate, finishedRate));
  return Math.ceil(Math.max(backlogOf(draining) / totalRate, ...slowest));
}

function backlogOf(partitions: readonly ShownPartition[]): number {
  return partitions.reduce((sum, { backlog }) => sum + (backlog ?? 0), 0);
}

function partitionsText(some: readonly ShownPartition[]): string {
  return some.length === 1 ? `${some[0]!.topic}-${some[0]!.partition}` : `${some.length} partitions`;
}
