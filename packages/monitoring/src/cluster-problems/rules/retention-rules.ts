/** Decides which unread records are lost, and which are at risk (PB14, PB15). */
import { SmallMap } from "@vitrine/core";
import { BRIEF_MS, LOSS_RETAINED_MS, SUSTAINED_MS } from "./finding.ts";
import type { GroupActivity } from "./group-activity.ts";
import type { GroupFacts, Position } from "./group-facts.ts";
import type { SavedLoss } from "./saved-state.ts";
import type { TopicReaders } from "./topic-readers.ts";
import { hasRecord, lagAt, oldestUnreadMs, unreadShare, type Wait } from "./wait.ts";

/** The share of a retention limit from which unread records are at risk. */
const RISK_SHARE = 0.8;
/** A consumer with a backlog has not read this many times its last commit's records since then. */
const OVERRUN_STEPS = 4;
/** A loss that continues is saved with this precision, and not every second. */
const SEEN_STEP_MS = 600_000;

export const hasUncountedLoss = ({ at, lostUntil, next }: Wait) =>
  at.topic.canLoseRecords && at.logStart > Math.max(lostUntil + 1, next?.offset ?? 0, at.cleared ?? 0);

/** One group's losses, by topic id. */
export class Losses extends SmallMap<string, SavedLoss> {
  saved(): SavedLoss[] {
    return [...this.values()].map((one) => ({ ...one, seenMs: Math.ceil(one.seenMs / SEEN_STEP_MS) * SEEN_STEP_MS }));
  }

  count(
    wait: Wait,
    { topic, logStart, committed, cleared = 0 }: Position,
    activity: GroupActivity,
    nowMs: number,
  ): void {
    if (!topic.canLoseRecords || logStart <= wait.at.committed) return;
    const { topicId, name } = topic;
    const loss = this.get(topicId) ?? { topicId, topic: name, count: 0, sinceMs: nowMs, seenMs: nowMs };
    loss.seenMs = nowMs;
    const count = logStart - Math.max(wait.lostUntil, wait.next?.offset ?? 0, cleared);
    // A single offset that was never read may have been a transaction marker.
    if (count <= (hasRecord(wait) ? 0 : 1)) return;
    const isGone = wait.goneSinceMs !== undefined;
    const isUnread = wait.at.isFetching === false || (isGone && !activity.isStandalone);
    const isIdle = activity.mayBeReading
      ? nowMs - wait.sinceMs >= (isUnread ? SUSTAINED_MS : activity.overduePauseMs)
      : nowMs - wait.sinceMs >= BRIEF_MS || committed === wait.at.committed;
    if (!isIdle && count <= OVERRUN_STEPS * (wait.backlog?.step ?? Infinity)) return;
    wait.lostUntil = logStart;
    if (!wait.isLossDismissed || !isGone) this.set(topicId, { ...loss, count: loss.count + count });
  }

  expire({ positions, isIncomplete, atMs }: GroupFacts, readers: TopicReaders): void {
    for (const [topicId, { topic, seenMs }] of isIncomplete ? [] : this) {
      const ofTopic = positions.filter((at) => at.topic.topicId === topicId);
      const hasMovedPast = readers.isDropped(topic) || ofTopic.every((at) => at.committed >= at.logStart);
      if (ofTopic.length === 0 || (hasMovedPast && atMs - seenMs > LOSS_RETAINED_MS)) this.delete(topicId);
    }
  }
}

/** The risk starts again at a commit that lowers the lag. */
export function updateRisk(wait: Wait, hasMoved: boolean, nowMs: number): void {
  const [{ topic, sizeBytes }, lag, oldestMs] = [wait.at, lagAt(wait.at), oldestUnreadMs(wait)];
  const isOld = nowMs - (oldestMs ?? nowMs) >= RISK_SHARE * topic.retentionMs;
  const isLarge = unreadShare(wait.at) * sizeBytes >= RISK_SHARE * topic.retentionBytes;
  if (!topic.canLoseRecords || oldestMs === null || lag <= 0 || !(isOld || isLarge)) wait.risk = null;
  else if (wait.risk === null || (hasMoved && lag < wait.risk.lag)) wait.risk = { sinceMs: nowMs, lag };
}

export function isAtRisk({ risk }: Wait, activity: GroupActivity, nowMs: number): boolean {
  return risk !== null && nowMs - risk.sinceMs >= (activity.mayBeReading ? activity.longPauseMs : BRIEF_MS);
}
