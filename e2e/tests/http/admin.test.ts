/** Admin operations on a real cluster, through kafkajs where it supports them and through raw requests otherwise. */
import { randomUUID } from "node:crypto";
import type { WouldChangeConfig } from "@vitrine/api";
import { ClientConnection } from "@vitrine/kafka-connections";
import {
  ApiKey,
  newAlterClientQuotasRequest,
  newAlterPartitionReassignmentsRequest,
  newDescribeLogDirsRequest,
  newIncrementalAlterConfigsRequest,
} from "@vitrine/protocol/types";
import kafkajs, { type Admin, type LogEntry } from "kafkajs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startCluster, waitFor, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic, describeTopic } from "../../fixtures/cluster/topics.ts";
import { callJson } from "../../fixtures/http/json-call.ts";
import { findAnomalies, readAll, WriteLoad } from "../../fixtures/workloads/write-load.ts";

const { ConfigResourceTypes, Kafka, logLevel } = kafkajs;

const TOPIC = 2;
const BROKER = 4;
const SET = 0;

let cluster: RunningCluster;
let admin: Admin;
let wire: ClientConnection;
beforeAll(async () => {
  cluster = await startCluster();
  admin = new Kafka({ brokers: cluster.bootstrapServers.split(","), logLevel: logLevel.ERROR }).admin();
  await admin.connect();
  wire = await connect(0);
});
afterAll(async () => {
  wire?.close();
  await admin?.disconnect();
  await cluster?.stop();
});

function connect(at: number, clientId = "e2e-admin"): Promise<ClientConnection> {
  const [host, port] = cluster.ready.brokers[at]!.kafka.split(":") as [string, string];
  return ClientConnection.open({ host, port: Number(port), clientId });
}

async function set(type: number, name: string, configs: Readonly<Record<string, string>>): Promise<void> {
  const resource = {
    resourceType: type,
    resourceName: name,
    configs: Object.entries(configs).map(([key, value]) => ({ name: key, configOperation: SET, value })),
  };
  const request = newIncrementalAlterConfigsRequest({ resources: [resource] });
  const reply = await wire.request(ApiKey.IncrementalAlterConfigs, 1, request);
  expect(reply.responses).toEqual([expect.objectContaining({ errorCode: 0 })]);
}

test.each([
  ["delete", { "cleanup.policy": "compact" }, 3],
  ["delete", { "cleanup.policy": "delete, compact" }, 3],
  ["delete", { "min.compaction.lag.ms": 0 }, 0],
  ["compact", { "min.compaction.lag.ms": 0 }, 3],
  ["compact", { "min.compaction.lag.ms": null }, 3],
  ["compact", { "min.compaction.lag.ms": 7_200_000 }, 0],
  ["compact", { "delete.retention.ms": 1 }, 3],
  ["compact", { "cleanup.policy": "compact,delete" }, 0],
  ["compact", { "cleanup.policy": null, "delete.retention.ms": 1 }, 0],
])("with the policy %s, %j may delete %i records, which max_records must cover", async (policy, change, records) => {
  const path = `/topics/cleaned-${randomUUID()}`;
  await callJson(cluster, "PUT", path, { config: { "cleanup.policy": policy, "min.compaction.lag.ms": "3600000" } });
  await callJson(
    cluster,
    "POST",
    `${path}/records`,
    [1, 2, 3].map((value) => ({ key: "k", value })),
  );
  const patch = (query: string) => callJson<WouldChangeConfig>(cluster, "PATCH", `${path}/config?${query}`, change);
  const { status, body } = await patch("dry_run=1");
  expect([status, body.would_delete?.records ?? 0]).toEqual([200, records]);
  if (records > 0) expect((await patch(`max_records=${records - 1}`)).status).toBe(412);
  expect((await patch(`max_records=${records}`)).status).toBe(200);
});

