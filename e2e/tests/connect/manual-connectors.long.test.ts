/**
 * Every connector configuration in the manual runs as printed against real servers. Only addresses and paths change.
 */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { GetObjectCommand, ListObjectsV2Command } from "@aws-sdk/client-s3";
import { createClient } from "@redis/client";
import SqliteFile from "better-sqlite3";
import mqtt from "mqtt";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from "vitest";
import { type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import {
  API_ORDER,
  manualServerPrograms,
  type ManualServers,
  startManualServers,
} from "../../fixtures/manual/manual-servers.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import { createTopic, json, topicNames } from "../../fixtures/cluster/topics.ts";
import { PAGE_NAMES, pageText, sectionsOf } from "../../fixtures/manual/manual-blocks.ts";

type Configuration = Readonly<Record<string, string>>;

/** The JSON blocks with a connector class or transforms, named by page and heading: `connectors.md#file-sink`. */
const BLOCKS = PAGE_NAMES.flatMap((page) =>
  [...sectionsOf(pageText(page), "#+")].flatMap(([anchor, text]) =>
    Array.from(text.matchAll(/```json\n([\s\S]*?)```/g), ([, block = ""]) => block)
      .filter((block) => /"(?:connector\.class|transforms)":/.test(block))
      .map((block) => [`${page}#${anchor}`, JSON.parse(block) as Configuration] as const),
  ),
);
const PRINTED = new Map<string, Configuration>(BLOCKS);

const ORDER = { id: 7, item: "lamp" };
const ORDER_LINE = `${JSON.stringify(ORDER)}\n`;

let servers: ManualServers;
let connect: ConnectClient;
const running: string[] = [];
let connectorCount = 0;

/** Starts one connector from these blocks; a block of transforms follows the connector that it is added to. */
async function run(...blocks: readonly (string | Configuration)[]): Promise<void> {
  const settings = blocks.flatMap((block) => Object.entries(typeof block === "string" ? PRINTED.get(block)! : block));
  const name = `manual-${++connectorCount}`;
  await connect.create(name, Object.fromEntries(settings.map(([setting, value]) => [setting, servers.local(value)])));
  running.push(name);
}

async function produce(topic: string, records: readonly object[], cluster = servers.east): Promise<void> {
  await createTopic(cluster, topic, { replication: 1 });
  expect((await cluster.fetch(`/topics/${topic}/records`, json("POST", records))).ok).toBe(true);
}

async function recordsOf(topic: string, query = ""): Promise<readonly unknown[]> {
  const path = `/topics/${topic}/records?offset=earliest${query}`;
  return (await servers.east.json<{ records: unknown[] }>(path)).records;
}

const eventually = <T>(read: () => T) => expect.poll(read, { timeout: 90_000, interval: 100 });
const firstRecord = (topic: string, query = "") => eventually(async () => (await recordsOf(topic, query))[0]);
const write = (path: string, content: string) => writeFileSync(servers.local(path), content);
const fileText = (path: string) => eventually(() => readFileSync(servers.local(path), "utf8"));
const rows = (sql: string) => eventually(async () => (await servers.shop.query(sql)).rows as unknown[]);

async function createOrdersTable(): Promise<void> {
  await servers.shop.query("CREATE TABLE orders (id int PRIMARY KEY, total numeric(10, 2) NOT NULL)");
  await servers.shop.query("INSERT INTO orders VALUES (7, 12.50)");
}

async function redisClient() {
  const client = await createClient({ url: servers.local("redis://127.0.0.1:6379") }).connect();
  onTestFinished(() => client.destroy());
  return client;
}

async function mqttClient(): Promise<mqtt.MqttClient> {
  const client = await mqtt.connectAsync(servers.local("mqtt://127.0.0.1:1883"));
  onTestFinished(() => client.endAsync());
  return client;
}

/** Fills one object of the printed `flush.size`, and returns it once it exists. */
async function firstObject(block: string, prefix: string): Promise<{ key: string; content: Buffer }> {
  await produce(
    "orders",
    Array.from({ length: 1_000 }, (_, id) => ({ value: { ...ORDER, id } })),
  );
  await run(block);
  const list = new ListObjectsV2Command({ Bucket: "lake", Prefix: prefix });
  // If the records' timestamps span two hours, their objects wait for the 60 s rotation.
  const key = await waitFor(async () => (await servers.s3.send(list)).Contents?.[0]?.Key, {
    what: "an object",
    timeoutMs: 150_000,
    everyMs: 100,
  });
  const { Body } = await servers.s3.send(new GetObjectCommand({ Bucket: "lake", Key: key }));
  return { key, content: Buffer.from(await Body!.transformToByteArray()) };
}

async function mirrorOrders(): Promise<void> {
  await produce("orders", [{ key: "7", value: ORDER }], servers.west);
  await run("connectors.md#mirrormaker-2");
  await firstRecord("west.orders").toMatchObject({ key: "7", value: ORDER });
}

/** For each block: its input, and the result that the manual describes. */
const CHECKS: Readonly<Record<string, (block: string) => Promise<void>>> = {
  async "connect.md#bad-records-and-dead-letter-queues"(block) {
    await produce("orders", [{ value: ORDER }]);
    await servers.east.fetch("/topics/orders/values", { method: "POST", body: "not JSON" });
    await run(block);
    await fileText("/srv/orders.ndjson").toBe(ORDER_LINE);
    await firstRecord("orders-dead").toMatchObject({ value: "not JSON" });
  },
  async "connect.md#with-a-schema-registry"(block) {
    write("/srv/orders.ndjson", ORDER_LINE);
    await run(block);
    await firstRecord("orders", "&value_format=schema").toMatchObject({
      value: ORDER,
      schema: { subject: "orders-value" },
    });
  },
  async "connect.md#transforms"(block) {
    write("/srv/people.ndjson", '{"id":7,"phone":"555-0100"}\n');
    await run(block);
    await firstRecord("people").toMatchObject({ key: '{"id":7}', value: { id: 7, phone: "" } });
  },
  async "connect.md#extractnewrecordstate"(block) {
    await createOrdersTable();
    await run("databases.md#postgresql-cdc-source", block);
    await firstRecord("shop.public.orders").toMatchObject({
      value: { id: 7, total: 12.5, __op: "r", __table: "orders", __deleted: "false" },
    });
  },
  async "connect.md#outbox-eventrouter"(block) {
    await servers.shop.query(`
      CREATE TABLE outbox (id uuid PRIMARY KEY, aggregatetype text, aggregateid text, type text, payload jsonb);
      INSERT INTO outbox VALUES (gen_random_uuid(), 'order', '7', 'OrderCreated', '${JSON.stringify(ORDER)}')`);
    await run("databases.md#postgresql-cdc-source", { "table.include.list": "public\\.outbox" }, block);
    await firstRecord("outbox.event.order").toMatchObject({ key: "7", value: ORDER });
    expect(JSON.stringify(await recordsOf("outbox.event.order"))).toMatch(/"eventType".*"OrderCreated"/);
  },
  async "connectors.md#datagen"(block) {
    await run(block);
    await firstRecord("orders").toMatchObject({ value: { orderid: 0 } });
  },
  async "connectors.md#custom-schemas"(block) {
    await run(block);
    const sensor: unknown = expect.stringMatching(/^sensor-[1-9]$/);
    await firstRecord("readings").toMatchObject({ key: sensor, value: { sensor } });
  },
  async "connectors.md#file-source"(block) {
    write("/var/log/app.log", "started\n");
    await run(block);
    await firstRecord("app-log").toMatchObject({ value: "started" });
  },
  async "connectors.md#read-a-directory"(block) {
    write("/srv/incoming/orders.csv", "id,item\r\n7,lamp\r\n");
    await run(block);
    await firstRecord("orders").toMatchObject({ value: { id: 7, item: "lamp" } });
  },
  async "connectors.md#file-sink"(block) {
    await produce("orders", [{ value: ORDER }]);
    await run(block);
    await fileText("/srv/orders.ndjson").toBe(ORDER_LINE);
  },
  async "connectors.md#http-sink"(block) {
    await produce("orders", [{ value: ORDER }]);
    await run(block);
    await eventually(() => servers.webhooks).toContain(`POST /hooks/orders ${JSON.stringify(ORDER)}`);
  },
  async "connectors.md#http-source"(block) {
    await run(block);
    await firstRecord("orders").toMatchObject({ key: "7", value: API_ORDER });
  },
  async "databases.md#jdbc-sink"(block) {
    await produce("orders", [
      { key: "8", value: { id: 8, item: "desk" } },
      { key: "8", value: null },
      { key: "7", value: ORDER },
    ]);
    await run(block);
    await eventually(() => {
      const database = new SqliteFile(servers.local("/srv/shop.db"), { readonly: true });
      try {
        return database.prepare("SELECT CAST(id AS int) AS id, item FROM orders").all();
      } finally {
        database.close();
      }
    }).toEqual([ORDER]);
  },
  async "databases.md#sink-settings"(block) {
    await createOrdersTable();
    await run("databases.md#postgresql-cdc-source");
    // The test has one database, which is also the target.
    await run(block, { "connection.url": "jdbc:postgresql://127.0.0.1:5432/shop" });
    await rows("SELECT id::int, total FROM shop_public_orders").toEqual([{ id: 7, total: "12.50" }]);
  },
  async "databases.md#jdbc-source"(block) {
    await createOrdersTable();
    await run(block);
    await firstRecord("polled-orders").toMatchObject({ value: { id: 7, total: 12.5 } });
  },
  "connectors.md#mirrormaker-2": mirrorOrders,
  async "connectors.md#mirror-consumer-groups"(block) {
    await mirrorOrders();
    expect((await servers.west.fetch("/groups/billing/offsets", json("PUT", { orders: { 0: 1 } }))).ok).toBe(true);
    await run(block);
    await eventually(() => servers.east.json("/groups/billing/offsets")).toMatchObject({
      offsets: { "west.orders": { 0: 1 } },
    });
  },
  async "connectors.md#heartbeats"(block) {
    await run(block);
    await firstRecord("heartbeats").toBeDefined();
  },
  async "connectors.md#mqtt-source"(block) {
    await (await mqttClient()).publishAsync("sensors/hall/temperature", "21 C", { qos: 1, retain: true });
    await run(block);
    await firstRecord("temperatures").toMatchObject({ key: "sensors/hall/temperature", value: "21 C" });
  },
  async "connectors.md#mqtt-sink"(block) {
    const received: string[] = [];
    const client = await mqttClient();
    client.on("message", (topic, payload) => received.push(`${topic} ${payload.toString()}`));
    await client.subscribeAsync("devices/#");
    await produce("commands", [{ key: "lamp", value: { on: true } }]);
    await run(block);
    await eventually(() => received).toContain('devices/lamp/commands {"on":true}');
  },
  async "databases.md#postgresql-cdc-source"(block) {
    await createOrdersTable();
    await run(block);
    await firstRecord("shop.public.orders").toBeDefined();
    await servers.shop.query("DELETE FROM orders");
    await eventually(() => recordsOf("shop.public.orders")).toMatchObject([
      { value: { op: "r", after: { id: 7, total: 12.5 } } },
      { value: { op: "d", before: { id: 7 } } },
      { value: null },
    ]);
  },
  async "connectors.md#redis-sink"(block) {
    await produce("orders", [{ key: "7", value: ORDER }]);
    await run(block);
    const redis = await redisClient();
    await eventually(() => redis.get("orders:7")).toBe(JSON.stringify(ORDER));
  },
  async "connectors.md#redis-stream-source"(block) {
    await (await redisClient()).xAdd("clicks", "*", { page: "/home" });
    await run(block);
    await firstRecord("clicks").toMatchObject({ value: { page: "/home" } });
  },
  async "connectors.md#s3"(block) {
    const { key, content } = await firstObject(block, "topics/orders/partition=");
    expect(key).toBe("topics/orders/partition=0/orders+0+0000000000.snappy.parquet");
    expect(content.toString("latin1", 0, 4)).toBe("PAR1");
  },
  async "connectors.md#object-names"(block) {
    const { key, content } = await firstObject(block, "topics/orders/dt=");
    expect(key).toMatch(/^topics\/orders\/dt=\d{4}-\d\d-\d\d\/hour=\d\d\/orders\+0\+0000000000.*\.json$/);
    expect(content.toString()).toMatch(/^\{"id":0,"item":"lamp"\}\n/);
  },
};

async function deleteTopics(cluster: RunningCluster): Promise<void> {
  for (const topic of await topicNames(cluster))
    if (!/^(?:connect-|_)/.test(topic)) await cluster.fetch(`/topics/${topic}`, { method: "DELETE" });
}

/** The blocks share names such as `orders`, so each test leaves the servers empty. */
async function reset(): Promise<void> {
  for (const name of running.splice(0)) {
    await connect.request("PUT", `/connectors/${name}/stop`);
    // Offsets can be reset only after every task has ended.
    await eventually(async () => (await connect.request("DELETE", `/connectors/${name}/offsets`)).status).toBe(200);
    await connect.request("DELETE", `/connectors/${name}`);
  }
  await Promise.all([deleteTopics(servers.east), deleteTopics(servers.west)]);
  // A subject outlives its topic, and would encode the next test's orders.
  await fetch(`${servers.east.ready.schema_registry}/subjects/orders-value`, { method: "DELETE" });
  await waitFor(() => servers.shop.query("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"), {
    what: "the replication slot to be released",
  });
  await servers.shop.query("DROP OWNED BY shop CASCADE");
  rmSync(servers.local("/srv/orders.ndjson"), { force: true });
}

test("every configuration in the manual has a check", () => {
  expect(Object.keys(CHECKS).toSorted()).toEqual(BLOCKS.map(([name]) => name).toSorted());
});

describeWith(manualServerPrograms(), "the manual's configurations", () => {
  beforeAll(async () => {
    servers = await startManualServers();
    connect = new ConnectClient(servers.east.ready.connect);
  });
  afterEach(reset);
  afterAll(() => servers?.[Symbol.asyncDispose]());

  test.each(Object.entries(CHECKS))("%s", (block, check) => check(block));
});
