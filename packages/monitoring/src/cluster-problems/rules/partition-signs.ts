/** Reads a partition's signs (PB114) from its wait and its group's history, and changes nothing. */
import { CRASH_LOOP_STARTS, RESTART_DELAY_MAX_MS } from "./early-exits.ts";
import { SUSTAINED_MS } from "./finding.ts";
import type { GroupActivity } from "./group-activity.ts";
import type { GroupFacts } from "./group-facts.ts";
import type { Signs } from "./partition-states.ts";
import type { TopicReaders } from "./topic-readers.ts";
import { attemptsAt, pausedSinceMs, type Wait } from "./wait.ts";

interface History {
  readonly activity: GroupActivity;
  readonly readers: TopicReaders;
  readonly isBatchJob: boolean;
}

/** Who has moved an offset since the last evaluation. The partition's own member takes precedence. */
export type Mover = "own-member" | "other-member" | "nobody";

export function signsOf(wait: Wait, group: GroupFacts, history: History, mover: Mover): Signs {
  const { at, departure, obstacle } = wait;
  const { activity, readers, isBatchJob } = history;
  const nowMs = group.atMs;
  const isDismissed = isBatchJob && at.member === null;
  const hasMoved = mover === "own-member" || (mover === "other-member" && !readers.isReadSeparately(at.topic.name));
  return {
    consumer: consumerOf(wait, group, history),
    pause: pauseOf(wait, activity, nowMs),
    isAbsenceOverdue: isAbsenceOverdue(wait, history, nowMs),
    hasResumed: hasMoved || isBatchJob,
    keepsRestarting: attemptsAt(wait) >= CRASH_LOOP_STARTS && nowMs - activity.memberSeenMs < RESTART_DELAY_MAX_MS,
    hasTimedOut: departure === "processing-timeout" && at.commitMs !== null && !isDismissed,
    isBlocked: obstacle !== undefined && nowMs - wait.sinceMs >= activity.longPauseMs,
  };
}

/** Whether the group is missed when it has no consumers. */
export function isExpectedToRun({ isBatchJob, activity }: History, nowMs: number): boolean {
  return !isBatchJob && activity.isEstablished(nowMs);
}

function consumerOf({ at, goneSinceMs }: Wait, group: GroupFacts, history: History): Signs["consumer"] {
  if (goneSinceMs !== undefined) return isExpectedToRun(history, group.atMs) ? "gone" : "finished";
  if (at.member !== null) return "assigned";
  return group.isRebalancing ? "rebalancing" : "unassigned";
}

function pauseOf(wait: Wait, activity: GroupActivity, nowMs: number): Signs["pause"] {
  const pauseMs = nowMs - pausedSinceMs(wait);
  // A member that has stopped fetching is probably processing a batch, for which some clients get more time (PB44).
  const isWorking = wait.at.isFetching === false;
  const batchMs = isWorking && wait.owner && !wait.departure ? wait.owner.client.batchMs : 0;
  if (pauseMs >= Math.max(batchMs, activity.overduePauseMs)) return "overdue";
  return pauseMs >= (isWorking ? SUSTAINED_MS : activity.longPauseMs) ? "long" : "usual";
}

/** The group's habits say nothing about a topic that it has abandoned, because its other members keep it active. */
function isAbsenceOverdue(wait: Wait, { readers, activity }: History, nowMs: number): boolean {
  const sinceMs = Math.max(wait.sinceMs, wait.obstructedMs ?? 0);
  if (!readers.abandonment(wait.at.topic.name)) return activity.isAbsenceOverdue(nowMs - sinceMs, nowMs);
  return wait.goneSinceMs !== undefined && nowMs - Math.max(sinceMs, wait.goneSinceMs) >= SUSTAINED_MS;
}
