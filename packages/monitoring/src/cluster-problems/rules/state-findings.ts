/**
 * Words the problem of a consumer group that makes no progress (PB12), or that fails before its first commit (PB32).
 *
 * `partition-states.ts` has already judged each partition that has a lag; a `Wait` holds that state. From the most
 * serious, the states are crash-looping, timed-out, stalled, stopped, blocked, busy and progressing. This file turns a
 * topic's partitions into at most two findings: one for those that the cluster blocks, and one for the most serious
 * state among the others. It names a record to skip only if a read has confirmed that record.
 *
 * A finding is listed once it has lasted for `pendingMs`, or at once as a symptom if one of its `causes` is listed.
 * With a `pendingMs` of Infinity, it therefore only ever appears as a symptom.
 */
import { CRASH_LOOP_STARTS } from "./early-exits.ts";
import { amount, excused, type Finding, findingKey, PROLONGED_MS } from "./finding.ts";
import { candidatesOf, type Context, nextRecord, onTopic, progressOf } from "./group-finding.ts";
import type { GroupProgress } from "./group-progress.ts";
import { type PartitionState, STATES } from "./partition-states.ts";
import { isAtRisk } from "./retention-rules.ts";
import { SHARED_ID_ADVICE } from "./shared-group-id.ts";
import { blockedBy } from "./transaction-rules.ts";
import { attemptsAt, hasRecord, lagAt, nextOffset, pausedSinceMs, type Wait } from "./wait.ts";

const STALL_ADVICE = "Check that the consumer commits, and whether it hangs, retries, or has paused the partition.";

const isFailingToStart = ({ isBatchJob, exits }: GroupProgress) =>
  !isBatchJob && (exits.series?.count ?? 0) >= CRASH_LOOP_STARTS;

/** The partitions of a topic that one finding is about. */
interface Stall {
  readonly topic: string;
  readonly state: PartitionState;
  readonly waits: readonly Wait[];
  /** The one that has waited longest. */
  readonly first: Wait;
  /**
   * What is known about the offsets between the commit and the end of these partitions:
   *
   * - record: a read has found a record there, so the consumer certainly has work.
   * - unreadable: several offsets wait, but no read has found a record. They may be damaged, or all be aborted.
   * - marker: at most one readable offset waits in each. It may be the marker that ends a transaction, which a consumer
   *   never commits past, so a healthy group can have a lag of 1 indefinitely.
   */
  readonly backlog: "record" | "unreadable" | "marker";
}

/** `all` has the topic's partitions in which the group's offset is below the end. */
export function* stuck(context: Context, topic: string, all: readonly Wait[]): Generator<Finding> {
  // A group that keeps failing before its first commit has its own finding, `failingToStart`.
  const hasOwnFinding = ({ at }: Wait) => at.commitMs === null && isFailingToStart(context.progress);
  const unread = all.filter((wait) => lagAt(wait.at) > 0 && !hasOwnFinding(wait));
  yield* waitingForCluster(context, topic, unread);
  const stall = worstStall(topic, unread);
  if (stall !== null) yield stallFinding(context, stall);
}

/**
 * Selects the partitions in the most serious state; null if all are progressing or blocked by the cluster. If a record
 * is confirmed in some of them, the others are left out, so that the finding names only partitions that are surely
 * stuck.
 */
function worstStall(topic: string, unread: readonly Wait[]): Stall | null {
  const state = STATES.find((one) => one !== "blocked" && unread.some((wait) => wait.state === one));
  if (state === undefined || state === "progressing") return null;
  const inState = unread.filter((wait) => wait.state === state);
  const confirmed = inState.filter(hasRecord);
  const waits = confirmed.length > 0 ? confirmed : inState;
  const first = waits.reduce((oldest, wait) => (wait.sinceMs < oldest.sinceMs ? wait : oldest));
  if (confirmed.length > 0) return { topic, state, waits, first, backlog: "record" };
  const hasSeveralOffsets = waits.some((wait) => wait.at.lastStable - nextOffset(wait) > 1);
  return { topic, state, waits, first, backlog: hasSeveralOffsets ? "unreadable" : "marker" };
}

/** Its members have crashed or been removed from the group at this offset, as opposed to merely being slow. */
const hasFailed = ({ state }: Stall) => state === "crash-looping" || state === "timed-out";

/**
 * The lag proves nothing by itself: it may be a marker, or belong to a sink that holds back its commits by design. The
 * finding then appears only under a cause, such as the sink's own failure.
 */
const isOnlySymptom = ({ owner }: Context, { backlog }: Stall) =>
  backlog === "marker" || owner?.progress === "self-reported";

