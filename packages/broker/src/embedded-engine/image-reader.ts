/** Converts a metadata image to the engine's types. An unchanged item is returned as the same object. */
import { isInternalTopic, type NodeId, type Uuid } from "@vitrine/core";
import {
  awaitsSecondReplica,
  clientEndpointOf,
  effectiveBrokerValue,
  effectiveTopicValue,
  endpointOf,
  peerAddressOf,
  internalEndpointOf,
  isCordoned,
  minIsrOf,
  type BrokerRegistration,
  type MetadataImage,
  type TopicImage,
} from "@vitrine/metadata";
import type {
  BrokerInfo,
  MetadataPosition,
  LossInfo,
  PartitionInfo,
  TopicDiscards,
  TopicInfo,
  TopicLosses,
} from "@vitrine/kafka-client/engine";

export class ImageReader {
  readonly #image: () => MetadataImage;
  readonly #properties: ReadonlyMap<string, string>;
  /**
   * An entry has the generation of the image with which it was checked. The image itself would retain its other topics,
   * and their entries later images, so one old topic in the cluster's history would retain every image since.
   */
  readonly #topics = new WeakMap<TopicImage, { generation: number; expirationMs: number; info: TopicInfo }>();
  readonly #brokers = new WeakMap<BrokerRegistration, BrokerInfo>();
  readonly #losses = new WeakMap<MetadataImage, readonly TopicLosses[]>();
  readonly #discards = new WeakMap<MetadataImage["discards"], readonly TopicDiscards[]>();
  #lastImage: MetadataImage | null = null;
  #generation = 0;

  /** `properties` are the static configs, used where no dynamic config is set. */
  constructor(image: () => MetadataImage, properties: ReadonlyMap<string, string>) {
    this.#image = image;
    this.#properties = properties;
  }

  topic(name: string): TopicInfo | undefined {
    const topic = this.#image().topicsByName.get(name);
    return topic && this.#topicInfo(topic);
  }

  topicById(id: Uuid): TopicInfo | undefined {
    const topic = this.#image().topicsById.get(id);
    return topic && this.#topicInfo(topic);
  }