test("a throttled reassignment under load loses nothing, reports progress, and removes the old replica", async () => {
  await createTopic(cluster, "moved", { assignments: { 0: [1, 2] } });
  // Four megabytes to reassign. The bulk is in the keys, because the final check counts values.
  const producer = new Kafka({
    brokers: cluster.bootstrapServers.split(","),
    logLevel: logLevel.ERROR,
  }).producer();
  await producer.connect();
  // An explicit partition saves kafkajs from hashing these keys, which takes a second each.
  const ballast = Array.from({ length: 40 }, (_, at) => ({
    key: "x".repeat(100_000),
    value: String(1_000_000 + at),
    partition: 0,
  }));
  for (const message of ballast) await producer.send({ topic: "moved", acks: -1, messages: [message] });
  await producer.disconnect();

  await set(BROKER, "", {
    "leader.replication.throttled.rate": "300000",
    "follower.replication.throttled.rate": "300000",
  });
  await set(TOPIC, "moved", {
    "leader.replication.throttled.replicas": "*",
    "follower.replication.throttled.replicas": "0:3",
  });
  const load = new WriteLoad(cluster, "moved", { partitions: 1 });
  await waitFor(() => load.acknowledgedCount > 0, { what: "the load to begin" });
  await admin.alterPartitionReassignments({
    topics: [{ topic: "moved", partitionAssignment: [{ partition: 0, replicas: [3, 2] }] }],
  });
  // At this rate, the two megabytes beyond the first fetch take seconds, so the reassignment is observable.
  const seen = await admin.listPartitionReassignments({ topics: [{ topic: "moved", partitions: [0] }] });
  expect(seen.topics.map(({ partitions }) => partitions)).toEqual([
    [{ partition: 0, replicas: [3, 2, 1], addingReplicas: [3], removingReplicas: [1] }],
  ]);
  const before = load.acknowledgedCount;
  await waitFor(() => load.acknowledgedCount > before + 20, { what: "writes to continue while the partition moves" });
  expect((await describeTopic(cluster, "moved")).partitions[0]!.replicas).toEqual([3, 2, 1]);

  await set(BROKER, "", {
    "leader.replication.throttled.rate": "100000000",
    "follower.replication.throttled.rate": "100000000",
  });
  await waitFor(async () => (await admin.listPartitionReassignments({})).topics.length === 0, {
    what: "the move to end",
  });
  await waitFor(async () => (await describeTopic(cluster, "moved")).partitions[0]!.isr.length === 2, {
    what: "both replicas",
  });
  const report = await load.stop();
  const { partitions } = await describeTopic(cluster, "moved");
  expect(partitions[0]).toMatchObject({ replicas: [3, 2], isr: expect.arrayContaining([2, 3]) });
  const read = await readAll(cluster, "moved", 0);
  expect(read.filter(({ value }) => value >= 1_000_000).map(({ value }) => value)).toEqual(
    ballast.map(({ value }) => Number(value)),
  );
  expect(
    findAnomalies(
      report,
      0,
      read.filter(({ value }) => value < 1_000_000),
    ),
  ).toEqual([]);
  const former = await connect(0);
  await waitFor(
    async () => {
      const dirs = await former.request(ApiKey.DescribeLogDirs, 4, newDescribeLogDirsRequest({ topics: null }));
      return dirs.results.every(({ topics }) => topics.every(({ name }) => name !== "moved"));
    },
    { what: "broker 1 to have nothing of the topic any more" },
  );
  former.close();
  // The reassignment has completed, so cancelling it returns NO_REASSIGNMENT_IN_PROGRESS.
  const nothing = await wire.request(
    ApiKey.AlterPartitionReassignments,
    0,
    newAlterPartitionReassignmentsRequest({
      topics: [{ name: "moved", partitions: [{ partitionIndex: 0, replicas: null }] }],
    }),
  );
  expect(nothing.responses[0]!.partitions[0]!.errorCode).toBe(85);
});

test("a client over its quota is throttled and reports it, and other clients are unaffected", async () => {
  await createTopic(cluster, "metered");
  const entity = [{ entityType: "client-id", entityName: "metered" }];
  const quota = (remove: boolean) =>
    wire.request(
      ApiKey.AlterClientQuotas,
      1,
      newAlterClientQuotasRequest({
        entries: [{ entity, ops: [{ key: "producer_byte_rate", value: 20_000, remove }] }],
      }),
    );
  expect((await quota(false)).entries[0]!.errorCode).toBe(0);
  const waits: Record<string, number[]> = {};
  const writer = async (clientId: string) => {
    const found: number[] = (waits[clientId] = []);
    const kafka = new Kafka({
      clientId,
      brokers: cluster.bootstrapServers.split(","),
      logLevel: logLevel.DEBUG,
      logCreator: () => (entry: LogEntry) => {
        const reported = /Client side throttling in effect for (\d+)ms/.exec(entry.log.message);
        if (reported) found.push(Number(reported[1]));
      },
    });
    const producer = kafka.producer();
    await producer.connect();
    for (let n = 0; n < 3; n++)
      await producer.send({ topic: "metered", acks: -1, messages: [{ value: "x".repeat(80_000) }] });
    await producer.disconnect();
  };
  await Promise.all([writer("metered"), writer("free")]);
  // Three 80 kB writes in a ten-second window are 24 kB/s, so the last exceeds the quota by a fifth.
  expect(waits["metered"]!.length).toBeGreaterThan(0);
  expect(Math.max(...waits["metered"]!)).toBeGreaterThan(500);
  expect(waits["free"]).toEqual([]);
  expect((await quota(true)).entries[0]!.errorCode).toBe(0);
});

