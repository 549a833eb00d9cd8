/** Follows one group's commits, to distinguish a stuck consumer from one that commits rarely (PB11 to PB15). */
import { SmallMap } from "@vitrine/core";
import { CRASH_LOOP_STARTS, EarlyExits, RESTART_DELAY_MAX_MS } from "./early-exits.ts";
import { BRIEF_MS, LOSS_RETAINED_MS, PROLONGED_MS, SUSTAINED_MS } from "./finding.ts";
import type { GroupFacts, Position } from "./group-facts.ts";
import type { SavedGroup, SavedWait } from "./saved-state.ts";
import { TopicReaders } from "./topic-readers.ts";
import {
  attemptsAt,
  hasUncountedLoss,
  isNearRetention,
  lagAt,
  newWait,
  savedWait,
  type Wait,
  waitKey,
} from "./wait.ts";

interface Loss {
  readonly topic: string;
  readonly sinceMs: number;
  count: number;
  seenMs: number;
}

/** All that a settled group has besides its saved state, if this process has never seen it in use. */
export interface PackedProgress {
  /** The same objects, because a read in flight sets their next records. */
  readonly waits: readonly Wait[];
  readonly createdMs: number;
  readonly updatedMs: number;
  readonly rebalanceSeenMs: number;
  readonly commitMs: number | undefined;
  readonly offsetsSum: number;
  readonly generation: number | null;
  readonly topics: readonly string[];
}

/** A group that was active for less time is a one-off consumer. */
const ESTABLISHED_MS = 5_000;
/** A consumer with a backlog has not read this many times its last commit's records since then. */
const OVERRUN_STEPS = 4;
/** The Java consumer commits only between two polls, and by default takes this many records with each. */
const FLOOD_RECORDS_MIN = 500;
const FLOOD_FACTOR = 3;
const COMMIT_GAPS_RETAINED = 5;
/** A loss that continues is saved with this precision, and not every second. */
const SEEN_PRECISION_MS = 600_000;

export class GroupProgress {
  /** By topic id and partition. */
  #waits = new SmallMap<string, SmallMap<number, Wait>>();
  /** By topic id. */
  readonly losses = new SmallMap<string, Loss>();
  readonly exits = new EarlyExits();
  readonly readers: TopicReaders;
  /** It changes with every commit that moves an offset. */
  #offsetsSum = 0;
  #last: { readonly members: number; readonly isRebalancing: boolean; readonly isReported: boolean } | null = null;
  #active: { readonly firstMs: number; lastMs: number } | null = null;
  #memberSeenMs = -Infinity;
  #rebalanceSeenMs = -Infinity;
  /** The latest commit of each member. Members commit independently, so the gaps are measured per member. */
  #commitsMs = new SmallMap<string | null, number>();
  #commitGapsMs: number[] = [];
  #commitIntervalMs = Infinity;
  #longestNormalWaitMs = 0;
  /** The highest rate at which it has committed in one partition. */
  #peakPerMs = 0;
  /** When each member last advanced an offset. */
  readonly #advancedMs = new SmallMap<string | null, number>();
  /** When each member last advanced an offset and still left older records unread. */
  readonly #catchingUpMs = new SmallMap<string | null, number>();
  #hasAdvanced = false;
  /** Its stop was dismissed, so it is expected to run only at times. */
  #isBatchJob = false;
  /** The waits from before a restart whose partitions have not been reported since, by `waitKey`. */
  readonly #restored = new SmallMap<string, SavedWait>();
  readonly #createdMs: number;
  #wasInUse = false;

  constructor(saved: SavedGroup = {}, nowMs: number) {
    const { ran, isBatchJob = false, losses = [], waits = [] } = saved;
    this.#createdMs = nowMs;
    // The time without a monitor does not count against the group.
    if (ran) this.#active = { firstMs: nowMs - ESTABLISHED_MS, lastMs: nowMs };
    if (ran === "members") this.#memberSeenMs = nowMs - SUSTAINED_MS;
    this.#isBatchJob = isBatchJob;
    this.readers = new TopicReaders(saved, nowMs);
    for (const { topicId, ...loss } of losses) this.losses.set(topicId, loss);
    for (const wait of waits) this.#restored.set(waitKey(wait.topicId, wait.partition), wait);
  }

