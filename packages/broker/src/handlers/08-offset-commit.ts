/**
 * OffsetCommit, versions 2 to 10: stores a group's offsets.
 *
 * - Served only by the group's coordinator, which responds once the offsets are committed on the in-sync replicas.
 * - An unknown topic or partition gets UNKNOWN_TOPIC_OR_PARTITION; the other offsets are stored.
 * - v2 to v4: a retention time per commit. v7+: static members. v9+: GROUP_ID_NOT_FOUND for an unknown group.
 * - v10+: topic ids; an unknown id gets UNKNOWN_TOPIC_ID. All versions store the topic id with the offset.
 */
import { errorCode, ZERO_UUID, type ErrorName } from "@vitrine/core";
import { offsetCommitError } from "@vitrine/coordinators/group";
import type { TopicImage } from "@vitrine/metadata";
import {
  CLEAR_TAG,
  newOffsetCommitResponse,
  tagNumber,
  type OffsetCommitRequest,
  type OffsetCommitRequestOffsetCommitRequestTopic as RequestTopic,
  type OffsetCommitResponse,
} from "@vitrine/protocol/types";
import { clearedOffset, raiseCommits } from "../log/cleared-offsets.ts";
import type { BrokerParts, Handler } from "../requests/request.ts";
import { groupClient } from "./group-client.ts";

const TOPIC_IDS_SINCE = 10;

export const offsetCommit: Handler = (parts, request, from, reply) => {
  const body = request.body as OffsetCommitRequest;
  const errors = new Map<string, ErrorName>();
  const usesIds = request.apiVersion >= TOPIC_IDS_SINCE;
  const known: RequestTopic[] = [];
  for (const topic of body.topics) {
    const found = find(parts, topic);
    const partitions = topic.partitions.filter(({ partitionIndex }) => {
      const missing = usesIds || topic.topicId !== ZERO_UUID ? "UNKNOWN_TOPIC_ID" : "UNKNOWN_TOPIC_OR_PARTITION";
      const error = found ? (found.partitions.has(partitionIndex) ? null : "UNKNOWN_TOPIC_OR_PARTITION") : missing;
      if (error) errors.set(requestKey(topic, partitionIndex), error);
      return error === null;
    });
    if (found && partitions.length > 0)
      known.push({
        ...topic,
        name: found.name,
        topicId: found.id,
        partitions: raiseCommits(parts, found.name, partitions),
      });
  }
  const by = { group: body.groupId, clientId: request.clientId };
  const merge = (response: OffsetCommitResponse) => {
    for (const topic of response.topics)
      for (const { partitionIndex, errorCode: code } of topic.partitions) codes.set(keyOf(topic, partitionIndex), code);
    if (!parts.traces.isIdle) traceCommits(parts, known, codes, by);
    reply(newOffsetCommitResponse({ topics: body.topics.map((topic) => topicResponse(parts, topic, errors, codes)) }));
  };
  const codes = new Map<string, number>();
  if (known.length === 0) return merge(newOffsetCommitResponse());
  const filtered = { ...body, topics: known };
  const isClear =
    tagNumber(body, CLEAR_TAG) !== null &&
    known.every(({ name, partitions }) =>
      partitions.every((at) => at.committedOffset === clearedOffset(parts, name, at.partitionIndex)),
    );
  parts.groups.submit(
    body.groupId,
    { type: "commitOffsets", request: filtered, client: groupClient(request, from), isClear },
    merge,
    (error) => merge(offsetCommitError(filtered, error)),
  );
};

/** Reports the successful commits to the record traces. */
function traceCommits(
  { traces }: BrokerParts,
  topics: readonly RequestTopic[],
  codes: ReadonlyMap<string, number>,
  by: { readonly group: string; readonly clientId: string | null },
): void {
  for (const topic of topics)
    for (const { partitionIndex: partition, committedOffset: offset } of topic.partitions)
      if (codes.get(keyOf(topic, partition)) === 0) traces.committed({ topic: topic.name, partition, offset }, by);
}

function find(parts: BrokerParts, { name, topicId }: { readonly name: string; readonly topicId: string }) {
  const { topicsById, topicsByName } = parts.image();
  return topicId !== ZERO_UUID ? topicsById.get(topicId as TopicImage["id"]) : topicsByName.get(name);
}

function topicResponse(
  parts: BrokerParts,
  topic: RequestTopic,
  errors: ReadonlyMap<string, ErrorName>,
  codes: ReadonlyMap<string, number>,
) {
  const found = find(parts, topic);
  const name = found?.name ?? topic.name;
  const partitions = topic.partitions.map(({ partitionIndex }) => {
    const error = errors.get(requestKey(topic, partitionIndex));
    const code = error ? errorCode(error) : codes.get(keyOf({ name }, partitionIndex));
    return { partitionIndex, errorCode: code ?? errorCode("UNKNOWN_TOPIC_OR_PARTITION") };
  });
  return { name, topicId: found?.id ?? topic.topicId, partitions };
}

/** A request identifies a topic either by name or by id. */
function requestKey({ name, topicId }: RequestTopic, partition: number): string {
  return `${name} ${topicId} ${partition}`;
}

/** Topic names cannot contain spaces. */
function keyOf({ name }: { readonly name: string }, partition: number): string {
  return `${name} ${partition}`;
}
