/**
 * The cluster that the client tests run against: Vitrine, or Apache Kafka with `CLIENTS_TARGET=kafka`. Every scenario
 * must pass on both.
 */
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { startKafka } from "../../fixtures/kafka/kafka-peer.ts";
import { type ServedRequests, RecordingProxy } from "./recording-proxy.ts";

export interface Target {
  readonly name: "vitrine" | "kafka";
  /** The recording proxy's addresses. */
  readonly bootstrapServers: string;
  /** Null for Apache Kafka. */
  readonly httpUrl: string | null;
  /** The requests that the proxy has recorded. */
  readonly served: ServedRequests;
  readonly brokerIds: readonly number[];
  /** A broker's direct address, which bypasses the proxy. */
  addressOf(brokerId: number): string;
  killBroker(brokerId: number): Promise<void>;
  /** Restarts a killed broker with the same port and data. */
  restartBroker(brokerId: number): Promise<void>;
  /** SIGSTOP, or SIGCONT. */
  setFrozen(brokerId: number, isFrozen: boolean): Promise<void>;
  stop(): Promise<void>;
}

/** Shortens the default delays that would slow tests down. */
const SETTINGS: Readonly<Record<string, string>> = {
  "group.initial.rebalance.delay.ms": "0",
  // The default, which `startKafka` would lower. Tests compute the partition of a group.
  "offsets.topic.num.partitions": "50",
  "group.min.session.timeout.ms": "1000",
  "group.consumer.min.heartbeat.interval.ms": "500",
  "group.consumer.heartbeat.interval.ms": "500",
  "group.share.min.heartbeat.interval.ms": "500",
  "group.share.heartbeat.interval.ms": "500",
  // A test whose records are too old for its topic then fails every time, not only when it is slow.
  "log.retention.check.interval.ms": "1000",
  "transaction.abort.timed.out.transaction.cleanup.interval.ms": "500",
};

export const isKafka = process.env["CLIENTS_TARGET"] === "kafka";

export async function startTarget(
  name: Target["name"] = isKafka ? "kafka" : "vitrine",
  kafkaSettings: Readonly<Record<string, string>> = {},
): Promise<Target> {
  return name === "kafka" ? startKafkaTarget(kafkaSettings) : startVitrineTarget();
}

async function startVitrineTarget(): Promise<Target> {
  const env = Object.fromEntries(
    Object.entries(SETTINGS).map(([name, value]) => [`VITRINE_SET_${name.toUpperCase().replaceAll(".", "_")}`, value]),
  );
  const cluster = await startCluster({ env });
  const { brokers } = cluster.ready;
  const proxy = await RecordingProxy.start(brokers.map((broker) => broker.kafka));
  const control = async (brokerId: number, action: "kill" | "restart" | "freeze" | "unfreeze") => {
    const reply = await cluster.control(`/brokers/${brokerId}/${action}`);
    if (reply.status !== 200) throw new Error(`broker ${brokerId}: ${action} failed: ${await reply.text()}`);
  };
  return {
    name: "vitrine",
    bootstrapServers: proxy.bootstrapServers,
    httpUrl: cluster.url,
    served: proxy.served,
    brokerIds: brokers.map((broker) => broker.id),
    addressOf: (brokerId) => brokers.find((broker) => broker.id === brokerId)!.kafka,
    killBroker: (brokerId) => control(brokerId, "kill"),
    restartBroker: (brokerId) => control(brokerId, "restart"),
    setFrozen: (brokerId, isFrozen) => control(brokerId, isFrozen ? "freeze" : "unfreeze"),
    async stop() {
      await proxy.stop();
      await cluster.stop();
    },
  };
}

async function startKafkaTarget(settings: Readonly<Record<string, string>>): Promise<Target> {
  const jars = kafkaJars();
  if (!jars.ok) throw new Error(jars.reason);
  const kafka = await startKafka(jars.classPath, {
    settings: { ...SETTINGS, "broker.heartbeat.interval.ms": "500", "broker.session.timeout.ms": "3000", ...settings },
  });
  const addresses = kafka.brokers.map((broker) => `127.0.0.1:${broker.port}`);
  const proxy = await RecordingProxy.start(addresses);
  return {
    name: "kafka",
    bootstrapServers: proxy.bootstrapServers,
    httpUrl: null,
    served: proxy.served,
    brokerIds: kafka.brokers.map((broker) => broker.id),
    addressOf: (brokerId) => addresses[kafka.brokers.findIndex((broker) => broker.id === brokerId)]!,
    killBroker: (brokerId) => kafka.killBroker(brokerId),
    restartBroker: (brokerId) => kafka.restartBroker(brokerId),
    async setFrozen(brokerId, isFrozen) {
      kafka.brokers.find(({ id }) => id === brokerId)!.process.kill(isFrozen ? "SIGSTOP" : "SIGCONT");
    },
    async stop() {
      await proxy.stop();
      await kafka.stop();
    },
  };
}
