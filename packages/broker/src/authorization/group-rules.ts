/** The rules for requests about group membership, and for finding a coordinator. */
import { errorCode } from "@vitrine/core";
import {
  newConsumerGroupDescribeResponseDescribedGroup as newConsumerGroup,
  newConsumerGroupHeartbeatResponse,
  newDescribeGroupsResponseDescribedGroup as newClassicGroup,
  newFindCoordinatorResponse,
  newHeartbeatResponse,
  newJoinGroupResponse,
  newLeaveGroupResponse,
  newSyncGroupResponse,
} from "@vitrine/protocol/types";
import type { RequestAccess } from "./request-access.ts";
import {
  appendTo,
  CLUSTER_DENIED,
  type ErrorFields,
  GROUP_DENIED,
  type Response,
  type Rule,
  split,
  TOPIC_DENIED,
  TRANSACTION_DENIED,
} from "./rule.ts";

const GROUP_KEY = 0;
const TRANSACTION_KEY = 1;
const SHARE_KEY = 2;

export const findCoordinator: Rule<"FindCoordinator"> = (request, { access, version }) => {
  const errorOf = (key: string) => coordinatorError(access, request.keyType, key, version);
  const noNode = { nodeId: -1, host: "", port: -1 };
  if (version < 4) {
    const error = errorOf(request.key);
    return error && { rejection: newFindCoordinatorResponse({ ...noNode, ...error }) };
  }
  const errors: Response<"FindCoordinator">["coordinators"][number][] = [];
  const coordinatorKeys = request.coordinatorKeys.filter((key) => {
    const error = errorOf(key);
    if (error !== null) errors.push({ key, ...noNode, ...error });
    return error === null;
  });
  // The handler would create the coordinator's topic.
  if (coordinatorKeys.length === 0) return { rejection: newFindCoordinatorResponse({ coordinators: errors }) };
  return { permitted: { ...request, coordinatorKeys }, amend: appendTo("coordinators", errors) };
};

/** The handler rejects the key types that it does not serve. */
function coordinatorError(access: RequestAccess, keyType: number, key: string, version: number): ErrorFields | null {
  if (keyType === GROUP_KEY && !access.check("DESCRIBE", "GROUP", key))
    return { errorCode: GROUP_DENIED, errorMessage: access.message("DESCRIBE", "GROUP") };
  if (keyType === TRANSACTION_KEY && !access.check("DESCRIBE", "TRANSACTIONAL_ID", key))
    return { errorCode: TRANSACTION_DENIED, errorMessage: access.message("DESCRIBE", "TRANSACTIONAL_ID") };
  if (keyType === SHARE_KEY && version >= 6 && !access.check("CLUSTER_ACTION", "CLUSTER"))
    return { errorCode: CLUSTER_DENIED, errorMessage: access.message("CLUSTER_ACTION", "CLUSTER") };
  return null;
}

export const joinGroup: Rule<"JoinGroup"> = ({ groupId }, { access, version }) =>
  access.check("READ", "GROUP", groupId)
    ? null
    : { rejection: newJoinGroupResponse({ errorCode: GROUP_DENIED, protocolName: version < 7 ? "" : null }) };

/** As in Kafka, a missing protocol is reported before the permission is checked. */
export const syncGroup: Rule<"SyncGroup"> = ({ groupId, protocolType, protocolName }, context) => {
  if (context.listener === "client" && context.version >= 5 && (protocolType === null || protocolName === null))
    return { rejection: newSyncGroupResponse({ errorCode: errorCode("INCONSISTENT_GROUP_PROTOCOL") }) };
  if (context.access.check("READ", "GROUP", groupId)) return null;
  return { rejection: newSyncGroupResponse({ errorCode: GROUP_DENIED }) };
};

export const heartbeat: Rule<"Heartbeat"> = ({ groupId }, { access }) =>
  access.check("READ", "GROUP", groupId) ? null : { rejection: newHeartbeatResponse({ errorCode: GROUP_DENIED }) };