/** How long the finding must last before it is listed on its own. The state has already waited for an overdue pause. */
function pendingMsOf(context: Context, stall: Stall): number {
  if (isOnlySymptom(context, stall) || stall.state === "busy") return Infinity;
  // The read may yet succeed, and show that there is nothing to consume.
  if (stall.backlog === "unreadable") return PROLONGED_MS;
  // A query or application commits nothing while it restores its state. One without members is not doing that.
  if (context.owner !== undefined && stall.state !== "stopped") return PROLONGED_MS;
  return 0;
}

/** A stall is critical if its consumers fail, or if retention is about to delete the records that it has not read. */
function severityOf({ group, progress }: Context, stall: Stall): Finding["severity"] {
  if (hasFailed(stall)) return "critical";
  if (stall.state === "stopped") return "warning";
  return stall.waits.some((wait) => isAtRisk(wait, progress.activity, group.atMs)) ? "critical" : "warning";
}

/**
 * The partitions that may hold the record that the consumer cannot pass. A consumer that hangs in one partition stops
 * committing in all of its own, and one that crashes takes the whole group with it. The guilty partition is often the
 * last to have advanced, so it may not even be overdue yet.
 */
function suspectPartitions({ group, progress }: Context, stall: Stall): Finding["candidates"] {
  const members = new Set(stall.waits.map(({ at }) => at.member));
  const suspects = hasFailed(stall) ? progress.waits : progress.waits.filter(({ at }) => members.has(at.member));
  // A consumer that has ended may have failed at the first record of a partition in which it has never committed.
  const hasEnded = hasFailed(stall) || stall.state === "stopped";
  return candidatesOf(group, suspects, hasEnded ? [stall.topic, ...progress.exits.topics] : []);
}

/** A read_committed consumer with no confirmed record may just be waiting behind an open transaction. */
function blockingTransactions({ transactions }: Context, { topic, state, waits, backlog }: Stall) {
  if (state === "stopped" || backlog === "record") return null;
  const holds = waits.flatMap(({ at }) => transactions?.holdOf(topic, at.partition) ?? []);
  return holds.length > 0 ? blockedBy(holds) : null;
}

function stallFinding(context: Context, stall: Stall): Finding {
  const { group, subject, owner } = context;
  const { topic, state, waits, first, backlog } = stall;
  const isStopped = state === "stopped";
  const blocking = blockingTransactions(context, stall);
  const candidates = suspectPartitions(context, stall);
  const obstacles = backlog === "record" ? [] : (["transaction-blocking", "replica-damaged"] as const);
  const mayBeWorking = !isStopped && !isOnlySymptom(context, stall) && !group.isRebalancing;
  const finding: Finding = {
    ...onTopic(subject, topic),
    kind: isStopped ? "group-stopped" : "group-stalled",
    severity: severityOf(context, stall),
    title: `${subject.label} ${isStopped ? "has stopped consuming" : "is stalled on"} ${topic}`,
    sinceMs: first.sinceMs,
    busySinceMs: mayBeWorking ? pausedSinceMs(first) : undefined,
    progress: progressOf(group, isStopped ? "stopped" : "stalled", topic, waits),
    evidence: [
      ...(blocking?.evidence ?? []),
      ...abandonmentEvidence(context, topic),
      ...(blocking || state === "crash-looping" ? [] : memberEvidence(context, first)),
      ...waits.map(offsetEvidence),
      ...(backlog === "unreadable" ? ["These offsets could not be read to confirm that they hold records"] : []),
    ],
    // The console offers to skip this record, so it must be one that exists.
    record: backlog === "record" ? nextRecord(first) : null,
    candidates,
    pendingMs: pendingMsOf(context, stall),
    causes: [...(owner?.failures ?? []), ...obstacles.map((kind) => findingKey(kind, { type: "topic", name: topic }))],
    nextStep: blocking?.nextStep ?? STALL_ADVICE,
    ...remedy(context, first, candidates !== undefined),
  };
  return withSharedGroupId(context, topic, finding);
}

/**
 * If two services with different subscriptions share a group id, some clients leave a topic's partitions unassigned. No
 * record is at fault then, and advice to skip one would lose it for nothing.
 */
function withSharedGroupId({ group, subject }: Context, topic: string, finding: Finding): Finding {
  if (group.mixed?.unread.some((one) => one.topic === topic) !== true) return finding;
  const sharedId = findingKey("group-id-shared", subject.resource, String(group.membership.generation));
  return { ...finding, causes: [...(finding.causes ?? []), sharedId], nextStep: SHARED_ID_ADVICE, record: null };
}

