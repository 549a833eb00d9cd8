/** Creates and validates the topics of an application (SG5 to SG8). Several instances may do so at the same time. */
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, isRetriable, KafkaError, retry, type TopicSpec, untilMetadata } from "@vitrine/kafka-client";
import { type ProcessingConfig, StreamsError, TopologyError } from "../api/errors.ts";
import { deadLetterTopic } from "../core/dead-letters.ts";
import type { TopologyPlan } from "../core/plan.ts";
import { changelogsOf, externalSourcesOf, layoutOf, sinkTopicsOf, type TaskLayout } from "./assignment/task-layout.ts";

const SETUP_TIMEOUT_MS = 60_000;
const AUTO_CREATION_TIMEOUT_MS = 15_000;
const POLICY = "cleanup.policy";
const AUTO_CREATE = "auto.create.topics.enable";
const CHANGELOG_CONFIGS = { [POLICY]: "compact", "message.timestamp.type": "CreateTime" };
/** Records are deleted once they are processed, never by age. */
const REPARTITION_CONFIGS = {
  ...CHANGELOG_CONFIGS,
  [POLICY]: "delete",
  "retention.ms": "-1",
  "segment.bytes": "52428800",
};
/** A record may be there because it is too large for another topic. */
const OWN_DEAD_LETTER_TOPIC = {
  partitions: 1,
  configs: { [POLICY]: "delete", "retention.ms": "-1", "retention.bytes": "-1", "max.message.bytes": "8388608" },
};

export interface TopicSettings extends ProcessingConfig {
  /** Default: -1, the broker's default. */
  readonly replicationFactor?: number | undefined;
  /** Whether the broker may create missing source and sink topics. Default: true. */
  readonly allowsAutoCreation?: boolean;
  /** The dead-letter topic is deleted with the application, and keeps its records until then. */
  readonly ownsDeadLetterTopic?: boolean;
  readonly warn?: (message: string) => void;
}

/**
 * Call it once, before creating the `StreamsGroup`. When it returns, the engine's metadata has every source, sink
 * (unless chosen per record), repartition, changelog and dead-letter topic.
 */
export function prepareTopics(
  engine: Engine,
  plan: TopologyPlan,
  settings: TopicSettings,
  signal?: AbortSignal,
): Promise<TaskLayout> {
  // A topic that another instance has just created may be unknown to some brokers.
  const isTransient = (error: unknown) =>
    isRetriable(error) || hasError(error, "UNKNOWN_TOPIC_OR_PARTITION") || hasError(error, "TOPIC_ALREADY_EXISTS");
  const options = { timeoutMs: SETUP_TIMEOUT_MS, backoffMs: 200, signal, isRetriable: isTransient };
  return retry(() => prepare(new Admin(engine), plan, settings), options);
}

export const MOVED_KEYS_ADVICE =
  "Existing records stay in their partitions, so also read a table with table(topic, { repartition: true }), and a " +
  "stream with stream(topic).repartition()";

export function resetAdvice(applicationId: string): string {
  return `stop all instances and run "vitrine streams reset ${applicationId}", which deletes the application's state`;
}

async function prepare(admin: Admin, plan: TopologyPlan, settings: TopicSettings): Promise<TaskLayout> {
  const { engine } = admin;
  const { applicationId, repartitionTopics } = plan;
  const { replicationFactor = -1 } = settings;
  const internal = new Map<string, TopicSpec["configs"]>();
  for (const topic of repartitionTopics.keys()) internal.set(topic, REPARTITION_CONFIGS);
  for (const { changelogTopic, definition } of plan.subtopologies.flatMap(changelogsOf))
    internal.set(changelogTopic, { ...CHANGELOG_CONFIGS, ...definition.changelogConfigs });
  const sinks = plan.subtopologies.flatMap(sinkTopicsOf).filter((topic) => !repartitionTopics.has(topic));
  const external = [...new Set([...externalSourcesOf(plan), ...sinks])];
  await engine.loadTopics([...external, ...internal.keys()]);
  const missing = external.filter((topic) => engine.topic(topic) === undefined);
  await requireTopics(admin, missing, settings.allowsAutoCreation ?? true);
  // With auto-creation, a misspelled source topic would otherwise look like one without input.
  for (const topic of externalSourcesOf(plan))
    if (missing.includes(topic)) settings.warn?.(`source topic ${topic} did not exist, so the broker created it`);

  const layout = layoutOf(plan, (topic) => engine.topic(topic)?.partitions.length);
  await Promise.all(
    Array.from(internal, ([name, configs]) => {
      const partitions = layout.partitionCounts.get(name)!;
      return ensureInternalTopic(admin, { name, partitions, replicationFactor, configs }, applicationId);
    }),
  );
  if (mayDeadLetter(settings)) {
    const name = deadLetterTopic({ applicationId, config: settings });
    const shape = settings.ownsDeadLetterTopic ? OWN_DEAD_LETTER_TOPIC : { partitions: -1, configs: {} };
    await admin.ensureTopic({ name, replicationFactor, ...shape });
  }
  if (settings.lateRecordTopic !== undefined)
    await admin.ensureTopic({ name: settings.lateRecordTopic, partitions: -1, replicationFactor, configs: {} });
  return layout;
}

