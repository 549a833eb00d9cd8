/** A consumer group's health status and its message, determined by the group's worst partition (V7 to V14). */
import { counted, partitionKey, partitionText, unreachable } from "@vitrine/core";
import { isRebalancing, type GroupMemberInfo, type GroupState } from "../views/group-rows.ts";
import type { BlockingCause, GroupStatus, HealthLevel } from "./health-status.ts";
import { COMMITTING_MS, type PartitionHealth } from "./partition-health.ts";
import { durationText } from "./cluster-health.ts";

export interface GroupHealth {
  readonly verdict: GroupStatus;
  readonly level: HealthLevel;
  readonly text: string;
  /** Estimated seconds until the lag reaches zero, or null if it is not shrinking. */
  readonly drainS: number | null;
  readonly blockedBy?: BlockingCause;
}

/** A listed problem of a group in a topic, or the pause that explains why none is listed. */
export interface GroupAlarm {
  readonly status:
    | "stalled"
    | "restarting"
    | "past-end"
    | "shared-id"
    | "rewinding"
    | "stopped"
    | "growing"
    | "lost"
    | "expiring"
    | "missing-topic"
    | "paused"
    | "blocked"
    | "busy";
  readonly level: HealthLevel;
  readonly topic: string;
  readonly partitions: readonly number[];
  /** Since when a busy consumer has made no progress. */
  readonly sinceMs?: number;
  /** What a blocked group waits for. */
  readonly obstacle?: { readonly kind: BlockingCause; readonly reason: string } | undefined;
}