test("an HTTP client far over its quota gets 429 from every process, and other clients are unaffected", async () => {
  await createTopic(cluster, "posted");
  const quota = (remove: boolean) =>
    wire.request(
      ApiKey.AlterClientQuotas,
      1,
      newAlterClientQuotasRequest({
        entries: [
          {
            entity: [{ entityType: "client-id", entityName: "vitrine-http" }],
            ops: [{ key: "producer_byte_rate", value: 1_000, remove }],
          },
        ],
      }),
    );
  expect((await quota(false)).entries[0]!.errorCode).toBe(0);
  const gateway = cluster.url;
  const ownHttp = cluster.ready.brokers[0]!.http;
  for (const base of [gateway, ownHttp]) {
    const post = () => fetch(new URL("/topics/posted/values", base), { method: "POST", body: "x".repeat(40_000) });
    const rejected = await waitFor(
      async () => {
        const response = await post();
        return response.status === 429 ? response : null;
      },
      { what: `429 at ${base}` },
    );
    expect(Number(rejected.headers.get("retry-after"))).toBeGreaterThan(1);
    expect(rejected.headers.get("ratelimit-policy")).toBe('"produce";q=1000;qu="content-bytes";w=1');
    expect(await rejected.json()).toMatchObject({
      kafka_code: 89,
      "violated-policies": ["produce"],
      side_effects: "none",
    });
    // Requests that transfer no records still succeed.
    expect((await fetch(new URL("/groups", base))).status).toBe(200);
  }
  const free = new Kafka({
    clientId: "free",
    brokers: cluster.bootstrapServers.split(","),
    logLevel: logLevel.ERROR,
  }).producer();
  await free.connect();
  await free.send({ topic: "posted", messages: [{ value: "x" }] });
  await free.disconnect();
  expect((await quota(true)).entries[0]!.errorCode).toBe(0);
  await waitFor(
    async () => (await fetch(new URL("/topics/posted/values", gateway), { method: "POST", body: "x" })).status === 201,
    { what: "writes to be accepted again" },
  );
});

test("connections beyond an IP address's rate quota are closed until the quota is removed", async () => {
  const quota = (remove: boolean) =>
    wire.request(
      ApiKey.AlterClientQuotas,
      1,
      newAlterClientQuotasRequest({
        entries: [
          {
            entity: [{ entityType: "ip", entityName: "127.0.0.1" }],
            ops: [{ key: "connection_creation_rate", value: 1, remove }],
          },
        ],
      }),
    );
  const describeRequest = newDescribeLogDirsRequest({ topics: [] });
  /** Returns whether a request on a new connection gets a response. */
  const canConnect = async (broker = 1) => {
    const client = await connect(broker, "knocking");
    const isIn = await client.request(ApiKey.DescribeLogDirs, 1, describeRequest).then(
      () => true,
      () => false,
    );
    client.close();
    return isIn;
  };
  expect(await canConnect()).toBe(true);
  expect((await quota(false)).entries[0]!.errorCode).toBe(0);
  // The quota allows an initial burst of ten connections.
  await waitFor(async () => !(await canConnect()), { what: "a connection to be closed" });
  // Existing connections stay open.
  expect((await quota(true)).entries[0]!.errorCode).toBe(0);
  await waitFor(() => canConnect(), { what: "connections to be let in again" });
  const bound = await connect(2, "bound");
  await set(BROKER, "3", { "max.connections.per.ip": "1" });
  // The controller has accepted the change, and broker 3 receives it through the metadata log.
  await waitFor(async () => !(await canConnect(2)), { what: "one more connection to be closed" });
  await expect(bound.request(ApiKey.DescribeLogDirs, 1, describeRequest)).resolves.toBeDefined();
  bound.close();
  await set(BROKER, "3", { "max.connections.per.ip": "2147483647" });
});

test("all configs are described, AlterConfigs replaces them, and changes apply immediately", async () => {
  await createTopic(cluster, "settled", { config: { "retention.ms": "1000000" } });
  const resource = { type: ConfigResourceTypes.TOPIC, name: "settled" };
  const reported = await admin.describeConfigs({ resources: [resource], includeSynonyms: true });
  const entry = (name: string) => reported.resources[0]!.configEntries.find((one) => one.configName === name)!;
  expect(entry("retention.ms")).toMatchObject({ configValue: "1000000", isDefault: false });
  expect(entry("cleanup.policy")).toMatchObject({ configValue: "delete", isDefault: true });
  await admin.alterConfigs({
    validateOnly: false,
    resources: [{ ...resource, configEntries: [{ name: "max.message.bytes", value: "1000" }] }],
  });
  const config = async () => (await describeTopic(cluster, "settled")).config;
  await waitFor(async () => (await config())["max.message.bytes"] === "1000", { what: "the change to be seen" });
  expect(await config()).toEqual({ "max.message.bytes": "1000" });
  const producer = new Kafka({ brokers: cluster.bootstrapServers.split(","), logLevel: logLevel.NOTHING }).producer({
    retry: { retries: 0 },
  });
  await producer.connect();
  const send = () => producer.send({ topic: "settled", acks: -1, messages: [{ value: "x".repeat(2_000) }] });
  await expect(send()).rejects.toThrow(/larger than|too large/i);
  await set(TOPIC, "settled", { "max.message.bytes": "10000" });
  await waitFor(async () => (await send())[0]!.errorCode === 0, { what: "a write that fits now" });
  await producer.disconnect();
  const [broker] = (
    await admin.describeConfigs({
      resources: [{ type: ConfigResourceTypes.BROKER, name: String(cluster.ready.brokers[0]!.id) }],
      includeSynonyms: false,
    })
  ).resources;
  expect(broker!.configEntries.length).toBeGreaterThan(300);
  expect(broker!.configEntries.find((one) => one.configName === "node.id")).toMatchObject({
    configValue: String(cluster.ready.brokers[0]!.id),
    readOnly: true,
  });
});
