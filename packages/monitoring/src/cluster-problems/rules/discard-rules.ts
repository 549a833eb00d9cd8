/** Records that a former leader had acknowledged with acks=0 or acks=1, and then truncated (PB92, PB93). */
import { describeSpans, durationText, type ProblemResource } from "@vitrine/api";
import type { DiscardInfo, TopicDiscards } from "@vitrine/kafka-client/engine";
import { advice, command } from "./advice.ts";
import { amount, CLUSTER, type Evidence, type Finding, findingKey, topicViewers } from "./finding.ts";

const RANGES_PER_LINE = 8;

const EXPLANATION =
  "With acks=0 or acks=1, a write counts as successful before any follower has copied it. " +
  "Producers may have been told that these records were written, and then do not send them again";
const REMEDY =
  "Check which records are missing before you produce them again, because a producer that received no response " +
  "may have retried. To prevent this, use acks=all in the producers, and min.insync.replicas=2 or more on a topic " +
  "with three replicas. Then dismiss this problem";

export function* discardFindings(recorded: readonly TopicDiscards[], nowMs: number): Generator<Finding> {
  const topics = recorded
    .map((topic) => ({ ...topic, discards: topic.discards.filter(({ acknowledged }) => acknowledged > 0) }))
    .filter(({ discards }) => discards.length > 0);
  for (const [brokerId, affected] of Map.groupBy(topics, ({ discards }) => soleBrokerOf(discards))) {
    const resource: ProblemResource = brokerId === null ? CLUSTER : { type: "broker", name: String(brokerId) };
    const isShared = affected.length > 1;
    if (isShared) yield sharedFinding(resource, affected);
    for (const topic of affected)
      yield topicFinding(topic, isShared ? [findingKey("writes-discarded", resource)] : [], nowMs);
  }
}

/** Null if several brokers discarded records, or may have: a merged discard remembers only its latest broker. */
function soleBrokerOf(discards: readonly DiscardInfo[]): number | null {
  const { brokerId } = discards[0]!;
  return discards.every((one) => one.brokerId === brokerId && one.mergedCount === undefined) ? brokerId : null;
}

/** It has no figures, because a viewer may see only some of the topics. */
function sharedFinding(resource: ProblemResource, affected: readonly TopicDiscards[]): Finding {
  const leaders = resource.type === "broker" ? `former leader ${resource.name}` : "their former leaders";
  return {
    kind: "writes-discarded",
    resource,
    severity: "warning",
    sinceMs: earliestMs(affected.map(({ discards }) => newestOf(discards))),
    title: `Several topics lost records written with acks=0 or acks=1 (discarded by ${leaders})`,
    evidence: [EXPLANATION, advice`To list all ranges of a topic, run ${command("topics describe TOPIC")}`],
    nextStep: `${REMEDY}, which dismisses it for all its topics.`,
    audience: (viewer) => affected.filter(({ topic }) => viewer.canSee("topic", topic)).length > 1,
    discardedIn: affected.map(({ topicId }) => topicId),
  };
}

function topicFinding({ topicId, topic, discards }: TopicDiscards, causes: string[], nowMs: number): Finding {
  const resource: ProblemResource = { type: "topic", name: topic };
  const more = discards.length > 1 ? `, and ${amount(discards.length - 1, "more range")}` : "";
  const lost = `${countText(discards)} written with acks=0 or acks=1`;
  const lines = Map.groupBy(discards, ({ brokerId, cause, mergedCount }) =>
    mergedCount === undefined ? `${brokerId}/${cause}` : "merged",
  );
  const evidence: Evidence[] = [EXPLANATION, ...lines.values().map((line) => evidenceLine(line, nowMs))];
  if (lines.values().some((line) => line.length > RANGES_PER_LINE))
    evidence.push(advice`To list all ${amount(discards.length, "range")}, run ${command(`topics describe ${topic}`)}`);
  return {
    kind: "writes-discarded",
    resource,
    severity: "warning",
    sinceMs: earliestMs(discards),
    // A symptom may be shown by its title alone, so the title has offsets too. They are in parentheses, because the
    // problem's age may follow, and "1 more range for 5 s" would be misread.
    title: `Topic ${topic} lost ${lost} (${rangeText(discards[0]!)}${more})`,
    evidence,
    nextStep: `${REMEDY}.`,
    audience: topicViewers(topic),
    // After an unclean election, acks=all would not have been enough, and the topic's loss says what else to do.
    causes: discards.every(({ cause }) => cause === "unclean-election")
      ? [findingKey("data-loss", resource), ...causes]
      : causes,
    discardedIn: [topicId],
  };
}

function evidenceLine(discards: readonly DiscardInfo[], nowMs: number): string {
  const ranges = discards.slice(0, RANGES_PER_LINE).map((one) => `${rangeText(one)} (${countText([one])})`);
  if (discards.length > RANGES_PER_LINE) ranges.push(`and ${discards.length - RANGES_PER_LINE} more`);
  const timeMs = earliestMs(discards);
  const time = timeMs === null ? "" : ` ${durationText(nowMs - timeMs)} ago`;
  return `${causeText(discards[0]!)}${time}: ${ranges.join("; ")}`;
}

function causeText({ cause, brokerId, mergedCount }: DiscardInfo): string {
  if (mergedCount !== undefined) return "Earlier leader changes discarded records, the first";
  switch (cause) {
    case "leader-change":
      return `Broker ${brokerId} lost its leadership before its last records were copied, and discarded them`;
    case "restart":
      return `Broker ${brokerId} stopped before its last records were copied, and discarded them after a restart`;
    case "unclean-election":
      return `Broker ${brokerId} was replaced by a leader that was not in sync, and discarded its last records`;
  }
}

function countText(discards: readonly DiscardInfo[]): string {
  const total = discards.reduce((sum, { acknowledged }) => sum + acknowledged, 0);
  return `${discards.every(({ isExact }) => isExact) ? "" : "up to "}${amount(total, "record")}`;
}

/** Says "among" if the range also has records that were never acknowledged, or never truncated. */
function rangeText({ partition, fromOffset, toOffset, acknowledged, mergedCount }: DiscardInfo): string {
  const offsets = describeSpans([{ first_offset: fromOffset, last_offset: toOffset - 1 }]);
  const isWhole = mergedCount === undefined && acknowledged === toOffset - fromOffset;
  return `${isWhole ? "" : "among "}${offsets} of partition ${partition}`;
}

function newestOf(discards: readonly DiscardInfo[]): DiscardInfo {
  return discards.reduce((a, b) => (b.metadataOffset > a.metadataOffset ? b : a));
}

/** The time is 0 if the controller had no wall clock. */
function earliestMs(discards: readonly DiscardInfo[]): number | null {
  return discards.reduce((earliest, { timeMs }) => Math.min(earliest, timeMs), Infinity) || null;
}
