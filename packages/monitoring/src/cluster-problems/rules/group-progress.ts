/** Follows one group's commits, to distinguish a stuck consumer from one that commits rarely (PB11 to PB15). */
import { BRIEF_MS, LOSS_RETAINED_MS, PROLONGED_MS, SUSTAINED_MS } from "./finding.ts";

export interface TopicRetention {
  readonly name: string;
  readonly topicId: string;
  /** Whether retention or a request may delete unread records. */
  readonly canLoseRecords: boolean;
  /** Infinity if unlimited or unknown. */
  readonly retentionMs: number;
  readonly retentionBytes: number;
}

/** A partition in which the group has committed an offset. */
export interface Position {
  readonly topic: TopicRetention;
  readonly partition: number;
  readonly committed: number;
  readonly commitMs: number;
  readonly logStart: number;
  readonly lastStable: number;
  readonly end: number;
  readonly sizeBytes: number;
  readonly member: string | null;
}

export interface GroupFacts {
  readonly id: string;
  /** When its offsets were read. An attached cluster's groups are polled in turn. */
  readonly atMs: number;
  readonly members: number;
  readonly isRebalancing: boolean;
  readonly hasCoordinator: boolean;
  readonly positions: readonly Position[];
  /** The topics to which members subscribe and that do not exist. */
  readonly missingTopics: readonly string[];
}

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
  /** The group has stopped during this wait, and has not advanced any offset since. */
  hasStopped?: boolean;
  risk: { readonly sinceMs: number; readonly lag: number } | null;
}

interface Loss {
  readonly topic: string;
  readonly sinceMs: number;
  count: number;
  seenMs: number;
}

/** A group that was active for less time is a one-off consumer. */
const ESTABLISHED_MS = 5_000;
/** The share of a retention limit from which unread records are at risk. */
const RISK_SHARE = 0.8;
/** A consumer with a backlog has not read this many times its last commit's records since then. */
const OVERRUN_STEPS = 4;
const COMMIT_GAPS_RETAINED = 5;
/** The first start is normal, and the second may be a deployment. */
const CRASH_LOOP_STARTS = 3;
/** Kubernetes waits up to five minutes before it restarts a container. */
const RESTART_DELAY_MAX_MS = 330_000;

export const lagAt = ({ committed, logStart, end }: Position) => end - Math.max(committed, logStart);
export const unreadShare = (at: Position) => lagAt(at) / Math.max(1, at.end - at.logStart);
export const oldestUnreadMs = (wait: Wait) => wait.next?.timestampMs ?? wait.earlierTimestampMs ?? null;

export class GroupProgress {
  /** By topic id and partition. */
  #waits = new Map<string, Map<number, Wait>>();
  /** By topic id. */
  readonly losses = new Map<string, Loss>();
  #last: Omit<GroupFacts, "positions"> | null = null;
  #active: { readonly firstMs: number; lastMs: number } | null = null;
  #memberSeenMs = -Infinity;
  #rebalanceSeenMs = -Infinity;
  /** The latest commit of each member. Members commit independently, so the gaps are measured per member. */
  #commitsMs = new Map<string | null, number>();
  #commitGapsMs: number[] = [];
  #commitIntervalMs = Infinity;
  #longestNormalWaitMs = 0;
  /** When each member last advanced an offset. */
  readonly #advancedMs = new Map<string | null, number>();
  /** When each member last advanced an offset and still left older records unread. */
  readonly #catchingUpMs = new Map<string | null, number>();
  #hasAdvanced = false;
  /** Its stop was dismissed, so it is expected to run only at times. */
  #isBatchJob = false;

