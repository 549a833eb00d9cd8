/** The longest write pause while three hosts are upgraded from the previous release, and restarted once more. */
import { PREVIOUS_RELEASE } from "@vitrine/core";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Agent, request } from "undici";
import { waitFor } from "../fixtures/cluster/cluster.ts";
import { jsonLines, RollingHosts, SLOWLY, upgradePrerequisites } from "../fixtures/cluster/rolling-hosts.ts";
import { type Bench, type BenchOptions, type BenchRow, rounded, skipped } from "./result.ts";

const PARTITIONS = [0, 1, 2];
const INTERVAL_MS = 20;
const STEADY_WRITES = 20;
const CLIENTS = [
  { stage: "idempotent", topic: "sales", title: "librdkafka, idempotent" },
  { stage: "transactional", topic: "payments", title: "librdkafka, transactions" },
  { stage: "http", topic: "posts", title: "HTTP" },
];

/** An event of rolling_clients.py. */
interface Write {
  readonly stage: string;
  readonly shop: number;
  readonly atMs: number;
  readonly seenMs: number;
}

export const rollingUpgrade: Bench = {
  name: "rolling-upgrade",
  title: "Rolling upgrade",
  shapes: CLIENTS.map(({ stage }) => stage),
  async run(options) {
    const found = upgradePrerequisites();
    if (!found.ok) return skipped(found.reason, options);
    const rows: BenchRow[] = [];
    for (const client of CLIENTS.filter(({ stage }) => options.only?.includes(stage) ?? true)) {
      const results: Awaited<ReturnType<typeof runRound>>[] = [];
      while (results.length < (options.repeat ?? 1)) results.push(await runRound(client, found, options));
      const figures = {
        "longest pause in the upgrade ms": rounded(Math.max(...results.map(({ pausesMs }) => pausesMs[0]!))),
        "longest pause in the restart ms": rounded(Math.max(...results.map(({ pausesMs }) => pausesMs[1]!))),
        acknowledged: results.reduce((sum, { acknowledged }) => sum + acknowledged, 0),
        wrong: results.reduce((sum, { wrong }) => sum + wrong, 0),
      };
      rows.push({ shape: client.title, figures });
    }
    return {
      method:
        `Three secured hosts on one machine are upgraded from ${PREVIOUS_RELEASE} ` +
        "with `down`, `host` and `wait`, and then " +
        `restarted in the same way. Each client writes to ${PARTITIONS.length} partitions every ${INTERVAL_MS} ms. ` +
        "Each has a run of its own, because the hosts share the cores, and all clients together saturate two. " +
        "librdkafka has its default backoffs, and aborts every third transaction; the HTTP client moves to the next " +
        "gateway after an error. Pause: the longest time between two acknowledgements, commits or deliberate aborts " +
        "for one partition, including the return of the preferred leaders. Wrong: acknowledged records that are lost " +
        "or duplicated, and aborted ones that are visible.",
      cpuSeconds: { brokers: null, gateway: null, client: null, reason: "the processes are replaced during the run" },
      rows,
    };
  },
};

