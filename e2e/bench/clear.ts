/** The time of POST /clear between two tests. */
import { startCluster, waitFor } from "../fixtures/cluster/cluster.ts";
import { runSql } from "../fixtures/http/sql-client.ts";
import { median } from "./percentiles.ts";
import { type Bench, rounded } from "./result.ts";

const ROUNDS = 30;
const TOPICS = Array.from({ length: 10 }, (_, index) => `topic-${index}`);
const RECORDS = Array.from({ length: 30 }, (_, value) => ({ key: `key-${value}`, value }));

export const clear: Bench = {
  name: "clear",
  title: "Clearing a test cluster",
  async run({ repeat }) {
    const rounds = repeat ?? ROUNDS;
    return {
      method:
        `${TOPICS.length} topics of 3 partitions, with ${RECORDS.length} new records each, and one group whose member ` +
        `has read none of them. The first ${rounds} clears of a new ephemeral cluster.`,
      cpuSeconds: { brokers: null, gateway: null, client: null },
      rows: [
        { shape: "One broker", figures: await measure(1, rounds) },
        { shape: "Three brokers", figures: await measure(3, rounds) },
        { shape: "One broker, SQL with 4 aggregates", figures: await measure(1, rounds, 4) },
        { shape: "Three brokers, SQL with 4 aggregates", figures: await measure(3, rounds, 4) },
      ],
    };
  },
};

async function measure(brokers: number, rounds: number, queryCount = 0) {
  const args = ["--brokers", String(brokers), ...TOPICS.map((topic) => `--topic=${topic}:3`)];
  await using cluster = await startCluster({ ephemeral: true, args });
  const post = async (path: string, body?: object) => {
    const response = await cluster.fetch(path, { method: "POST", ...(body && { body: JSON.stringify(body) }) });
    const text = await response.text();
    if (!response.ok) throw new Error(`POST ${path} returned ${response.status}: ${text}`);
  };
  await post("/groups/service/members", { topics: TOPICS });
  const tables = TOPICS.slice(0, queryCount).map((topic, index) => ({ topic, name: `counts_${index}` }));
  for (const { topic, name } of tables)
    await runSql(
      cluster,
      `CREATE STREAM ${name}_in (k STRING KEY, n INT)
         WITH (KAFKA_TOPIC = '${topic}', VALUE_FORMAT = 'JSON', WRAP_SINGLE_VALUE = false);
       CREATE TABLE ${name} AS SELECT n, COUNT(*) AS seen FROM ${name}_in GROUP BY n`,
    );
  const timesMs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    await Promise.all(TOPICS.map((topic) => post(`/topics/${topic}/records`, RECORDS)));
    for (const { name } of tables) {
      const isComplete = async () => (await runSql(cluster, `SELECT * FROM ${name}`)).length === RECORDS.length;
      await waitFor(isComplete, { what: `the rows of ${name}` });
    }
    const startMs = performance.now();
    await post("/clear");
    timesMs.push(performance.now() - startMs);
  }
  return { "median ms": rounded(median(timesMs)), "slowest ms": rounded(Math.max(...timesMs)) };
}
