/** Share groups on one broker: Java share consumers, HTTP workers, and memory against the size of the backlog. */
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { javaProgram } from "../../references/clients/available.ts";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { KAFKA_VERSION } from "../../fixtures/kafka/kafka-jars.ts";
import { proportionalMemoryBytes } from "../../fixtures/system/process-memory.ts";
import { cell } from "../comparison-tables.ts";
import { RECORD_BYTES } from "../kafka-shapes.ts";
import { createTopic, startTargets } from "../kafka-targets.ts";
import { median } from "../percentiles.ts";
import { type Bench, type BenchOptions, type BenchRow, type Measured, rounded, skipped } from "../result.ts";
import { settle } from "../settle.ts";
import { countWrites, describeJit, sumCounters, type WriteCounters } from "../write-counters.ts";
import { drainOverHttp, type HttpLoad } from "./http-workers.ts";
import { type Drained, JavaShareClient } from "./java-share-client.ts";

const TOPIC = "jobs";
const LAYOUT = { partitions: 4, replication: 1 };
const ROUNDS = 3;
const CONSUMER_COUNTS = [4, 1];
const ROUND_RECORDS = 500_000;
/** Before each workload. */
const WARM_UP_RECORDS = 2_000_000;
/** For the records that consumers receive while they join, and for partitions that are drained unevenly. */
const SPARE_RECORDS = 200_000;
const HTTP_LOADS: readonly HttpLoad[] = [
  { workers: 1, max: 1, jobs: 600 },
  { workers: 32, max: 1, jobs: 5_000 },
  { workers: 4, max: 100, jobs: 50_000 },
];
const SMALL_BACKLOG = 10_000;
const LARGE_BACKLOG = 10_000_000;
const MEMORY_LOAD: HttpLoad = { workers: 4, max: 100, jobs: 5_000 };

interface Round extends Drained {
  readonly counters: WriteCounters;
}

/** The measured rounds of one workload on one broker. */
interface Series {
  readonly title: string;
  readonly isPeer: boolean;
  readonly rounds: Round[];
}

export const share: Bench = {
  name: "share",
  title: "Share groups and queues",
  shapes: ["share-consumers", "queue-http"],
  isScalable: true,
  run,
};

async function run(options: BenchOptions): Promise<Measured> {
  const [hasConsumers, hasHttp] = share.shapes!.map((name) => options.only?.includes(name) ?? true);
  if (!hasConsumers && !hasHttp) return skipped("--only names none of its workloads", options);
  if (process.platform !== "linux") return skipped("CPU time and memory come from Linux's /proc", options);
  const program = javaProgram("../../bench/share/ShareBench.java");
  if (!program.ok) return skipped(program.reason, options);
  await using client = new JavaShareClient(program.classPath);
  const consumers = hasConsumers ? await measureConsumers(client, options) : [];
  const http = hasHttp ? await measureHttp(client, options) : { series: [], memory: [] };
  const series = [...consumers, ...http.series];
  const counters = (isPeer: boolean) =>
    series.filter((each) => each.isPeer === isPeer).flatMap(({ rounds }) => rounds.map((round) => round.counters));
  const kafka = counters(true).length > 0 ? sumCounters(counters(true)) : undefined;
  return {
    method:
      `One broker, ${LAYOUT.partitions} partitions, records of ${RECORD_BYTES} bytes in batches of 16 KB, medians of ` +
      `${options.repeat ?? ROUNDS} rounds. The Java share consumers (${KAFKA_VERSION}) have default settings, and warm ` +
      `up with ${cell(scaled(WARM_UP_RECORDS, options))} records. Memory is measured after a restart and ` +
      `${cell(MEMORY_LOAD.jobs)} jobs.${describeJit(kafka)}`,
    cpuSeconds: { brokers: rounded(sumCounters(counters(false)).cpuSeconds), gateway: null, client: null },
    rows: [...series.map(rowOf), ...http.memory],
  };
}

