/** The memory engine's admin request handlers. */
import { checkTopicName, errorCode, metricTopicName } from "@vitrine/core";
import type { ErrorName, Uuid } from "@vitrine/core";
import type { PartitionInfo } from "@vitrine/kafka-client/engine";
import { BATCH_AT } from "@vitrine/protocol/batch";
import {
  newCreatePartitionsResponse,
  newCreateTopicsResponse,
  newDeleteRecordsResponse,
  newDeleteTopicsResponse,
  newDescribeConfigsResponse,
  newIncrementalAlterConfigsResponse,
  newOffsetForLeaderEpochResponse,
} from "@vitrine/protocol/types";
import type {
  CreatePartitionsRequest,
  CreateTopicsRequest,
  DeleteRecordsRequest,
  DeleteTopicsRequest,
  DescribeConfigsRequest,
  IncrementalAlterConfigsRequest,
  OffsetForLeaderEpochRequest,
} from "@vitrine/protocol/types";

export interface Batch {
  readonly bytes: Uint8Array;
  readonly base: number;
  readonly last: number;
  readonly timestampMs: number;
}

export interface Log {
  start: number;
  end: number;
  batches: Batch[];
}

export interface Topic {
  readonly id: Uuid;
  readonly name: string;
  partitions: PartitionInfo[];
  logs: Log[];
  config: Map<string, string>;
}

/** The state that the engine shares with these handlers. */
export interface MemoryState {
  readonly byName: Map<string, Topic>;
  readonly settings: Map<string, string>;
  readonly autoCreate: boolean;
  readonly defaultReplication: number;
  readonly quorum: boolean;
  create(name: string, partitions: number, config?: Record<string, string>): void;
  grow(topic: Topic, count: number): void;
  changed(): void;
}

/** Each config's Kafka type code and default value. */
const CONFIGS: ReadonlyMap<string, readonly [type: number, value: string]> = new Map([
  ["auto.create.topics.enable", [1, ""]],
  ["cleanup.policy", [7, "delete"]],
  ["max.message.bytes", [3, "1048588"]],
  ["min.insync.replicas", [3, "2"]],
  ["retention.ms", [5, "604800000"]],
  ["unclean.leader.election.enable", [1, "false"]],
]);

/** Returns undefined for other API keys. */
export function handleAdmin(state: MemoryState, apiKey: number, body: unknown): unknown {
  switch (apiKey) {
    case 19:
      return createTopics(state, body as CreateTopicsRequest);
    case 20:
      return deleteTopics(state, body as DeleteTopicsRequest);
    case 21:
      return deleteRecords(state, body as DeleteRecordsRequest);
    case 23:
      return offsetForLeaderEpoch(state, body as OffsetForLeaderEpochRequest);
    case 32:
      return describeConfigs(state, body as DescribeConfigsRequest);
    case 37:
      return createPartitions(state, body as CreatePartitionsRequest);
    case 44:
      return alterConfigs(state, body as IncrementalAlterConfigsRequest);
    default:
      return undefined;
  }
}

function createTopics(state: MemoryState, request: CreateTopicsRequest): unknown {
  const topic = request.topics[0]!;
  const failure = (error: ErrorName, errorMessage: string) =>
    newCreateTopicsResponse({ topics: [{ ...emptyCreated(topic.name), errorCode: errorCode(error), errorMessage }] });
  if (checkTopicName(topic.name) !== null) return failure("INVALID_TOPIC_EXCEPTION", "illegal name");
  if (state.byName.has(topic.name)) return failure("TOPIC_ALREADY_EXISTS", "it exists");
  const other = [...state.byName.keys()].find((name) => metricTopicName(name) === metricTopicName(topic.name));
  if (other !== undefined)
    return failure("INVALID_TOPIC_EXCEPTION", `Topic '${topic.name}' collides with existing topic: ${other}`);
  const replication = topic.replicationFactor === -1 ? state.defaultReplication : topic.replicationFactor;
  if (replication > 3)
    return failure("INVALID_REPLICATION_FACTOR", `replication factor ${replication} is above the 3 brokers there are`);
  if (!request.validateOnly)
    state.create(
      topic.name,
      topic.numPartitions === -1 ? 1 : topic.numPartitions,
      Object.fromEntries(topic.configs.map(({ name, value }) => [name, value ?? ""])),
    );
  return newCreateTopicsResponse({ topics: [emptyCreated(topic.name)] });
}

function deleteTopics(state: MemoryState, request: DeleteTopicsRequest): unknown {
  const name = request.topics[0]!.name!;
  const known = state.byName.delete(name);
  if (known) state.changed();
  return newDeleteTopicsResponse({
    responses: [
      {
        name,
        topicId: "AAAAAAAAAAAAAAAAAAAAAA" as Uuid,
        errorCode: known ? 0 : errorCode("UNKNOWN_TOPIC_OR_PARTITION"),
        errorMessage: null,
      },
    ],
  });
}

