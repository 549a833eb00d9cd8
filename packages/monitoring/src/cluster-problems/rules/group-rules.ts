/** Runs the rules for each consumer group that is not dormant, and saves what they have learned (PB31, PB37). */
import { isHiddenGroup, SmallMap } from "@vitrine/core";
import { type CommitTrail, falseProgress } from "./false-progress.ts";
import {
  type Audience,
  BRIEF_MS,
  type Finding,
  findingKey,
  MISSING_TOPIC_MS,
  NO_QUORUM,
  SUSTAINED_MS,
  topicOutages,
} from "./finding.ts";
import type { GroupFacts, Position } from "./group-facts.ts";
import { type Context, type GroupOwner, onTopic, progressOf, type Subject } from "./group-finding.ts";
import { GroupProgress } from "./group-progress.ts";
import { type Growth, LagGrowth } from "./lag-growth.ts";
import { expiring, losses } from "./retention-findings.ts";
import { hasUncountedLoss } from "./retention-rules.ts";
import { RECHECK_MS, type SavedGroup, type SavedState, Unclaimed } from "./saved-state.ts";
import { sharedGroupId } from "./shared-group-id.ts";
import { failingToStart, stuck } from "./state-findings.ts";
import { Successors } from "./successors.ts";
import type { TransactionRules } from "./transaction-rules.ts";
import { hasRecord, nextOffset, unreadShare, type Wait } from "./wait.ts";

/** Kafka's command-line tools generate these ids, and never use them again. */
const TOOL_GROUP = /^(?:console|perf)-consumer-\d+$/;
/** The next record of a dormant group is in an old file, and thousands of such reads in a row would delay writes. */
const DORMANT_READS = { perEvaluation: 3, burst: 20 };

interface GroupState {
  readonly progress: GroupProgress;
  /** By topic id, for the topics with a lag. */
  readonly growths: ReadonlyMap<string, LagGrowth>;
  readonly trails?: Map<string, CommitTrail> | undefined;
  /** As of its last evaluation (PB37). */
  readonly isSettled: boolean;
  readonly seenMs: number;
  readonly findings: readonly Finding[];
}

export class GroupRules {
  /** A group that is first seen before this time may have run for months (PB76). */
  newGroupsFromMs = Infinity;
  readonly #groups = new Map<string, GroupState>();
  /** Groups that `findings` need not be given, and whose last findings it repeats (PB37). */
  readonly #dormant = new Map<string, GroupProgress>();
  readonly #dormantFindings = new Map<string, readonly Finding[]>();
  /** In a stable order, so that a visit to a dormant group does not change the state file. */
  readonly #saved = new Map<string, SavedGroup>();
  #savedList: SavedState["groups"] | null = null;
  #unclaimed = new Unclaimed<SavedGroup>([]);
  /** The ids of the topics with stored findings, by group. */
  readonly #unchecked = new Map<string, ReadonlySet<string>>();
  readonly #successors = new Successors();
  #dormantReadsLeft = DORMANT_READS.burst;
  #restoredMs: number | undefined;

  restore(saved: SavedState["groups"]): void {
    this.#unclaimed = new Unclaimed(saved);
    for (const [id, { losses: lost = [], waits = [] }] of saved) {
      const findings = [...lost, ...waits.filter(({ stoppedSinceMs }) => stoppedSinceMs !== undefined)];
      if (findings.length > 0) this.#unchecked.set(id, new Set(findings.map(({ topicId }) => topicId)));
    }
  }

