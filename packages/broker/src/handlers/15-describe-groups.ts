/**
 * DescribeGroups, versions 0 to 6: the state and members of groups.
 *
 * - Served only by each group's coordinator, with an error per group. An unknown group has the state "Dead"; v6+ also
 *   returns GROUP_ID_NOT_FOUND (KIP-1043).
 * - v3+: authorized operations on request. v4+: instance ids.
 * - With `GROUP_EVIDENCE_TAG`, any broker adds what it knows about the consumers of the first group.
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import {
  type DescribeGroupsRequest,
  GROUP_EVIDENCE_TAG,
  INTERNAL_OPERATIONS,
  jsonTag,
  newDescribeGroupsResponse,
  newDescribeGroupsResponseDescribedGroup as newDescribed,
  payloadOf,
} from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";
import { GROUP_OPERATIONS } from "./authorized-operations.ts";
import { groupClient } from "./group-client.ts";
import { groupEvidence } from "./group-evidence.ts";

export const describeGroups: Handler = (parts, request, from, reply) => {
  const body = request.body as DescribeGroupsRequest;
  const client = groupClient(request, from);
  const groups = body.groups.map((groupId) => {
    let described = newDescribed({ groupId });
    const reject = (error: ErrorName) => {
      described = newDescribed({ groupId, errorCode: errorCode(error) });
    };
    // The coordinator responds synchronously.
    parts.groups.submit(
      groupId,
      { type: "describeGroups", groupIds: [groupId], client },
      ([found]) => {
        if (found) described = found;
      },
      reject,
    );
    const includesOperations = client.apiVersion >= 3 && body.includeAuthorizedOperations && described.errorCode === 0;
    return includesOperations ? { ...described, authorizedOperations: GROUP_OPERATIONS } : described;
  });
  const members = payloadOf(body, INTERNAL_OPERATIONS.groupEvidence);
  if (members !== null && groups[0]) {
    const evidence = groupEvidence(parts, request, from, groups[0].groupId, members);
    groups[0] = { ...groups[0], unknownTags: [jsonTag(GROUP_EVIDENCE_TAG, evidence)] };
  }
  reply(newDescribeGroupsResponse({ groups }));
};
