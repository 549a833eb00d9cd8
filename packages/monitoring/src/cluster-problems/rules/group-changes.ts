/** What has changed in a group since its last evaluation (PB114). These functions change nothing. */
import { SUSTAINED_MS } from "./finding.ts";
import type { GroupFacts, Member, Position } from "./group-facts.ts";
import { continuesBacklog, pausedSinceMs, type Wait, waitKey } from "./wait.ts";

export interface MemberChanges {
  readonly members: ReadonlyMap<string | null, Member>;
  /** The waits whose last member is no longer in the group. */
  readonly left: readonly Wait[];
  /** One of those is in a topic in which the group has never committed. */
  readonly hasLeftRecords: boolean;
  /** The group was empty, and has members again. */
  readonly hasReturned: boolean;
  readonly committedTopics: ReadonlySet<string>;
}

/** A partition now, and its wait at the last evaluation, if it had a lag then. */
export interface Step {
  readonly key: string;
  readonly at: Position;
  readonly last: Wait | undefined;
}

/**
 * The work that a member has just shown. It tells whether the member's other partitions are only waiting for their
 * turn: a client works through what it has fetched of one partition before it turns to the next.
 */
export type Work =
  /** Each commit for 10 s has left older records unread. That explains every other wait of the member. */
  | { readonly kind: "backlog" }
  /**
   * It has committed records that had waited since then, which explains the waits that began later. A consumer that
   * commits the new records of orders-0 while it never commits the older ones of orders-1 has no such excuse.
   */
  | { readonly kind: "records"; readonly waitedSinceMs: number };

export interface OffsetChanges {
  /** By member, for those that have moved an offset. Null stands for the partitions that have no member. */
  readonly work: ReadonlyMap<string | null, Work>;
  /** The longest pause that a commit has ended. Those during which a member left say nothing about its habits. */
  readonly endedPauseMs: number | undefined;
}

const BACKLOG: Work = { kind: "backlog" };

export function memberChanges(group: GroupFacts, waits: readonly Wait[], wasEmpty: boolean): MemberChanges {
  const members = new Map<string | null, Member>(group.membership.members.map((member) => [member.id, member]));
  const committedTopics = new Set(group.positions.filter((at) => at.commitMs !== null).map((at) => at.topic.name));
  const left = waits.filter(({ owner }) => owner !== undefined && !members.has(owner.id));
  return {
    members,
    left,
    hasLeftRecords: left.some(({ at }) => !committedTopics.has(at.topic.name)),
    hasReturned: wasEmpty && group.members > 0,
    committedTopics,
  };
}

/** It changes with every commit that moves an offset, also in a partition that had no lag at either evaluation. */
export function offsetsSum({ positions }: GroupFacts): number {
  return positions.reduce((sum, at) => sum + (at.commitMs === null ? 0 : at.committed), 0);
}

export function stepsOf(positions: readonly Position[], waits: readonly Wait[]): Step[] {
  const before = new Map(waits.map((wait) => [waitKey(wait.at.topic.topicId, wait.at.partition), wait]));
  return positions.map((at) => {
    const key = waitKey(at.topic.topicId, at.partition);
    return { key, at, last: before.get(key) };
  });
}

/**
 * The partitions whose member timed out before the group's first commit. With neither a member nor a commit they are no
 * longer reported, although their records still wait. `subscribed` is the group's last known subscription.
 */
export function orphansOf(group: GroupFacts, waits: readonly Wait[], subscribed: readonly string[]): Position[] {
  const orphaned = waits.filter(({ at, departure = "exit" }) => at.commitMs === null && departure !== "exit");
  return [...Map.groupBy(orphaned, ({ at }) => at.topic.name)].flatMap(([name, ofTopic]) => {
    if (group.positions.some(({ topic }) => topic.name === name) || !subscribed.includes(name)) return [];
    const logs = new Map(group.unstarted(name).map((log) => [log.partition, { ...log, lastStable: log.end }]));
    const remaining = ofTopic.filter(({ at }) => logs.has(at.partition));
    return remaining.map(({ at }) => ({ ...at, ...logs.get(at.partition), member: null, isFetching: false }));
  });
}

export function offsetChanges(steps: readonly Step[], nowMs: number): OffsetChanges {
  const work = new Map<string | null, Work>();
  let endedPauseMs: number | undefined;
  for (const { at, last } of steps) {
    if (last === undefined || last.at.committed === at.committed) continue;
    const isBacklog =
      at.committed < at.end && continuesBacklog(at, last) && nowMs - last.backlogSinceMs >= SUSTAINED_MS;
    const shown: Work = isBacklog ? BACKLOG : { kind: "records", waitedSinceMs: last.backlogSinceMs };
    work.set(at.member, betterExcuse(shown, work.get(at.member) ?? shown));
    if (last.departure === undefined) endedPauseMs = Math.max(endedPauseMs ?? 0, nowMs - pausedSinceMs(last));
  }
  return { work, endedPauseMs };
}

function betterExcuse(a: Work, b: Work): Work {
  if (a.kind === "backlog" || b.kind === "backlog") return BACKLOG;
  return a.waitedSinceMs <= b.waitedSinceMs ? a : b;
}

/** What this partition's member has just done, if anything. */
export function workAt(at: Position, { committedTopics }: MemberChanges, { work }: OffsetChanges): Work | undefined {
  // A consumer that fetches and has never committed may store its offsets elsewhere.
  return at.isFetching && !committedTopics.has(at.topic.name) ? BACKLOG : work.get(at.member);
}

export function excuses(work: Work | undefined, { sinceMs }: Wait): boolean {
  return work !== undefined && (work.kind === "backlog" || work.waitedSinceMs <= sinceMs);
}
