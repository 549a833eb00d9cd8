/**
 * What it costs to read a log again, by the size of the batches in which it was written. curl, a page and most services
 * write one record at a time, and each record is then a batch of its own.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { ClusterReply } from "@vitrine/api";
import { randomBelow, seededRandom } from "@vitrine/core";
import { type RunningCluster, startCluster, waitFor } from "../fixtures/cluster/cluster.ts";
import * as topics from "../fixtures/cluster/topics.ts";
import { jsonLines, runSql } from "../fixtures/http/sql-client.ts";
import { CpuMeter, untilIdle } from "./cpu-seconds.ts";
import { createTopic, startTargets, type Target } from "./kafka-targets.ts";
import { median } from "./percentiles.ts";
import { type Bench, type BenchOptions, type BenchRow, rounded, skipped } from "./result.ts";

const RECORDS = 200_000;
const BACKLOG_RECORDS = 600_000;
const ROUNDS = 3;
const BACKLOG_WARM_UP_ROUNDS = 2;
/** Each key is written several times, as in a topic of changing state. */
const KEYS = 10_000;
const FOLLOWER = 3;
const KCAT_TIMEOUT_MS = 600_000;
const IDLE_WAIT_MS = 10_000;

/** librdkafka's settings for the two ways of writing. */
const LARGE_BATCHES = ["linger.ms=50", "batch.size=1000000"];
const SINGLE_RECORDS = ["linger.ms=0", "batch.num.messages=1"];

const BACKLOGS = [
  { name: "backlog-tiny-batches", title: "6 partitions, 1 KB batches", partitions: 6, batchBytes: 1_000 },
  { name: "backlog-300", title: "300 partitions, 16 KB batches", partitions: 300, batchBytes: 16_384 },
];

const WORK = {
  kcat: "kcat reads them: broker CPU",
  search: "A search that finds nothing",
  count: "`SELECT COUNT(*)`",
  latest: "The first `GET /latest`",
  follower: "A restarted follower is in sync",
};
type Seconds = Record<keyof typeof WORK, number>;

/** A file of orders, with a key and a value on each line. */
interface Orders {
  readonly path: string;
  readonly count: number;
}

export const replay: Bench = {
  name: "replay",
  title: "Replaying a log",
  shapes: ["one-per-batch", ...BACKLOGS.map(({ name }) => name)],
  isScalable: true,
  async run(options) {
    if (!(await kcat(["-V"]).then(Boolean, () => false))) return skipped("kcat is not installed", options);
    using stack = new DisposableStack();
    const dir = stack.adopt(mkdtempSync(join(tmpdir(), "vitrine-replay-")), (path) =>
      rmSync(path, { recursive: true }),
    );
    const isSelected = (name: string) => options.only?.includes(name) !== false;
    const orders = writeOrders(join(dir, "orders"), Math.ceil(RECORDS * options.scale));
    const backlog = writeOrders(join(dir, "backlog"), Math.ceil(BACKLOG_RECORDS * options.scale));
    const rows = isSelected("one-per-batch") ? await compareBatchSizes(orders, options) : [];
    for (const shape of BACKLOGS) if (isSelected(shape.name)) rows.push(await compareBacklog(shape, backlog, options));
    return {
      method:
        `kcat writes ${orders.count.toLocaleString("en-US")} JSON orders of about 330 bytes with ` +
        `${KEYS.toLocaleString("en-US")} keys to one partition, in batches of 1 MB or one per batch, ` +
        "while a follower is down. Each round has new topics. A backlog is " +
        `${backlog.count.toLocaleString("en-US")} such orders that kcat reads again and again, on a cluster of ` +
        `its own. Medians of ${options.repeat ?? ROUNDS} alternating rounds after a warm-up, in seconds.`,
      cpuSeconds: { brokers: null, gateway: null, client: null, reason: "the rows have the CPU time that matters" },
      rows,
    };
  },
};

function writeOrders(path: string, count: number): Orders {
  const random = seededRandom(1);
  const below = (limit: number) => randomBelow(random, limit);
  const item = () => ({
    sku: `SKU-${10_000 + below(5_000)}`,
    quantity: 1 + below(4),
    price: (100 + below(9_899)) / 100,
  });
  const lines = Array.from({ length: count }, (_, at) => {
    const order = {
      id: Array.from({ length: 5 }, () => below(2 ** 30).toString(16)).join("-"),
      customer: `customer-${below(100_000)}`,
      status: ["placed", "paid", "shipped"][below(3)],
      created: 1_800_000_000_000 + 7 * at,
      currency: "EUR",
      items: [item(), item(), item()],
    };
    return `k${at % KEYS}\t${JSON.stringify(order)}\n`;
  });
  writeFileSync(path, lines.join(""));
  return { path, count };
}

async function kcat(args: readonly string[], settings: readonly string[] = []): Promise<string> {
  const all = [...args, ...settings.flatMap((setting) => ["-X", setting])];
  return (await promisify(execFile)("kcat", all, { maxBuffer: 1 << 26, timeout: KCAT_TIMEOUT_MS })).stdout;
}

async function produce(servers: string, topic: string, { path }: Orders, settings: readonly string[]): Promise<void> {
  const args = ["-P", "-q", "-b", servers, "-t", topic, "-K", "\t", "-l", path];
  await kcat(args, [...settings, "queue.buffering.max.messages=1000000", "socket.nagle.disable=true"]);
}

function requireCount(what: string, found: unknown, expected: number): void {
  if (found !== expected) throw new Error(`${what} was ${JSON.stringify(found)} instead of ${expected}`);
}

