/**
 * `attach --read-only` and the consumer lag metrics, against Apache Kafka. The tests run in order: first against a
 * cluster without internal topics, then with a schema, a group and a transaction.
 */
import { openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import { GroupTimes, LAG_SURVEY_LIMITS, surveyLag } from "@vitrine/operations";
import {
  ApiKey,
  newCreateTopicsRequest,
  newCreateTopicsRequestCreatableTopic,
  newInitProducerIdRequest,
  newMetadataRequest,
  newMetadataRequestMetadataRequestTopic,
} from "@vitrine/protocol/types";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { javaProgram } from "../../references/clients/available.ts";
import { KafkaTools } from "../../references/clients/kafka-tools.ts";
import { type Attached, attachTo } from "../../fixtures/cluster/attached.ts";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { type RunningKafka, startKafka } from "../../fixtures/kafka/kafka-peer.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { json } from "../../fixtures/cluster/topics.ts";

const SETTINGS = {
  // Kafka's default, with which one broker cannot create the topic.
  "share.coordinator.state.topic.replication.factor": "3",
  // No idle records, so that the end of the metadata log moves only when something changes.
  "metadata.max.idle.interval.ms": "0",
  "offsets.topic.num.partitions": "1",
  "transaction.state.log.num.partitions": "1",
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "allow.everyone.if.no.acl.found": "true",
};
const AGE_SECONDS = 600;
/** The only routes with another method than GET that a read-only server accepts. */
const READING = /\/(read|frames|search|decode|encode|session|tickets|sql|sql\/check)$/;
const VIEWS = ["cluster", "topics", "topic:orders", "quorum", "groups", "group:billing", "group:new", "transactions"];

const clientOf = (servers: string) =>
  new Kafka({ brokers: servers.split(","), logLevel: logLevel.NOTHING, retry: { initialRetryTime: 50, retries: 12 } });

/** Five records in each of three partitions, all AGE_SECONDS old. */
async function fillOrders(servers: string): Promise<void> {
  const admin = clientOf(servers).admin();
  const producer = clientOf(servers).producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await Promise.all([admin.connect(), producer.connect()]);
  await admin.createTopics({ topics: [{ topic: "orders", numPartitions: 3 }], waitForLeaders: false });
  const timestamp = String(Date.now() - AGE_SECONDS * 1000);
  // One request per partition: kafkajs repeats a whole request if one of its partitions has no leader yet.
  for (const partition of [0, 1, 2]) {
    const messages = Array.from({ length: 5 }, () => ({ key: "k", value: "v", partition, timestamp }));
    await producer.send({ topic: "orders", messages });
  }
  await Promise.all([admin.disconnect(), producer.disconnect()]);
}

async function commitOffsets(tools: KafkaTools): Promise<void> {
  const reset = (group: string, topic: string, offset: number) =>
    tools.run(
      "kafka-consumer-groups",
      `--reset-offsets --execute --group ${group} --topic ${topic} --to-offset ${offset}`.split(" "),
    );
  await reset("billing", "orders:0,1", 2);
  await reset("billing", "orders:2", 5);
  await reset("audit", "orders:0", 0);
}

/** The series of one metric: label values, joined by spaces, to the value. */
function seriesOf(page: string, name: string): Map<string, number> {
  const lines = page.matchAll(new RegExp(`^${name}(?:\\{(.*)\\})? (\\S+)$`, "gm"));
  const labelsOf = (text = "") => Array.from(text.matchAll(/"([^"]*)"/g), ([, value]) => value).join(" ");
  return new Map(Array.from(lines, ([, labels, value]) => [labelsOf(labels), Number(value)]));
}

async function expectLagAsKafkaReportsIt(url: string, tools: KafkaTools): Promise<void> {
  const output = await tools.run("kafka-consumer-groups", ["--describe", "--all-groups"]);
  const rows = output.matchAll(/^(\S+) +(orders) +(\d+) +\d+ +\d+ +(\d+)/gm);
  const described = new Map(Array.from(rows, ([, group, topic, at, lag]) => [`${group} ${topic} ${at}`, Number(lag)]));
  expect([...described.values()].toSorted((a, b) => a - b)).toEqual([0, 3, 3, 5]);
  const completePage = async () => {
    const text = await (await fetch(`${url}/metrics`)).text();
    const isComplete = seriesOf(text, "vitrine_consumer_lag_complete").get("") === 1;
    return isComplete && seriesOf(text, "vitrine_consumer_lag_seconds").size === described.size ? text : null;
  };
  const page = await waitFor(completePage, { what: "the lag of every partition", everyMs: 200 });
  expect(seriesOf(page, "vitrine_consumer_lag_records")).toEqual(described);
  const seconds = seriesOf(page, "vitrine_consumer_lag_seconds");
  expect(seconds.get("billing orders 2")).toBe(0);
  expect(seconds.get("billing orders 0")).toBeGreaterThanOrEqual(AGE_SECONDS);
  expect(seconds.get("billing orders 0")).toBeLessThan(2 * AGE_SECONDS);
}

describeWith(javaProgram("KafkaTools.java"), "attached read-only to Apache Kafka", ({ classPath }) => {
  let kafka: RunningKafka;
  let tools: KafkaTools;
  let attached: Attached;
  beforeAll(async () => {
    kafka = await startKafka(classPath, { brokers: 1, heap: "300m", settings: SETTINGS });
    tools = new KafkaTools(classPath, kafka.bootstrapServers);
    await fillOrders(kafka.bootstrapServers);
  });
  afterAll(async () => {
    tools?.stop();
    await attached?.stop();
    await kafka?.stop();
  });

  /** Any change moves the end of the metadata log or of a partition, internal topics included. */
  async function stateOfKafka() {
    const quorum = await tools.run("kafka-metadata-quorum", ["describe", "--status"]);
    return {
      metadataEnd: Number(/HighWatermark:\s+(\d+)/.exec(quorum)![1]),
      starts: await tools.run("kafka-get-offsets", ["--time", "earliest"]),
      ends: await tools.run("kafka-get-offsets", ["--time", "latest"]),
    };
  }

  const openEngine = () =>
    openKafkaEngine({
      bootstrap: [{ host: "127.0.0.1", port: kafka.brokers[0]!.port }],
      readOnly: true,
      tracksCluster: true,
    });

  /** Calls every operation of the OpenAPI document, and subscribes to views, records and a group. */
  async function useEverything(names: { topic: string; group: string; transaction: string }): Promise<void> {
    const values = new Map(Object.entries({ ...names, partition: "0", verb: "kill", key: "k", scenario: "leader" }));
    const { paths } = await attached.json<{ paths: Record<string, object> }>("/openapi.json");
    const operations = Object.entries(paths).flatMap(([path, item]) =>
      Object.keys(item).map((verb) => ({ path, verb })),
    );
    expect(operations.length).toBeGreaterThan(60);
    await Promise.all(
      operations.map(async ({ path, verb }) => {
        const url = path.replaceAll(/\{(\w+)\}/g, (_, name: string) => values.get(name) ?? "1");
        const reply = await attached.fetch(url, verb === "get" ? {} : json(verb.toUpperCase(), {}));
        if (verb === "get" || READING.test(path)) {
          expect(reply.status === 501 || (reply.status < 500 && reply.status !== 403), `${url}: ${reply.status}`).toBe(
            true,
          );
          await reply.body?.cancel();
        } else
          expect(await reply.json(), `${verb} ${url}`).toMatchObject({
            status: 403,
            type: expect.stringContaining("read-only"),
            side_effects: "none",
          });
      }),
    );
    const live = await LiveClient.open(attached.url);
    for (const view of VIEWS) live.send({ t: "sub", id: view, view });
    await live.each("snap", VIEWS);
    live.send({ t: "sub", id: "records", topics: ["orders"], from: "earliest" });
    await waitFor(() => live.offsetsOf("records").length === 5, { what: "records over the WebSocket" });
    live.send({ t: "sub", id: "member", topics: ["orders"], group: names.group });
    expect(JSON.stringify(await live.next("error", "member"))).toMatch(/"status":403.*--read-only/);
    for (const frame of [
      { t: "receive" },
      { t: "acknowledge", acknowledgements: [{ receipt: "x", action: "accept" }] },
    ]) {
      live.send({ ...frame, id: "job", queue: "orders" });
      expect(JSON.stringify(await live.next("error", "job"))).toMatch(/"status":403.*--read-only/);
    }
    live.terminate();
    const write = { t: "produce", id: 1, topic: "orders", writes: [{ body: '{"value":1}' }] };
    const written = await attached.fetch("/frames", json("POST", { frames: [write] }));
    expect(await written.text()).toMatch(/"status":403.*--read-only/);
    for (const registry of [attached.schemaRegistry, `${attached.url}/services/schema_registry`]) {
      expect((await fetch(`${registry}/subjects`)).status).toBe(200);
      const registered = await fetch(`${registry}/subjects/new-value/versions`, json("POST", { schema: '"int"' }));
      expect([registered.status, await registered.json()]).toMatchObject([403, { error_code: 40301 }]);
    }
    expect((await attached.fetch("/services/connect/connectors")).status).toBe(404);
  }

  test("nothing is created in a cluster without internal topics, by any route or by the engine itself", async () => {
    const before = await stateOfKafka();
    expect(before.ends).not.toContain("__");
    attached = await attachTo(kafka.bootstrapServers, ["--read-only"]);
    expect(await attached.json("/clusters")).toMatchObject({ data: [{ read_only: true }] });
    await useEverything({ topic: "orders", group: "new", transaction: "new" });
    await useEverything({ topic: "missing", group: "new", transaction: "new" });
    expect((await attached.fetch("/groups/new")).status).toBe(404);

    const engine = await openEngine();
    const to = { to: "controller", timeoutMs: 30_000 } as const;
    const topic = newCreateTopicsRequestCreatableTopic({ name: "new", numPartitions: 1, replicationFactor: 1 });
    const topics = [newMetadataRequestMetadataRequestTopic({ name: "new" })];
    const results = [
      await engine.call(ApiKey.CreateTopics, newCreateTopicsRequest({ topics: [topic] }), to),
      await engine.call(ApiKey.InitProducerId, newInitProducerIdRequest({ transactionalId: null }), to),
      await engine.call(ApiKey.Metadata, newMetadataRequest({ topics, allowAutoTopicCreation: true }), to),
    ];
    engine.close();
    for (const result of results) expect(result).toEqual({ ok: false, reason: "unserved" });
    expect(await stateOfKafka()).toEqual(before);
  });

  test("lag in /metrics is what kafka-consumer-groups reports, and limits are counted", async () => {
    await commitOffsets(tools);
    await expectLagAsKafkaReportsIt(attached.url, tools);
    const engine = await openEngine();
    const survey = async (limits: Partial<typeof LAG_SURVEY_LIMITS>) => {
      const options = { ...LAG_SURVEY_LIMITS, withinMs: 60_000, coordinator: null, ...limits };
      const { partitions, ...rest } = await surveyLag(engine, new GroupTimes(engine), options);
      return { groups: partitions.map(({ group }) => group), ...rest };
    };
    const cut = { isComplete: false, omitted: { limit: 1, timeout: 0, error: 0 } };
    expect(await survey({ groupsMax: 1 })).toEqual({ ...cut, groups: ["audit"] });
    expect(await survey({ partitionsMax: 2 })).toEqual({ ...cut, groups: ["audit", "billing"] });
    expect(await survey({ withinMs: 0 })).toMatchObject({ isComplete: false, groups: [], omitted: { timeout: 2 } });
    engine.close();
  });

  test("groups, schemas and decoded records can be read, and none of them changes", async () => {
    const writable = await attachTo(kafka.bootstrapServers);
    try {
      await fetch(`${writable.schemaRegistry}/subjects/bills-value/versions`, json("POST", { schema: '"long"' }));
      expect((await writable.fetch("/topics/bills/values?schema=latest", json("POST", 7))).status).toBe(201);
    } finally {
      await writable.stop();
    }
    const states = async () => tools.run("kafka-transactions", ["list"]);
    await waitFor(async () => !/Ongoing|Prepare/.test(await states()), { what: "the registry's transaction to end" });
    const before = await stateOfKafka();
    await useEverything({ topic: "orders", group: "billing", transaction: "vitrine-schema-registry" });
    await expect
      .poll(() => attached.json("/topics/bills/records?offset=earliest&value_format=schema"))
      .toMatchObject({ records: [{ value: 7 }] });
    const found = await fetch(`${attached.schemaRegistry}/subjects/bills-value`, json("POST", { schema: '"long"' }));
    expect(await found.json()).toMatchObject({ id: 1, version: 1 });
    expect(await stateOfKafka()).toEqual(before);
  });

  test("QK1 QK2 a cluster without a share state topic, or with share groups disabled, gives the reason", async () => {
    const writable = await attachTo(kafka.bootstrapServers);
    const receive = () => writable.json("/queues/orders/receive", { method: "POST" });
    try {
      await tools.run("kafka-features", ["disable", "--feature", "share.version"]);
      await expect
        .poll(() => tools.run("kafka-features", ["describe"]))
        .toMatch(/share\.version.*FinalizedVersionLevel: 0/);
      expect(await receive()).toMatchObject({ status: 501, detail: expect.stringContaining("share.version=0") });
      await tools.run("kafka-features", ["upgrade", "--feature", "share.version=1"]);
      await expect.poll(receive).toMatchObject({
        type: "/problems/share-state-unavailable",
        detail: expect.stringContaining("needs 3 brokers, and the cluster has 1"),
        side_effects: "none",
      });
    } finally {
      await writable.stop();
    }
  });

  test("groups can be read when ACLs hide __consumer_offsets", async () => {
    const acl = "--add --deny-principal User:ANONYMOUS --operation Describe --topic __consumer_offsets";
    await tools.run("kafka-acls", acl.split(" "));
    const isHidden = async () => (await attached.fetch("/topics/__consumer_offsets")).status === 403;
    await waitFor(isHidden, { what: "the topic to be hidden" });
    expect(await attached.json("/groups/billing/lag")).toMatchObject({ lag: 6 });
  });

  test("a Vitrine gateway and its broker export the same lag, beside a cluster attached read-only", async () => {
    const args = ["--brokers", "1", "--attach", `prod=${kafka.bootstrapServers}`, "--read-only"];
    await using own = await startCluster({ args });
    const ownTools = new KafkaTools(classPath, own.bootstrapServers);
    try {
      await fillOrders(own.bootstrapServers);
      await commitOffsets(ownTools);
      for (const url of [own.url, own.ready.brokers[0]!.http]) await expectLagAsKafkaReportsIt(url, ownTools);
    } finally {
      ownTools.stop();
    }
    await expectLagAsKafkaReportsIt(`${own.url}/clusters/prod`, tools);
    const remove = async (path: string) => (await own.fetch(path, { method: "DELETE" })).status;
    expect(await remove("/clusters/prod/topics/orders")).toBe(403);
    expect(await remove("/topics/orders")).toBeLessThan(300);
  });
});
