import { errorFromCode, type ErrorName, type NodeId, partitionKey, type TopicPartition } from "@vitrine/core";
import type { CallFailure, Engine } from "@vitrine/kafka-client/engine";
import { ApiKey, newListOffsetsRequest } from "@vitrine/protocol/types";

export interface ListedOffset {
  /** -1: no record at or after the time. */
  readonly offset: number;
  readonly leaderEpoch: number;
  readonly error: ErrorName | CallFailure;
}

const DEBUGGING_REPLICA_ID = -2;

/** Partitions of any topics that one broker leads. */
export interface LeaderQuery {
  readonly node: NodeId;
  readonly partitions: readonly TopicPartition[];
  /** `EARLIEST`, `LATEST` or a time. */
  readonly timestamp: number;
  readonly isolation: "committed" | "uncommitted";
  /** `LATEST` then includes the records that are not replicated yet. */
  readonly asReplica?: boolean;
  /** Apache Kafka then responds for the partitions that the broker only follows, too, with its own log end. */
  readonly asDebugger?: boolean;
  /** Uses a connection of its own, so that it waits behind no write and its timeout fails none. */
  readonly longPoll?: boolean;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
}

/** By partition key; every requested partition has an entry. Never retries. */
export async function offsetsOfLeader(engine: Engine, query: LeaderQuery): Promise<Map<string, ListedOffset>> {
  const { node, partitions, timestamp, isolation, timeoutMs, signal, longPoll } = query;
  const topics = Map.groupBy(partitions, ({ topic }) => topic);
  const request = newListOffsetsRequest({
    replicaId: query.asReplica === true ? node : query.asDebugger === true ? DEBUGGING_REPLICA_ID : -1,
    isolationLevel: isolation === "committed" ? 1 : 0,
    timeoutMs,
    topics: Array.from(topics, ([name, rows]) => ({
      name,
      // A broker rejects a partition that is listed twice.
      partitions: Array.from(new Set(rows.map(({ partition }) => partition)), (partitionIndex) => ({
        partitionIndex,
        currentLeaderEpoch: -1,
        timestamp,
      })),
    })),
  });
  const options = { to: { node }, timeoutMs, ...(signal && { signal }), ...(longPoll && { longPoll }) };
  const result = await engine.call(ApiKey.ListOffsets, request, options);
  const missing = { offset: -1, leaderEpoch: -1, error: result.ok ? "UNKNOWN_SERVER_ERROR" : result.reason } as const;
  const found = new Map<string, ListedOffset>(
    partitions.map(({ topic, partition }) => [partitionKey(topic, partition), missing]),
  );
  for (const { name, partitions: rows } of result.ok ? result.body.topics : [])
    for (const { partitionIndex, errorCode, offset, leaderEpoch } of rows)
      found.set(partitionKey(name, partitionIndex), { offset, leaderEpoch, error: errorFromCode(errorCode).name });
  return found;
}
