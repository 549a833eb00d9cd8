/**
 * ReadShareGroupState, version 0: a partition leader loads a share partition, and thereby fences earlier readers.
 *
 * - Only nodes can send it. Unlike in Kafka, it is served by the group's coordinator.
 */
import { shareReadError } from "@vitrine/coordinators/group";
import type { ReadShareGroupStateRequest, ReadShareGroupStateResponse } from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";
import { configFence } from "../shares/config-fence.ts";

export const readShareGroupState: Handler = (parts, request, _from, reply) => {
  const body = request.body as ReadShareGroupStateRequest;
  const onRead = (response: ReadShareGroupStateResponse) =>
    reply({ ...response, ...configFence(parts.image(), body.groupId) });
  parts.groups.submit(body.groupId, { type: "readShareState", request: body }, onRead, (error) =>
    reply(shareReadError(body, error)),
  );
};
