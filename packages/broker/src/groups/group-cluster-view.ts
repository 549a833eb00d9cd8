/** The cluster state that group coordinators can read: topics and per-group configs. */
import type { PartitionIndex, Uuid } from "@vitrine/core";
import type { ClusterView, ConsumerGroupConfig, ShareGroupConfig, TopicSummary } from "@vitrine/coordinators/group";
import {
  groupConfigDef,
  groupConfigLayers,
  type ConfigLayer,
  type MetadataDelta,
  type MetadataImage,
  type TopicImage,
} from "@vitrine/metadata";
import { groupMetadataHash, topicHash } from "@vitrine/protocol";
import { hasAuthorizer } from "../authorization/authorizer-settings.ts";
import type { BrokerConfig } from "../config/config.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { ShareGroupConfigs } from "../shares/group-settings.ts";

export class GroupClusterView implements ClusterView {
  readonly hasAuthorizer: boolean;
  readonly #config: BrokerConfig;
  readonly #image: () => MetadataImage;
  readonly #shareConfigs: ShareGroupConfigs;
  readonly #shareMaxSize: number;
  /** The metadata offset of the last change that affects groups; null before the first delta. */
  #topicsVersion: number | null = null;
  /** Images share unchanged topics, so each version of a topic is hashed once. */
  #hashes = new WeakMap<TopicImage, bigint>();

  constructor({ config, settings }: Pick<Runtime, "config" | "settings">, image: () => MetadataImage) {
    this.hasAuthorizer = hasAuthorizer(config.properties);
    this.#config = config;
    this.#image = image;
    this.#shareConfigs = new ShareGroupConfigs(config, image);
    this.#shareMaxSize = settings.shares.maxSize;
  }

  applyDelta(delta: MetadataDelta): void {
    const { after, topicsCreated, topicsDeleted, partitions, brokers } = delta;
    const changesRacks = brokers.some((broker) => broker.before?.rack !== broker.after?.rack);
    if (changesRacks) this.#hashes = new WeakMap();
    const hasChanged =
      changesRacks ||
      delta.before.acls !== after.acls ||
      topicsCreated.length > 0 ||
      topicsDeleted.length > 0 ||
      partitions.some(({ before, after: now }) => before?.replicas.join() !== now?.replicas.join());
    if (hasChanged || this.#topicsVersion === null) this.#topicsVersion = after.offset;
  }

  get topicsVersion(): number {
    return this.#topicsVersion ?? this.#image().offset;
  }

  topic(name: string): TopicSummary | undefined {
    return summaryOf(this.#image().topicsByName.get(name));
  }

  topicById(id: Uuid): TopicSummary | undefined {
    return summaryOf(this.#image().topicsById.get(id));
  }

  isDeleted(topicId: Uuid): boolean {
    return this.#image().deletedTopics.has(topicId);
  }

  topicNames(): Iterable<string> {
    return this.#image().topicsByName.keys();
  }

  racksOf(topicId: Uuid, partition: PartitionIndex): readonly string[] {
    const { topicsById, brokers } = this.#image();
    const { replicas = [] } = topicsById.get(topicId)?.partitions.get(partition) ?? {};
    return replicas.flatMap((id) => brokers.get(id)?.rack ?? []);
  }

  metadataHash(topicNames: Iterable<string>): bigint {
    const hashes = new Map<string, bigint>();
    for (const name of topicNames) {
      const topic = this.#image().topicsByName.get(name);
      if (topic) hashes.set(name, this.#hashOf(topic));
    }
    return groupMetadataHash(hashes);
  }

  consumerGroupConfig(groupId: string): ConsumerGroupConfig {
    const heartbeatInterval = this.#setting(groupId, "consumer.heartbeat.interval.ms");
    return {
      sessionTimeoutMs: Number(this.#setting(groupId, "consumer.session.timeout.ms")?.effective),
      heartbeatIntervalMs: Number(heartbeatInterval?.effective),
      isHeartbeatIntervalSet: heartbeatInterval?.source !== "DEFAULT",
      assignmentIntervalMs: Number(this.#setting(groupId, "consumer.assignment.interval.ms")?.effective),
    };
  }

  shareGroupConfig(groupId: string): ShareGroupConfig {
    const { sessionTimeoutMs, heartbeatIntervalMs, assignmentIntervalMs } = this.#shareConfigs.of(groupId);
    return { sessionTimeoutMs, heartbeatIntervalMs, assignmentIntervalMs, maxSize: this.#shareMaxSize };
  }

  /** The config layer with the highest precedence. */
  #setting(groupId: string, name: string): ConfigLayer | undefined {
    const node = { brokerId: this.#config.nodeId, staticConfigs: this.#config.properties };
    return groupConfigLayers(this.#image(), groupId, groupConfigDef(name)!, node)[0];
  }

  #hashOf(topic: TopicImage): bigint {
    return this.#hashes.getOrInsertComputed(topic, () => {
      const racks = Array.from(topic.partitions.keys(), (partition) => this.racksOf(topic.id, partition));
      return topicHash({ id: topic.id, name: topic.name, racks });
    });
  }
}

function summaryOf(topic: TopicImage | undefined): TopicSummary | undefined {
  return topic && { id: topic.id, name: topic.name, partitionCount: topic.partitions.size };
}