export interface GroupHealthInput {
  /** Undefined if the server has no current problem list. */
  readonly alarms?: readonly GroupAlarm[] | undefined;
  /** The server is a broker, which has neither the other brokers' offsets nor the gateway's dismissals. */
  readonly isBehindGateway?: boolean | undefined;
  readonly state: GroupState;
  readonly members: number;
  readonly coordinator: number;
  /** When the group entered its state, or null if unknown. */
  readonly stateSinceMs: number | null;
  readonly partitions: readonly (PartitionHealth & {
    readonly name: string;
    readonly lag: number | null;
    readonly member?: string | undefined;
  })[];
  /** The partitions of topics that the members no longer subscribe to. They are part of `lag`, not of `partitions`. */
  readonly leftOver?: readonly { readonly lag: number | null }[];
  /** The lag of partitions in which only aborted records remain. It is part of `lag`, not of `partitions`. */
  readonly abortedLag?: number;
  /** The number of partitions with records but no commit, in the topics of a group that does not subscribe. */
  readonly omitted?: number;
  /** The partitions whose committed offset is beyond their end offset. */
  readonly pastEnd?: readonly { readonly name: string; readonly committed: number; readonly end: number }[];
  readonly lag: number | null;
  readonly commitMs: number | null;
  /** It has committed, although `commitMs` may be null: an attached cluster reports no commit times. */
  readonly hasCommits?: boolean;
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

/** From the most to the least telling. The texts name no topic, because a viewer may not see it. */
const ALARMS = new Map<GroupAlarm["status"], { readonly verdict?: GroupStatus; readonly text?: string }>([
  ["shared-id", { verdict: "stalled", text: "Stalled: its members subscribe to different topics" }],
  ["stalled", { verdict: "stalled" }],
  ["restarting", { verdict: "stalled", text: "Stalled: its consumers keep leaving before their first commit" }],
  ["past-end", { verdict: "stalled", text: "Stalled: it commits no valid offset" }],
  ["rewinding", { verdict: "rewound", text: "Rewound: it keeps returning to records that it has already committed" }],
  ["lost", { text: "Lost records: they were deleted before the group read them" }],
  ["stopped", { verdict: "stopped" }],
  ["blocked", { verdict: "unknown" }],
  ["growing", { verdict: "growing" }],
  ["expiring", { text: "About to lose records: unread records are close to a retention limit" }],
  ["missing-topic", { text: "Waiting for a topic: its members subscribe to one that does not exist" }],
  ["paused", { text: "Paused: its connector or query consumes nothing until it is resumed" }],
  ["busy", { verdict: "behind" }],
]);

/** These need no alarm, so a broker may state them. */
const HARMLESS: ReadonlySet<GroupStatus> = new Set(["caught_up", "idle", "draining", "rebalancing"]);

/** Corrects the statuses of a group's partitions, so that they agree with the problem list (V11). */
export function withAlarms<At extends { topic: string; partition: number; health: PartitionHealth }>(
  partitions: At[],
  alarms: readonly GroupAlarm[] | undefined,
): At[] {
  if (alarms === undefined) return partitions;
  const statuses = new Map<string, GroupStatus>();
  for (const { status, topic, partitions: affected } of alarms)
    for (const partition of affected)
      if ((status !== "growing" && status !== "busy") || !statuses.has(partitionKey(topic, partition)))
        statuses.set(partitionKey(topic, partition), ALARMS.get(status)?.verdict ?? "unknown");
  // A member that works through one partition leaves its others waiting.
  const isDraining =
    partitions.reduce((sum, { health }) => sum + health.lagRate, 0) < 0 &&
    partitions.reduce((sum, { health }) => sum + (health.verdict === "caught_up" ? 0 : health.lagRate), 0) <= 0 &&
    partitions.some(
      ({ health: { verdict, lagRate } }) => verdict === "draining" || (verdict === "caught_up" && lagRate < 0),
    );
  // A slow member serves its partitions in turn, which looks like rare commits in each of them.
  const isSlow = !isDraining && partitions.some(({ health }) => ["behind", "growing"].includes(health.verdict));
  return partitions.map((at) => {
    const alarm = statuses.size > 0 ? statuses.get(partitionKey(at.topic, at.partition)) : undefined;
    const verdict = alarm ?? (isSlow && at.health.isLate ? "behind" : withoutAlarm(at.health, isDraining));
    if (verdict === "draining" && at.health.verdict !== "draining")
      return { ...at, health: { ...at.health, verdict: "behind", isWaiting: true } };
    return verdict === at.health.verdict ? at : { ...at, health: { ...at.health, verdict } };
  });
}

function withoutAlarm({ verdict, rate }: PartitionHealth, isDraining: boolean): GroupStatus {
  if (verdict === "stalled") return isDraining ? "draining" : "unknown";
  if (verdict === "draining" && !isDraining) return "behind";
  if (verdict !== "growing" && verdict !== "behind") return verdict;
  return isDraining && rate === 0 ? "draining" : "behind";
}

/** Whether the group has members, and none of them consumes the topic. An empty subscription is unknown (V13). */
export function isLeftOver(members: readonly Pick<GroupMemberInfo, "topics" | "assigned">[], topic: string): boolean {
  return (
    members.length > 0 &&
    members.every(
      ({ topics, assigned }) => !Object.hasOwn(assigned, topic) && topics.length > 0 && !topics.includes(topic),
    )
  );
}

export function evaluateGroup(group: GroupHealthInput): GroupHealth {
  const { leftOver = [], abortedLag = 0, omitted = 0 } = group;
  const leftOverLag = leftOver.reduce((sum, at) => sum + (at.lag ?? 0), 0);
  const lag = group.lag === null ? null : group.lag - leftOverLag - abortedLag;
  const pastEnd = new Set(group.pastEnd?.map(({ name }) => name));
  const partitions = group.partitions
    // `withPastEnd` says why their status is unknown.
    .filter(({ name, verdict }) => verdict !== "unknown" || !pastEnd.has(name))
    // The time remaining includes the partitions that wait.
    .map((at) => (at.isWaiting ? { ...at, verdict: "draining" as const } : at));
  // An alarm outlasts its member until the next evaluation.
  const alarms = group.alarms?.filter(({ status }) => status !== "busy" || partitions.length > 0);
  const health = withPastEnd(subscribedHealth({ ...group, lag, partitions, alarms }), group);
  const notes = [
    leftOverLag > 0 && `offsets left over from an earlier subscription add a lag of ${offsets(leftOverLag)}`,
    abortedLag > 0 && `aborted transactions add a lag of ${offsets(abortedLag)}, which read_committed consumers skip`,
    omitted > 0 && `the lag omits ${counted(omitted, "partition")} without a commit, as the group has no subscription`,
  ];
  return { ...health, text: [health.text, ...notes].filter(Boolean).join("; ") };
}

/** Such a partition has no lag, which would otherwise read as if the group had consumed it (V14). */
function withPastEnd(health: GroupHealth, { pastEnd = [], alarms }: GroupHealthInput): GroupHealth {
  if (pastEnd[0] === undefined) return health;
  const { name, committed, end } = pastEnd[0];
  const others = pastEnd.length > 1 ? ` (and ${counted(pastEnd.length - 1, "more partition")})` : "";
  const detail = `${partitionText(name)} ends at ${end}, but its committed offset is ${committed}${others}`;
  const isQuiet = (health.verdict === "idle" || health.verdict === "caught_up") && !alarms?.length;
  if (isQuiet) return { ...health, verdict: "unknown", text: `Offset past the end: ${detail}` };
  return { ...health, text: `${health.text}; an offset is past the end: ${detail}` };
}

function subscribedHealth(group: GroupHealthInput): GroupHealth {
  const alarms = [...(group.alarms?.length ? ALARMS : [])].flatMap(([status, shown]) =>
    group.alarms?.some((alarm) => alarm.status === status) ? shown : [],
  );
  const alarmed = alarms.find(({ verdict }) => verdict !== undefined)?.verdict;
  const health = progressHealth(group, alarmed);
  if (group.coordinator < 0) return { ...health, blockedBy: "coordinator" };
  if (group.isBehindGateway && !HARMLESS.has(health.verdict))
    return of("unknown", "ok", "Not evaluated: only the gateway has the status of this group", null);
  const obstacle = group.alarms?.find(({ status }) => status === "blocked")?.obstacle;
  if (obstacle && alarmed === "unknown") {
    const text = alarms[0]?.text ?? `Waiting for the cluster: ${obstacle.reason}`;
    return { ...of("unknown", levelOf("unknown", group), text, null), blockedBy: obstacle.kind };
  }
  const text = alarms[0]?.text;
  return text === undefined ? health : { ...health, level: levelOf(health.verdict, group), text };
}

function progressHealth(group: GroupHealthInput, alarmed: GroupStatus | undefined): GroupHealth {
  const worst = alarmed ?? WORST_FIRST.find((kind) => group.partitions.some(({ verdict }) => verdict === kind));
  const drainS = worst === "draining" ? drainOf(group) : null;
  if (group.coordinator < 0) {
    return of("unknown", "warning", "Coordinator unreachable: showing the last known state", drainS);
  }
  if (isRebalancing(group.state) && alarmed === undefined) {
    const since = group.stateSinceMs === null ? "" : ` for ${durationText(group.nowMs - group.stateSinceMs)}`;
    return of(
      "rebalancing",
      levelOf("rebalancing", group),
      `Rebalancing${since}: partitions are being reassigned among ${counted(group.members, "member")}`,
      drainS,
    );
  }
  if (worst === undefined) return of("idle", "ok", noPartitions(group), null);
  const mayStoreElsewhere = worst === "stalled" || (worst === "unknown" && group.members > 0);
  if (mayStoreElsewhere && alarmed === undefined && group.commitMs === null && !group.hasCommits)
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
  const where = partitionsText(affected);
  const count = affected.reduce((sum, partition) => sum + (partition.lag ?? 0), 0);
  const waiting = `lag of ${offsets(count)} on ${where}`;
  // A problem stays listed for a few seconds after its repair, so that it does not flicker.
  if ((kind === "stalled" || kind === "growing") && affected.length > 0 && affected.every(({ lag }) => lag === 0))
    return `Recovering: no lag on ${where}`;
  switch (kind) {
    case "stopped": {
      if (affected.length === 0) return "Stopped: its consumer ended before its first commit";
      const last = group.commitMs === null ? "" : `; last commit ${durationText(group.nowMs - group.commitMs)} ago`;
      // A consumer that assigns its own partitions is recognized only at its second commit.
      const mayBeRead = group.alarms?.length === 0 && group.nowMs - (group.commitMs ?? -Infinity) < COMMITTING_MS;
      if (mayBeRead && group.members === 0) return `No members: ${waiting}${last}`;
      const unread = affected.some(({ member }) => member)
        ? "no member has resumed committing there"
        : `no member is assigned to ${affected.length === 1 ? "it" : "them"}`;
      return `Stopped: ${waiting}, and ${group.members === 0 ? "the group has no members" : unread}${last}`;
    }
    case "stalled":
      return `Stalled: ${waiting}, and no offsets are being committed there`;
    case "rewound":
      return `Rewound: the committed offset of ${where} moved backwards; ${waiting}`;
    case "growing":
      return `Falling behind: records arrive faster than they are committed; ${waiting}`;
    case "behind": {
      const sinceMs = Math.min(...(group.alarms ?? []).map((alarm) => alarm.sinceMs ?? Infinity));
      return `${sinceMs < Infinity ? `Busy for ${durationText(group.nowMs - sinceMs)}` : "Behind"}: ${waiting}`;
    }
    case "draining": {
      const still = affected.filter(({ isWaiting }) => isWaiting);
      const note = still.length === 0 ? "" : ` (no progress on ${partitionsText(still)})`;
      return `Draining: ${waiting}${note}${drainS === null ? "" : `, about ${durationText(drainS * 1_000)} remaining`}`;
    }
    case "caught_up":
      return group.lag === 0 ? "Caught up: no lag" : `Keeping up: lag of ${offsets(group.lag ?? 0)}`;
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

function partitionsText(some: GroupHealthInput["partitions"]): string {
  return some.length === 1 ? partitionText(some[0]!.name) : `${some.length} partitions`;
}

function noPartitions(group: GroupHealthInput): string {
  if (group.members === 0) return "No members and no committed offsets";
  return "No partitions assigned yet";
}

/** The slowest partition determines the time, unless others are still waiting for their turn. */
function drainOf({ partitions }: GroupHealthInput): number | null {
  const draining = partitions.filter(({ verdict }) => verdict === "draining");
  const moving = draining.filter(({ lag, lagRate }) => lag !== null && lagRate < 0);
  const totalLag = draining.reduce((sum, { lag }) => sum + (lag ?? 0), 0);
  const rateOf = (some: typeof partitions) => some.reduce((sum, { lagRate }) => sum - lagRate, 0);
  // When a member has just turned to its next partition, only the finished one shows how fast it is.
  const finishedRate = rateOf(partitions.filter(({ lag }) => lag === 0));
  const totalRate = Math.max(rateOf(draining), finishedRate);
  if (totalRate <= 0) return null;
  const slowest = moving.map(({ lag, lagRate }) => lag! / Math.max(-lagRate, finishedRate));
  return Math.ceil(Math.max(totalLag / totalRate, ...slowest));
}

function offsets(count: number): string {
  return count === 1 ? "1 offset" : `${count.toLocaleString("en-US")} offsets`;
}