async function measureConsumers(client: JavaShareClient, options: BenchOptions): Promise<Series[]> {
  await using targets = await startTargets(1, options);
  const roundCount = options.repeat ?? ROUNDS;
  const backlog = scaled(WARM_UP_RECORDS + roundCount * ROUND_RECORDS, options) + SPARE_RECORDS;
  for (const target of targets.all) {
    options.log(`  writing ${cell(backlog)} records to ${target.name}`);
    await createTopic(target, TOPIC, LAYOUT);
    await client.fill(target.bootstrapServers, TOPIC, backlog);
  }
  const all: Series[] = [];
  for (const count of CONSUMER_COUNTS) {
    const group = `consumers-${count}`;
    const series = targets.all.map(({ name }, at): Series => {
      return {
        title: `${count} Java share ${count === 1 ? "consumer" : "consumers"}: ${name}`,
        isPeer: at > 0,
        rounds: [],
      };
    });
    // Vitrine last, so that the JVM can finish compiling before the first round.
    for (const { bootstrapServers } of targets.all.toReversed()) {
      await client.join(bootstrapServers, group, TOPIC, count);
      await client.drain(bootstrapServers, group, scaled(WARM_UP_RECORDS, options));
    }
    for (let round = 0; round < roundCount; round++)
      for (const [at, { bootstrapServers, pids }] of targets.all.entries())
        await addRound(series[at]!, pids, options, () =>
          client.drain(bootstrapServers, group, scaled(ROUND_RECORDS, options)),
        );
    for (const { bootstrapServers } of targets.all) await client.leave(bootstrapServers, group);
    all.unshift(...series);
  }
  return all;
}

async function measureHttp(client: JavaShareClient, options: BenchOptions) {
  using dir = mkdtempDisposableSync(join(tmpdir(), "vitrine-bench-"));
  const start = () => startCluster({ args: ["--brokers", "1"], dataDir: dir.path });
  const roundCount = options.repeat ?? ROUNDS;
  const memory: BenchRow[] = [];
  let waiting = 0;
  let cluster = await start();
  try {
    await createTopic({ bootstrapServers: cluster.bootstrapServers, topicConfig: {} }, TOPIC, LAYOUT);
    for (const backlog of [SMALL_BACKLOG, Math.max(2 * SMALL_BACKLOG, scaled(LARGE_BACKLOG, options))]) {
      await client.fill(cluster.bootstrapServers, TOPIC, backlog - waiting);
      // The restart empties the cache of recent records, which the writes have filled.
      await cluster.stop();
      cluster = await start();
      waiting = backlog - (await drainOverHttp(cluster.ready.brokers[0]!.http, TOPIC, MEMORY_LOAD)).records;
      const figures = { "broker MiB": Math.round(proportionalMemoryBytes(cluster.ready.brokers[0]!.pid) / 2 ** 20) };
      memory.push({ shape: `Backlog of ${cell(backlog)} jobs: Vitrine`, figures });
      options.log(`  backlog of ${cell(backlog)} jobs: ${figures["broker MiB"]} MiB`);
    }
    const series: Series[] = [];
    for (const load of HTTP_LOADS) series.push(await measureWorkers(cluster, load, roundCount, options));
    return { series, memory };
  } finally {
    await cluster.stop();
  }
}

async function measureWorkers(cluster: RunningCluster, load: HttpLoad, roundCount: number, options: BenchOptions) {
  const { workers, max, jobs } = load;
  const title = `${workers} HTTP ${workers === 1 ? "worker" : "workers"}, ${max === 1 ? "one job" : `${max} jobs`} at a time`;
  const series: Series = { title: `${title}: Vitrine`, isPeer: false, rounds: [] };
  const drain = () => drainOverHttp(cluster.ready.brokers[0]!.http, TOPIC, { ...load, jobs: scaled(jobs, options) });
  const pids = cluster.ready.brokers.map(({ pid }) => pid);
  await drain();
  for (let round = 0; round < roundCount; round++) await addRound(series, pids, options, drain);
  return series;
}

async function addRound(series: Series, pids: readonly number[], options: BenchOptions, drain: () => Promise<Drained>) {
  await settle([{ pids }]);
  const readCounters = countWrites(pids);
  const round = { ...(await drain()), counters: readCounters() };
  series.rounds.push(round);
  options.log(`  ${series.title}: ${cell(perSecond(round))} records/s, ${cell(perCpuSecond(round))} per CPU-s`);
}

function rowOf({ title, rounds }: Series): BenchRow {
  const redelivered = rounds.reduce((sum, round) => sum + round.redelivered, 0);
  const figures = {
    "records/s": Math.round(median(rounds.map(perSecond))),
    "records per broker CPU-s": Math.round(median(rounds.map(perCpuSecond))),
    ...(redelivered > 0 && { redelivered }),
  };
  return { shape: title, figures };
}

function perSecond({ records, seconds }: Round): number {
  return Math.round(records / seconds);
}

function perCpuSecond({ records, counters }: Round): number {
  return Math.round(records / Math.max(0.01, counters.cpuSeconds));
}

function scaled(count: number, { scale }: BenchOptions): number {
  return Math.ceil(count * scale);
}
