/** The rate of writes that depend on their key's version, beside plain writes and JetStream. */
import type { ReadReply } from "@vitrine/api";
import { connect } from "@vitrine/live-client/browser";
import { Pool } from "undici";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { cell } from "../comparison-tables.ts";
import { median } from "../percentiles.ts";
import { type Bench, rounded, skipped } from "../result.ts";
import { settle } from "../settle.ts";
import { RECORD_BYTES } from "./deliveries.ts";
import { CALLERS, findJetStream, saturate, startJetStream } from "./durable-feeds.ts";
import { clusterPids, TOPIC } from "./feeds.ts";
import { progressLine } from "./measure-feed.ts";

const KEYS = 1_000_000;
const ROUNDS = 3;
const ROUND_SECONDS = 3;
const FILL_KEYS_PER_STEP = 2_000;
/** A prime, so that consecutive writes go to keys that are far apart in the log, and every key has its turn. */
const KEY_STRIDE = 7_919;
const VALUE = "x".repeat(RECORD_BYTES);

/** Resolves to the new version. Without `version`, the write is unconditional. */
type Write = (key: number, version?: string) => Promise<string>;

interface Side {
  readonly shape: string;
  readonly pids: readonly number[];
  /** By key. The transports of one topic share it. */
  readonly versions: string[];
  readonly write: Write;
}

export const conditionalWrites: Bench = {
  name: "conditional-writes",
  title: "Conditional writes",
  shapes: ["vitrine-writes", "jetstream-writes"],
  isScalable: true,
  async run(options) {
    const { only, scale } = options;
    const keyCount = FILL_KEYS_PER_STEP * Math.ceil((KEYS * scale) / FILL_KEYS_PER_STEP);
    const nats = only?.includes("jetstream-writes") === false ? null : findJetStream();
    if (nats?.ok === false) return skipped(nats.reason, options);
    await using stack = new AsyncDisposableStack();
    const sides: Side[] = [];
    if (only?.includes("vitrine-writes") !== false) {
      const cluster = stack.use(await startCluster({ args: ["--brokers", "3"] }));
      for (const partitions of [1, 3]) {
        options.log(`  writing ${cell(keyCount)} keys to Vitrine, partitions: ${partitions}`);
        sides.push(...(await vitrineSides(stack, cluster, partitions, keyCount)));
      }
    }
    if (nats !== null) {
      options.log(`  writing ${cell(keyCount)} keys to JetStream`);
      sides.push(await jetStreamSide(stack, nats.path, keyCount));
    }
    const repeat = options.repeat ?? ROUNDS;
    const rows = [];
    for (const side of sides) {
      await settle(sides);
      rows.push({ shape: side.shape, figures: await measure(side, repeat) });
      options.log(progressLine(rows.at(-1)!));
    }
    return {
      method:
        `${cell(keyCount)} keys with values of ${RECORD_BYTES} bytes, three replicas, and an fsync before each ` +
        `acknowledgement. ${CALLERS} callers each wait for their write. Each write replaces another key, spread over ` +
        `the whole log. JetStream ${nats?.version ?? ""} has a subject per key and checks ` +
        "`Nats-Expected-Last-Subject-Sequence`. The first conditional write to a Vitrine topic loads its keys. " +
        `Medians of ${repeat} alternating rounds of ${ROUND_SECONDS} s, after a warm-up round. \`wrong\` counts ` +
        "writes with an outdated version that were accepted.",
      cpuSeconds: { brokers: null, gateway: null, client: null },
      rows,
    };
  },
};

