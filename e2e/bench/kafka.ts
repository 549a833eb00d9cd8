/**
 * Runs librdkafka's `rdkafka_performance` against Vitrine and, with `--peer kafka`, alternately against Apache Kafka on
 * the same machine. Also measures the client against its built-in mock broker, which shows the client's own limit.
 * The open loop uses the paced producer instead. All producers also run against Kafka with fsync.
 */
import { proportionalMemoryBytes } from "../fixtures/system/process-memory.ts";
import { pacedProducerTool, performanceTool } from "../references/native/performance-tool.ts";
import { measureBusyShare } from "../tools/runner/cpu-use.ts";
import { cell } from "./comparison-tables.ts";
import { type CpuSeconds, CpuMeter, untilIdle } from "./cpu-seconds.ts";
import { type ClientRun, consume, type Load, produce, produceToMock } from "./kafka-client.ts";
import { BROKERS, RECORD_BYTES, REPLICATED, REPLICATED_BENCH, type Shape } from "./kafka-shapes.ts";
import { createTopic, deleteTopic, startTargets, type Target, withFsync } from "./kafka-targets.ts";
import { PacedProducer } from "./paced-producer.ts";
import { median } from "./percentiles.ts";
import { type Bench, type BenchOptions, type BenchRow, type Measured, rounded, skipped } from "./result.ts";
import { settle } from "./settle.ts";
import {
  addThreads,
  readThreads,
  THREADS_TITLE,
  type ThreadLoad,
  threadRows,
  type ThreadSeconds,
} from "./thread-cpu.ts";
import { WarmUps } from "./warm-up.ts";
import { addStages, type StageCounts, stageRows, STAGES_TITLE } from "./write-stages.ts";

const ROUNDS = 3;
const IDLE_WAIT_MAX_MS = 3_000;

interface Clients {
  /** The path of `rdkafka_performance`. */
  readonly tool: string;
  /** The path of the open-loop producer. */
  readonly paced: string;
}

/** What the workloads of one benchmark share. */
interface Context {
  readonly clients: Clients;
  readonly options: BenchOptions;
  readonly warmUps: WarmUps;
}

interface Round extends ClientRun {
  /** CPU seconds of all brokers. */
  readonly cpuSeconds: number | null;
  /** Of all the machine's cores, including the client's use. */
  readonly busyShare: number;
  /** Resident memory of all brokers afterwards. */
  readonly residentMiB: number | null;
  readonly stages: { readonly before: StageCounts; readonly after: StageCounts } | null;
  readonly threads: { readonly before: ThreadSeconds; readonly after: ThreadSeconds };
}

/** Totals for Vitrine's brokers over all workloads. */
interface Spent {
  cpuSeconds: number;
  readonly stages: Map<string, StageCounts>;
  readonly threads: Map<string, ThreadLoad>;
}

export const kafkaReplicated: Bench = {
  name: REPLICATED_BENCH,
  title: "Kafka protocol",
  shapes: REPLICATED.map((shape) => shape.name),
  isScalable: true,
  run,
};

async function run(options: BenchOptions): Promise<Measured> {
  const tool = await performanceTool((line) => options.log(line));
  if (!tool.ok) return skipped(tool.reason, options);
  const paced = await pacedProducerTool((line) => options.log(line));
  if (!paced.ok) return skipped(paced.reason, options);
  const clients = { tool: tool.path, paced: paced.path };
  const chosen = REPLICATED.filter(({ name }) => options.only?.includes(name) ?? true).map((shape) => ({
    ...shape,
    records: Math.ceil(shape.records * options.scale),
  }));
  const context = { clients, options, warmUps: new WarmUps(options.warmUpSeconds, chosen.length) };
  const rows: BenchRow[] = [];
  const spent: Spent = { cpuSeconds: 0, stages: new Map(), threads: new Map() };
  await using targets = await startTargets(BROKERS, options);
  for (const shape of chosen) rows.push(...(await measure(context, shape, targets.all, spent)));
  const decodedRecords = await targets.all[0]!.decodedRecords();
  const decoded = decodedRecords === null ? "" : ` Records that the brokers re-encoded: ${decodedRecords}.`;
  return {
    method: method(tool.version, options) + decoded,
    cpuSeconds: {
      ...NOTHING,
      brokers: rounded(spent.cpuSeconds),
      reason: "brokers: Vitrine's, all counted rounds together",
    },
    rows,
    warmUps: context.warmUps.results,
    details: [
      { title: STAGES_TITLE, rows: stageRows(spent.stages) },
      { title: THREADS_TITLE, rows: threadRows(spent.threads) },
    ],
  };
}

