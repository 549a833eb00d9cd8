/** Handles ShareGroupDescribe for one group. */
import { errorCode } from "@vitrine/core";
import { newShareGroupDescribeResponseDescribedGroup as newDescribed } from "@vitrine/protocol/types";
import type { Command } from "../coordinator-types.ts";
import type { Draft } from "../shard.ts";
import { shareGroupNotFound } from "../share-group/lifecycle.ts";

export function describeShareGroup(draft: Draft, { token, groupId }: Command<"describeShareGroup">): void {
  const group = draft.shard.durable.shares.get(groupId);
  if (!group?.isVisible) {
    const { error, message } = shareGroupNotFound(draft, groupId);
    return draft.respond(token, newDescribed({ groupId, errorCode: errorCode(error), errorMessage: message }));
  }
  const members = [...group.members].map(([memberId, { rackId, clientId, clientHost, subscribedTopicNames }]) => {
    const { memberEpoch = 0, assignedPartitions = [] } = group.assignments.get(memberId) ?? {};
    const topicPartitions = assignedPartitions.flatMap(({ topicId, partitions }) => {
      const topic = draft.shard.cluster.topicById(topicId);
      return topic ? [{ topicId, topicName: topic.name, partitions }] : [];
    });
    const assignment = { topicPartitions };
    return { memberId, rackId, memberEpoch, clientId, clientHost, subscribedTopicNames, assignment };
  });
  const { state: groupState, epoch: groupEpoch, assignmentEpoch } = group;
  const assignorName = "simple";
  draft.respond(token, newDescribed({ groupId, groupState, groupEpoch, assignmentEpoch, assignorName, members }));
}
