/** Restart time with much stored data, after a clean shutdown and after SIGKILL during writes. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { Pool } from "undici";
import { type RunningCluster, startCluster } from "../fixtures/cluster/cluster.ts";
import { clusterMemoryMib } from "../fixtures/system/process-memory.ts";
import { createTopic, produce, topicNames } from "../fixtures/cluster/topics.ts";
import { addCpu, type CpuSeconds, watchCpu } from "./cpu-seconds.ts";
import { median } from "./percentiles.ts";
import { type Bench, type BenchOptions, type BenchRow, rounded } from "./result.ts";

const GIGABYTES = [0, 1, 10];
const STARTS = 3;
const PARTITIONS = 6;
const VALUE_BYTES = 1_000;
const LINES = Buffer.from(`"${"v".repeat(VALUE_BYTES - 2)}"\n`.repeat(100));
const WRITERS = 8;
const TOPIC = "stored";

export const storedData: Bench = {
  name: "stored-data",
  title: "Restart with stored data",
  shapes: GIGABYTES.map((gigabytes) => `${gigabytes}gb`),
  async run(options) {
    const rows: BenchRow[] = [];
    const cpu: CpuSeconds[] = [];
    const dataDir = mkdtempSync(join(tmpdir(), "vitrine-stored-"));
    try {
      let stored = 0;
      for (const gigabytes of GIGABYTES) {
        if (options.only !== null && !options.only.includes(`${gigabytes}gb`)) continue;
        const beganAtMs = performance.now();
        await fill(dataDir, gigabytes - stored);
        options.log(`  ${gigabytes} GB are there after ${Math.round((performance.now() - beganAtMs) / 1_000)} s`);
        stored = gigabytes;
        const { row, cpuSeconds } = await measure(dataDir, gigabytes, options);
        rows.push(row);
        cpu.push(cpuSeconds);
      }
    } finally {
      rmSync(dataDir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
    }
    return {
      method:
        `One broker with ${PARTITIONS} partitions of ${VALUE_BYTES}-byte values, after a clean shutdown and after SIGKILL during writes. ` +
        `Time runs from the start command until it is ready, and until a write is acknowledged. Medians of ${options.repeat ?? STARTS} starts.`,
      cpuSeconds: addCpu(cpu),
      rows,
    };
  },
};

interface Start {
  readonly readyMs: number;
  readonly writtenMs: number;
  readonly memoryMib: number;
}

async function measure(
  dataDir: string,
  gigabytes: number,
  options: BenchOptions,
): Promise<{ row: BenchRow; cpuSeconds: CpuSeconds }> {
  const cpu: CpuSeconds[] = [];
  const starts = async (endsBy: "stop" | "kill"): Promise<Start[]> => {
    const all: Start[] = [];
    for (let i = 0; i < (options.repeat ?? STARTS); i++) {
      if (endsBy === "kill") await killWhileWriting(dataDir);
      all.push(await start(dataDir, cpu));
    }
    const written = median(all.map(({ writtenMs }) => writtenMs));
    options.log(`  ${gigabytes} GB, after a ${endsBy}: a record is written after ${Math.round(written)} ms`);
    return all;
  };
  const stopped = await starts("stop");
  const killed = await starts("kill");
  const of = (all: readonly Start[], value: (one: Start) => number) => rounded(median(all.map(value)));
  const figures = {
    "ready ms": of(stopped, ({ readyMs }) => readyMs),
    "written ms": of(stopped, ({ writtenMs }) => writtenMs),
    "killed: ready ms": of(killed, ({ readyMs }) => readyMs),
    "killed: written ms": of(killed, ({ writtenMs }) => writtenMs),
    "memory MiB": of(stopped, ({ memoryMib }) => memoryMib),
  };
  return { row: { shape: `${gigabytes} GB`, figures }, cpuSeconds: addCpu(cpu) };
}

const open = (dataDir: string) => startCluster({ dataDir, args: ["--brokers", "1"] });

async function start(dataDir: string, cpu: CpuSeconds[]): Promise<Start> {
  const startedAtMs = performance.now();
  await using cluster = await open(dataDir);
  const readyMs = performance.now() - startedAtMs;
  const meter = watchCpu(cluster);
  await produce(cluster, TOPIC, "after the start", "acks=all&timeout=60s");
  const writtenMs = performance.now() - startedAtMs;
  cpu.push(meter.result());
  return { readyMs, writtenMs, memoryMib: clusterMemoryMib(cluster.ready.pid) };
}

async function fill(dataDir: string, gigabytes: number): Promise<void> {
  await using cluster = await open(dataDir);
  if (!(await topicNames(cluster)).includes(TOPIC))
    await createTopic(cluster, TOPIC, { partitions: PARTITIONS, replication: 1 });
  await write(cluster, gigabytes * 1e9);
}

async function killWhileWriting(dataDir: string): Promise<void> {
  const cluster = await open(dataDir);
  // Fails when the cluster is killed.
  const writing = write(cluster, 100e6).catch(() => {});
  try {
    await produce(cluster, TOPIC, "while others write", "acks=all&timeout=60s");
    const reply = await cluster.control("/brokers/1/kill");
    if (reply.status !== 200) throw new Error(`kill returned ${reply.status}: ${await reply.text()}`);
  } finally {
    await cluster.stop();
  }
  await writing;
}

/** Rejects unless every stream gets status 200. */
async function write(cluster: RunningCluster, bytes: number): Promise<void> {
  const pool = new Pool(cluster.url, { connections: WRITERS, bodyTimeout: 0, headersTimeout: 0 });
  const chunks = Math.ceil(bytes / WRITERS / LINES.byteLength);
  function* body() {
    for (let i = 0; i < chunks; i++) yield LINES;
  }
  try {
    await Promise.all(
      Array.from({ length: bytes > 0 ? WRITERS : 0 }, async () => {
        const { statusCode, body: response } = await pool.request({
          method: "POST",
          path: `/topics/${TOPIC}/values?acks=all&timeout=10s`,
          headers: { "content-type": "application/x-ndjson", prefer: "return=minimal" },
          body: Readable.from(body()),
        });
        const text = await response.text();
        if (statusCode !== 200) throw new Error(`a write returned ${statusCode}: ${text.slice(0, 300)}`);
      }),
    );
  } finally {
    await pool.close();
  }
}
