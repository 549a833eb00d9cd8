/** The console's cost in a browser: main-thread time, frame times, and the delay until a change is visible. */
import type { Page } from "@playwright/test";
import { METRICS_SAMPLES } from "@vitrine/api";
import { Kafka, logLevel } from "kafkajs";
import { launchChromium } from "../tools/chromium.ts";
import { startCluster, type RunningCluster, waitFor } from "../fixtures/cluster/cluster.ts";
import { firstLoadBytes, PageCost } from "../fixtures/browser/page-cost.ts";
import { createTopic, json, produce } from "../fixtures/cluster/topics.ts";
import { writeWideTopic } from "../fixtures/cluster/wide-topic.ts";
import { addCpu, type CpuSeconds, watchCpu } from "./cpu-seconds.ts";
import { quantile } from "./percentiles.ts";
import { type Bench, type BenchRow, rounded } from "./result.ts";

const BUSY = { partitions: 200, recordsPerSecond: 2_000 } as const;
const WIDE = { partitions: 5_000, recordsPerSecond: 500 } as const;
const FLOW = { topics: 1_000, topicsPerGroup: 10, writeEveryMs: 2_000 } as const;
const SETTLE_MS = 3_000;
const WATCHED_SECONDS = 10;
const CHANGES = 100;

export interface Stage {
  readonly cluster: RunningCluster;
  readonly page: Page;
  /** Opens a console page and waits for it to settle. */
  readonly open: (path: string) => Promise<PageCost>;
}

/** Each workload gets a new cluster. */
const SHAPES: Readonly<Record<string, (stage: Stage) => Promise<readonly BenchRow[]>>> = {
  "first-load": firstLoad,
  busy: (stage) => watch(stage, BUSY, ["/topics/wide", "/live?q=wide"]),
  wide: (stage) => watch(stage, WIDE, ["/topics/wide", "/topics", "/live?q=wide"]),
  change,
  "data-flow": dataFlow,
  overview,
  idle,
};

export const consoleCost: Bench = {
  name: "console",
  title: "The console in a browser",
  shapes: Object.keys(SHAPES),
  async run(options) {
    const rows: BenchRow[] = [];
    const cpu: CpuSeconds[] = [];
    for (const [name, measure] of Object.entries(SHAPES)) {
      if (options.only !== null && !options.only.includes(name)) continue;
      options.log(`  ${name}`);
      const measured = await onStage(measure);
      rows.push(...measured.rows);
      cpu.push(measured.cpuSeconds);
    }
    return {
      method:
        `Headless Chromium without a GPU. Main-thread CPU time and frame intervals are measured over ${WATCHED_SECONDS} s. ` +
        `Change: from a record's acknowledgement until the page shows the new end offset, ${CHANGES} samples. ` +
        "Data flow: one producer writes to all topics, and frames are measured while the graph scrolls. " +
        "Overview: with the demo traffic and the demo pipeline running in the same tab. " +
        "Interactive: from navigation until the health status or the graph shows. JavaScript is the compressed size.",
      cpuSeconds: addCpu(cpu),
      rows,
    };
  },
};

export async function onStage(
  measure: (stage: Stage) => Promise<readonly BenchRow[]>,
): Promise<{ rows: readonly BenchRow[]; cpuSeconds: CpuSeconds }> {
  await using cluster = await startCluster();
  const browser = await launchChromium();
  try {
    const page = await browser.newPage({ locale: "en-US", viewport: { width: 1280, height: 800 } });
    // A checkout builds the console when its sources have changed.
    const fetchConsole = () => cluster.fetch("/", { headers: { accept: "text/html" } });
    await waitFor(async () => (await fetchConsole()).ok, { what: "the console to be built", timeoutMs: 120_000 });
    const cpu = watchCpu(cluster);
    const open = async (path: string) => {
      await page.goto(cluster.url);
      await page.waitForURL(/\/c\/[^/?]+/);
      const root = /^.*?\/c\/[^/]+/.exec(new URL(page.url()).pathname)![0];
      await page.goto(`${cluster.url}${root}${path}`);
      await page.locator("[data-testid=data-age][data-state=live]").waitFor();
      await page.waitForTimeout(SETTLE_MS);
      return PageCost.of(page);
    };
    return { rows: await measure({ cluster, page, open }), cpuSeconds: cpu.result() };
  } finally {
    await browser.close();
  }
}

