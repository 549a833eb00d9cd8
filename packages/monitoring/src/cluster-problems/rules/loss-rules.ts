/** The losses of records that the controller has recorded (PB22 to PB24). */
import { type DataLoss, describeLostOffsets, durationText, type ProblemResource } from "@vitrine/api";
import { shellWord, upperFirst } from "@vitrine/core";
import type { LossInfo, TopicLosses } from "@vitrine/kafka-client/engine";
import { type Advice, advice, command, joined } from "./advice.ts";
import { amount, CLUSTER, type Evidence, type Finding, findingKey, topicViewers } from "./finding.ts";

type Commits = ReadonlyMap<string, ReadonlyMap<number, { readonly offset: number }>>;
type Groups = readonly { readonly id: string; readonly commits: Commits }[];

const RANGES_PER_LINE = 8;

const STATES = {
  offline: { rank: 0, label: "Offline, and possibly lost" },
  certain: { rank: 1, label: "Lost" },
  possible: { rank: 2, label: "Possibly lost" },
} as const;

const CONSEQUENCES: ReadonlyMap<string, string> = new Map([
  ["__consumer_offsets", "It stores committed offsets: groups and queues may deliver records again, or skip them"],
  ["__transaction_state", "It stores transactions: some may be incomplete or hang, and fenced producers may return"],
  ["_schemas", "It stores schemas: records may be undecodable, and the ids of lost schemas may be assigned again"],
  ["connect-configs", "It stores connector configs: connectors may be missing or outdated"],
  ["connect-offsets", "It stores the offsets of source connectors, which may write records again"],
]);

const REPAIRS: ReadonlyMap<string, string> = new Map([
  ["__consumer_offsets", "Check the offsets of your groups and queues"],
  ["__transaction_state", "Restart transactional producers, and abort any hanging transaction"],
  ["_schemas", "Import the lost schemas with their ids before any others are registered"],
]);
const REPAIR =
  "Reset consumers that had read lost offsets, or they can skip new records. Restart producers that fail with an " +
  "out-of-order sequence number, and produce any missing records again";
const CHECK =
  "The offsets of a possible loss may never have been written: an unused partition has lost nothing. " +
  "Compare the last records with what your clients wrote. If none are missing, only dismiss this problem. Otherwise: ";

/** The condition that the repair depends on. A rebuild's loss becomes `sole-replica` when that broker starts empty. */
function checkOf(losses: readonly DataLoss[]): string {
  return losses.every(({ state, last_offset }) => state === "possible" && last_offset === null) ? CHECK : "";
}

export function dataLossOf(topic: string, loss: LossInfo): DataLoss {
  const { partition, fromOffset, toOffset, state, cause, brokerId, timeMs } = loss;
  const offsets = { first_offset: fromOffset, last_offset: toOffset === null ? null : toOffset - 1 };
  return { topic, partition, ...offsets, state, cause, broker: brokerId, time: timeMs };
}

export function* lossFindings(recorded: readonly TopicLosses[], groups: Groups, nowMs: number): Generator<Finding> {
  const topics = recorded.map(({ topic, losses }) =>
    losses.map((loss) => dataLossOf(topic, loss)).sort((a, b) => STATES[a.state].rank - STATES[b.state].rank),
  );
  for (const [key, affected] of Map.groupBy(topics, (losses) => eventOf(latestOf(losses)).key)) {
    const latest = affected.map(latestOf);
    // An operator accepts each loss separately.
    const isShared = affected.length > 1 && latest[0]!.cause !== "accepted";
    const resets = affected.map((losses) => [...resetAdvice(losses, groups)]);
    if (isShared) yield eventFinding(latest, affected.flat(), resets.flat());
    for (const [at, losses] of affected.entries())
      yield topicFinding(losses, isShared ? [key] : [], resets[at]!, nowMs);
  }
}

/** For one topic. A commit after the loss counts too, because it may follow the skipped records. */
function* resetAdvice(losses: readonly DataLoss[], groups: Groups): Generator<Evidence> {
  const { topic } = losses[0]!;
  const reused = losses.filter(({ cause }) => cause !== "accepted" && cause !== "set-aside");
  const descending = reused.toSorted((a, b) => b.first_offset - a.first_offset);
  const lowest = [...new Map(descending.map((loss) => [loss.partition, loss.first_offset]))];
  for (const { id, commits } of groups.filter((group) => group.commits.has(topic))) {
    const passed = lowest.filter(([partition, offset]) => (commits.get(topic)?.get(partition)?.offset ?? 0) > offset);
    for (const [offset, rows] of Map.groupBy(passed, ([, first]) => first))
      yield {
        ...joined([
          `Group ${id} may miss new records at reused offsets. A reset can repeat records. `,
          "Unless it was reset after the loss, stop it and run ",
          command(`groups reset ${shellWord(id)} --topic ${topic}:${rows.map(([at]) => at).join()} --to ${offset}`),
        ]),
        audience: (viewer) => viewer.canSee("group", id) && viewer.canSee("topic", topic),
      };
  }
}

/** Omits each range that lies within another of the same partition and state. */
function outermost(losses: readonly DataLoss[]): DataLoss[] {
  const byPartition = Map.groupBy(losses, ({ partition }) => partition);
  const covers = (a: DataLoss, b: DataLoss) =>
    a.state === b.state &&
    a.first_offset < b.first_offset &&
    (a.last_offset ?? Infinity) >= (b.last_offset ?? Infinity);
  return losses.filter((loss) => !byPartition.get(loss.partition)!.some((other) => covers(other, loss)));
}