/** The partitions in which the cluster, not the consumer, is at fault. They are listed under the cluster's problem. */
function* waitingForCluster({ group, subject }: Context, topic: string, all: readonly Wait[]): Generator<Finding> {
  const waits = all.filter(({ state }) => state === "blocked");
  const obstacle = (waits.find((wait) => wait.obstacle?.kind !== "recovery") ?? waits[0])?.obstacle;
  if (obstacle === undefined) return;
  const finding: Finding = {
    ...onTopic(subject, topic),
    kind: "group-blocked",
    severity: "warning",
    title: `${subject.label} waits for the cluster to consume ${topic}`,
    progress: { ...progressOf(group, "blocked", topic, waits), obstacle },
    evidence: waits.map(offsetEvidence),
    nextStep: obstacle.nextStep,
  };
  yield excused(finding, obstacle);
}

/** The next step and the dismissal, where they differ from those of a plain stall. */
function remedy({ group, progress }: Context, wait: Wait, isAmbiguous: boolean): Partial<Finding> {
  const [topic, { timeout, fix }] = [wait.at.topic.name, progress.exits.client];
  const dismiss = () => void (progress.isBatchJob = true);
  if (wait.state === "crash-looping") {
    const what = `have started ${attemptsAt(wait)} times without passing this offset`;
    return { nextStep: loopAdvice(progress, what, isAmbiguous) };
  }
  if (wait.state === "timed-out") {
    const nextStep = `Restart the consumer if it hangs. Otherwise its work exceeds ${timeout}. ${fix}`;
    return { nextStep, ...(group.members === 0 && { dismiss }) };
  }
  if (wait.state === "stopped" && group.members > 0 && progress.readers.abandonment(topic))
    return {
      nextStep: `Start the consumer of ${topic}. If the group no longer reads it, dismiss this or delete its offsets.`,
      dismiss: () => progress.readers.drop(topic),
    };
  if (wait.state === "stopped") {
    const nextStep =
      group.members === 0
        ? "The group has no members. Fix any crash in their log and start them, or dismiss this if it runs at times."
        : "Its consumers have returned. This clears when they commit.";
    return { nextStep, isFoldable: group.members === 0, dismiss };
  }
  if (!group.isRebalancing) return {};
  return { nextStep: `The group is still rebalancing. Look for members that restart or exceed ${timeout}.` };
}

function offsetEvidence({ at, next }: Wait): string {
  const isLater = next?.timestampMs !== undefined && next.offset > at.committed;
  const later = isLater ? `; its next record is at offset ${next.offset}` : "";
  // It quotes no lag, which would be older than the one beside it on the group's page.
  return `${at.topic.name}-${at.partition} stays at offset ${at.committed}${later}`;
}

/** What the heartbeats and fetches of the partition's member show. */
function memberEvidence({ group, progress }: Context, { at, departure }: Wait): string[] {
  const { timeout, silence } = progress.exits.client;
  if (departure === "processing-timeout") return [`Its member exceeded ${timeout}, and left the group`];
  if (at.member === null && departure === "session-timeout")
    return [`Its member stopped sending heartbeats: it died, or ${silence}`];
  if (at.member === null || at.isFetching === undefined || group.isRebalancing) return [];
  return [`Its member is still in the group, ${at.isFetching ? "and its client fetches" : "but has stopped fetching"}`];
}

function abandonmentEvidence({ group, progress }: Context, topic: string): string[] {
  const abandonment = progress.readers.abandonment(topic);
  if (abandonment === undefined || group.members === 0) return [];
  const end = abandonment.hasExpired ? "timed out" : "left";
  return [`The last member that subscribed to ${topic} ${end}, and the remaining members read other topics`];
}

/** Only a warning: a consumer that starts at the end of an idle topic commits nothing either. */
export function* failingToStart({ group, progress, subject, owner }: Context): Generator<Finding> {
  const { series, topics } = progress.exits;
  if (series === null || !isFailingToStart(progress)) return;
  for (const topic of topics) {
    const partitions = group.readers.has(topic) ? [] : group.unstarted(topic);
    if (partitions[0] === undefined) continue;
    const action = series.cause === "timeout" ? "rebalancing" : "restarting";
    const candidates = candidatesOf(group, progress.waits, topics);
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
      causes: owner?.failures ?? [],
      dismiss: () => void (progress.isBatchJob = true),
    };
  }
}

function loopAdvice({ exits }: GroupProgress, what: string, isAmbiguous: boolean): string {
  const check = isAmbiguous
    ? "The failing record may be in any partition with a lag, and only the consumers' log shows which"
    : "Check their log and the next record";
  const { timeout, fix } = exits.client;
  const cause = exits.series?.cause;
  if (cause === "timeout")
    return `Its consumers ${what}, because they exceed ${timeout} and the group rebalances. ${fix}`;
  const skip = "To skip the record, use Skip record in the console, or stop them and reset the group's offset.";
  if (cause !== "silence") return `Its consumers ${what}. ${check}. ${skip}`;
  return (
    `Its consumers ${what}. They stop sending heartbeats, as after a crash. ${check}. ${skip} ` +
    `If they do not crash, their work exceeds ${timeout}. ${fix}`
  );
}
