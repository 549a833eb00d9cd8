/** Looks up a topic by name in this process's metadata. Unknown and invalid names produce a `Failure`. */
import { checkTopicName, closest } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { fail, type Failure, failureOf } from "../failure.ts";
import { untilMetadata } from "./metadata-wait.ts";
import { requestTopicError, topicDenied } from "./authorization.ts";

/** How long a lookup waits for the metadata of a topic that another node may just have created. */
export const FRESHNESS_MS = 250;

/** How long a process that has just started waits for its first metadata. */
const FIRST_METADATA_MS = 10_000;

/** Throws for an illegal or unknown name, or if this process has no metadata yet. */
export async function findTopic(engine: Engine, name: string): Promise<TopicInfo> {
  checkName(name);
  const known = engine.topic(name);
  if (known !== undefined) return known;
  if (!(await engine.loadTopics([name])))
    fail(failureOf("BROKER_NOT_AVAILABLE", engine.outage()?.reason ?? "no broker is responding", { retriable: true }));
  const hasMetadata = () => engine.brokers().length > 0;
  if (!(await untilMetadata(engine, hasMetadata, performance.now() + FIRST_METADATA_MS)))
    fail(failureOf("BROKER_NOT_AVAILABLE", "this server has not received metadata from any broker yet; retry shortly"));
  await untilMetadata(engine, () => engine.topic(name) !== undefined, performance.now() + FRESHNESS_MS, [name]);
  return engine.topic(name) ?? (await findUncachedTopic(engine, name));
}

/** Returns the current topic of this name, after waiting briefly for the metadata to show a recreation. */
export async function refreshTopic(engine: Engine, { name, topicId }: TopicInfo): Promise<TopicInfo> {
  const isOther = () => engine.topic(name)?.topicId !== topicId;
  await untilMetadata(engine, isOther, performance.now() + FRESHNESS_MS, [name]);
  return findTopic(engine, name);
}

/** Null and undefined stand for any partition. */
type WantedPartitions = readonly (number | null | undefined)[];

export function hasPartitions(topic: TopicInfo, wanted: WantedPartitions): boolean {
  return wanted.every((partition) => (partition ?? -1) < topic.partitions.length);
}

/** Returns the topic, after waiting briefly for partitions that another node may just have added to it. */
export async function awaitPartitions(
  engine: Engine,
  topic: TopicInfo,
  wanted: WantedPartitions,
  requestedAtMs = performance.now(),
): Promise<TopicInfo> {
  if (hasPartitions(topic, wanted)) return topic;
  const current = () => engine.topicById(topic.topicId) ?? topic;
  await untilMetadata(engine, () => hasPartitions(current(), wanted), requestedAtMs + FRESHNESS_MS, [topic.name]);
  return current();
}

/** Like `findTopic`, and throws if the topic lacks the partition. */
export async function findTopicWith(engine: Engine, name: string, partition: number): Promise<TopicInfo> {
  const topic = await awaitPartitions(engine, await findTopic(engine, name), [partition]);
  return topic.partitions[partition] === undefined ? fail(noPartition(topic, partition)) : topic;
}

/** Throws if the name is not a legal topic name. */
export function checkName(name: string): void {
  const problem = checkTopicName(name);
  if (problem !== null) fail(failureOf("INVALID_TOPIC_EXCEPTION", problem, { topic: name.slice(0, 300) }));
}

const COMPARED_MAX = 2_000;

/** Throws if the topic does not exist or is hidden by ACLs. */
async function findUncachedTopic(engine: Engine, name: string): Promise<TopicInfo> {
  const error = await requestTopicError(engine, name);
  if (error === "TOPIC_AUTHORIZATION_FAILED") fail(topicDenied(engine, name));
  // After slow refreshes, an attached engine delays the next one for longer than a lookup waits.
  if (error === "NONE") await engine.reloadMetadata([name]);
  return engine.topic(name) ?? unknownTopic(engine, name);
}

/** Throws, and suggests the most similar existing topic. */
export function unknownTopic(engine: Engine, name: string): never {
  const names: string[] = [];
  for (const topic of engine.topics()) if (names.push(topic.name) >= COMPARED_MAX) break;
  const near = closest(name, names);
  const reason = { kind: "unknown-topic", near: near ?? null } as const;
  fail(
    failureOf("UNKNOWN_TOPIC_OR_PARTITION", `topic ${name} does not exist`, { topic: name, retriable: false, reason }),
  );
}

/** The failure for a partition that the topic does not have. */
export function noPartition(topic: TopicInfo, partition: number): Failure {
  const count = topic.partitions.length;
  return failureOf(
    "UNKNOWN_TOPIC_OR_PARTITION",
    `${topic.name} has no partition ${partition}: it has ${count}, numbered 0 to ${count - 1}`,
    { topic: topic.name, partition, partitions: count, retriable: false },
  );
}
