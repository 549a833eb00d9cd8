/**
 * SyncGroup, versions 0 to 5: the group leader submits the assignment, and each member receives its part.
 *
 * - Served only by the group's coordinator. Responses wait for the leader's request and for the generation's commit.
 * - v3+: static members. v5+: the protocol type and name are required and must match (KIP-559).
 */
import { errorCode } from "@vitrine/core";
import { newSyncGroupResponse, type SyncGroupRequest } from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";

export const syncGroup: Handler = (parts, request, from, reply) => {
  const body = request.body as SyncGroupRequest;
  const requiresProtocol = request.apiVersion < 0 || request.apiVersion >= 5;
  if (requiresProtocol && from.listener !== "local" && (body.protocolType === null || body.protocolName === null)) {
    reply(newSyncGroupResponse({ errorCode: errorCode("INCONSISTENT_GROUP_PROTOCOL") }));
    return;
  }
  parts.groups.submit(body.groupId, { type: "syncGroup", request: body }, reply, (error) =>
    reply(newSyncGroupResponse({ errorCode: errorCode(error) })),
  );
};
