/**
 * WriteShareGroupState, versions 0 and 1: a partition leader stores changes of a share partition.
 *
 * - Only nodes can send it. Unlike in Kafka, it is served by the group's coordinator.
 * - Responds once the changes are committed.
 */
import { shareWriteError } from "@vitrine/coordinators/group";
import type { WriteShareGroupStateRequest } from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";

export const writeShareGroupState: Handler = (parts, request, _from, reply) => {
  const body = request.body as WriteShareGroupStateRequest;
  parts.groups.submit(body.groupId, { type: "writeShareState", request: body }, reply, (error) =>
    reply(shareWriteError(body, error)),
  );
};
