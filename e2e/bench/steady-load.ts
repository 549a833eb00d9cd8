/** Produce latency and broker CPU at everyday rates: in a new cluster, after a warm-up, and without load. */
import { setTimeout as delay } from "node:timers/promises";
import { pacedProducerTool } from "../references/native/performance-tool.ts";
import { cell } from "./comparison-tables.ts";
import { CpuMeter } from "./cpu-seconds.ts";
import { BROKERS, LOW_LATENCY, RECORD_BYTES, STEADY_LOAD_BENCH } from "./kafka-shapes.ts";
import { createTopic, startKafkaPeer, startVitrine, type Target } from "./kafka-targets.ts";
import { PacedProducer, RATE_SHARE_MIN } from "./paced-producer.ts";
import { median } from "./percentiles.ts";
import { type Bench, type BenchOptions, type BenchRow, rounded, skipped } from "./result.ts";
import { settle } from "./settle.ts";
import { WarmUps } from "./warm-up.ts";

const TOPIC = { topic: "steady", partitions: 6 };
/**
 * With idempotence, librdkafka busy-waits while a partition has five unacknowledged records. It would take a core from
 * whichever system falls behind. The limit on requests is the one that idempotence implies.
 */
const PRODUCER = { ...LOW_LATENCY, acks: "all", "enable.idempotence": "false", "max.in.flight": "5" };
const HIGH_RATE = 1_000;
const LOW_RATE = 200;
const ROUNDS = 3;
const ROUND_SECONDS = 5;
/** For the cold, warm-up and idle rounds. A JVM's gain in a shorter round would be too small to detect. */
const LONG_ROUND_SECONDS = 10;

interface Round {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly cores: number;
  readonly failed: number;
  readonly hasMissedRate: boolean;
}

export const steadyLoad: Bench = {
  name: STEADY_LOAD_BENCH,
  title: "Everyday loads",
  isScalable: true,
  async run(options) {
    if (process.platform !== "linux") return skipped("the brokers' CPU time is read from Linux's /proc", options);
    const tool = await pacedProducerTool((line) => options.log(line));
    if (!tool.ok) return skipped(tool.reason, options);
    const warmUps = new WarmUps(options.warmUpSeconds, 1);
    const targets: Target[] = [];
    try {
      await using producer = new PacedProducer(tool.path, PRODUCER);
      const coldRows: BenchRow[] = [];
      for await (const target of startInTurn(options)) {
        targets.push(target);
        coldRows.push(...(await measureCold(producer, target, options)));
      }
      const warmRows = await measureWarm(producer, targets, warmUps, options);
      return {
        method:
          `librdkafka ${tool.version} sleeps between records of ${RECORD_BYTES} bytes, and writes them to ` +
          `${TOPIC.partitions} partitions in turn, with \`linger.ms=1\`. A new cluster is measured ` +
          `once. The other loads are medians of ${options.repeat ?? ROUNDS} rounds of ` +
          `${ROUND_SECONDS * options.scale} s, after a warm-up that lasts until latency times CPU use levels off.`,
        cpuSeconds: { brokers: null, gateway: null, client: null, reason: "each row has its own" },
        rows: [...warmRows, ...coldRows, ...(await measureIdle(targets, options))],
        warmUps: warmUps.results,
      };
    } finally {
      for (const target of targets) await target.stop();
    }
  },
};

/** Starts each system on demand, so that its first load follows its start at once. */
async function* startInTurn(options: BenchOptions): AsyncGenerator<Target> {
  yield await startVitrine(BROKERS);
  if (options.peer === null) return;
  const peer = await startKafkaPeer(options.peer, BROKERS);
  if (peer.ok) yield peer.target;
  else options.log(`  without a peer: ${peer.reason}`);
}

async function measureCold(producer: PacedProducer, target: Target, options: BenchOptions): Promise<BenchRow[]> {
  await createTopic(target, TOPIC.topic, { ...TOPIC, replication: BROKERS });
  await producer.connect({ ...target, ...TOPIC });
  const rows: BenchRow[] = [];
  for (const ordinal of ["first", "second"]) {
    const title = `${rateTitle(HIGH_RATE)}, a new cluster's ${ordinal} ${LONG_ROUND_SECONDS * options.scale} s`;
    rows.push(rowOf(title, target, [await runRound(producer, target, HIGH_RATE, LONG_ROUND_SECONDS, options)]));
  }
  return rows;
}

