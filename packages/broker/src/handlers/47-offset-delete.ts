/**
 * OffsetDelete, version 0: deletes individual offsets of a group.
 *
 * - Served only by the group's coordinator. Returns GROUP_SUBSCRIBED_TO_TOPIC if a member subscribes to the topic, and
 *   NON_EMPTY_GROUP if the members' subscriptions are unknown.
 * - An unknown topic or partition gets its own UNKNOWN_TOPIC_OR_PARTITION.
 */
import { errorCode } from "@vitrine/core";
import { newOffsetDeleteResponse, type OffsetDeleteRequest, type OffsetDeleteResponse } from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";
import { recordAction } from "./audit.ts";

export const offsetDelete: Handler = (parts, request, from, reply) => {
  const body = request.body as OffsetDeleteRequest;
  const { topicsByName } = parts.image();
  const exists = (name: string, partition: number) => topicsByName.get(name)?.partitions.has(partition) === true;
  const topics = body.topics.flatMap(({ name, partitions }) => {
    const known = partitions.filter(({ partitionIndex }) => exists(name, partitionIndex));
    return known.length > 0 ? [{ name, partitions: known }] : [];
  });
  const merge = (response: OffsetDeleteResponse) => {
    if (response.errorCode !== 0) return reply(response);
    const codes = new Map(
      response.topics.flatMap(({ name, partitions }) =>
        partitions.map((partition) => [`${name} ${partition.partitionIndex}`, partition.errorCode] as const),
      ),
    );
    const unknown = errorCode("UNKNOWN_TOPIC_OR_PARTITION");
    const merged = body.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode: codes.get(`${name} ${partitionIndex}`) ?? unknown,
      })),
    }));
    const changes = merged.flatMap(({ name: topic, partitions }) =>
      partitions
        .filter((partition) => partition.errorCode === 0)
        .map(({ partitionIndex }) => ({
          of: "group",
          name: body.groupId,
          field: `offset of ${topic}-${partitionIndex}`,
          before: "committed",
          after: null,
        })),
    );
    recordAction(parts, request, from, { action: "alter-group-offsets", changes });
    reply(newOffsetDeleteResponse({ topics: merged }));
  };
  parts.groups.submit(body.groupId, { type: "deleteOffsets", request: { ...body, topics } }, merge, (error) =>
    reply(newOffsetDeleteResponse({ errorCode: errorCode(error) })),
  );
};
