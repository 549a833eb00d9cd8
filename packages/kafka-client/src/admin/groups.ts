/** Lists, describes and deletes groups of the classic protocol and of the consumer protocol (KIP-848). */
import { type ClientIdentity, errorFromCode, type GroupEvidence, type NodeId, objectOf } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { readAssignment, readSubscription } from "@vitrine/kafka-client/group-member";
import {
  ApiKey,
  type ConsumerGroupDescribeResponseAssignment,
  type ConsumerGroupDescribeResponseDescribedGroup,
  type DescribeGroupsResponseDescribedGroup,
  GROUP_EVIDENCE_TAG,
  jsonTag,
  tagJson,
  newConsumerGroupDescribeRequest,
  newDeleteGroupsRequest,
  newDescribeGroupsRequest,
  newLeaveGroupRequest,
  newListGroupsRequest,
} from "@vitrine/protocol/types";
import { Attempts } from "../requests/attempts.ts";
import { fail, type Failure, KafkaError } from "../failure.ts";
import { coordinatorCall, groupFailure } from "../requests/coordinator-call.ts";
import { byTopic } from "../groups/fetch-offsets.ts";
import { describeAtCoordinators, LIST_MS, listAtCoordinators } from "./coordinators.ts";
import type { GroupDescription, ListedGroup, MemberDescription } from "./group-description.ts";
import { describeShareGroups } from "./share-groups.ts";

export async function listGroups(engine: Engine, typesFilter: readonly string[] = []) {
  const request = newListGroupsRequest({ typesFilter });
  const { entries, unavailable } = await listAtCoordinators(engine, "__consumer_offsets", async (node) => {
    const result = await engine.call(ApiKey.ListGroups, request, { to: { node }, timeoutMs: LIST_MS });
    if (!result.ok || result.body.errorCode !== 0) return null;
    return result.body.groups.map(({ groupId, groupState, groupType, protocolType }): ListedGroup => {
      const type = groupType === "" ? "classic" : groupType.toLowerCase();
      return { group: groupId, state: groupState, type, protocolType, coordinator: node };
    });
  });
  return { groups: entries, unavailable };
}

export async function describeGroups(engine: Engine, groups: readonly ListedGroup[]): Promise<GroupDescription[]> {
  const classic = describeAtCoordinators(
    groups.filter(({ type }) => type !== "consumer" && type !== "share"),
    async (node, batch) => {
      const request = newDescribeGroupsRequest({ groups: batch.map(({ group }) => group) });
      const result = await engine.call(ApiKey.DescribeGroups, request, { to: { node }, timeoutMs: LIST_MS });
      const rows = result.ok ? result.body.groups : [];
      return rows
        .filter((row) => row.errorCode === 0 && row.groupState !== "Dead")
        .map((row) => classicGroup(engine, row, node));
    },
  );
  const consumer = describeAtCoordinators(
    groups.filter(({ type }) => type === "consumer"),
    async (node, batch) => {
      const request = newConsumerGroupDescribeRequest({ groupIds: batch.map(({ group }) => group) });
      const result = await engine.call(ApiKey.ConsumerGroupDescribe, request, { to: { node }, timeoutMs: LIST_MS });
      const rows = result.ok ? result.body.groups : [];
      return rows.filter((row) => row.errorCode === 0).map((row) => consumerGroup(row, node));
    },
  );
  const share = describeShareGroups(
    engine,
    groups.filter(({ type }) => type === "share"),
  );
  return (await Promise.all([classic, consumer, share])).flat();
}

export async function findGroup(engine: Engine, groupId: string): Promise<GroupDescription | null> {
  const { body, coordinator } = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.DescribeGroups,
    body: newDescribeGroupsRequest({ groups: [groupId] }),
    errorOf: ({ groups }) => groups[0]?.errorCode ?? -1,
  });
  const row = body.groups[0]!;
  const error = errorFromCode(row.errorCode).name;
  // A group that is not a classic one is reported as Dead, or as not found from version 6.
  if (error === "GROUP_ID_NOT_FOUND" || row.groupState === "Dead") return findConsumerGroup(engine, groupId);
  if (error !== "NONE") fail(groupFailure(error, groupId, row.errorMessage ?? undefined));
  return classicGroup(engine, row, coordinator);
}

const EVIDENCE_MS = 2_000;

export async function groupEvidence(
  engine: Engine,
  node: NodeId,
  group: string,
  members: readonly ClientIdentity[],
): Promise<GroupEvidence | null> {
  const clients = members.map(({ clientId, host }) => ({ clientId, host }));
  const request = newDescribeGroupsRequest({ groups: [group], unknownTags: [jsonTag(GROUP_EVIDENCE_TAG, clients)] });
  const result = await engine.call(ApiKey.DescribeGroups, request, { to: { node }, timeoutMs: EVIDENCE_MS });
  const row = result.ok ? result.body.groups[0] : undefined;
  return row ? (tagJson(row, GROUP_EVIDENCE_TAG) as GroupEvidence | null) : null;
}

