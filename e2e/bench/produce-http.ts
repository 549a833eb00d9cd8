/**
 * HTTP produce throughput and latency through the gateway into three brokers, with acks=all and fsync: single records,
 * NDJSON batches and NDJSON streams.
 */
import { Readable } from "node:stream";
import { Pool } from "undici";
import { build } from "hdr-histogram-js";
import { startCluster, type RunningCluster } from "../fixtures/cluster/cluster.ts";
import { createTopic } from "../fixtures/cluster/topics.ts";
import { addCpu, type CpuSeconds, watchCpu } from "./cpu-seconds.ts";
import { HttpWriter } from "./http-writer.ts";
import { OpenLoop } from "./open-loop.ts";
import { median } from "./percentiles.ts";
import { startPlainServer } from "./plain-server.ts";
import { type Bench, type BenchOptions, type BenchRow, type Measured, rounded } from "./result.ts";
import { addStages, readStages, STAGES_TITLE, type StageCounts, stageRows } from "./write-stages.ts";

const VALUE_BYTES = 100;
const PARTITIONS = 6;
const SECONDS = 4;
const WARM_UP_SECONDS = 3;
const REPEATS = 3;
/**
 * Share of the measured closed-loop rate at which latency is measured. The open loop's client needs more CPU time per
 * request than the closed loop's, so a share above a half can saturate two cores.
 */
const OPEN_LOOP_SHARE = 0.3;
const OUTSTANDING_MAX = 1_000;

interface Shape {
  readonly name: string;
  readonly connections: number;
  readonly recordsPerRequest: number;
  readonly path: string;
}

const SHAPES: readonly Shape[] = [
  {
    name: "1 record per request, sequential",
    connections: 1,
    recordsPerRequest: 1,
    path: "/topics/bench/values?acks=all&timeout=10s",
  },
  {
    name: "1 record per request",
    connections: 64,
    recordsPerRequest: 1,
    path: "/topics/bench/values?acks=all&timeout=10s",
  },
  {
    name: "NDJSON, 100 records per request",
    connections: 64,
    recordsPerRequest: 100,
    path: "/topics/bench/values?acks=all&timeout=10s",
  },
  {
    name: "NDJSON, streamed",
    connections: 8,
    recordsPerRequest: 20_000,
    path: "/topics/bench/values?acks=all&timeout=10s",
  },
];

export const produceHttp: Bench = {
  name: "produce-http",
  title: "Producing over HTTP",
  async run(options) {
    await using cluster = await startCluster();
    await createTopic(cluster, "bench", { partitions: PARTITIONS, replication: 3 });
    const rows: BenchRow[] = [];
    const cpu: CpuSeconds[] = [];
    const brokers = cluster.ready.brokers.map(({ http }) => http);
    const stages = new Map<string, StageCounts>();
    for (const shape of SHAPES) {
      const before = await readStages(brokers);
      const rounds = await measure(cluster, shape, options);
      stages.set(shape.name, addStages(null, before, await readStages(brokers)));
      cpu.push(...rounds.map((round) => round.cpu));
      rows.push(closedRow(shape, rounds));
      if (shape.recordsPerRequest === 1 && shape.connections > 1) {
        const open = await openLoop(
          cluster,
          median(rounds.map((round) => round.recordsPerSecond)) * OPEN_LOOP_SHARE,
          options,
        );
        cpu.push(open.cpu);
        rows.push(open.row, await plainRow(shape));
      }
    }
    const details = [{ title: STAGES_TITLE, rows: stageRows(stages) }];
    return { method: METHOD, cpuSeconds: addCpu(cpu), rows, details } satisfies Measured;
  },
};

const METHOD =
  `Keep-alive connections to the gateway write values of ${VALUE_BYTES} bytes to ${PARTITIONS} partitions. Medians of ${REPEATS} ` +
  `rounds of ${SECONDS} s. The open loop runs at ${OPEN_LOOP_SHARE * 100} % of the closed-loop rate. The no-op server is ` +
  "Node's own HTTP server, and shows the cost of HTTP and the client.";

