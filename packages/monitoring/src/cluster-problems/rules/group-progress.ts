/** Turns one group's commits, fetches and members into the signs that move its partitions between states. */
import { CRASH_LOOP_STARTS, EarlyExits, noteDeparture, RESTART_DELAY_MAX_MS } from "./early-exits.ts";
import { SUSTAINED_MS } from "./finding.ts";
import { GroupActivity } from "./group-activity.ts";
import type { GroupFacts, Member, Position } from "./group-facts.ts";
import { blamesConsumer, nextState, type Signs } from "./partition-states.ts";
import { hasUncountedLoss, isAtRisk, Losses, updateRisk } from "./retention-rules.ts";
import type { SavedGroup, SavedWait } from "./saved-state.ts";
import { TopicReaders } from "./topic-readers.ts";
import { attemptsAt, pausedSinceMs, restoreWait, savedWait, type Wait, waitAt, waitKey } from "./wait.ts";

/** For each member that has just moved an offset, since when those records had waited. */
type Advances = Map<string | null, number>;
/** A member that works through a lasting backlog explains every other wait of its own. */
const IN_BACKLOG = -Infinity;

export class GroupProgress {
  readonly activity: GroupActivity;
  readonly exits = new EarlyExits();
  readonly readers: TopicReaders;
  readonly losses: Losses;
  waits: readonly Wait[] = [];
  /** Its stop was dismissed, so it is expected to run only at times. */
  isBatchJob: boolean;
  /** The waits from before a restart whose partitions have not been reported since, by `waitKey`. */
  restored: Map<string, SavedWait> | undefined;
  /** It changes with every commit that moves an offset. */
  #offsetsSum = 0;

  constructor(saved: SavedGroup = {}, nowMs: number, isNew: boolean) {
    this.activity = new GroupActivity(saved.ran, nowMs, isNew);
    this.readers = new TopicReaders(saved, nowMs);
    this.losses = new Losses(saved.losses?.map((loss) => [loss.topicId, { ...loss }]));
    this.isBatchJob = saved.isBatchJob ?? false;
    this.restored = saved.waits && new Map(saved.waits.map((wait) => [waitKey(wait.topicId, wait.partition), wait]));
  }

  saved(nowMs: number): SavedGroup {
    const waits = [...(this.restored?.values() ?? []), ...this.waits.flatMap(savedWait)];
    return {
      ...this.readers.saved(),
      ...(this.activity.isEstablished(nowMs) && { ran: this.activity.isStandalone ? "standalone" : "members" }),
      ...(this.isBatchJob && { isBatchJob: true }),
      ...(this.losses.size > 0 && { losses: this.losses.saved() }),
      ...(waits.length > 0 && { waits }),
    };
  }