export const leaveGroup: Rule<"LeaveGroup"> = ({ groupId }, { access }) =>
  access.check("READ", "GROUP", groupId) ? null : { rejection: newLeaveGroupResponse({ errorCode: GROUP_DENIED }) };

/** The coordinator filters the topics that a regular expression matches (BA6). */
export const consumerGroupHeartbeat: Rule<"ConsumerGroupHeartbeat"> = (request, { access }) => {
  const error = subscriptionError(access, request);
  return error && { rejection: newConsumerGroupHeartbeatResponse(error) };
};

export function subscriptionError(
  access: RequestAccess,
  request: { readonly groupId: string; readonly subscribedTopicNames: readonly string[] | null },
): ErrorFields | null {
  if (!access.check("READ", "GROUP", request.groupId))
    return { errorCode: GROUP_DENIED, errorMessage: access.message("READ", "GROUP") };
  const denied = request.subscribedTopicNames?.find((name) => !access.check("DESCRIBE", "TOPIC", name));
  if (denied === undefined) return null;
  return { errorCode: TOPIC_DENIED, errorMessage: `${access.message("DESCRIBE", "TOPIC")}: ${denied.slice(0, 249)}` };
}

export const describeGroups: Rule<"DescribeGroups"> = (request, { access, version }) => {
  const [groups, denied] = split(request.groups, (groupId) => access.check("DESCRIBE", "GROUP", groupId));
  const errors = denied.map((groupId) => newClassicGroup({ groupId, errorCode: GROUP_DENIED }));
  const visiblePart = (group: Response<"DescribeGroups">["groups"][number]) =>
    version >= 3 && request.includeAuthorizedOperations ? withOperations(access, group) : group;
  return {
    permitted: { ...request, groups },
    amend: (response) => ({ ...response, groups: [...errors, ...response.groups.map(visiblePart)] }),
  };
};

export const consumerGroupDescribe: Rule<"ConsumerGroupDescribe"> = (request, { access }) => {
  const [groupIds, denied] = split(request.groupIds, (groupId) => access.check("DESCRIBE", "GROUP", groupId));
  const errors = denied.map((groupId) =>
    newConsumerGroup({ groupId, errorCode: GROUP_DENIED, errorMessage: access.message("DESCRIBE", "GROUP") }),
  );
  const visiblePart = (group: Response<"ConsumerGroupDescribe">["groups"][number]) => {
    const assigned = group.members.flatMap(({ assignment, targetAssignment }) => [
      ...assignment.topicPartitions,
      ...targetAssignment.topicPartitions,
    ]);
    if (assigned.every(({ topicName }) => access.check("DESCRIBE", "TOPIC", topicName)))
      return request.includeAuthorizedOperations ? withOperations(access, group) : group;
    const errorMessage = "describing this group needs the DESCRIBE permission on every topic that is assigned to it";
    return newConsumerGroup({ groupId: group.groupId, errorCode: TOPIC_DENIED, errorMessage });
  };
  return {
    permitted: { ...request, groupIds },
    amend: (response) => ({ ...response, groups: [...errors, ...response.groups.map(visiblePart)] }),
  };
};

export function withOperations<Group extends { readonly groupId: string; readonly errorCode: number }>(
  access: RequestAccess,
  group: Group,
): Group {
  return group.errorCode === 0 ? { ...group, authorizedOperations: access.operations("GROUP", group.groupId) } : group;
}

export const listGroups: Rule<"ListGroups"> = (_request, { access }) => {
  if (access.allows("DESCRIBE", "CLUSTER")) return null;
  return {
    amend: (response) => ({
      ...response,
      groups: response.groups.filter(({ groupId }) => access.allows("DESCRIBE", "GROUP", groupId)),
    }),
  };
};

export const deleteGroups: Rule<"DeleteGroups"> = (request, { access }) => {
  const [groupsNames, denied] = split([...new Set(request.groupsNames)], (id) => access.check("DELETE", "GROUP", id));
  const errors = denied.map((groupId) => ({ groupId, errorCode: GROUP_DENIED }));
  return { permitted: { ...request, groupsNames }, amend: appendTo("results", errors) };
};
