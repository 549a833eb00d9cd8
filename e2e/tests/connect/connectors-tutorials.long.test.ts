/** Configurations as public tutorials write them, with Java class names, for files, Datagen, HTTP, MQTT and Redis. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startListServer } from "@vitrine/connectors/list-server";
import mqtt from "mqtt";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { ConnectClient } from "../../fixtures/connect/connect.ts";
import { withProgram } from "../../fixtures/connect/connector-servers.ts";
import { startMosquitto, startRedis } from "../../fixtures/connect/other-servers.ts";

const directory = mkdtempSync(join(tmpdir(), "vitrine-tutorials-"));
const path = (name: string) => join(directory, name);
let cluster: RunningCluster;
let connect: ConnectClient;

beforeAll(async () => {
  cluster = await startCluster({ args: ["--brokers", "1"] });
  connect = new ConnectClient(cluster.ready.connect);
});

afterAll(async () => {
  await cluster?.stop();
  rmSync(directory, { recursive: true, force: true });
});

const POLLING = { timeout: 60_000, interval: 100 };
const STRING = "org.apache.kafka.connect.storage.StringConverter";
const BYTES = "org.apache.kafka.connect.converters.ByteArrayConverter";
const AVRO = "io.confluent.connect.avro.AvroConverter";
const JSON_VALUES = {
  "key.converter": STRING,
  "value.converter": "org.apache.kafka.connect.json.JsonConverter",
  "value.converter.schemas.enable": "false",
};

async function create(name: string, config: Record<string, string>): Promise<void> {
  const reply = await connect.request("POST", "/connectors", { name, config: { "tasks.max": "1", ...config } });
  expect(reply.status, JSON.stringify(reply.body)).toBe(201);
}

const values = (topic: string, query = "") =>
  expect.poll(async () => {
    const response = await fetch(`${cluster.url}/topics/${topic}/records${query}`);
    const { records = [] } = (await response.json()) as { records?: { value: unknown }[] };
    return records.map(({ value }) => value);
  }, POLLING);

test("Kafka's quickstart copies a file", async () => {
  writeFileSync(path("test.txt"), "foo\nbar\n");
  const kafka = "org.apache.kafka.connect.file";
  await create("file-source", {
    "connector.class": `${kafka}.FileStreamSourceConnector`,
    file: path("test.txt"),
    topic: "connect-test",
  });
  await create("file-sink", {
    "connector.class": `${kafka}.FileStreamSinkConnector`,
    file: path("test.sink.txt"),
    topics: "connect-test",
  });
  await expect.poll(() => readFileSync(path("test.sink.txt"), "utf8"), POLLING).toBe("foo\nbar\n");
});

test("Spool Dir loads a TSV file as Avro and moves it", async () => {
  for (const name of ["unprocessed", "processed", "error"]) mkdirSync(path(name));
  writeFileSync(path("unprocessed/orders.tsv"), "order_id\tmake\n1\tŠkoda\n");
  await create("spool", {
    "connector.class": "com.github.jcustenborder.kafka.connect.spooldir.SpoolDirCsvSourceConnector",
    topic: "spooled",
    "input.path": path("unprocessed"),
    "finished.path": path("processed"),
    "error.path": path("error"),
    "input.file.pattern": "^.*\\.tsv$",
    "empty.poll.wait.ms": "30000",
    "halt.on.error": "false",
    "schema.generation.enabled": "true",
    "schema.generation.key.fields": "order_id",
    "csv.first.row.as.header": "true",
    "csv.separator.char": "9",
    "key.converter": AVRO,
    "value.converter": AVRO,
    // Not from a tutorial: shortens the wait for the move.
    "last.line.wait.ms": "0",
  });
  await values("spooled", "?value_format=schema").toEqual([{ order_id: "1", make: "Škoda" }]);
  await expect.poll(() => readdirSync(path("processed")), POLLING).toEqual(["orders.tsv"]);
});

const DATAGEN = {
  "connector.class": "io.confluent.kafka.connect.datagen.DatagenConnector",
  "max.interval": "10",
  iterations: "2",
};

test("Datagen writes a quickstart and a custom schema as Avro", async () => {
  const avro = { ...DATAGEN, "key.converter": STRING, "value.converter": AVRO };
  const id = { type: "long", "arg.properties": { iteration: { start: 1 } } };
  const level = ["null", { type: "string", "arg.properties": { options: ["gold"] } }];
  const fields = [
    { name: "id", type: id },
    { name: "level", type: level, default: null },
  ];
  writeFileSync(path("member.avsc"), JSON.stringify({ type: "record", name: "member", namespace: "shop", fields }));
  await create("pizza", { ...avro, "kafka.topic": "pizza", quickstart: "PIZZA_ORDERS" });
  await create("members", {
    ...avro,
    "kafka.topic": "members",
    "schema.filename": path("member.avsc"),
    "schema.keyfield": "id",
  });
  await values("pizza", "?value_format=schema").toMatchObject([{ store_order_id: 1000 }, { store_order_id: 1001 }]);
  await values("members", "?value_format=schema").toMatchObject([{ id: 1 }, { id: 2 }]);
});

test("castorm's HTTP source reads an Elasticsearch index", async () => {
  const hits = { hits: [{ _id: "a", _source: { name: "lamp" }, sort: [1589500806000] }] };
  await using server = await startListServer(() => ({ body: JSON.stringify({ hits }) }));
  await create("search", {
    "connector.class": "com.github.castorm.kafka.connect.http.HttpSourceConnector",
    "http.offset.initial": "timestamp=1589500805994",
    "http.request.url": `${server.url}/index/_search`,
    "http.request.method": "POST",
    "http.request.headers": "Content-Type: application/json",
    "http.request.body": '{"size": 100, "sort": [{"@created": "asc"}], "search_after": [${offset.timestamp}]}',
    "http.response.list.pointer": "/hits/hits",
    "http.response.record.pointer": "/_source",
    "http.response.record.offset.pointer": "key=/_id, timestamp=/sort/0",
    "http.timer.interval.millis": "60000",
    "http.timer.catchup.interval.millis": "60000",
    "kafka.topic": "found",
    ...JSON_VALUES,
  });
  await values("found").toEqual([{ name: "lamp" }]);
  expect(server.requests[0]!.body).toContain('"search_after": [1589500805994]');
});

const statusOf = (name: string) =>
  expect.poll(async () => JSON.stringify((await connect.request("GET", `/connectors/${name}/status`)).body), POLLING);

/** The status names the unreachable server, and stops doing so without a record having to arrive. */
async function expectOutageInStatus(name: string, server: Awaited<ReturnType<typeof startRedis>>): Promise<void> {
  await server.end("SIGTERM");
  await statusOf(name).toContain(`127.0.0.1:${server.port}`);
  await server.start();
  await statusOf(name).not.toContain(`127.0.0.1:${server.port}`);
}