  static unpack(packed: PackedProgress, saved: SavedGroup | undefined): GroupProgress {
    const progress = new GroupProgress({ ...saved, waits: [] }, packed.createdMs);
    for (const wait of packed.waits) progress.#addWait(wait);
    if (packed.commitMs !== undefined) progress.#commitsMs.set(null, packed.commitMs);
    progress.#last = { members: 0, isRebalancing: false, isReported: true };
    progress.#rebalanceSeenMs = packed.rebalanceSeenMs;
    progress.#offsetsSum = packed.offsetsSum;
    progress.readers.updatedMs = packed.updatedMs;
    progress.exits.generation = packed.generation;
    progress.exits.topics = packed.topics;
    return progress;
  }

  /** A smaller form of a settled group. Null if that would lose what it has learned. */
  pack(): PackedProgress | null {
    if (this.#wasInUse || this.losses.size > 0) return null;
    return {
      // The copy has no spare capacity.
      waits: this.waits().toArray().slice(),
      createdMs: this.#createdMs,
      updatedMs: this.readers.updatedMs,
      rebalanceSeenMs: this.#rebalanceSeenMs,
      commitMs: this.#commitsMs.get(null),
      offsetsSum: this.#offsetsSum,
      generation: this.exits.generation,
      topics: this.exits.topics,
    };
  }

  saved(): SavedGroup {
    const losses = Array.from(this.losses, ([topicId, loss]) => {
      return { topicId, ...loss, seenMs: Math.ceil(loss.seenMs / SEEN_PRECISION_MS) * SEEN_PRECISION_MS };
    });
    const waits = [...this.#restored.values(), ...this.waits().flatMap(savedWait)];
    return {
      ...this.readers.saved(),
      ...(this.#isEstablished() && { ran: this.#isStandalone() ? "standalone" : "members" }),
      ...(this.#isBatchJob && { isBatchJob: true }),
      ...(losses.length > 0 && { losses }),
      ...(waits.length > 0 && { waits }),
    };
  }

  *waits(): Generator<Wait> {
    for (const ofTopic of this.#waits.values()) yield* ofTopic.values();
  }

  update({ positions, ...group }: GroupFacts): void {
    const { atMs } = group;
    this.#hasAdvanced = false;
    this.#noteReaders(group, positions);
    const before = this.#waits;
    this.#waits = new SmallMap();
    for (const at of positions) {
      if (this.readers.isDropped(at.topic.name)) continue;
      const wait = this.#follow(before.get(at.topic.topicId)?.get(at.partition), at, atMs);
      if (this.#restored.size > 0) this.#restore(wait, at, group.members);
      if (wait) this.#addWait(wait);
    }
    if (!group.isIncomplete) this.#restored.clear();
    for (const [topicId, { seenMs }] of group.isIncomplete ? [] : this.losses) {
      const ofTopic = positions.filter(({ topic }) => topic.topicId === topicId);
      const hasMovedPast = ofTopic.every(
        ({ topic, committed, logStart }) => committed >= logStart || this.readers.isDropped(topic.name),
      );
      if (ofTopic.length === 0 || (hasMovedPast && atMs - seenMs > LOSS_RETAINED_MS)) this.losses.delete(topicId);
    }
    for (const [member, ms] of this.#advancedMs) if (atMs - ms > this.#allowedMs()) this.#advancedMs.delete(member);
    for (const [member, ms] of this.#catchingUpMs)
      if (atMs - ms > Math.max(this.#allowedMs(), PROLONGED_MS)) this.#catchingUpMs.delete(member);
    const offsetsSum = positions.reduce((sum, { committed }) => sum + committed, 0);
    this.exits.update(group.membership, offsetsSum !== this.#offsetsSum, atMs);
    this.#offsetsSum = offsetsSum;
    this.#noteActivity(group, this.#noteCommits(positions));
    const allowedMs = this.#allowedMs();
    const floodRecords = Math.max(FLOOD_RECORDS_MIN, FLOOD_FACTOR * this.#peakPerMs * allowedMs);
    for (const wait of this.waits()) {
      const { member, topic } = wait.at;
      if (this.exits.added > 0 && !this.exits.isSettled(member, atMs)) wait.exits += this.exits.added;
      const { topics } = this.exits;
      const isSubscribed = member !== null || topics.length === 0 || topics.includes(topic.name);
      if (!isSubscribed || this.#catchingUpMs.get(member) === atMs) wait.starts = wait.exits = 0;
      if (atMs - wait.sinceMs <= allowedMs) wait.isFlooded ||= lagAt(wait.at) >= floodRecords;
      if (this.isStalled(wait, atMs)) wait.stalledMs = atMs;
      const isAbandoned = this.readers.abandonment(topic.name) !== undefined;
      wait.wasAbandoned ||= isAbandoned;
      if ((this.#hasAdvanced && !wait.wasAbandoned) || this.#isBatchJob) wait.hasStopped = false;
      else if (group.members === 0 || isAbandoned) wait.hasStopped ||= this.isStopped(wait, atMs);
    }
  }

  /** Whether its stored stops have been matched with their partitions, and their next records have been read. */
  isChecked(): boolean {
    const isUnread = ({ at, next, hasStopped }: Wait) =>
      hasStopped &&
      next?.timestampMs === undefined &&
      Math.max(at.committed, at.logStart, next?.offset ?? 0) < at.lastStable;
    return this.#restored.size === 0 && !this.waits().some(isUnread);
  }

  /** Whether it has no consumers, and none of the short delays before or after a finding is running (PB37). */
  isSettled(nowMs: number): boolean {
    const last = this.#last;
    if (last?.members !== 0 || last.isRebalancing || !last.isReported || this.exits.series !== null) return false;
    const quietMs = this.#memberSeenMs === -Infinity ? this.#allowedMs() : SUSTAINED_MS;
    if (this.#active !== null && nowMs - this.#active.lastMs < quietMs) return false;
    const mayStop = this.#isEstablished() && !this.#isBatchJob;
    const isPending = (wait: Wait) =>
      (mayStop && !wait.hasStopped && (wait.next?.offset ?? -1) < wait.at.end) ||
      (wait.risk !== null && !this.isAtRisk(wait, nowMs)) ||
      hasUncountedLoss(wait) ||
      this.isCrashLoop(wait, nowMs);
    return this.isChecked() && !this.waits().some(isPending);
  }

  /** Whether consumers keep starting and leaving without passing the committed offset. */
  isCrashLoop(wait: Wait, nowMs: number): boolean {
    return attemptsAt(wait) >= CRASH_LOOP_STARTS && nowMs - this.#memberSeenMs < RESTART_DELAY_MAX_MS;
  }

  /** Whether consumers keep exiting early, and the group has advanced no offset meanwhile. */
  isFailingToStart(): boolean {
    return !this.#isBatchJob && (this.exits.series?.count ?? 0) >= CRASH_LOOP_STARTS;
  }

  /** Whether the partition's member has failed to commit for longer than this group normally takes. */
  isStalled({ at, sinceMs, stalledMs = -Infinity, isFlooded }: Wait, nowMs: number): boolean {
    if (at.member === null && this.#last?.isRebalancing !== true) return false;
    if (this.readers.abandonment(at.topic.name)) return false;
    // Clients work through what they have fetched of one partition before they turn to the next.
    const startMs = Math.max(sinceMs, this.#catchingUpMs.get(at.member) ?? sinceMs);
    // The rebalance that replaces a stalled consumer is no progress.
    if (stalledMs > startMs) return true;
    if (isFlooded && nowMs - sinceMs < PROLONGED_MS) return false;
    const allowedMs = this.#allowedMs();
    const isBusy = this.#advancedMs.has(at.member) || nowMs - this.#rebalanceSeenMs < allowedMs;
    return nowMs - startMs >= (isBusy ? Math.max(allowedMs, PROLONGED_MS) : allowedMs);
  }

  /** Whether the consumers of an established group have gone, or those of this topic. */
  isStopped({ at, sinceMs, hasStopped, stalledMs = -Infinity }: Wait, nowMs: number): boolean {
    if (this.#isBatchJob) return false;
    const abandonedMs = this.readers.abandonment(at.topic.name)?.sinceMs;
    if (abandonedMs !== undefined && !hasStopped)
      return stalledMs > sinceMs || nowMs - Math.max(sinceMs, abandonedMs) >= SUSTAINED_MS;
    // A consumer that returns may crash again, so only a commit ends the stop.
    if (hasStopped || this.#last?.members !== 0) return hasStopped === true;
    if (this.#active === null || !this.#isEstablished()) return false;
    if (stalledMs > sinceMs) return true;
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

  #addWait(wait: Wait): void {
    const { topicId } = wait.at.topic;
    this.#waits.set(topicId, (this.#waits.get(topicId) ?? new SmallMap<number, Wait>()).set(wait.at.partition, wait));
  }

  /** A subscriber that returns gets a fresh start, like the members of a group that was empty. */
  #noteReaders(group: Omit<GroupFacts, "positions">, positions: readonly Position[]): void {
    const isOverdue = ({ at }: Wait) =>
      group.atMs - (this.readers.abandonment(at.topic.name)?.sinceMs ?? Infinity) >= SUSTAINED_MS;
    const overdue = this.waits().filter(isOverdue).toArray();
    this.readers.update(group, positions);
    for (const wait of overdue) if (!isOverdue(wait)) wait.sinceMs = group.atMs;
  }

  #hasNoReader(topic: string, members: number | undefined): boolean {
    return members === 0 || this.readers.abandonment(topic) !== undefined;
  }

  #isEstablished(): boolean {
    return this.#active !== null && this.#active.lastMs - this.#active.firstMs >= ESTABLISHED_MS;
  }

  #restore(wait: Wait | null, { topic, partition, committed }: Position, members: number): void {
    const saved = this.#restored.get(waitKey(topic.topicId, partition));
    this.#restored.delete(waitKey(topic.topicId, partition));
    if (saved === undefined || wait === null) return;
    wait.lostUntil = Math.max(wait.lostUntil, saved.lostUntil);
    if (saved.committed !== committed) return;
    wait.isLossDismissed = saved.isLossDismissed;
    if (saved.stoppedSinceMs === undefined || !this.#hasNoReader(topic.name, members)) return;
    wait.hasStopped = true;
    wait.sinceMs = saved.stoppedSinceMs;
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
    const latest = new SmallMap<string | null, number>();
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
    this.#wasInUse ||= hasCommitted || members > 0 || this.#hasAdvanced || this.exits.added > 0;
    if (hasCommitted || members > 0) (this.#active ??= { firstMs: atMs, lastMs: atMs }).lastMs = atMs;
    const hasReturned = members > 0 && last.members === 0;
    if (hasReturned) for (const wait of this.waits()) wait.starts++;
    // A consumer in a crash loop returns sooner, and gets no fresh start.
    if (hasReturned && atMs - this.#memberSeenMs >= SUSTAINED_MS) for (const wait of this.waits()) wait.sinceMs = atMs;
    if (group.isRebalancing || members !== last.members || !group.hasCoordinator) this.#rebalanceSeenMs = atMs;
    if (members > 0 || this.exits.added > 0) this.#memberSeenMs = atMs;
    this.#last = {
      members,
      isRebalancing: group.isRebalancing,
      isReported: group.hasCoordinator && !group.isIncomplete,
    };
  }

  #follow(before: Wait | undefined, at: Position, nowMs: number): Wait | null {
    // Checked first, because the consumer may already have reset its offset past the deleted records.
    if (before) this.#countLoss(before, at, nowMs);
    const hasMoved = before?.at.committed !== at.committed;
    if (before && hasMoved) this.#learn(before, at, nowMs);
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

  #learn({ at, sinceMs, next, isFlooded }: Wait, { committed }: Position, nowMs: number): void {
    this.#advancedMs.set(at.member, nowMs);
    const waitedMs = nowMs - sinceMs;
    this.#peakPerMs = Math.max(this.#peakPerMs, (committed - at.committed) / Math.max(1_000, waitedMs));
    if (next?.timestampMs === undefined || !this.#mayBeReading() || sinceMs <= this.#rebalanceSeenMs) return;
    // A stall must not delay the detection of the next one, unless the group has never committed more often.
    const allowedMs = isFlooded ? Math.max(this.#allowedMs(), PROLONGED_MS) : this.#allowedMs();
    if (waitedMs < allowedMs || waitedMs <= 1.5 * this.#commitIntervalMs)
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
    if (wait.isLossDismissed && this.#hasNoReader(topic.name, this.#last?.members)) return;
    if (known) known.count += count;
    else this.losses.set(topic.topicId, { topic: topic.name, count, sinceMs: nowMs, seenMs: nowMs });
  }
}