interface Round {
  readonly recordsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly failed: number;
  readonly cpu: CpuSeconds;
  readonly records: number;
}

async function measure(cluster: RunningCluster, shape: Shape, options: BenchOptions): Promise<Round[]> {
  await round(cluster, shape, WARM_UP_SECONDS);
  const rounds: Round[] = [];
  for (let i = 0; i < (options.repeat ?? REPEATS); i++) {
    const one = await round(cluster, shape, SECONDS);
    options.log(`  ${shape.name}: ${Math.round(one.recordsPerSecond)} records/s, p99 ${one.p99Ms.toFixed(1)} ms`);
    rounds.push(one);
  }
  return rounds;
}

function closedRow(shape: Shape, rounds: readonly Round[]): BenchRow {
  const of = (value: (one: Round) => number) => rounded(median(rounds.map(value)));
  const perCpu = (seconds: (cpu: CpuSeconds) => number | null) => {
    const each = rounds.map((one) => one.records / (seconds(one.cpu) ?? Number.NaN));
    return each.some((value) => !Number.isFinite(value)) ? null : rounded(median(each));
  };
  return {
    shape: shape.name,
    figures: {
      connections: shape.connections,
      "records/s": of((one) => one.recordsPerSecond),
      "p50 ms": of((one) => one.p50Ms),
      "p99 ms": of((one) => one.p99Ms),
      "records per broker CPU-s": perCpu((cpu) => cpu.brokers),
      "records per gateway CPU-s": perCpu((cpu) => cpu.gateway),
      failed: rounds.reduce((sum, one) => sum + one.failed, 0),
    },
  };
}

async function round(cluster: RunningCluster, shape: Shape, seconds: number): Promise<Round> {
  const cpu = watchCpu(cluster);
  const load = await closedLoop(cluster.url, shape, seconds);
  return { ...load, cpu: cpu.result() };
}

/** The baseline: the same requests against a server that stores nothing. */
async function plainRow(shape: Shape): Promise<BenchRow> {
  await using server = await startPlainServer();
  await closedLoop(server.url, shape, WARM_UP_SECONDS);
  const { recordsPerSecond, p50Ms, p99Ms, failed } = await closedLoop(server.url, shape, SECONDS);
  return {
    shape: `${shape.name}, no-op server`,
    figures: {
      connections: shape.connections,
      "records/s": rounded(recordsPerSecond),
      "p50 ms": rounded(p50Ms),
      "p99 ms": rounded(p99Ms),
      failed,
    },
  };
}

async function closedLoop(url: string, shape: Shape, seconds: number): Promise<Omit<Round, "cpu">> {
  const writers = await Promise.all(Array.from({ length: shape.connections }, () => openWriter(url, shape)));
  const latencyUs = build({
    lowestDiscernibleValue: 1,
    highestTrackableValue: 60_000_000,
    numberOfSignificantValueDigits: 3,
  });
  const startedAtMs = performance.now();
  const until = startedAtMs + seconds * 1000;
  let records = 0;
  let failed = 0;
  const work = async (writer: Writer) => {
    while (performance.now() < until) {
      const sentAtMs = performance.now();
      const taken = await writer.send(until).catch(() => null);
      if (taken === null) failed++;
      else {
        records += taken;
        latencyUs.recordValue(Math.max(1, Math.round((performance.now() - sentAtMs) * 1000)));
      }
    }
  };
  await Promise.all(writers.map(work));
  const elapsedSeconds = (performance.now() - startedAtMs) / 1000;
  for (const writer of writers) await writer.close();
  const ms = (percentile: number) => latencyUs.getValueAtPercentile(percentile) / 1000;
  return { recordsPerSecond: records / elapsedSeconds, p50Ms: ms(50), p99Ms: ms(99), failed, records };
}