  *topics(): Iterable<TopicInfo> {
    for (const topic of this.#image().topicsByName.values()) yield this.#topicInfo(topic);
  }

  broker(id: NodeId): BrokerInfo | undefined {
    const broker = this.#image().brokers.get(id);
    return broker && this.#brokerInfo(broker);
  }

  brokers(): readonly BrokerInfo[] {
    return [...this.#image().brokers.values()]
      .map((broker) => this.#brokerInfo(broker))
      .toSorted((a, b) => a.id - b.id);
  }

  metadataPosition(): MetadataPosition {
    const { offset, epoch } = this.#image();
    return { offset, epoch };
  }

  losses(): readonly TopicLosses[] {
    const image = this.#image();
    return this.#losses.getOrInsertComputed(image, () => [...topicLosses(image)]);
  }

  discards(): readonly TopicDiscards[] {
    const image = this.#image();
    return this.#discards.getOrInsertComputed(image.discards, () => [...topicDiscards(image)]);
  }

  #topicInfo(topic: TopicImage): TopicInfo {
    const image = this.#image();
    if (image !== this.#lastImage) this.#generation += 1;
    this.#lastImage = image;
    const generation = this.#generation;
    const known = this.#topics.get(topic);
    if (known?.generation === generation) return known.info;
    const config = image.configs.get(`topic:${topic.name}`) ?? NO_CONFIG;
    const node = { brokerId: null, staticConfigs: this.#properties };
    const minInsyncReplicas = minIsrOf(image, topic.name, node);
    const maxMessageBytes = Number(effectiveTopicValue(image, topic.name, "max.message.bytes", node));
    const timestampAfterMaxMs = Number(effectiveTopicValue(image, topic.name, "message.timestamp.after.max.ms", node));
    const expirationMs = Number(effectiveBrokerValue(image, "producer.id.expiration.ms", node));
    if (
      known?.expirationMs === expirationMs &&
      known.info.timestampAfterMaxMs === timestampAfterMaxMs &&
      known.info.config === config &&
      known.info.minInsyncReplicas === minInsyncReplicas &&
      known.info.maxMessageBytes === maxMessageBytes
    ) {
      this.#topics.set(topic, { ...known, generation });
      return known.info;
    }
    const partitions = [...topic.partitions].map(([partition, state]): PartitionInfo => ({
      partition,
      leader: state.leader,
      leaderEpoch: state.leaderEpoch,
      partitionEpoch: state.partitionEpoch,
      replicas: state.replicas,
      isr: state.isr,
      elr: state.elr,
      ...(state.addingReplicas.length > 0 && { adding: state.addingReplicas }),
      ...(state.removingReplicas.length > 0 && { removing: state.removingReplicas }),
      ...(state.intendedReplication !== undefined && { intendedReplication: state.intendedReplication }),
      ...(awaitsSecondReplica(state) && { awaitsSecondReplica: true }),
    }));
    const growths = [...topic.partitions].flatMap(([fromCount, { addedMs }]) =>
      addedMs === undefined ? [] : { fromCount, producersExpireMs: addedMs + expirationMs },
    );
    const internal = isInternalTopic(topic.name);
    const info = {
      topicId: topic.id,
      name: topic.name,
      internal,
      partitions,
      config,
      minInsyncReplicas,
      maxMessageBytes,
      timestampAfterMaxMs,
      ...(growths.length > 0 && { growths: growths.toReversed() }),
    };
    this.#topics.set(topic, { generation, expirationMs, info });
    return info;
  }

  #brokerInfo(broker: BrokerRegistration): BrokerInfo {
    const known = this.#brokers.get(broker);
    const cordoned = isCordoned(this.#image(), broker.id);
    if (known && (known.cordoned ?? false) === cordoned) return known;
    const client = clientEndpointOf(broker);
    const http = endpointOf(broker, "HTTP");
    const internal = internalEndpointOf(broker);
    const info: BrokerInfo = {
      id: broker.id,
      epoch: broker.epoch,
      host: client?.host ?? "",
      kafkaPort: client?.port ?? 0,
      peerPort: endpointOf(broker, "PEER")?.port ?? 0,
      httpPort: http?.port ?? 0,
      ...(http && http.host !== client?.host ? { httpHost: http.host } : {}),
      ...(internal && internal !== client ? { internal: { host: internal.host, port: internal.port } } : {}),
      rack: broker.rack,
      fenced: broker.fenced,
      inControlledShutdown: broker.inControlledShutdown,
      ...(cordoned && { cordoned }),
      ...(broker.diskFault !== null && { diskFault: broker.diskFault }),
      ...(broker.faults.length > 0 && { fitness: { faults: broker.faults, peerAddress: peerAddressOf(broker) } }),
    };
    this.#brokers.set(broker, info);
    return info;
  }
}

function* topicLosses(image: MetadataImage): Generator<TopicLosses> {
  for (const [topicId, entries] of Map.groupBy(image.losses.values(), (entry) => entry.topicId)) {
    const topic = image.topicsById.get(topicId);
    if (topic === undefined) continue;
    const losses = entries
      .toSorted((a, b) => a.partition - b.partition)
      .flatMap(({ partition, losses: recorded }) =>
        recorded.map(({ isCertain, ...loss }): LossInfo => {
          if (loss.cause !== "set-aside") return { partition, ...loss, state: isCertain ? "certain" : "possible" };
          // With a leader, the file may have been put back.
          const hasLeader = (topic.partitions.get(partition)?.leader ?? -1) >= 0;
          return { partition, ...loss, state: hasLeader ? "possible" : "offline" };
        }),
      );
    yield { topicId, topic: topic.name, losses };
  }
}

function* topicDiscards(image: MetadataImage): Generator<TopicDiscards> {
  for (const [topicId, entries] of Map.groupBy(image.discards.values(), (entry) => entry.topicId)) {
    const topic = image.topicsById.get(topicId);
    if (topic === undefined) continue;
    const discards = entries
      .toSorted((a, b) => a.partition - b.partition)
      .flatMap(({ partition, discards: recorded }) => recorded.map((discard) => ({ partition, ...discard })));
    yield { topicId, topic: topic.name, discards };
  }
}

const NO_CONFIG: ReadonlyMap<string, string> = new Map();