async function firstLoad({ cluster, page }: Stage): Promise<readonly BenchRow[]> {
  const cost = await PageCost.of(page);
  await page.goto(cluster.url, { waitUntil: "commit" });
  await page.getByTestId("verdict-text").waitFor();
  const interactive = (await page.evaluate("performance.now()")) as number;
  const work = await cost.mainThreadMs();
  const figures = {
    "JavaScript kB": rounded((await firstLoadBytes(page)) / 1_000),
    "interactive ms": rounded(interactive),
    "main thread until interactive ms": rounded(work),
  };
  return [{ shape: "first visit", figures }];
}

async function watch(
  { cluster, open }: Stage,
  load: { readonly partitions: number; readonly recordsPerSecond: number },
  paths: readonly string[],
): Promise<readonly BenchRow[]> {
  const stop = await writeWideTopic(cluster, "wide", load);
  try {
    const rows: BenchRow[] = [];
    for (const path of paths) {
      const cost = await open(path);
      const work = await cost.mainThreadMsPerSecond(WATCHED_SECONDS);
      const frames = await cost.frameMs(WATCHED_SECONDS);
      rows.push({
        shape: `${load.partitions.toLocaleString("en-US")} partitions, ${load.recordsPerSecond.toLocaleString("en-US")} records/s: ${path.split("?")[0]}`,
        figures: { "main thread ms/s": rounded(work), "frame p95 ms": rounded(quantile(frames, 0.95)) },
      });
    }
    return rows;
  } finally {
    stop();
  }
}

async function change({ cluster, page, open }: Stage): Promise<readonly BenchRow[]> {
  await createTopic(cluster, "seen");
  await produce(cluster, "seen", "0");
  await open("/topics/seen");
  await page.evaluate(`{
    globalThis.seenAtMs = {};
    const cell = () => document.querySelector("[data-testid=log-end]")?.dataset.offset;
    new MutationObserver(() => (seenAtMs[cell()] ??= Date.now())).observe(document.body, { subtree: true, childList: true, characterData: true });
  }`);
  const waits: number[] = [];
  for (let at = 0; at < CHANGES; at++) {
    const end = (await produce(cluster, "seen", "next")) + 1;
    const writtenMs = Date.now();
    const seenMs = await page.evaluate(`new Promise((done) => {
      const look = () => (seenAtMs["${end}"] === undefined ? setTimeout(look, 50) : done(seenAtMs["${end}"]));
      look();
    })`);
    waits.push(Number(seenMs) - writtenMs);
    // Varies the delay, so that writes are not synchronized with the cluster's ticks.
    await page.waitForTimeout(200 + ((at * 37) % 250));
  }
  const figures = {
    "change p50 ms": rounded(quantile(waits, 0.5)),
    "change p99 ms": rounded(quantile(waits, 0.99)),
  };
  return [{ shape: "one record written", figures }];
}

/** Creates many topics with their groups, and writes to all of them until `cleanup` is disposed. */
async function writeManyTopics(cluster: RunningCluster, cleanup: AsyncDisposableStack) {
  const kafka = new Kafka({ brokers: cluster.bootstrapServers.split(","), logLevel: logLevel.NOTHING });
  const admin = cleanup.adopt(kafka.admin(), (client) => client.disconnect());
  const producer = cleanup.adopt(kafka.producer(), (client) => client.disconnect());
  await Promise.all([admin.connect(), producer.connect()]);
  const topics = Array.from({ length: FLOW.topics }, (_, n) => `topic-${String(n).padStart(4, "0")}`);
  await admin.createTopics({
    topics: topics.map((topic) => ({ topic, numPartitions: 1, replicationFactor: 1 })),
    waitForLeaders: false,
    timeout: 30_000,
  });
  await cluster.untilMetadataApplied();
  const write = () =>
    producer.sendBatch({ topicMessages: topics.map((topic) => ({ topic, messages: [{ value: "x" }] })) });
  await write();
  const groups = Map.groupBy(topics, (_, n) => `group-${Math.floor(n / FLOW.topicsPerGroup)}`);
  for (const [group, read] of groups)
    await cluster.json(
      `/groups/${group}/offsets`,
      json("PUT", Object.fromEntries(read.map((topic) => [topic, { 0: 0 }]))),
    );
  cleanup.adopt(
    setInterval(() => void write().catch(() => undefined), FLOW.writeEveryMs),
    clearInterval,
  );
  return { topics, groups };
}

