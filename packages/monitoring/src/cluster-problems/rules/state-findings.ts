/** What the problem list says about each state of a partition (PB12), and about a group that fails to start (PB32). */
import { CRASH_LOOP_STARTS } from "./early-exits.ts";
import { amount, excused, type Finding, findingKey, PROLONGED_MS } from "./finding.ts";
import { candidatesOf, type Context, nextRecord, onTopic, progressOf } from "./group-finding.ts";
import type { GroupProgress } from "./group-progress.ts";
import { STATES } from "./partition-states.ts";
import { isAtRisk } from "./retention-rules.ts";
import { SHARED_ID_ADVICE } from "./shared-group-id.ts";
import { blockedBy } from "./transaction-rules.ts";
import { attemptsAt, hasRecord, lagAt, nextOffset, pausedSinceMs, type Wait } from "./wait.ts";

const STALL_ADVICE = "Check that the consumer commits, and whether it hangs, retries, or has paused the partition.";

const isFailingToStart = ({ isBatchJob, exits }: GroupProgress) =>
  !isBatchJob && (exits.series?.count ?? 0) >= CRASH_LOOP_STARTS;

export function* stuck(context: Context, topic: string, all: readonly Wait[]): Generator<Finding> {
  const { group, progress, subject, owner, transactions } = context;
  const unread = all.filter(({ at }) => lagAt(at) > 0 && (at.commitMs !== null || !isFailingToStart(progress)));
  yield* waitingForCluster(context, topic, unread);
  const state = STATES.find((one) => one !== "blocked" && unread.some((wait) => wait.state === one));
  if (state === undefined || state === "progressing") return;
  const [isStopped, hasFailed] = [state === "stopped", state === "crash-looping" || state === "timed-out"];
  const isConfirmed = unread.some((wait) => wait.state === state && hasRecord(wait));
  const waits = unread.filter((wait) => wait.state === state && hasRecord(wait) === isConfirmed);
  const first = waits.reduce((oldest, wait) => (wait.sinceMs < oldest.sinceMs ? wait : oldest));
  // A single offset may be the marker that ends a transaction.
  const isUnreadable = !isConfirmed && waits.some((wait) => wait.at.lastStable - nextOffset(wait) > 1);
  const isOnlySymptom = (!isConfirmed && !isUnreadable) || owner?.progress === "self-reported";
  const holds = waits.flatMap(({ at }) => transactions?.holdOf(topic, at.partition) ?? []);
  const blocked = holds.length > 0 && !isStopped && !isConfirmed ? blockedBy(holds) : null;
  const isUnassigned = group.mixed?.unread.some((one) => one.topic === topic) === true;
  const isExpiring = !isStopped && waits.some((wait) => isAtRisk(wait, progress.activity, group.atMs));
  // The failing partition is often the last to have advanced, so it may not be overdue yet.
  const members = new Set(waits.map(({ at }) => at.member));
  const suspects = progress.waits.filter(({ at }) => hasFailed || members.has(at.member));
  const candidates = candidatesOf(group, suspects, hasFailed || isStopped ? [topic, ...progress.exits.topics] : []);
  const obstacles = isConfirmed ? [] : (["transaction-blocking", "replica-damaged"] as const);
  yield {
    ...onTopic(subject, topic),
    kind: isStopped ? "group-stopped" : "group-stalled",
    severity: hasFailed || isExpiring ? "critical" : "warning",
    title: `${subject.label} ${isStopped ? "has stopped consuming" : "is stalled on"} ${topic}`,
    sinceMs: first.sinceMs,
    busySinceMs: isStopped || isOnlySymptom || group.isRebalancing ? undefined : pausedSinceMs(first),
    progress: progressOf(group, isStopped ? "stopped" : "stalled", topic, waits),
    evidence: [
      ...(blocked?.evidence ?? []),
      ...abandonmentEvidence(context, topic),
      ...(blocked || state === "crash-looping" ? [] : memberEvidence(context, first)),
      ...waits.map(offsetEvidence),
      ...(isUnreadable ? ["These offsets could not be read to confirm that they hold records"] : []),
    ],
    record: isConfirmed ? nextRecord(first) : null,
    candidates,
    pendingMs: isOnlySymptom || state === "busy" ? Infinity : isUnreadable || (owner && !isStopped) ? PROLONGED_MS : 0,
    causes: [
      ...(owner?.failures ?? []),
      ...obstacles.map((kind) => findingKey(kind, { type: "topic", name: topic })),
      ...(isUnassigned ? [findingKey("group-id-shared", subject.resource, String(group.membership.generation))] : []),
    ],
    nextStep: blocked?.nextStep ?? STALL_ADVICE,
    ...remedy(context, first, candidates !== undefined),
    ...(isUnassigned && { nextStep: SHARED_ID_ADVICE, record: null }),
  };
}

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