  update(group: GroupFacts): void {
    const { atMs, membership, positions, expiryOf } = group;
    const members = new Map<string | null, Member>(membership.members.map((member) => [member.id, member]));
    const commits = positions.filter((at) => at.commitMs !== null);
    const committedTopics = new Set(commits.map((at) => at.topic.name));
    const offsetsSum = commits.reduce((sum, at) => sum + at.committed, 0);
    const hasReturned = group.members > 0 && this.activity.members === 0;
    const left = this.waits.filter(({ owner }) => owner !== undefined && !members.has(owner.id));
    const hasLeftRecords = left.some(({ at }) => !committedTopics.has(at.topic.name));

    for (const wait of left) noteDeparture(wait, group);
    this.readers.update(group);
    const advances = this.#followOffsets(group);
    this.losses.expire(group, this.readers);
    this.exits.update(membership, offsetsSum !== this.#offsetsSum, atMs, { hasLeftRecords, expiryOf });
    this.#offsetsSum = offsetsSum;
    // Consumers that cannot reach their partitions or coordinator often exit, and are restarted.
    const { series, topics } = this.exits;
    if (series && series.count - this.exits.added < CRASH_LOOP_STARTS && topics.some((one) => group.obstacleAt?.(one)))
      this.exits.series = null;
    this.activity.update(group, advances.size > 0, this.exits.added > 0);

    for (const wait of this.waits) {
      const { member, topic, isFetching } = wait.at;
      // A consumer that fetches and has never committed may store its offsets elsewhere.
      const servedMs = isFetching && !committedTopics.has(topic.name) ? IN_BACKLOG : advances.get(member);
      // Clients work through what they have fetched of one partition before they turn to the next.
      if (servedMs !== undefined && servedMs <= wait.sinceMs) wait.excusedMs = atMs;
      wait.owner = members.get(member) ?? wait.owner;
      wait.restarts = servedMs === IN_BACKLOG ? undefined : this.exits.restartsAt(wait, hasReturned, atMs);
      this.#followAbsence(wait, group);
      followObstacle(wait, group);
      const hasResumed = servedMs !== undefined || (advances.size > 0 && !this.readers.isReadSeparately(topic.name));
      wait.state = nextState(wait.state, this.#signs(wait, group, hasResumed));
    }
  }

  /** Whether it has no consumers, and none of the short delays before or after a finding is running (PB37). */
  isSettled(nowMs: number): boolean {
    const isPending = (wait: Wait) =>
      wait.state === "crash-looping" ||
      wait.state === "blocked" ||
      (wait.state === "progressing" && this.#isExpected(nowMs) && (wait.next?.offset ?? -1) < wait.at.end) ||
      (wait.risk !== null && !isAtRisk(wait, this.activity, nowMs)) ||
      hasUncountedLoss(wait);
    return this.activity.isIdle(nowMs) && this.exits.series === null && !this.waits.some(isPending);
  }

  #signs(wait: Wait, group: GroupFacts, hasResumed: boolean): Signs {
    const { at, departure, goneSinceMs = Infinity } = wait;
    const { atMs } = group;
    const sinceMs = Math.max(wait.sinceMs, wait.obstructedMs ?? 0);
    const isDismissed = this.isBatchJob && at.member === null;
    return {
      consumer: this.#consumerOf(wait, group),
      pause: this.#pauseOf(wait, atMs),
      isAbsenceOverdue: this.readers.abandonment(at.topic.name)
        ? atMs - Math.max(sinceMs, goneSinceMs) >= SUSTAINED_MS
        : this.activity.isAbsenceOverdue(atMs - sinceMs, atMs),
      hasResumed: hasResumed || this.isBatchJob,
      keepsRestarting:
        attemptsAt(wait) >= CRASH_LOOP_STARTS && atMs - this.activity.memberSeenMs < RESTART_DELAY_MAX_MS,
      hasTimedOut: departure === "processing-timeout" && at.commitMs !== null && !isDismissed,
      isBlocked: wait.obstacle !== undefined && atMs - wait.sinceMs >= this.activity.longPauseMs,
    };
  }

  #consumerOf({ at, goneSinceMs }: Wait, { atMs, isRebalancing }: GroupFacts): Signs["consumer"] {
    if (goneSinceMs !== undefined) return this.#isExpected(atMs) ? "gone" : "finished";
    if (at.member !== null) return "assigned";
    return isRebalancing ? "rebalancing" : "unassigned";
  }

  #pauseOf(wait: Wait, nowMs: number): Signs["pause"] {
    const [pauseMs, isWorking] = [nowMs - pausedSinceMs(wait), wait.at.isFetching === false];
    const batchMs = isWorking && wait.owner && !wait.departure ? wait.owner.client.batchMs : 0;
    if (pauseMs >= Math.max(batchMs, this.activity.overduePauseMs)) return "overdue";
    return pauseMs >= (isWorking ? SUSTAINED_MS : this.activity.longPauseMs) ? "long" : "usual";
  }

