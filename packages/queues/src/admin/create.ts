/** Creates and changes queues. Every step can be repeated, and a queue exists only after the last one (QU1). */
import {
  type ChangeQueueBody,
  type CreateQueueBody,
  expectedProblem,
  httpProblem,
  throwProblem,
  withSideEffects,
} from "@vitrine/api";
import { checkTopicName, isInternalTopic } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import {
  type Admin,
  type ConfigChanges,
  findTopic,
  type GroupDescription,
  KafkaError,
  type NewShareOffset,
  retry,
  startPositions,
  type TopicSpec,
} from "@vitrine/kafka-client";
import type { QueueTarget } from "../backend.ts";
import { unsupported } from "../kafka/problems.ts";
import { invalidSetting, notAQueue, unknownQueue } from "../problems.ts";
import { readTarget } from "../targets.ts";
import { markCreated, wasCreated } from "./creation-marker.ts";
import { changesOf, missingDefaults, settingsOf } from "./settings.ts";
import type { QueueStore } from "./store.ts";

const RETRY_MS = 10_000;
const VISIBLE_MS = 30_000;
/** Room for the headers that a dead letter has in addition to its record. */
const DEAD_LETTER_HEADER_BYTES = 16_384;

/** Null if no group has this id. Fails with 409 if a group of another type has it. */
async function findQueue(admin: Admin, queue: string): Promise<GroupDescription | null> {
  const group = await admin.findShareGroup(queue);
  const other = group === null ? await admin.findGroup(queue) : null;
  return other === null ? group : throwProblem(notAQueue(queue, other.type));
}

export async function requireQueue(admin: Admin, queue: string): Promise<GroupDescription> {
  return (await findQueue(admin, queue)) ?? throwProblem(unknownQueue(queue));
}

/** Creates the queue, or applies the settings to it. Returns whether it was missing. */
export async function putQueue(store: QueueStore, queue: string, body: CreateQueueBody): Promise<boolean> {
  const { admin } = store;
  const existing = await readTarget(admin, queue);
  const isMissing = existing.topics.length === 0;
  if (isMissing) {
    await findQueue(admin, queue);
    checkTopic(await createQueue(store, queue, body), body.topic);
  } else {
    checkTopic(existing, body.topic);
    await changeQueue(store, existing, body);
  }
  return isMissing;
}

/** The target of a receive. An unknown queue is created if `topic` exists (QU3). */
export async function openQueue(store: QueueStore, queue: string, topic = queue): Promise<QueueTarget> {
  const { admin } = store;
  const existing = await readTarget(admin, queue);
  if (existing.topics.length > 0) return existing;
  const group = await findQueue(admin, queue);
  const state = group === null ? "does not exist" : "has no topic that the caller may describe";
  try {
    await findTopic(admin.engine, topic);
  } catch (error) {
    if ((expectedProblem(error)?.status ?? 500) >= 500) throw error;
    throwProblem(unknownQueue(queue, `queue ${queue} ${state}, and there is no topic of that name to create it from`));
  }
  try {
    if (!(await wasCreated(store, queue))) return await createQueue(store, queue, { topic });
    // Another process may have created it just now.
    const created = await readTarget(admin, queue);
    if (created.topics.length > 0) return created;
    return throwProblem({
      ...unknownQueue(queue, `queue ${queue} was deleted, and a receive does not create it again`),
      hint: `PUT /queues/${queue} creates it and runs all of the topic's jobs again; {"from":"latest"} skips them`,
    });
  } catch (error) {
    const problem = expectedProblem(error);
    if (problem?.status !== 403) throw error;
    const detail = `queue ${queue} ${state}, and the caller may not create it: ${problem.detail}`;
    return throwProblem({ ...problem, detail, hint: `an administrator can create it with PUT /queues/${queue}` });
  }
}

export async function changeQueue(store: QueueStore, target: QueueTarget, settings: ChangeQueueBody): Promise<void> {
  const { queue } = target;
  const topics = target.topics.map(({ name }) => name);
  const changes = changesOf(settings);
  const deadLetterTopic = settings.dead_letter_topic ?? null;
  if (deadLetterTopic !== null) {
    checkDeadLetterTopic(deadLetterTopic, topics);
    await store.validateConfigs(queue, changes);
    await ensureDeadLetterTopic(store, deadLetterTopic, topics);
  }
  await store.writeConfigs(queue, changes, topics);
}

