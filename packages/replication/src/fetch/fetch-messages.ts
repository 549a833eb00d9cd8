/** Converts between Kafka's Fetch messages and this package's types. It makes no decisions. */
import { errorFromCode, isOffset, type NodeId, type Uuid } from "@vitrine/core";
import {
  FIRST_PRIVATE_TAG,
  type FetchRequest,
  type FetchRequestFetchPartition,
  type FetchResponse,
  type FetchResponsePartitionData,
  newFetchRequest,
  newFetchRequestForgottenTopic,
  numberTag,
  PURGED_TO_TAG,
  tagNumber,
  tagNumbers,
} from "@vitrine/protocol/types";
import type { FetchedData } from "../types.ts";
import type { PlannedFetchResponse } from "./fetch-plan.ts";
import type { FetchSpec } from "./fetch-context.ts";
import type { SessionRequest } from "./fetch-session.ts";
import { type PlannedFetch, type PlannedPartition, partitionKey } from "./planned-fetch.ts";

/** Private tag on a partition of a Fetch request: the follower's durable end (F1). */
export const DURABLE_END_OFFSET_TAG = FIRST_PRIVATE_TAG;

/** The Fetch version used between Vitrine brokers. It carries topic ids, the replica epoch and directory ids. */
export const REPLICA_FETCH_VERSION = 17;

/** The default value of the HighWatermark field, added in Fetch v18. */
const NO_HIGH_WATERMARK = 2n ** 63n - 1n;

export interface FollowerIdentity {
  readonly replicaId: NodeId;
  readonly brokerEpoch: number;
  readonly directoryId: Uuid;
}

/** Converts a planned fetch to a Fetch request. */
export function toFetchRequest(planned: PlannedFetch, follower: FollowerIdentity): FetchRequest {
  return newFetchRequest({
    replicaState: { replicaId: follower.replicaId, replicaEpoch: follower.brokerEpoch },
    maxWaitMs: planned.maxWaitMs,
    minBytes: planned.minBytes,
    maxBytes: planned.maxBytes,
    sessionId: planned.sessionId,
    sessionEpoch: planned.sessionEpoch,
    topics: byTopic(planned.partitions).map(([topicId, partitions]) => ({
      topic: "",
      topicId,
      partitions: partitions.map((partition) => toWirePartition(partition, follower.directoryId)),
    })),
    forgottenTopicsData: byTopic(planned.forgotten).map(([topicId, partitions]) =>
      newFetchRequestForgottenTopic({ topicId, partitions: partitions.map((partition) => partition.partitionIndex) }),
    ),
  });
}

function toWirePartition(partition: PlannedPartition, replicaDirectoryId: Uuid): FetchRequestFetchPartition {
  return {
    partition: partition.partitionIndex,
    currentLeaderEpoch: partition.currentLeaderEpoch,
    fetchOffset: partition.fetchOffset,
    lastFetchedEpoch: partition.lastFetchedEpoch,
    logStartOffset: partition.logStartOffset,
    partitionMaxBytes: partition.maxBytes,
    replicaDirectoryId,
    highWatermark: NO_HIGH_WATERMARK,
    unknownTags: [numberTag(DURABLE_END_OFFSET_TAG, partition.durableEndOffset)],
  };
}

/** Converts a leader's response to the form that the plan accepts. */
export function toPlannedResponse(response: FetchResponse): PlannedFetchResponse {
  const partitions: PlannedFetchResponse["partitions"][number][] = [];
  for (const topic of response.responses)
    for (const data of topic.partitions)
      partitions.push({
        key: partitionKey({ topicId: topic.topicId, index: data.partitionIndex }),
        error: errorFromCode(data.errorCode).name,
        highWatermark: data.highWatermark,
        logStartOffset: data.logStartOffset,
        divergingEpoch: data.divergingEpoch,
        purged: purgedIn(data),
        records: data.records,
      });
  return { error: errorFromCode(response.errorCode).name, sessionId: response.sessionId, partitions };
}

function purgedIn(data: FetchResponsePartitionData): FetchedData["purged"] {
  const numbers = tagNumbers(data, PURGED_TO_TAG);
  if (numbers?.length !== 3) return undefined;
  return { upTo: numbers[0]!, isLeaderDamaged: numbers[1] === 1, cleanedTo: numbers[2]! };
}

/** On the leader, converts a decoded Fetch request of any version for the session cache. Sessions exist from v7. */
export function toSessionRequest(request: FetchRequest): SessionRequest {
  const partitions: FetchSpec[] = [];
  for (const { topicId, topic, partitions: requested } of request.topics)
    for (const partition of requested) partitions.push(toFetchSpec(topicId, topic, partition));
  const forgotten: SessionRequest["forgotten"][number][] = [];
  for (const { topicId, topic: topicName, partitions: indexes } of request.forgottenTopicsData)
    for (const partitionIndex of indexes) forgotten.push({ topicId, topicName, partitionIndex });
  return {
    sessionId: request.sessionId,
    sessionEpoch: request.sessionEpoch,
    isFollower: fetcherId(request) >= 0,
    brokerEpoch: request.replicaState.replicaEpoch,
    partitions,
    forgotten,
  };
}

/** The fetching replica's id, or -1 for a consumer. Fetch v15 moved this field into ReplicaState. */
export function fetcherId(request: FetchRequest): NodeId {
  return request.replicaState.replicaId >= 0 ? request.replicaState.replicaId : request.replicaId;
}

function toFetchSpec(topicId: Uuid, topicName: string, partition: FetchRequestFetchPartition): FetchSpec {
  const durableEnd = tagNumber(partition, DURABLE_END_OFFSET_TAG);
  return {
    topicId,
    topicName,
    partitionIndex: partition.partition,
    fetchOffset: partition.fetchOffset,
    lastFetchedEpoch: partition.lastFetchedEpoch,
    currentLeaderEpoch: partition.currentLeaderEpoch,
    logStartOffset: partition.logStartOffset,
    maxBytes: partition.partitionMaxBytes,
    durableEndOffset: durableEnd !== null && isOffset(durableEnd) ? durableEnd : null,
  };
}

function byTopic<Item extends { readonly topicId: Uuid }>(items: readonly Item[]): [Uuid, readonly Item[]][] {
  const first = items[0];
  if (first === undefined) return [];
  if (items.every(({ topicId }) => topicId === first.topicId)) return [[first.topicId, items]];
  return [...Map.groupBy(items, (item) => item.topicId)];
}
