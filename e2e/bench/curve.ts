/** Measures the cost of each additional client, and its effect on other writers, at several client counts. */
import type { RunningCluster } from "../fixtures/cluster/cluster.ts";
import { gatewayPid, anonymousMemoryBytes } from "../fixtures/system/process-memory.ts";
import { createTopic } from "../fixtures/cluster/topics.ts";
import { addCpu, type CpuSeconds, watchCpu } from "./cpu-seconds.ts";
import { OpenLoop } from "./open-loop.ts";
import { type BenchOptions, type BenchRow, type Measured, rounded } from "./result.ts";

const SECONDS = 10;
const REST_MS = 3_000;
const WRITES_PER_SECOND = 50;
const VALUE_BYTES = 100;
const OUTSTANDING_MAX = 200;
const WRITTEN_TOPIC = "written";
const KIB = 1024;

export const CURVE_METHOD =
  `Each step rests for ${REST_MS / 1000} s, then measures ${SECONDS} s of ${WRITES_PER_SECOND} HTTP writes/s of ${VALUE_BYTES} bytes to another ` +
  "topic. The cost of each is the increase over the first row, divided by the count, without file-backed memory.";

export interface Curve {
  /** Client counts in ascending order. The first is the baseline. */
  readonly points: readonly number[];
  readonly what: string;
  /** Adds clients until there are `count`. */
  growTo(count: number): Promise<void>;
}

interface Point {
  readonly count: number;
  readonly cpu: CpuSeconds;
  readonly brokerBytes: number;
  readonly gatewayBytes: number;
  readonly load: OpenLoop;
}

export async function measureCurve(cluster: RunningCluster, curve: Curve, options: BenchOptions): Promise<Measured> {
  await createTopic(cluster, WRITTEN_TOPIC, { partitions: 6, replication: 3 });
  await writeFor(cluster, REST_MS);
  const points: Point[] = [];
  for (const count of curve.points) {
    await curve.growTo(count);
    await new Promise((next) => setTimeout(next, REST_MS));
    const cpu = watchCpu(cluster);
    const load = await writeFor(cluster, SECONDS * 1000);
    const used = cpu.result();
    const brokerBytes = cluster.ready.brokers.reduce((sum, { pid }) => sum + anonymousMemoryBytes(pid), 0);
    points.push({ count, cpu: used, brokerBytes, gatewayBytes: anonymousMemoryBytes(gatewayPid(cluster)), load });
    const latency = `writes p50 ${load.latencyMs(50).toFixed(1)} ms, p99 ${load.latencyMs(99).toFixed(1)} ms`;
    options.log(`  ${count} ${curve.what}: ${latency}; CPU seconds: brokers ${used.brokers}, gateway ${used.gateway}`);
  }
  return {
    method: "",
    cpuSeconds: addCpu(points.map(({ cpu }) => cpu)),
    rows: points.map((point) => rowOf(point, points[0]!, curve.what)),
  };
}

async function writeFor(cluster: RunningCluster, ms: number): Promise<OpenLoop> {
  const load = new OpenLoop({
    url: cluster.url,
    path: `/topics/${WRITTEN_TOPIC}/values?acks=all&timeout=10s`,
    ratePerSecond: WRITES_PER_SECOND,
    valueBytes: VALUE_BYTES,
    outstandingMax: OUTSTANDING_MAX,
  });
  await new Promise((next) => setTimeout(next, ms));
  await load.stop();
  return load;
}

function rowOf(point: Point, first: Point, what: string): BenchRow {
  const { count, cpu, load } = point;
  const each = (value: number) => (count === first.count ? null : rounded(value / (count - first.count)));
  const usEach = (of: (cpu: CpuSeconds) => number | null) =>
    each((((of(cpu) ?? Number.NaN) - (of(first.cpu) ?? Number.NaN)) * 1e6) / SECONDS);
  return {
    shape: `${count.toLocaleString("en-US")} ${what}`,
    figures: {
      "write p50 ms": rounded(load.latencyMs(50)),
      "p99 ms": rounded(load.latencyMs(99)),
      "failed writes": load.failed.length + load.dropped,
      "broker CPU %": rounded(((cpu.brokers ?? Number.NaN) * 100) / SECONDS),
      "gateway CPU %": rounded(((cpu.gateway ?? Number.NaN) * 100) / SECONDS),
      "broker CPU µs/s each": usEach(({ brokers }) => brokers),
      "gateway CPU µs/s each": usEach(({ gateway }) => gateway),
      "broker KiB each": each((point.brokerBytes - first.brokerBytes) / KIB),
      "gateway KiB each": each((point.gatewayBytes - first.gatewayBytes) / KIB),
    },
  };
}
