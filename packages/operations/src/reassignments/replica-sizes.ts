/** Fetches replica sizes and free disk space from the brokers (DescribeLogDirs). */
import { MOVE_RESERVE_BYTES, partitionKey, type TopicPartition } from "@vitrine/core";
import { type Admin, isVitrine } from "@vitrine/kafka-client";

const TIMEOUT_MS = 3_000;

export interface BrokerSizes {
  /** null: not known. */
  readonly freeBytes: number | null;
  /** Apache Kafka has no reserve. */
  readonly reserveBytes?: number;
  /** The host and the disk's capacity, which are equal for brokers that share a disk. */
  readonly volume?: string;
  /** Bytes by `partitionKey`. */
  readonly replicas: ReadonlyMap<string, number>;
}

/** By broker; one that does not respond is missing. With null for `partitions`, all replicas are included. */
export async function replicaSizes(
  admin: Admin,
  brokers: Iterable<number>,
  partitions: readonly TopicPartition[] | null,
): Promise<ReadonlyMap<number, BrokerSizes>> {
  const sizes = new Map<number, BrokerSizes>();
  const describe = async (node: number) => {
    const all = (await admin.describeLogDirs(node, partitions, TIMEOUT_MS)) ?? [];
    const dirs = all.filter(({ error }) => error === "NONE");
    if (dirs.length === 0) return;
    const rows = dirs.flatMap((dir) => dir.replicas);
    const replicas = new Map(
      rows.map(({ topic, partition, sizeBytes }) => [partitionKey(topic, partition), sizeBytes]),
    );
    const free = dirs.reduce((sum, dir) => sum + dir.usableBytes, 0);
    const reserveBytes = admin.engine.kind === "embedded" || (await isVitrine(admin.engine)) ? MOVE_RESERVE_BYTES : 0;
    const volume = `${admin.engine.broker(node)?.host} ${dirs.map(({ totalBytes }) => totalBytes).join()}`;
    sizes.set(node, { freeBytes: free < 0 ? null : free, reserveBytes, volume, replicas });
  };
  await Promise.all([...brokers].filter((id) => admin.engine.broker(id)?.fenced === false).map(describe));
  return sizes;
}
