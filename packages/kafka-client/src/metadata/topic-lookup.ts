/** Looks up a topic by name in this process's metadata. Unknown and invalid names produce a `Failure`. */
import { checkTopicName, closest } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/engine";
import { fail, type Failure, failureOf } from "../failure.ts";
import { untilMetadata } from "./metadata-wait.ts";
import { hiddenTopic } from "./authorization.ts";

/** Another node may have created it a moment ago: metadata gets this long to arrive before the answer is "unknown". */
export const FRESHNESS_MS = 250;

/** A process that has just started knows no broker and no topic: it gets this long to hear of the cluster. */
const FIRST_METADATA_MS = 10_000;

/** Fails for an illegal name, for an unknown one, and while this process knows nothing of the cluster. */
export async function findTopic(engine: Engine, name: string): Promise<TopicInfo> {
  checkName(name);
  const known = engine.topic(name);
  if (known !== undefined) return known;
  if ((await engine.loadTopics?.([name])) === false)
    fail(
      failureOf("BROKER_NOT_AVAILABLE", engine.outage?.()?.reason ?? "no broker is responding", { retriable: true }),
    );
  const hasHeard = () => engine.brokers().length > 0;
  if (!(await untilMetadata(engine, hasHeard, performance.now() + FIRST_METADATA_MS)))
    fail(failureOf("BROKER_NOT_AVAILABLE", "this server has not received metadata from any broker yet; retry shortly"));
  await untilMetadata(engine, () => engine.topic(name) !== undefined, performance.now() + FRESHNESS_MS, [name]);
  return engine.topic(name) ?? (await missingTopic(engine, name));
}

/** The topic that has the name of this one: another where that was created a moment ago and this process hears of it only now. */
export async function refreshTopic(engine: Engine, { name, topicId }: TopicInfo): Promise<TopicInfo> {
  const isOther = () => engine.topic(name)?.topicId !== topicId;
  await untilMetadata(engine, isOther, performance.now() + FRESHNESS_MS, [name]);
  return findTopic(engine, name);
}

/** Fails when the name breaks Kafka's rule. */
export function checkName(name: string): void {
  const wrong = checkTopicName(name);
  if (wrong !== null) fail(failureOf("INVALID_TOPIC_EXCEPTION", wrong, { topic: name.slice(0, 300) }));
}

const COMPARED_MAX = 2_000;

/** Fails: there is no such topic, or this user may not see it. */
async function missingTopic(engine: Engine, name: string): Promise<never> {
  const hidden = await hiddenTopic(engine, name);
  return hidden === null ? unknownTopic(engine, name) : fail(hidden);
}

/** Fails, and names the nearest topic there is. */
export function unknownTopic(engine: Engine, name: string): never {
  const names: string[] = [];
  for (const topic of engine.topics()) if (names.push(topic.name) >= COMPARED_MAX) break;
  const near = closest(name, names);
  const reason = { kind: "unknown-topic", near: near ?? null } as const;
  fail(
    failureOf("UNKNOWN_TOPIC_OR_PARTITION", `topic ${name} does not exist`, { topic: name, retriable: false, reason }),
  );
}

/** For a partition that the topic does not have. */
export function noPartition(topic: TopicInfo, partition: number): Failure {
  const count = topic.partitions.length;
  return failureOf(
    "UNKNOWN_TOPIC_OR_PARTITION",
    `${topic.name} has no partition ${partition}: it has ${count}, numbered 0 to ${count - 1}`,
    { topic: topic.name, partition, partitions: count, retriable: false },
  );
}