  #isExpected(nowMs: number): boolean {
    return !this.isBatchJob && this.activity.isEstablished(nowMs);
  }

  #goneSinceMs({ topic }: Position, { members }: GroupFacts): number | undefined {
    return this.readers.abandonment(topic.name)?.sinceMs ?? (members === 0 ? this.activity.memberSeenMs : undefined);
  }

  /** A consumer that returns gets a fresh start, unless it does so as quickly as in a crash loop. */
  #followAbsence(wait: Wait, group: GroupFacts): void {
    const absenceMs = group.atMs - (wait.goneSinceMs ?? group.atMs);
    wait.goneSinceMs = this.#goneSinceMs(wait.at, group);
    if (wait.goneSinceMs === undefined && absenceMs >= SUSTAINED_MS) wait.sinceMs = group.atMs;
  }

  /** Replaces the waits, and learns from those that have ended. */
  #followOffsets(group: GroupFacts): Advances {
    const { atMs } = group;
    const before = new Map(this.waits.map((wait) => [waitKey(wait.at.topic.topicId, wait.at.partition), wait]));
    const advances: Advances = new Map();
    const waits: Wait[] = [];
    let pauseMs: number | undefined;
    for (const at of [...group.positions, ...this.#orphans(group)]) {
      if (this.readers.isDropped(at.topic.name)) continue;
      const key = waitKey(at.topic.topicId, at.partition);
      const last = before.get(key);
      // Counted first, because the consumer may already have reset its offset past the deleted records.
      if (last) this.losses.count(last, at, this.activity, atMs);
      const wait = at.committed < at.end ? waitAt(at, last, atMs) : null;
      if (wait) {
        updateRisk(wait, wait !== last, atMs);
        restoreWait(wait, this.restored?.get(key), this.#goneSinceMs(at, group) !== undefined);
        waits.push(wait);
      }
      this.restored?.delete(key);
      if (last === undefined || last.at.committed === at.committed) continue;
      const sinceMs = wait && atMs - wait.backlogSinceMs >= SUSTAINED_MS ? IN_BACKLOG : last.backlogSinceMs;
      advances.set(at.member, Math.min(sinceMs, advances.get(at.member) ?? Infinity));
      if (last.departure === undefined) pauseMs = Math.max(pauseMs ?? 0, atMs - pausedSinceMs(last));
    }
    if (pauseMs !== undefined) this.activity.addPause(pauseMs, atMs);
    if (!group.isIncomplete) this.restored = undefined;
    // The copy has no spare capacity, which adds up in thousands of dormant groups.
    this.waits = waits.slice();
    return advances;
  }

  /** The partitions whose member timed out before the group's first commit. They are no longer reported. */
  #orphans(group: GroupFacts): Position[] {
    const orphaned = this.waits.filter(({ at, departure = "exit" }) => at.commitMs === null && departure !== "exit");
    return [...Map.groupBy(orphaned, ({ at }) => at.topic.name)].flatMap(([name, waits]) => {
      if (group.positions.some(({ topic }) => topic.name === name) || !this.exits.topics.includes(name)) return [];
      const logs = new Map(group.unstarted(name).map((log) => [log.partition, { ...log, lastStable: log.end }]));
      const remaining = waits.filter(({ at }) => logs.has(at.partition));
      return remaining.map(({ at }) => ({ ...at, ...logs.get(at.partition), member: null, isFetching: false }));
    });
  }
}

/**
 * Nothing that happens during an obstacle counts against the consumer: its pause, its absence and its restarts begin
 * again afterwards. A verdict that was reached before stands, because an outage does not repair a consumer that hangs.
 */
function followObstacle(wait: Wait, group: GroupFacts): void {
  const { topic, partition } = wait.at;
  wait.obstacle = blamesConsumer(wait.state) ? undefined : group.obstacleAt?.(topic.name, partition);
  if (wait.obstacle === undefined) return;
  wait.obstructedMs = wait.excusedMs = group.atMs;
  wait.restarts = undefined;
  if (wait.departure === "processing-timeout") wait.departure = "exit";
}
