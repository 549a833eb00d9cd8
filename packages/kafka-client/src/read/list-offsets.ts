/** Looks up offsets by name or timestamp, querying the leaders in parallel. */
import { partitionKey } from "@vitrine/core";
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { type LeaderQuery, type ListedOffset, offsetsOfLeader } from "./offsets-of-leader.ts";

/** Kafka's special timestamps. */
export const LATEST = -1;
export const EARLIEST = -2;

export interface OffsetsQuery extends Omit<LeaderQuery, "node" | "partitions"> {
  readonly partitions: readonly number[];
}

/** Has an entry for every requested partition. Never retries. */
export async function listOffsets(
  engine: Engine,
  { name: topic, partitions: known }: TopicInfo,
  query: OffsetsQuery,
): Promise<Map<number, ListedOffset>> {
  const found = new Map<number, ListedOffset>();
  const byLeader = Map.groupBy(query.partitions, (partition) => known[partition]?.leader ?? -1);
  await Promise.all(
    [...byLeader].map(async ([node, numbers]) => {
      const partitions = numbers.map((partition) => ({ topic, partition }));
      const listed = node === -1 ? null : await offsetsOfLeader(engine, { ...query, node, partitions });
      for (const partition of numbers)
        found.set(
          partition,
          listed?.get(partitionKey(topic, partition)) ?? { offset: -1, leaderEpoch: -1, error: "LEADER_NOT_AVAILABLE" },
        );
    }),
  );
  return found;
}
