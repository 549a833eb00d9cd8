/** End-to-end connector throughput: Datagen to a file, and PostgreSQL CDC to SQLite. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startCluster } from "../fixtures/cluster/cluster.ts";
import { ConnectClient } from "../fixtures/connect/connect.ts";
import { findProgram } from "../fixtures/connect/other-servers.ts";
import { childrenOf } from "../fixtures/system/process-memory.ts";
import { changesToSqlite } from "./connect-changes.ts";
import { datagenToFile } from "./connect-datagen.ts";
import type { PipelineResult, PipelineContext } from "./connect-pipeline.ts";
import { addCpu, CpuMeter, type CpuSeconds, watchCpu } from "./cpu-seconds.ts";
import { median } from "./percentiles.ts";
import { type Bench, type BenchOptions, type BenchRow, rounded } from "./result.ts";

const ROUNDS = 2;
/** One broker suits a two-core host; three add the cost of replication. */
const BROKERS = [1, 3];

interface Round extends PipelineResult {
  readonly connectCpuS: number | null;
  readonly cpu: CpuSeconds;
}

interface Pipeline {
  readonly shape: string;
  readonly title: string;
  readonly run: (context: PipelineContext) => Promise<PipelineResult>;
}

export const connect: Bench = {
  name: "connect",
  title: "Kafka Connect",
  shapes: ["datagen-file", "postgres-sqlite"],
  async run(options) {
    const postgres = findProgram("postgres");
    if (!postgres.ok) options.log(`  skipping PostgreSQL CDC: ${postgres.reason}`);
    const pipelines: Pipeline[] = [
      { shape: "datagen-file", title: "Datagen → topic → file", run: datagenToFile },
      ...(postgres.ok
        ? [
            {
              shape: "postgres-sqlite",
              title: "PostgreSQL CDC → topic → SQLite",
              run: (context: PipelineContext) => changesToSqlite(context, postgres.path),
            },
          ]
        : []),
    ].filter(({ shape }) => options.only?.includes(shape) !== false);
    const rows: BenchRow[] = [];
    const cpu: CpuSeconds[] = [];
    for (const pipeline of pipelines)
      for (const brokers of BROKERS) {
        const rounds: Round[] = [];
        for (let at = 1; at <= (options.repeat ?? ROUNDS); at++) rounds.push(await round(pipeline, brokers, options));
        rows.push(rowOf(`${pipeline.title}, ${brokers === 1 ? "1 broker" : `${brokers} brokers`}`, rounds));
        cpu.push(...rounds.map((one) => one.cpu));
      }
    return {
      method:
        "One worker runs the source and the sink, with one task each, over a JSON topic with three partitions and a " +
        "replica on every broker. PostgreSQL commits 1,000 inserts per transaction. Time runs from the first record " +
        "after warm-up until the target has the last one; then every record is verified." +
        `${postgres.ok ? "" : ` Without PostgreSQL: ${postgres.reason}.`}`,
      cpuSeconds: addCpu(cpu),
      rows,
    };
  },
};

async function round({ shape, run }: Pipeline, brokers: number, options: BenchOptions): Promise<Round> {
  const directory = mkdtempSync(join(tmpdir(), "vitrine-bench-connect-"));
  await using cluster = await startCluster({ args: ["--brokers", String(brokers)] });
  try {
    const client = new ConnectClient(cluster.ready.connect);
    // The first request starts the Connect process.
    await client.request("GET", "/");
    const worker = new CpuMeter();
    const pid = childrenOf(cluster.ready.pid).find(({ command }) => command.includes("connect-main"))?.pid;
    if (pid !== undefined) worker.watch(pid);
    const meter = watchCpu(cluster);
    const result = await run({ cluster, replication: brokers, connect: client, directory });
    const one = { ...result, connectCpuS: pid === undefined ? null : worker.total(), cpu: meter.result() };
    options.log(`  ${shape}, ${brokers}: ${JSON.stringify({ ...one, perSecond: Math.round(one.perSecond) })}`);
    return one;
  } finally {
    rmSync(directory, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
  }
}

function rowOf(title: string, rounds: readonly Round[]): BenchRow {
  const perMillion = (of: (one: Round) => number | null) => {
    const values = rounds.map((one) => ((of(one) ?? Number.NaN) * 1e6) / one.records);
    return values.some(Number.isNaN) ? null : rounded(median(values));
  };
  const sum = (of: (one: Round) => number) => rounds.reduce((total, one) => total + of(one), 0);
  return {
    shape: title,
    figures: {
      "records/s": rounded(median(rounds.map(({ perSecond }) => perSecond))),
      "worker CPU-s per million": perMillion(({ connectCpuS }) => connectCpuS),
      "broker CPU-s per million": perMillion(({ cpu }) => cpu.brokers),
      lost: sum(({ lost }) => lost),
      duplicated: sum(({ duplicated }) => duplicated),
      records: sum(({ records }) => records),
    },
  };
}
