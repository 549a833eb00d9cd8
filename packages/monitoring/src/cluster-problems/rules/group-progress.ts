/**
 * What the rules remember about one group, and the order in which an evaluation updates it (PB114).
 *
 * `group-changes.ts` compares the new facts with that memory. The trackers then learn from the changes, and last
 * `partition-signs.ts` reads each partition's signs, by which `partition-states.ts` moves it to its next state.
 */
import { CRASH_LOOP_STARTS, EarlyExits, noteDeparture } from "./early-exits.ts";
import { SUSTAINED_MS } from "./finding.ts";
import { GroupActivity } from "./group-activity.ts";
import {
  excuses,
  type MemberChanges,
  memberChanges,
  offsetChanges,
  type OffsetChanges,
  offsetsSum,
  orphansOf,
  type Step,
  stepsOf,
  type Work,
  workAt,
} from "./group-changes.ts";
import type { GroupFacts, Position } from "./group-facts.ts";
import { isExpectedToRun, type Mover, signsOf } from "./partition-signs.ts";
import { blamesConsumer, nextState } from "./partition-states.ts";
import { hasUncountedLoss, isAtRisk, Losses, updateRisk } from "./retention-rules.ts";
import type { SavedGroup, SavedWait } from "./saved-state.ts";
import { TopicReaders } from "./topic-readers.ts";
import { restoreWait, savedWait, type Wait, waitAt, waitKey } from "./wait.ts";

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
    // 1. Who has left, and which topics are still read. That decides which partitions count.
    const members = memberChanges(group, this.waits, this.activity.members === 0);
    for (const wait of members.left) noteDeparture(wait, group);
    this.readers.update(group);

    // 2. What has moved in those partitions, before their last waits are replaced.
    const positions = [...group.positions, ...orphansOf(group, this.waits, this.exits.topics)];
    const counted = positions.filter(({ topic }) => !this.readers.isDropped(topic.name));
    const steps = stepsOf(counted, this.waits);
    const offsets = offsetChanges(steps, group.atMs);

    // 3. The trackers learn. Losses are judged by the habits from before this commit, and activity includes the exits.
    this.#countLosses(steps, group);
    this.#replaceWaits(steps, group);
    if (offsets.endedPauseMs !== undefined) this.activity.addPause(offsets.endedPauseMs, group.atMs);
    this.#countExits(members, group);
    this.activity.update(group, offsets.work.size > 0, this.exits.added > 0);

    // 4. Each wait takes note of what concerns it, and moves to its next state.
    for (const wait of this.waits) {
      const work = workAt(wait.at, members, offsets);
      this.#followMember(wait, work, members, group.atMs);
      this.#followAbsence(wait, group);
      followObstacle(wait, group);
      wait.state = nextState(wait.state, signsOf(wait, group, this, moverOf(work, offsets)));
    }
  }

  /** Whether it has no consumers, and none of the short delays before or after a finding is running (PB37). */
  isSettled(nowMs: number): boolean {
    const isPending = (wait: Wait) =>
      wait.state === "crash-looping" ||
      wait.state === "blocked" ||
      (wait.state === "progressing" && isExpectedToRun(this, nowMs) && (wait.next?.offset ?? -1) < wait.at.end) ||
      (wait.risk !== null && !isAtRisk(wait, this.activity, nowMs)) ||
      hasUncountedLoss(wait);
    return this.activity.isIdle(nowMs) && this.exits.series === null && !this.waits.some(isPending);
  }

  /** It needs the last waits, because the consumer may already have reset its offset past the deleted records. */
  #countLosses(steps: readonly Step[], group: GroupFacts): void {
    for (const { at, last } of steps) if (last) this.losses.count(last, at, this.activity, group.atMs);
    this.losses.expire(group, this.readers);
  }

  /** A partition without a lag has no wait. One whose offset has not moved keeps its own. */
  #replaceWaits(steps: readonly Step[], group: GroupFacts): void {
    const waits: Wait[] = [];
    for (const { key, at, last } of steps) {
      if (at.committed < at.end) {
        const wait = waitAt(at, last, group.atMs);
        updateRisk(wait, wait !== last, group.atMs);
        restoreWait(wait, this.restored?.get(key), this.#goneSinceMs(at, group) !== undefined);
        waits.push(wait);
      }
      this.restored?.delete(key);
    }
    if (!group.isIncomplete) this.restored = undefined;
    // The copy has no spare capacity, which adds up in thousands of dormant groups.
    this.waits = waits.slice();
  }

  #countExits({ hasLeftRecords }: MemberChanges, group: GroupFacts): void {
    const { membership, atMs, expiryOf } = group;
    const sum = offsetsSum(group);
    this.exits.update(membership, sum !== this.#offsetsSum, atMs, { hasLeftRecords, expiryOf });
    this.#offsetsSum = sum;
    // Consumers that cannot reach their partitions or coordinator often exit, and are restarted. A crash loop that was
    // complete before the obstacle stands.
    const { series, added, topics } = this.exits;
    if (series && series.count - added < CRASH_LOOP_STARTS && topics.some((topic) => group.obstacleAt?.(topic)))
      this.exits.series = null;
  }

  /** A member that works elsewhere has not paused, and one that works through a backlog is in no crash loop. */
  #followMember(wait: Wait, work: Work | undefined, { members, hasReturned }: MemberChanges, nowMs: number): void {
    if (excuses(work, wait)) wait.excusedMs = nowMs;
    wait.owner = members.get(wait.at.member) ?? wait.owner;
    wait.restarts = work?.kind === "backlog" ? undefined : this.exits.restartsAt(wait, hasReturned, nowMs);
  }

  /** A consumer that returns gets a fresh start, unless it does so as quickly as in a crash loop. */
  #followAbsence(wait: Wait, group: GroupFacts): void {
    const absenceMs = group.atMs - (wait.goneSinceMs ?? group.atMs);
    wait.goneSinceMs = this.#goneSinceMs(wait.at, group);
    if (wait.goneSinceMs === undefined && absenceMs >= SUSTAINED_MS) wait.sinceMs = group.atMs;
  }

  #goneSinceMs({ topic }: Position, { members }: GroupFacts): number | undefined {
    return this.readers.abandonment(topic.name)?.sinceMs ?? (members === 0 ? this.activity.memberSeenMs : undefined);
  }
}

function moverOf(own: Work | undefined, { work }: OffsetChanges): Mover {
  if (own !== undefined) return "own-member";
  return work.size > 0 ? "other-member" : "nobody";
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
