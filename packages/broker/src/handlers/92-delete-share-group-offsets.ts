/**
 * DeleteShareGroupOffsets, version 0: deletes a share group's state for whole topics.
 *
 * - Served only by the group's coordinator. Returns NON_EMPTY_GROUP if the group has members.
 * - Responds once the deletion is committed and the partition leaders have discarded their state (B48).
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import {
  newDeleteShareGroupOffsetsResponse,
  type DeleteShareGroupOffsetsRequest,
  type DeleteShareGroupOffsetsResponse,
} from "@vitrine/protocol/types";
import { discardShareState } from "../groups/leader-calls.ts";
import type { Handler } from "../requests/request.ts";
import { servesShareGroups } from "../shares/group-settings.ts";
import { recordAction } from "./audit.ts";

export const deleteShareGroupOffsets: Handler = (parts, request, from, reply) => {
  const body = request.body as DeleteShareGroupOffsetsRequest;
  const fail = (error: ErrorName) => reply(newDeleteShareGroupOffsetsResponse({ errorCode: errorCode(error) }));
  if (!servesShareGroups(parts.image())) return fail("UNSUPPORTED_VERSION");
  const onDeleted = (response: DeleteShareGroupOffsetsResponse) => {
    const deleted = response.responses.filter((topic) => topic.errorCode === 0);
    const changes = deleted.map(({ topicName }) => ({
      of: "group",
      name: body.groupId,
      field: `start offsets of ${topicName}`,
      before: "stored",
      after: null,
    }));
    recordAction(parts, request, from, { action: "alter-group-offsets", changes });
    discardShareState(parts, body.groupId, deleted, () => reply(response));
  };
  parts.groups.submit(body.groupId, { type: "deleteShareOffsets", request: body }, onDeleted, fail);
};