/** The loss that determines a topic's event: one that keeps a partition offline, or else the newest. */
function latestOf(losses: readonly DataLoss[]): DataLoss {
  return losses[0]!.state === "offline" ? losses[0]! : losses.reduce((a, b) => (b.time > a.time ? b : a));
}

function eventOf({ cause, broker, state }: DataLoss) {
  const resource: ProblemResource = cause === "rebuild" ? CLUSTER : { type: "broker", name: String(broker) };
  const part = state === "offline" ? state : cause;
  return { resource, part, key: findingKey("data-loss", resource, part) };
}

/** Its title, severity and next step do not depend on the topics, because a viewer may see only some of them. */
function eventFinding(latest: readonly DataLoss[], losses: readonly DataLoss[], evidence: Evidence[]): Finding {
  const first = latest[0]!;
  const { resource, part } = eventOf(first);
  const isOffline = first.state === "offline";
  const check = first.cause === "diverged" ? "" : CHECK;
  const event = first.cause === "rebuild" ? "the cluster was rebuilt without their in-sync replicas" : causeText(first);
  return {
    kind: "data-loss",
    resource,
    part,
    severity: isOffline ? "critical" : "warning",
    sinceMs: earliestMs(latest),
    title: `Several topics ${isOffline ? "are offline" : "may be missing records"}: ${event}`,
    evidence,
    nextStep: isOffline
      ? restoreStep(first.broker, advice`${acceptLoss("TOPIC", "N")} for each partition`)
      : `${check}${REPAIR}. Then dismiss this problem, which dismisses the losses of all its topics.`,
    audience: (viewer) => latest.filter(({ topic }) => viewer.canSee("topic", topic)).length > 1,
    losses,
  };
}

/** `losses` has the most severe first. */
function topicFinding(losses: readonly DataLoss[], causes: string[], resets: Evidence[], nowMs: number): Finding {
  const ranges = outermost(losses);
  const worst = ranges[0]!;
  const { topic, state } = worst;
  const what = {
    offline: "has a damaged file that may hold the only copy of records",
    certain: "has lost records",
    possible: "may have lost records",
  }[state];
  const more = ranges.length > 1 ? `, and ${amount(ranges.length - 1, "more range")}` : "";
  const lines = Map.groupBy(ranges, (loss) => `${loss.state}/${loss.cause}/${loss.broker}`);
  const consequence = CONSEQUENCES.get(topic);
  return {
    kind: "data-loss",
    resource: { type: "topic", name: topic },
    severity: state === "possible" ? "warning" : "critical",
    sinceMs: earliestMs(losses),
    // A symptom may be shown by its title alone, so the title has offsets too.
    title: `Topic ${topic} ${what}: ${rangeText(worst)}${more}`,
    evidence: [
      ...(consequence === undefined ? [] : [consequence]),
      ...lines.values().map((line) => evidenceLine(line, nowMs)),
      ...resets,
    ],
    nextStep:
      state === "offline"
        ? restoreStep(worst.broker, acceptLoss(topic, worst.partition))
        : `${checkOf(losses)}${REPAIRS.get(topic) ?? REPAIR}. Then dismiss this problem.`,
    audience: topicViewers(topic),
    causes,
    losses,
  };
}

function evidenceLine(losses: readonly DataLoss[], nowMs: number): string {
  const first = losses[0]!;
  const ranges = losses.slice(0, RANGES_PER_LINE).map(rangeText);
  if (losses.length > RANGES_PER_LINE) ranges.push(`and ${losses.length - RANGES_PER_LINE} more`);
  const timeMs = earliestMs(losses);
  const time = timeMs === null ? "" : ` (${durationText(nowMs - timeMs)} ago)`;
  return `${upperFirst(causeText(first))}${time}. ${STATES[first.state].label}: ${ranges.join("; ")}`;
}

function causeText({ cause, broker }: DataLoss): string {
  switch (cause) {
    case "sole-replica":
      return `broker ${broker} had the only replica, and returned without all its data`;
    case "unclean-election":
      return `broker ${broker} became the leader although no replica was known to be complete`;
    case "diverged":
      return `broker ${broker} held records that the leader lacks`;
    case "set-aside":
      return `broker ${broker} set a damaged file aside`;
    case "accepted":
      return `an operator gave up damaged offsets on broker ${broker}`;
    case "rebuild":
      return `the cluster was rebuilt without an in-sync replica, and broker ${broker} became the leader`;
  }
}

function restoreStep(broker: number, giveUp: Advice): Advice {
  return joined([
    `Put a good copy of the file back and restart broker ${broker}, whose log names the file. `,
    advice`To continue without its records, run ${giveUp}.`,
  ]);
}

export function acceptLoss(topic: string, partition: number | string): Advice {
  return command(`topics accept-loss ${topic} --partition ${partition}`);
}

const rangeText = (loss: DataLoss) => `${describeLostOffsets(loss)} of partition ${loss.partition}`;

/** The time is 0 if the controller had no wall clock. */
function earliestMs(losses: readonly DataLoss[]): number | null {
  return losses.reduce((earliest, { time }) => Math.min(earliest, time), Infinity) || null;
}
