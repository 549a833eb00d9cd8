/** What pages that reload together cost the broker's main thread, and the writers of another topic. */
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { connect, type RecordsClient } from "@vitrine/live-client/browser";
import { startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { median, quantile } from "../percentiles.ts";
import { type BenchRow, rounded } from "../result.ts";

const TOPIC = "tokens";
const KEYS = 500;
const RECORDS_PER_KEY = 300;
const PAGES = 30;
const ROUNDS = 20;
const WARM_UP_ROUNDS = 3;
/** These run without the writer. */
const CPU_ROUNDS = 3;
const WRITE_INTERVAL_MS = 5;

export const REPLAY_METHOD =
  `In the last rows, ${PAGES} pages connect at once to a topic with ${RECORDS_PER_KEY} records for each of ${KEYS} ` +
  `interleaved keys, and each reads another key, or the whole state. Another topic gets a write every ` +
  `${WRITE_INTERVAL_MS} ms. Its p99 is of the writes during ${ROUNDS} such reloads, and during equally long pauses.`;

function subscribe(client: RecordsClient, key: string, from: string, expected: number): Promise<boolean> {
  return new Promise((resolve) => {
    let count = 0;
    client.subscribe(TOPIC, ({ length }) => void (count += length), {
      from,
      filter: { key },
      onCaughtUp: () => resolve(count === expected),
      onError: () => resolve(false),
    });
  });
}

/** Each resolves to whether the page got all its records. */
const LOADS: Record<string, (client: RecordsClient, key: string) => Promise<boolean>> = {
  "subscribe()": (client, key) => subscribe(client, key, "earliest", RECORDS_PER_KEY),
  // The cost of the connections alone, for comparison.
  "no replay": (client, key) => subscribe(client, key, "latest", 0),
  "history()": async (client, key) =>
    (await client.history(TOPIC, { filter: { key }, limit: RECORDS_PER_KEY })).records.length === RECORDS_PER_KEY,
  "latest()": async (client) => (await client.latest(TOPIC)).records.length === KEYS,
};

export async function* measureReplays(scale: number): AsyncGenerator<BenchRow> {
  await using cluster = await startCluster({ args: ["--brokers", "1"] });
  for (const topic of [TOPIC, "other"]) await createTopic(cluster, topic, { partitions: 1, replication: 1 });
  const body = JSON.stringify(Array.from({ length: KEYS }, (_, at) => ({ key: `chat-${at}`, value: "x".repeat(40) })));
  for (let at = 0; at < RECORDS_PER_KEY; at++) await cluster.json(`/topics/${TOPIC}/records`, { method: "POST", body });
  const workerData = { url: `${cluster.url}/topics/other/values`, intervalMs: WRITE_INTERVAL_MS };
  await using writer = new Worker(new URL("./steady-writer-main.ts", import.meta.url), { workerData });
  const { pid } = cluster.ready.brokers[0]!;
  const during = async (work: () => Promise<unknown>) => {
    const startMs = performance.now();
    writer.postMessage("start");
    await work();
    const tookMs = performance.now() - startMs;
    writer.postMessage("stop");
    const [writesMs] = (await once(writer, "message")) as [number[]];
    return { tookMs, writesMs };
  };
  let lastKey = 0;
  for (const [name, load] of Object.entries(LOADS)) {
    let wrong = 0;
    const reload = async () => {
      const client = connect(cluster.url);
      if (!(await load(client, `chat-${lastKey++ % KEYS}`).finally(() => client.close()))) wrong++;
    };
    const reloadAll = () => Promise.all(Array.from({ length: PAGES }, reload));
    const rounds: Record<"busy" | "quiet", Awaited<ReturnType<typeof during>>>[] = [];
    for (let round = -WARM_UP_ROUNDS; round < ROUNDS * scale; round++) {
      const busy = await during(reloadAll);
      const quiet = await during(() => sleep(busy.tookMs));
      if (round >= 0) rounds.push({ busy, quiet });
    }
    const p99Ms = (phase: "busy" | "quiet") =>
      rounded(
        quantile(
          rounds.flatMap((round) => round[phase].writesMs),
          0.99,
        ),
      );
    const startCpuMs = mainThreadMs(pid);
    for (let round = 0; round < CPU_ROUNDS; round++) await reloadAll();
    const cpuMs = (mainThreadMs(pid) - startCpuMs) / CPU_ROUNDS / PAGES;
    const figures = {
      "all pages ms": rounded(median(rounds.map(({ busy }) => busy.tookMs))),
      "main thread ms per page": Number.isNaN(cpuMs) ? null : rounded(cpuMs),
      "write p99 ms": p99Ms("busy"),
      "write p99 in pauses ms": p99Ms("quiet"),
      wrong,
    };
    yield { shape: `${PAGES} reloads with ${name}`, figures };
  }
}

/** NaN except on Linux. */
function mainThreadMs(pid: number): number {
  const path = `/proc/${pid}/task/${pid}/schedstat`;
  return existsSync(path) ? Number.parseInt(readFileSync(path, "utf8"), 10) / 1e6 : Number.NaN;
}
