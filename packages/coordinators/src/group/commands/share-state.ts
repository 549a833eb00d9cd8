/** Handles ReadShareGroupState and WriteShareGroupState, which partition leaders send. */
import { errorCode, type ErrorName, type Rejection, type Uuid } from "@vitrine/core";
import {
  newReadShareGroupStateResponsePartitionResult as newReadResult,
  shareStateOf,
  shareStateReadResult,
  type ReadShareGroupStateRequest,
  type ReadShareGroupStateResponse,
  type WriteShareGroupStateRequest,
  type WriteShareGroupStateRequestPartitionData,
  type WriteShareGroupStateResponse,
} from "@vitrine/protocol/types";
import { isRejection, rejection } from "../consumer-group/rejection.ts";
import type { Command } from "../coordinator-types.ts";
import { coordinatorErrorOf } from "../records.ts";
import type { Draft } from "../shard.ts";
import type { StoredPartition } from "../share-group/stored-partition.ts";

/** Keeps the largest possible page below the batch size limit. */
const REASON_LENGTH_MAX = 4_000;

export function readShareState(draft: Draft, { token, request }: Command<"readShareState">): void {
  const { writeError } = draft.context;
  if (writeError !== null) return draft.respond(token, shareReadError(request, coordinatorErrorOf(writeError)));
  const results = request.topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map(({ partition, leaderEpoch }) => {
      const stored = find(draft, request.groupId, topicId, { partition, leaderEpoch }, "INVALID_REQUEST");
      if (isRejection(stored)) return newReadResult(resultOf(partition, stored));
      draft.append(stored.fence(leaderEpoch));
      return shareStateReadResult(partition, stored.state);
    }),
  }));
  draft.afterWrites((later, error) =>
    later.respond(token, error ? shareReadError(request, coordinatorErrorOf(error)) : { results }),
  );
}

export function writeShareState(draft: Draft, { token, request }: Command<"writeShareState">): void {
  const { writeError } = draft.context;
  if (writeError !== null) return draft.respond(token, shareWriteError(request, coordinatorErrorOf(writeError)));
  const results = request.topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map((data) => resultOf(data.partition, write(draft, request.groupId, topicId, data))),
  }));
  // A duplicate waits too, because its original may not be committed yet.
  draft.afterWrites((later, error) =>
    later.respond(token, error ? shareWriteError(request, coordinatorErrorOf(error)) : { results }),
  );
}

/** The same error for every partition. */
export function shareReadError({ topics }: ReadShareGroupStateRequest, error: ErrorName): ReadShareGroupStateResponse {
  const results = topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map(({ partition }) => newReadResult(resultOf(partition, rejection(error)))),
  }));
  return { results };
}

/** The same error for every partition. */
export function shareWriteError(request: WriteShareGroupStateRequest, error: ErrorName): WriteShareGroupStateResponse {
  const results = request.topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map(({ partition }) => resultOf(partition, rejection(error))),
  }));
  return { results };
}

function write(
  draft: Draft,
  groupId: string,
  topicId: Uuid,
  data: WriteShareGroupStateRequestPartitionData,
): Rejection | null {
  const update = shareStateOf(data);
  if (!update) return rejection("INVALID_REQUEST", "The update has no sequence, or its state batches are invalid.");
  if (update.ranges.some(({ reason }) => reason !== null && reason.length > REASON_LENGTH_MAX))
    return rejection("INVALID_REQUEST", `A failure reason has more than ${REASON_LENGTH_MAX} characters.`);
  const stored = find(draft, groupId, topicId, data, "FENCED_STATE_EPOCH");
  if (isRejection(stored)) return stored;
  const { stateEpoch, sequence, readSequence } = stored.header;
  if (update.stateEpoch !== stateEpoch)
    return rejection("FENCED_STATE_EPOCH", `The state epoch is ${stateEpoch}, not ${update.stateEpoch}.`);
  if (update.sequence <= readSequence || update.sequence > sequence + 1)
    return rejection("FENCED_STATE_EPOCH", `The next sequence is ${sequence + 1}, not ${update.sequence}.`);
  if (update.sequence > sequence) draft.append(stored.update(update, data.leaderEpoch));
  return null;
}

function find(
  { shard }: Draft,
  groupId: string,
  topicId: Uuid,
  { partition, leaderEpoch }: { readonly partition: number; readonly leaderEpoch: number },
  errorWithoutState: ErrorName,
): StoredPartition | Rejection {
  const topic = shard.cluster.topicById(topicId);
  if (!topic || partition < 0 || partition >= topic.partitionCount) return rejection("UNKNOWN_TOPIC_OR_PARTITION");
  const stored = shard.durable.shares.get(groupId)?.stateOf(topicId, partition);
  if (!stored)
    return rejection(
      errorWithoutState,
      `The share group has no state for ${topic.name}-${partition}. Subscribe to the topic, or set its offsets.`,
    );
  const known = stored.header.leaderEpoch;
  if (leaderEpoch >= known) return stored;
  return rejection("FENCED_LEADER_EPOCH", `Leader epoch ${leaderEpoch} is older than ${known}.`);
}

function resultOf(partition: number, failure: Rejection | null) {
  return { partition, errorCode: failure ? errorCode(failure.error) : 0, errorMessage: failure?.message ?? null };
}
