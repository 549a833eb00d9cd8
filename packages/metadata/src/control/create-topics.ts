/**
 * CreateTopics: validates names, counts, assignments and settings, places the replicas and writes the records,
 * atomically per topic.
 */
import type { NodeId, PartitionIndex, Rejection } from "@vitrine/core";
import { ZERO_UUID, checkTopicName, errorCode, isHiddenTopic, metricTopicName, randomUuid } from "@vitrine/core";
import type { Command, ReplyOf } from "../controller-types.ts";
import { CONFIG_SOURCE_CODES, topicConfigEntries } from "../configs/describe-configs.ts";
import { type MetadataImage, uncordonedBrokers } from "../image/image.ts";
import { placeReplicas } from "../partitions/placement.ts";
import { type MetadataRecord, TOPIC_RESOURCE, configRecord, topicRecord } from "../image/records.ts";
import { repeated } from "../repeated.ts";
import type {
  CreateTopicsRequestCreatableTopic,
  CreateTopicsResponseCreatableTopicResult,
} from "@vitrine/protocol/types";
import { checkAssignment, newPartitionRecord, placementBrokers } from "./assignments.ts";
import { newTopicConfigs } from "./config-changes.ts";
import { clusterConfigs, type Control, Draft, errorFields, OVER_QUOTA, reject } from "./draft.ts";

/** Maximum new partitions per request, because they must fit in one metadata batch. */
export const NEW_PARTITIONS_MAX = 10_000;

const METADATA_TOPIC = "__cluster_metadata";

export function createTopics(
  control: Control,
  draft: Draft,
  { request, spend }: Command<"createTopics">,
): ReplyOf<"createTopics"> {
  // A validate-only request uses a throwaway draft, so that its topics are also checked against each other.
  const target = request.validateOnly ? new Draft(draft.image, draft.at, draft.image.epoch) : draft;
  const duplicates = repeated(request.topics.map(({ name }) => name));
  const tooMany = checkPartitionLimit(control, request.topics);
  const metricNames = new MetricNames(() => target.image);
  const create = (topic: CreateTopicsRequestCreatableTopic) =>
    tooMany
      ? errorResult(topic.name, tooMany)
      : createOne(control, target, topic, metricNames, request.validateOnly ? undefined : spend);
  // Each name appears once in the response, because clients look up results by name.
  const topics = [
    ...request.topics.filter(({ name }) => !duplicates.has(name)).map(create),
    ...[...duplicates].map((name) => errorResult(name, tooMany ?? reject("INVALID_REQUEST", "Duplicate topic name."))),
  ];
  return {
    throttleTimeMs: 0,
    topics: request.validateOnly ? topics.map((topic) => ({ ...topic, topicId: ZERO_UUID })) : topics,
  };
}

function checkPartitionLimit(control: Control, topics: readonly CreateTopicsRequestCreatableTopic[]): Rejection | null {
  let total = 0;
  for (const topic of topics)
    total +=
      topic.assignments.length > 0
        ? topic.assignments.length
        : topic.numPartitions === -1
          ? control.settings.numPartitions
          : Math.max(0, topic.numPartitions);
  return total > NEW_PARTITIONS_MAX
    ? reject("POLICY_VIOLATION", "Excessively large number of partitions per request.")
    : null;
}

function createOne(
  control: Control,
  draft: Draft,
  requested: CreateTopicsRequestCreatableTopic,
  metricNames: MetricNames,
  spend: ((partitions: number) => boolean) | undefined,
): CreateTopicsResponseCreatableTopicResult {
  const rejection = checkName(draft.image, requested.name, metricNames) ?? checkCounts(requested);
  if (rejection) return errorResult(requested.name, rejection);
  const configs = newTopicConfigs(draft.image, requested, control.settings);
  if ("error" in configs) return errorResult(requested.name, configs);
  const assigned = assign(control, draft.image, requested);
  if ("error" in assigned) return errorResult(requested.name, assigned);

  const topicId = randomUuid(control.random);
  const records: MetadataRecord[] = [topicRecord({ name: requested.name, topicId })];
  for (const [name, value] of configs)
    records.push(configRecord({ resourceType: TOPIC_RESOURCE, resourceName: requested.name, name, value }));
  // Services request as many replicas as the cordons allow. A user's explicit factor is final (M172).
  const isDefault = requested.replicationFactor === -1 || isHiddenTopic(requested.name, draft.image.topicsByName);
  const isCapped = requested.assignments.length === 0 && assigned[0]?.length === uncordonedBrokers(draft.image).length;
  const { size } = draft.image.brokers;
  const intended = isDefault && isCapped ? Math.min(size, defaultReplicationFactor(control, size)) : 0;
  for (const [partitionId, replicas] of assigned.entries()) {
    const record = newPartitionRecord(draft.image, topicId, partitionId, replicas, intended);
    if (!record) return errorResult(requested.name, noActiveReplicaError(requested, partitionId));
    records.push(record);
  }
  if (spend?.(assigned.length) === false) return errorResult(requested.name, OVER_QUOTA);
  draft.add(records);
  metricNames.add(requested.name);
  return {
    name: requested.name,
    topicId,
    ...errorFields(null),
    topicConfigErrorCode: 0,
    numPartitions: assigned.length,
    replicationFactor: assigned[0]?.length ?? 0,
    configs: resultConfigs(control, draft.image, requested.name),
  };
}

