/**
 * ConsumerGroupDescribe, versions 0 and 1 (KIP-848): the state, epochs and members of consumer groups.
 *
 * - Served only by each group's coordinator, with an error per group. A classic group gets GROUP_ID_NOT_FOUND; use
 *   DescribeGroups for it.
 * - v1: the protocol that each member uses.
 */
import { errorCode, type ErrorName } from "@vitrine/core";
import {
  newConsumerGroupDescribeResponse,
  newConsumerGroupDescribeResponseDescribedGroup as newDescribed,
  type ConsumerGroupDescribeRequest,
} from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";
import { servesConsumerGroups } from "./68-consumer-group-heartbeat.ts";
import { GROUP_OPERATIONS } from "./authorized-operations.ts";

export const consumerGroupDescribe: Handler = (parts, request, _from, reply) => {
  const { groupIds, includeAuthorizedOperations } = request.body as ConsumerGroupDescribeRequest;
  const groups = groupIds.map((groupId) => {
    let described = newDescribed({ groupId });
    const reject = (error: ErrorName) => {
      described = newDescribed({ groupId, errorCode: errorCode(error) });
    };
    if (!servesConsumerGroups(parts)) reject("UNSUPPORTED_VERSION");
    else if (groupId === "") reject("INVALID_GROUP_ID");
    else
      // The coordinator responds synchronously.
      parts.groups.submit(
        groupId,
        { type: "describeConsumerGroups", groupIds: [groupId] },
        ([found]) => {
          if (found) described = found;
        },
        reject,
      );
    const includesOperations = includeAuthorizedOperations && described.errorCode === 0;
    return includesOperations ? { ...described, authorizedOperations: GROUP_OPERATIONS } : described;
  });
  reply(newConsumerGroupDescribeResponse({ groups }));
};
