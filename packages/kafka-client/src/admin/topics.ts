/**
 * Creates, extends and deletes topics. All but `autoCreateTopic` wait for this process's metadata to show the change.
 */
import { errorFromCode, errorInfo, type ErrorName, type Uuid, ZERO_UUID } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  type DeleteTopicsRequest,
  FORCE_DELETION_TAG,
  newCreatePartitionsRequest,
  newCreateTopicsRequest,
  newDeleteTopicsRequest,
  newDescribeTopicPartitionsRequest,
  newMetadataRequest,
  numberTag,
} from "@vitrine/protocol/types";
import {
  ADMIN_MS,
  awaitMetadata,
  brokerCall,
  type ChangeOptions,
  check,
  controllerCall,
  isRetriableControllerError,
} from "../requests/admin-call.ts";
import { Attempts } from "../requests/attempts.ts";
import { fail, failureOf, KafkaError } from "../failure.ts";
import { informativeMessage } from "../metadata/authorization.ts";
import { storableTopicId } from "../metadata/topic-ids.ts";
import { pollUntil } from "../retry.ts";
import { findTopic } from "../metadata/topic-lookup.ts";

export interface TopicSpec {
  readonly name: string;
  /** -1 selects the cluster's default, here and for `replicationFactor`. */
  readonly partitions: number;
  readonly replicationFactor: number;
  /** Replicas by partition number. Without them the controller assigns the replicas. */
  readonly assignments?: Readonly<Record<string, readonly number[]>>;
  readonly configs: Readonly<Record<string, string>>;
}

export async function topicError(engine: Engine, name: string, allowAutoTopicCreation: boolean): Promise<ErrorName> {
  const request = newMetadataRequest({ topics: [{ name, topicId: ZERO_UUID }], allowAutoTopicCreation });
  const { topics } = await brokerCall(engine, ApiKey.Metadata, request, null);
  return errorFromCode(topics[0]?.errorCode ?? 0).name;
}

export interface ExpectedTopic {
  readonly name: string;
  /** The minimum count, or 0 if the topic is deleted. */
  readonly partitions: number;
}

/** A frozen broker must not hold up a response. */
const PROPAGATION_MS = 2_000;

export async function awaitOnAllBrokers(engine: Engine, { name, partitions }: ExpectedTopic): Promise<void> {
  const request = newMetadataRequest({ topics: [{ name, topicId: ZERO_UUID }], allowAutoTopicCreation: false });
  const isApplied = async (node: number) => {
    const result = await engine.call(ApiKey.Metadata, request, { to: { node }, timeoutMs: PROPAGATION_MS });
    const count = result.ok ? (result.body.topics[0]?.partitions.length ?? 0) : partitions;
    return (partitions === 0 ? count === 0 : count >= partitions) || null;
  };
  const brokers = engine.brokers().filter(({ fenced }) => !fenced);
  await Promise.all(brokers.map(({ id }) => pollUntil(() => isApplied(id), { timeoutMs: PROPAGATION_MS })));
}

export async function eligibleLeaders(engine: Engine, name: string) {
  const found = new Map<number, Record<"elr" | "lastKnownElr", readonly number[] | null>>();
  let request = newDescribeTopicPartitionsRequest({ topics: [{ name }], cursor: null });
  try {
    do {
      const { topics, nextCursor } = await brokerCall(engine, ApiKey.DescribeTopicPartitions, request, null);
      for (const { partitionIndex, eligibleLeaderReplicas: elr, lastKnownElr } of topics[0]?.partitions ?? [])
        found.set(partitionIndex, { elr, lastKnownElr });
      request = { ...request, cursor: nextCursor };
    } while (request.cursor !== null && !found.has(request.cursor.partitionIndex));
  } catch (error) {
    if (!(error instanceof KafkaError && error.failure.error === "UNSUPPORTED_VERSION")) throw error;
  }
  return found;
}

function creatableTopic({ name, partitions, replicationFactor, assignments = {}, configs }: TopicSpec) {
  return {
    name,
    numPartitions: partitions,
    replicationFactor,
    assignments: Object.entries(assignments).map(([partition, brokerIds]) => ({
      partitionIndex: Number(partition),
      brokerIds,
    })),
    configs: Object.entries(configs).map(([setting, value]) => ({ name: setting, value })),
  };
}

export async function createTopic(engine: Engine, spec: TopicSpec, { validateOnly = false }): Promise<boolean> {
  const { name } = spec;
  const request = newCreateTopicsRequest({ topics: [creatableTopic(spec)], timeoutMs: ADMIN_MS, validateOnly });
  const attempts = new Attempts();
  const response = await controllerCall(engine, ApiKey.CreateTopics, request, ({ topics }) => topics[0], attempts);
  const { errorCode = -1, errorMessage = null } = response.topics[0] ?? {};
  if (errorFromCode(errorCode).name === "TOPIC_ALREADY_EXISTS") {
    // An earlier attempt may have created it. Callers compare the topic with what they requested, if they can see it.
    const isVisible = await awaitMetadata(engine, () => engine.topic(name) !== undefined, [name]);
    if (isVisible || !attempts.mayBeApplied) return false;
    fail(attempts.failure(failureOf("TOPIC_ALREADY_EXISTS", `topic ${name} already exists`, { topic: name })));
  }
  attempts.checkResponse(response, `cannot create topic ${name}`);
  check(errorCode, errorMessage, `cannot create topic ${name}`, { topic: name });
  const createdId = response.topics[0]?.topicId ?? ZERO_UUID;
  const isReady = () => {
    const topic = engine.topic(name);
    // The metadata may still have a deleted topic of this name.
    const isCreated = createdId === ZERO_UUID || (storableTopicId(topic) ?? createdId) === createdId;
    return isCreated && topic?.partitions.every(({ leader }) => leader !== -1) === true;
  };
  if (!validateOnly) await awaitMetadata(engine, isReady, [name]);
  return true;
}