async function findConsumerGroup(engine: Engine, groupId: string): Promise<GroupDescription | null> {
  try {
    const { body, coordinator } = await coordinatorCall(engine, groupId, {
      apiKey: ApiKey.ConsumerGroupDescribe,
      body: newConsumerGroupDescribeRequest({ groupIds: [groupId] }),
      errorOf: ({ groups }) => groups[0]?.errorCode ?? -1,
    });
    const row = body.groups[0]!;
    const error = errorFromCode(row.errorCode).name;
    if (error === "GROUP_AUTHORIZATION_FAILED" || error === "TOPIC_AUTHORIZATION_FAILED")
      fail(groupFailure(error, groupId, row.errorMessage ?? undefined));
    return error === "NONE" ? consumerGroup(row, coordinator) : null;
  } catch (error) {
    // Brokers without this request have only classic groups.
    if (error instanceof KafkaError && error.failure.error === "UNSUPPORTED_VERSION") return null;
    throw error;
  }
}

function classicGroup(
  { visibility }: Engine,
  row: DescribeGroupsResponseDescribedGroup,
  coordinator: NodeId,
): GroupDescription {
  // Subscriptions and assignments are opaque to the coordinator, so it cannot remove hidden topics from them.
  const isVisible = (topic: string) => visibility?.canSee("topic", topic) !== false;
  return {
    group: row.groupId,
    state: row.groupState,
    type: "classic",
    protocolType: row.protocolType,
    protocol: row.protocolData === "" ? null : row.protocolData,
    coordinator,
    members: row.members.map((member) => {
      const assigned = byTopic(readAssignment(member.memberAssignment)?.filter(({ topic }) => isVisible(topic)) ?? []);
      return {
        memberId: member.memberId,
        instanceId: member.groupInstanceId,
        clientId: member.clientId,
        host: member.clientHost,
        topics: readSubscription(member.memberMetadata)?.topics.filter(isVisible) ?? [],
        topicRegex: null,
        assigned,
        target: assigned,
      };
    }),
  };
}

function consumerGroup(row: ConsumerGroupDescribeResponseDescribedGroup, coordinator: NodeId): GroupDescription {
  const partitionsOf = ({ topicPartitions }: ConsumerGroupDescribeResponseAssignment) =>
    objectOf(topicPartitions.map(({ topicName, partitions }) => [topicName, [...partitions]]));
  return {
    group: row.groupId,
    state: row.groupState,
    type: "consumer",
    protocolType: "consumer",
    protocol: row.members.length > 0 ? row.assignorName : null,
    coordinator,
    members: row.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      clientId: member.clientId,
      host: member.clientHost,
      topics: member.subscribedTopicNames,
      topicRegex: member.subscribedTopicRegex || null,
      assigned: partitionsOf(member.assignment),
      target: partitionsOf(member.targetAssignment),
    })),
  };
}

export function unknownGroup(groupId: string): Failure {
  return groupFailure("GROUP_ID_NOT_FOUND", groupId, `group ${groupId} does not exist`);
}

export async function deleteGroup(engine: Engine, groupId: string): Promise<boolean> {
  const attempts = new Attempts();
  const { body } = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.DeleteGroups,
    body: newDeleteGroupsRequest({ groupsNames: [groupId] }),
    errorOf: ({ results }) => results[0]?.errorCode ?? -1,
    attempts,
  });
  const error = errorFromCode(body.results[0]!.errorCode).name;
  if (error === "NONE") return true;
  if (error === "GROUP_ID_NOT_FOUND") return attempts.mayBeApplied;
  const message =
    error === "NON_EMPTY_GROUP" ? `group ${groupId} has members: it can be deleted only when it is empty` : undefined;
  return fail(attempts.failure(groupFailure(error, groupId, message)));
}

export async function removeGroupMembers(
  engine: Engine,
  groupId: string,
  members: readonly Pick<MemberDescription, "memberId" | "instanceId">[],
  reason: string,
): Promise<void> {
  const leaving = members.map(({ memberId, instanceId }) => ({ memberId, groupInstanceId: instanceId, reason }));
  const { body } = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.LeaveGroup,
    body: newLeaveGroupRequest({ groupId, members: leaving }),
    errorOf: ({ errorCode }) => errorCode,
  });
  const errors = [body, ...body.members].map(({ errorCode }) => errorFromCode(errorCode).name);
  const error = errors.find((name) => name !== "NONE" && name !== "UNKNOWN_MEMBER_ID");
  if (error !== undefined) fail(groupFailure(error, groupId));
}
