/** Fetches replica sizes and free disk space from the brokers (DescribeLogDirs). */
import type { Engine } from "@vitrine/engine";
import { newDescribeLogDirsRequest } from "@vitrine/protocol/types";
import type { DescribeLogDirsRequest } from "@vitrine/protocol/types";

const DESCRIBE_LOG_DIRS = 35;
const ANSWER_MS = 3_000;

export interface BrokerSizes {
  /** null: not known. */
  readonly freeBytes: number | null;
  /** Bytes by `replicaKey`. */
  readonly replicas: ReadonlyMap<string, number>;
}

export function replicaKey(topic: string, partition: number): string {
  return `${topic}/${partition}`;
}

/** By broker; one that does not answer is missing. `topics`: null asks for everything. */
export async function replicaSizes(
  engine: Engine,
  brokers: Iterable<number>,
  topics: DescribeLogDirsRequest["topics"],
): Promise<ReadonlyMap<number, BrokerSizes>> {
  const sizes = new Map<number, BrokerSizes>();
  const ask = async (node: number) => {
    const request = newDescribeLogDirsRequest({ topics });
    const answer = await engine.call(DESCRIBE_LOG_DIRS, request, { to: { node }, timeoutMs: ANSWER_MS });
    const dirs = answer.ok ? answer.body.results.filter((dir) => dir.errorCode === 0) : [];
    if (dirs.length === 0) return;
    const replicas = new Map<string, number>();
    for (const { topics: held } of dirs)
      for (const { name, partitions } of held)
        for (const { partitionIndex, partitionSize } of partitions)
          replicas.set(replicaKey(name, partitionIndex), partitionSize);
    const free = dirs.reduce((sum, dir) => sum + dir.usableBytes, 0);
    sizes.set(node, { freeBytes: free < 0 ? null : free, replicas });
  };
  await Promise.all([...brokers].filter((id) => engine.broker(id)?.fenced === false).map(ask));
  return sizes;
}
