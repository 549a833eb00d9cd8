/**
 * The cluster metadata that the brokers report, in the engine's types. Objects are replaced only when they change,
 * because the engine's listeners compare by reference. Pure.
 */
import { sameItems, type NodeId, type Uuid, ZERO_UUID } from "@vitrine/core";
import type { BrokerInfo, PartitionInfo, TopicInfo } from "@vitrine/kafka-client/engine";
import { ApiKey, type DescribeClusterResponse, type MetadataResponse } from "@vitrine/protocol/types";
import { TopicIdentities } from "./topic-identities.ts";

type ReportedTopic = MetadataResponse["topics"][number];
type ReportedPartition = ReportedTopic["partitions"][number];

/** A topic's config overrides, and the effective values that clients need. */
export interface TopicConfig extends Pick<TopicInfo, "minInsyncReplicas" | "maxMessageBytes" | "timestampAfterMaxMs"> {
  readonly own: ReadonlyMap<string, string>;
}

const DEFAULT_CONFIG: TopicConfig = { own: new Map(), minInsyncReplicas: 1 };
/** Brokers do not report their epoch to clients. */
const UNKNOWN_EPOCH = -1;

export class MetadataCache {
  #topics = new Map<string, TopicInfo>();
  #byId = new Map<Uuid, TopicInfo>();
  #brokers = new Map<NodeId, BrokerInfo>();
  #configs = new Map<string, TopicConfig>();
  /** Brokers that refuse connections, even if other brokers still list them. */
  readonly #unreachable = new Set<NodeId>();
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
  unknownConfigs(reported: MetadataResponse): readonly string[] {
    const isKnown = ({ name, topicId }: ReportedTopic) => {
      if (name === null) return true;
      const held = this.#topics.get(name)?.topicId;
      const isSameTopic = held === undefined || held === this.#identities.idOf(reported.clusterId, name, topicId, held);
      return isSameTopic && this.#configs.has(name);
    };
    return reported.topics.flatMap((topic) => (isPresent(topic) && !isKnown(topic) ? [topic.name!] : []));
  }

