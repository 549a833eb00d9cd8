/**
 * JoinGroup, versions 0 to 9: joins a group, or rejoins it during a rebalance.
 *
 * - Served only by the group's coordinator. The response waits until all members have joined, at most for the longest
 *   rebalance timeout. The first generation of an empty group waits `group.initial.rebalance.delay.ms` for more
 *   members.
 * - v0: the session timeout is also the rebalance timeout. v4+: MEMBER_ID_REQUIRED (KIP-394). v5+: static members
 *   (KIP-345). v7+: the protocol name may be null. v8+: a reason (KIP-800). v9+: the coordinator can make the leader
 *   skip the assignment (KIP-814).
 */
import { subscribedTopicsOf } from "@vitrine/coordinators/group";
import { errorCode } from "@vitrine/core";
import { newJoinGroupResponse, type JoinGroupRequest } from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";
import { groupClient } from "./group-client.ts";
import { identityOf } from "./group-evidence.ts";

export const joinGroup: Handler = (parts, request, from, reply) => {
  const body = request.body as JoinGroupRequest;
  const client = groupClient(request, from);
  const protocolName = client.apiVersion < 7 ? "" : null;
  if (parts.groups.partitionOf(body.groupId) === null) parts.groups.topic.createIfMissing();
  parts.groups.submit(
    body.groupId,
    { type: "joinGroup", request: body, client },
    (response) => {
      if (response.errorCode === 0) {
        const subscription = body.protocolType === "consumer" ? body.protocols[0]?.metadata : undefined;
        const topics = (subscription && subscribedTopicsOf(subscription)) ?? [];
        parts.groups.runs.addMember(body.groupId, identityOf(request, from), topics, parts.runtime.clock.wallMs());
      }
      reply({ ...response, protocolName: response.protocolName ?? protocolName });
    },
    (error) => reply(newJoinGroupResponse({ errorCode: errorCode(error), memberId: body.memberId, protocolName })),
  );
};
