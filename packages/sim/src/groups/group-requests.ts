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

/** Who a member is for its coordinator, at a moment. */
export interface MemberIdentity {
  readonly memberId: string;
  /** Or generation. */
  readonly epoch: number;
  readonly instanceId: string | null;
}

/** The first version in which members of the consumer protocol may commit, and fetch as themselves. */
const WITH_MEMBER_EPOCHS = 9;

export function memberRequest(apiKey: ApiKeyNumber, apiVersion: number, body: unknown): ApiRequest {
  return { apiKey, apiVersion, clientId: "sim-member", body };
}

export function createPartitions(name: string, count: number): ApiRequest {
  const topic = newCreatePartitionsRequestCreatePartitionsTopic({ name, count, assignments: null });
  return memberRequest(ApiKey.CreatePartitions, 3, newCreatePartitionsRequest({ topics: [topic], timeoutMs: 1_000 }));
}

export function consumerHeartbeat(said: Partial<ConsumerGroupHeartbeatRequest>): ApiRequest {
  return memberRequest(ApiKey.ConsumerGroupHeartbeat, 1, newConsumerGroupHeartbeatRequest(said));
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

/** What a partition's owner goes on from: the newest commit, once it is committed. Without a member: as an admin tool asks. */
export function fetchAsMember(
  groupId: string,
  member: MemberIdentity | null,
  at: { readonly topic: string; readonly partition: number },
): ApiRequest {
  const topics = [{ name: at.topic, topicId: ZERO_UUID, partitionIndexes: [at.partition] }];
  const asked = { groupId, topics, ...(member && { memberId: member.memberId, memberEpoch: member.epoch }) };
  const groups = [newOffsetFetchRequestOffsetFetchRequestGroup(asked)];
  return memberRequest(ApiKey.OffsetFetch, WITH_MEMBER_EPOCHS, newOffsetFetchRequest({ groups, requireStable: true }));
}
