/** The state that all checkers share: the nodes, the newest committed metadata and the ledgers. */
import type { Broker } from "@vitrine/broker";
import type { NodeId } from "@vitrine/core";
import { METADATA_LOG, type LogKey } from "@vitrine/storage/log";
import type { Cluster } from "../cluster/cluster.ts";
import { Ledger } from "./ledger.ts";

export type Image = Broker["image"];
type TopicImage = Image["topicsById"] extends ReadonlyMap<infer _Id, infer Topic> ? Topic : never;
export type PartitionImage = TopicImage["partitions"] extends ReadonlyMap<number, infer Partition> ? Partition : never;

export class World {
  readonly cluster: Cluster;
  readonly minInsyncReplicas: number;
  readonly #ledgers = new Map<LogKey, Ledger>();
  /** Nodes whose disk was replaced, each with its broker epoch at the time. */
  readonly #lostDisks = new Map<NodeId, number>();
  /** The nodes that have lost the end of a partition during this run. */
  readonly rolledBack = new Set<NodeId>();
  /** The nodes that have run on another node's directory, and keep its logs as strays. */
  readonly swapped = new Set<NodeId>();
  /** The image with the highest offset that any node has had. */
  newest: Image | null = null;

  constructor(cluster: Cluster) {
    this.cluster = cluster;
    this.minInsyncReplicas = cluster.options.minInsyncReplicas;
  }

  /**
   * Every node runs and has the newest metadata on disk, every broker is unfenced and registered with its current disk,
   * and every replica is in its ISR.
   */
  isFullyReplicated(): boolean {
    const { newest, cluster } = this;
    if (!newest || cluster.nodes.some((node) => !node.isUp || node.isPaused)) return false;
    if (cluster.brokers.some(({ id }) => newest.brokers.get(id)?.fenced !== false || this.hasUnreportedLoss(id)))
      return false;
    const end = this.ledger(METADATA_LOG).end;
    if (cluster.nodes.some(({ id }) => this.durableEnd(id, METADATA_LOG) < end)) return false;
    for (const { partition } of this.partitions())
      if (partition.replicas.length < 2 || partition.isr.length < partition.replicas.length) return false;
    this.#lostDisks.clear();
    return true;
  }

  lostDisk(nodeId: NodeId): void {
    this.#lostDisks.set(nodeId, this.newest?.brokers.get(nodeId)?.epoch ?? -1);
  }

  /** The node's directory was replaced by an older copy or another node's. */
  returnedStale(nodeId: NodeId): void {
    this.lostDisk(nodeId);
    this.rolledBack.add(nodeId);
  }

  /** Whether the node has lost data that the metadata still relies on. This lasts until its broker registers again. */
  hasUnreportedLoss(nodeId: NodeId): boolean {
    if (this.cluster.node(nodeId)?.options.disk.losses.has("records")) return true;
    const epoch = this.#lostDisks.get(nodeId);
    return epoch !== undefined && (this.newest?.brokers.get(nodeId)?.epoch ?? -1) === epoch;
  }

  /** Whether the node's disk was replaced since the cluster was last fully healthy. */
  hasNewDisk(nodeId: NodeId): boolean {
    return this.#lostDisks.has(nodeId);
  }

  ledger(key: LogKey): Ledger {
    let ledger = this.#ledgers.get(key);
    if (!ledger) {
      const compacts = this.cluster.options.compacts && key !== METADATA_LOG;
      ledger = new Ledger(key === METADATA_LOG ? "metadata" : this.nameOf(key), compacts);
      this.#ledgers.set(key, ledger);
    }
    return ledger;
  }

  /** The partition's name in messages, such as `topic-0`. */
  nameOf(key: LogKey): string {
    for (const entry of this.partitions()) if (entry.key === key) return `${entry.name}-${entry.index}`;
    return key;
  }

  /** Every partition of the newest image. */
  *partitions(): Iterable<{ name: string; index: number; key: LogKey; partition: PartitionImage }> {
    if (!this.newest) return;
    for (const topic of this.newest.topicsById.values())
      for (const [index, partition] of topic.partitions)
        yield { name: topic.name, index, key: partitionKey(topic.id, index), partition };
  }

  durableEnd(nodeId: NodeId, key: LogKey): number {
    return this.cluster.node(nodeId)?.options.disk.durableEnd(key) ?? 0;
  }
}

export function partitionKey(topicId: string, index: number): LogKey {
  return `${topicId}-${index}` as LogKey;
}