withProgram("mosquitto", (program) => {
  test("Confluent's MQTT source and sink, and an outage in the status", async () => {
    await using server = await startMosquitto(program);
    const common = {
      "mqtt.server.uri": `tcp://127.0.0.1:${server.port}`,
      "mqtt.qos": "2",
      "key.converter": STRING,
      "value.converter": BYTES,
      "confluent.topic.bootstrap.servers": cluster.ready.brokers[0]!.kafka,
      "confluent.topic.replication.factor": "1",
      "confluent.license": "",
    };
    const client = await mqtt.connectAsync(common["mqtt.server.uri"]);
    const echoed: string[] = [];
    client.on("message", (_topic, payload) => void echoed.push(payload.toString()));
    await client.subscribeAsync("mqtt.temperature");
    await client.publishAsync("temperature", "21.5", { qos: 1, retain: true });
    const confluent = "io.confluent.connect.mqtt";
    await create("mqtt-source", {
      "connector.class": `${confluent}.MqttSourceConnector`,
      ...common,
      "mqtt.topics": "temperature",
      "kafka.topic": "mqtt.temperature",
    });
    await create("mqtt-sink", {
      "connector.class": `${confluent}.MqttSinkConnector`,
      ...common,
      topics: "mqtt.temperature",
    });
    await expect.poll(() => echoed, POLLING).toEqual(["21.5"]);
    await client.publishAsync("temperature", "", { qos: 1, retain: true });
    await client.endAsync();
    await expectOutageInStatus("mqtt-source", server);
  });
});

withProgram("redis-server", (program) => {
  test("Redis' sink and stream source, and an outage in the status", async () => {
    await using server = await startRedis(program);
    const common = { "redis.uri": `redis://127.0.0.1:${server.port}`, ...JSON_VALUES };
    await create("pageviews", { ...DATAGEN, ...JSON_VALUES, "kafka.topic": "pageviews", quickstart: "pageviews" });
    await create("redis-sink", {
      "connector.class": "com.redis.kafka.connect.RedisSinkConnector",
      ...common,
      topics: "pageviews",
      "redis.type": "STREAM",
    });
    await create("redis-source", {
      "connector.class": "com.redis.kafka.connect.RedisStreamSourceConnector",
      ...common,
      "redis.stream.name": "pageviews",
      "redis.stream.consumer.group": "kafka-consumer-group",
      topic: "from-redis",
    });
    await values("from-redis").toMatchObject([{ viewtime: "1" }, { viewtime: "11" }]);
    await expectOutageInStatus("redis-source", server);
  });
});
