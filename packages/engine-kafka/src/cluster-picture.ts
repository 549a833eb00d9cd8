/**
 * The cluster metadata that the brokers report, in the engine's types. Each response is complete, but objects are
 * replaced only when they change, because the engine's listeners compare by reference. Pure.
 */
import { type NodeId, type Uuid, ZERO_UUID } from "@vitrine/core";
import type { BrokerInfo, PartitionInfo, TopicInfo } from "@vitrine/engine";
import { ApiKey, type DescribeClusterResponse, type MetadataResponse } from "@vitrine/protocol/types";
import { TopicIdentities } from "./topic-identities.ts";

type ToldTopic = MetadataResponse["topics"][number];
type ToldPartition = ToldTopic["partitions"][number];

/** A topic's config overrides and its effective `min.insync.replicas`. */
export interface ToldConfig {
  readonly own: ReadonlyMap<string, string>;
  readonly minInsyncReplicas: number;
}

const NOTHING_TOLD: ToldConfig = { own: new Map(), minInsyncReplicas: 1 };
/** Brokers do not report their epoch to clients. */
const UNKNOWN_EPOCH = -1;

export class ClusterPicture {
  #topics = new Map<string, TopicInfo>();
  #byId = new Map<Uuid, TopicInfo>();
  #brokers = new Map<NodeId, BrokerInfo>();
  #configs = new Map<string, ToldConfig>();
  /** Brokers that refuse connections, even if other brokers still list them. */
  readonly #refused = new Set<NodeId>();
  /** The number of changes seen. */
  #changes = 0;
  readonly #identities = new TopicIdentities();
  readonly #isHidden: (topicId: Uuid) => boolean;

  /** `isHidden`: whether a topic is missing from Metadata because our user may not describe it. */
  constructor(isHidden: (topicId: Uuid) => boolean = () => false) {
    this.#isHidden = isHidden;
  }

  get changes(): number {
    return this.#changes;
  }

  get topics(): ReadonlyMap<string, TopicInfo> {
    return this.#topics;
  }

  topicById(id: Uuid): TopicInfo | undefined {
    return this.#byId.get(id);
  }

  get brokers(): ReadonlyMap<NodeId, BrokerInfo> {
    return this.#brokers;
  }

  /** Listed topics whose configs are not known yet, including topics recreated under the same name. */
  unknownConfigs(told: MetadataResponse): readonly string[] {
    const isKnown = ({ name, topicId }: ToldTopic) => {
      if (name === null) return true;
      const held = this.#topics.get(name)?.topicId;
      const isSameTopic = held === undefined || held === this.#identities.idOf(told.clusterId, name, topicId, held);
      return isSameTopic && this.#configs.has(name);
    };
    return told.topics.flatMap((topic) => (isKnown(topic) ? [] : [topic.name!]));
  }