async function measure({ versions, write }: Side, repeat: number) {
  let lastKey = 0;
  const writeNext = async (isConditional: boolean) => {
    const key = (lastKey = (lastKey + KEY_STRIDE) % versions.length);
    versions[key] = await write(key, isConditional ? versions[key] : undefined);
  };
  const before = [...versions];
  const startMs = performance.now();
  await writeNext(true);
  const firstMs = performance.now() - startMs;
  const [plain, conditional]: [number[], number[]] = [[], []];
  for (let round = 0; round <= repeat; round++) {
    plain.push(await saturate(() => writeNext(false), CALLERS, ROUND_SECONDS));
    conditional.push(await saturate(() => writeNext(true), CALLERS, ROUND_SECONDS));
  }
  const changedKeys = before.keys().filter((key) => before[key] !== versions[key]);
  const outdated = await Promise.allSettled(changedKeys.take(CALLERS).map((key) => write(key, before[key])));
  const [plainRate, conditionalRate] = [median(plain.slice(1)), median(conditional.slice(1))];
  return {
    "plain writes/s": rounded(plainRate),
    "conditional writes/s": rounded(conditionalRate),
    "conditional, % of plain": Math.round((100 * conditionalRate) / plainRate),
    "first conditional write, ms": rounded(firstMs),
    wrong: outdated.filter(({ status }) => status === "fulfilled").length,
  };
}

function* fillSteps(keyCount: number): Generator<number[]> {
  for (let first = 0; first < keyCount; first += FILL_KEYS_PER_STEP)
    yield Array.from({ length: FILL_KEYS_PER_STEP }, (_, at) => first + at);
}

async function vitrineSides(
  stack: AsyncDisposableStack,
  cluster: RunningCluster,
  partitions: number,
  keyCount: number,
): Promise<Side[]> {
  const topic = `${TOPIC}-${partitions}`;
  await createTopic(cluster, topic, { partitions });
  for (const keys of fillSteps(keyCount)) {
    const body = JSON.stringify(keys.map((key) => ({ key: String(key), value_text: VALUE })));
    await cluster.json(`/topics/${topic}/records`, { method: "POST", body });
  }
  const versions = Array.from({ length: keyCount }, () => "");
  for (let [start, count] = ["offset=earliest", 0]; count < keyCount;) {
    const { records, next } = await cluster.json<ReadReply>(`/topics/${topic}/records?versions=1&limit=5000&${start}`);
    if (records.length === 0) throw new Error(`${topic} has only ${count} of ${keyCount} records`);
    for (const { key, version } of records) versions[Number(key)] = version!;
    [start, count] = [`cursor=${next}`, count + records.length];
  }
  const client = stack.adopt(connect(cluster.url), (opened) => opened.close());
  const pool = stack.adopt(new Pool(new URL(cluster.url).origin, { connections: CALLERS }), (one) => one.destroy());
  const writes: Record<string, Write> = {
    async WebSocket(key, version) {
      const [range] = await client.produce(topic, {
        key: String(key),
        value: VALUE,
        ...(version && { ifMatch: version }),
      });
      return range!.version!;
    },
    async HTTP(key, version) {
      const path = `/topics/${topic}/values?key=${key}`;
      const response = await pool.request({ method: "POST", path, body: VALUE, headers: { "if-match": version } });
      const text = await response.body.text();
      if (response.statusCode !== 201) throw new Error(`POST ${path} returned ${response.statusCode}: ${text}`);
      return String(response.headers["etag"]).slice(1, -1);
    },
  };
  return Object.entries(writes).map(([transport, write]) => ({
    shape: `Vitrine, ${partitions} partition${partitions === 1 ? "" : "s"}, ${transport}`,
    pids: clusterPids(cluster),
    versions,
    write,
  }));
}

async function jetStreamSide(stack: AsyncDisposableStack, program: string, keyCount: number): Promise<Side> {
  const { pids, request } = await startJetStream(stack, program, [`${TOPIC}.*`]);
  const write: Write = async (key, version) => {
    const header = version === undefined ? "" : `Nats-Expected-Last-Subject-Sequence: ${version}`;
    return String((JSON.parse(await request(`${TOPIC}.${key}`, VALUE, { header })) as { seq: number }).seq);
  };
  const versions: string[] = [];
  for (const keys of fillSteps(keyCount)) versions.push(...(await Promise.all(keys.map((key) => write(key)))));
  return { shape: "JetStream, WebSocket", pids, versions, write };
}
