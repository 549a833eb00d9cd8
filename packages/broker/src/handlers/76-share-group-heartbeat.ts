/**
 * ShareGroupHeartbeat, version 1 (KIP-932): carries all membership and assignment traffic of share groups.
 *
 * - Served only by the group's coordinator. Returns UNSUPPORTED_VERSION unless `share.version` is at least 1.
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import { newShareGroupHeartbeatResponse, type ShareGroupHeartbeatRequest } from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";
import { servesShareGroups } from "../shares/group-settings.ts";
import { groupClient } from "./group-client.ts";
import { rejoiningAfterReset } from "./rejoin-after-reset.ts";

export const shareGroupHeartbeat: Handler = (parts, request, from, reply) => {
  const body = request.body as ShareGroupHeartbeatRequest;
  const fail = (error: ErrorName) => reply(newShareGroupHeartbeatResponse({ errorCode: errorCode(error) }));
  if (!servesShareGroups(parts.image())) return fail("UNSUPPORTED_VERSION");
  if (body.groupId === "") return fail("INVALID_REQUEST");
  const client = groupClient(request, from);
  parts.groups.submit(
    body.groupId,
    { type: "shareGroupHeartbeat", request: body, client },
    (response) => reply(rejoiningAfterReset(parts, body.memberEpoch, response)),
    fail,
  );
};
