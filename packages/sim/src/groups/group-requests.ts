/** Builds the requests of simulated group members and extracts the relevant fields of the responses. */
import type { ApiRequest } from "@vitrine/broker";
import { errorFromCode, ZERO_UUID, type ErrorName } from "@vitrine/core";
import {
  ApiKey,
  newConsumerGroupHeartbeatRequest,
  newCreatePartitionsRequest,
  newCreatePartitionsRequestCreatePartitionsTopic,
  newOffsetCommitRequest,
  newOffsetCommitRequestOffsetCommitRequestPartition,
  newOffsetFetchRequest,
  newOffsetFetchRequestOffsetFetchRequestGroup,
  type ApiKeyNumber,
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
} from "@vitrine/protocol";

/** The fields that identify a member to its coordinator. */
export interface MemberIdentity {
  readonly memberId: string;
  /** The member epoch, or the generation in a classic group. */
  readonly epoch: number;
  readonly instanceId: string | null;
}

/** The first OffsetCommit and OffsetFetch version that supports members of the consumer protocol. */
const WITH_MEMBER_EPOCHS = 9;

export function memberRequest(apiKey: ApiKeyNumber, apiVersion: number, body: unknown): ApiRequest {
  return { apiKey, apiVersion, clientId: "sim-member", body };
}

export function createPartitions(name: string, count: number): ApiRequest {
  const topic = newCreatePartitionsRequestCreatePartitionsTopic({ name, count, assignments: null });
  return memberRequest(ApiKey.CreatePartitions, 3, newCreatePartitionsRequest({ topics: [topic], timeoutMs: 1_000 }));
}

export function consumerHeartbeat(fields: Partial<ConsumerGroupHeartbeatRequest>): ApiRequest {
  return memberRequest(ApiKey.ConsumerGroupHeartbeat, 1, newConsumerGroupHeartbeatRequest(fields));
}

export function heartbeatOutcome(body: unknown): ConsumerGroupHeartbeatResponse & { readonly error: ErrorName } {
  const response = body as ConsumerGroupHeartbeatResponse;
  return { ...response, error: errorFromCode(response.errorCode).name };
}

export function commitAsMember(
  groupId: string,
  { memberId, epoch, instanceId }: MemberIdentity,
  at: { readonly topic: string; readonly partition: number },
  committedOffset: number,
): ApiRequest {
  const partition = newOffsetCommitRequestOffsetCommitRequestPartition({
    partitionIndex: at.partition,
    committedOffset,
  });
  const body = newOffsetCommitRequest({
    groupId,
    memberId,
    generationIdOrMemberEpoch: epoch,
    groupInstanceId: instanceId,
    topics: [{ name: at.topic, topicId: ZERO_UUID, partitions: [partition] }],
  });
  return memberRequest(ApiKey.OffsetCommit, WITH_MEMBER_EPOCHS, body);
}

/** Fetches a partition's stable committed offset. With a null member, it does so as an admin client. */
export function fetchAsMember(
  groupId: string,
  member: MemberIdentity | null,
  at: { readonly topic: string; readonly partition: number },
): ApiRequest {
  const topics = [{ name: at.topic, topicId: ZERO_UUID, partitionIndexes: [at.partition] }];
  const group = { groupId, topics, ...(member && { memberId: member.memberId, memberEpoch: member.epoch }) };
  const groups = [newOffsetFetchRequestOffsetFetchRequestGroup(group)];
  return memberRequest(ApiKey.OffsetFetch, WITH_MEMBER_EPOCHS, newOffsetFetchRequest({ groups, requireStable: true }));
}
