/** How long a page waits for the last records of one key, by the size of the topic and of its batches. */
import { randomUUID } from "node:crypto";
import { connect, type RecordsClient } from "@vitrine/live-client/browser";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { median } from "../percentiles.ts";
import { type Bench, type BenchRow, rounded } from "../result.ts";
import { measureReplays, REPLAY_METHOD } from "./key-replays.ts";
import { progressLine } from "./measure-feed.ts";

const WORKLOADS = [
  { name: "300k", records: 300_000, perRequest: 300 },
  { name: "3m", records: 3_000_000, perRequest: 300 },
  { name: "3m-large-batches", records: 3_000_000, perRequest: 9_000 },
];
const KEYS = 9_000;
const LAST = 20;
const LOOKUPS = 101;
const TEXT = "x".repeat(40);

export const keyHistory: Bench = {
  name: "key-history",
  title: "The history of a key",
  shapes: [...WORKLOADS.map(({ name }) => name), "reloads"],
  isScalable: true,
  async run(options) {
    const rows: BenchRow[] = [];
    for (const { name, records, perRequest } of WORKLOADS) {
      if (options.only?.includes(name) === false) continue;
      await using cluster = await startCluster({ args: ["--brokers", "1"] });
      const count = Math.ceil((records * options.scale) / perRequest) * perRequest;
      const topic = await filledTopic(cluster, count, perRequest);
      const shape = `${count.toLocaleString("en-US")} records, ${perRequest.toLocaleString("en-US")} per write`;
      rows.push({ shape, figures: await measure(cluster, topic, Math.min(LAST, Math.floor(count / KEYS))) });
      options.log(progressLine(rows.at(-1)!));
    }
    if (options.only?.includes("reloads") !== false) {
      for await (const row of measureReplays(options.scale)) {
        rows.push(row);
        options.log(progressLine(row));
      }
    }
    return {
      method:
        `One broker, and a topic with three partitions and ${KEYS.toLocaleString("en-US")} keys in turn, so each of a ` +
        `key's records is in another batch. The JavaScript client gets the last ${LAST} records of a key through the ` +
        `gateway. Medians of ${LOOKUPS} keys. The first lookup builds the index of the active file. ${REPLAY_METHOD}`,
      cpuSeconds: { brokers: null, gateway: null, client: null, reason: "it measures latency" },
      rows,
    };
  },
};

async function filledTopic(cluster: RunningCluster, count: number, perRequest: number): Promise<string> {
  const topic = `rooms-${randomUUID().slice(0, 8)}`;
  await createTopic(cluster, topic, { partitions: 3, replication: 1 });
  let next = 0;
  const writeRest = async () => {
    while (next < count) {
      const records = Array.from({ length: perRequest }, () => `{"key":"room-${next++ % KEYS}","value":"${TEXT}"}`);
      await cluster.json(`/topics/${topic}/records`, { method: "POST", body: `[${records.join()}]` });
    }
  };
  await Promise.all([writeRest(), writeRest(), writeRest()]);
  return topic;
}

async function measure(cluster: RunningCluster, topic: string, expected: number): Promise<BenchRow["figures"]> {
  const client = connect(cluster.url);
  using stack = new DisposableStack();
  stack.defer(() => client.close());
  let [wrong, lastKey] = [0, 0];
  const timesMs = async (count: number, lookUp: (key: string) => Promise<number>) => {
    const times: number[] = [];
    while (times.length < count) {
      const startMs = performance.now();
      if ((await lookUp(`room-${lastKey++}`)) < expected) wrong++;
      times.push(performance.now() - startMs);
    }
    return rounded(median(times));
  };
  const history = async (key: string) => (await client.history(topic, { filter: { key }, limit: LAST })).records.length;
  return {
    "first lookup ms": await timesMs(1, history),
    "history() ms": await timesMs(LOOKUPS, history),
    "subscribe() ms": await timesMs(LOOKUPS, (key) => countUntilCaughtUp(client, topic, key)),
    wrong,
  };
}

function countUntilCaughtUp(client: RecordsClient, topic: string, key: string): Promise<number> {
  return new Promise((resolve, reject) => {
    let count = 0;
    const end = () => {
      subscription.close();
      resolve(count);
    };
    const onRecords = ({ length }: readonly unknown[]) => {
      if ((count += length) >= LAST) end();
    };
    const subscription = client.subscribe(topic, onRecords, {
      from: -LAST,
      filter: { key },
      onCaughtUp: end,
      onError: ({ detail }) => reject(new Error(detail)),
    });
  });
}
