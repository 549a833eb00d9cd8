/** The three-broker cluster that the client's contract tests run against: Vitrine or Apache Kafka. */
import { Admin } from "@vitrine/kafka-client";
import { type KafkaEngine, type KafkaEngineOptions, openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import { ApiKey, newFindCoordinatorRequest } from "@vitrine/protocol/types";
import { Kafka, logLevel } from "kafkajs";
import { untilKnown } from "../../../references/clients/kafka-requests.ts";
import { startCluster, waitFor } from "../../../fixtures/cluster/cluster.ts";
import { startKafka } from "../../../fixtures/kafka/kafka-peer.ts";

export const MESSAGE_MAX_BYTES = 2_000_000;
/** Shorter delays than the defaults, so that rebalances and compaction take less than a second. */
const SETTINGS = {
  "message.max.bytes": String(MESSAGE_MAX_BYTES),
  "group.initial.rebalance.delay.ms": "0",
  "group.min.session.timeout.ms": "1000",
  "group.consumer.min.heartbeat.interval.ms": "200",
  "group.consumer.heartbeat.interval.ms": "200",
  "log.cleaner.backoff.ms": "200",
};
const KAFKA_SETTINGS = {
  ...SETTINGS,
  "offsets.topic.num.partitions": "3",
  "transaction.state.log.num.partitions": "3",
  "broker.heartbeat.interval.ms": "500",
  "broker.session.timeout.ms": "3000",
};
const KEY_TYPES = { group: 0, transaction: 1 } as const;
const COORDINATOR_TOPICS = { group: "__consumer_offsets", transaction: "__transaction_state" } as const;

export interface TopicOptions {
  /** Default 1. */
  readonly partitions?: number;
  readonly configs?: Readonly<Record<string, string>>;
}

interface Brokers {
  readonly bootstrapServers: string;
  kill(brokerId: number): Promise<void>;
  stop(): Promise<void>;
}

export class Target {
  readonly bootstrapServers: string;
  /** An independent client, to prepare data and to check results. */
  readonly kafkajs: Kafka;
  readonly #brokers: Brokers;
  readonly #engines: KafkaEngine[] = [];
  #names = 0;

  constructor(brokers: Brokers) {
    this.#brokers = brokers;
    this.bootstrapServers = brokers.bootstrapServers;
    this.kafkajs = new Kafka({ brokers: this.bootstrapServers.split(","), logLevel: logLevel.NOTHING });
  }

  /** New connections to the cluster. They are closed when it stops. */
  async openEngine(options: Partial<KafkaEngineOptions> = {}): Promise<KafkaEngine> {
    const engine = await openKafkaEngine({
      bootstrap: this.bootstrapServers.split(",").map((address) => {
        const { hostname, port } = new URL(`kafka://${address}`);
        return { host: hostname, port: Number(port) };
      }),
      ...options,
    });
    this.#engines.push(engine);
    return engine;
  }

  /** A name that no other test uses. */
  uniqueName(prefix: string): string {
    return `${prefix}-${this.#names++}`;
  }

  /** Creates a topic with three replicas, and returns its name once every broker knows its leaders. */
  async createTopic(prefix: string, { partitions = 1, configs = {} }: TopicOptions = {}): Promise<string> {
    const topic = this.uniqueName(prefix);
    const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }));
    const admin = this.kafkajs.admin();
    await admin.connect();
    try {
      const spec = { topic, numPartitions: partitions, replicationFactor: 3, configEntries };
      await admin.createTopics({ topics: [spec], waitForLeaders: false });
    } finally {
      await admin.disconnect();
    }
    await untilKnown(this.bootstrapServers.split(","), topic, partitions);
    return topic;
  }

  /** An unused group id or transactional id whose coordinator is the given broker. */
  async idCoordinatedBy(brokerId: number, kind: keyof typeof KEY_TYPES): Promise<string> {
    const engine = await this.openEngine();
    const find = async () => {
      const id = this.uniqueName(kind);
      const request = newFindCoordinatorRequest({ keyType: KEY_TYPES[kind], coordinatorKeys: [id] });
      const result = await engine.call(ApiKey.FindCoordinator, request, { to: { node: brokerId }, timeoutMs: 5_000 });
      const found = result.ok ? result.body.coordinators[0] : undefined;
      if (found?.errorCode !== 0) return null;
      if (found.nodeId === brokerId) return id;
      // A broker that a loaded machine has briefly fenced leads nothing until Kafka rebalances, up to 5 minutes later.
      const name = COORDINATOR_TOPICS[kind];
      await engine.loadTopics([name]);
      engine.refreshMetadata([name], "retry");
      const topic = engine.topic(name);
      if (topic?.partitions.every(({ leader }) => leader !== brokerId))
        await new Admin(engine).electPreferredLeaders([topic]);
      return null;
    };
    return waitFor(find, { what: `a ${kind} id that broker ${brokerId} coordinates` });
  }

  killBroker(brokerId: number): Promise<void> {
    return this.#brokers.kill(brokerId);
  }

  async stop(): Promise<void> {
    for (const engine of this.#engines) engine.close();
    await this.#brokers.stop();
  }
}

export async function startVitrineTarget(): Promise<Target> {
  const env = Object.fromEntries(
    Object.entries(SETTINGS).map(([name, value]) => [`VITRINE_SET_${name.toUpperCase().replaceAll(".", "_")}`, value]),
  );
  const cluster = await startCluster({ env });
  return new Target({
    bootstrapServers: cluster.bootstrapServers,
    async kill(brokerId) {
      const response = await cluster.control(`/brokers/${brokerId}/kill`);
      if (!response.ok) throw new Error(`cannot kill broker ${brokerId}: ${await response.text()}`);
    },
    stop: () => cluster.stop(),
  });
}

export async function startKafkaTarget(classPath: string): Promise<Target> {
  const kafka = await startKafka(classPath, { settings: KAFKA_SETTINGS });
  return new Target({
    bootstrapServers: kafka.bootstrapServers,
    kill: (brokerId) => kafka.killBroker(brokerId),
    stop: () => kafka.stop(),
  });
}