async function measureWarm(
  producer: PacedProducer,
  targets: readonly Target[],
  warmUps: WarmUps,
  options: BenchOptions,
): Promise<BenchRow[]> {
  await warmUps.run(rateTitle(HIGH_RATE), targets, async (target) => {
    await settle(targets);
    const round = await runRound(producer, target, HIGH_RATE, LONG_ROUND_SECONDS, options);
    // On a full machine only the latency improves, and later mostly the CPU use, so the score has both.
    return round.hasMissedRate ? 0 : rounded(1_000 / round.p50Ms / round.cores);
  });
  const rows: BenchRow[] = [];
  for (const rate of [HIGH_RATE, LOW_RATE]) {
    const rounds = new Map<Target, Round[]>(targets.map((target) => [target, []]));
    for (let i = 0; i < (options.repeat ?? ROUNDS); i++) {
      for (const [target, counted] of rounds) {
        await settle(targets);
        counted.push(await runRound(producer, target, rate, ROUND_SECONDS, options));
      }
    }
    for (const [target, counted] of rounds) rows.push(rowOf(rateTitle(rate), target, counted));
  }
  return rows;
}

async function measureIdle(targets: readonly Target[], { scale }: BenchOptions): Promise<BenchRow[]> {
  await delay(ROUND_SECONDS * scale * 1_000);
  const meters = targets.map((target) => ({ name: target.name, coresSoFar: measureCores(target) }));
  await delay(LONG_ROUND_SECONDS * scale * 1_000);
  return meters.map(({ name, coresSoFar }) => ({ shape: `idle: ${name}`, figures: { "broker cores": coresSoFar() } }));
}

async function runRound(
  producer: PacedProducer,
  target: Target,
  rate: number,
  seconds: number,
  options: BenchOptions,
): Promise<Round> {
  const coresSoFar = measureCores(target);
  const run = await producer.run({ ...target, ...TOPIC }, { rate, seconds: seconds * options.scale, isSpread: true });
  const cores = coresSoFar();
  const ms = (percentile: number) => run.latencyUs!.getValueAtPercentile(percentile) / 1_000;
  options.log(`  ${rateTitle(rate)}, ${target.name}: p50 ${ms(50)} ms, p99 ${ms(99)} ms, ${cores} cores`);
  const hasMissedRate = run.recordsPerSecond < rate * RATE_SHARE_MIN;
  return { p50Ms: ms(50), p99Ms: ms(99), cores, failed: run.failed, hasMissedRate };
}

function measureCores({ pids }: Target): () => number {
  const cpu = new CpuMeter();
  for (const pid of pids) cpu.watch(pid);
  const startedAtMs = performance.now();
  return () => {
    const cpuSeconds = cpu.total();
    if (cpuSeconds === null) throw new Error(`one of the broker processes ${pids.join(", ")} has exited`);
    return rounded((cpuSeconds * 1_000) / (performance.now() - startedAtMs));
  };
}

function rowOf(title: string, target: Target, rounds: readonly Round[]): BenchRow {
  const isVoid = rounds.some((round) => round.hasMissedRate);
  const of = (figure: "p50Ms" | "p99Ms" | "cores") => rounded(median(rounds.map((round) => round[figure])));
  const failed = rounds.reduce((sum, round) => sum + round.failed, 0);
  const p50sMs = rounds.map((round) => rounded(round.p50Ms));
  const range = rounds.length === 1 ? {} : { "min p50 ms": Math.min(...p50sMs), "max p50 ms": Math.max(...p50sMs) };
  return {
    shape: `${title}: ${target.name}${isVoid ? " (void: missed its rate)" : ""}`,
    figures: { "broker cores": of("cores"), "p50 ms": of("p50Ms"), ...range, "p99 ms": of("p99Ms"), failed },
  };
}

const rateTitle = (rate: number) => `${cell(rate)} records/s`;