  /**
   * Applies a Metadata response and the latest DescribeCluster response. Returns true if anything changed. With
   * `extent` "named", topics that the response does not mention stay as they are.
   */
  applyMetadata(
    reported: MetadataResponse,
    cluster: DescribeClusterResponse | null,
    extent: "all" | "named" = "all",
  ): boolean {
    const before = this.#changes;
    const topics = new Map(extent === "named" ? this.#topics : []);
    for (const topic of reported.topics) {
      if (topic.name === null) continue;
      if (isPresent(topic)) topics.set(topic.name, this.#topic(topic, topic.name, reported.clusterId));
      else topics.delete(topic.name);
    }
    this.#applyBrokers(reported, cluster, topics.values());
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

  /** Drops the topics that are no longer tracked. They do not count as deleted. */
  retain(isTracked: (name: string) => boolean): void {
    for (const { name, topicId } of this.#topics.values()) {
      if (isTracked(name)) continue;
      this.#topics.delete(name);
      this.#byId.delete(topicId);
      this.#configs.delete(name);
    }
  }

  /** Applies a topic's configs. Returns true if anything changed. */
  applyConfig(name: string, config: TopicConfig): boolean {
    const known = this.#configs.get(name);
    if (known !== undefined && isSameConfig(known, config)) return false;
    this.#configs.set(name, config);
    const topic = this.#topics.get(name);
    if (topic === undefined) return false;
    const { own, ...effective } = config;
    const changed = { ...topic, config: own, ...effective };
    // Updates the map in place, because a changed cluster default affects every topic.
    this.#topics.set(name, changed);
    this.#byId.set(topic.topicId, changed);
    this.#changes += 1;
    return true;
  }

  /** Records whether a broker accepts connections. Returns true if that changed. */
  setReachable(node: NodeId, isReachable: boolean): boolean {
    if (this.#unreachable.has(node) !== isReachable) return false;
    if (isReachable) this.#unreachable.delete(node);
    else this.#unreachable.add(node);
    const broker = this.#brokers.get(node);
    if (broker === undefined || broker.fenced === !isReachable) return false;
    this.#brokers = new Map(this.#brokers).set(node, { ...broker, fenced: !isReachable });
    this.#changes += 1;
    return true;
  }

  #applyBrokers(
    reported: MetadataResponse,
    cluster: DescribeClusterResponse | null,
    topics: Iterable<TopicInfo>,
  ): void {
    const now = new Map<NodeId, BrokerInfo>();
    for (const { nodeId, host, port, rack } of reported.brokers)
      now.set(nodeId, this.#broker({ id: nodeId, host, port, rack, fenced: this.#unreachable.has(nodeId) }));
    for (const { brokerId, host, port, rack, isFenced } of cluster?.brokers ?? [])
      if (isFenced && !now.has(brokerId))
        now.set(brokerId, this.#broker({ id: brokerId, host, port, rack, fenced: true }));
    // A broker that has replicas but is not listed is down; it keeps its last known address.
    for (const topic of topics)
      for (const { replicas } of topic.partitions)
        for (const id of replicas) {
          if (now.has(id)) continue;
          const { host = "", kafkaPort: port = 0, rack = null } = this.#brokers.get(id) ?? {};
          now.set(id, this.#broker({ id, host, port, rack, fenced: true }));
        }
    if (now.size === this.#brokers.size && [...now].every(([id, broker]) => this.#brokers.get(id) === broker)) return;
    this.#brokers = now;
    this.#changes += 1;
  }

  #broker(reported: {
    readonly id: NodeId;
    readonly host: string;
    readonly port: number;
    readonly rack: string | null;
    readonly fenced: boolean;
  }): BrokerInfo {
    const { id, host, port, rack, fenced } = reported;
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

  #topic(reported: ReportedTopic, name: string, clusterId: string | null): TopicInfo {
    const held = this.#topics.get(name);
    const topicId = this.#identities.idOf(clusterId, name, reported.topicId, held?.topicId);
    const known = held?.topicId === topicId ? held : undefined;
    // A topic without an ID cannot be distinguished from a recreated one, whose epochs restart.
    const hasId = reported.topicId !== ZERO_UUID;
    const { own: config, ...effective } = this.#configs.get(name) ?? DEFAULT_CONFIG;
    const partitions = reported.partitions
      .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
      .map((partition) => {
        const before = known?.partitions[partition.partitionIndex];
        return before !== undefined && hasId && isOutdated(partition, before) ? before : partitionOf(partition, before);
      });
    const isSame =
      known !== undefined &&
      known.config === config &&
      known.minInsyncReplicas === effective.minInsyncReplicas &&
      known.maxMessageBytes === effective.maxMessageBytes &&
      known.timestampAfterMaxMs === effective.timestampAfterMaxMs &&
      sameItems(known.partitions, partitions);
    if (isSame) return known;
    const substitute = topicId === reported.topicId ? {} : ({ hasSubstituteId: true } as const);
    return { topicId, ...substitute, name, internal: reported.isInternal, partitions, config, ...effective };
  }
}

/** False for a topic that was requested by name and is unknown or not authorized. */
export function isPresent({ errorCode, partitions }: ReportedTopic): boolean {
  return errorCode === 0 || partitions.length > 0;
}

/** A starting broker of a ZooKeeper cluster lists nothing, not even itself, until the controller has updated it. */
export function isBlankMetadata(apiKey: number, body: unknown): boolean {
  if (apiKey !== ApiKey.Metadata) return false;
  const { brokers, topics } = body as MetadataResponse;
  return brokers.length === 0 && topics.every(({ partitions }) => partitions.length === 0);
}

/** A broker with stale metadata reports the previous leader. */
function isOutdated(reported: ReportedPartition, known: PartitionInfo): boolean {
  return reported.leaderEpoch >= 0 && reported.leaderEpoch < known.leaderEpoch;
}

/** Clients see no partition epoch, so each change counts as one. */
function partitionOf(reported: ReportedPartition, known: PartitionInfo | undefined): PartitionInfo {
  const isSame =
    known !== undefined &&
    known.leader === reported.leaderId &&
    known.leaderEpoch === reported.leaderEpoch &&
    sameItems(known.replicas, reported.replicaNodes) &&
    isSameSet(known.isr, reported.isrNodes);
  if (isSame) return known;
  return {
    partition: reported.partitionIndex,
    leader: reported.leaderId,
    leaderEpoch: reported.leaderEpoch,
    partitionEpoch: (known?.partitionEpoch ?? -1) + 1,
    replicas: reported.replicaNodes,
    isr: reported.isrNodes,
    elr: [],
  };
}

/** Brokers list the same in-sync replicas in different orders. */
function isSameSet(known: readonly NodeId[], reported: readonly NodeId[]): boolean {
  return known.length === reported.length && known.every((node) => reported.includes(node));
}

function isSameConfig(known: TopicConfig, reported: TopicConfig): boolean {
  return (
    known.minInsyncReplicas === reported.minInsyncReplicas &&
    known.maxMessageBytes === reported.maxMessageBytes &&
    known.timestampAfterMaxMs === reported.timestampAfterMaxMs &&
    known.own.size === reported.own.size &&
    [...reported.own].every(([key, value]) => known.own.get(key) === value)
  );
}
