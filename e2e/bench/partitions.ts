/** The cost of idle partitions: CPU, memory, write latency on another topic, a restart and a broker kill. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type RunningCluster, startCluster, waitFor } from "../fixtures/cluster/cluster.ts";
import { clusterMemoryMib } from "../fixtures/system/process-memory.ts";
import { createTopic, describeTopic, produce } from "../fixtures/cluster/topics.ts";
import { addCpu, cpuSecondsOf, type CpuSeconds, watchCpu } from "./cpu-seconds.ts";
import { quantile } from "./percentiles.ts";
import { type Bench, type BenchOptions, type BenchRow, rounded } from "./result.ts";

const COUNTS = [10, 1_000, 10_000, 50_000];
/** The partition limit of a single request. */
const PER_TOPIC_MAX = 10_000;
const IDLE_MS = 20_000;
const WRITES = 300;
/** The brokers count as settled below this CPU usage. */
const SETTLED_CORES = 0.3;
const SETTLED_WITHIN_MS = 180_000;
const START_TIMEOUT_MS = 180_000;
const WRITTEN_AGAIN_WITHIN_MS = 60_000;
const PROBE = "probe";

export const partitions: Bench = {
  name: "partitions",
  title: "Many partitions",
  shapes: COUNTS.map(String),
  async run(options) {
    const rows: BenchRow[] = [];
    const cpu: CpuSeconds[] = [];
    for (const count of COUNTS.filter((each) => options.only?.includes(String(each)) ?? true)) {
      const measured = await measure(count, options);
      rows.push(measured.row);
      cpu.push(measured.cpu);
    }
    return {
      method:
        `Idle topics of up to ${PER_TOPIC_MAX.toLocaleString("en-US")} partitions each. One client writes to another topic over HTTP, during ` +
        `their creation and ${WRITES} times afterwards. Idle CPU is that of the brokers over ${IDLE_MS / 1_000} s. Failover runs from ` +
        "SIGKILL of a broker, and restart from the start command, until the next acknowledged write.",
      cpuSeconds: addCpu(cpu),
      rows,
    };
  },
};

async function measure(count: number, options: BenchOptions): Promise<{ row: BenchRow; cpu: CpuSeconds }> {
  const dataDir = mkdtempSync(join(tmpdir(), "vitrine-partitions-"));
  const report = (what: string, value: number) => options.log(`  ${count} partitions: ${what} ${rounded(value)}`);
  try {
    let cluster = await startCluster({ dataDir, readyTimeoutMs: START_TIMEOUT_MS });
    try {
      const meter = watchCpu(cluster);
      await createTopic(cluster, PROBE);
      await write(cluster, WRITES);
      const { madeMs, longestWriteMs } = await make(cluster, count);
      report("ms until they were created and the brokers were idle", madeMs);
      const idleCores = await coresOver(cluster, IDLE_MS);
      report("cores when idle", idleCores);
      const writesMs = await write(cluster, WRITES);
      report("ms median write latency", quantile(writesMs, 0.5));
      const memoryMib = clusterMemoryMib(cluster.ready.pid);
      const cpu = meter.result();
      await cluster.stop();
      const startedAtMs = performance.now();
      cluster = await startCluster({ dataDir, readyTimeoutMs: START_TIMEOUT_MS });
      // Writes are rejected immediately until the followers rejoin the ISR.
      await waitFor(() => produce(cluster, PROBE, "after the restart", "acks=all&timeout=60s").then(() => true), {
        what: "a write to be acknowledged after the restart",
        timeoutMs: START_TIMEOUT_MS,
        everyMs: 25,
      });
      const restartMs = performance.now() - startedAtMs;
      report("ms to restart", restartMs);
      await untilQuiet(cluster, count);
      const againMs = await kill(cluster);
      report("ms until written again after a kill", againMs);
      const figures = {
        "idle cores": rounded(idleCores),
        "write p50 ms": rounded(quantile(writesMs, 0.5)),
        "write p99 ms": rounded(quantile(writesMs, 0.99)),
        "memory MiB": Math.round(memoryMib),
        "creation ms": rounded(madeMs),
        "longest write during creation ms": rounded(longestWriteMs),
        "failover ms": rounded(againMs),
        "restart ms": rounded(restartMs),
      };
      return { row: { shape: `${count.toLocaleString("en-US")} partitions`, figures }, cpu };
    } finally {
      await cluster.stop();
    }
  } finally {
    rmSync(dataDir, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
  }
}

/** Writes sequentially, and returns each write's latency. */
async function write(cluster: RunningCluster, count: number): Promise<number[]> {
  const tookMs: number[] = [];
  for (let i = 0; i < count; i++) {
    const sentAtMs = performance.now();
    await produce(cluster, PROBE, "a small record", "acks=all&timeout=60s");
    tookMs.push(performance.now() - sentAtMs);
  }
  return tookMs;
}

const topicName = (number: number) => `many-${number}`;

async function make(cluster: RunningCluster, count: number): Promise<{ madeMs: number; longestWriteMs: number }> {
  const startedAtMs = performance.now();
  let longestWriteMs = 0;
  let isDone = false;
  const writer = (async () => {
    while (!isDone) longestWriteMs = Math.max(longestWriteMs, ...(await write(cluster, 1)));
  })();
  try {
    for (let created = 0; created < count; created += PER_TOPIC_MAX)
      await createTopic(cluster, topicName(created / PER_TOPIC_MAX), {
        partitions: Math.min(PER_TOPIC_MAX, count - created),
        replication: 3,
      });
  } finally {
    isDone = true;
    await writer;
  }
  await untilQuiet(cluster, count);
  return { madeMs: performance.now() - startedAtMs, longestWriteMs };
}

async function untilQuiet(cluster: RunningCluster, count: number): Promise<void> {
  const startedAtMs = performance.now();
  while ((await coresOver(cluster, 1_000)) > SETTLED_CORES)
    if (performance.now() - startedAtMs > SETTLED_WITHIN_MS)
      throw new Error(`brokers with ${count} partitions are not quiet after ${SETTLED_WITHIN_MS / 1_000} s`);
}

/** CPU of the brokers, in cores. */
async function coresOver(cluster: RunningCluster, ms: number): Promise<number> {
  const used = () => cluster.ready.brokers.reduce((sum, { pid }) => sum + (cpuSecondsOf(pid) ?? Number.NaN), 0);
  const [before, startedAtMs] = [used(), performance.now()];
  await new Promise((resolve) => setTimeout(resolve, ms));
  return ((used() - before) * 1_000) / (performance.now() - startedAtMs);
}

/** Kills the leader of the last partition, and writes there. */
async function kill(cluster: RunningCluster): Promise<number> {
  const last = (await describeTopic(cluster, topicName(0))).partitions.at(-1)!;
  const startedAtMs = performance.now();
  const reply = await cluster.control(`/brokers/${last.leader}/kill`);
  if (reply.status !== 200) throw new Error(`kill returned ${reply.status}: ${await reply.text()}`);
  // A request in flight during the kill gets no response, so it is retried.
  const write = () =>
    produce(cluster, topicName(0), "after the kill", `partition=${last.partition}&acks=all&timeout=60s`);
  await waitFor(() => write().then(() => true), {
    what: "a write to a partition of the killed leader",
    timeoutMs: WRITTEN_AGAIN_WITHIN_MS,
    everyMs: 25,
  });
  return performance.now() - startedAtMs;
}
