/** The broker that both libraries use: loads inputs, follows committed offsets and summarizes outputs. */
import { crc32 } from "node:zlib";
import { type KafkaEngine, openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import { Admin, Consumer, Producer, type ProducerRecord } from "@vitrine/kafka-client";
import { type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import type { Instance } from "./instance.ts";

export const PARTITIONS = 4;
/** Batches of this many records are about as large as those of a busy Java producer. */
const RECORDS_PER_CALL = 2_000;
const PROGRESS_INTERVAL_MS = 50;
const RUN_TIMEOUT_MS = 600_000;

export class BenchCluster {
  readonly bootstrapServers: string;
  readonly #engine: KafkaEngine;
  readonly #admin: Admin;

  private constructor(bootstrapServers: string, engine: KafkaEngine) {
    this.bootstrapServers = bootstrapServers;
    this.#engine = engine;
    this.#admin = new Admin(engine);
  }

  static async connect({ bootstrapServers }: RunningCluster): Promise<BenchCluster> {
    const { hostname: host, port } = new URL(`kafka://${bootstrapServers}`);
    return new BenchCluster(bootstrapServers, await openKafkaEngine({ bootstrap: [{ host, port: Number(port) }] }));
  }

  async createTopic(name: string): Promise<void> {
    await this.#admin.ensureTopic({
      name,
      partitions: PARTITIONS,
      replicationFactor: 1,
      configs: { "retention.ms": "-1" },
    });
  }

  async load(from: number, to: number, record: (index: number) => ProducerRecord): Promise<void> {
    const producer = new Producer(this.#engine);
    for (let start = from; start < to; start += RECORDS_PER_CALL) {
      const records = Array.from({ length: Math.min(RECORDS_PER_CALL, to - start) }, (_, at) => record(start + at));
      const [failure] = (await producer.produceAll(records)).failures.values();
      if (failure !== undefined) throw new Error(failure.message);
    }
    await producer.close();
  }

  /**
   * Resolves with the time at which the group's offsets covered `inputs` records and all repartitioned ones.
   * `onProgress` receives the committed input records after each poll.
   */
  async untilCommitted(
    instance: Pick<Instance, "checkAlive">,
    group: string,
    inputs: number,
    onProgress?: (consumed: number) => void,
  ): Promise<number> {
    const isDone = async () => {
      instance.checkAlive();
      const offsets = await this.#admin.fetchOffsets(group);
      const internal = offsets.filter(({ topic }) => topic.endsWith("-repartition"));
      const consumed = offsets.reduce((sum, row) => sum + (internal.includes(row) ? 0 : row.offset), 0);
      onProgress?.(consumed);
      return consumed >= inputs && (await this.#isRepartitioned(internal));
    };
    await waitFor(isDone, { what: `${group} to finish`, everyMs: PROGRESS_INTERVAL_MS, timeoutMs: RUN_TIMEOUT_MS });
    return performance.now();
  }

  /** A summary of a topic that does not depend on the order of different keys. */
  async digest(topic: string, isTable: boolean): Promise<string> {
    const consumer = new Consumer(this.#engine);
    consumer.assign(Array.from({ length: PARTITIONS }, (_, partition) => ({ topic, partition })));
    const sums = new Map<string | number, number>();
    while (!consumer.isCaughtUp())
      for (const { records } of await consumer.poll({ timeoutMs: 1_000 }))
        for (const { key, value } of records)
          sums.set(isTable ? Buffer.from(key!).toString("latin1") : sums.size, crc32(value!, crc32(key!)));
    await consumer.close();
    return `${sums.size} records, checksum ${sums.values().reduce((sum, one) => (sum + one) >>> 0, 0)}`;
  }

  close(): void {
    this.#engine.close();
  }

  /** A committed offset may stop before the transaction markers at the end, so this looks for records after it. */
  async #isRepartitioned(offsets: readonly { topic: string; partition: number; offset: number }[]): Promise<boolean> {
    if (offsets.length === 0) return true;
    const consumer = new Consumer(this.#engine, { prefetchBytes: 0, isolation: "uncommitted" });
    consumer.assign(offsets);
    for (const at of offsets) consumer.seek(at, at.offset);
    const batches = await consumer.poll({ timeoutMs: 0, maxRecords: 1, maxBytes: 1 });
    const isDone = batches.length === 0 && consumer.isCaughtUp();
    await consumer.close();
    return isDone;
  }
}