function deleteRecords(state: MemoryState, request: DeleteRecordsRequest): unknown {
  const { name, partitions } = request.topics[0]!;
  const { partitionIndex, offset } = partitions[0]!;
  const log = state.byName.get(name)!.logs[partitionIndex]!;
  const before = offset === -1 ? log.end : offset;
  if (before > log.end)
    return newDeleteRecordsResponse({
      topics: [
        { name, partitions: [{ partitionIndex, lowWatermark: -1, errorCode: errorCode("OFFSET_OUT_OF_RANGE") }] },
      ],
    });
  log.start = Math.max(log.start, before);
  log.batches = log.batches.filter((batch) => batch.last >= log.start);
  return newDeleteRecordsResponse({
    topics: [{ name, partitions: [{ partitionIndex, lowWatermark: log.start, errorCode: 0 }] }],
  });
}

/** Emulates a broker's leader epoch cache. */
function offsetForLeaderEpoch(state: MemoryState, request: OffsetForLeaderEpochRequest): unknown {
  const topics = request.topics.map(({ topic, partitions }) => ({
    topic,
    partitions: partitions.map(({ partition, leaderEpoch: requested }) => {
      const { batches, end } = state.byName.get(topic)!.logs[partition]!;
      const starts = new Map<number, number>();
      for (const { bytes, base } of batches) {
        const epoch = new DataView(bytes.buffer, bytes.byteOffset).getInt32(BATCH_AT.leaderEpoch);
        if (!starts.has(epoch)) starts.set(epoch, base);
      }
      const known = [...starts];
      const higher = known.findIndex(([epoch]) => epoch > requested);
      const nothing = requested < 0 || known.length === 0;
      const [leaderEpoch, endOffset] = nothing
        ? [-1, -1]
        : higher < 0
          ? [known.at(-1)![0], end]
          : [higher === 0 ? requested : known[higher - 1]![0], known[higher]![1]];
      return { errorCode: 0, partition, leaderEpoch, endOffset };
    }),
  }));
  return newOffsetForLeaderEpochResponse({ topics });
}

function createPartitions(state: MemoryState, request: CreatePartitionsRequest): unknown {
  const { name, count } = request.topics[0]!;
  const topic = state.byName.get(name)!;
  if (count < topic.partitions.length)
    return newCreatePartitionsResponse({
      results: [
        {
          name,
          errorCode: errorCode("INVALID_PARTITIONS"),
          errorMessage: `${name} has ${topic.partitions.length} partitions: the count only grows`,
        },
      ],
    });
  if (!request.validateOnly) state.grow(topic, count);
  return newCreatePartitionsResponse({ results: [{ name, errorCode: 0, errorMessage: null }] });
}

function describeConfigs(state: MemoryState, request: DescribeConfigsRequest): unknown {
  const { resourceType, resourceName } = request.resources[0]!;
  const config = state.byName.get(resourceName)?.config ?? new Map<string, string>();
  return newDescribeConfigsResponse({
    results: [
      {
        errorCode: 0,
        errorMessage: null,
        resourceType,
        resourceName,
        configs: [...CONFIGS].map(([name, [configType, value]]) => ({
          name,
          value: name === "auto.create.topics.enable" ? String(state.autoCreate) : (config.get(name) ?? value),
          readOnly: false,
          configSource: config.has(name) ? 1 : 5,
          isSensitive: false,
          synonyms: [],
          configType,
          documentation: `what ${name} does`,
        })),
      },
    ],
  });
}

function alterConfigs(state: MemoryState, request: IncrementalAlterConfigsRequest): unknown {
  const { resourceType, resourceName, configs } = request.resources[0]!;
  if (resourceType === 4) {
    for (const { name, value } of configs)
      if (value === null) state.settings.delete(name);
      else state.settings.set(name, value);
    state.changed();
    return newIncrementalAlterConfigsResponse({
      responses: [{ errorCode: 0, errorMessage: null, resourceType, resourceName }],
    });
  }
  const unknown = configs.find(({ name }) => !CONFIGS.has(name));
  const topic = state.byName.get(resourceName)!;
  if (unknown === undefined && !request.validateOnly) {
    topic.config = new Map(topic.config);
    for (const { name, configOperation, value } of configs)
      if (configOperation === 1) topic.config.delete(name);
      else topic.config.set(name, value ?? "");
    state.changed();
  }
  return newIncrementalAlterConfigsResponse({
    responses: [
      {
        errorCode: unknown === undefined ? 0 : errorCode("INVALID_CONFIG"),
        errorMessage: unknown === undefined ? null : `Unknown topic config name: ${unknown.name}`,
        resourceType,
        resourceName,
      },
    ],
  });
}

function emptyCreated(name: string) {
  return {
    name,
    topicId: "AAAAAAAAAAAAAAAAAAAAAA" as Uuid,
    errorCode: 0,
    errorMessage: null,
    topicConfigErrorCode: 0,
    numPartitions: -1,
    replicationFactor: -1,
    configs: null,
  };
}
