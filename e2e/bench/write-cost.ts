/** What a small replicated write costs the brokers: bytes, write calls, thread wake-ups and CPU time per record. */
import { createTopic, startTargets, type Target } from "./kafka-targets.ts";
import { RECORD_BYTES } from "./kafka-shapes.ts";
import { findPacedClient, mergeRuns, PacedProducer, type PacedRun, RATE_SHARE_MIN } from "./paced-producer.ts";
import { type Bench, type BenchOptions, type BenchRow, type Measured, rounded, skipped } from "./result.ts";
import { settle } from "./settle.ts";
import { countWrites, describeJit, sumCounters, type WriteCounters } from "./write-counters.ts";

interface Workload {
  readonly name: string;
  readonly rate: number;
  readonly partitions: number;
}

interface Round {
  readonly run: PacedRun;
  readonly counters: WriteCounters;
}

/** The narrow topic comes first, so that it is measured without the other's idle partitions. */
const WORKLOADS: readonly Workload[] = [
  { name: "6-partitions", rate: 200, partitions: 6 },
  { name: "200-partitions", rate: 1_000, partitions: 200 },
];
const PROPERTIES = { "enable.idempotence": "true", acks: "all", "linger.ms": "0", "socket.nagle.disable": "true" };
const BROKERS = 3;
const ROUNDS = 2;
const ROUND_SECONDS = 8;
/** Precedes each round, so that work deferred into the round offsets the work that the round defers. */
const LEAD_IN_SECONDS = 1.5;
/** The first lead-in also absorbs the work that the warm-up and the topic creation deferred. */
const FIRST_LEAD_IN_SECONDS = 4;
const WARM_UP_RATE = 2_000;
const WARM_UP_SECONDS = 12;
/** The JVM's optimizing compiler needs more requests, and more CPU time, than V8's. */
const PEER_WARM_UP_SECONDS = 45;

const FIGURES: readonly (readonly [string, (counters: WriteCounters) => number])[] = [
  ["KB to write calls", ({ bytes }) => bytes / 1_000],
  ["KB to disk", ({ diskBytes }) => diskBytes / 1_000],
  ["write calls", ({ writeCalls }) => writeCalls],
  ["wake-ups", ({ wakeUps }) => wakeUps],
  ["CPU ms", ({ cpuSeconds }) => cpuSeconds * 1_000],
];

export const writeCost: Bench = {
  name: "write-cost",
  title: "Cost of small writes",
  shapes: WORKLOADS.map(({ name }) => name),
  isScalable: true,
  run,
};

async function run(options: BenchOptions): Promise<Measured> {
  const workloads = WORKLOADS.filter(({ name }) => options.only?.includes(name) ?? true);
  if (workloads.length === 0) return skipped("--only names none of its workloads", options);
  if (process.platform !== "linux") return skipped("the counters come from Linux's /proc", options);
  const client = await findPacedClient("librdkafka", (line) => options.log(line));
  if (!client.ok) return skipped(client.reason, options);
  await using targets = await startTargets(BROKERS, options);
  await using producer = new PacedProducer(client, PROPERTIES);

  const rows: BenchRow[] = [];
  const totals = targets.all.map((): WriteCounters[] => []);
  for (const workload of workloads) {
    for (const target of targets.all)
      await createTopic(target, workload.name, { partitions: workload.partitions, replication: BROKERS });
    // Vitrine last, so that the JVM can finish compiling before the first round.
    for (const target of targets.all.toReversed()) {
      await producer.connect(topicOf(target, workload));
      if (workload !== workloads[0]) continue;
      const seconds = (target === targets.all[0] ? WARM_UP_SECONDS : PEER_WARM_UP_SECONDS) * options.scale;
      options.log(`  warming up ${target.name} for ${rounded(seconds)} s`);
      await producer.run(topicOf(target, workload), { rate: WARM_UP_RATE, seconds, isRoundRobin: true });
    }
    const results = await measure(producer, targets.all, workload, options);
    for (const [at, { counters }] of results.entries()) totals[at]!.push(counters);
    rows.push(...rowsOf(workload, targets.all, results));
  }
  const [vitrine, kafka] = totals.map(sumCounters);
  return {
    method: method(client.title, kafka, options),
    cpuSeconds: { brokers: rounded(vitrine!.cpuSeconds), gateway: null, client: null },
    rows,
  };
}

function topicOf({ bootstrapServers }: Target, { name, partitions }: Workload) {
  return { bootstrapServers, topic: name, partitions };
}

/** Alternates between the targets, and returns each one's total over all rounds. */
async function measure(
  producer: PacedProducer,
  targets: readonly Target[],
  workload: Workload,
  options: BenchOptions,
): Promise<Round[]> {
  const rounds = targets.map((): Round[] => []);
  for (let i = 0; i < (options.repeat ?? ROUNDS); i++) {
    for (const [at, target] of targets.entries()) {
      const pace = { rate: workload.rate, isRoundRobin: true };
      const produce = (seconds: number) =>
        producer.run(topicOf(target, workload), { ...pace, seconds: seconds * options.scale });
      await settle(targets);
      await produce(i === 0 ? FIRST_LEAD_IN_SECONDS : LEAD_IN_SECONDS);
      const readCounters = countWrites(target.pids);
      const round = { run: await produce(ROUND_SECONDS), counters: readCounters() };
      rounds[at]!.push(round);
      const figures = FIGURES.map(([name, of]) => `${rounded(of(round.counters) / round.run.records)} ${name}`);
      options.log(`  ${workload.name}, ${target.name}: ${figures.join(", ")}`);
    }
  }
  return rounds.map((each) => ({
    run: mergeRuns(each.map((round) => round.run)),
    counters: sumCounters(each.map((round) => round.counters)),
  }));
}

function rowsOf({ rate, partitions }: Workload, targets: readonly Target[], results: readonly Round[]): BenchRow[] {
  const title = `${rate.toLocaleString("en-US")} records/s, ${partitions} partitions`;
  return results.map(({ run: { records, recordsPerSecond, failed }, counters }, at) => ({
    shape: `${title}: ${targets[at]!.name}${recordsPerSecond < rate * RATE_SHARE_MIN ? " (void: missed its rate)" : ""}`,
    figures: {
      ...Object.fromEntries(FIGURES.map(([name, of]) => [name, rounded(of(counters) / records)])),
      ...(failed > 0 && { failed }),
    },
  }));
}

function method(client: string, kafka: WriteCounters | undefined, { repeat, scale }: BenchOptions): string {
  const seconds = (unscaled: number) => `${rounded(unscaled * scale)} s`;
  const common =
    `An idempotent producer (${client}, linger.ms=0) sends each ${RECORD_BYTES}-byte record to the next partition. ` +
    `Figures are per record, summed over the brokers, from ${repeat ?? ROUNDS} rounds of ${seconds(ROUND_SECONDS)}. ` +
    `Vitrine warms up for ${seconds(WARM_UP_SECONDS)} at ${WARM_UP_RATE.toLocaleString("en-US")} records/s`;
  if (kafka === undefined) return `${common}.`;
  return `${common}, and Kafka for ${seconds(PEER_WARM_UP_SECONDS)}.${describeJit(kafka)}`;
}
