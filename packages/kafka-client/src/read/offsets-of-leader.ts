import { errorFromCode, type ErrorName, type NodeId, partitionKey } from "@vitrine/core";
import type { CallFailure, Engine } from "@vitrine/engine";
import type { TopicPartition } from "@vitrine/group-member";
import { ApiKey, newListOffsetsRequest } from "@vitrine/protocol/types";

export interface ListedOffset {
  /** -1: no record at or after the time. */
  readonly offset: number;
  readonly leaderEpoch: number;
  readonly error: ErrorName | CallFailure;
}

/** One question to one broker about partitions that it leads, of any topics. */
export interface LeaderQuestion {
  readonly node: NodeId;
  readonly partitions: readonly TopicPartition[];
  /** Kafka's special ones, or a time. */
  readonly timestamp: number;
  readonly isolation: "committed" | "uncommitted";
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
}

/** By partition key; every partition asked for has an entry. Never repeats; who can wait decides. */
export async function offsetsOfLeader(engine: Engine, question: LeaderQuestion): Promise<Map<string, ListedOffset>> {
  const { node, partitions, timestamp, isolation, timeoutMs, signal } = question;
  const topics = Map.groupBy(partitions, ({ topic }) => topic);
  const request = newListOffsetsRequest({
    replicaId: -1,
    isolationLevel: isolation === "committed" ? 1 : 0,
    timeoutMs,
    topics: Array.from(topics, ([name, rows]) => ({
      name,
      partitions: rows.map(({ partition }) => ({ partitionIndex: partition, currentLeaderEpoch: -1, timestamp })),
    })),
  });
  const options = { to: { node }, timeoutMs, ...(signal && { signal }) };
  const reply = await engine.call(ApiKey.ListOffsets, request, options);
  const silent = { offset: -1, leaderEpoch: -1, error: reply.ok ? "UNKNOWN_SERVER_ERROR" : reply.reason } as const;
  const found = new Map<string, ListedOffset>(
    partitions.map(({ topic, partition }) => [partitionKey(topic, partition), silent]),
  );
  for (const { name, partitions: rows } of reply.ok ? reply.body.topics : [])
    for (const { partitionIndex, errorCode, offset, leaderEpoch } of rows)
      found.set(partitionKey(name, partitionIndex), { offset, leaderEpoch, error: errorFromCode(errorCode).name });
  return found;
}
