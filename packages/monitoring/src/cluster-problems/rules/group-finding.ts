/** The parts that all findings about a group share. */
import type { ProblemResource } from "@vitrine/api";
import { type Audience, type Finding, findingKey, type GroupAlarm } from "./finding.ts";
import type { GroupFacts } from "./group-facts.ts";
import type { GroupProgress } from "./group-progress.ts";
import type { Needs } from "./obstacles.ts";
import type { TransactionRules } from "./transaction-rules.ts";
import { nextOffset, type Wait } from "./wait.ts";

/** The connector, query or Streams application that consumes as a group. */
export interface GroupOwner {
  /** Replaces a hidden group in findings. */
  readonly subject: Subject;
  /** self-reported: it may hold back commits by design, so its lag is only a symptom of its own failures. */
  readonly progress: "paused" | "self-reported" | "expected";
  readonly failures: readonly string[];
  /** A query or application commits only after it has written its results, so it also waits for its output topics. */
  readonly needs?: Needs;
}

export interface Subject {
  readonly resource: ProblemResource;
  /** Such as "Group billing". */
  readonly label: string;
  readonly audience: Audience;
}

export interface Context {
  readonly group: GroupFacts;
  readonly progress: GroupProgress;
  readonly subject: Subject;
  readonly owner: GroupOwner | undefined;
  readonly transactions: TransactionRules | undefined;
}

export function onTopic(
  { resource, audience }: Subject,
  topic: string,
): Pick<Finding, "resource" | "part" | "audience"> {
  return { resource, part: topic, audience: (viewer) => audience(viewer) && viewer.canSee("topic", topic) };
}

export function progressOf({ id }: GroupFacts, status: GroupAlarm["status"], topic: string, waits: readonly Wait[]) {
  return { group: id, status, topic, partitions: waits.map(({ at }) => at.partition) };
}

export function nextRecord(wait: Wait) {
  return { topic: wait.at.topic.name, partition: wait.at.partition, offset: nextOffset(wait) };
}

const CANDIDATES_MAX = 200;

/** A consumer that fails in one partition starves its others, and their offsets look the same (PB12). */
export function candidatesOf(group: GroupFacts, waits: Iterable<Wait>, unstartedTopics: Iterable<string>) {
  const all = [
    ...[...waits].filter((wait) => nextOffset(wait) < wait.at.end).map(nextRecord),
    ...[...unstartedTopics].flatMap((topic) => group.unstarted(topic).map(({ partition }) => ({ topic, partition }))),
  ];
  const distinct = new Map(all.map(({ topic, partition }) => [`${topic}/${partition}`, { topic, partition }]));
  return distinct.size > 1 ? [...distinct.values()].slice(0, CANDIDATES_MAX) : undefined;
}

/** A stalled member that was removed from its group gets errors for its old id. */
export function withStallCauses(one: Finding, all: readonly Finding[]): Finding {
  if (one.kind !== "requests-rejected" || !/MEMBER_(ID|EPOCH)\/group/.test(one.part ?? "")) return one;
  const stalls = all.filter(({ kind, progress }) => kind === "group-stalled" && progress?.group === one.resource.name);
  return { ...one, causes: stalls.map(({ kind, resource, part }) => findingKey(kind, resource, part)) };
}