function checkName(image: MetadataImage, name: string, metricNames: MetricNames): Rejection | null {
  const problem = checkTopicName(name);
  if (problem) return reject("INVALID_TOPIC_EXCEPTION", problem);
  if (name === METADATA_TOPIC)
    return reject("INVALID_REQUEST", `Creation of internal topic ${METADATA_TOPIC} is prohibited.`);
  if (image.topicsByName.has(name)) return reject("TOPIC_ALREADY_EXISTS", `Topic '${name}' already exists.`);
  const other = metricNames.collidingWith(name);
  return other === null
    ? null
    : reject("INVALID_TOPIC_EXCEPTION", `Topic '${name}' collides with existing topic: ${other}`);
}

/** Detects names that collide in metrics, such as `a.b` and `a_b`. The index is built lazily, once per request. */
class MetricNames {
  readonly #image: () => MetadataImage;
  #names: Map<string, string> | null = null;

  constructor(image: () => MetadataImage) {
    this.#image = image;
  }

  /** The existing topic with the same metric name, or null. */
  collidingWith(name: string): string | null {
    const metricName = metricTopicName(name);
    if (metricName === name && !name.includes("_")) return null;
    this.#names ??= new Map(
      [...this.#image().topicsByName.keys()].map((existing) => [metricTopicName(existing), existing]),
    );
    return this.#names.get(metricName) ?? null;
  }

  add(name: string): void {
    this.#names?.set(metricTopicName(name), name);
  }
}

function checkCounts(requested: CreateTopicsRequestCreatableTopic): Rejection | null {
  if (requested.assignments.length > 0) {
    if (requested.replicationFactor !== -1)
      return reject(
        "INVALID_REQUEST",
        "A manual partition assignment was specified, but replication factor was not set to -1.",
      );
    if (requested.numPartitions !== -1)
      return reject(
        "INVALID_REQUEST",
        "A manual partition assignment was specified, but numPartitions was not set to -1.",
      );
    return null;
  }
  if (requested.replicationFactor < -1 || requested.replicationFactor === 0)
    return reject(
      "INVALID_REPLICATION_FACTOR",
      "Replication factor must be larger than 0, or -1 to use the default value.",
    );
  if (requested.numPartitions < -1 || requested.numPartitions === 0)
    return reject("INVALID_PARTITIONS", "Number of partitions was set to an invalid non-positive value.");
  return null;
}

/** The replicas of each partition, from the manual assignment or from automatic placement. */
function assign(
  control: Control,
  image: MetadataImage,
  requested: CreateTopicsRequestCreatableTopic,
): readonly (readonly NodeId[])[] | Rejection {
  if (requested.assignments.length > 0) return manualAssignment(image, requested);
  const partitions = requested.numPartitions === -1 ? control.settings.numPartitions : requested.numPartitions;
  const brokers = placementBrokers(image);
  const replicationFactor =
    requested.replicationFactor === -1
      ? defaultReplicationFactor(control, brokers.length)
      : requested.replicationFactor;
  const placed = placeReplicas(brokers, { partitions, replicationFactor }, control.random);
  if (placed.ok) return placed.assignments;
  return reject(
    "INVALID_REPLICATION_FACTOR",
    `Unable to replicate the partition ${replicationFactor} time(s): ${placed.message}`,
  );
}

function manualAssignment(
  image: MetadataImage,
  requested: CreateTopicsRequestCreatableTopic,
): readonly (readonly NodeId[])[] | Rejection {
  const sorted = [...requested.assignments].sort((a, b) => a.partitionIndex - b.partitionIndex);
  for (const [at, { partitionIndex, brokerIds }] of sorted.entries()) {
    if (partitionIndex !== at)
      return reject("INVALID_REPLICA_ASSIGNMENT", "partitions should be a consecutive 0-based integer sequence");
    const rejection = checkAssignment(image, brokerIds, at === 0 ? null : (sorted[0]?.brokerIds.length ?? null));
    if (rejection) return rejection;
  }
  return sorted.map((assignment) => assignment.brokerIds);
}

function noActiveReplicaError(requested: CreateTopicsRequestCreatableTopic, partitionId: PartitionIndex): Rejection {
  return requested.assignments.length > 0
    ? reject(
        "INVALID_REPLICA_ASSIGNMENT",
        `All brokers specified in the manual partition assignment for partition ${partitionId} are fenced or in controlled shutdown.`,
      )
    : reject("INVALID_REPLICATION_FACTOR", "All brokers are currently fenced or in controlled shutdown.");
}

function resultConfigs(control: Control, image: MetadataImage, topicName: string) {
  return topicConfigEntries(image, topicName, clusterConfigs(control.settings)).map((one) => ({
    name: one.name,
    value: one.value,
    readOnly: one.readOnly,
    configSource: CONFIG_SOURCE_CODES[one.source],
    isSensitive: one.sensitive,
  }));
}

function errorResult(name: string, rejection: Rejection): CreateTopicsResponseCreatableTopicResult {
  return {
    name,
    topicId: ZERO_UUID,
    errorCode: errorCode(rejection.error),
    errorMessage: rejection.message,
    topicConfigErrorCode: 0,
    numPartitions: -1,
    replicationFactor: -1,
    configs: [],
  };
}

/** Rises with the number of registered brokers, up to the configured maximum (M40). */
function defaultReplicationFactor({ settings }: Control, brokerCount: number): number {
  const max = Number(settings.staticConfigs.get("vitrine.default.replication.factor.max") ?? 1);
  return Math.max(settings.defaultReplicationFactor, Math.min(max, brokerCount));
}
