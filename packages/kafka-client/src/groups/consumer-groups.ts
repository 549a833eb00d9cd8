/**
 * Describes groups that use the consumer protocol (KIP-848). They need ConsumerGroupDescribe instead of DescribeGroups.
 */
import type { GroupDetail, GroupMember } from "@vitrine/api";
import { errorFromCode, objectOf } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import {
  ApiKey,
  newConsumerGroupDescribeRequest,
  type ConsumerGroupDescribeResponseAssignment as Assignment,
  type ConsumerGroupDescribeResponseDescribedGroup as DescribedGroup,
} from "@vitrine/protocol/types";
import { coordinatorCall } from "./coordinator-call.ts";
import { revokingOf } from "./revoking.ts";

/** One of them; null where there is none. */
export async function findConsumerGroup(engine: Engine, groupId: string): Promise<Omit<GroupDetail, "lag"> | null> {
  const { body, coordinator } = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.ConsumerGroupDescribe,
    body: newConsumerGroupDescribeRequest({ groupIds: [groupId] }),
    errorOf: (reply) => reply.groups[0]?.errorCode ?? -1,
  });
  const row = body.groups[0]!;
  if (errorFromCode(row.errorCode).name !== "NONE") return null;
  return {
    group: groupId,
    state: row.groupState,
    type: "consumer",
    protocol_type: "consumer",
    protocol: assignorOf(row),
    coordinator,
    members: row.members.map((member): GroupMember => {
      const [assigned, target] = [byName(member.assignment), byName(member.targetAssignment)];
      return {
        member_id: member.memberId,
        instance_id: member.instanceId,
        client_id: member.clientId,
        host: member.clientHost,
        topics: [...member.subscribedTopicNames],
        ...(member.subscribedTopicRegex && { topic_regex: member.subscribedTopicRegex }),
        assigned,
        target,
        revoking: revokingOf(assigned, target),
      };
    }),
  };
}

/** Without members none is in force. */
export function assignorOf({ assignorName, members }: DescribedGroup): string | null {
  return members.length > 0 ? assignorName : null;
}

function byName({ topicPartitions }: Assignment): GroupMember["assigned"] {
  return objectOf(topicPartitions.map(({ topicName, partitions }) => [topicName, [...partitions]]));
}
