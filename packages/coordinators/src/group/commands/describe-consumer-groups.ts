/** Handles ConsumerGroupDescribe: consumer-protocol groups with each member's current and target assignment. */
import { errorCode } from "@vitrine/core";
import {
  newConsumerGroupDescribeResponseDescribedGroup as newDescribed,
  type ConsumerGroupDescribeResponseAssignment as Assignment,
  type ConsumerGroupDescribeResponseDescribedGroup as DescribedGroup,
  type ConsumerGroupDescribeResponseMember as DescribedMember,
} from "@vitrine/protocol/types";
import type { ConsumerGroup } from "../consumer-group/consumer-group.ts";
import { classicMetadata, type ConsumerMember } from "../consumer-group/consumer-member.ts";
import { ascending, type OwnedPartitions, type TopicPartitions } from "../consumer-group/partitions.ts";
import { assignorNameOf } from "../consumer-group/rebalance.ts";
import type { Command } from "../coordinator-types.ts";
import type { Draft } from "../shard.ts";

const CLASSIC_MEMBER = 0;
const CONSUMER_MEMBER = 1;

export function describeConsumerGroups(draft: Draft, { token, groupIds }: Command<"describeConsumerGroups">): void {
  draft.respond(
    token,
    groupIds.map((groupId) => {
      const group = draft.shard.durable.consumers.get(groupId);
      if (group?.isVisible) return describe(draft, group);
      const isOtherType = draft.shard.visibleGroup(groupId) ?? draft.shard.durable.shares.get(groupId);
      const errorMessage = isOtherType ? `Group ${groupId} is not a consumer group.` : `Group ${groupId} not found.`;
      return newDescribed({ groupId, errorCode: errorCode("GROUP_ID_NOT_FOUND"), errorMessage });
    }),
  );
}

function describe(draft: Draft, group: ConsumerGroup): DescribedGroup {
  return newDescribed({
    groupId: group.groupId,
    groupState: group.state,
    groupEpoch: group.epoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: assignorNameOf(draft.shard.settings, group),
    members: [...group.members.values()].map((member) => describeMember(draft, group, member)),
  });
}

/** The assignment includes the partitions that are pending revocation. */
function describeMember(draft: Draft, group: ConsumerGroup, member: ConsumerMember): DescribedMember {
  const { memberId, metadata, epoch: memberEpoch } = member;
  return {
    memberId,
    instanceId: metadata.instanceId,
    rackId: metadata.rackId,
    memberEpoch,
    clientId: metadata.clientId,
    clientHost: metadata.clientHost,
    subscribedTopicNames: metadata.subscribedTopicNames,
    subscribedTopicRegex: metadata.subscribedTopicRegex,
    assignment: withNames(draft, member.assigned, member.revoking),
    targetAssignment: withNames(draft, group.targetOf(memberId)),
    memberType: classicMetadata(member) === null ? CONSUMER_MEMBER : CLASSIC_MEMBER,
  };
}

function withNames(draft: Draft, ...parts: readonly (TopicPartitions | OwnedPartitions)[]): Assignment {
  const topicIds = new Set(parts.flatMap((part) => [...part.keys()]));
  return {
    topicPartitions: [...topicIds].flatMap((topicId) => {
      const topic = draft.shard.cluster.topicById(topicId);
      if (!topic) return [];
      const partitions = ascending(parts.flatMap((part) => [...(part.get(topicId)?.keys() ?? [])]));
      return [{ topicId, topicName: topic.name, partitions }];
    }),
  };
}
