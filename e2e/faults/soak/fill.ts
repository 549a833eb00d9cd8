/** Fills a cluster's bounded histories, which would otherwise fill during a soak and look like a leak. */
import type { HistoryReply } from "@vitrine/api";
import { errorFromCode } from "@vitrine/core";
import { Admin } from "@vitrine/kafka-client";
import { openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import { ClientConnection } from "@vitrine/kafka-connections";
import { ApiKey, newCreateTopicsRequest, newIncrementalAlterConfigsRequest } from "@vitrine/protocol/types";
import { DELETED_TOPICS_MAX } from "../../../packages/metadata/src/index.ts";
import { type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { json } from "../../fixtures/cluster/topics.ts";
import { call, CHURN_TOPIC, CYCLES, runCycles } from "./churn-cycles.ts";

const TOPICS_PER_ROUND = 100;
const CONCURRENCY = 100;
const CHANGES_PER_CONNECTION = 15;
const CHANGES_PER_ROUND = CONCURRENCY * CHANGES_PER_CONNECTION;
/** With this metadata, their commits overflow the batches that each partition of `__consumer_offsets` caches. */
const GROUPS = 2_000;
const COMMIT_METADATA = "m".repeat(4_000);
const TOPIC_RESOURCE = 2;
const CYCLES_PER_ROUND = 50;
const TIMEOUT_MS = 60_000;

/**
 * Deletes as many topics as a cluster remembers, which also overflows the event history. It then changes a config until
 * every process has dropped those large batches from its metadata history, which leaves it full of small ones like the
 * soak's. Call `createChurnTopic` first.
 */
export async function fillHistories(cluster: RunningCluster, signal: AbortSignal): Promise<void> {
  const addresses = cluster.ready.brokers.map(({ kafka }) => new URL(`kafka://${kafka}`));
  const bootstrap = addresses.map(({ hostname, port }) => ({ host: hostname, port: Number(port) }));
  const engine = await openKafkaEngine({ bootstrap });
  const admin = new Admin(engine);
  try {
    for (let count = 0; count < DELETED_TOPICS_MAX && !signal.aborted; count += TOPICS_PER_ROUND)
      await churnTopics(cluster, admin, count, TOPICS_PER_ROUND);
    await inParallel(GROUPS, (index) => churnGroup(admin, `soak-filled-group-${index}`));
    console.error("the histories of events and deleted topics are full");
    const { last } = await historyOf(cluster.url);
    for (let count = 0; !signal.aborted && (await retains(cluster, last!.at)); count += CHANGES_PER_ROUND) {
      await inParallel(CONCURRENCY, (index) => changeConfig(bootstrap[0]!, count + index * CHANGES_PER_CONNECTION));
      // Without deletions, the history's images would share one list of deleted topics.
      await churnTopics(cluster, admin, DELETED_TOPICS_MAX + count, 1);
    }
    if (signal.aborted) return;
    console.error("the metadata history is full");
    await replaceEvents(cluster, signal);
  } finally {
    engine.close();
  }
}

/** The soak's events and audit entries are larger than those of config changes, so they would add memory for hours. */
async function replaceEvents(cluster: RunningCluster, signal: AbortSignal): Promise<void> {
  const startMs = Date.now();
  for (let round = 0; !signal.aborted && (await oldestEventMs(cluster)) < startMs; round++) {
    const kinds = round === 0 ? [...CYCLES.keys()] : ["groups", "topics"];
    await Promise.all(kinds.map((kind) => runCycles(cluster, { kind, round, cycles: CYCLES_PER_ROUND })));
  }
}

async function oldestEventMs({ url, ready }: RunningCluster): Promise<number> {
  const oldestOf = async (server: string) => {
    const response = await fetch(new URL("/cluster/events?from=earliest&limit=1", server));
    return ((await response.json()) as { data: [{ ts: number }] }).data[0].ts;
  };
  return Math.min(...(await Promise.all([url, ...ready.brokers.map(({ http }) => http)].map(oldestOf))));
}

async function churnTopics(cluster: RunningCluster, admin: Admin, first: number, length: number): Promise<void> {
  const names = Array.from({ length }, (_, index) => `soak-filled-topic-${first + index}`);
  const topics = names.map((name) => ({ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }));
  const request = newCreateTopicsRequest({ topics, timeoutMs: TIMEOUT_MS });
  const created = await admin.engine.call(ApiKey.CreateTopics, request, { to: "controller", timeoutMs: TIMEOUT_MS });
  if (!created.ok || created.body.topics.some(({ errorCode }) => errorCode !== 0))
    throw new Error(`cannot create topics: ${JSON.stringify(created)}`);
  await waitFor(() => call(cluster, `/topics/${names.at(-1)}`).then(() => true), { what: "the new topics" });
  // The gateway remembers its sequence for each partition that it has written to.
  await Promise.all(names.map((name) => call(cluster, `/topics/${name}/values`, json("POST", 1))));
  await admin.deleteTopicsById(created.body.topics.map(({ topicId }) => topicId));
}

async function churnGroup(admin: Admin, id: string): Promise<void> {
  await admin.alterOffsets(id, [
    { topic: CHURN_TOPIC, partition: 0, offset: 0, leaderEpoch: -1, metadata: COMMIT_METADATA },
  ]);
  await admin.deleteGroup(id);
}

/** On its own connection, because a broker serves the requests of one in turn. */
async function changeConfig(broker: { host: string; port: number }, first: number): Promise<void> {
  const connection = await ClientConnection.open({ ...broker, connectTimeoutMs: TIMEOUT_MS });
  try {
    for (let index = first; index < first + CHANGES_PER_CONNECTION; index++) {
      const configs = [{ name: "max.message.bytes", configOperation: 0, value: String(2 ** 20 + index) }];
      const resources = [{ resourceType: TOPIC_RESOURCE, resourceName: CHURN_TOPIC, configs }];
      const request = newIncrementalAlterConfigsRequest({ resources });
      const { responses } = await connection.request(ApiKey.IncrementalAlterConfigs, 1, request);
      const error = errorFromCode(responses[0]!.errorCode);
      if (error.name !== "NONE" && !error.retriable) throw new Error(`cannot change a config: ${error.name}`);
    }
  } finally {
    connection.close();
  }
}

async function inParallel(count: number, run: (index: number) => Promise<void>): Promise<void> {
  let started = 0;
  const work = async () => {
    while (started < count) await run(started++);
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
}

/** Whether any process still has this offset in its metadata history. */
async function retains({ url, ready }: RunningCluster, offset: number): Promise<boolean> {
  for (const server of [url, ...ready.brokers.map(({ http }) => http)])
    if ((await historyOf(server)).first!.at < offset) return true;
  return false;
}

async function historyOf(server: string): Promise<HistoryReply> {
  // Without steps, which the server would have to replay.
  return (await (await fetch(new URL("/cluster/history?before=1", server))).json()) as HistoryReply;
}
