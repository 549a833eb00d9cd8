/**
 * ListGroups, versions 0 to 5: the groups that this broker coordinates. To list all groups, clients query every broker.
 *
 * - Returns COORDINATOR_LOAD_IN_PROGRESS while any coordinator is loading, because a partial list would look complete.
 * - v4+: states and a state filter. v5+: types and a type filter (KIP-848).
 */
import { errorCode } from "@vitrine/core";
import {
  newListGroupsResponse,
  type ListGroupsRequest,
  type ListGroupsResponseListedGroup,
} from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";

export const listGroups: Handler = (parts, request, _from, reply) => {
  const { statesFilter, typesFilter } = request.body as ListGroupsRequest;
  const { host, topic } = parts.groups;
  if (!host.hasLoaded(topic.ledPartitions())) {
    reply(newListGroupsResponse({ errorCode: errorCode("COORDINATOR_LOAD_IN_PROGRESS") }));
    return;
  }
  const groups: ListGroupsResponseListedGroup[] = [];
  for (const coordinator of host.active)
    parts.groups.submitTo(coordinator, { type: "listGroups", statesFilter, typesFilter }, (listed) =>
      groups.push(...listed),
    );
  reply(newListGroupsResponse({ groups }));
};