  /** Applies a full Metadata response and the DescribeCluster response. Returns true if anything changed. */
  takeMetadata(told: MetadataResponse, cluster: DescribeClusterResponse | null): boolean {
    const before = this.#changes;
    this.#takeBrokers(told, cluster);
    const topics = new Map<string, TopicInfo>();
    for (const topic of told.topics) {
      if (topic.name === null || (topic.errorCode !== 0 && topic.partitions.length === 0)) continue;
      topics.set(topic.name, this.#topic(topic, topic.name, told.clusterId));
    }
    if (topics.size !== this.#topics.size || [...topics].some(([name, topic]) => this.#topics.get(name) !== topic)) {
      for (const { name, topicId } of this.#topics.values())
        if (!topics.has(name) && !this.#isHidden(topicId)) this.#identities.noteDeleted(name, topicId);
      this.#topics = topics;
      this.#byId = new Map([...topics.values()].map((topic) => [topic.topicId, topic]));
      for (const name of this.#configs.keys()) if (!topics.has(name)) this.#configs.delete(name);
      this.#changes += 1;
    }
    return this.#changes !== before;
  }

  /** Applies a topic's configs. Returns true if anything changed. */
  takeConfig(name: string, config: ToldConfig): boolean {
    const known = this.#configs.get(name);
    if (known !== undefined && isSameConfig(known, config)) return false;
    this.#configs.set(name, config);
    const topic = this.#topics.get(name);
    if (topic === undefined) return false;
    const changed = { ...topic, config: config.own, minInsyncReplicas: config.minInsyncReplicas };
    // In place: a changed default of the cluster is a change of every topic.
    this.#topics.set(name, changed);
    this.#byId.set(topic.topicId, changed);
    this.#changes += 1;
    return true;
  }

  /** Records whether a broker accepts connections. Returns true if that changed. */
  setReachable(node: NodeId, isReachable: boolean): boolean {
    if (this.#refused.has(node) !== isReachable) return false;
    if (isReachable) this.#refused.delete(node);
    else this.#refused.add(node);
    const broker = this.#brokers.get(node);
    if (broker === undefined || broker.fenced === !isReachable) return false;
    this.#brokers = new Map(this.#brokers).set(node, { ...broker, fenced: !isReachable });
    this.#changes += 1;
    return true;
  }

  #takeBrokers(told: MetadataResponse, cluster: DescribeClusterResponse | null): void {
    const now = new Map<NodeId, BrokerInfo>();
    for (const { nodeId, host, port, rack } of told.brokers)
      now.set(nodeId, this.#broker({ id: nodeId, host, port, rack, fenced: this.#refused.has(nodeId) }));
    for (const { brokerId, host, port, rack, isFenced } of cluster?.brokers ?? [])
      if (isFenced && !now.has(brokerId))
        now.set(brokerId, this.#broker({ id: brokerId, host, port, rack, fenced: true }));
    // A broker that has replicas but is not listed is down; it keeps its last known address.
    for (const topic of told.topics)
      for (const { replicaNodes } of topic.partitions)
        for (const id of replicaNodes) {
          if (now.has(id)) continue;
          const { host = "", kafkaPort: port = 0, rack = null } = this.#brokers.get(id) ?? {};
          now.set(id, this.#broker({ id, host, port, rack, fenced: true }));
        }
    if (now.size === this.#brokers.size && [...now].every(([id, broker]) => this.#brokers.get(id) === broker)) return;
    this.#brokers = now;
    this.#changes += 1;
  }

  #broker(told: {
    readonly id: NodeId;
    readonly host: string;
    readonly port: number;
    readonly rack: string | null;
    readonly fenced: boolean;
  }): BrokerInfo {
    const { id, host, port, rack, fenced } = told;
    const known = this.#brokers.get(id);
    if (known?.host === host && known.kafkaPort === port && known.rack === rack && known.fenced === fenced)
      return known;
    return {
      id,
      epoch: UNKNOWN_EPOCH,
      host,
      kafkaPort: port,
      peerPort: 0,
      httpPort: 0,
      rack,
      fenced,
      inControlledShutdown: false,
    };
  }

  #topic(told: ToldTopic, name: string, clusterId: string | null): TopicInfo {
    const held = this.#topics.get(name);
    const topicId = this.#identities.idOf(clusterId, name, told.topicId, held?.topicId);
    const known = held?.topicId === topicId ? held : undefined;
    // Without an ID, it cannot be distinguished from a recreated topic, whose epochs restart.
    const hasId = told.topicId !== ZERO_UUID;
    const { own: config, minInsyncReplicas } = this.#configs.get(name) ?? NOTHING_TOLD;
    const partitions = told.partitions
      .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
      .map((partition) => {
        const before = known?.partitions[partition.partitionIndex];
        return before !== undefined && hasId && isOutdated(partition, before) ? before : partitionOf(partition, before);
      });
    const isSame =
      known !== undefined &&
      known.config === config &&
      known.minInsyncReplicas === minInsyncReplicas &&
      known.partitions.length === partitions.length &&
      partitions.every((partition, index) => partition === known.partitions[index]);
    if (isSame) return known;
    const substitute = topicId === told.topicId ? {} : ({ hasSubstituteId: true } as const);
    return { topicId, ...substitute, name, internal: told.isInternal, partitions, config, minInsyncReplicas };
  }
}

/** A starting broker of a ZooKeeper cluster lists nothing, not even itself, until the controller has updated it. */
export function isBlankMetadata(apiKey: number, body: unknown): boolean {
  if (apiKey !== ApiKey.Metadata) return false;
  const { brokers, topics } = body as MetadataResponse;
  return brokers.length === 0 && topics.every(({ partitions }) => partitions.length === 0);
}

/** A broker with stale metadata reports the previous leader. */
function isOutdated(told: ToldPartition, known: PartitionInfo): boolean {
  return told.leaderEpoch >= 0 && told.leaderEpoch < known.leaderEpoch;
}

/** Clients see no partition epoch, so each change counts as one. */
function partitionOf(told: ToldPartition, known: PartitionInfo | undefined): PartitionInfo {
  const isSame =
    known !== undefined &&
    known.leader === told.leaderId &&
    known.leaderEpoch === told.leaderEpoch &&
    isSameList(known.replicas, told.replicaNodes) &&
    isSameSet(known.isr, told.isrNodes);
  if (isSame) return known;
  return {
    partition: told.partitionIndex,
    leader: told.leaderId,
    leaderEpoch: told.leaderEpoch,
    partitionEpoch: (known?.partitionEpoch ?? -1) + 1,
    replicas: told.replicaNodes,
    isr: told.isrNodes,
    elr: [],
  };
}

function isSameList(known: readonly NodeId[], told: readonly NodeId[]): boolean {
  return known.length === told.length && known.every((node, index) => node === told[index]);
}

/** Brokers list the same in-sync replicas in different orders. */
function isSameSet(known: readonly NodeId[], told: readonly NodeId[]): boolean {
  return known.length === told.length && known.every((node) => told.includes(node));
}

function isSameConfig(known: ToldConfig, told: ToldConfig): boolean {
  return (
    known.minInsyncReplicas === told.minInsyncReplicas &&
    known.own.size === told.own.size &&
    [...told.own].every(([key, value]) => known.own.get(key) === value)
  );
}
