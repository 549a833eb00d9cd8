/** Consumer groups that are stuck, fall behind, or lose records to retention (PB11 to PB16, PB27, PB28, PB32). */
import { isHiddenGroup, SmallMap } from "@vitrine/core";
import { TIMEOUTS } from "./client-advice.ts";
import { type CommitTrail, falseProgress } from "./false-progress.ts";
import {
  amount,
  type Audience,
  BRIEF_MS,
  type Finding,
  findingKey,
  INJECTED_OUTAGE,
  MISSING_TOPIC_MS,
  NO_QUORUM,
  PROLONGED_MS,
  SUSTAINED_MS,
  topicOutages,
} from "./finding.ts";
import type { GroupFacts, Position } from "./group-facts.ts";
import {
  candidatesOf,
  type Context,
  type GroupOwner,
  nextRecord,
  onTopic,
  progressOf,
  type Subject,
} from "./group-finding.ts";
import { GroupProgress, type PackedProgress } from "./group-progress.ts";
import { type Growth, LagGrowth } from "./lag-growth.ts";
import { expiring, losses } from "./retention-findings.ts";
import { type SavedGroup, type SavedState, Unclaimed } from "./saved-state.ts";
import { SHARED_ID_ADVICE, sharedGroupId } from "./shared-group-id.ts";
import { Successors } from "./successors.ts";
import { blockedBy, type TransactionRules } from "./transaction-rules.ts";
import { attemptsAt, hasUncountedLoss, lagAt, pausedSinceMs, unreadShare, type Wait } from "./wait.ts";

/** Kafka's command-line tools generate these ids, and never use them again. */
const TOOL_GROUP = /^(?:console|perf)-consumer-\d+$/;
const outagesOf = (...topics: string[]) => [...topicOutages([...topics, "__consumer_offsets"]), NO_QUORUM];
/** Outlasts the election and loading of the group coordinators. */
const RECHECK_MS = 30_000;
/** The next record of a dormant group is in an old file, and thousands of such reads in a row would delay writes. */
const DORMANT_READS = { perEvaluation: 3, burst: 20 };

interface GroupState {
  readonly progress: GroupProgress;
  /** By topic id, for the topics with a lag. */
  readonly growths: ReadonlyMap<string, LagGrowth>;
  readonly trails?: Map<string, CommitTrail> | undefined;
  readonly seenMs: number;
  readonly findings: readonly Finding[];
}

