/** The cluster under test: Vitrine or Apache Kafka. */
import { Kafka, logLevel } from "kafkajs";
import { untilKnown } from "../references/clients/kafka-requests.ts";
import { startCluster } from "../fixtures/cluster/cluster.ts";
import { KAFKA_VERSION, kafkaJars } from "../fixtures/kafka/kafka-jars.ts";
import { startKafka } from "../fixtures/kafka/kafka-peer.ts";
import type { BenchOptions, Peer } from "./result.ts";
import { readStages, type StageCounts } from "./write-stages.ts";

/** Kafka's production default. The fixture's default is smaller. */
const KAFKA_HEAP = "1g";

export interface Target {
  readonly name: string;
  readonly brokers: number;
  readonly bootstrapServers: string;
  readonly topicConfig: Readonly<Record<string, string>>;
  /** The broker processes. */
  readonly pids: readonly number[];
  /** The number of records that the brokers have re-encoded since they started. Null for Apache Kafka. */
  decodedRecords(): Promise<number | null>;
  /** Write latency by stage since the brokers started. Null for Apache Kafka. */
  writeStages(): Promise<StageCounts | null>;
  stop(): Promise<void>;
}

export async function startVitrine(brokers: number): Promise<Target> {
  const cluster = await startCluster({ args: ["--brokers", String(brokers)] });
  return {
    name: "Vitrine",
    brokers,
    topicConfig: {},
    bootstrapServers: cluster.bootstrapServers,
    pids: cluster.ready.brokers.map((broker) => broker.pid),
    async decodedRecords() {
      let sum: number | null = null;
      for (const broker of cluster.ready.brokers) {
        const text = await (await fetch(new URL("/metrics", broker.http))).text();
        const counted = /^vitrine_records_decoded_total (\S+)/m.exec(text)?.[1];
        if (counted !== undefined) sum = (sum ?? 0) + Number(counted);
      }
      return sum;
    },
    writeStages: () => readStages(cluster.ready.brokers.map((broker) => broker.http)),
    stop: () => cluster.stop(),
  };
}

/** Starts Apache Kafka with its defaults, which do not fsync, or with topics that fsync each batch. */
export async function startKafkaPeer(
  peer: Peer,
  brokers: number,
): Promise<{ readonly ok: true; readonly target: Target } | { readonly ok: false; readonly reason: string }> {
  const jars = kafkaJars();
  if (!jars.ok) return jars;
  const kafka = await startKafka(jars.classPath, { brokers, heap: KAFKA_HEAP, productionJvm: true });
  const target = {
    name: `Apache Kafka ${KAFKA_VERSION}, page cache`,
    brokers,
    topicConfig: {},
    bootstrapServers: kafka.bootstrapServers,
    pids: kafka.brokers.flatMap((broker) => (broker.process.pid === undefined ? [] : [broker.process.pid])),
    decodedRecords: () => Promise.resolve(null),
    writeStages: () => Promise.resolve(null),
    stop: () => kafka.stop(),
  };
  return { ok: true, target: peer === "kafka" ? target : withFsync(target) };
}

/** The same Apache Kafka cluster, with topics that fsync each batch. */
export function withFsync(kafka: Target): Target {
  return { ...kafka, name: `Apache Kafka ${KAFKA_VERSION}, fsync`, topicConfig: { "flush.messages": "1" } };
}

/** Starts Vitrine, followed by the peer if one is requested and can run. */
export async function startTargets(brokers: number, options: BenchOptions) {
  const all: Target[] = [await startVitrine(brokers)];
  if (options.peer !== null) {
    const peer = await startKafkaPeer(options.peer, brokers);
    if (peer.ok) all.push(peer.target);
    else options.log(`  without a peer: ${peer.reason}`);
  }
  const stop = async () => {
    for (const target of all) await target.stop();
  };
  return { all, [Symbol.asyncDispose]: stop };
}

/** Uses kafkajs, so that both systems get the same request. Resolves when every partition has a leader. */
export async function createTopic(
  target: Pick<Target, "bootstrapServers" | "topicConfig">,
  topic: string,
  settings: { readonly partitions: number; readonly replication: number },
): Promise<void> {
  const brokers = target.bootstrapServers.split(",");
  const admin = new Kafka({ clientId: "bench", brokers, logLevel: logLevel.NOTHING }).admin();
  await admin.connect();
  try {
    const { partitions: numPartitions, replication: replicationFactor } = settings;
    const configEntries = Object.entries(target.topicConfig).map(([name, value]) => ({ name, value }));
    const spec = { topic, numPartitions, replicationFactor, configEntries };
    await admin.createTopics({ topics: [spec], waitForLeaders: false });
    // kafkajs's own wait fails if it reaches a broker whose metadata lacks the new topic.
    await untilKnown(brokers, topic, numPartitions);
  } finally {
    await admin.disconnect();
  }
}

export async function deleteTopic(target: Pick<Target, "bootstrapServers">, topic: string): Promise<void> {
  const brokers = target.bootstrapServers.split(",");
  const admin = new Kafka({ clientId: "bench", brokers, logLevel: logLevel.NOTHING }).admin();
  await admin.connect();
  try {
    await admin.deleteTopics({ topics: [topic] });
  } finally {
    await admin.disconnect();
  }
}