const VALUE = "v".repeat(VALUE_BYTES);
const LINE = `"${"v".repeat(VALUE_BYTES - 2)}"\n`;
const LINES_100 = Buffer.from(LINE.repeat(100));

const NDJSON = { "content-type": "application/x-ndjson", prefer: "return=minimal" };

/** One connection that sends writes repeatedly. */
interface Writer {
  /** Returns the number of acknowledged records, or null. A stream ends when performance.now() reaches `until`. */
  send(until: number): Promise<number | null>;
  close(): Promise<void> | void;
}

async function openWriter(url: string, { path, recordsPerRequest }: Shape): Promise<Writer> {
  if (recordsPerRequest > 100) return streamWriter(url, path, recordsPerRequest);
  const isOne = recordsPerRequest === 1;
  const writer = await HttpWriter.open(url, path, isOne ? Buffer.from(VALUE) : LINES_100, isOne ? {} : NDJSON);
  return {
    async send() {
      const { status, body } = await writer.send();
      if (isOne) return status === 201 ? 1 : null;
      return status === 200 ? recordsIn(body) : null;
    },
    close: () => writer.close(),
  };
}

function streamWriter(url: string, path: string, recordsPerRequest: number): Writer {
  const pool = new Pool(url, { connections: 1, bodyTimeout: 0, headersTimeout: 0 });
  return {
    async send(until) {
      const body = Readable.from(chunks(recordsPerRequest / 100, until));
      const reply = await pool.request({ method: "POST", path, headers: NDJSON, body });
      const text = await reply.body.text();
      return reply.statusCode === 200 ? recordsIn(text) : null;
    },
    close: () => pool.close(),
  };
}

function* chunks(count: number, until: number): Generator<Buffer> {
  for (let i = 0; i < count && performance.now() < until; i++) yield LINES_100;
}

/** With `Prefer: return=minimal`, the response is one summary of the accepted records. */
export function recordsIn(text: string): number {
  const { taken } = JSON.parse(text) as { taken?: number };
  if (typeof taken !== "number") throw new Error(`no sum in ${text.slice(0, 200)}`);
  return taken;
}

async function openLoop(
  cluster: RunningCluster,
  ratePerSecond: number,
  options: BenchOptions,
): Promise<{ row: BenchRow; cpu: CpuSeconds }> {
  const cpu = watchCpu(cluster);
  const load = new OpenLoop({
    url: cluster.url,
    path: SHAPES[0]!.path,
    ratePerSecond,
    valueBytes: VALUE_BYTES,
    outstandingMax: OUTSTANDING_MAX,
  });
  await new Promise((next) => setTimeout(next, SECONDS * 2 * 1000));
  const achieved = load.achievedPerSecond;
  await load.stop();
  const used = cpu.result();
  const isVoid = load.dropped > 0 || achieved < ratePerSecond * 0.95;
  const reason = `void: reached ${Math.round(achieved)}/s, ${load.dropped} requests found all ${OUTSTANDING_MAX} connections taken`;
  options.log(
    `  open loop at ${Math.round(ratePerSecond)}/s: achieved ${Math.round(achieved)}/s, p99 ${load.latencyMs(99).toFixed(1)} ms${isVoid ? " (void)" : ""}`,
  );
  const row: BenchRow = {
    shape: `1 record per request, open loop at ${Math.round(ratePerSecond)}/s${isVoid ? ` (${reason})` : ""}`,
    figures: {
      connections: OUTSTANDING_MAX,
      "records/s": rounded(achieved),
      "p50 ms": rounded(load.latencyMs(50)),
      "p99 ms": rounded(load.latencyMs(99)),
      "p99.9 ms": rounded(load.latencyMs(99.9)),
      "max ms": rounded(load.histogramUs.maxValue / 1000),
      failed: load.failed.length,
    },
  };
  return { row, cpu: used };
}
