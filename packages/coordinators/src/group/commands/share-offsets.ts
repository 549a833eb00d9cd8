/** Handles DescribeShareGroupOffsets, AlterShareGroupOffsets and DeleteShareGroupOffsets. */
import { errorCode, type ErrorName, type Rejection, ZERO_UUID } from "@vitrine/core";
import {
  newAlterShareGroupOffsetsResponse,
  newDeleteShareGroupOffsetsResponse,
  type AlterShareGroupOffsetsRequestAlterShareGroupOffsetsRequestPartition as AlteredPartition,
} from "@vitrine/protocol/types";
import type { TopicSummary } from "../cluster-view.ts";
import { rejection } from "../consumer-group/rejection.ts";
import type { Command, ShareTopicOffsets, Token } from "../coordinator-types.ts";
import { coordinatorErrorOf } from "../records.ts";
import type { Draft } from "../shard.ts";
import {
  checkCreation,
  createShareGroup,
  deleteTopicState,
  initializeTopic,
  shareGroupNotFound,
  UNRESOLVED_OFFSET,
} from "../share-group/lifecycle.ts";
import type { ShareGroup } from "../share-group/share-group.ts";

/** As in Kafka, a missing group, topic or partition is not an error: its start offset is -1. */
export function describeShareOffsets(draft: Draft, { token, group: requested }: Command<"describeShareOffsets">): void {
  const { cluster, durable } = draft.shard;
  const group = durable.shares.get(requested.groupId);
  const topics = (requested.topics ?? topicsWithState(draft, group)).map(
    ({ topicName, partitions }): ShareTopicOffsets => {
      const topicId = cluster.topic(topicName)?.id ?? ZERO_UUID;
      return {
        topicName,
        topicId,
        partitions: partitions.map((partition) => {
          const stored = group?.stateOf(topicId, partition);
          const { startOffset = UNRESOLVED_OFFSET, leaderEpoch = 0 } = stored?.header ?? {};
          return { partition, startOffset, leaderEpoch, completeCount: stored?.completeCount ?? 0 };
        }),
      };
    },
  );
  draft.afterWrites((later, error) => later.respond(token, error ? coordinatorErrorOf(error) : topics));
}

function topicsWithState(draft: Draft, group: ShareGroup | undefined) {
  if (!group) return [];
  return [...group.partitions.keys()].flatMap((topicId) => {
    const topicName = draft.shard.cluster.topicById(topicId)?.name;
    const partitions = group.partitionsWithState(topicId);
    return topicName === undefined || partitions.length === 0 ? [] : [{ topicName, partitions }];
  });
}

export function alterShareOffsets(draft: Draft, command: Command<"alterShareOffsets">): void {
  const { token, request, onlyIfAbsent = false } = command;
  const { groupId } = request;
  const known = draft.shard.durable.shares.get(groupId);
  // No partition is listed as altered, so no leader discards its locks.
  if (onlyIfAbsent && topicsWithState(draft, known).length > 0)
    return respondWhenCommitted(draft, token, newAlterShareGroupOffsetsResponse());
  const failure = (known ? checkEmpty(known) : checkCreation(draft, groupId)) ?? checkWritable(draft);
  if (failure) return draft.respond(token, newAlterShareGroupOffsetsResponse(errorFields(failure)));
  const group = known ?? createShareGroup(draft, groupId);
  const responses = request.topics.map(({ topicName, partitions: requested }) => {
    const topic = draft.shard.cluster.topic(topicName);
    const startOffsets = new Map<number, number>();
    const partitions = requested.map((partition) => {
      const invalid = checkPartition(topic, partition);
      if (!invalid) startOffsets.set(partition.partitionIndex, partition.startOffset);
      return { partitionIndex: partition.partitionIndex, ...errorFields(invalid) };
    });
    if (topic && startOffsets.size > 0) initializeTopic(draft, group, topic, startOffsets);
    return { topicName, topicId: topic?.id ?? ZERO_UUID, partitions };
  });
  respondWhenCommitted(draft, token, newAlterShareGroupOffsetsResponse({ responses }));
}

function checkPartition(topic: TopicSummary | undefined, requested: AlteredPartition): Rejection | null {
  const { partitionIndex, startOffset } = requested;
  if (!topic || partitionIndex < 0 || partitionIndex >= topic.partitionCount)
    return rejection("UNKNOWN_TOPIC_OR_PARTITION", "The topic or partition does not exist.");
  if (startOffset >= UNRESOLVED_OFFSET) return null;
  const message = `Start offset ${startOffset} is invalid. Use an offset, or -1 to apply share.auto.offset.reset.`;
  return rejection("INVALID_REQUEST", message);
}

export function deleteShareOffsets(draft: Draft, { token, request }: Command<"deleteShareOffsets">): void {
  const group = draft.shard.durable.shares.get(request.groupId);
  const failure = group ? (checkEmpty(group) ?? checkWritable(draft)) : shareGroupNotFound(draft, request.groupId);
  if (failure || !group) return draft.respond(token, newDeleteShareGroupOffsetsResponse(errorFields(failure)));
  const responses = [...new Set(request.topics.map(({ topicName }) => topicName))].map((topicName) => {
    const topic = draft.shard.cluster.topic(topicName);
    if (topic && group.partitions.has(topic.id)) {
      deleteTopicState(draft, group, topic.id);
      return { topicName, topicId: topic.id, ...errorFields(null) };
    }
    const message = topic ? "The share group has no offsets for the topic." : "The topic does not exist.";
    return { topicName, topicId: ZERO_UUID, ...errorFields(rejection("UNKNOWN_TOPIC_OR_PARTITION", message)) };
  });
  respondWhenCommitted(draft, token, newDeleteShareGroupOffsetsResponse({ responses }));
}

function checkEmpty({ members }: ShareGroup): Rejection | null {
  if (members.size === 0) return null;
  return rejection(
    "NON_EMPTY_GROUP",
    `The share group is not empty (members: ${members.size}). Stop its consumers first.`,
  );
}

function checkWritable({ context: { writeError } }: Draft): Rejection | null {
  return writeError && rejection(coordinatorErrorOf(writeError));
}

function respondWhenCommitted(draft: Draft, token: Token, response: object): void {
  const failed = (error: ErrorName) => ({ ...response, responses: [], errorCode: errorCode(error) });
  draft.afterWrites((later, error) => later.respond(token, error ? failed(coordinatorErrorOf(error)) : response));
}

function errorFields(failure: Rejection | null) {
  return { errorCode: errorCode(failure?.error ?? "NONE"), errorMessage: failure?.message ?? null };
}
