/** The time from starting `curl` until a page in Chromium receives its record, on Vitrine and over Apache Kafka. */
import type { Page } from "@playwright/test";
import { attachTo } from "../../fixtures/cluster/attached.ts";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { launchChromium } from "../../tools/chromium.ts";
import { runCommand } from "../../tools/run-command.ts";
import { startKafkaPeer } from "../kafka-targets.ts";
import { median, quantile } from "../percentiles.ts";
import { type Bench, type BenchRow, rounded, skipped } from "../result.ts";
import { settle } from "../settle.ts";
import { WarmUps } from "../warm-up.ts";
import { CPU_IN_ROWS } from "./measure-feed.ts";
import { CURL_TO_PAGE_BENCH } from "./shapes.ts";

const BROKERS = 3;
const TOPIC = "orders";
const ROUNDS = 5;
const RECORDS_PER_ROUND = 40;
const PAUSE_SECONDS = 0.1;
/** A few records per second would take an hour to make either runtime optimize its code. */
const WARM_UP_WRITES = 1_000;
/** Each record's value is the time just before its `curl` started. */
const CURL_LOOP = `for _ in $(seq "$2"); do curl -sSf -d "at $EPOCHREALTIME" "$1" || exit; sleep "$3"; done`;

interface System {
  readonly name: string;
  readonly url: string;
  readonly page: Page;
  /** The latencies of each counted round. */
  readonly roundsMs: number[][];
}

export const curlToPage: Bench = {
  name: CURL_TO_PAGE_BENCH,
  title: "From curl to a page",
  async run(options) {
    await using stack = new AsyncDisposableStack();
    const peer = await startKafkaPeer("kafka", BROKERS);
    if (!peer.ok) return skipped(peer.reason, options);
    stack.defer(() => peer.target.stop());
    const attached = await attachTo(peer.target.bootstrapServers);
    stack.defer(() => attached.stop());
    const vitrine = stack.use(await startCluster());
    const browser = stack.use(await launchChromium());
    const systems: System[] = [];
    for (const [name, cluster] of [
      ["Vitrine", vitrine],
      ["Apache Kafka, through `vitrine attach`", attached],
    ] as const) {
      await createTopic(cluster, TOPIC, { partitions: 1, replication: BROKERS });
      const page = await browser.newPage();
      await subscribe(page, cluster.url);
      systems.push({ name, url: `${cluster.url}/topics/${TOPIC}/values`, page, roundsMs: [] });
    }
    const runRound = async (system: System) => {
      await settle([peer.target]);
      const latenciesMs = await sendWithCurl(system);
      options.log(`  ${system.name}: p50 ${rounded(median(latenciesMs))} ms`);
      return latenciesMs;
    };
    const warmUps = new WarmUps(options.warmUpSeconds, 1);
    await warmUps.run("curl to a page", systems, async (system) => {
      await warmUp(system.url);
      return rounded(1_000 / median(await runRound(system)));
    });
    const rounds = options.repeat ?? ROUNDS;
    for (let round = 0; round < rounds; round++)
      for (const system of systems) system.roundsMs.push(await runRound(system));
    return {
      method:
        "Latency runs from before a shell starts `curl` until the JavaScript client calls a subscriber in headless " +
        `Chromium, so it includes starting that process. One partition; ${rounds} alternating rounds of ` +
        `${RECORDS_PER_ROUND} records, ${PAUSE_SECONDS} s apart.`,
      cpuSeconds: CPU_IN_ROWS,
      rows: systems.map(rowOf),
      warmUps: warmUps.results,
    };
  },
};

/** The page has the cluster's own origin, but none of the console's scripts. */
async function subscribe(page: Page, clusterUrl: string): Promise<void> {
  await page.goto(`${clusterUrl}/client.js`);
  await page.evaluate(`import("/client.js").then(({ connect }) => {
    window.latenciesMs = [];
    connect().subscribe("${TOPIC}", (records) => {
      const nowMs = performance.timeOrigin + performance.now();
      for (const { value } of records)
        if (value.startsWith("at ")) latenciesMs.push(nowMs - 1000 * value.slice(3));
    }, { from: "earliest" });
  })`);
}

async function warmUp(url: string): Promise<void> {
  for (let count = 0; count < WARM_UP_WRITES; count++) {
    const response = await fetch(url, { method: "POST", body: "warm-up" });
    const text = await response.text();
    if (!response.ok) throw new Error(`POST ${url} returned ${response.status}: ${text}`);
  }
}

/** Rejects unless the page receives exactly one record for each command. */
async function sendWithCurl({ url, page }: System): Promise<number[]> {
  const args = ["-c", `LC_ALL=C; ${CURL_LOOP}`, "bash", url, String(RECORDS_PER_ROUND), String(PAUSE_SECONDS)];
  const { exitCode, output } = await runCommand("bash", args);
  if (exitCode !== 0) throw new Error(`curl ${url} exited with ${exitCode}: ${output}`);
  await page.waitForFunction(`latenciesMs.length === ${RECORDS_PER_ROUND}`);
  return page.evaluate<number[]>("latenciesMs.splice(0)");
}

function rowOf({ name, roundsMs }: System): BenchRow {
  const mediansMs = roundsMs.map(median);
  const figures = {
    "p50 ms": rounded(median(roundsMs.flat())),
    "min p50 ms": rounded(Math.min(...mediansMs)),
    "max p50 ms": rounded(Math.max(...mediansMs)),
    "p99 ms": rounded(quantile(roundsMs.flat(), 0.99)),
  };
  return { shape: name, figures };
}
