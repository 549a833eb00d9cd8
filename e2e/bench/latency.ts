/** Produce latency against load, for Vitrine and for Apache Kafka with and without fsync, with two clients. */
import { untilIdle } from "./cpu-seconds.ts";
import { RECORD_BYTES } from "./kafka-shapes.ts";
import { createTopic, startTargets, type Target, withFsync } from "./kafka-targets.ts";
import { type LatencyPoint, rowOfPoint, SYSTEMS } from "./latency-points.ts";
import {
  findPacedClient,
  mergeRuns,
  PACED_CLIENTS,
  type PacedClient,
  PacedProducer,
  type PacedRun,
  type PacedTopic,
  RATE_SHARE_MIN,
} from "./paced-producer.ts";
import { type Bench, type BenchOptions, type Measured, rounded, skipped } from "./result.ts";
import { settle } from "./settle.ts";
import { WarmUps } from "./warm-up.ts";
import { countWrites, describeJit } from "./write-counters.ts";

const RATES = [100, 1_000, 10_000, 100_000, 300_000];
const PROPERTIES = { "enable.idempotence": "true", acks: "all", "linger.ms": "1" };
/** The Java client always sets TCP_NODELAY. */
const LIBRDKAFKA_PROPERTIES = { ...PROPERTIES, "socket.nagle.disable": "true" };
const BROKERS = 3;
const PARTITIONS = 6;
const ROUNDS = 2;
const ROUND_SECONDS = 2.5;
/** Many small requests and large batches take different code paths. */
const WARM_UP_RATES = [5_000, 100_000];
const WARM_UP_ROUND_SECONDS = 4;
const COMPILE_WAIT_MAX_MS = 10_000;

interface System extends PacedTopic {
  readonly name: string;
}

export const latency: Bench = {
  name: "latency",
  title: "Latency against load",
  shapes: PACED_CLIENTS,
  isScalable: true,
  run,
};

async function run(options: BenchOptions): Promise<Measured> {
  await using producers = new AsyncDisposableStack();
  const clients: PacedProducer[] = [];
  for (const name of PACED_CLIENTS.filter((each) => options.only?.includes(each) ?? true)) {
    const client = await findPacedClient(name, (line) => options.log(line));
    if (client.ok) clients.push(producers.use(startProducer(name, client)));
    else options.log(`  without ${name}: ${client.reason}`);
  }
  if (clients.length === 0) return skipped("none of the selected clients can run", options);
  await using targets = await startTargets(BROKERS, { ...options, peer: "kafka" });
  const systems = await createSystems(targets.all);
  const pids = targets.all.flatMap((target) => target.pids);

  const warmUps = new WarmUps(options.warmUpSeconds, clients.length * WARM_UP_RATES.length);
  for (const client of clients) {
    options.log(`  warming up with ${client.title}`);
    for (const system of systems) await client.connect(system);
    for (const rate of WARM_UP_RATES)
      await warmUps.run(`${client.title}, ${rate} records/s`, systems, async (system) => {
        await settle(targets.all);
        const measured = await client.run(system, { rate, seconds: WARM_UP_ROUND_SECONDS * options.scale });
        return rounded(1_000 / pointOf(client, system, rate, measured).p50Ms);
      });
  }
  await untilIdle(pids, COMPILE_WAIT_MAX_MS * options.scale);

  const counters = process.platform === "linux" ? targets.all.map((target) => countWrites(target.pids)) : [];
  const series = RATES.flatMap((rate) =>
    clients.flatMap((client) => systems.map((system) => ({ rate, client, system, runs: [] as PacedRun[] }))),
  );
  for (let i = 0; i < (options.repeat ?? ROUNDS); i++) {
    for (const { rate, client, system, runs } of series) {
      await settle(targets.all);
      runs.push(await client.run(system, { rate, seconds: ROUND_SECONDS * options.scale }));
      const { shape, figures } = rowOfPoint(pointOf(client, system, rate, runs.at(-1)!));
      options.log(`  ${shape}: p50 ${figures["p50 ms"]} ms, p99 ${figures["p99 ms"]} ms`);
    }
  }
  const [vitrine, kafka] = counters.map((read) => read());
  // Before the clusters stop, or the clients would log connection errors.
  await producers.disposeAsync();
  return {
    method:
      `Idempotent producers with linger.ms=1 and their default batch size and partitioner send ${RECORD_BYTES}-byte ` +
      `records to ${PARTITIONS} partitions. Percentiles cover ${options.repeat ?? ROUNDS} alternating rounds of ` +
      `${rounded(ROUND_SECONDS * options.scale)} s. Kafka with fsync has flush.messages=1.${describeJit(kafka)}`,
    cpuSeconds: { brokers: vitrine ? rounded(vitrine.cpuSeconds) : null, gateway: null, client: null },
    warmUps: warmUps.results,
    rows: series.map(({ rate, client, system, runs }) => rowOfPoint(pointOf(client, system, rate, mergeRuns(runs)))),
  };
}

function startProducer(name: string, client: PacedClient): PacedProducer {
  return new PacedProducer(client, name === "librdkafka" ? LIBRDKAFKA_PROPERTIES : PROPERTIES);
}

/** One topic for each of `SYSTEMS`, or only Vitrine's if Apache Kafka cannot run. */
async function createSystems([vitrine, kafka]: readonly Target[]): Promise<System[]> {
  const systems: System[] = [];
  for (const [at, target] of [vitrine!, ...(kafka ? [kafka, withFsync(kafka)] : [])].entries()) {
    const topic = `latency-${at}`;
    await createTopic(target, topic, { partitions: PARTITIONS, replication: BROKERS });
    systems.push({ name: SYSTEMS[at]!, bootstrapServers: target.bootstrapServers, topic, partitions: PARTITIONS });
  }
  return systems;
}

function pointOf(client: PacedProducer, system: System, rate: number, measured: PacedRun): LatencyPoint {
  const ms = (percentile: number) => rounded(measured.latencyUs.getValueAtPercentile(percentile) / 1_000);
  return {
    client: client.title,
    system: system.name,
    rate,
    reachedRate: rounded(measured.recordsPerSecond),
    isMissed: measured.recordsPerSecond < rate * RATE_SHARE_MIN,
    p50Ms: ms(50),
    p99Ms: ms(99),
    maxMs: ms(100),
    failed: measured.failed,
  };
}
