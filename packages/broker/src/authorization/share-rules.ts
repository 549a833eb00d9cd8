/** The rules for share group requests. A queue request needs the same permissions as the request that carries it. */
import { type AclOperation, errorCode, ZERO_UUID } from "@vitrine/core";
import {
  newAlterShareGroupOffsetsResponse,
  newDeleteShareGroupOffsetsResponse,
  newDescribeShareGroupOffsetsResponseDescribeShareGroupOffsetsResponseGroup as newOffsetsGroup,
  newDescribeShareGroupOffsetsResponseDescribeShareGroupOffsetsResponsePartition as newOffsetsPartition,
  newShareAcknowledgeResponse,
  newShareFetchResponse,
  newShareGroupDescribeResponseDescribedGroup as newShareGroup,
  newShareGroupHeartbeatResponse,
} from "@vitrine/protocol/types";
import { subscriptionError, withOperations } from "./group-rules.ts";
import type { RequestAccess } from "./request-access.ts";
import { type ErrorFields, GROUP_DENIED, type Response, type Rule, split, TOPIC_DENIED } from "./rule.ts";

function groupDenial(access: RequestAccess, operation: AclOperation): ErrorFields {
  return { errorCode: GROUP_DENIED, errorMessage: access.message(operation, "GROUP") };
}

function topicDenial(access: RequestAccess, operation: AclOperation): ErrorFields {
  return { errorCode: TOPIC_DENIED, errorMessage: access.message(operation, "TOPIC") };
}

function groupError(access: RequestAccess, operation: AclOperation, groupId: string | null): ErrorFields | null {
  if (groupId === null)
    return { errorCode: errorCode("INVALID_REQUEST"), errorMessage: "the group id must not be null" };
  return access.check(operation, "GROUP", groupId) ? null : groupDenial(access, operation);
}

export const shareGroupHeartbeat: Rule<"ShareGroupHeartbeat"> = (request, { access }) => {
  const error = subscriptionError(access, request);
  return error && { rejection: newShareGroupHeartbeatResponse(error) };
};

export const shareGroupDescribe: Rule<"ShareGroupDescribe"> = (request, { access }) => {
  const [groupIds, denied] = split(request.groupIds, (groupId) => access.check("DESCRIBE", "GROUP", groupId));
  const errors = denied.map((groupId) => newShareGroup({ groupId, ...groupDenial(access, "DESCRIBE") }));
  const visiblePart = (group: Response<"ShareGroupDescribe">["groups"][number]) => {
    const assigned = group.members.flatMap(({ assignment }) => assignment.topicPartitions);
    if (assigned.every(({ topicName }) => access.check("DESCRIBE", "TOPIC", topicName)))
      return request.includeAuthorizedOperations ? withOperations(access, group) : group;
    const errorMessage = "describing this group needs the DESCRIBE permission on every topic that is assigned to it";
    return newShareGroup({ groupId: group.groupId, errorCode: TOPIC_DENIED, errorMessage });
  };
  return {
    permitted: { ...request, groupIds },
    amend: (response) => ({ ...response, groups: [...errors, ...response.groups.map(visiblePart)] }),
  };
};

/** The handler checks the topics, because they depend on the share session. */
export const shareFetch: Rule<"ShareFetch"> = ({ groupId }, { access }) => {
  const error = groupError(access, "READ", groupId);
  return error && { rejection: newShareFetchResponse(error) };
};

/** The handler checks the topics, because a denied acknowledgement still advances the share session. */
export const shareAcknowledge: Rule<"ShareAcknowledge"> = ({ groupId }, { access }) => {
  const error = groupError(access, "READ", groupId);
  return error && { rejection: newShareAcknowledgeResponse(error) };
};

type OffsetsGroup = Response<"DescribeShareGroupOffsets">["groups"][number];

/** A named topic that is denied gets an error. In a request for all topics (null), it is hidden. */
export const describeShareGroupOffsets: Rule<"DescribeShareGroupOffsets"> = (request, { access }) => {
  const [allowed, denied] = split(request.groups, ({ groupId }) => access.check("DESCRIBE", "GROUP", groupId));
  const errors = denied.map(({ groupId }) => newOffsetsGroup({ groupId, ...groupDenial(access, "DESCRIBE") }));
  const error = topicDenial(access, "DESCRIBE");
  const checked = allowed.map((group) => {
    const [topics, deniedTopics] = split(group.topics ?? [], ({ topicName }) =>
      access.check("DESCRIBE", "TOPIC", topicName),
    );
    const topicErrors = deniedTopics.map(({ topicName, partitions }) => ({
      topicName,
      topicId: ZERO_UUID,
      partitions: partitions.map((partitionIndex) =>
        newOffsetsPartition({ partitionIndex, startOffset: -1, ...error }),
      ),
    }));
    return { group: { ...group, topics: group.topics && topics }, topicErrors };
  });
  // The handler keeps the order of the groups.
  const visiblePart = (group: OffsetsGroup, at: number): OffsetsGroup => {
    const visible = group.topics.filter(({ topicName }) => access.allows("DESCRIBE", "TOPIC", topicName));
    return { ...group, topics: group.errorCode === 0 ? [...visible, ...checked[at]!.topicErrors] : visible };
  };
  return {
    permitted: { ...request, groups: checked.map(({ group }) => group) },
    amend: (response) => ({ ...response, groups: [...response.groups.map(visiblePart), ...errors] }),
  };
};

export const alterShareGroupOffsets: Rule<"AlterShareGroupOffsets"> = (request, { access }) => {
  const error = groupError(access, "READ", request.groupId);
  if (error) return { rejection: newAlterShareGroupOffsetsResponse(error) };
  const [topics, denied] = split(request.topics, ({ topicName }) => access.check("READ", "TOPIC", topicName));
  const denial = topicDenial(access, "READ");
  const errors = denied.map(({ topicName, partitions }) => ({
    topicName,
    topicId: ZERO_UUID,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...denial })),
  }));
  return {
    permitted: { ...request, topics },
    amend: (response) =>
      response.errorCode === 0 ? { ...response, responses: [...errors, ...response.responses] } : response,
  };
};

export const deleteShareGroupOffsets: Rule<"DeleteShareGroupOffsets"> = (request, { access }) => {
  const error = groupError(access, "DELETE", request.groupId);
  if (error) return { rejection: newDeleteShareGroupOffsetsResponse(error) };
  const [topics, denied] = split(request.topics, ({ topicName }) => access.check("READ", "TOPIC", topicName));
  const errors = denied.map(({ topicName }) => ({ topicName, topicId: ZERO_UUID, ...topicDenial(access, "READ") }));
  return {
    permitted: { ...request, topics },
    amend: (response) =>
      response.errorCode === 0 ? { ...response, responses: [...errors, ...response.responses] } : response,
  };
};
