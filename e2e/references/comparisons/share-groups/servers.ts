/** Vitrine and Apache Kafka, each with one broker and the same settings. */
import { startCluster } from "../../../fixtures/cluster/cluster.ts";
import { startKafka } from "../../../fixtures/kafka/kafka-peer.ts";

export const GROUP_SIZE_MAX = 5;

const SETTINGS = {
  "auto.create.topics.enable": "false",
  "offsets.topic.num.partitions": "1",
  "transaction.state.log.num.partitions": "1",
  "group.share.max.size": String(GROUP_SIZE_MAX),
  "group.share.min.record.lock.duration.ms": "1000",
  // No response may depend on how long the test takes.
  "group.share.assignment.interval.ms": "0",
  "group.share.max.session.timeout.ms": "1800000",
  "group.share.session.timeout.ms": "1800000",
  "group.share.max.record.lock.duration.ms": "1800000",
  "group.share.record.lock.duration.ms": "1800000",
  "share.coordinator.write.timeout.ms": "60000",
  "offsets.commit.timeout.ms": "60000",
};

export interface Server {
  readonly bootstrapServers: string;
  stop(): Promise<void>;
}

export function startKafkaServer(classPath: string): Promise<Server> {
  const settings = {
    ...SETTINGS,
    "share.coordinator.state.topic.num.partitions": "1",
    "broker.session.timeout.ms": "120000",
  };
  return startKafka(classPath, { brokers: 1, settings });
}

export function startVitrineServer(): Promise<Server> {
  const env = Object.fromEntries(
    Object.entries(SETTINGS).map(([name, value]) => [`VITRINE_SET_${name.toUpperCase().replaceAll(".", "_")}`, value]),
  );
  return startCluster({ args: ["--brokers", "1"], env, readyTimeoutMs: 180_000 });
}
