/** What everyday jobs take through each interface, beside the tools that a user would pick instead. */
import { findProgram } from "../../fixtures/connect/other-servers.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import { findPython } from "../../references/clients/python.ts";
import { median } from "../percentiles.ts";
import { type Bench, type BenchRow, rounded, skipped } from "../result.ts";
import { settle } from "../settle.ts";
import { clusterPids } from "../web/feeds.ts";
import { progressLine } from "../web/measure-feed.ts";
import { COMMAND_COMPARISONS } from "./command-jobs.ts";
import type { Comparison, Job } from "./job.ts";
import { LIBRARY_COMPARISONS } from "./library-jobs.ts";
import { SERVICE_COMPARISONS } from "./service-jobs.ts";
import { openWorkbench, type Workbench } from "./workbench.ts";

const COMPARISONS = [...COMMAND_COMPARISONS, ...SERVICE_COMPARISONS, ...LIBRARY_COMPARISONS];
const RECORDS = 300_000;
const ROUNDS = 3;

export const interfaces: Bench = {
  name: "interfaces",
  title: "Everyday jobs through each interface",
  shapes: COMPARISONS.map(({ name }) => name),
  isScalable: true,
  async run(options) {
    const [kcat, postgres, python] = [installed("kcat"), findProgram("postgres"), findPython()];
    if (!kcat.ok) return skipped(kcat.reason, options);
    if (!postgres.ok) return skipped(postgres.reason, options);
    if (!python.ok) return skipped(python.reason, options);
    const [count, repeat] = [Math.ceil(RECORDS * options.scale), options.repeat ?? ROUNDS];
    await using bench = await openWorkbench(count, { postgres: postgres.path, python: python.program });
    const rows: BenchRow[] = [];
    for (const comparison of COMPARISONS.filter(({ name }) => options.only?.includes(name) !== false)) {
      rows.push(await compare(bench, comparison, repeat));
      options.log(progressLine(rows.at(-1)!));
    }
    return {
      method:
        `One broker with default settings, three partitions, and ${count.toLocaleString("en-US")} JSON orders of ` +
        "about 300 bytes, half of them with text outside ASCII. Each job and its baseline use the same broker, and " +
        `alternate for ${repeat} rounds after one for warm-up. Times are medians, and include the start of a command ` +
        "or the creation of a connector. PostgreSQL does not fsync. `wrong` counts the rounds with a wrong number " +
        "of results.",
      cpuSeconds: { brokers: null, gateway: null, client: null, reason: "the jobs run in many processes" },
      rows,
    };
  },
};

async function compare(bench: Workbench, comparison: Comparison, repeat: number): Promise<BenchRow> {
  const expected = comparison.expected?.(bench.orders) ?? bench.orders.length;
  const sides = [comparison.job, comparison.baseline].map((job) => ({ job, seconds: [] as number[] }));
  let wrong = 0;
  for (let round = 0; round <= repeat; round++)
    for (const { job, seconds } of sides) {
      const result = await runRound(bench, job);
      if (result.count !== expected) wrong += 1;
      if (round > 0) seconds.push(result.seconds);
    }
  const [ours, baseline] = sides.map(({ seconds }) => median(seconds));
  return {
    shape: comparison.title,
    figures: {
      "Vitrine s": rounded(ours!),
      baseline: comparison.baselineTitle,
      "baseline s": rounded(baseline!),
      "times as long": Number((ours! / baseline!).toFixed(1)),
      wrong,
    },
  };
}

async function runRound(bench: Workbench, job: Job): Promise<{ count: number; seconds: number }> {
  let seconds = Number.NaN;
  const count = await job(bench, async (work) => {
    await settle([{ pids: clusterPids(bench.cluster) }]);
    const startMs = performance.now();
    const result = await work();
    seconds = (performance.now() - startMs) / 1_000;
    return result;
  });
  await bench.deleteNewTopics();
  return { count, seconds };
}