/** Only the controller knows whether a topic still exists: even reloaded metadata comes from a broker that may lag. */
export async function createTopicIfMissing(engine: Engine, spec: TopicSpec, options: ChangeOptions): Promise<boolean> {
  const isListed = engine.topic(spec.name) !== undefined;
  if (isListed && (!engine.hasQuorum() || engine.isReadOnly)) return false;
  try {
    return await createTopic(engine, spec, options);
  } catch (error) {
    if (isListed && error instanceof KafkaError && error.failure.error.endsWith("_AUTHORIZATION_FAILED")) return false;
    throw error;
  }
}

export async function ensureTopic(engine: Engine, spec: TopicSpec): Promise<TopicInfo> {
  await engine.loadTopics([spec.name]);
  const known = engine.topic(spec.name);
  if (known !== undefined) return known;
  await createTopic(engine, spec, {});
  return findTopic(engine, spec.name);
}

export async function autoCreateTopic(
  engine: Engine,
  name: string,
  timeoutMs: number,
  configs: Readonly<Record<string, string>>,
): Promise<boolean> {
  const topics = [creatableTopic({ name, partitions: -1, replicationFactor: -1, configs })];
  const request = newCreateTopicsRequest({ topics, timeoutMs });
  const result = await engine.call(ApiKey.CreateTopics, request, { to: "controller", timeoutMs });
  // Creation is idempotent, so a lost response does no harm.
  if (!result.ok) return false;
  const { errorCode = -1, errorMessage = null } = result.body.topics[0] ?? {};
  const error = errorFromCode(errorCode).name;
  if (error === "NONE" || error === "TOPIC_ALREADY_EXISTS") return true;
  if (isRetriableControllerError(error)) return false;
  const reason = informativeMessage(error, errorMessage) ?? errorInfo(error).message;
  return fail(failureOf(error, `${name} does not exist and cannot be created: ${reason}`, { topic: name }));
}

export async function createPartitions(
  engine: Engine,
  name: string,
  count: number,
  { validateOnly = false, errorPrefix = `cannot increase the partition count of ${name} to ${count}` }: ChangeOptions,
): Promise<void> {
  const topics = [{ name, count, assignments: null }];
  const request = newCreatePartitionsRequest({ topics, timeoutMs: ADMIN_MS, validateOnly });
  const attempts = new Attempts();
  const response = await controllerCall(engine, ApiKey.CreatePartitions, request, (body) => body.results[0], attempts);
  const { errorCode = -1, errorMessage = null } = response.results[0] ?? {};
  const visibleCount = () => engine.topic(name)?.partitions.length ?? 0;
  // This is also the error for a retry of a request that was applied.
  const mayBeRepeat = attempts.mayBeApplied && errorFromCode(errorCode).name === "INVALID_PARTITIONS";
  if (mayBeRepeat && (await awaitMetadata(engine, () => visibleCount() >= count, [name])) && visibleCount() === count)
    return;
  attempts.checkResponse(response, errorPrefix);
  check(errorCode, errorMessage, errorPrefix, { topic: name });
  if (!validateOnly) await awaitMetadata(engine, () => visibleCount() >= count, [name]);
}

export interface DeleteTopicOptions {
  /** Vitrine's controller otherwise protects the Schema Registry's topic. Apache Kafka ignores this. */
  readonly force?: boolean;
}

function deleteRequest(
  fields: Partial<DeleteTopicsRequest>,
  { force = false }: DeleteTopicOptions,
): DeleteTopicsRequest {
  const request = newDeleteTopicsRequest({ ...fields, timeoutMs: ADMIN_MS });
  return force ? { ...request, unknownTags: [numberTag(FORCE_DELETION_TAG, 1)] } : request;
}

export async function deleteTopic(engine: Engine, name: string, options: DeleteTopicOptions): Promise<boolean> {
  const topics = [{ name, topicId: ZERO_UUID }];
  const request = deleteRequest({ topics, topicNames: [name] }, options);
  await engine.loadTopics([name]);
  const known = engine.topic(name);
  const attempts = new Attempts();
  const response = await controllerCall(engine, ApiKey.DeleteTopics, request, (body) => body.responses[0], attempts);
  const { errorCode = -1, errorMessage = null } = response.responses[0] ?? {};
  if (errorFromCode(errorCode).name !== "UNKNOWN_TOPIC_OR_PARTITION") {
    attempts.checkResponse(response, `cannot delete topic ${name}`);
    check(errorCode, errorMessage, `cannot delete topic ${name}`, { topic: name });
  } else if (!attempts.mayBeApplied) return false;
  if (known !== undefined) await awaitMetadata(engine, () => engine.topic(name)?.topicId !== known.topicId, [name]);
  return true;
}

export async function deleteTopicsById(
  engine: Engine,
  topicIds: readonly Uuid[],
  options: DeleteTopicOptions,
): Promise<void> {
  if (topicIds.length === 0) return;
  const topics = topicIds.map((topicId) => ({ name: null, topicId }));
  const request = deleteRequest({ topics }, options);
  const { responses } = await controllerCall(engine, ApiKey.DeleteTopics, request, (body) => body.responses[0]);
  for (const { name, errorCode, errorMessage } of responses)
    check(errorCode, errorMessage, `topic ${name} cannot be deleted`);
  await awaitMetadata(engine, () => topicIds.every((topicId) => engine.topicById(topicId) === undefined), null);
}
