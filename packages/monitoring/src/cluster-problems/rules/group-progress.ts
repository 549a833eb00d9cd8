/** Follows one group's commits, fetches and members, to distinguish a stuck consumer from a busy one (PB11 to PB15). */
import { SmallMap } from "@vitrine/core";
import { CRASH_LOOP_STARTS, EarlyExits, processingTimeoutOf, RESTART_DELAY_MAX_MS } from "./early-exits.ts";
import { BRIEF_MS, LOSS_RETAINED_MS, SUSTAINED_MS } from "./finding.ts";
import { FirstVisit } from "./first-visit.ts";
import type { GroupFacts, Position } from "./group-facts.ts";
import type { SavedGroup, SavedWait } from "./saved-state.ts";
import { TopicReaders } from "./topic-readers.ts";
import { PAUSE_FACTOR, PLAUSIBLE_MS, STALLED_MS, UsualPauses } from "./usual-pauses.ts";
import {
  attemptsAt,
  hasUncountedLoss,
  isNearRetention,
  lagAt,
  newWait,
  pausedSinceMs,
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
  readonly commitMs: number | undefined;
  readonly offsetsSum: number;
  readonly generation: number | null;
  readonly topics: readonly string[];
}

/** A group that was active for less time is a one-off consumer. */
const ESTABLISHED_MS = 5_000;
/** A consumer with a backlog has not read this many times its last commit's records since then. */
const OVERRUN_STEPS = 4;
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
  #commitMs: number | undefined;
  readonly #pauses = new UsualPauses();
  readonly #absences = new UsualPauses();
  /** Its latest return. The absence before it is learned once an offset advances. */
  #run: { readonly startMs: number; absenceMs: number } | undefined;
  /** The time per record in its last pause, and what its unread records would take at that pace. */
  #recordMs = 1_000;
  #batchMs = 0;
  #allowedMs = STALLED_MS;
  #hasAdvanced = false;
  /** Its stop was dismissed, so it is expected to run only at times. */
  #isBatchJob = false;
  /** The waits from before a restart whose partitions have not been reported since, by `waitKey`. */
  readonly #restored = new SmallMap<string, SavedWait>();
  readonly #createdMs: number;
  #wasInUse = false;
  #visit: FirstVisit | null;
  #visitEndMs: number | undefined;

  constructor(saved: SavedGroup = {}, nowMs: number, isNew = false) {
    const { ran, isBatchJob = false, losses = [], waits = [] } = saved;
    this.#createdMs = nowMs;
    this.#visit = isNew && !ran ? new FirstVisit() : null;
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
    progress.#commitMs = packed.commitMs;
    progress.#last = { members: 0, isRebalancing: false, isReported: true };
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
      commitMs: this.#commitMs,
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

  /** When it was first and last seen with members or new commits. */
  get active(): { readonly firstMs: number; readonly lastMs: number } | null {
    return this.#active;
  }

  *waits(): Generator<Wait> {
    for (const ofTopic of this.#waits.values()) yield* ofTopic.values();
  }

  update({ positions, ...group }: GroupFacts): void {
    const { atMs } = group;
    this.#noteReaders(group, positions);
    const members = new Map(group.membership.members.map((member) => [member.id, member]));
    const committedTopics = new Set(positions.flatMap((at) => (at.commitMs === null ? [] : at.topic.name)));
    const left = this.waits()
      .filter(({ owner }) => owner !== undefined && !members.has(owner.id))
      .toArray();
    for (const wait of left) noteDeparture(wait, group);
    const hasLeftRecords = left.some(({ at }) => !committedTopics.has(at.topic.name));
    const [before, orphans] = [this.#waits, this.#orphans(group, positions)];
    const ended: Wait[] = [];
    let records = 0;
    /** For each member that has advanced, since when those records had waited. -Infinity in a lasting backlog. */
    const servedMs = new Map<string | null, number>();
    this.#waits = new SmallMap();
    this.#hasAdvanced = false;
    for (const at of [...positions, ...orphans]) {
      if (this.readers.isDropped(at.topic.name)) continue;
      const last = before.get(at.topic.topicId)?.get(at.partition);
      const wait = this.#follow(last, at, atMs);
      if (last && last.at.committed !== at.committed) {
        const sinceMs = wait && atMs - wait.backlogSinceMs >= SUSTAINED_MS ? -Infinity : last.backlogSinceMs;
        servedMs.set(at.member, Math.min(sinceMs, servedMs.get(at.member) ?? Infinity));
        this.#hasAdvanced = true;
        if (last.departure === undefined) ended.push(last);
        records += at.committed - last.at.committed;
      }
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
    if (ended.length > 0 && this.#mayBeReading()) this.#learn(ended, records, atMs);
    const batch = this.waits().reduce((sum, { initialEnd, at }) => sum + initialEnd - at.committed, 0);
    this.#batchMs = Math.min(PLAUSIBLE_MS, PAUSE_FACTOR * this.#recordMs * batch);
    const offsetsSum = positions.reduce((sum, at) => sum + (at.commitMs === null ? 0 : at.committed), 0);
    this.exits.update(group.membership, offsetsSum !== this.#offsetsSum, atMs, {
      hasLeftRecords,
      expiryOf: group.expiryOf,
    });
    this.#offsetsSum = offsetsSum;
    const commitMs = positions.reduce((latest, at) => Math.max(latest, at.commitMs ?? 0), 0);
    this.#noteActivity(group, commitMs > (this.#commitMs ?? commitMs));
    this.#forgetVisitor(group);
    this.#commitMs = positions.length === 0 || group.isIncomplete ? undefined : commitMs;
    for (const wait of this.waits()) {
      const { member, topic, isFetching } = wait.at;
      if (member !== null) wait.owner = members.get(member);
      // Clients work through what they have fetched of one partition before they turn to the next.
      if ((servedMs.get(member) ?? Infinity) <= wait.sinceMs) wait.excusedMs = atMs;
      // A consumer that fetches and has never committed may store its offsets elsewhere.
      if (isFetching && !committedTopics.has(topic.name)) [wait.excusedMs, wait.hasStopped] = [atMs, false];
      if (this.exits.added > 0 && !this.exits.isSettled(member, atMs)) wait.exits += this.exits.added;
      const { topics } = this.exits;
      const isSubscribed = member !== null || topics.length === 0 || topics.includes(topic.name);
      if (!isSubscribed || wait.at.commitMs === null || servedMs.get(member) === -Infinity)
        wait.starts = wait.exits = 0;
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
    if (this.#visit && this.#isEstablished()) return false;
    const quietMs = this.#memberSeenMs === -Infinity ? this.#allowedMs : SUSTAINED_MS;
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

  /** Whether the partition's member has stopped fetching, or takes clearly longer than it did for its last commit. */
  isBusy(wait: Wait, nowMs: number): boolean {
    const expectedMs = wait.at.isFetching === false ? SUSTAINED_MS : this.#expectedMs();
    return wait.at.member !== null && nowMs - pausedSinceMs(wait) >= expectedMs;
  }

  /** Whether the partition's member has made no progress for over a minute, and for longer than is usual. */
  isStalled(wait: Wait, nowMs: number): boolean {
    if (wait.at.member === null && this.#last?.isRebalancing !== true) return false;
    // KafkaJS commits after a whole batch, and stays a member only while it gets from one record to the next.
    const isInBatch = wait.owner?.client === "kafkajs" && wait.at.isFetching === false && !wait.departure;
    if (isInBatch && nowMs - pausedSinceMs(wait) < this.#batchMs) return false;
    return !this.readers.abandonment(wait.at.topic.name) && nowMs - pausedSinceMs(wait) >= this.#allowedMs;
  }

  /** Whether a member has left at this offset because it exceeded its own timeout. */
  hasTimedOut({ at, departure }: Wait): boolean {
    return departure === "processing-timeout" && at.commitMs !== null && !(this.#isBatchJob && at.member === null);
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
    const isPeriodic = this.#run && this.#active.lastMs - this.#run.startMs < this.#absences.usualMs;
    if (isPeriodic && nowMs - this.#active.lastMs < PAUSE_FACTOR * this.#absences.usualMs) return false;
    const allowedMs = this.#isStandalone() ? this.#allowedMs : SUSTAINED_MS;
    return nowMs - Math.max(sinceMs, this.#active.lastMs) >= allowedMs;
  }

  isAtRisk({ risk }: Wait, nowMs: number): boolean {
    return risk !== null && nowMs - risk.sinceMs >= (this.#mayBeReading() ? this.#expectedMs() : BRIEF_MS);
  }

  /** Retention keeps overtaking an abandoned group, so this holds until the group has members or commits. */
  dismissLoss(topicId: string): void {
    this.losses.delete(topicId);
    for (const wait of this.#waits.get(topicId)?.values() ?? []) wait.isLossDismissed = true;
  }

  markFinished(): void {
    this.#isBatchJob = true;
  }

  #forgetVisitor(group: Omit<GroupFacts, "positions">): void {
    const outcome = this.#active && this.#visit?.update(group, this.#active);
    if (!outcome || outcome === "undecided") return;
    this.#visit = null;
    if (outcome === "stayed") return;
    this.#visitEndMs = this.#active?.lastMs;
    for (const wait of this.waits()) wait.hasStopped = false;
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
    if (this.#active?.lastMs === this.#visitEndMs) return false;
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

  /** The partitions whose member timed out before the group's first commit. They are no longer reported. */
  #orphans(group: Omit<GroupFacts, "positions">, positions: readonly Position[]): Position[] {
    const orphaned = this.waits().filter(
      ({ at, departure }) => at.commitMs === null && (departure ?? "exit") !== "exit",
    );
    return [...Map.groupBy(orphaned, ({ at }) => at.topic.name)].flatMap(([name, waits]) => {
      if (positions.some(({ topic }) => topic.name === name) || !this.exits.topics.includes(name)) return [];
      const logs = new Map(group.unstarted(name).map((log) => [log.partition, { ...log, lastStable: log.end }]));
      const remaining = waits.filter(({ at }) => logs.has(at.partition));
      return remaining.map(({ at }) => ({ ...at, ...logs.get(at.partition), member: null, isFetching: false }));
    });
  }

  #expectedMs(): number {
    return Math.max(SUSTAINED_MS, Math.min(PAUSE_FACTOR * this.#pauses.lastMs, this.#allowedMs));
  }

  /** It commits without joining the group. */
  #isStandalone(): boolean {
    return this.#memberSeenMs === -Infinity && this.#active !== null && this.#active.lastMs > this.#active.firstMs;
  }

  #mayBeReading(): boolean {
    return (this.#last?.members ?? 0) > 0 || this.#isStandalone();
  }

  #noteActivity(group: Omit<GroupFacts, "positions">, hasCommitted: boolean): void {
    const { atMs, members } = group;
    const last = this.#last ?? group;
    this.#wasInUse ||= hasCommitted || members > 0 || this.#hasAdvanced || this.exits.added > 0;
    const absenceMs = last.members === 0 ? atMs - (this.#active?.lastMs ?? atMs) : 0;
    if ((hasCommitted || members > 0) && absenceMs >= SUSTAINED_MS) this.#run = { startMs: atMs, absenceMs };
    if (this.#hasAdvanced && this.#run?.absenceMs) this.#absences.add(this.#run.absenceMs, this.#run.startMs);
    if (this.#hasAdvanced && this.#run) this.#run.absenceMs = 0;
    if (hasCommitted || members > 0) (this.#active ??= { firstMs: atMs, lastMs: atMs }).lastMs = atMs;
    const hasReturned = members > 0 && last.members === 0;
    if (hasReturned) for (const wait of this.waits()) wait.starts++;
    // A consumer in a crash loop returns sooner, and gets no fresh start.
    if (hasReturned && atMs - this.#memberSeenMs >= SUSTAINED_MS) for (const wait of this.waits()) wait.sinceMs = atMs;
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
    if (at.committed >= at.end) return null;
    const wait = before && !hasMoved ? before : newWait(before, at, nowMs);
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

  #learn(ended: readonly Wait[], records: number, nowMs: number): void {
    const ms = ended.reduce((longest, wait) => Math.max(longest, nowMs - pausedSinceMs(wait)), 0);
    this.#pauses.add(ms, nowMs);
    if (records > 0) this.#recordMs = ms / records;
    this.#allowedMs = Math.max(STALLED_MS, PAUSE_FACTOR * this.#pauses.usualMs);
  }

  #countLoss(wait: Wait, { topic, logStart, committed }: Position, nowMs: number): void {
    if (!topic.canLoseRecords || logStart <= wait.at.committed) return;
    const known = this.losses.get(topic.topicId);
    if (known) known.seenMs = nowMs;
    const count = logStart - Math.max(wait.lostUntil, wait.next?.offset ?? 0);
    const hasRecord = wait.next?.timestampMs !== undefined;
    // A single offset that was never read may have been a transaction marker.
    if (count <= (hasRecord ? 0 : 1)) return;
    const isUnread = wait.at.isFetching === false || this.readers.abandonment(topic.name) !== undefined;
    const isIdle = this.#mayBeReading()
      ? nowMs - wait.sinceMs >= (isUnread ? SUSTAINED_MS : this.#allowedMs)
      : nowMs - wait.sinceMs >= BRIEF_MS || committed === wait.at.committed;
    if (!isIdle && count <= OVERRUN_STEPS * wait.backlogStep) return;
    wait.lostUntil = logStart;
    if (wait.isLossDismissed && this.#hasNoReader(topic.name, this.#last?.members)) return;
    if (known) known.count += count;
    else this.losses.set(topic.topicId, { topic: topic.name, count, sinceMs: nowMs, seenMs: nowMs });
  }
}

/** librdkafka gives no reason when it leaves, so the length of the pause shows that it was its timeout (PB43). */
function noteDeparture(wait: Wait, { atMs, expiryOf }: Omit<GroupFacts, "positions">): void {
  const owner = wait.owner!;
  const [timeoutMs, expiry] = [processingTimeoutOf(owner), expiryOf(owner.id)];
  const excessMs = atMs - (wait.at.commitMs === null ? wait.sinceMs : pausedSinceMs(wait)) - timeoutMs;
  // The pause is measured from a commit, which may be seconds before or after the last poll.
  const isDue =
    excessMs >= -Math.min(SUSTAINED_MS, timeoutMs / 2) && (expiry !== undefined || excessMs <= SUSTAINED_MS);
  wait.owner = undefined;
  // A KafkaJS consumer that is stuck looks the same as one that was killed.
  if (isDue && owner.client !== "kafkajs") wait.departure = "processing-timeout";
  else if (wait.departure !== "processing-timeout") wait.departure = expiry ?? "exit";
}
