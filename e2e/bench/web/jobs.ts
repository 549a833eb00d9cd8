/** Jobs added and processed per second with the JavaScript client, beside BullMQ on a Redis that fsyncs. */
import { randomUUID } from "node:crypto";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import { startRedis } from "../../fixtures/connect/other-servers.ts";
import { CpuMeter } from "../cpu-seconds.ts";
import { median } from "../percentiles.ts";
import { type Bench, type BenchRow, rounded, skipped } from "../result.ts";
import { settle } from "../settle.ts";
import { bullJobs, type JobSystem, vitrineJobs } from "./job-systems.ts";
import { CPU_IN_ROWS, progressLine, versionOf } from "./measure-feed.ts";

const WORKLOADS = [
  { name: "jobs-1", concurrency: 1, count: 2_000 },
  { name: "jobs-10", concurrency: 10, count: 10_000 },
  { name: "jobs-100", concurrency: 100, count: 20_000 },
];
const ROUNDS = 3;
const TEXT = "x".repeat(80);

interface Round {
  readonly addedPerSecond: number;
  readonly processedPerSecond: number;
  readonly cpuUs: number;
  readonly wrong: number;
}

export const jobs: Bench = {
  name: "jobs",
  title: "Job queues beside BullMQ",
  shapes: WORKLOADS.map(({ name }) => name),
  isScalable: true,
  async run(options) {
    const program = installed("redis-server");
    if (!program.ok) return skipped(program.reason, options);
    await using cluster = await startCluster({ args: ["--brokers", "1"] });
    await using redis = await startRedis(program.path, ["--appendfsync", "always"]);
    const systems = [vitrineJobs(cluster, "gateway"), vitrineJobs(cluster, "broker"), await bullJobs(redis)];
    const repeat = options.repeat ?? ROUNDS;
    const rows: BenchRow[] = [];
    for (const { name, concurrency, count } of WORKLOADS) {
      if (options.only?.includes(name) === false) continue;
      const sides = systems.map((system) => ({ system, rounds: [] as Round[] }));
      for (let round = 0; round <= repeat; round++)
        for (const { system, rounds } of sides) {
          await settle(systems);
          rounds.push(await runRound(system, concurrency, Math.ceil(count * options.scale)));
        }
      for (const { system, rounds } of sides) {
        rows.push({ shape: `Concurrency ${concurrency}: ${system.name}`, figures: figuresOf(rounds) });
        options.log(progressLine(rows.at(-1)!));
      }
    }
    return {
      method:
        `One broker, beside BullMQ on Redis ${versionOf(program.path)} with \`appendfsync always\`, so both fsync ` +
        "before they respond. Concurrent callers each add one job of 100 bytes at a time; neither system's bulk call is " +
        "used. Then one worker with that concurrency and an empty handler processes them, timed from its start. BullMQ " +
        `removes completed jobs. Medians of ${repeat} alternating rounds, after one for warm-up. \`wrong\` counts jobs ` +
        "that did not run exactly once. Vitrine's clients connect to the gateway, or to the broker's own HTTP port.",
      cpuSeconds: CPU_IN_ROWS,
      rows,
    };
  },
};

/** The first round is the warm-up. */
function figuresOf(rounds: readonly Round[]): BenchRow["figures"] {
  const middle = (figure: keyof Round) => rounded(median(rounds.slice(1).map((round) => round[figure])));
  return {
    "added/s": middle("addedPerSecond"),
    "processed/s": middle("processedPerSecond"),
    "server CPU µs per job": middle("cpuUs") || null,
    wrong: rounds.reduce((sum, { wrong }) => sum + wrong, 0),
  };
}

async function runRound(system: JobSystem, concurrency: number, count: number): Promise<Round> {
  const queue = system.open(`jobs-${randomUUID().slice(0, 8)}`);
  let added = 0;
  // The first job connects and creates the topic.
  await queue.add({ n: added++, text: TEXT });
  const cpu = new CpuMeter();
  for (const pid of system.pids) cpu.watch(pid);
  const startMs = performance.now();
  const addRest = async () => {
    while (added < count) await queue.add({ n: added++, text: TEXT });
  };
  await Promise.all(Array.from({ length: concurrency }, addRest));
  const addedMs = performance.now();
  const runs = new Uint32Array(count);
  let [left, processedMs] = [count, 0];
  const stop = queue.work(({ n }) => {
    if (runs[n]!++ === 0 && --left === 0) processedMs = performance.now();
  }, concurrency);
  await waitFor(() => left === 0, { what: () => `${system.name} to run ${left} more of ${count} jobs` });
  await stop();
  await queue.close?.();
  return {
    addedPerSecond: ((count - 1) * 1000) / (addedMs - startMs),
    processedPerSecond: (count * 1000) / (processedMs - addedMs),
    cpuUs: ((cpu.total() ?? 0) * 1e6) / count,
    wrong: runs.filter((times) => times !== 1).length,
  };
}