export class GroupRules {
  /** A group that is first seen before this time may have run for months (PB76). */
  newGroupsFromMs = Infinity;
  readonly #groups = new Map<string, GroupState>();
  /** Groups that `findings` need not be given, and whose last findings it repeats (PB37). */
  readonly #dormant = new Map<string, GroupProgress | PackedProgress>();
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
    for (const id of this.#unchecked.keys()) if (this.#groups.get(id)?.progress.isChecked()) this.#unchecked.delete(id);
    if (this.#unchecked.size === 0) return [];
    const names = new Map<string, string>(Array.from(topics(), ({ topicId, name }) => [topicId, name]));
    return [...this.#unchecked].flatMap(([id, topicIds]) =>
      [...topicIds]
        .flatMap((topicId) => names.get(topicId) ?? [])
        .map((name) => onTopic(groupSubject(id), name).audience),
    );
  }

  saved(nowMs: number): SavedState["groups"] {
    for (const [id, { progress }] of this.#groups) this.#save(id, progress.saved());
    this.#savedList ??= [...this.#saved];
    const unclaimed = this.#unclaimed.remaining(nowMs);
    return unclaimed.length === 0 ? this.#savedList : [...unclaimed, ...this.#savedList];
  }

  /** Makes a group dormant after `findings`, unless it is in use or a finding is imminent. Returns whether it did. */
  suspend(id: string): boolean {
    const state = this.#groups.get(id);
    // It is dormant already, or the rules ignore it.
    if (state === undefined) return true;
    const { progress, findings, seenMs } = state;
    if (!progress.isSettled(seenMs) || findings.some(({ kind }) => kind === "group-falling-behind")) return false;
    this.#save(id, progress.saved());
    this.#groups.delete(id);
    this.#unchecked.delete(id);
    // Dismissing a finding changes the object that it was made from.
    this.#dormant.set(id, findings.length > 0 ? progress : (progress.pack() ?? progress));
    if (findings.length > 0) this.#dormantFindings.set(id, findings);
    return true;
  }

  /** Call when a group may have been deleted. Unless `findings` is then given it, it is forgotten. */
  wake(id: string, nowMs: number): void {
    const dormant = this.#dormant.get(id);
    if (dormant === undefined) return;
    const progress = dormant instanceof GroupProgress ? dormant : GroupProgress.unpack(dormant, this.#saved.get(id));
    this.#dormant.delete(id);
    this.#dormantFindings.delete(id);
    this.#groups.set(id, { progress, growths: new SmallMap(), seenMs: nowMs, findings: [] });
  }

  /** The waits whose next record should be read, to learn whether it exists and how old it is. */
  *unread(nowMs: number, allowsDormant = false): Generator<Wait> {
    this.#dormantReadsLeft = Math.min(DORMANT_READS.burst, this.#dormantReadsLeft + DORMANT_READS.perEvaluation);
    for (const { progress, seenMs } of this.#groups.values()) {
      const isDormant = allowsDormant && progress.isSettled(seenMs);
      if (isDormant && this.#dormantReadsLeft <= 0) continue;
      for (const wait of progress.waits()) {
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
    allowsDormant = false,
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
      for (const topic of this.#successors.update(group, progress.active)) progress.readers.drop(topic);
      progress.update(group);
      const context = { group, progress, subject, owner, transactions };
      const trails = progress.isSettled(group.atMs) ? undefined : (before?.trails ?? new Map<string, CommitTrail>());
      const findings = [...findingsOf(context, growthOf), ...(trails ? falseProgress(context, trails) : [])];
      this.#groups.set(group.id, { progress, growths, trails, seenMs: nowMs, findings });
      yield* findings;
      // A start reports thousands of groups together, and the heap would grow to hold the full state of all.
      if (allowsDormant && !owner && findings.length === 0 && !progress.waits().some((wait) => needsRead(wait, nowMs)))
        this.suspend(group.id);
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

function needsRead(wait: Wait, nowMs: number): boolean {
  const { at, next, sinceMs, backlogStep } = wait;
  // A read would skip deleted offsets that have not been counted yet.
  if (hasUncountedLoss(wait)) return false;
  const isKnown = next?.timestampMs !== undefined && next.offset >= at.logStart;
  if (isKnown || Math.max(at.committed, at.logStart, next?.offset ?? 0) >= at.lastStable) return false;
  return nowMs - sinceMs >= SUSTAINED_MS * 0.6 || (backlogStep < Infinity && unreadShare(at) >= 0.5);
}

function* findingsOf(context: Context, growthOf: (topicId: string) => LagGrowth): Generator<Finding> {
  const { group, progress, subject, owner } = context;
  yield* losses(context);
  yield* sharedGroupId(context);
  if (!group.hasCoordinator) yield unknownGroup(subject);
  for (const topic of group.missingTopics) yield missingTopic(context, topic);
  if (progress.isFailingToStart() && (owner?.progress ?? "expected") === "expected") yield* failingToStart(context);
  let positions: Map<string, Position[]> | undefined;
  for (const [topic, waits] of Map.groupBy(progress.waits(), ({ at }) => at.topic.name)) {
    positions ??= Map.groupBy(group.positions, (at) => at.topic.name);
    const growth = growthOf(waits[0]!.at.topic.topicId).update(positions.get(topic) ?? [], group.atMs);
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
    causes: outagesOf(),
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

function* stuck(context: Context, topic: string, all: readonly Wait[]): Generator<Finding> {
  const { group, progress, subject, owner, transactions } = context;
  const nowMs = group.atMs;
  const unread = all.filter(({ at }) => lagAt(at) > 0 && (at.commitMs !== null || !progress.isFailingToStart()));
  const states = [
    ["looping", unread.filter((wait) => progress.isCrashLoop(wait, nowMs))],
    ["timed-out", unread.filter((wait) => progress.hasTimedOut(wait))],
    ["stalled", unread.filter((wait) => group.members > 0 && progress.isStalled(wait, nowMs))],
    ["stopped", unread.filter((wait) => progress.isStopped(wait, nowMs))],
    ["busy", unread.filter((wait) => progress.isBusy(wait, nowMs))],
  ] as const;
  const [state, overdue = []] = states.find(([, some]) => some.length > 0) ?? [];
  const isStopped = state === "stopped";
  if (overdue.length === 0) return;
  const readable = overdue.filter(({ next }) => next?.timestampMs !== undefined);
  const waits = readable.length > 0 ? readable : overdue;
  const first = waits.reduce((oldest, wait) => (wait.sinceMs < oldest.sinceMs ? wait : oldest));
  const isUnconfirmed = readable.length === 0 && overdue.some(mayHaveRecords);
  const isOnlySymptom = (readable.length === 0 && !isUnconfirmed) || owner?.progress === "self-reported";
  const unreadable = readable.length > 0 ? [] : (["transaction-blocking", "replica-damaged"] as const);
  const holds =
    isStopped || readable.length > 0 ? [] : waits.flatMap(({ at }) => transactions?.holdOf(topic, at.partition) ?? []);
  const blocked = holds.length > 0 ? blockedBy(holds) : null;
  const hasFailed = state === "looping" || state === "timed-out";
  const isUnassigned = group.mixed?.unread.some((one) => one.topic === topic) === true;
  const timeout = TIMEOUTS[progress.exits.client];
  // The failing partition is often the last to have advanced, so it may not be overdue yet.
  const members = new Set(waits.map(({ at }) => at.member));
  const suspects = progress.waits().filter(({ at }) => hasFailed || members.has(at.member));
  const candidates = candidatesOf(group, suspects, hasFailed || isStopped ? [topic, ...progress.exits.topics] : []);
  yield {
    ...onTopic(subject, topic),
    sinceMs: first.sinceMs,
    busySinceMs: isStopped || isOnlySymptom || group.isRebalancing ? undefined : pausedSinceMs(first),
    progress: progressOf(group, isStopped ? "stopped" : "stalled", topic, waits),
    evidence: [
      ...(blocked?.evidence ?? []),
      ...abandonmentEvidence(context, topic),
      ...(blocked || state === "looping" ? [] : memberEvidence(context, first)),
      ...waits.map(
        ({ at, next }) =>
          `${topic}-${at.partition} stays at offset ${at.committed}, with a lag of ${amount(lagAt(at), "offset")}` +
          (next?.timestampMs !== undefined && next.offset > at.committed
            ? `; its next record is at offset ${next.offset}`
            : ""),
      ),
      ...(isUnconfirmed ? ["These offsets could not be read to confirm that they hold records"] : []),
    ],
    record: readable.length > 0 ? nextRecord(first) : null,
    candidates,
    pendingMs: isOnlySymptom || state === "busy" ? Infinity : isUnconfirmed || (owner && !isStopped) ? PROLONGED_MS : 0,
    causes: [
      ...(owner?.failures ?? []),
      ...unreadable.map((kind) => findingKey(kind, { type: "topic", name: topic })),
      ...outagesOf(topic),
      INJECTED_OUTAGE,
      ...(isUnassigned ? [findingKey("group-id-shared", subject.resource, String(group.membership.generation))] : []),
    ],
    ...(isStopped
      ? {
          kind: "group-stopped",
          severity: "warning",
          title: `${subject.label} has stopped consuming ${topic}`,
          ...stopRemedy(context, topic),
        }
      : {
          kind: "group-stalled",
          severity: hasFailed || waits.some((wait) => progress.isAtRisk(wait, nowMs)) ? "critical" : "warning",
          title: `${subject.label} is stalled on ${topic}`,
          ...(state === "timed-out" && group.members === 0 && { dismiss: () => progress.markFinished() }),
          nextStep:
            state === "looping"
              ? loopAdvice(
                  progress,
                  `have started ${attemptsAt(first)} times without passing this offset`,
                  !!candidates,
                )
              : state === "timed-out"
                ? `Restart the consumer if it hangs. Otherwise its work exceeds ${timeout.name}. ${timeout.fix}`
                : group.isRebalancing
                  ? `The group is still rebalancing. Look for members that restart or exceed ${timeout.name}.`
                  : (blocked?.nextStep ??
                    "Check that the consumer commits, and whether it hangs, retries, or has paused the partition."),
        }),
    ...(isUnassigned && { nextStep: SHARED_ID_ADVICE, record: null }),
  };
}

/** What the heartbeats and fetches of the partition's member show. */
function memberEvidence({ group, progress }: Context, { at, departure }: Wait): string[] {
  const { client } = progress.exits;
  if (departure === "processing-timeout") return [`Its member exceeded ${TIMEOUTS[client].name}, and left the group`];
  if (at.member === null && departure === "session-timeout") {
    const cause =
      client === "kafkajs" ? "a handler ran past sessionTimeout without heartbeat()" : "lost its connection";
    return [`Its member stopped sending heartbeats: it died, or ${cause}`];
  }
  if (at.member === null || at.isFetching === undefined || group.isRebalancing) return [];
  return [`Its member is still in the group, ${at.isFetching ? "and its client fetches" : "but has stopped fetching"}`];
}

function abandonmentEvidence({ group, progress }: Context, topic: string): string[] {
  const abandonment = progress.readers.abandonment(topic);
  if (abandonment === undefined || group.members === 0) return [];
  const end = abandonment.hasExpired ? "timed out" : "left";
  return [`The last member that subscribed to ${topic} ${end}, and the remaining members read other topics`];
}

function stopRemedy({ group, progress }: Context, topic: string): Pick<Finding, "nextStep" | "dismiss" | "isFoldable"> {
  if (group.members > 0 && progress.readers.abandonment(topic))
    return {
      nextStep: `Start the consumer of ${topic}. If the group no longer reads it, dismiss this or delete its offsets.`,
      dismiss: () => progress.readers.drop(topic),
    };
  return {
    nextStep:
      group.members === 0
        ? "The group has no members. Fix any crash in their log and start them, or dismiss this if it runs at times."
        : "Its consumers have returned. This clears when they commit.",
    isFoldable: true,
    dismiss: () => progress.markFinished(),
  };
}

/** Only a warning: a consumer that starts at the end of an idle topic commits nothing either. */
function* failingToStart({ group, progress, subject, owner }: Context): Generator<Finding> {
  const { series, topics } = progress.exits;
  for (const topic of topics) {
    const partitions = group.readers.has(topic) ? [] : group.unstarted(topic);
    if (partitions[0] === undefined || series === null) continue;
    const action = series.isTimeout ? "rebalancing" : "restarting";
    const candidates = candidatesOf(group, progress.waits(), topics);
    const advice = loopAdvice(progress, `have ended ${series.count} times without a commit`, !!candidates);
    yield {
      ...onTopic(subject, topic),
      kind: "group-stalled",
      severity: "warning",
      sinceMs: series.sinceMs,
      progress: { group: group.id, status: "restarting", topic, partitions: partitions.map((at) => at.partition) },
      title: `${subject.label} keeps ${action} before its first commit in ${topic}`,
      evidence: partitions.map(
        ({ partition, logStart, end }) =>
          `${topic}-${partition} has no commit, and ${amount(end - logStart, "offset")} from offset ${logStart}`,
      ),
      record: { topic, partition: partitions[0].partition, offset: partitions[0].logStart },
      candidates,
      nextStep: `${advice} Dismiss this if they never commit.`,
      causes: [...(owner?.failures ?? []), ...outagesOf(topic)],
      dismiss: () => progress.markFinished(),
    };
  }
}

function loopAdvice({ exits }: GroupProgress, what: string, isAmbiguous: boolean): string {
  const check = isAmbiguous
    ? "Several partitions wait, and only the consumers' log shows which one holds the failing record"
    : "Check their log and the next record";
  const { name, fix } = TIMEOUTS[exits.client];
  return exits.series?.isTimeout
    ? `Its consumers ${what}, because they exceed ${name} and the group rebalances. ${fix}`
    : `Its consumers ${what}. ${check}. To skip the record, use Skip record in ` +
        "the console, or stop them and reset the group's offset.";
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
    progress: progressOf(
      group,
      "growing",
      topic,
      hot ? waits.filter(({ at }) => at.partition === hot.partition) : waits,
    ),
    title: `${subject.label} is falling behind on ${topic}`,
    evidence: [
      `Offsets are written at ${rate(growth.producedPerSecond)} and committed at ${rate(growth.committedPerSecond)}`,
      `The lag is ${amount(growth.lag, "offset")}`,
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

/** A single offset may be the marker that ends a transaction. */
function mayHaveRecords({ at, next }: Wait): boolean {
  return at.lastStable - Math.max(at.committed, at.logStart, next?.offset ?? 0) > 1;
}
