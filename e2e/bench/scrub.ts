/** Produce throughput with the background scrub at its default rate, and with the scrub disabled. */
import { type RunningCluster, startCluster } from "../fixtures/cluster/cluster.ts";
import { createTopic } from "../fixtures/cluster/topics.ts";
import { addCpu, type CpuSeconds, watchCpu } from "./cpu-seconds.ts";
import { HttpWriter } from "./http-writer.ts";
import { median } from "./percentiles.ts";
import { recordsIn } from "./produce-http.ts";
import { type Bench, type BenchRow, rounded } from "./result.ts";

const PAIRS = 3;
/** Per cluster. It builds the backlog, and both together outlast the delay before the scrub's first pass. */
const WARM_UP_SECONDS = 6;
const MEASURED_SECONDS = 15;
/**
 * A machine's speed varies from second to second by far more than the scrub costs, so the clusters take short turns.
 */
const TURN_SECONDS = 0.4;
const WRITERS = 8;
const PARTITIONS = 6;
const VALUE_BYTES = 200;
const RECORDS_PER_REQUEST = 200;
const BODY = Buffer.from(`"${"v".repeat(VALUE_BYTES - 2)}"\n`.repeat(RECORDS_PER_REQUEST));
const TOPIC = "scrub";

interface Round {
  readonly recordsPerSecond: number;
  readonly scrubbedBytes: number;
  readonly cpu: CpuSeconds;
}

export const scrub: Bench = {
  name: "scrub",
  title: "Cost of the scrub",
  isScalable: true,
  async run(options) {
    const seconds = MEASURED_SECONDS * options.scale;
    const on: Round[] = [];
    const off: Round[] = [];
    for (let pair = 0; pair < (options.repeat ?? PAIRS); pair++) {
      const rounds = await measurePair(seconds);
      on.push(rounds[0]!);
      off.push(rounds[1]!);
      options.log(`  scrub on, off: ${rounds.map((round) => Math.round(round.recordsPerSecond)).join(", ")} records/s`);
    }
    // The scrub backs off under load, so a single broker or round may see none of its steps.
    if (scrubbedBytesOf(on) === 0) throw new Error("the scrub verified 0 bytes during the measurements; raise --scale");
    if (scrubbedBytesOf(off) > 0) throw new Error(`the disabled scrub verified ${scrubbedBytesOf(off)} bytes`);
    return {
      method:
        `${WRITERS} HTTP connections write ${VALUE_BYTES}-byte values to three brokers with acks=all. Two clusters, one ` +
        `with the scrub, take turns of ${TURN_SECONDS} s while the other's brokers are suspended. Each writes a backlog ` +
        `for ${WARM_UP_SECONDS} s and is measured for ${seconds} s. Medians of ${on.length} such pairs. Scrubbed: all ` +
        "brokers' total while measuring; the backlog is in the page cache.",
      cpuSeconds: addCpu([...on, ...off].map((round) => round.cpu)),
      rows: [rowOf("scrub disabled", off, off), rowOf("default scrub rate", on, off)],
    };
  },
};

/** The rounds with and without the scrub. */
async function measurePair(seconds: number): Promise<Round[]> {
  await using disabled = await startCluster({ env: { VITRINE_SET_VITRINE_SCRUB_BYTES_PER_SECOND: "0" } });
  await using scrubbing = await startCluster();
  const clusters = [scrubbing, disabled];
  for (const cluster of clusters) await createTopic(cluster, TOPIC, { partitions: PARTITIONS });
  await takeTurns(clusters, WARM_UP_SECONDS);
  const before = await Promise.all(clusters.map(scrubbedBytes));
  const cpus = clusters.map((cluster) => watchCpu(cluster));
  const rates = await takeTurns(clusters, seconds);
  const after = await Promise.all(clusters.map(scrubbedBytes));
  return rates.map((recordsPerSecond, at) => ({
    recordsPerSecond,
    scrubbedBytes: after[at]! - before[at]!,
    cpu: cpus[at]!.result(),
  }));
}

/** Returns each cluster's records per second. A scrub that kept running would slow the other cluster down too. */
async function takeTurns(clusters: readonly RunningCluster[], seconds: number): Promise<number[]> {
  const totals = clusters.map((cluster) => ({ cluster, records: 0, elapsedMs: 0 }));
  for (let turn = 0; turn < seconds / TURN_SECONDS; turn++)
    for (const total of totals) {
      const others = clusters.flatMap((other) => (other === total.cluster ? [] : other.ready.brokers));
      for (const { pid } of others) process.kill(pid, "SIGSTOP");
      const startedMs = performance.now();
      try {
        total.records += await write(total.cluster, TURN_SECONDS);
        total.elapsedMs += performance.now() - startedMs;
      } finally {
        for (const { pid } of others) process.kill(pid, "SIGCONT");
      }
    }
  return totals.map(({ records, elapsedMs }) => (records * 1_000) / elapsedMs);
}

/** Returns the number of acknowledged records. */
async function write(cluster: RunningCluster, seconds: number): Promise<number> {
  const headers = { "content-type": "application/x-ndjson", prefer: "return=minimal" };
  const startedMs = performance.now();
  let records = 0;
  const writeUntilTheEnd = async () => {
    const writer = await HttpWriter.open(cluster.url, `/topics/${TOPIC}/values?acks=all&timeout=30s`, BODY, headers);
    try {
      while (performance.now() - startedMs < seconds * 1_000) {
        const { status, body } = await writer.send();
        if (status !== 200) throw new Error(`a write returned ${status}: ${body.slice(0, 300)}`);
        records += recordsIn(body);
      }
    } finally {
      writer.close();
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, writeUntilTheEnd));
  return records;
}

async function scrubbedBytes(cluster: RunningCluster): Promise<number> {
  const counters = await Promise.all(
    cluster.ready.brokers.map(async ({ http }) => {
      const counter = /^vitrine_scrub_bytes_total\S* (\S+)/m.exec(await (await fetch(`${http}/metrics`)).text());
      if (!counter) throw new Error(`${http}/metrics has no vitrine_scrub_bytes_total`);
      return Number(counter[1]);
    }),
  );
  return counters.reduce((sum, bytes) => sum + bytes);
}

function scrubbedBytesOf(rounds: readonly Round[]): number {
  return rounds.reduce((sum, round) => sum + round.scrubbedBytes, 0);
}

function rowOf(shape: string, rounds: readonly Round[], baseline: readonly Round[]): BenchRow {
  const rates = rounds.map((round) => round.recordsPerSecond);
  const costs = rates.map((rate, at) => 100 * (1 - rate / baseline[at]!.recordsPerSecond));
  return {
    shape,
    figures: {
      "records/s": rounded(median(rates)),
      "cost %": rounded(median(costs)),
      "min cost %": rounded(Math.min(...costs)),
      "max cost %": rounded(Math.max(...costs)),
      "scrubbed MB": rounded(scrubbedBytesOf(rounds) / 1e6),
    },
  };
}
