/**
 * Handles OffsetCommit from a member in its generation, or from a non-member (a simple consumer or an admin tool) while
 * the group is empty. A clear commits for a group with members too, but only forward.
 */
import { errorCode, type ErrorName, type Uuid } from "@vitrine/core";
import {
  newOffsetCommitResponse,
  type GroupRecord,
  type OffsetCommitRequest,
  type OffsetCommitResponse,
} from "@vitrine/protocol/types";
import type { ClassicGroup } from "../classic-group.ts";
import { checkConsumerCommit, type CommitAttempt } from "../consumer-group/check-offsets.ts";
import type { Command } from "../coordinator-types.ts";
import { coordinatorErrorOf, offsetCommitRecord } from "../records.ts";
import type { Draft } from "../shard.ts";

export function commitOffsets(draft: Draft, { token, request, client, isClear }: Command<"commitOffsets">): void {
  if (draft.shard.durable.shares.get(request.groupId))
    return draft.respond(token, offsetCommitError(request, "GROUP_ID_NOT_FOUND"));
  const known = draft.shard.groups.get(request.groupId);
  const consumers = draft.shard.durable.consumers.get(request.groupId);
  const error = consumers
    ? checkConsumerCommit(consumers, commitAttemptOf(request, client.apiVersion))
    : known
      ? checkCommit(known, request)
      : checkWithoutGroup(request, client.apiVersion);
  if (error && !isClear) return draft.respond(token, offsetCommitError(request, error));
  const group = consumers ? null : (known ?? draft.newGroup(request.groupId));
  // A commit also counts as a heartbeat.
  if (
    group &&
    (group.state === "Stable" || group.state === "PreparingRebalance") &&
    group.members.has(request.memberId)
  )
    draft.scheduleSession(group, request.memberId, group.members.get(request.memberId)!.sessionTimeoutMs);
  const records: GroupRecord[] = [];
  const response = newOffsetCommitResponse({
    topics: request.topics.map(({ name, topicId, partitions }) => ({
      name,
      topicId,
      partitions: partitions.map((partition) => {
        const metadata = partition.committedMetadata ?? "";
        const tooLong = metadata.length > draft.shard.settings.offsetMetadataMaxLength;
        const stored = isClear
          ? draft.shard.durable.offset(request.groupId, name, partition.partitionIndex)?.latest
          : null;
        const isPassed = stored && stored.offset >= partition.committedOffset;
        if (!tooLong && !isPassed)
          records.push(
            offsetCommitRecord(request.groupId, name, partition.partitionIndex, {
              offset: partition.committedOffset,
              leaderEpoch: partition.committedLeaderEpoch,
              metadata,
              commitTimestamp: draft.context.wallMs,
              expireTimestamp: expiryOf(request, draft.context.wallMs),
              topicId,
            }),
          );
        const result = tooLong ? "OFFSET_METADATA_TOO_LARGE" : "NONE";
        return { partitionIndex: partition.partitionIndex, errorCode: errorCode(result) };
      }),
    })),
  });
  draft.write(records, (later, failed) => {
    if (!failed && records.length > 0 && group) group.isVisible = true;
    else if (!known && group) later.dropIfUnused(group);
    later.respond(token, failed ? offsetCommitError(request, coordinatorErrorOf(failed)) : response);
  });
}

/**
 * The expiry time that the client requests, or -1 for the broker's retention. It is capped, because clients send the
 * largest possible value to disable expiry.
 */
function expiryOf({ retentionTimeMs }: OffsetCommitRequest, wallMs: number): number {
  return retentionTimeMs < 0 ? -1 : Math.min(wallMs + retentionTimeMs, Number.MAX_SAFE_INTEGER);
}

function commitAttemptOf(request: OffsetCommitRequest, apiVersion: number): CommitAttempt {
  const { memberId, generationIdOrMemberEpoch: epoch } = request;
  const partitions = request.topics.flatMap(({ topicId, partitions: listed }) =>
    listed.map(({ partitionIndex: partition }) => ({ topicId, partition })),
  );
  return { memberId, epoch, apiVersion, isTransactional: false, partitions };
}

function checkWithoutGroup(request: OffsetCommitRequest, apiVersion: number): ErrorName | null {
  if (request.generationIdOrMemberEpoch < 0) return null;
  return apiVersion >= 9 ? "GROUP_ID_NOT_FOUND" : "ILLEGAL_GENERATION";
}

function checkCommit(group: ClassicGroup, request: OffsetCommitRequest): ErrorName | null {
  const { memberId, groupInstanceId, generationIdOrMemberEpoch: generation } = request;
  if (generation < 0 && group.state === "Empty") return null;
  if (generation < 0 && memberId === "" && groupInstanceId === null) return "UNKNOWN_MEMBER_ID";
  const error = group.checkMember(memberId, groupInstanceId);
  if (error) return error;
  if (generation !== group.generation) return "ILLEGAL_GENERATION";
  // The member has joined the new generation, but has no assignment yet.
  return group.state === "CompletingRebalance" ? "REBALANCE_IN_PROGRESS" : null;
}

/** The same error for every partition. */
export function offsetCommitError(
  request: {
    readonly topics: readonly {
      readonly name: string;
      readonly topicId: Uuid;
      readonly partitions: readonly { readonly partitionIndex: number }[];
    }[];
  },
  error: ErrorName,
): OffsetCommitResponse {
  const topics = request.topics.map(({ name, topicId, partitions }) => ({
    name,
    topicId,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: errorCode(error) })),
  }));
  return newOffsetCommitResponse({ topics });
}