/** The CPU seconds that the brokers take to serve the whole topic to kcat. */
async function consumeCpuSeconds(servers: string, pids: readonly number[], topic: string, { count }: Orders) {
  await untilIdle(pids, IDLE_WAIT_MS);
  const cpu = new CpuMeter();
  for (const pid of pids) cpu.watch(pid);
  const args = ["-C", "-q", "-b", servers, "-t", topic, "-o", "beginning", "-c", String(count), "-f", "."];
  const dots = await kcat(args, ["queued.min.messages=1000000", "queued.max.messages.kbytes=1000000"]);
  requireCount("the number of records that kcat read", dots.length, count);
  return cpu.total() ?? Number.NaN;
}

async function compareBatchSizes(orders: Orders, options: BenchOptions): Promise<BenchRow[]> {
  await using cluster = await startCluster({ args: ["--brokers", "3"] });
  const [large, single]: [Seconds[], Seconds[]] = [[], []];
  for (let round = 0; round <= (options.repeat ?? ROUNDS); round++) {
    large.push(await measureRound(cluster, `large_${round}`, orders, LARGE_BATCHES));
    single.push(await measureRound(cluster, `single_${round}`, orders, SINGLE_RECORDS));
    const shown = (all: Seconds[]) => Object.values(all.at(-1)!).map(rounded).join(" ");
    options.log(`  ${round === 0 ? "warm-up" : `round ${round}`}: large ${shown(large)}; single ${shown(single)}`);
  }
  return (Object.keys(WORK) as (keyof Seconds)[]).map((work) => {
    const [inLarge, inSingle] = [large, single].map((all) => median(all.slice(1).map((one) => one[work])));
    const figures = { "in large batches": rounded(inLarge!), "one per batch": rounded(inSingle!) };
    return { shape: WORK[work], figures: { ...figures, ratio: rounded(inSingle! / inLarge!) } };
  });
}

async function measureRound(
  cluster: RunningCluster,
  topic: string,
  orders: Orders,
  settings: readonly string[],
): Promise<Seconds> {
  const control = async (action: string) => {
    const response = await cluster.control(`/brokers/${FOLLOWER}/${action}`);
    if (!response.ok) throw new Error(`${action} returned ${response.status}: ${await response.text()}`);
  };
  const untilInSync = (replicas: number) =>
    waitFor(async () => (await topics.describeTopic(cluster, topic)).partitions[0]!.isr.length === replicas, {
      what: `${replicas} in-sync replicas`,
      everyMs: 20,
    });
  const brokerPids = async () =>
    (await cluster.json<ClusterReply>("/cluster")).processes.flatMap(({ id, pid }) =>
      cluster.ready.brokers.some((broker) => broker.id === id) && pid !== null ? [pid] : [],
    );
  const timed = async (work: () => Promise<unknown>) => {
    await untilIdle(await brokerPids(), IDLE_WAIT_MS);
    const startMs = performance.now();
    await work();
    return (performance.now() - startMs) / 1_000;
  };

  await topics.createTopic(cluster, topic, { assignments: { 0: [1, 2, FOLLOWER] } });
  await control("kill");
  await untilInSync(2);
  await produce(cluster.ready.brokers[0]!.kafka, topic, orders, settings);
  const follower = await timed(() => Promise.all([control("restart"), untilInSync(3)]));
  const kcatSeconds = await consumeCpuSeconds(cluster.bootstrapServers, await brokerPids(), topic, orders);
  const search = await timed(async () => {
    const lines = await Array.fromAsync(jsonLines(await cluster.fetch(`/topics/${topic}/search?filter=absent-word`)));
    requireCount("the number of searched records", Reflect.get(lines.at(-1)!["search"]!, "looked"), orders.count);
  });
  const count = await timed(async () => {
    const [row] = await runSql(cluster, `SELECT COUNT(*) AS n FROM \`${topic}\``);
    requireCount("COUNT(*)", row?.["N"], orders.count);
  });
  const latest = await timed(async () => {
    const { records } = await cluster.json<{ records?: unknown[] }>(`/topics/${topic}/latest`);
    requireCount("the number of keys", records?.length, Math.min(KEYS, orders.count));
  });
  await cluster.fetch(`/topics/${topic}`, { method: "DELETE" });
  return { kcat: kcatSeconds, search, count, latest, follower };
}

async function compareBacklog(
  shape: (typeof BACKLOGS)[number],
  orders: Orders,
  options: BenchOptions,
): Promise<BenchRow> {
  await using targets = await startTargets(3, options);
  const seconds = new Map<Target, number[]>(targets.all.map((target) => [target, []]));
  // With acks=all, Apache Kafka replicates a connection's batches one at a time. On a slow machine, the last of 200,000
  // batches then expire in kcat's queue. Only the reads are measured, and the warm-up waits for the followers.
  const settings = ["acks=1", "linger.ms=10", `batch.size=${shape.batchBytes}`];
  for (const target of targets.all) {
    await createTopic(target, shape.name, { partitions: shape.partitions, replication: 3 });
    await produce(target.bootstrapServers, shape.name, orders, settings);
  }
  for (let round = 0; round < BACKLOG_WARM_UP_ROUNDS + (options.repeat ?? ROUNDS); round++)
    for (const [{ name, bootstrapServers, pids }, all] of seconds) {
      all.push(await consumeCpuSeconds(bootstrapServers, pids, shape.name, orders));
      options.log(`  ${shape.name}, ${name}: ${all.at(-1)} CPU-s`);
    }
  const [vitrine, kafka] = Array.from(seconds.values(), (all) => median(all.slice(BACKLOG_WARM_UP_ROUNDS)));
  const compared = kafka !== undefined && { Kafka: rounded(kafka), ratio: rounded(vitrine! / kafka) };
  return { shape: `Backlog in ${shape.title}: broker CPU`, figures: { Vitrine: rounded(vitrine!), ...compared } };
}
