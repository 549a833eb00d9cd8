/** What the brokers' producer tracking costs. It cannot be switched off, so its code is timed separately. */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { LiveTables } from "@vitrine/api";
import { ZERO_UUID } from "@vitrine/core";
import { ClientConnection } from "@vitrine/kafka-connections";
import { ApiKey, buildBatch, newProduceRequest } from "@vitrine/protocol";
import { TopicWriters, WRITERS_MAX } from "../../packages/broker/src/observability/topic-writers.ts";
import { WriterRows } from "../../packages/monitoring/src/live-state/producers/writer-rows.ts";
import { viewQuery } from "../../packages/monitoring/src/live-state/views/view-query.ts";
import { startCluster } from "../fixtures/cluster/cluster.ts";
import { createTopic } from "../fixtures/cluster/topics.ts";
import { CpuMeter } from "./cpu-seconds.ts";
import { median } from "./percentiles.ts";
import { type Bench, type BenchRow, rounded } from "./result.ts";

const LOAD_SECONDS = 8;
const CONNECTIONS = 32;
const PARTITIONS = 8;
const TOPICS = Array.from({ length: 1_000 }, (_, at) => `topic-${at}`);
/** Simulated. Under churn the table is replaced every ten. */
const TRACKED_SECONDS = 60;

export const producerTracking: Bench = {
  name: "producer-tracking",
  title: "Cost of producer tracking",
  isScalable: true,
  async run({ scale }) {
    const { batchesPerSecond, brokers } = await measureBroker(LOAD_SECONDS * scale);
    const seconds = Math.ceil(TRACKED_SECONDS * scale);
    const row = (shape: string, clients: number, factor = 1) =>
      track(shape, clients, batchesPerSecond, seconds * factor);
    return {
      method:
        `${CONNECTIONS} connections write batches of one record to one broker, the worst case for a cost per batch. ` +
        `The tracking code then runs alone at that batch rate for ${seconds} simulated seconds on up to ` +
        `${TOPICS.length} topics, including the report that it encodes each second. Share: its mean time as a part of ` +
        "the broker's event loop, an estimate of the throughput that it costs. Heap: retained after garbage collection.",
      cpuSeconds: { brokers, gateway: null, client: null },
      rows: [
        row("10 producers", 10),
        row(`${WRITERS_MAX} producers`, WRITERS_MAX),
        row("a new client id for each batch", Infinity),
        row("the same, three times as long", Infinity, 3),
      ],
    };
  },
};

async function measureBroker(seconds: number) {
  await using cluster = await startCluster({ args: ["--brokers", "1"] });
  await createTopic(cluster, "tracked", { partitions: PARTITIONS });
  const { hostname: host, port } = new URL(`kafka://${cluster.bootstrapServers}`);
  const records = buildBatch([{ key: null, value: Buffer.alloc(100), timestampMs: Date.now() }]);
  const partitionData = Array.from({ length: PARTITIONS }, (_, index) => ({ index, records }));
  const topicData = [{ name: "tracked", topicId: ZERO_UUID, partitionData }];
  const request = newProduceRequest({ acks: 1, timeoutMs: 30_000, topicData });
  const load = async () => {
    const startMs = performance.now();
    let batches = 0;
    const write = async (_: unknown, at: number) => {
      const connection = await ClientConnection.open({ host, port: Number(port), clientId: `bench-${at}` });
      while (performance.now() - startMs < seconds * 1_000) {
        const { responses } = await connection.request(ApiKey.Produce, 9, request);
        batches += responses[0]!.partitionResponses.filter(({ errorCode }) => errorCode === 0).length;
      }
      connection.close();
    };
    await Promise.all(Array.from({ length: CONNECTIONS }, write));
    if (batches === 0) throw new Error("the broker acknowledged no batch");
    return Math.round((batches * 1_000) / (performance.now() - startMs));
  };
  await load();
  const cpu = new CpuMeter();
  cpu.watch(cluster.ready.brokers[0]!.pid);
  return { batchesPerSecond: await load(), brokers: cpu.total() };
}

function track(shape: string, clients: number, batchesPerSecond: number, seconds: number): BenchRow {
  const beforeBytes = heapBytes();
  const writers = new TopicWriters();
  const tables = new LiveTables();
  const rows = new WriterRows(tables, 1);
  const view = viewQuery(tables, { kind: "node" }, 1);
  const times = Array.from({ length: seconds }, (_, second) => {
    const numbers = Array.from(
      { length: batchesPerSecond },
      (_unused, at) => (second * batchesPerSecond + at) % clients,
    );
    // As on the wire, each id is a new string that has not been hashed.
    const ids = JSON.parse(JSON.stringify(numbers.map((number) => `checkout-service-${number}`))) as string[];
    const { version } = tables;
    const nowMs = second * 1_000;
    const startMs = performance.now();
    for (let at = 0; at < ids.length; at++)
      writers.add(TOPICS[numbers[at]! % TOPICS.length]!, ids[at]!, "ann", 1, nowMs);
    const countedMs = performance.now();
    rows.second(nowMs, writers.report(nowMs));
    JSON.stringify(view.changesSince(version));
    return { countMs: countedMs - startMs, reportMs: performance.now() - countedMs };
  });
  const totalMs = times.reduce((sum, { countMs, reportMs }) => sum + countMs + reportMs, 0);
  const figures = {
    "batches/s": batchesPerSecond,
    "per batch ns": rounded((median(times.map(({ countMs }) => countMs)) * 1e6) / batchesPerSecond),
    "report ms": rounded(median(times.map(({ reportMs }) => reportMs))),
    "share %": rounded(totalMs / seconds / 10),
    "heap MB": rounded(Math.max(0, heapBytes() - beforeBytes) / 1e6),
    entries: tables.size("writers"),
  };
  return { shape, figures };
}

function heapBytes(): number {
  setFlagsFromString("--expose-gc");
  (runInNewContext("gc") as () => void)();
  return process.memoryUsage().heapUsed;
}
