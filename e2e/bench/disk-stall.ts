/** The time until acks=all writes resume after one broker's disk hangs. Acknowledged records are read back. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startCluster, waitFor } from "../fixtures/cluster/cluster.ts";
import { createTopic, describeTopic } from "../fixtures/cluster/topics.ts";
import { findAnomalies, type LoadReport, readAll } from "../fixtures/workloads/write-load.ts";
import { addCpu, type CpuSeconds, watchCpu } from "./cpu-seconds.ts";
import { OpenLoop } from "./open-loop.ts";
import { median } from "./percentiles.ts";
import { type Bench, type BenchRow, rounded, skipped } from "./result.ts";

const STALLS = 2;
const RATE_PER_SECOND = 100;
const VALUE_BYTES = 100;
/** Acknowledgements before the stall and after the failover. */
const STEADY = 100;
const TOPIC = "disk-stall";
const SHAPES = [
  { shape: "leader, not the active controller", isLeader: true, isController: false },
  { shape: "leader and active controller", isLeader: true, isController: true },
  { shape: "follower", isLeader: false, isController: false },
] as const;

interface Stall {
  readonly report: LoadReport;
  readonly wrong: readonly string[];
  readonly cpu: CpuSeconds;
}

export const diskStall: Bench = {
  name: "disk-stall",
  title: "Failover after a disk stall",
  async run(options) {
    if (process.platform !== "linux") return skipped("stalling a disk needs Linux's /proc", options);
    const rows: BenchRow[] = [];
    const cpu: CpuSeconds[] = [];
    for (const plan of SHAPES) {
      const stalls: Stall[] = [];
      for (let round = 0; round < (options.repeat ?? STALLS); round++) {
        const flagsDir = mkdtempSync(join(tmpdir(), "vitrine-stall-"));
        const stall = await stallOnce(plan, flagsDir).finally(() => rmSync(flagsDir, { recursive: true }));
        options.log(`  ${plan.shape}: gap ${Math.round(stall.report.longestGapMs)} ms, ${stall.wrong.length} wrong`);
        for (const message of stall.wrong.slice(0, 5)) options.log(`    ${message}`);
        stalls.push(stall);
        cpu.push(stall.cpu);
      }
      rows.push(rowOf(plan.shape, stalls));
    }
    return {
      method:
        `One of three brokers' fdatasync calls stop returning during ${RATE_PER_SECOND} HTTP writes/s of ${VALUE_BYTES} ` +
        "bytes with acks=all and default settings. Gap: the longest time between two acknowledgements. Wrong: " +
        "acknowledged records that are lost, moved, duplicated or reordered when read back during the stall.",
      cpuSeconds: addCpu(cpu),
      rows,
    };
  },
};

/** Each stall gets a new cluster, which is quicker than waiting for the broker's recovery period. */
async function stallOnce({ isLeader, isController }: (typeof SHAPES)[number], flagsDir: string): Promise<Stall> {
  const preload = new URL("./stalled-flushes.ts", import.meta.url);
  await using cluster = await startCluster({
    env: { NODE_OPTIONS: `--import ${preload.href}`, STALLED_DISKS_DIR: flagsDir },
  });
  const cpu = watchCpu(cluster);
  const { controller } = await cluster.json<{ controller: number }>("/cluster");
  const victim = isController ? controller : (controller % 3) + 1;
  const others = [1, 2, 3].filter((id) => id !== victim);
  await createTopic(cluster, TOPIC, { assignments: { "0": isLeader ? [victim, ...others] : [...others, victim] } });
  const load = new OpenLoop({
    url: cluster.url,
    path: `/topics/${TOPIC}/values?partition=0&acks=all&timeout=30s`,
    ratePerSecond: RATE_PER_SECOND,
    valueBytes: VALUE_BYTES,
    outstandingMax: 4_000,
  });
  const flag = join(flagsDir, `broker-${victim}`);
  using _endStall = { [Symbol.dispose]: () => rmSync(flag, { force: true }) };
  let report: LoadReport;
  try {
    await waitFor(() => load.acknowledged.length >= STEADY, { what: "the first acknowledgements" });
    writeFileSync(flag, "");
    await waitFor(async () => !(await describeTopic(cluster, TOPIC)).partitions[0]!.isr.includes(victim), {
      what: "the stalled broker to leave the ISR",
      everyMs: 200,
    });
    const before = load.acknowledged.length;
    await waitFor(() => load.acknowledged.length >= before + STEADY, { what: "writes to resume" });
  } finally {
    report = await load.stop();
  }
  return { report, wrong: findAnomalies(report, 0, await readAll(cluster, TOPIC, 0)), cpu: cpu.result() };
}

function rowOf(shape: string, stalls: readonly Stall[]): BenchRow {
  const gaps = stalls.map(({ report }) => report.longestGapMs);
  return {
    shape,
    figures: {
      stalls: stalls.length,
      "median gap ms": rounded(median(gaps)),
      "longest gap ms": rounded(Math.max(...gaps)),
      acknowledged: stalls.flatMap(({ report }) => report.acknowledged).length,
      failed: stalls.flatMap(({ report }) => report.failed).length,
      wrong: stalls.flatMap(({ wrong }) => wrong).length,
    },
  };
}
