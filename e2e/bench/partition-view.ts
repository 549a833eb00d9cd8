/** What a topic's partition view costs the browser and the cluster, beside the same load without a viewer. */
import { setTimeout as delay } from "node:timers/promises";
import { ZERO_UUID } from "@vitrine/core";
import { ClientConnection } from "@vitrine/kafka-connections";
import { ApiKey, buildBatch, newProduceRequest } from "@vitrine/protocol";
import type { RunningCluster } from "../fixtures/cluster/cluster.ts";
import { createTopic, describeTopic } from "../fixtures/cluster/topics.ts";
import { onStage, type Stage } from "./console.ts";
import { addCpu, watchCpu } from "./cpu-seconds.ts";
import { quantile } from "./percentiles.ts";
import { type Bench, type BenchRow, rounded } from "./result.ts";

const TOPIC = "watched";
const WATCHED_SECONDS = 15;
const WARM_UP_MS = 20_000;
const VALUE_BYTES = 100;

interface Load {
  readonly partitions: number;
  readonly recordsPerBatch: number;
  /** Each partition gets a batch at this interval. */
  readonly intervalMs: number;
  /** The views to measure: a name, and the query of the topic's page. */
  readonly views: readonly (readonly [name: string, query: string])[];
}

const LOADS: Readonly<Record<string, Load>> = {
  cells: { partitions: 6, recordsPerBatch: 1, intervalMs: 100, views: [["records as cells", ""]] },
  ranges: {
    partitions: 1_000,
    recordsPerBatch: 100,
    intervalMs: 1_000,
    views: [
      ["lines", ""],
      ["six expanded", "?open=0,1,2,3,4,5"],
    ],
  },
};

export const partitionView: Bench = {
  name: "partition-view",
  title: "The partition view",
  shapes: Object.keys(LOADS),
  async run(options) {
    const measured = [];
    for (const [name, load] of Object.entries(LOADS)) {
      if (options.only !== null && !options.only.includes(name)) continue;
      options.log(`  ${name}`);
      measured.push(await onStage((stage) => measure(stage, load)));
    }
    return {
      method:
        `Three brokers and three replicas, with ${VALUE_BYTES}-byte records written to every partition with acks=all. ` +
        `Headless Chromium without a GPU shares the machine. Each row is measured over ${WATCHED_SECONDS} s, and ` +
        "CPU time is in milliseconds per second, for all brokers together.",
      cpuSeconds: addCpu(measured.map(({ cpuSeconds }) => cpuSeconds)),
      rows: measured.flatMap(({ rows }) => rows),
    };
  },
};

async function measure({ cluster, page, open }: Stage, load: Load): Promise<BenchRow[]> {
  await using writer = await startWriter(cluster, load);
  await delay(WARM_UP_MS);
  const costOf = async (wait: () => Promise<unknown>) => {
    const [cpu, acknowledged, startMs] = [watchCpu(cluster), writer.acknowledged(), performance.now()];
    await wait();
    const { brokers, gateway } = cpu.result();
    const seconds = (performance.now() - startMs) / 1_000;
    const perSecond = (cpuSeconds: number | null) => cpuSeconds && rounded((cpuSeconds * 1_000) / seconds);
    return {
      "records/s": rounded((writer.acknowledged() - acknowledged) / seconds),
      "brokers ms/s": perSecond(brokers),
      "gateway ms/s": perSecond(gateway),
    };
  };
  const shapeOf = (name: string) => `${load.partitions.toLocaleString("en-US")} partitions, ${name}`;
  const rows: BenchRow[] = [
    { shape: shapeOf("no viewer"), figures: await costOf(() => delay(WATCHED_SECONDS * 1_000)) },
  ];
  for (const [name, query] of load.views) {
    const cost = await open(`/topics/${TOPIC}${query}`);
    await page.locator("[data-testid=log-0], [data-testid=partition-lines]").first().waitFor();
    let mainThreadMs = 0;
    const figures = await costOf(async () => (mainThreadMs = await cost.mainThreadMsPerSecond(WATCHED_SECONDS)));
    const frameMs = quantile(await cost.frameMs(WATCHED_SECONDS), 0.95);
    rows.push({
      shape: shapeOf(name),
      figures: { ...figures, "main thread ms/s": rounded(mainThreadMs), "frame p95 ms": rounded(frameMs) },
    });
  }
  return rows;
}

/** Sends the same batch to every partition, which leaves the machine's cores to the cluster and the browser. */
async function startWriter(cluster: RunningCluster, { partitions, recordsPerBatch, intervalMs }: Load) {
  await createTopic(cluster, TOPIC, { partitions });
  const led = Map.groupBy((await describeTopic(cluster, TOPIC)).partitions, ({ leader }) => leader);
  const value = Buffer.alloc(VALUE_BYTES, "x");
  const state = { acknowledged: 0, isStopped: false };
  const writers = cluster.ready.brokers.map(async ({ id, kafka }) => {
    const [host, port] = kafka.split(":") as [string, string];
    const connection = await ClientConnection.open({ host, port: Number(port), clientId: "load" });
    const startMs = performance.now();
    for (let round = 0; !state.isStopped; round++) {
      const record = { key: Buffer.from(`key-${round % 7}`), value, timestampMs: Date.now() };
      const records = buildBatch(Array.from({ length: recordsPerBatch }, () => record));
      const partitionData = (led.get(id) ?? []).map(({ partition }) => ({ index: partition, records }));
      const topicData = [{ name: TOPIC, topicId: ZERO_UUID, partitionData }];
      const request = newProduceRequest({ acks: -1, timeoutMs: 30_000, topicData });
      const { responses } = await connection.request(ApiKey.Produce, 9, request);
      const written = responses.flatMap((one) => one.partitionResponses).filter(({ errorCode }) => errorCode === 0);
      state.acknowledged += written.length * recordsPerBatch;
      await delay(Math.max(0, startMs + (round + 1) * intervalMs - performance.now()));
    }
    connection.close();
  });
  return {
    acknowledged: () => state.acknowledged,
    async [Symbol.asyncDispose]() {
      state.isStopped = true;
      await Promise.all(writers);
    },
  };
}
