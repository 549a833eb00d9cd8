/** What is known about a partition for as long as its committed offset stays below its end offset. */
import type { Obstacle } from "./finding.ts";
import type { Expiry, Member, Position } from "./group-facts.ts";
import type { PartitionState } from "./partition-states.ts";
import type { SavedWait } from "./saved-state.ts";

/** What a read from the committed offset found. */
interface NextRecord {
  /** After any markers, aborted records and compacted offsets. */
  readonly offset: number;
  /** Undefined: there is no record before `offset`, and none was found at it. Null: it has no timestamp. */
  readonly timestampMs: number | null | undefined;
}

export interface Wait {
  at: Position;
  state: PartitionState;
  /** Set by the caller of `GroupRules.unread`. */
  next?: NextRecord;
  sinceMs: number;
  /** When its member last made progress that explains the wait (PB11). */
  excusedMs: number;
  /** What in the cluster explains the wait now, and when anything last did (PB97). */
  obstacle?: Obstacle | undefined;
  obstructedMs?: number;
  readonly initialEnd: number;
  /** Since when every commit has left older records unread. */
  readonly backlogSinceMs: number;
  /** If the last commit did so: its size, and the last known timestamp, as the offset may move faster than reads. */
  readonly backlog: { readonly step: number; readonly oldestMs: number | null } | null;
  /** Its last member, until that leaves the group. */
  owner?: Member | undefined;
  departure?: "exit" | Expiry;
  /** Set while the group is empty, or has abandoned the topic. */
  goneSinceMs?: number | undefined;
  /** How often the group has got members again, and how many that may have had the partition have exited early. */
  restarts?: { readonly starts: number; readonly exits: number } | undefined;
  /** Losses are counted up to this offset. */
  lostUntil: number;
  isLossDismissed?: boolean;
  risk: { readonly sinceMs: number; readonly lag: number } | null;
}

export const lagAt = ({ committed, logStart, end }: Position) => end - Math.max(committed, logStart);
export const unreadShare = (at: Position) => lagAt(at) / Math.max(1, at.end - at.logStart);
export const nextOffset = ({ at, next }: Wait) => Math.max(at.committed, at.logStart, next?.offset ?? 0);
export const hasRecord = ({ next }: Wait) => next?.timestampMs !== undefined;
export const pausedSinceMs = ({ sinceMs, excusedMs }: Wait) => Math.max(sinceMs, excusedMs);
export const attemptsAt = ({ restarts }: Wait) => (restarts ? Math.max(restarts.starts, restarts.exits) : 0);
export const oldestUnreadMs = (wait: Wait) => wait.next?.timestampMs ?? wait.backlog?.oldestMs ?? null;
export const waitKey = (topicId: string, partition: number) => `${topicId}/${partition}`;

/** Continues the partition's last wait, or begins another if the offset has moved. */
export function waitAt(at: Position, last: Wait | undefined, nowMs: number): Wait {
  if (last?.at.committed !== at.committed) return newWait(at, last, nowMs);
  const { end, lastStable } = last.at;
  const hadOnlyMarkers = last.next !== undefined && last.next.offset >= end;
  const wasBlocked = lastStable < end && (last.next?.offset ?? at.committed + 1) >= lastStable;
  // The time in which the consumer had nothing to read does not count.
  if (hadOnlyMarkers || (wasBlocked && at.lastStable > lastStable)) last.sinceMs = nowMs;
  last.at = at;
  return last;
}

/** Whether a commit has left records unread that were there at the previous one. One offset may be a marker. */
export function continuesBacklog({ committed }: Position, last: Wait): boolean {
  return committed > last.at.committed && committed < last.initialEnd - 1;
}

function newWait(at: Position, last: Wait | undefined, nowMs: number): Wait {
  const step = at.committed - (last?.at.committed ?? 0);
  const hasBacklog = last !== undefined && continuesBacklog(at, last);
  return {
    at,
    state: "progressing",
    sinceMs: nowMs,
    excusedMs: nowMs,
    initialEnd: at.end,
    backlogSinceMs: hasBacklog ? last.backlogSinceMs : nowMs,
    backlog: hasBacklog ? { step, oldestMs: unreadShare(at) >= 0.5 ? oldestUnreadMs(last) : null } : null,
    lostUntil: Math.max(at.committed, last?.lostUntil ?? 0),
    risk: hasBacklog ? last.risk : null,
  };
}

/** An ordinary wait is not saved, because it changes with every commit. */
export function savedWait({ at, state, lostUntil, isLossDismissed = false, sinceMs, goneSinceMs }: Wait): SavedWait[] {
  const { topic, partition, committed } = at;
  const hasStopped =
    state === "stopped" || (state !== "progressing" && state !== "blocked" && goneSinceMs !== undefined);
  if (at.commitMs === null || (lostUntil <= committed && !isLossDismissed && !hasStopped)) return [];
  const stop = hasStopped ? { stoppedSinceMs: sinceMs } : {};
  return [{ topicId: topic.topicId, partition, committed, lostUntil, isLossDismissed, ...stop }];
}

export function restoreWait(wait: Wait, saved: SavedWait | undefined, isConsumerGone: boolean): void {
  wait.lostUntil = Math.max(wait.lostUntil, saved?.lostUntil ?? 0);
  if (saved?.committed !== wait.at.committed) return;
  wait.isLossDismissed = saved.isLossDismissed;
  if (saved.stoppedSinceMs === undefined || !isConsumerGone) return;
  wait.state = "stopped";
  wait.sinceMs = saved.stoppedSinceMs;
}
