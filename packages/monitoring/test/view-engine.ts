/** An engine whose metadata the test sets directly, for live view tests. It does not serve requests. */
import { Offset, randomUuid, seededRandom, type PartitionPositions } from "@vitrine/core";
import {
  type BrokerInfo,
  type CallResult,
  type Engine,
  LocalEngine,
  type PartitionInfo,
  type TopicInfo,
} from "@vitrine/kafka-client/engine";

export class ViewEngine extends LocalEngine implements Engine {
  readonly selfId: number | null;
  readonly clusterId = "ViewClusterOfTests0000";
  controller = 1;
  quorum = true;
  /** Cluster-wide settings. */
  readonly settings = new Map<string, string>();
  readonly contacted = new Set<number>();
  override readonly membership: Engine["membership"] = {
    controllerEpoch: () => this.metadataPosition().epoch,
    removedBrokers: () => [],
    awaitBroker: () => Promise.resolve(),
    recordContact: (node) => void this.contacted.add(node),
  };
  readonly #random = seededRandom(11);
  readonly #topics = new Map<string, TopicInfo>();
  readonly #brokers = new Map<number, BrokerInfo>();
  readonly #listeners = new Set<() => void>();
  #offset = 0;

  constructor(selfId: number | null = null) {
    super();
    this.selfId = selfId;
    for (const id of [1, 2, 3]) this.#brokers.set(id, broker(id));
  }

  topic(name: string): TopicInfo | undefined {
    return this.#topics.get(name);
  }

  topicById(id: string): TopicInfo | undefined {
    return [...this.#topics.values()].find((topic) => topic.topicId === id);
  }

  topics(): Iterable<TopicInfo> {
    return this.#topics.values();
  }

  broker(id: number): BrokerInfo | undefined {
    return this.#brokers.get(id);
  }

  brokers(): readonly BrokerInfo[] {
    return [...this.#brokers.values()];
  }

  controllerId(): number {
    return this.quorum ? this.controller : -1;
  }

  hasQuorum(): boolean {
    return this.quorum;
  }

  metadataPosition() {
    return { offset: Offset(this.#offset), epoch: 6 };
  }

  noteAction(): void {}

  clusterSetting(name: string): string | null {
    return this.settings.get(name) ?? null;
  }

  quota(): null {
    return null;
  }

  onMetadata(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  call<Body>(): Promise<CallResult<Body>> {
    return Promise.resolve({ ok: false, reason: "not-sent" });
  }

  ages(): ReadonlyMap<number, number> {
    return new Map([...this.#brokers.keys()].map((id) => [id, 7]));
  }

  create(name: string, partitions: number): void {
    const rows = Array.from({ length: partitions }, (_, partition): PartitionInfo => {
      const replicas = [0, 1, 2].map((i) => ((partition + i) % 3) + 1);
      return { partition, leader: replicas[0]!, leaderEpoch: 0, partitionEpoch: 20, replicas, isr: replicas, elr: [] };
    });
    this.#topics.set(name, {
      topicId: randomUuid(this.#random),
      name,
      internal: false,
      partitions: rows,
      config: new Map(),
      minInsyncReplicas: 1,
    });
    this.changed();
  }

  delete(name: string): void {
    if (this.#topics.delete(name)) this.changed();
  }

  setConfig(name: string, key: string, value: string): void {
    const topic = this.#topics.get(name);
    if (topic === undefined) return;
    const minInsyncReplicas = key === "min.insync.replicas" ? Number(value) : topic.minInsyncReplicas;
    this.#topics.set(name, { ...topic, config: new Map([...topic.config, [key, value]]), minInsyncReplicas });
    this.changed();
  }

  /** Changes the cluster's default, which changes no topic's own settings. */
  setDefaultMinIsr(minInsyncReplicas: number): void {
    for (const [name, topic] of this.#topics)
      if (!topic.config.has("min.insync.replicas")) this.#topics.set(name, { ...topic, minInsyncReplicas });
    this.changed();
  }

  setPartition(
    name: string,
    partition: number,
    change: Partial<Pick<PartitionInfo, "leader" | "isr" | "replicas">>,
  ): void {
    const topic = this.#topics.get(name);
    if (topic?.partitions[partition] === undefined) return;
    const partitions = topic.partitions.map((row) => {
      if (row.partition !== partition) return row;
      const moved = change.leader !== undefined && change.leader !== row.leader;
      return {
        ...row,
        ...change,
        partitionEpoch: row.partitionEpoch + 1,
        leaderEpoch: row.leaderEpoch + (moved ? 1 : 0),
      };
    });
    this.#topics.set(name, { ...topic, partitions });
    this.changed();
  }

  setBroker(id: number, change: Partial<BrokerInfo>): void {
    this.#brokers.set(id, { ...(this.#brokers.get(id) ?? broker(id)), ...change });
    this.changed();
  }

  changed(): void {
    this.#offset++;
    for (const listener of this.#listeners) listener();
  }
}

function broker(id: number): BrokerInfo {
  return {
    id,
    epoch: 10 + id,
    host: "127.0.0.1",
    kafkaPort: 9091 + id,
    peerPort: 9191 + id,
    httpPort: 8091 + id,
    rack: null,
    fenced: false,
    inControlledShutdown: false,
  };
}

/** The metrics of a nearly idle broker. */
export const nodeReport = {
  pid: 4_321,
  upSinceMs: 17,
  rss: 90_000_000,
  cpuPercent: 2,
  connections: 5,
  diskUsed: 30_000_000,
  diskFree: 80_000_000_000,
  uncommittedBytes: 0,
  durability: "fsync",
  commitMs: 3,
  writeStages: new Map(),
  recordsOut: 0,
  bytesOut: 0,
} as const;

export function positionsOf(topic: string, partition: number, end: number, epoch: number): PartitionPositions {
  return {
    topic,
    partition,
    leaderEpoch: epoch,
    logStart: 0,
    highWatermark: Math.max(0, end - 1),
    lastStableOffset: Math.max(0, end - 1),
    replicas: [1, 2, 3].map((node) => ({ node, logEnd: end - (node - 1), durableEnd: end - node })),
    sizeBytes: end * 100,
    bytesIn: end * 130,
    recordsIn: end,
  };
}
