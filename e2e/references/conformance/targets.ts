/** The clusters that the suite runs against: Vitrine and Apache Kafka. */
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { KAFKA_VERSION, kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { type RunningKafka, startKafka } from "../../fixtures/kafka/kafka-peer.ts";
import { KafkaSocket, KEY } from "../../fixtures/kafka/kafka-wire.ts";
import { ROOT } from "../../tools/run-command.ts";
import type { Scenario } from "./suite.ts";

export type TargetName = "vitrine" | "kafka";

export interface TargetCluster {
  readonly bootstrapServers: string;
  /** Describes the brokers that have exited or are unresponsive. */
  problems(): Promise<readonly string[]>;
  stop(): Promise<void>;
}

export interface Target {
  readonly name: TargetName;
  readonly title: string;
  start(scenario: Scenario): Promise<TargetCluster>;
}

/** Upstream's setup: three brokers, replication factor 3, four partitions and no initial rebalance delay. */
export function scenarioSettings(scenario: Scenario): Record<string, string> {
  return {
    "auto.create.topics.enable": String(scenario !== "noautocreate"),
    "num.partitions": "4",
    "default.replication.factor": "3",
    // Test 0052 writes timestamps of 1970, so a retention check could delete its records before it reads them.
    "log.retention.ms": "-1",
    "group.share.min.record.lock.duration.ms": "1000",
    ...(scenario === "patient" ? {} : { "group.initial.rebalance.delay.ms": "0" }),
  };
}

const BROKERS = 3;
/** The suite consumes with rack `RACK2`, and checks that broker 2 served the records. */
const RACK_PREFIX = "RACK";

/** The last cluster's broker logs, for diagnosing failures. */
export const VITRINE_LOGS = join(ROOT, ".cache/conformance/vitrine-logs");

export function vitrineTarget(): Target {
  return {
    name: "vitrine",
    title: "Vitrine",
    async start(scenario) {
      const cluster = await startCluster({
        args: ["--brokers", String(BROKERS), "--rack-per-broker", RACK_PREFIX],
        env: asEnvironment(scenarioSettings(scenario)),
        readyTimeoutMs: 120_000,
      });
      return vitrineCluster(cluster);
    },
  };
}

function asEnvironment(settings: Readonly<Record<string, string>>): Record<string, string> {
  const name = (setting: string) => `VITRINE_SET_${setting.toUpperCase().replaceAll("-", "__").replaceAll(".", "_")}`;
  return Object.fromEntries(Object.entries(settings).map(([setting, value]) => [name(setting), value]));
}

function vitrineCluster(cluster: RunningCluster): TargetCluster {
  process.once("exit", () => cluster.supervisor.kill("SIGTERM"));
  return {
    bootstrapServers: cluster.bootstrapServers,
    problems: () =>
      problemsOf(
        cluster.ready.brokers.map((broker) => ({
          id: broker.id,
          address: broker.kafka,
          isAlive: () => isAlive(broker.pid),
        })),
      ),
    async stop() {
      rmSync(VITRINE_LOGS, { recursive: true, force: true });
      cpSync(join(cluster.dataDir, "logs"), VITRINE_LOGS, { recursive: true });
      await cluster.stop();
    },
  };
}

export type TargetOutcome =
  | { readonly ok: true; readonly target: Target }
  | { readonly ok: false; readonly reason: string };

export function kafkaTarget(): TargetOutcome {
  const jars = kafkaJars();
  if (!jars.ok) return jars;
  const target: Target = {
    name: "kafka",
    title: `Apache Kafka ${KAFKA_VERSION}`,
    async start(scenario) {
      const kafka = await startKafka(jars.classPath, {
        productionJvm: true,
        brokers: BROKERS,
        rackPrefix: RACK_PREFIX,
        settings: scenarioSettings(scenario),
      });
      return kafkaCluster(kafka);
    },
  };
  return { ok: true, target };
}

function kafkaCluster(kafka: RunningKafka): TargetCluster {
  return {
    bootstrapServers: kafka.bootstrapServers,
    problems: () =>
      problemsOf(
        kafka.brokers.map((broker) => ({
          id: broker.id,
          address: `127.0.0.1:${broker.port}`,
          isAlive: () => broker.process.exitCode === null && broker.process.signalCode === null,
        })),
      ),
    stop: () => kafka.stop(),
  };
}

interface BrokerCheck {
  readonly id: number;
  readonly address: string;
  isAlive(): boolean;
}

async function problemsOf(brokers: readonly BrokerCheck[]): Promise<string[]> {
  const responses = await Promise.all(
    brokers.map(async (broker) => {
      if (!broker.isAlive()) return `broker ${broker.id} is dead`;
      let probeError: string | null = null;
      // Retries distinguish a busy host from a hung broker.
      for (let attempt = 0; attempt < 3; attempt++) {
        probeError = await probeBroker(broker.address);
        if (probeError === null) return null;
      }
      return `broker ${broker.id} is alive and does not answer (${probeError})`;
    }),
  );
  return responses.filter((response) => response !== null);
}

/** Requests metadata on a new connection. Returns the error, or null on success. */
async function probeBroker(address: string): Promise<string | null> {
  try {
    const socket = await KafkaSocket.open(address);
    try {
      socket.send(KEY.metadata, 1, Buffer.from([0, 0, 0, 0]));
      await socket.readResponse("Metadata");
      return null;
    } finally {
      socket.destroy();
    }
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}
