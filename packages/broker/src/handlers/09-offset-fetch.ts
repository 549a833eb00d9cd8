/**
 * OffsetFetch, versions 1 to 10: returns the committed offsets of groups.
 *
 * - Served only by the group's coordinator. A missing offset is -1, even if the group or topic does not exist.
 * - v2+: null requests all topics of the group, and there is a group-level error. v7+: `requireStable`. v8+: several
 *   groups per request.
 * - v10+: topic ids; an unknown id gets UNKNOWN_TOPIC_ID. A request for all topics omits topics without an id.
 */
import { errorCode, ZERO_UUID, type ErrorName } from "@vitrine/core";
import type { TopicImage } from "@vitrine/metadata";
import {
  newOffsetFetchRequestOffsetFetchRequestGroup as newRequestGroup,
  newOffsetFetchResponse,
  newOffsetFetchResponseOffsetFetchResponseGroup as newGroup,
  newOffsetFetchResponseOffsetFetchResponsePartitions as newPartition,
  type OffsetFetchRequest,
  type OffsetFetchRequestOffsetFetchRequestGroup as RequestGroup,
  type OffsetFetchResponseOffsetFetchResponseGroup as Group,
  type OffsetFetchResponseOffsetFetchResponseTopics as Topic,
} from "@vitrine/protocol/types";
import type { BrokerParts, Handler } from "../requests/request.ts";
import { gather } from "./gather.ts";

const TOPIC_IDS_SINCE = 10;

export const offsetFetch: Handler = (parts, request, _from, reply) => {
  const body = request.body as OffsetFetchRequest;
  const version = request.apiVersion < 0 ? Infinity : request.apiVersion;
  const requested = version >= 8 ? body.groups : [oneGroup(body)];
  const fetchGroup = (group: RequestGroup, complete: (response: Group) => void) => {
    const { known, unknown } = group.topics === null ? EVERYTHING : resolve(parts, group.topics, version);
    parts.groups.submit(
      group.groupId,
      { type: "fetchOffsets", group: { ...group, topics: known }, requireStable: body.requireStable },
      (response) => {
        const topics = group.topics === null ? withIds(parts, response.topics, version) : response.topics;
        complete({ ...response, topics: [...topics, ...unknown] });
      },
      (error) => complete(groupError(group, error, version)),
    );
  };
  gather(requested, fetchGroup, (groups) =>
    reply(version >= 8 ? newOffsetFetchResponse({ groups }) : single(groups[0]!)),
  );
};

const EVERYTHING = { known: null, unknown: [] };

function oneGroup({ groupId, topics }: OffsetFetchRequest): RequestGroup {
  const requested =
    topics?.map(({ name, partitionIndexes }) => ({ name, topicId: ZERO_UUID, partitionIndexes })) ?? null;
  return newRequestGroup({ groupId, topics: requested });
}

/** The response format before version 8. */
function single({ topics, errorCode: code }: Group): object {
  return newOffsetFetchResponse({
    topics: topics.map(({ name, partitions }) => ({ name, partitions })),
    errorCode: code,
  });
}

function resolve(parts: BrokerParts, topics: NonNullable<RequestGroup["topics"]>, version: number) {
  const known: NonNullable<RequestGroup["topics"]>[number][] = [];
  const unknown: Topic[] = [];
  for (const topic of topics) {
    const found =
      topic.topicId === ZERO_UUID ? undefined : parts.image().topicsById.get(topic.topicId as TopicImage["id"]);
    const name = found?.name ?? topic.name;
    if (name !== "" || version < TOPIC_IDS_SINCE) known.push({ ...topic, name });
    else unknown.push({ ...topic, name, partitions: partitionErrors(topic.partitionIndexes, "UNKNOWN_TOPIC_ID") });
  }
  return { known, unknown };
}

function withIds(parts: BrokerParts, topics: readonly Topic[], version: number): Topic[] {
  if (version < TOPIC_IDS_SINCE) return [...topics];
  return topics.flatMap((topic) => {
    const topicId = parts.image().topicsByName.get(topic.name)?.id;
    return topicId ? [{ ...topic, topicId }] : [];
  });
}

function groupError({ groupId, topics }: RequestGroup, error: ErrorName, version: number): Group {
  if (version >= 2) return newGroup({ groupId, errorCode: errorCode(error) });
  const failed = (topics ?? []).map(({ name, topicId, partitionIndexes }) => ({
    name,
    topicId,
    partitions: partitionErrors(partitionIndexes, error),
  }));
  return newGroup({ groupId, topics: failed });
}

function partitionErrors(partitions: readonly number[], error: ErrorName) {
  return partitions.map((partitionIndex) =>
    newPartition({ partitionIndex, committedOffset: -1, metadata: "", errorCode: errorCode(error) }),
  );
}