async function runRound(
  { stage, topic }: (typeof CLIENTS)[number],
  { earlier, python }: { earlier: string; python: string },
  options: BenchOptions,
) {
  await using cluster = new RollingHosts();
  await cluster.open(earlier);
  for (const client of CLIENTS) await cluster.json("PUT", `/topics/${client.topic}`, { partitions: PARTITIONS.length });
  await using writers = stage === "http" ? await httpWriters(cluster) : kafkaWriters(cluster, python, stage);
  const untilSteady = async () => {
    const fromMs = Date.now();
    const isSteady = () => {
      const fresh = writers.writes().filter(({ seenMs }) => seenMs > fromMs);
      return PARTITIONS.every((partition) => fresh.filter(({ shop }) => shop === partition).length >= STEADY_WRITES);
    };
    await waitFor(isSteady, { what: "steady writes", ...SLOWLY });
    return Date.now();
  };
  const marksMs = [await untilSteady()];
  const steps: { name: string; startMs: number }[] = [];
  const step = (name: string, run: () => Promise<unknown>) => {
    steps.push({ name, startMs: Date.now() });
    options.log(`  ${name}`);
    return run();
  };
  for (const phase of ["upgrade", "restart"]) {
    for (const [index, host] of cluster.hosts.entries()) {
      await step(`${phase}: stopping host ${index + 1}`, () => cluster.command(host, "down"));
      await step(`${phase}: starting host ${index + 1}`, () => cluster.start(host));
    }
    await step(`${phase}: leaders return`, () => cluster.untilLeadersReturn(topic));
    marksMs.push(await untilSteady());
  }
  await writers[Symbol.asyncDispose]();
  const reader = await cluster.kafkaClients(python, 0, `read:${topic}`).finished;
  const stored = Map.groupBy(jsonLines<Write>(reader.stdout), ({ shop, atMs }) => `${shop}:${atMs}`);
  const own = writers.writes();
  const pauses = PARTITIONS.flatMap((partition) =>
    own
      .filter(({ shop }) => shop === partition)
      .map(({ seenMs }, index, all) => ({ endMs: seenMs, ms: seenMs - (all[index - 1]?.seenMs ?? seenMs) })),
  );
  const longestMs = (fromMs: number, toMs = Infinity) =>
    pauses.filter(({ endMs }) => endMs > fromMs && endMs <= toMs).reduce((longest, { ms }) => Math.max(longest, ms), 0);
  const byStep = steps.map(({ startMs }, index) => Math.round(longestMs(startMs, steps[index + 1]?.startMs)));
  options.log(`  ${stage}, the longest pause that ended in each step: ${byStep.join(", ")} ms`);
  const copiesOf = ({ shop, atMs }: Write) => stored.get(`${shop}:${atMs}`)?.length ?? 0;
  return {
    pausesMs: [0, 1].map((phase) => longestMs(marksMs[phase]!, marksMs[phase + 1])),
    acknowledged: own.filter((write) => write.stage === stage).length,
    wrong: own.filter((write) => copiesOf(write) !== (write.stage === "aborted" ? 0 : 1)).length,
  };
}

function kafkaWriters(cluster: RollingHosts, python: string, stage: string) {
  const producer = cluster.kafkaClients(python, INTERVAL_MS, stage);
  return {
    writes: () => jsonLines<Write>(producer.stdout()),
    async [Symbol.asyncDispose]() {
      producer.child.stdin.end();
      const timer = setTimeout(() => producer.child.kill(), SLOWLY.timeoutMs);
      const { code, stderr } = await producer.finished;
      clearTimeout(timer);
      if (code !== 0) throw new Error(`the producer failed: ${stderr}`);
    },
  };
}

/** One writer per partition, each of which starts at another gateway. */
async function httpWriters(cluster: RollingHosts) {
  const { hosts, port, security } = cluster;
  const token = (await cluster.command(hosts[0]!, "tokens", "create", "b")).trim();
  const dispatcher = new Agent({ connect: { ca: readFileSync(join(security, "ca.pem")) } });
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const acknowledged: Write[] = [];
  const stop = new AbortController();
  const writers = PARTITIONS.map(async (shop) => {
    for (let [atMs, gateway] = [0, shop]; !stop.signal.aborted; atMs++) {
      const url = `https://${hosts[gateway % hosts.length]}:${port}/topics/posts/records`;
      const body = JSON.stringify({ partition: shop, value: { shop, atMs } });
      const response = await request(url, { method: "POST", headers, body, dispatcher }).catch(() => null);
      await response?.body.dump();
      if (response?.statusCode === 201) acknowledged.push({ stage: "http", shop, atMs, seenMs: Date.now() });
      else gateway++;
      await delay(INTERVAL_MS);
    }
  });
  return {
    writes: () => acknowledged,
    async [Symbol.asyncDispose]() {
      stop.abort();
      await Promise.all(writers);
      await dispatcher.destroy();
    },
  };
}