  /** The groups and topics with a stored stop or loss that `findings` has neither reported nor refuted yet (PB33). */
  unchecked(topics: () => Iterable<{ name: string; topicId: string }>, nowMs: number): Audience[] {
    if (nowMs - (this.#restoredMs ??= nowMs) >= RECHECK_MS) this.#unchecked.clear();
    for (const id of this.#unchecked.keys()) if (isChecked(this.#groups.get(id)?.progress)) this.#unchecked.delete(id);
    if (this.#unchecked.size === 0) return [];
    const names = new Map<string, string>(Array.from(topics(), ({ topicId, name }) => [topicId, name]));
    return [...this.#unchecked].flatMap(([id, topicIds]) =>
      [...topicIds]
        .flatMap((topicId) => names.get(topicId) ?? [])
        .map((name) => onTopic(groupSubject(id), name).audience),
    );
  }

  saved(nowMs: number): SavedState["groups"] {
    for (const [id, { progress, seenMs }] of this.#groups) this.#save(id, progress.saved(seenMs));
    this.#savedList ??= [...this.#saved];
    const unclaimed = this.#unclaimed.remaining(nowMs);
    return unclaimed.length === 0 ? this.#savedList : [...unclaimed, ...this.#savedList];
  }

  /** Makes a group dormant after `findings`, unless it is in use or a finding is imminent. Returns whether it did. */
  suspend(id: string): boolean {
    const state = this.#groups.get(id);
    // It is dormant already, or the rules ignore it.
    if (state === undefined) return true;
    const { progress, findings, isSettled, seenMs } = state;
    if (!isSettled || findings.some(({ kind }) => kind === "group-falling-behind")) return false;
    this.#save(id, progress.saved(seenMs));
    this.#groups.delete(id);
    this.#unchecked.delete(id);
    progress.activity.suspend();
    this.#dormant.set(id, progress);
    if (findings.length > 0) this.#dormantFindings.set(id, findings);
    return true;
  }

  /** Call when a group may have been deleted. Unless `findings` is then given it, it is forgotten. */
  wake(id: string, nowMs: number): void {
    const progress = this.#dormant.get(id);
    if (progress === undefined) return;
    this.#dormant.delete(id);
    this.#dormantFindings.delete(id);
    this.#groups.set(id, { progress, growths: new SmallMap(), isSettled: true, seenMs: nowMs, findings: [] });
  }

  /** The waits whose next record should be read, to learn whether it exists and how old it is. */
  *unread(nowMs: number, allowsDormant = false): Generator<Wait> {
    this.#dormantReadsLeft = Math.min(DORMANT_READS.burst, this.#dormantReadsLeft + DORMANT_READS.perEvaluation);
    for (const { progress, isSettled } of this.#groups.values()) {
      const isDormant = allowsDormant && isSettled;
      if (isDormant && this.#dormantReadsLeft <= 0) continue;
      for (const wait of progress.waits) {
        if (!needsRead(wait, nowMs)) continue;
        if (isDormant) this.#dormantReadsLeft--;
        yield wait;
      }
    }
  }

  *findings(
    groups: Iterable<GroupFacts>,
    owners: ReadonlyMap<string, GroupOwner>,
    nowMs: number,
    transactions?: TransactionRules,
  ): Generator<Finding> {
    for (const group of groups) {
      const owner = owners.get(group.id);
      const subject = isHiddenGroup(group.id) ? owner?.subject : groupSubject(group.id);
      if (subject === undefined || TOOL_GROUP.test(group.id)) continue;
      this.wake(group.id, nowMs);
      const before = this.#groups.get(group.id);
      const isNew = nowMs >= this.newGroupsFromMs;
      const progress = before?.progress ?? new GroupProgress(this.#unclaimed.claim(group.id), group.atMs, isNew);
      const growths = new SmallMap<string, LagGrowth>();
      const growthOf = (topicId: string) =>
        growths.set(topicId, before?.growths.get(topicId) ?? new LagGrowth()).get(topicId)!;
      for (const topic of this.#successors.update(group, progress.activity.span)) progress.readers.drop(topic);
      progress.update(group);
      const context = { group, progress, subject, owner, transactions };
      const isReported = group.hasCoordinator && !group.isIncomplete && !group.isRebalancing;
      const isSettled = isReported && progress.isSettled(group.atMs) && isChecked(progress);
      const trails = isSettled ? undefined : (before?.trails ?? new Map<string, CommitTrail>());
      const findings = [...findingsOf(context, growthOf), ...(trails ? falseProgress(context, trails) : [])];
      this.#groups.set(group.id, { progress, growths, trails, isSettled, seenMs: nowMs, findings });
      yield* findings;
    }
    for (const findings of this.#dormantFindings.values()) yield* findings;
    for (const [id, { seenMs }] of this.#groups) {
      // A group is briefly missing while it moves to another coordinator.
      if (nowMs - seenMs <= BRIEF_MS) continue;
      this.#groups.delete(id);
      this.#save(id, {});
    }
  }

  #save(id: string, saved: SavedGroup): void {
    if (JSON.stringify(saved) === JSON.stringify(this.#saved.get(id) ?? {})) return;
    if (Object.keys(saved).length === 0) this.#saved.delete(id);
    else this.#saved.set(id, saved);
    this.#savedList = null;
  }
}

/** Whether a group's stored stops have been matched with their partitions, and their next records have been read. */
function isChecked(progress: GroupProgress | undefined): boolean {
  const isUnread = (wait: Wait) =>
    wait.state === "stopped" && !hasRecord(wait) && nextOffset(wait) < wait.at.lastStable;
  return progress !== undefined && !progress.restored?.size && !progress.waits.some(isUnread);
}

function needsRead(wait: Wait, nowMs: number): boolean {
  const { at, next, sinceMs, backlog } = wait;
  // A read would skip deleted offsets that have not been counted yet.
  if (hasUncountedLoss(wait)) return false;
  const isKnown = next?.timestampMs !== undefined && next.offset >= at.logStart;
  if (isKnown || nextOffset(wait) >= at.lastStable) return false;
  return nowMs - sinceMs >= SUSTAINED_MS * 0.6 || (backlog !== null && unreadShare(at) >= 0.5);
}

function* findingsOf(context: Context, growthOf: (topicId: string) => LagGrowth): Generator<Finding> {
  const { group, progress, subject, owner } = context;
  yield* losses(context);
  yield* sharedGroupId(context);
  if (!group.hasCoordinator) yield unknownGroup(subject);
  for (const topic of group.missingTopics) yield missingTopic(context, topic);
  if ((owner?.progress ?? "expected") === "expected") yield* failingToStart(context);
  let positions: Map<string, Position[]> | undefined;
  for (const [topic, waits] of Map.groupBy(progress.waits, ({ at }) => at.topic.name)) {
    positions ??= Map.groupBy(group.positions, (at) => at.topic.name);
    const trend = growthOf(waits[0]!.at.topic.topicId);
    if (group.obstacleAt?.(topic)) trend.excuse();
    const growth = trend.update(positions.get(topic) ?? [], group.atMs);
    if (growth && owner?.progress !== "paused") yield fallingBehind(context, topic, waits, growth);
    if (owner?.progress !== "paused") yield* stuck(context, topic, waits);
    yield* expiring(context, topic, waits);
  }
}

function groupSubject(name: string): Subject {
  return {
    resource: { type: "group", name },
    label: `Group ${name}`,
    audience: (viewer) => viewer.canSee("group", name),
  };
}

function unknownGroup({ resource, label, audience }: Subject): Finding {
  return {
    kind: "state-unknown",
    resource,
    part: "coordinator",
    severity: "unknown",
    audience,
    title: `${label} has an unknown lag`,
    evidence: ["Its group coordinator is unreachable"],
    nextStep: "Restore the unavailable brokers.",
    pendingMs: SUSTAINED_MS,
    causes: [...topicOutages(["__consumer_offsets"]), NO_QUORUM],
  };
}

function missingTopic({ group, subject }: Context, topic: string): Finding {
  return {
    ...onTopic(subject, topic),
    kind: "topic-missing",
    progress: progressOf(group, "missing-topic", topic, []),
    severity: "warning",
    title: `${subject.label} waits for ${topic}, which does not exist`,
    evidence: ["Its members subscribe to that topic, and receive nothing from it"],
    nextStep: "Create the topic, or correct its name in the consumer.",
    pendingMs: MISSING_TOPIC_MS,
  };
}

function fallingBehind(context: Context, topic: string, waits: readonly Wait[], growth: Growth): Finding {
  const { group, subject, owner } = context;
  const { hot } = growth;
  const canSpread = new Set(waits.map(({ at }) => at.member)).size < waits.length;
  const rate = (perSecond: number) => `${Number(perSecond.toFixed(perSecond < 10 ? 1 : 0))}/s`;
  return {
    ...onTopic(subject, topic),
    kind: "group-falling-behind",
    severity: "warning",
    sinceMs: growth.sinceMs,
    obstacle: group.obstacleAt?.(topic, undefined, { includesDelays: true }),
    progress: progressOf(
      group,
      "growing",
      topic,
      hot ? waits.filter(({ at }) => at.partition === hot.partition) : waits,
    ),
    title: `${subject.label} is falling behind on ${topic}`,
    evidence: [
      `Offsets are written at ${rate(growth.producedPerSecond)} and committed at ${rate(growth.committedPerSecond)}`,
      ...(hot ? [`${topic}-${hot.partition} receives ${Math.round(100 * hot.share)} % of the records`] : []),
    ],
    nextStep: hot
      ? "More consumers cannot share one partition. Spread its keys over more partitions, or speed up the processing."
      : `Speed up the processing, or add ${canSpread ? "consumers, up to one per partition" : "partitions and consumers"}.`,
    causes: [
      ...(["group-stalled", "group-stopped"] as const).map((kind) => findingKey(kind, subject.resource, topic)),
      ...(owner?.failures ?? []),
    ],
  };
}