function mayDeadLetter(config: ProcessingConfig): boolean {
  return [
    config.deserializationExceptionHandler,
    config.processingExceptionHandler,
    config.productionExceptionHandler,
  ].some((handler) => typeof handler === "function" || handler === "dead-letter");
}

/** SG5. A broker's response does not say whether it has started to create a topic, so its config is consulted. */
async function requireTopics(admin: Admin, topics: readonly string[], allowAutoCreation: boolean): Promise<void> {
  if (topics.length === 0) return;
  const { engine } = admin;
  const errors = await Promise.all(topics.map((topic) => admin.topicError(topic, { allowAutoCreation })));
  const denied = topics.filter((_, index) => errors[index] === "TOPIC_AUTHORIZATION_FAILED");
  if (denied.length > 0)
    throw new StreamsError(
      `this user is not authorized to describe or create these topics: ${denied.join(", ")}; create them, and grant access to them`,
    );
  const isDisabled =
    !allowAutoCreation || (await admin.brokerConfigs([AUTO_CREATE])).get(AUTO_CREATE)?.value === "false";
  const absent = isDisabled ? topics.filter((_, index) => errors[index] === "UNKNOWN_TOPIC_OR_PARTITION") : [];
  const missing = () => topics.filter((topic) => engine.topic(topic) === undefined);
  const deadlineMs = performance.now() + AUTO_CREATION_TIMEOUT_MS;
  if (absent.length === 0 && (await untilMetadata(engine, () => missing().length === 0, deadlineMs, topics))) return;
  throw new StreamsError(
    `these source or sink topics do not exist, and the broker did not create them: ${missing().join(", ")}; create them first`,
  );
}

/** Another instance may create the topic first, so an existing one is accepted if it is compatible (SG6, SG7). */
async function ensureInternalTopic(admin: Admin, spec: TopicSpec, applicationId: string): Promise<void> {
  const { name } = spec;
  const count = (await admin.ensureTopic(spec)).partitions.length;
  if (count !== spec.partitions)
    throw new TopologyError(
      `internal topic ${name} has ${count} partitions, but the topology needs ${spec.partitions}, ` +
        `probably because a source topic's partition count changed; ${resetAdvice(applicationId)}. ${MOVED_KEYS_ADVICE}`,
    );
  const expected = spec.configs[POLICY]!;
  const actual = await cleanupPolicyOf(admin, name);
  if (actual === null) return;
  const losesRecords = actual.includes("delete") && !expected.includes("delete");
  if (losesRecords || actual.includes("compact") !== expected.includes("compact"))
    throw new TopologyError(
      `internal topic ${name} has ${POLICY}=${actual}, but needs ${expected}; change the config, or ${resetAdvice(applicationId)}`,
    );
}

/** Null without the permission to read it, which Java's Kafka Streams does not need either. */
async function cleanupPolicyOf(admin: Admin, name: string): Promise<string | null> {
  try {
    const configs = await admin.describeConfigs({ type: "topic", name }, { names: [POLICY] });
    return configs.find((config) => config.name === POLICY)?.value ?? null;
  } catch (error) {
    if (hasError(error, "TOPIC_AUTHORIZATION_FAILED")) return null;
    throw error;
  }
}

function hasError(error: unknown, name: KafkaError["failure"]["error"]): boolean {
  return error instanceof KafkaError && error.failure.error === name;
}
