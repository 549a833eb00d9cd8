/** Produce throughput with the background scrub at its default rate, and with the scrub disabled. */
import { type RunningCluster, startCluster } from "../fixtures/cluster.ts";
import { createTopic } from "../fixtures/topics.ts";
import { addCpu, type CpuSeconds, watchCpu } from "./cpu-seconds.ts";
import { HttpWriter } from "./http-writer.ts";
import { median } from "./percentiles.ts";
import { recordsIn } from "./produce-http.ts";
import { type Bench, type BenchRow, rounded } from "./result.ts";

const PAIRS = 3;
/** Builds the backlog, and outlasts the delay before the scrub's first pass. */
const WARM_UP_SECONDS = 11;
const MEASURED_SECONDS = 7;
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
    for (let pair = 0; pair < (options.repeat ?? PAIRS); pair++)
      for (const isScrubbing of pair % 2 === 0 ? [true, false] : [false, true]) {
        const round = await measure(isScrubbing, seconds);
        (isScrubbing ? on : off).push(round);
        options.say(`  scrub ${isScrubbing ? "on" : "off"}: ${Math.round(round.recordsPerSecond)} records/s`);
      }
    // The scrub backs off under load, so a single broker or round may see none of its steps.
    if (scrubbedBytesOf(on) === 0) throw new Error("the scrub verified 0 bytes during the measurements; raise --scale");
    if (scrubbedBytesOf(off) > 0) throw new Error(`the disabled scrub verified ${scrubbedBytesOf(off)} bytes`);
    const baseline = median(off.map((round) => round.recordsPerSecond));
    return {
      method:
        `${WRITERS} HTTP connections write ${VALUE_BYTES}-byte values to three brokers with acks=all. Each round starts a ` +
        `cluster, writes a backlog for ${WARM_UP_SECONDS} s and measures for ${seconds} s. Medians of ${on.length} ` +
        "alternating pairs. Scrubbed: all brokers' total while measuring; the backlog is in the page cache. A cost " +
        "within the range of the rounds cannot be distinguished from noise.",
      cpuSeconds: addCpu([...on, ...off].map((round) => round.cpu)),
      rows: [rowOf("scrub disabled", off, baseline), rowOf("default scrub rate", on, baseline)],
    };
  },
};

async function measure(isScrubbing: boolean, seconds: number): Promise<Round> {
  await using cluster = await startCluster({
    env: isScrubbing ? {} : { VITRINE_SET_VITRINE_SCRUB_BYTES_PER_SECOND: "0" },
  });
  await createTopic(cluster, TOPIC, { partitions: PARTITIONS });
  await write(cluster, WARM_UP_SECONDS);
  const before = await scrubCounters(cluster);
  const cpu = watchCpu(cluster);
  const recordsPerSecond = await write(cluster, seconds);
  const scrubbed = (await scrubCounters(cluster)).map((bytes, at) => bytes - before[at]!);
  return { recordsPerSecond, scrubbedBytes: scrubbed.reduce((sum, bytes) => sum + bytes), cpu: cpu.result() };
}

/** Returns the acknowledged records per second. */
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
  return (records * 1_000) / (performance.now() - startedMs);
}

function scrubCounters(cluster: RunningCluster): Promise<number[]> {
  return Promise.all(
    cluster.ready.brokers.map(async ({ http }) => {
      const counter = /^vitrine_scrub_bytes_total\S* (\S+)/m.exec(await (await fetch(`${http}/metrics`)).text());
      if (!counter) throw new Error(`${http}/metrics has no vitrine_scrub_bytes_total`);
      return Number(counter[1]);
    }),
  );
}

function scrubbedBytesOf(rounds: readonly Round[]): number {
  return rounds.reduce((sum, round) => sum + round.scrubbedBytes, 0);
}

function rowOf(shape: string, rounds: readonly Round[], baseline: number): BenchRow {
  const rates = rounds.map((round) => round.recordsPerSecond);
  return {
    shape,
    figures: {
      "records/s": rounded(median(rates)),
      "min records/s": rounded(Math.min(...rates)),
      "max records/s": rounded(Math.max(...rates)),
      "cost %": rounded(100 * (1 - median(rates) / baseline)),
      "scrubbed MB": rounded(scrubbedBytesOf(rounds) / 1e6),
    },
  };
}