const NOTHING: CpuSeconds = { brokers: null, gateway: null, client: null };

function method(version: string, options: BenchOptions): string {
  const rounds = options.repeat ?? ROUNDS;
  const load =
    `librdkafka ${version}, records of ${RECORD_BYTES} bytes, medians of ${rounds} rounds. Producers write to 6 ` +
    "partitions; the one with a fixed rate is idempotent and has `linger.ms=1`.";
  if (options.peer === null) return load;
  return `${load} Apache Kafka ${options.peer === "kafka" ? "fsyncs only where stated, with `flush.messages=1`" : "fsyncs every batch"}.`;
}

async function measure(context: Context, shape: Shape, targets: readonly Target[], spent: Spent): Promise<BenchRow[]> {
  const { clients, options } = context;
  const alone = shape.kind === "produce" ? await produceToMock(clients.tool, shape) : null;
  const peer = targets[1];
  const variants = peer && options.peer === "kafka" && shape.kind !== "consume" ? [withFsync(peer)] : [];
  const rounds = await runRounds(context, shape, targets, variants);
  const threadLoad: ThreadLoad = { records: 0, seconds: new Map() };
  spent.threads.set(shape.name, threadLoad);
  for (const { cpuSeconds, stages, threads, records } of rounds.get(targets[0]!)!) {
    spent.cpuSeconds += cpuSeconds ?? 0;
    addThreads(threadLoad, threads, records);
    if (stages && shape.kind !== "consume")
      spent.stages.set(shape.name, addStages(spent.stages.get(shape.name) ?? null, stages.before, stages.after));
  }
  const rows = targets.map((target) => rowOf(shape, target, rounds.get(target)!, alone));
  const [ours, theirs] = targets.map((target) => rounds.get(target)!);
  if (ours && theirs) rows.push(ratioRow(shape, ours, theirs));
  return [...rows, ...variants.map((target) => rowOf(shape, target, rounds.get(target)!, alone))];
}

/** Alternates between the targets and their variants, and returns the counted rounds of each. */
async function runRounds(context: Context, shape: Shape, targets: readonly Target[], variants: readonly Target[]) {
  const { clients, options, warmUps } = context;
  const rounds = new Map<Target, Round[]>([...targets, ...variants].map((target) => [target, []]));
  // Every round of a consumer reads the same topic; every round of a producer gets a new one.
  const filled = new Map<Target, Load>();
  for (const target of shape.kind === "consume" ? targets : []) {
    const load = await newLoad(shape, target);
    await write(clients, load);
    // Deferred work of the writes must not count as the cost of reading.
    await untilIdle(target.pids, IDLE_WAIT_MAX_MS);
    filled.set(target, load);
  }
  const runRound = async (target: Target, label: string) => {
    const load = filled.get(target) ?? (await newLoad(shape, target));
    await settle(targets);
    const round = await measureOnce(clients, load, target);
    if (!filled.has(target)) await deleteTopic(target, load.topic);
    const rates = `${cell(Math.round(round.recordsPerSecond))} records/s, ${cell(perCpu(round) ?? "?")} per CPU-s`;
    const tail = round.latencyUs ? `, p50 ${ms(round, 50)} ms, p99 ${ms(round, 99)} ms` : "";
    options.log(`  ${shape.name}, ${target.name} (${label}): ${rates}${tail}`);
    return round;
  };
  await warmUps.run(shape.title, targets, async (target) =>
    rounded((await runRound(target, "warm-up")).recordsPerSecond),
  );
  // A variant runs in its target's processes, which are warm by now.
  for (const variant of variants) await runRound(variant, "warm-up");
  for (let i = 1; i <= (options.repeat ?? ROUNDS); i++)
    for (const [target, counted] of rounds) counted.push(await runRound(target, `round ${i}`));
  for (const [target, { topic }] of filled) await deleteTopic(target, topic);
  return rounds;
}

let topics = 0;

async function newLoad(shape: Shape, target: Target): Promise<Load> {
  const topic = `bench-${process.pid}-${topics++}`;
  await createTopic(target, topic, { partitions: shape.partitions, replication: BROKERS });
  return { shape, topic, bootstrapServers: target.bootstrapServers };
}

