/** The cycles of `pnpm churn` and `pnpm soak`. Each removes what it creates, so it should leave nothing behind. */
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { Kafka, logLevel } from "kafkajs";
import { type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";

export const CHURN_TOPIC = "churn";
const REQUESTS_PER_CYCLE = 10;
const CONCURRENCY = 8;

/** `name` is unique to the cycle. */
type Cycle = (cluster: RunningCluster, name: string) => Promise<void>;

export const CYCLES = new Map<string, Cycle>([
  ["requests", requests],
  ["connections", connections],
  ["groups", groups],
  ["topics", topics],
]);

/** Creates the topic that the cycles share. */
export async function createChurnTopic(cluster: RunningCluster): Promise<void> {
  await createTopic(cluster, CHURN_TOPIC, { partitions: 3, config: { "retention.ms": "10000", "segment.ms": "1000" } });
}

/** Runs cycles of one kind at full speed. `round` keeps their names apart from those of other calls. */
export async function runCycles(
  cluster: RunningCluster,
  { kind, round, cycles }: { readonly kind: string; readonly round: number; readonly cycles: number },
): Promise<void> {
  let started = 0;
  const run = async () => {
    while (started < cycles) await CYCLES.get(kind)!(cluster, `churn-${kind}-${round}-${started++}`);
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, run));
}

async function requests(cluster: RunningCluster): Promise<void> {
  for (let count = 0; count < REQUESTS_PER_CYCLE; count++) {
    await call(cluster, `/topics/${CHURN_TOPIC}/values`, json("POST", count));
    await call(cluster, `/topics/${CHURN_TOPIC}/records?offset=-3`);
  }
}

async function connections(cluster: RunningCluster, name: string): Promise<void> {
  const request = get(`${cluster.url}/topics/${CHURN_TOPIC}/records`, { headers: { accept: "text/event-stream" } });
  const [response] = (await once(request, "response")) as [IncomingMessage];
  response.on("error", () => {}).resume();
  const client = await subscribe(cluster, CHURN_TOPIC);
  const brokers = cluster.bootstrapServers.split(",");
  const producer = new Kafka({ clientId: name, brokers, logLevel: logLevel.NOTHING }).producer();
  await producer.connect();
  await producer.send({ topic: CHURN_TOPIC, messages: [{ key: name, value: name }] });
  await producer.disconnect();
  await client.next("records");
  client.terminate();
  request.destroy();
}

async function groups(cluster: RunningCluster, name: string): Promise<void> {
  const member = `/groups/${name}/members/m`;
  await call(cluster, `/groups/${name}/members`, json("POST", { topics: [CHURN_TOPIC], member: "m" }));
  await call(cluster, `${member}/records?limit=1&wait=200ms`);
  await call(cluster, `${member}/commit`, json("POST", {}));
  await call(cluster, member, { method: "DELETE" });
  const isGone = async () => {
    const response = await cluster.fetch(`/groups/${name}`, { method: "DELETE" });
    await response.text();
    return response.ok || response.status === 404;
  };
  await waitFor(isGone, { what: `the group ${name} to be deleted` });
}

async function topics(cluster: RunningCluster, name: string): Promise<void> {
  await createTopic(cluster, name);
  const client = await subscribe(cluster, name);
  await call(cluster, `/topics/${name}/values`, json("POST", 1));
  await client.next("records");
  await call(cluster, `/topics/${name}`, { method: "DELETE" });
  client.terminate();
}

async function subscribe(cluster: RunningCluster, topic: string): Promise<LiveClient> {
  const client = await LiveClient.open(cluster.url);
  client.send({ t: "sub", id: "view", view: `topic:${topic}` });
  client.send({ t: "sub", id: "records", topics: [topic], credit: "auto" });
  await client.next("subbed", "records");
  return client;
}

export async function call(cluster: RunningCluster, path: string, init?: RequestInit): Promise<void> {
  const response = await cluster.fetch(path, init);
  const text = await response.text();
  if (!response.ok) throw new Error(`${init?.method ?? "GET"} ${path} returned ${response.status}: ${text}`);
}
