/**
 * LeaveGroup, versions 0 to 5: members leave a group, or an operator removes them.
 *
 * - Served only by the group's coordinator.
 * - v0 to v2: one member, whose error is the top-level error. v3+: a list of members, optionally by instance id
 *   (KIP-345). v5+: a reason (KIP-800).
 */
import { errorCode } from "@vitrine/core";
import {
  newLeaveGroupRequestMemberIdentity as newMember,
  newLeaveGroupResponse,
  type LeaveGroupRequest,
} from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";

export const leaveGroup: Handler = (parts, request, _from, reply) => {
  const body = request.body as LeaveGroupRequest;
  const isSingle = request.apiVersion >= 0 && request.apiVersion < 3;
  const members = isSingle ? [newMember({ memberId: body.memberId })] : body.members;
  parts.groups.submit(
    body.groupId,
    { type: "leaveGroup", groupId: body.groupId, members },
    (response) => {
      const own = response.members[0]?.errorCode ?? 0;
      if (response.members.some((member) => member.errorCode === 0)) parts.groups.endRunIfEmpty(body.groupId);
      reply(isSingle ? newLeaveGroupResponse({ errorCode: response.errorCode || own }) : response);
    },
    (error) => reply(newLeaveGroupResponse({ errorCode: errorCode(error) })),
  );
};