async function write({ tool, paced }: Clients, load: Load): Promise<ClientRun> {
  const { rate, records, partitions, properties } = load.shape;
  if (rate === undefined) return produce(tool, load);
  await using producer = new PacedProducer(paced, { ...properties, acks: "all" });
  await producer.connect({ ...load, partitions });
  return await producer.run({ ...load, partitions }, { rate, seconds: records / rate });
}

async function measureOnce(clients: Clients, load: Load, target: Target): Promise<Round> {
  const before = await target.writeStages();
  const threadsBefore = readThreads(target.pids);
  const cpu = new CpuMeter();
  for (const pid of target.pids) cpu.watch(pid);
  const busyShareSoFar = measureBusyShare();
  const run = await (load.shape.kind === "consume" ? consume(clients.tool, load) : write(clients, load));
  const busyShare = busyShareSoFar();
  const cpuSeconds = cpu.total();
  const threads = { before: threadsBefore, after: readThreads(target.pids) };
  const residentMiB =
    process.platform === "linux"
      ? target.pids.reduce((sum, pid) => sum + proportionalMemoryBytes(pid), 0) / 2 ** 20
      : null;
  const after = await target.writeStages();
  return { ...run, cpuSeconds, busyShare, residentMiB, threads, stages: before && after && { before, after } };
}

function rowOf(shape: Shape, target: Target, rounds: readonly Round[], alone: ClientRun | null): BenchRow {
  const of = (value: (round: Round) => number) => rounded(median(rounds.map(value)));
  const withRange = (name: string, value: (round: Round) => number) => ({
    [name]: of(value),
    [`min ${name}`]: rounded(Math.min(...rounds.map(value))),
    [`max ${name}`]: rounded(Math.max(...rounds.map(value))),
  });
  const figures: Record<string, number | string | null> = {
    ...withRange("records/s", (round) => round.recordsPerSecond),
    "records per broker CPU-s": rounds.some((round) => perCpu(round) === null)
      ? null
      : of((round) => perCpu(round) ?? 0),
    "machine busy %": Math.round(of((round) => 100 * round.busyShare)),
    "client alone records/s": alone && rounded(alone.recordsPerSecond),
  };
  if (hasTail(shape)) {
    for (const at of [50, 99])
      Object.assign(
        figures,
        withRange(`p${at} ms`, (round) => ms(round, at)),
      );
    figures["p99.9 ms"] = of((round) => ms(round, 99.9));
    figures["max ms"] = rounded(Math.max(...rounds.map((round) => ms(round, 100))));
  }
  figures["failed"] = rounds.reduce((sum, round) => sum + round.failed, 0);
  const { residentMiB } = rounds.at(-1)!;
  figures["all brokers MiB"] = residentMiB && Math.round(residentMiB);
  return { shape: `${shape.title}: ${target.name}`, figures };
}

/**
 * Compares adjacent rounds, because the host's speed varies over time. Latency ratios are inverted, so a value above 1
 * always favours Vitrine.
 */
function ratioRow(shape: Shape, ours: readonly Round[], theirs: readonly Round[]): BenchRow {
  const ratio = (value: (round: Round) => number | null) => {
    const each = ours.map((round, at) => (value(round) ?? Number.NaN) / (value(theirs[at]!) ?? Number.NaN));
    if (each.some((one) => !Number.isFinite(one))) return null;
    return `${rounded(median(each))} (${rounded(Math.min(...each))} to ${rounded(Math.max(...each))})`;
  };
  return {
    shape: `${shape.title}: ratio, above 1 is better`,
    figures: {
      "records/s": shape.kind === "latency" ? null : ratio((round) => round.recordsPerSecond),
      "records per broker CPU-s": ratio(perCpu),
      ...(hasTail(shape)
        ? {
            "p50 ms": ratio((round) => 1 / ms(round, 50)),
            "p99 ms": ratio((round) => 1 / ms(round, 99)),
            "p99.9 ms": ratio((round) => 1 / ms(round, 99.9)),
          }
        : {}),
    },
  };
}

const hasTail = ({ kind }: Shape) => kind === "latency";

function perCpu(round: Round): number | null {
  return round.cpuSeconds === null ? null : Math.round(round.records / Math.max(0.01, round.cpuSeconds));
}

function ms(round: Round, percentile: number): number {
  return (round.latencyUs?.getValueAtPercentile(percentile) ?? 0) / 1000;
}
