/**
 * AlterShareGroupOffsets, version 0: sets start offsets of a share group, and discards the state of their records.
 *
 * - Served only by the group's coordinator. Creates a missing group, and returns NON_EMPTY_GROUP if it has members.
 * - With the `QueueCreate` tag, a group that already has offsets is left unchanged.
 * - Responds once the change is committed and the partition leaders have discarded their state (B48).
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import { configOf } from "@vitrine/metadata";
import {
  type AlterShareGroupOffsetsRequest,
  type AlterShareGroupOffsetsResponse,
  carries,
  INTERNAL_OPERATIONS,
  newAlterShareGroupOffsetsResponse,
} from "@vitrine/protocol/types";
import { discardShareState } from "../groups/leader-calls.ts";
import type { Handler } from "../requests/request.ts";
import { servesShareGroups } from "../shares/group-settings.ts";
import { recordAction } from "./audit.ts";

/** Uses the error code for a topic that has not propagated yet, because the HTTP API of every release retries it. */
const NO_CONFIGS = {
  errorCode: errorCode("UNKNOWN_TOPIC_OR_PARTITION"),
  errorMessage: "The group coordinator has not received the queue's settings yet. Retry the request.",
};

export const alterShareGroupOffsets: Handler = (parts, request, from, reply) => {
  const body = request.body as AlterShareGroupOffsetsRequest;
  const fail = (error: ErrorName) => reply(newAlterShareGroupOffsetsResponse({ errorCode: errorCode(error) }));
  if (!servesShareGroups(parts.image())) return fail("UNSUPPORTED_VERSION");
  const onAltered = (response: AlterShareGroupOffsetsResponse) => {
    // The response has the topics and partitions in the order of the request.
    const altered = response.responses.map(({ topicId, topicName, partitions }, at) => ({
      topicId,
      topicName,
      offsets: body.topics[at]!.partitions.filter((_, index) => partitions[index]!.errorCode === 0),
    }));
    const changes = altered.flatMap(({ topicName, offsets }) =>
      offsets.map(({ partitionIndex, startOffset }) => ({
        of: "group",
        name: body.groupId,
        field: `start offset of ${topicName}-${partitionIndex}`,
        before: null,
        after: String(startOffset),
      })),
    );
    recordAction(parts, request, from, { action: "alter-group-offsets", changes });
    const topics = altered.map(({ topicId, offsets }) => ({
      topicId,
      partitions: offsets.map(({ partitionIndex }) => partitionIndex),
    }));
    discardShareState(parts, body.groupId, topics, () => reply(response));
  };
  const onlyIfAbsent = carries(body, INTERNAL_OPERATIONS.createQueue);
  // SH54: a queue's configs are written first, so this broker is behind in metadata.
  if (onlyIfAbsent && !configOf(parts.image(), "group", body.groupId).has("share.isolation.level"))
    return reply(newAlterShareGroupOffsetsResponse(NO_CONFIGS));
  parts.groups.submit(body.groupId, { type: "alterShareOffsets", request: body, onlyIfAbsent }, onAltered, fail);
};
