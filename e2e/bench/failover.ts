/**
 * Kills a partition's leader (SIGKILL) while an open loop writes with acks=all. Every second victim is also the active
 * controller. Unavailability is the longest gap between acknowledgements; acknowledged records are read back.
 */
import { startCluster, waitFor, type RunningCluster } from "../fixtures/cluster/cluster.ts";
import { createTopic, describeTopic } from "../fixtures/cluster/topics.ts";
import { findAnomalies, type LoadReport, readAll } from "../fixtures/workloads/write-load.ts";
import { addCpu, type ClusterCpu, type CpuSeconds, watchCpu } from "./cpu-seconds.ts";
import { OpenLoop } from "./open-loop.ts";
import { median, quantile } from "./percentiles.ts";
import { type Bench, type BenchOptions, type BenchRow, rounded } from "./result.ts";

const KILLS = 20;
const RATE_PER_SECOND = 200;
const VALUE_BYTES = 100;
/** Acknowledgements before the kill and after the new leader's first: enough to see the steady state on both sides. */
const STEADY = 60;

interface Kill {
  readonly controller: boolean;
  readonly gapMs: number;
  readonly acknowledged: number;
  /** Failed with an error that guarantees nothing was written. */
  readonly rejected: number;
  /** Timed out, or got no response. */
  readonly unknown: number;
  readonly wrong: readonly string[];
}

export const failover: Bench = {
  name: "failover",
  title: "Failover",
  async run(options) {
    const wanted = options.repeat ?? KILLS;
    const combined = await killMany(options, { args: [], kills: wanted });
    const separate = await killMany(options, { args: ["--controllers", "3"], kills: Math.ceil(wanted / 4) });
    const rows = [
      rowOf("combined brokers and controllers, all kills", combined.kills),
      rowOf(
        "victim is not the active controller",
        combined.kills.filter((kill) => !kill.controller),
      ),
      rowOf(
        "victim is the active controller",
        combined.kills.filter((kill) => kill.controller),
      ),
      rowOf("separate controllers", separate.kills),
    ];
    return {
      method:
        `A partition's leader gets SIGKILL during ${RATE_PER_SECOND} HTTP writes/s of ${VALUE_BYTES} bytes, so the resolution is ` +
        `${1000 / RATE_PER_SECOND} ms. Gap: the longest time between two acknowledgements. Outcome unknown: no confirmation ` +
        "within 10 s. Wrong: acknowledged records that are lost, moved, duplicated or reordered when read back.",
      cpuSeconds: addCpu([combined.cpu, separate.cpu]),
      rows: rows.filter((row) => row.figures["kills"] !== 0),
    };
  },
};

async function killMany(
  options: BenchOptions,
  phase: { args: readonly string[]; kills: number },
): Promise<{ kills: Kill[]; cpu: CpuSeconds }> {
  await using cluster = await startCluster({ args: phase.args });
  const cpu = watchCpu(cluster);
  const kills: Kill[] = [];
  for (let i = 0; i < phase.kills; i++) {
    const active = (await cluster.json<{ controller: number }>("/cluster")).controller;
    const controller = i % 2 === 1 && active <= cluster.ready.brokers.length;
    const victim = controller ? active : other(active, i);
    const kill = await killOnce(cluster, { topic: `failover-${i}`, victim, controller: victim === active, cpu });
    kills.push(kill);
    options.log(
      `  kill ${i + 1} of ${phase.kills}${kill.controller ? " (also the active controller)" : ""}: gap ${Math.round(kill.gapMs)} ms, ${kill.acknowledged} acknowledged, ` +
        `${kill.rejected} rejected, ${kill.unknown} of unknown outcome, ${kill.wrong.length} wrong`,
    );
    for (const message of kill.wrong.slice(0, 5)) options.log(`    ${message}`);
  }
  return { kills, cpu: cpu.result() };
}

/** Rotates through the brokers that are not the active controller. */
function other(active: number, turn: number): number {
  const others = [1, 2, 3].filter((id) => id !== active);
  return others[Math.floor(turn / 2) % others.length]!;
}

interface KillPlan {
  readonly topic: string;
  readonly victim: number;
  readonly controller: boolean;
  readonly cpu: ClusterCpu;
}

async function killOnce(cluster: RunningCluster, { topic, victim, controller, cpu }: KillPlan): Promise<Kill> {
  await createTopic(cluster, topic, { assignments: { "0": [victim, ...[1, 2, 3].filter((id) => id !== victim)] } });
  const load = new OpenLoop({
    url: cluster.url,
    path: `/topics/${topic}/values?partition=0&acks=all&timeout=10s`,
    ratePerSecond: RATE_PER_SECOND,
    valueBytes: VALUE_BYTES,
    outstandingMax: 4_000,
  });
  let report: LoadReport;
  try {
    await waitFor(() => load.acknowledged.length >= STEADY, { what: "the first acknowledgements" });
    cpu.brokers.settle(await pidOf(cluster, victim));
    const reply = await cluster.control(`/brokers/${victim}/kill`);
    if (reply.status !== 200) throw new Error(`kill returned ${reply.status}: ${await reply.text()}`);
    await waitFor(async () => (await describeTopic(cluster, topic)).partitions[0]!.leader !== victim, {
      what: "a new leader",
      everyMs: 50,
    });
    const since = load.acknowledged.length;
    await waitFor(() => load.acknowledged.length >= since + 2 * STEADY, { what: "writes to resume" });
  } finally {
    report = await load.stop();
  }
  const unknown = report.failed.filter((item) => item.problem.side_effects !== "none").length;
  const wrong = findAnomalies(report, 0, await readAll(cluster, topic, 0));
  const back = await cluster.control(`/brokers/${victim}/restart`);
  if (back.status !== 200) throw new Error(`restart returned ${back.status}: ${await back.text()}`);
  cpu.brokers.watch(await pidOf(cluster, victim), true);
  await waitFor(async () => (await describeTopic(cluster, topic)).partitions[0]!.isr.length === 3, {
    what: "the victim to be in sync again",
    timeoutMs: 30_000,
  });
  return {
    controller,
    gapMs: report.longestGapMs,
    acknowledged: report.acknowledged.length,
    rejected: report.failed.length - unknown,
    unknown,
    wrong,
  };
}

async function pidOf(cluster: RunningCluster, id: number): Promise<number> {
  const { data } = await cluster.json<{ data: { id: number; process: { pid: number | null } }[] }>("/brokers");
  return data.find((broker) => broker.id === id)?.process.pid ?? -1;
}

function rowOf(shape: string, kills: readonly Kill[]): BenchRow {
  const gaps = kills.map((kill) => kill.gapMs);
  const sum = (of: (kill: Kill) => number) => kills.reduce((total, kill) => total + of(kill), 0);
  return {
    shape,
    figures: {
      kills: kills.length,
      "median gap ms": rounded(median(gaps)),
      "p99 gap ms": rounded(quantile(gaps, 0.99)),
      "longest gap ms": rounded(Math.max(0, ...gaps)),
      acknowledged: sum((kill) => kill.acknowledged),
      rejected: sum((kill) => kill.rejected),
      "outcome unknown": sum((kill) => kill.unknown),
      wrong: sum((kill) => kill.wrong.length),
    },
  };
}