  *waits(): Generator<Wait> {
    for (const ofTopic of this.#waits.values()) yield* ofTopic.values();
  }

  update({ positions, ...group }: GroupFacts): void {
    const { atMs } = group;
    const waits = new Map<string, Map<number, Wait>>();
    this.#hasAdvanced = false;
    for (const at of positions) {
      const { topicId } = at.topic;
      const wait = this.#follow(this.#waits.get(topicId)?.get(at.partition), at, atMs);
      if (wait) waits.set(topicId, (waits.get(topicId) ?? new Map<number, Wait>()).set(at.partition, wait));
    }
    this.#waits = waits;
    for (const [topicId, { seenMs }] of this.losses)
      if (atMs - seenMs > LOSS_RETAINED_MS || !positions.some(({ topic }) => topic.topicId === topicId))
        this.losses.delete(topicId);
    for (const [member, ms] of this.#advancedMs) if (atMs - ms > this.#allowedMs()) this.#advancedMs.delete(member);
    for (const [member, ms] of this.#catchingUpMs)
      if (atMs - ms > Math.max(this.#allowedMs(), PROLONGED_MS)) this.#catchingUpMs.delete(member);
    this.#noteActivity(group, this.#noteCommits(positions));
    for (const wait of this.waits()) {
      if (this.#catchingUpMs.get(wait.at.member) === atMs) wait.starts = 0;
      if (this.#hasAdvanced || this.#isBatchJob) wait.hasStopped = false;
      else if (group.members === 0) wait.hasStopped ||= this.isStopped(wait, atMs);
    }
  }

  /** Whether consumers keep starting and leaving without passing the committed offset. */
  isCrashLoop({ starts }: Wait, nowMs: number): boolean {
    return starts >= CRASH_LOOP_STARTS && nowMs - this.#memberSeenMs < RESTART_DELAY_MAX_MS;
  }

  /** Whether the partition's member has failed to commit for longer than this group normally takes. */
  isStalled({ at, sinceMs }: Wait, nowMs: number): boolean {
    if (at.member === null && this.#last?.isRebalancing !== true) return false;
    const allowedMs = this.#allowedMs();
    const isBusy = this.#advancedMs.has(at.member) || nowMs - this.#rebalanceSeenMs < allowedMs;
    // Clients work through what they have fetched of one partition before they turn to the next.
    const waitedMs = nowMs - Math.max(sinceMs, this.#catchingUpMs.get(at.member) ?? sinceMs);
    return waitedMs >= (isBusy ? Math.max(allowedMs, PROLONGED_MS) : allowedMs);
  }

  /** Whether the consumers of an established group have gone. */
  isStopped({ sinceMs, hasStopped }: Wait, nowMs: number): boolean {
    if (this.#isBatchJob) return false;
    // A consumer that returns may crash again, so only a commit ends the stop.
    if (hasStopped || this.#last?.members !== 0) return hasStopped === true;
    if (this.#active === null || this.#active.lastMs - this.#active.firstMs < ESTABLISHED_MS) return false;
    const allowedMs = this.#isStandalone() ? this.#allowedMs() : SUSTAINED_MS;
    return nowMs - Math.max(sinceMs, this.#active.lastMs) >= allowedMs;
  }

  isAtRisk({ risk }: Wait, nowMs: number): boolean {
    return risk !== null && nowMs - risk.sinceMs >= (this.#mayBeReading() ? this.#allowedMs() : BRIEF_MS);
  }

  /** Retention keeps overtaking an abandoned group, so this holds until the group has members or commits. */
  dismissLoss(topicId: string): void {
    this.losses.delete(topicId);
    for (const wait of this.#waits.get(topicId)?.values() ?? []) wait.isLossDismissed = true;
  }

  markFinished(): void {
    this.#isBatchJob = true;
  }

  #allowedMs(): number {
    const byInterval = Math.min(2 * this.#commitIntervalMs, PROLONGED_MS);
    return Math.max(SUSTAINED_MS, byInterval, 1.5 * this.#longestNormalWaitMs);
  }

  /** It commits without joining the group. */
  #isStandalone(): boolean {
    return this.#memberSeenMs === -Infinity && this.#active !== null && this.#active.lastMs > this.#active.firstMs;
  }

  #mayBeReading(): boolean {
    return (this.#last?.members ?? 0) > 0 || this.#isStandalone();
  }

  /** Returns whether there was a new commit. */
  #noteCommits(positions: readonly Position[]): boolean {
    const latest = new Map<string | null, number>();
    for (const { member, commitMs } of positions) latest.set(member, Math.max(commitMs, latest.get(member) ?? 0));
    const gapsMs = Array.from(latest, ([member, ms]) => ms - (this.#commitsMs.get(member) ?? ms)).filter(
      (ms) => ms > 0,
    );
    this.#commitsMs = latest;
    if (gapsMs.length === 0) return false;
    this.#commitGapsMs = [...this.#commitGapsMs, ...gapsMs].slice(-COMMIT_GAPS_RETAINED);
    // A single short gap may be the extra commit of a start or a rebalance.
    const intervalMs = this.#commitGapsMs.toSorted((a, b) => a - b)[1] ?? Infinity;
    // Long waits only looked normal while the group seemed to commit rarely.
    if (this.#commitIntervalMs > Math.max(SUSTAINED_MS, 2 * intervalMs))
      this.#longestNormalWaitMs = Math.min(this.#longestNormalWaitMs, intervalMs);
    this.#commitIntervalMs = intervalMs;
    return true;
  }

  #noteActivity(group: Omit<GroupFacts, "positions">, hasCommitted: boolean): void {
    const { atMs, members } = group;
    const last = this.#last ?? group;
    if (hasCommitted || members > 0) (this.#active ??= { firstMs: atMs, lastMs: atMs }).lastMs = atMs;
    const hasReturned = members > 0 && last.members === 0;
    if (hasReturned) for (const wait of this.waits()) wait.starts++;
    // A consumer in a crash loop returns sooner, and gets no fresh start.
    if (hasReturned && atMs - this.#memberSeenMs >= SUSTAINED_MS) for (const wait of this.waits()) wait.sinceMs = atMs;
    if (group.isRebalancing || members !== last.members || !group.hasCoordinator) this.#rebalanceSeenMs = atMs;
    if (members > 0) this.#memberSeenMs = atMs;
    this.#last = group;
  }

  #follow(before: Wait | undefined, at: Position, nowMs: number): Wait | null {
    // Checked first, because the consumer may already have reset its offset past the deleted records.
    if (before) this.#countLoss(before, at, nowMs);
    const hasMoved = before?.at.committed !== at.committed;
    if (before && hasMoved) this.#learn(before, nowMs);
    this.#hasAdvanced ||= before !== undefined && hasMoved;
    if (at.committed >= at.end) return null;
    const wait = before && !hasMoved ? before : newWait(before, at, nowMs);
    if (hasMoved && wait.backlogStep < Infinity) this.#catchingUpMs.set(at.member, nowMs);
    // While only markers follow the committed offset, no record is waiting.
    if (wait.next && wait.next.offset >= wait.at.end) wait.sinceMs = nowMs;
    // The consumer needs time to commit what the end of a transaction has released.
    if (
      (wait.next?.offset ?? at.committed + 1) >= wait.at.lastStable &&
      wait.at.lastStable < Math.min(wait.at.end, at.lastStable)
    )
      wait.sinceMs = nowMs;
    wait.at = at;
    const lag = lagAt(at);
    if (!isNearRetention(wait, nowMs)) wait.risk = null;
    else if (wait.risk === null || (hasMoved && lag < wait.risk.lag)) wait.risk = { sinceMs: nowMs, lag };
    return wait;
  }

  #learn({ at, sinceMs, next }: Wait, nowMs: number): void {
    this.#advancedMs.set(at.member, nowMs);
    if (next?.timestampMs === undefined || !this.#mayBeReading() || sinceMs <= this.#rebalanceSeenMs) return;
    const waitedMs = nowMs - sinceMs;
    // A stall must not delay the detection of the next one, unless the group has never committed more often.
    if (waitedMs < this.#allowedMs() || waitedMs <= 1.5 * this.#commitIntervalMs)
      this.#longestNormalWaitMs = Math.max(this.#longestNormalWaitMs, waitedMs);
  }

  #countLoss(wait: Wait, { topic, logStart, committed }: Position, nowMs: number): void {
    if (!topic.canLoseRecords || logStart <= wait.at.committed) return;
    const known = this.losses.get(topic.topicId);
    if (known) known.seenMs = nowMs;
    const count = logStart - Math.max(wait.lostUntil, wait.next?.offset ?? 0);
    const hasRecord = wait.next?.timestampMs !== undefined;
    // A single offset that was never read may have been a transaction marker.
    if (count <= (hasRecord ? 0 : 1)) return;
    const isIdle = this.#mayBeReading()
      ? nowMs - wait.sinceMs >= this.#allowedMs()
      : nowMs - wait.sinceMs >= BRIEF_MS || committed === wait.at.committed;
    if (!isIdle && count <= OVERRUN_STEPS * wait.backlogStep) return;
    wait.lostUntil = logStart;
    if (wait.isLossDismissed && this.#last?.members === 0) return;
    if (known) known.count += count;
    else this.losses.set(topic.topicId, { topic: topic.name, count, sinceMs: nowMs, seenMs: nowMs });
  }
}

function newWait(before: Wait | undefined, at: Position, nowMs: number): Wait {
  // One offset may be the marker that ends a transaction.
  const hasBacklog = before !== undefined && at.committed > before.at.committed && at.committed < before.initialEnd - 1;
  return {
    at,
    sinceMs: nowMs,
    initialEnd: at.end,
    starts: 0,
    backlogStep: hasBacklog ? at.committed - before.at.committed : Infinity,
    earlierTimestampMs: hasBacklog && unreadShare(at) >= 0.5 ? oldestUnreadMs(before) : undefined,
    lostUntil: Math.max(at.committed, before?.lostUntil ?? 0),
    risk: hasBacklog ? before.risk : null,
  };
}

function isNearRetention(wait: Wait, nowMs: number): boolean {
  const { topic, sizeBytes } = wait.at;
  const oldestMs = oldestUnreadMs(wait);
  if (!topic.canLoseRecords || oldestMs === null || lagAt(wait.at) <= 0) return false;
  return (
    nowMs - oldestMs >= RISK_SHARE * topic.retentionMs ||
    unreadShare(wait.at) * sizeBytes >= RISK_SHARE * topic.retentionBytes
  );
}
