/** A partition whose committed offset is below its end offset. */
import type { Member } from "./early-exits.ts";
import type { Expiry, Position } from "./group-facts.ts";
import type { SavedWait } from "./saved-state.ts";

/** What a read from the committed offset found. */
export interface NextRecord {
  /** After any markers, aborted records and compacted offsets. */
  readonly offset: number;
  /** Undefined: there is no record before `offset`, and none was found at it. Null: it has no timestamp. */
  readonly timestampMs: number | null | undefined;
}

/** The time for which a committed offset stays below the end offset. */
export interface Wait {
  at: Position;
  sinceMs: number;
  /** When its member last made progress that explains the wait (PB11). */
  excusedMs: number;
  /** Since when every commit has left older records unread. */
  readonly backlogSinceMs: number;
  /** Its last member, until that leaves the group. */
  owner?: Member | undefined;
  /** Why a member has left during this wait. */
  departure?: "exit" | Expiry;
  readonly initialEnd: number;
  /** How far the last commit advanced, if it left older records unread. Otherwise Infinity. */
  readonly backlogStep: number;
  /** Set by the caller of `GroupRules.unread`. */
  next?: NextRecord;
  /** A backlog's last known timestamp, because its offset may move faster than it is read. */
  readonly earlierTimestampMs: number | null | undefined;
  /** Losses are counted up to this offset. */
  lostUntil: number;
  isLossDismissed?: boolean;
  /** How often the group has got members again during this wait. */
  starts: number;
  /** How many members that may have had the partition have exited early during this wait. */
  exits: number;
  /** The group has stopped during this wait, and has not advanced any offset since. */
  hasStopped?: boolean;
  /** Its topic had no subscriber during this wait, so commits in other topics do not end the stop. */
  wasAbandoned?: boolean;
  /** When it was last found stalled. */
  stalledMs?: number;
  risk: { readonly sinceMs: number; readonly lag: number } | null;
}

/** The share of a retention limit from which unread records are at risk. */
const RISK_SHARE = 0.8;

export const lagAt = ({ committed, logStart, end }: Position) => end - Math.max(committed, logStart);
export const unreadShare = (at: Position) => lagAt(at) / Math.max(1, at.end - at.logStart);
export const pausedSinceMs = ({ sinceMs, excusedMs }: Wait) => Math.max(sinceMs, excusedMs);
export const attemptsAt = ({ starts, exits }: Wait) => Math.max(starts, exits);
export const oldestUnreadMs = (wait: Wait) => wait.next?.timestampMs ?? wait.earlierTimestampMs ?? null;
export const hasUncountedLoss = ({ at, lostUntil, next }: Wait) =>
  at.topic.canLoseRecords && at.logStart > Math.max(lostUntil + 1, next?.offset ?? 0);

export const waitKey = (topicId: string, partition: number) => `${topicId}/${partition}`;

/** An ordinary wait is not saved, because it changes with every commit. */
export function savedWait({ at, lostUntil, isLossDismissed = false, hasStopped, sinceMs }: Wait): SavedWait[] {
  const { topic, partition, committed } = at;
  if (at.commitMs === null || (lostUntil <= committed && !isLossDismissed && !hasStopped)) return [];
  const stop = hasStopped ? { stoppedSinceMs: sinceMs } : {};
  return [{ topicId: topic.topicId, partition, committed, lostUntil, isLossDismissed, ...stop }];
}

export function newWait(before: Wait | undefined, at: Position, nowMs: number): Wait {
  // One offset may be the marker that ends a transaction.
  const hasBacklog = before !== undefined && at.committed > before.at.committed && at.committed < before.initialEnd - 1;
  return {
    at,
    sinceMs: nowMs,
    excusedMs: nowMs,
    backlogSinceMs: hasBacklog ? before.backlogSinceMs : nowMs,
    initialEnd: at.end,
    starts: 0,
    exits: 0,
    backlogStep: hasBacklog ? at.committed - before.at.committed : Infinity,
    earlierTimestampMs: hasBacklog && unreadShare(at) >= 0.5 ? oldestUnreadMs(before) : undefined,
    lostUntil: Math.max(at.committed, before?.lostUntil ?? 0),
    risk: hasBacklog ? before.risk : null,
  };
}

export function isNearRetention(wait: Wait, nowMs: number): boolean {
  const { topic, sizeBytes } = wait.at;
  const oldestMs = oldestUnreadMs(wait);
  if (!topic.canLoseRecords || oldestMs === null || lagAt(wait.at) <= 0) return false;
  return (
    nowMs - oldestMs >= RISK_SHARE * topic.retentionMs ||
    unreadShare(wait.at) * sizeBytes >= RISK_SHARE * topic.retentionBytes
  );
}