async function createQueue(store: QueueStore, queue: string, body: CreateQueueBody): Promise<QueueTarget> {
  const { admin } = store;
  const { topic = queue, from = "earliest" } = body;
  checkTopicField("topic", topic, 'name the queue\'s topic with {"topic":"..."}');
  const configs = await store.readConfigs(queue);
  const defaultDeadLetterTopic = settingsOf(configs).dead_letter_topic ?? `${queue}.dead`;
  const { dead_letter_topic: deadLetterTopic = defaultDeadLetterTopic } = body;
  if (deadLetterTopic !== null) checkDeadLetterTopic(deadLetterTopic, [topic]);
  const changes = [
    ...new Map([...missingDefaults(admin, configs), ...changesOf({ ...body, dead_letter_topic: deadLetterTopic })]),
  ];
  await store.validateConfigs(queue, changes);
  await store.checkStateTopic?.(queue);

  const source = await ensureTopic(admin, { name: topic, partitions: -1, replicationFactor: -1, configs: {} });
  if (store.holdsRecords !== true) await rejectCompacted(admin, topic);
  const finish = async () => {
    if (deadLetterTopic !== null) await ensureDeadLetterTopic(store, deadLetterTopic, [topic]);
    await store.writeConfigs(queue, changes, [topic]);
    await store.initialize(queue, await logOffsets(admin, source, from), () =>
      restoreConfigs(store, queue, changes, topic),
    );
    await restoreConfigs(store, queue, changes, topic);
    await markCreated(store, queue);
    return readTarget(admin, queue);
  };
  const target = await withSideEffects("possible", finish());
  return target.topics.length > 0
    ? target
    : throwProblem(unknownQueue(queue, `queue ${queue} was deleted concurrently`));
}

/** A concurrent deletion of an earlier queue of this name may have removed the configs (QU5). */
async function restoreConfigs(store: QueueStore, queue: string, changes: ConfigChanges, topic: string): Promise<void> {
  const missing = missingDefaults(store.admin, await store.readConfigs(queue));
  if (missing.length > 0) await store.writeConfigs(queue, [...new Map([...missing, ...changes])], [topic]);
}

/** The log start or the high watermark of each partition. */
export async function logOffsets(
  admin: Admin,
  topic: TopicInfo,
  from: "earliest" | "latest",
): Promise<NewShareOffset[]> {
  const positions = await startPositions(admin.engine, {
    topic,
    partitions: topic.partitions.map(({ partition }) => partition),
    start: { from },
    isolation: "uncommitted",
    deadline: performance.now() + RETRY_MS,
  });
  return Array.from(positions, ([partition, { offset }]) => ({ topic: topic.name, partition, startOffset: offset }));
}

/** With `attach --secure`, a new topic stays hidden until the caller's permissions are refreshed. */
async function ensureTopic(admin: Admin, spec: TopicSpec): Promise<TopicInfo> {
  // Cached metadata may still list a topic that another client has deleted.
  if (admin.engine.cache !== null && admin.engine.topic(spec.name) !== undefined)
    await admin.createTopicIfMissing(spec);
  const isRetriable = (error: unknown) =>
    error instanceof KafkaError && error.failure.error === "UNKNOWN_TOPIC_OR_PARTITION";
  return retry(() => admin.ensureTopic(spec), { timeoutMs: VISIBLE_MS, isRetriable });
}

function ensureDeadLetterTopic(store: QueueStore, name: string, sources: readonly string[]): Promise<TopicInfo> {
  const { admin } = store;
  const limits = sources.map((source) => Number(admin.engine.topic(source)?.config.get("max.message.bytes") ?? 0));
  const bytesMax = Math.max(0, ...limits);
  const size = { "max.message.bytes": String(Math.min(2 ** 31 - 1, bytesMax + DEAD_LETTER_HEADER_BYTES)) };
  const configs = { ...(bytesMax > 0 && size), ...(store.holdsRecords !== true && { "retention.ms": "-1" }) };
  return ensureTopic(admin, { name, partitions: 1, replicationFactor: -1, configs });
}

/** Apache Kafka compacts a topic without regard to its share groups (QK13). */
async function rejectCompacted(admin: Admin, topic: string): Promise<void> {
  // A worker's first receive creates the queue, and it may lack the permission to read the topic's configs.
  const configs = await admin
    .describeConfigs({ type: "topic", name: topic }, { names: ["cleanup.policy"] })
    .catch((error: unknown) => {
      if (expectedProblem(error)?.status === 403) return [];
      throw error;
    });
  if (!configs.some(({ name, value }) => name === "cleanup.policy" && value?.includes("compact"))) return;
  const detail = `topic ${topic} is compacted, and Apache Kafka would remove waiting jobs that share a key`;
  throwProblem(unsupported(detail, "use a topic with cleanup.policy=delete"));
}

function checkDeadLetterTopic(name: string, sources: readonly string[]): void {
  const hint = 'name another topic with {"dead_letter_topic":"..."}, or null to discard failed jobs';
  checkTopicField("dead_letter_topic", name, hint);
  if (sources.includes(name))
    throwProblem(
      invalidSetting("dead_letter_topic", `the queue reads ${name}, so failed jobs would never leave it`, hint),
    );
}

function checkTopicField(field: string, name: string, hint: string): void {
  const error = isInternalTopic(name) ? `${name} is an internal topic` : checkTopicName(name);
  if (error !== null) throwProblem(invalidSetting(field, error, hint));
}

/** Fails with 409 unless the queue reads the requested topic. */
export function checkTopic({ queue, topics }: QueueTarget, requested: string | undefined): void {
  const names = topics.map(({ name }) => name);
  if (requested === undefined || names.includes(requested)) return;
  throwProblem(
    httpProblem("queue-exists", `queue ${queue} already exists for topic ${names.join(", ")}, not ${requested}`, {
      hint: "use another name, or delete the queue first",
    }),
  );
}
