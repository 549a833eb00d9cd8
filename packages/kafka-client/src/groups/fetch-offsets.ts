/** Fetches a group's committed offsets. */
import { compareText, errorFromCode, objectOf, type TopicPartition } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  newOffsetFetchRequest,
  newOffsetFetchRequestOffsetFetchRequestGroup,
  newOffsetFetchRequestOffsetFetchRequestTopics,
  type OffsetFetchResponse,
} from "@vitrine/protocol/types";
import { fail } from "../failure.ts";
import { coordinatorCall, groupFailure, isRetriableCoordinatorError } from "../requests/coordinator-call.ts";
import { pollUntil } from "../retry.ts";

/** Longer than a transaction usually takes. */
const STABLE_MS = 5_000;

/** Groups partition numbers by topic, in ascending order. */
export function byTopic(partitions: Iterable<TopicPartition>): Record<string, number[]> {
  const topics = Map.groupBy(partitions, ({ topic }) => topic);
  return objectOf(
    Array.from(topics, ([topic, rows]) => [topic, rows.map(({ partition }) => partition).sort((a, b) => a - b)]),
  );
}

export interface Committed extends TopicPartition {
  readonly offset: number;
  /** -1: not known. */
  readonly leaderEpoch: number;
  readonly metadata: string;
}

type Partitions = Readonly<Record<string, readonly number[]>> | null;

/** Partitions without a committed offset are omitted. A partition's error fails the call (CO16). */
export async function committedOffsets(engine: Engine, groupId: string, only: Partitions = null): Promise<Committed[]> {
  return (await fetchOffsets(engine, groupId, only, false)) ?? [];
}

export interface StableOffsetsQuery {
  readonly only?: Partitions;
  readonly timeoutMs?: number;
}

/** Waits while an open transaction has pending commits (KIP-447). Returns null if it is still open at the timeout. */
export function stableOffsets(engine: Engine, groupId: string, query: StableOffsetsQuery): Promise<Committed[] | null> {
  const { only = null, timeoutMs = STABLE_MS } = query;
  return pollUntil(() => fetchOffsets(engine, groupId, only, true), { timeoutMs, wakeOn: engine });
}

/** Null if stable offsets are required and a transaction has pending ones. */
async function fetchOffsets(
  engine: Engine,
  groupId: string,
  only: Partitions,
  requireStable: boolean,
): Promise<Committed[] | null> {
  const topics =
    only === null
      ? null
      : Object.entries(only).map(([name, partitionIndexes]) =>
          newOffsetFetchRequestOffsetFetchRequestTopics({ name, partitionIndexes }),
        );
  const { body } = await coordinatorCall(engine, groupId, {
    apiKey: ApiKey.OffsetFetch,
    body: newOffsetFetchRequest({
      groups: [newOffsetFetchRequestOffsetFetchRequestGroup({ groupId, topics })],
      requireStable,
    }),
    errorOf: decidingError,
    // A consumer starts at these offsets, and a coordinator that has not noticed its replacement has old ones.
    bypassesCache: requireStable,
  });
  const group = body.groups[0];
  const error = errorFromCode(group?.errorCode ?? body.errorCode).name;
  if (error === "GROUP_ID_NOT_FOUND") return [];
  if (error !== "NONE") fail(groupFailure(error, groupId));
  let isStable = true;
  for (const { name: topic, partitions } of group?.topics ?? [])
    for (const { partitionIndex: partition, errorCode } of partitions) {
      const { name, message } = errorFromCode(errorCode);
      if (name === "UNSTABLE_OFFSET_COMMIT") isStable = false;
      else if (name !== "NONE") {
        const detail = `cannot fetch the offset of ${topic}-${partition} for group ${groupId}: ${message}`;
        fail(groupFailure(name, groupId, detail, { topic, partition }));
      }
    }
  if (!isStable) return null;
  const rows = (group?.topics ?? []).flatMap(({ name, partitions }) =>
    partitions
      .filter((row) => row.committedOffset >= 0)
      .map((row) => ({
        topic: name,
        partition: row.partitionIndex,
        offset: row.committedOffset,
        leaderEpoch: row.committedLeaderEpoch,
        metadata: row.metadata ?? "",
      })),
  );
  return rows.sort((a, b) => compareText(a.topic, b.topic) || a.partition - b.partition);
}

/** The group's error, or else the first retriable error of a partition. */
function decidingError(response: OffsetFetchResponse): number {
  const group = response.groups[0];
  if (group === undefined) return response.errorCode;
  if (group.errorCode !== 0) return group.errorCode;
  const rows = group.topics.flatMap((topic) => topic.partitions);
  return (
    rows.find((row) => row.errorCode !== 0 && isRetriableCoordinatorError(errorFromCode(row.errorCode).name))
      ?.errorCode ?? 0
  );
}
