/**
 * ShareGroupDescribe, version 1 (KIP-932): the state, epochs and members of share groups.
 *
 * - Served only by each group's coordinator, with an error per group. Other group types get GROUP_ID_NOT_FOUND.
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import {
  newShareGroupDescribeResponse,
  newShareGroupDescribeResponseDescribedGroup as newDescribed,
  type ShareGroupDescribeRequest,
} from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";
import { servesShareGroups } from "../shares/group-settings.ts";
import { GROUP_OPERATIONS } from "./authorized-operations.ts";

export const shareGroupDescribe: Handler = (parts, request, _from, reply) => {
  const { groupIds, includeAuthorizedOperations } = request.body as ShareGroupDescribeRequest;
  const groups = groupIds.map((groupId) => {
    let described = newDescribed({ groupId });
    const fail = (error: ErrorName) => {
      described = newDescribed({ groupId, errorCode: errorCode(error) });
    };
    if (!servesShareGroups(parts.image())) fail("UNSUPPORTED_VERSION");
    else if (groupId === "") fail("INVALID_GROUP_ID");
    // The coordinator responds synchronously.
    else parts.groups.submit(groupId, { type: "describeShareGroup", groupId }, (found) => (described = found), fail);
    const hasOperations = includeAuthorizedOperations && described.errorCode === 0;
    return hasOperations ? { ...described, authorizedOperations: GROUP_OPERATIONS } : described;
  });
  reply(newShareGroupDescribeResponse({ groups }));
};
