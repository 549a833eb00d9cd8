/**
 * Heartbeat, versions 0 to 4: keeps a member's session alive and notifies the member of a rebalance.
 *
 * - Served only by the group's coordinator. While it is loading it returns NONE, so that no member leaves its group.
 * - v3+: static members.
 */
import { errorCode } from "@vitrine/core";
import { newHeartbeatResponse, type HeartbeatRequest } from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";

export const heartbeat: Handler = (parts, request, _from, reply) => {
  const body = request.body as HeartbeatRequest;
  parts.groups.submit(body.groupId, { type: "heartbeat", request: body }, reply, (error) =>
    reply(newHeartbeatResponse({ errorCode: error === "COORDINATOR_LOAD_IN_PROGRESS" ? 0 : errorCode(error) })),
  );
};
