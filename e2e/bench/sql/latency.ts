/** The latency of key lookups, and of a push query in a browser. */
import { setTimeout as delay } from "node:timers/promises";
import { randomBelow, seededRandom } from "@vitrine/core";
import { Client } from "undici";
import { launchChromium } from "../../tools/chromium.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { produce } from "../../fixtures/cluster/topics.ts";
import { quantile } from "../percentiles.ts";
import { type BenchRow, rounded } from "../result.ts";
import type { Stage } from "../streams/set-up.ts";
import { customerKey, customerName } from "./inputs.ts";
import { runSql } from "./sql-requests.ts";

/** Unmeasured requests or records that come first, as a fraction of the measured ones. */
const WARM_UP_SHARE = 0.2;
/** Pauses vary, so that records do not arrive in step with a timer of the server. */
const PAUSE_MS_MAX = 80;

function latencyRow(shape: string, samplesMs: readonly number[], wrong: number): BenchRow {
  const [p50, p99] = [rounded(quantile(samplesMs, 0.5)), rounded(quantile(samplesMs, 0.99))];
  return { shape, figures: { "p50 ms": p50, "p99 ms": p99, wrong } };
}

export async function lookups({ server }: Stage, customers: number, count: number): Promise<BenchRow[]> {
  // The first query builds the server's copy of the table.
  await runSql(server, "SELECT COUNT(*) FROM customers");
  const rows: BenchRow[] = [];
  for (const [title, url] of Object.entries({ "SQL port": server.ready.ksql, gateway: server.url })) {
    const client = new Client(url);
    const random = seededRandom(2);
    const samplesMs: number[] = [];
    let wrong = 0;
    for (let done = -Math.ceil(count * WARM_UP_SHARE); done < count; done++) {
      const index = randomBelow(random, customers);
      const body = `SELECT name, region FROM customers WHERE id = '${customerKey(index)}'`;
      const startMs = performance.now();
      const text = await (await client.request({ method: "POST", path: "/sql", body })).body.text();
      if (done >= 0) samplesMs.push(performance.now() - startMs);
      if (!text.startsWith(`{"NAME":"${customerName(index)}",`)) wrong++;
    }
    await client.close();
    rows.push(latencyRow(`key lookup, ${title}`, samplesMs, wrong));
  }
  return rows;
}

interface Arrival {
  readonly SEQ: number;
  readonly latencyMs: number;
}

export async function pushToBrowser({ server, cluster }: Stage, count: number): Promise<BenchRow> {
  await cluster.createTopic("ticks");
  await runSql(server, "CREATE STREAM ticks (seq INT, sent BIGINT) WITH (KAFKA_TOPIC='ticks', VALUE_FORMAT='JSON')");
  await using browser = await launchChromium();
  // Any document of the gateway's origin will do, but those of the API forbid scripts.
  const page = await browser.newPage({ bypassCSP: true });
  await page.goto(`${server.url}/v1/cluster`);
  const arrivals = await page.evaluateHandle(follow, "SELECT seq, sent FROM ticks WHERE seq >= 0 EMIT CHANGES");
  const warmUp = Math.ceil(count * WARM_UP_SHARE);
  const random = seededRandom(3);
  for (let seq = 0; seq < warmUp + count; seq++) {
    await produce(server, "ticks", JSON.stringify({ seq, sent: Date.now() }));
    await delay(randomBelow(random, PAUSE_MS_MAX));
  }
  await waitFor(async () => (await arrivals.jsonValue()).length >= warmUp + count, { what: "all rows in the page" });
  const all = await arrivals.jsonValue();
  const samplesMs = all.slice(warmUp).map(({ latencyMs }) => latencyMs);
  return latencyRow("produce to browser", samplesMs, all.filter(({ SEQ }, index) => SEQ !== index).length);
}

/** Runs in the page. Resolves once the query has started, with an array that then grows. */
async function follow(sql: string): Promise<Arrival[]> {
  const response = await fetch("/sql", { method: "POST", body: sql });
  if (!response.ok) throw new Error(await response.text());
  const arrivals: Arrival[] = [];
  let rest = "";
  const write = (chunk: string) => {
    const lines = (rest + chunk).split("\n");
    rest = lines.pop()!;
    for (const line of lines) {
      const { SEQ, SENT } = JSON.parse(line) as { SEQ?: number; SENT: number };
      if (SEQ !== undefined) arrivals.push({ SEQ, latencyMs: Date.now() - SENT });
    }
  };
  void response.body!.pipeThrough(new TextDecoderStream()).pipeTo(new WritableStream({ write }));
  return arrivals;
}
