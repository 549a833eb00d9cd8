/** Schema Registry start-up time and lookup latency with many schemas. */
import { Kafka } from "kafkajs";
import { Pool } from "undici";
import { type Attached, attachTo } from "../fixtures/cluster/attached.ts";
import { type RunningCluster, startCluster } from "../fixtures/cluster/cluster.ts";
import { createTopic } from "../fixtures/cluster/topics.ts";
import { watchCpu } from "./cpu-seconds.ts";
import { median, quantile } from "./percentiles.ts";
import { type Bench, type BenchOptions, type BenchRow, rounded } from "./result.ts";

const ROUNDS = 3;
const SCHEMAS = 100_000;
const VERSIONS = 5;
const AT_ONCE = 1_000;
const LOOKUPS = 2_000;
const TOPIC = "_schemas";

interface Round {
  readonly firstResponseMs: number;
  readonly byIdMs: readonly number[];
  readonly latestMs: readonly number[];
}

export const schemaRegistry: Bench = {
  name: "schema-registry",
  title: "Schema Registry",
  async run(options) {
    await using cluster = await startCluster({ args: ["--brokers", "1"] });
    const cpu = watchCpu(cluster);
    const rows = [await measure(cluster, 0, options)];
    await writeSchemas(cluster);
    rows.push(await measure(cluster, SCHEMAS, options));
    return {
      method:
        `Avro schemas in ${SCHEMAS / VERSIONS} subjects with ${VERSIONS} versions each are preloaded into \`${TOPIC}\`. The first response ` +
        `includes starting the registry process (median of ${options.repeat ?? ROUNDS}). Then ${LOOKUPS} sequential lookups run over one ` +
        "connection; a lookup of the latest version first checks the topic for changes.",
      cpuSeconds: cpu.result(),
      rows,
    };
  },
};

async function measure(cluster: RunningCluster, schemas: number, options: BenchOptions): Promise<BenchRow> {
  const rounds: Round[] = [];
  for (let at = 0; at < (options.repeat ?? ROUNDS); at++) {
    // Each attached gateway starts a new registry on the same topic.
    const attached = await attachTo(cluster.bootstrapServers);
    try {
      rounds.push(await measureLookups(attached, schemas));
    } finally {
      await attached.stop();
    }
  }
  const shape = `${schemas.toLocaleString("en-US")} schemas`;
  const [byId, latest] = [rounds.flatMap(({ byIdMs }) => byIdMs), rounds.flatMap(({ latestMs }) => latestMs)];
  const figure = (values: readonly number[], at: number) =>
    values.length === 0 ? null : rounded(quantile(values, at));
  const figures = {
    "first response ms": rounded(median(rounds.map(({ firstResponseMs }) => firstResponseMs))),
    "by id p50 ms": figure(byId, 0.5),
    "by id p99 ms": figure(byId, 0.99),
    "latest version p50 ms": figure(latest, 0.5),
    "latest version p99 ms": figure(latest, 0.99),
  };
  options.log(`  ${shape}: ${JSON.stringify(figures)}`);
  return { shape, figures };
}

async function measureLookups({ schemaRegistry: url }: Attached, schemas: number): Promise<Round> {
  const pool = new Pool(url, { connections: 1 });
  const request = async (path: string) => {
    const beganMs = performance.now();
    const { statusCode, body } = await pool.request({ method: "GET", path });
    const text = await body.text();
    if (statusCode !== 200) throw new Error(`GET ${path} returned ${statusCode}: ${text.slice(0, 500)}`);
    return performance.now() - beganMs;
  };
  try {
    const firstResponseMs = await request("/subjects?limit=1");
    const byIdMs: number[] = [];
    const latestMs: number[] = [];
    for (let at = 0; at < (schemas === 0 ? 0 : LOOKUPS); at++) {
      // Scattered ids avoid cache hits from the previous lookup.
      const id = 1 + ((at * 7_919) % schemas);
      byIdMs.push(await request(`/schemas/ids/${id}`));
      latestMs.push(await request(`/subjects/${subjectOf(id)}/versions/latest`));
    }
    return { firstResponseMs, byIdMs, latestMs };
  } finally {
    await pool.close();
  }
}

async function writeSchemas(cluster: RunningCluster): Promise<void> {
  await createTopic(cluster, TOPIC, { partitions: 1, replication: 1, config: { "cleanup.policy": "compact" } });
  const producer = new Kafka({ brokers: cluster.bootstrapServers.split(","), logLevel: 0 }).producer();
  await producer.connect();
  for (let from = 1; from <= SCHEMAS; from += AT_ONCE)
    await producer.send({ topic: TOPIC, messages: Array.from({ length: AT_ONCE }, (_, at) => recordOf(from + at)) });
  await producer.disconnect();
}

function subjectOf(id: number): string {
  return `topic-${Math.floor((id - 1) / VERSIONS)}-value`;
}

function recordOf(id: number) {
  const subject = subjectOf(id);
  const version = ((id - 1) % VERSIONS) + 1;
  const fields = Array.from({ length: version }, (_, at) => ({ name: `field${at}`, type: "long", default: 0 }));
  const schema = JSON.stringify({ type: "record", name: `Order${id}`, namespace: "shop", fields });
  return {
    key: JSON.stringify({ keytype: "SCHEMA", subject, version, magic: 1 }),
    value: JSON.stringify({ subject, version, id, schema, deleted: false }),
  };
}
