/**
 * Handles OffsetFetch for one group. Without `requireStable` it returns replicated offsets. With it, it returns the
 * newest offsets and delays the response until they are replicated; an offset that an open transaction may change
 * returns UNSTABLE_OFFSET_COMMIT (KIP-447). A missing group or offset returns -1, never an error.
 */
import { errorCode, ZERO_UUID, type ErrorName, type Uuid } from "@vitrine/core";
import {
  newOffsetFetchResponseOffsetFetchResponseGroup as newGroup,
  newOffsetFetchResponseOffsetFetchResponsePartitions as newPartition,
  type OffsetCommitValue,
  type OffsetFetchResponseOffsetFetchResponsePartitions,
  type OffsetFetchResponseOffsetFetchResponseTopics,
} from "@vitrine/protocol/types";
import { checkConsumerFetch } from "../consumer-group/check-offsets.ts";
import type { Command } from "../coordinator-types.ts";
import type { OffsetEntry } from "../open-transactions.ts";
import { coordinatorErrorOf } from "../records.ts";
import type { Draft } from "../shard.ts";

interface Reading {
  readonly groupId: string;
  readonly requireStable: boolean;
}

export function fetchOffsets(draft: Draft, { token, group, requireStable }: Command<"fetchOffsets">): void {
  const consumers = draft.shard.durable.consumers.get(group.groupId);
  const error = consumers && checkConsumerFetch(consumers, group.memberId, group.memberEpoch);
  if (error) return draft.respond(token, newGroup({ groupId: group.groupId, errorCode: errorCode(error) }));
  const { groupId } = group;
  const reading = { groupId, requireStable };
  const topics = group.topics === null ? allOffsets(draft, reading) : requestedOffsets(draft, group, reading);
  const response = newGroup({ groupId, topics });
  if (!requireStable) return draft.respond(token, response);
  draft.afterWrites((later, error) =>
    later.respond(token, error ? newGroup({ groupId, errorCode: errorCode(fetchErrorOf(error)) }) : response),
  );
}

function requestedOffsets(
  draft: Draft,
  { topics }: Command<"fetchOffsets">["group"],
  reading: Reading,
): OffsetFetchResponseOffsetFetchResponseTopics[] {
  return (topics ?? []).map(({ name, topicId, partitionIndexes }) => ({
    name,
    topicId,
    partitions: partitionIndexes.map((partitionIndex) => {
      const entry = draft.shard.durable.offset(reading.groupId, name, partitionIndex);
      const result = entry && read(entry, reading);
      const isOfThisTopic = result && isSameTopic(entry.latest?.topicId ?? ZERO_UUID, topicId);
      return isOfThisTopic ? result : newPartition({ partitionIndex, committedOffset: -1, metadata: "" });
    }),
  }));
}

function allOffsets(draft: Draft, reading: Reading): OffsetFetchResponseOffsetFetchResponseTopics[] {
  const topics = new Map<string, OffsetFetchResponseOffsetFetchResponsePartitions[]>();
  for (const entry of draft.shard.durable.offsetsOf(reading.groupId)) {
    const result = read(entry, reading);
    if (!result) continue;
    const partitions = topics.getOrInsertComputed(entry.topic, () => []);
    partitions.push(result);
  }
  return [...topics].map(([name, partitions]) => ({ name, topicId: ZERO_UUID, partitions }));
}

/** Returns null if there is no offset. */
function read(entry: OffsetEntry, { requireStable }: Reading): OffsetFetchResponseOffsetFetchResponsePartitions | null {
  const { partition, openTransactions } = entry;
  if (requireStable && openTransactions > 0)
    return newPartition({
      partitionIndex: partition,
      committedOffset: -1,
      metadata: "",
      errorCode: errorCode("UNSTABLE_OFFSET_COMMIT"),
    });
  const known = requireStable ? entry.latest : entry.committed;
  return known && partitionOf(partition, known);
}

function partitionOf(partitionIndex: number, { offset, leaderEpoch, metadata }: OffsetCommitValue) {
  return newPartition({ partitionIndex, committedOffset: offset, committedLeaderEpoch: leaderEpoch, metadata });
}

function isSameTopic(a: Uuid, b: Uuid): boolean {
  return a === ZERO_UUID || b === ZERO_UUID || a === b;
}

/** Clients before 3.9 do not retry OffsetFetch after COORDINATOR_NOT_AVAILABLE, so they get NOT_COORDINATOR. */
function fetchErrorOf(writeError: ErrorName): ErrorName {
  const error = coordinatorErrorOf(writeError);
  return error === "COORDINATOR_NOT_AVAILABLE" ? "NOT_COORDINATOR" : error;
}
