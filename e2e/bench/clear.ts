/** The time of POST /clear between two tests. */
import { startCluster } from "../fixtures/cluster/cluster.ts";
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
      ],
    };
  },
};

async function measure(brokers: number, rounds: number) {
  const args = ["--brokers", String(brokers), ...TOPICS.map((topic) => `--topic=${topic}:3`)];
  await using cluster = await startCluster({ ephemeral: true, args });
  const post = async (path: string, body?: object) => {
    const response = await cluster.fetch(path, { method: "POST", ...(body && { body: JSON.stringify(body) }) });
    const text = await response.text();
    if (!response.ok) throw new Error(`POST ${path} returned ${response.status}: ${text}`);
  };
  await post("/groups/service/members", { topics: TOPICS });
  const timesMs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    await Promise.all(TOPICS.map((topic) => post(`/topics/${topic}/records`, RECORDS)));
    const startMs = performance.now();
    await post("/clear");
    timesMs.push(performance.now() - startMs);
  }
  return { "median ms": rounded(median(timesMs)), "slowest ms": rounded(Math.max(...timesMs)) };
}
