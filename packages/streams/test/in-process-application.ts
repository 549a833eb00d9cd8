/** Instances of one application on an in-process broker, and a model of the topics that they read. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer } from "@vitrine/kafka-client";
import { onTestFinished, vi } from "vitest";
import { FEW_COORDINATORS, startListeningBroker } from "../../connect/test/one-broker.ts";
import { seededDraws } from "../../connect/test/uneven-logs.ts";
import { scanRecords } from "../src/deployment/scan-records.ts";
import { KafkaStreams, type StreamsConfig, type Topology } from "../src/index.ts";

export const APPLICATION_ID = "shop";
export const KEYS = ["ann", "anna", "bob", "cy", "dee", "eve", "flo", "gus"];
/** Divisible by every window size in the tests. */
export const FIRST_MS = Date.UTC(2021, 0, 1);

/** No two records share a value or a timestamp, and timestamps ascend. */
export interface Written {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly key: string;
  readonly value: number;
  readonly timestampMs: number;
}

export const until = <Result>(check: () => Result | Promise<Result>) =>
  vi.waitFor(check, { timeout: 120_000, interval: 5 });

export const sumOf = (records: readonly Written[]) => records.reduce((sum, { value }) => sum + value, 0);

export function sumsByKey(records: readonly Written[], keyOf = ({ key }: Written) => key): Map<string, number> {
  return new Map(Array.from(Map.groupBy(records, keyOf), ([key, own]) => [key, sumOf(own)]));
}

export async function startCluster(partitionCounts: Readonly<Record<string, number>>) {
  const { engine, listener, stop } = await startListeningBroker(FEW_COORDINATORS);
  const directory = mkdtempSync(join(tmpdir(), "streams-"));
  const draws = seededDraws(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
  const [admin, producer] = [new Admin(engine), new Producer(engine)];
  const instances: KafkaStreams[] = [];
  const written: Written[] = [];
  const warnings: string[] = [];
  onTestFinished(async () => {
    await Promise.all(instances.map((streams) => streams.close()));
    await stop();
    rmSync(directory, { recursive: true });
  });
  const createTopic = (name: string, partitions = 1) =>
    admin.ensureTopic({ name, partitions, replicationFactor: 1, configs: { "retention.ms": "-1" } });
  for (const [name, partitions] of Object.entries(partitionCounts)) await createTopic(name, partitions);
  const config: StreamsConfig = {
    applicationId: APPLICATION_ID,
    bootstrapServers: `127.0.0.1:${listener.port}`,
    commitIntervalMs: 20,
    statusIntervalMs: 0,
    logger: (level, message) => level === "warn" && warnings.push(message),
  };
  return {
    engine,
    admin,
    config,
    draws,
    warnings,
    createTopic,
    /** What `write` has produced to these topics, in order. */
    written: (...topics: string[]) => written.filter(({ topic }) => topics.includes(topic)),
    /** One record for each key, and then `extra` with random keys. */
    async write(topic: string, extra: number): Promise<Written[]> {
      const keys = draws.shuffle([...KEYS, ...Array.from({ length: extra }, () => draws.pick(KEYS))]);
      let timestampMs = written.at(-1)?.timestampMs ?? FIRST_MS;
      const records = keys.map((key, at) => {
        return { topic, key, value: 101 + written.length + at, timestampMs: (timestampMs += draws.between(20, 300)) };
      });
      const added = await Promise.all(
        records.map(async (record) => {
          const { partition, offset } = await producer.produce({ ...record, value: String(record.value) });
          return { ...record, partition, offset };
        }),
      );
      written.push(...added);
      return added;
    },
    /** The committed records of one partition. */
    async read(topic: string, partition = 0) {
      const records = await Array.fromAsync(scanRecords(engine, [{ topic, partition }], new AbortController().signal));
      const text = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes).toString();
      return records.map((record) => ({ ...record, key: text(record.key), value: text(record.value) }));
    },
    /** Instances of the same name share a state directory. */
    instance(name: string, topology: Topology, settings: Partial<StreamsConfig> = {}): KafkaStreams {
      const streams = new KafkaStreams(topology, { ...config, stateDir: join(directory, name), ...settings });
      instances.push(streams);
      return streams;
    },
  };
}

export type Cluster = Awaited<ReturnType<typeof startCluster>>;