async function idle({ cluster, open }: Stage): Promise<readonly BenchRow[]> {
  const topics = ["orders", "payments", "shipments"];
  for (const topic of topics) {
    await createTopic(cluster, topic, { partitions: 6 });
    await cluster.json(`/groups/${topic}-reader/offsets`, json("PUT", { [topic]: { 0: 0 } }));
  }
  const work = await (await open("")).mainThreadMsPerSecond(WATCHED_SECONDS);
  return [
    { shape: `${topics.length} idle topics and groups: Overview`, figures: { "main thread ms/s": rounded(work) } },
  ];
}

async function overview({ cluster, page, open }: Stage): Promise<readonly BenchRow[]> {
  await using cleanup = new AsyncDisposableStack();
  await open("");
  await page.getByTestId("demo-open").click();
  await page.getByTestId("demo-start").click();
  await page.waitForURL(/\/flow$/, { timeout: 120_000 });
  await page.getByTestId("nav-overview").click();
  await page.getByTestId("demo-choose").click();
  await page.getByTestId("traffic-start").click();
  const cost = await PageCost.of(page);
  const measure = async (shape: string): Promise<BenchRow> => {
    const work = await cost.mainThreadMsPerSecond(WATCHED_SECONDS);
    const frames = await cost.frameMs(WATCHED_SECONDS);
    return { shape, figures: { "main thread ms/s": rounded(work), "frame p95 ms": rounded(quantile(frames, 0.95)) } };
  };
  // The charts cost the most when they are full.
  await page.waitForTimeout(METRICS_SAMPLES * 1_000);
  const rows = [await measure("both demos: Overview")];
  const { topics, groups } = await writeManyTopics(cluster, cleanup);
  await page.getByText(/[\d,]{3,} more topics/).waitFor();
  await page.waitForTimeout(SETTLE_MS);
  return [
    ...rows,
    await measure(`both demos, ${topics.length.toLocaleString("en-US")} more topics, ${groups.size} groups: Overview`),
  ];
}

async function dataFlow({ cluster, page, open }: Stage): Promise<readonly BenchRow[]> {
  await using cleanup = new AsyncDisposableStack();
  const { topics, groups } = await writeManyTopics(cluster, cleanup);
  const cost = await open("/flow?problems=0");
  const untilCountMs = (text: string) =>
    page.evaluate<number>(`new Promise((done, fail) => {
      const count = () => document.querySelector("[data-testid=flow-count]")?.textContent;
      const check = () => (count()?.startsWith("${text}") ? done(performance.now()) : setTimeout(check, 5));
      setTimeout(() => fail(new Error("expected ${text}, but the graph has " + count())), 30_000);
      check();
    })`);
  const all = `${(topics.length + groups.size + 1).toLocaleString("en-US")} resources`;
  await untilCountMs(all);
  await page.reload({ waitUntil: "commit" });
  const interactiveMs = await untilCountMs(all);
  const work = await cost.mainThreadMsPerSecond(WATCHED_SECONDS);
  const scrolling = await page.evaluate<number>(
    `setInterval(() => document.querySelector("[data-testid=flow-graph]").scrollBy(0, 30), 16)`,
  );
  const frames = await cost.frameMs(WATCHED_SECONDS);
  await page.evaluate(`clearInterval(${scrolling}), oninput = (event) => (globalThis.typedMs = event.timeStamp), 0`);
  await page.getByTestId("flow-search").fill(topics.at(-1)!);
  const figures = {
    "interactive ms": rounded(interactiveMs),
    "main thread ms/s": rounded(work),
    "frame p95 ms": rounded(quantile(frames, 0.95)),
    "search ms": rounded((await untilCountMs("3 of")) - (await page.evaluate<number>("typedMs"))),
  };
  return [{ shape: `${FLOW.topics.toLocaleString("en-US")} connected topics, ${groups.size} groups: /flow`, figures }];
}
