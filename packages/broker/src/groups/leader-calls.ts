/** The requests that a share group's coordinator sends to partition leaders. */
import { errorCode, type NodeId, type Uuid } from "@vitrine/core";
import {
  ApiKey,
  newListOffsetsRequest,
  newListOffsetsRequestListOffsetsPartition as newListedPartition,
  type DeleteShareGroupStateRequest,
  type ListOffsetsResponse,
} from "@vitrine/protocol/types";
import type { BrokerParts } from "../requests/request.ts";

/** A leader that misses the request is fenced by the state epoch when it next writes. */
const DISCARD_TIMEOUT_MS = 2_000;
const END_OFFSETS_TIMEOUT_MS = 5_000;
const LATEST = -1;

interface TopicPartitions {
  readonly topicId: Uuid;
  /** Absent: all of them. */
  readonly partitions?: readonly number[];
}

interface LedTopic {
  readonly topicId: Uuid;
  readonly name: string;
  readonly partitions: number[];
}

interface EndOffset {
  readonly offset: number;
  readonly errorCode: number;
}

/** Makes the leaders discard their cached state of these share partitions, after a reset or deletion (B48). */
export function discardShareState(
  parts: BrokerParts,
  groupId: string,
  topics: readonly TopicPartitions[],
  onDone: () => void,
): void {
  const requestOf = (led: readonly LedTopic[]): DeleteShareGroupStateRequest => ({
    groupId,
    topics: led.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map((partition) => ({ partition })),
    })),
  });
  callLeaders(
    parts,
    topics,
    { apiKey: ApiKey.DeleteShareGroupState, timeoutMs: DISCARD_TIMEOUT_MS, requestOf },
    onDone,
  );
}

/** Looks up high watermarks. A partition whose leader did not respond has LEADER_NOT_AVAILABLE. */
export function fetchEndOffsets(
  parts: BrokerParts,
  topics: readonly TopicPartitions[],
  onDone: (endOf: (topicName: string, partition: number) => EndOffset) => void,
): void {
  const requestOf = (led: readonly LedTopic[]) =>
    newListOffsetsRequest({
      replicaId: -1,
      topics: led.map(({ name, partitions }) => ({
        name,
        partitions: [...new Set(partitions)].map((partitionIndex) =>
          newListedPartition({ partitionIndex, timestamp: LATEST }),
        ),
      })),
    });
  const call = { apiKey: ApiKey.ListOffsets, timeoutMs: END_OFFSETS_TIMEOUT_MS, requestOf };
  callLeaders<ListOffsetsResponse>(parts, topics, call, (responses) => {
    const ends = new Map<string, EndOffset>();
    for (const { name, partitions } of responses.flatMap((response) => response.topics))
      for (const end of partitions) ends.set(`${name} ${end.partitionIndex}`, end);
    const missing = { offset: -1, errorCode: errorCode("LEADER_NOT_AVAILABLE") };
    onDone((topicName, partition) => ends.get(`${topicName} ${partition}`) ?? missing);
  });
}

/** Sends one request per leader. Calls `onDone` once, with the responses that arrived in time. */
function callLeaders<Response>(
  parts: BrokerParts,
  topics: readonly TopicPartitions[],
  call: { readonly apiKey: number; readonly timeoutMs: number; requestOf(led: readonly LedTopic[]): object },
  onDone: (responses: readonly Response[]) => void,
): void {
  const { runtime, purgatory, calls } = parts;
  const leaders = byLeader(parts, topics);
  if (leaders.size === 0) return onDone([]);
  const responses: Response[] = [];
  let pending = leaders.size;
  const key = `leader calls ${runtime.nextReadId()}`;
  const tryComplete = (_nowMs: number, expired: boolean) => {
    if (pending > 0 && !expired) return false;
    onDone(responses);
    return true;
  };
  purgatory.park({ deadlineMs: runtime.nowMs + call.timeoutMs, keys: [key], tryComplete }, runtime.nowMs);
  for (const [leader, led] of leaders)
    // No request on the metadata connection waits for replication, so none delays this call.
    calls.call<Response>(
      leader,
      "metadata",
      { apiKey: call.apiKey, body: call.requestOf([...led.values()]) },
      (body) => {
        if (body !== null) responses.push(body);
        if (--pending === 0) purgatory.touch(key);
      },
    );
}

function byLeader(parts: BrokerParts, topics: readonly TopicPartitions[]): Map<NodeId, Map<Uuid, LedTopic>> {
  const { topicsById, brokers } = parts.image();
  const leaders = new Map<NodeId, Map<Uuid, LedTopic>>();
  for (const { topicId, partitions } of topics) {
    const topic = topicsById.get(topicId);
    if (!topic) continue;
    for (const partition of partitions ?? topic.partitions.keys()) {
      const leader = topic.partitions.get(partition)?.leader;
      if (leader === undefined || !brokers.has(leader)) continue;
      const led = leaders.getOrInsertComputed(leader, () => new Map<Uuid, LedTopic>());
      if (!led.has(topicId)) led.set(topicId, { topicId, name: topic.name, partitions: [] });
      led.get(topicId)!.partitions.push(partition);
    }
  }
  return leaders;
}
