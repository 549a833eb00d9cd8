/** Compares the topic of a new stream or table with the cluster's topics. */
import { checkTopicName, closest, CLUSTER_RESOURCE } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import { findTopic, type TopicSpec, untilMetadata } from "@vitrine/kafka-client";
import { type Position, SqlError } from "../language/errors.ts";
import type { TopicSettings } from "../planner/layout.ts";
import { mayDescribe, requireAccess } from "./authorization.ts";
import { CATALOG_TIMEOUT_MS } from "./limits.ts";
import type { PlannedTopic, StatementContext } from "./statement-context.ts";

/** The topics of Kafka, the Schema Registry, Kafka Connect, ksqlDB and this service. */
const SYSTEM_TOPIC =
  /^(?:_vitrine-|_confluent|__confluent|(?:_schemas|__consumer_offsets|__transaction_state|connect[-_](?:configs|offsets|status|statuses))$)/;

export function isSystemTopic(name: string): boolean {
  return SYSTEM_TOPIC.test(name);
}

export function checkWritable(topic: string, at?: Position): void {
  if (isSystemTopic(topic))
    throw new SqlError(`topic ${topic} is internal, so SQL cannot write to it or delete it`, at);
}

/** Unlike the cached metadata, it also finds a topic that was created a moment ago. */
export async function lookUpTopic({ admin }: Pick<StatementContext, "admin">, name: string): Promise<TopicInfo | null> {
  const known = admin.engine.topic(name);
  if (known !== undefined || checkTopicName(name) !== null) return known ?? null;
  return (await admin.topicError(name)) === "UNKNOWN_TOPIC_OR_PARTITION" ? null : findTopic(admin.engine, name);
}

export async function shapeOfTopic(context: StatementContext, name: string): Promise<PlannedTopic | null> {
  const planned = context.plannedTopics.get(name);
  if (planned !== undefined) return planned;
  const topic = await lookUpTopic(context, name);
  if (topic === null) return null;
  return { partitions: topic.partitions.length, replicationFactor: topic.partitions[0]?.replicas.length ?? -1 };
}

export async function visibleTopicNames({ admin: { engine }, session }: StatementContext): Promise<string[]> {
  await engine.loadTopics(null);
  return Array.from(engine.topics(), ({ name }) => name).filter((name) => mayDescribe(session.caller, name));
}

/** Whether the cached metadata had a topic that no longer exists. If so, the cache has dropped it on return. */
async function wasDeleted({ admin, plannedTopics }: StatementContext, name: string): Promise<boolean> {
  const { engine } = admin;
  const cached = engine.topic(name);
  if (cached === undefined || plannedTopics.has(name)) return false;
  // A broker's metadata can lag too. The controller's cannot, but querying it needs the permission to create topics.
  const isMissing = await admin
    .createTopic({ name, partitions: 1, replicationFactor: 1, configs: {} }, { validateOnly: true })
    .catch(async () => (await admin.topicError(name)) === "UNKNOWN_TOPIC_OR_PARTITION");
  if (!isMissing) return false;
  const isDropped = () => engine.topic(name)?.topicId !== cached.topicId;
  if (await untilMetadata(engine, isDropped, performance.now() + CATALOG_TIMEOUT_MS, [name])) return true;
  throw new SqlError(`topic ${name} is being deleted; retry in a moment`, undefined, "notReady");
}

export function requireTopicCreation({ session: { caller } }: StatementContext, name: string, at: Position): void {
  if (!caller.permissions.allows("CREATE", "CLUSTER", CLUSTER_RESOURCE))
    requireAccess(caller, [["CREATE", "TOPIC", name]], at);
}

/** The topic to create, or undefined if it exists and matches the settings. */
export async function planTopic(
  context: StatementContext,
  name: string,
  settings: TopicSettings,
  at: Position,
): Promise<TopicSpec | undefined> {
  const existing = (await wasDeleted(context, name)) ? null : await shapeOfTopic(context, name);
  if (existing !== null) {
    await checkExisting(context, name, existing, settings, at);
    return undefined;
  }
  const { inheritsFrom, cleanupPolicy } = settings;
  const inherited = inheritsFrom === null ? null : await shapeOfTopic(context, inheritsFrom);
  const partitions = settings.partitions ?? inherited?.partitions;
  if (partitions === undefined) {
    const near = closest(name, await visibleTopicNames(context));
    const other = near === undefined ? "" : `did you mean '${near}'? Otherwise `;
    throw new SqlError(`topic ${name} does not exist; ${other}add PARTITIONS to the WITH clause to create it`, at);
  }
  checkWritable(name, at);
  requireTopicCreation(context, name, at);
  const inheritsRetention = inheritsFrom !== null && cleanupPolicy !== "compact";
  const inheritedMs =
    inheritsRetention && settings.retentionMs === null ? await retentionOf(context, inheritsFrom) : undefined;
  const isTooShort = inheritedMs !== -1 && (inheritedMs ?? 0) < (settings.retentionMinMs ?? 0);
  const retentionMs = settings.retentionMs ?? (isTooShort ? settings.retentionMinMs : inheritedMs);
  return {
    name,
    partitions,
    replicationFactor: settings.replicas ?? inherited?.replicationFactor ?? -1,
    configs: {
      "cleanup.policy": cleanupPolicy,
      ...(retentionMs !== undefined && { "retention.ms": `${retentionMs}` }),
    },
  };
}

async function checkExisting(
  context: StatementContext,
  name: string,
  existing: PlannedTopic,
  { partitions, replicas, retentionMs }: TopicSettings,
  at: Position,
): Promise<void> {
  const topic = context.plannedTopics.has(name) ? undefined : context.admin.engine.topic(name);
  if (topic !== undefined && context.state.deletedTopicIds.has(topic.topicId))
    throw new SqlError(`topic ${name} is being deleted; retry in a moment`, undefined, "notReady");
  const compare = (property: string, wanted: number | null, actual: number | undefined) => {
    if (wanted === null || actual === undefined || wanted === actual) return;
    throw new SqlError(
      `topic ${name} exists with ${property}=${actual}, not ${wanted}; remove or change ${property}`,
      at,
    );
  };
  compare("PARTITIONS", partitions, existing.partitions);
  if (topic === undefined) return;
  compare("REPLICAS", replicas, existing.replicationFactor);
  if (retentionMs === null) return;
  requireAccess(context.session.caller, [["DESCRIBE_CONFIGS", "TOPIC", name]], at);
  compare("RETENTION_MS", retentionMs, await retentionOf(context, name));
}

/** Undefined if the topic is only planned, or the service's user may not read its configs. */
async function retentionOf({ admin }: StatementContext, name: string): Promise<number | undefined> {
  if (admin.engine.topic(name) === undefined) return undefined;
  const configs = await admin.describeConfigs({ type: "topic", name }, { names: ["retention.ms"] }).catch(() => []);
  const value = configs[0]?.value ?? null;
  return value === null ? undefined : Number(value);
}
