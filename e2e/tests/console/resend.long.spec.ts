/**
 * Records are written and read back by kafkajs and decoded by Confluent's deserializers; only the edit is the
 * console's.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { SchemaRegistryClient } from "@confluentinc/schemaregistry/dist/schemaregistry-client.js";
import { AvroDeserializer } from "@confluentinc/schemaregistry/dist/serde/avro.js";
import { JsonDeserializer } from "@confluentinc/schemaregistry/dist/serde/json.js";
import { ProtobufDeserializer } from "@confluentinc/schemaregistry/dist/serde/protobuf.js";
import { SerdeType } from "@confluentinc/schemaregistry/dist/serde/serde.js";
import type { Locator } from "@playwright/test";
import kafkajs, { type KafkaMessage, type Message } from "kafkajs";
import { type Console, expect, test } from "../../fixtures/browser/browser-cluster.ts";
import type { RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic, json } from "../../fixtures/cluster/topics.ts";

test.use({ clusterArgs: ["--brokers", "1"] });

const hex = (text: string) => Buffer.from(text.replaceAll(" ", ""), "hex");
const kafkaOf = (cluster: RunningCluster) =>
  new kafkajs.Kafka({ brokers: cluster.bootstrapServers.split(","), logLevel: kafkajs.logLevel.NOTHING });
const registryOf = (cluster: RunningCluster) => new SchemaRegistryClient({ baseURLs: [cluster.ready.schema_registry] });

/** Creates a topic of three partitions and writes to the last. */
async function write(cluster: RunningCluster, topic: string, messages: readonly Message[]) {
  await createTopic(cluster, topic, { partitions: 3 });
  const producer = kafkaOf(cluster).producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
  await producer.connect();
  await producer.send({ topic, messages: messages.map((message) => ({ ...message, partition: 2 })) });
  await producer.disconnect();
}

async function read(cluster: RunningCluster, topic: string, count: number) {
  const consumer = kafkaOf(cluster).consumer({ groupId: topic, maxWaitTimeInMs: 100 });
  const found: (Pick<KafkaMessage, "key" | "value" | "headers"> & { partition: number })[] = [];
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: ({ partition, message: { key, value, headers = {} } }) =>
      Promise.resolve(void found.push({ partition, key, value, headers })),
  });
  await expect.poll(() => found.length, { timeout: 30_000 }).toBe(count);
  await consumer.disconnect();
  return found;
}

/** Returns a function that frames a payload with the schema's id. */
async function register(cluster: RunningCluster, subject: string, schemaType: string, schema: string) {
  const path = `/services/schema_registry/subjects/${subject}/versions`;
  const { id } = (await (await cluster.fetch(path, json("POST", { schemaType, schema }))).json()) as { id: number };
  return (payload: Buffer) => Buffer.concat([hex(id.toString(16).padStart(10, "0")), payload]);
}

async function edit(ui: Console, topic: string, offset: number) {
  await ui.open(`/topics/${topic}?tab=messages&record=2:${offset}`);
  await ui.page.getByTestId("record-again").click();
  await expect(ui.page.getByTestId("produce-source")).toBeVisible();
}

async function replace(field: Locator, from: string, to: string) {
  const text = await field.inputValue();
  expect(text).toContain(from);
  await field.fill(text.replace(from, to));
}

async function send({ page }: Console) {
  await page.getByTestId("produce-send").click();
  await expect(page.getByTestId("produce-receipt")).toHaveAttribute("data-ok", "true");
}

test("a resent record keeps its partition and every byte that was not edited", async ({ ui }) => {
  const headers = { bin: hex("ff00"), twice: ["a\r\nb", ""], 1: "\uFEFFx" };
  const document = (n: number) => ` {\r\n\t"id": 9223372036854775807,\n"n": ${n}.0 }\r\n`;
  await write(ui.cluster, "resent", [
    { key: hex("00ff0a"), value: document(1), headers },
    { key: "", value: hex("80000d") },
    { key: null, value: null },
  ]);
  for (const offset of [0, 1, 2]) {
    await edit(ui, "resent", offset);
    if (offset === 0) await replace(ui.page.getByTestId("produce-value"), "1.0", "2.0");
    await send(ui);
  }
  const [first, second, third, ...copies] = await read(ui.cluster, "resent", 6);
  expect(copies).toEqual([{ ...first, value: Buffer.from(document(2)) }, second, third]);
});

const AVRO = JSON.stringify({
  type: "record",
  name: "Order",
  fields: [
    { name: "note", type: "string" },
    { name: "count", type: ["int", "long"] },
  ],
});

test("Avro keys and values are edited as JSON, one at a time or several at once, and can be produced", async ({
  ui,
}) => {
  const { page, cluster } = ui;
  const key = await register(cluster, "avro-key", "AVRO", '"long"');
  const value = await register(cluster, "avro-value", "AVRO", AVRO);
  // The key is 2^63 - 1; the count is 7 in the union's second branch.
  const stored = { key: key(hex("feffffffffffffffff01")), value: value(hex("02 61 02 0e")) };
  await write(cluster, "avro", [stored]);
  await edit(ui, "avro", 0);
  const field = page.getByTestId("produce-value");
  await replace(field, '"a"', "5");
  await expect(page.getByRole("alert").filter({ hasText: "/note: 5 is not string" })).toBeVisible();
  await expect(page.getByTestId("produce-send")).toBeDisabled();
  await replace(field, "5", '"abc"');
  await expect(page.getByTestId("produce-partition")).toHaveValue("2");
  await replace(page.getByTestId("produce-key"), "807", "806");
  await expect(page.getByTestId("produce-partition"), "another key is placed by its hash").toHaveValue("");
  await page.getByTestId("produce-partition").selectOption("2");
  await send(ui);

  await page.getByTestId("produce-clear").click();
  await page.getByTestId("produce-partition").selectOption("2");
  await expect(page.getByTestId("produce-value-schema")).toHaveValue("avro-value v1");
  await field.fill('{"note":"new","count":1}');
  await field.press("Control+Enter");
  await expect(page.getByTestId("receipt-offset").first()).toHaveText("2");

  await ui.open("/topics/avro?tab=messages&find=offset%3C2");
  await page.getByTestId("search-send").click();
  await page.getByTestId("send-records-target").selectOption("avro");
  await page.getByTestId("send-records-edit").click();
  await replace(page.getByTestId("send-records-text"), '"abc"', "5");
  await page.getByTestId("send-records-go").click();
  await expect(page.getByTestId("send-records-status")).toContainText("Nothing was sent. Record 2, value: /note");
  await replace(page.getByTestId("send-records-text"), '"note":5', '"note":"z"');
  await page.getByTestId("send-records-go").click();
  await expect(page.getByTestId("send-records-status")).toHaveText("2 records written to avro.");

  const found = await read(cluster, "avro", 5);
  const editedKey = key(hex("fcffffffffffffffff01"));
  expect(found).toMatchObject([
    stored,
    { partition: 2, key: editedKey, value: value(hex("06 616263 02 0e")) },
    { partition: 2, key: null, value: value(hex("06 6e6577 00 02")) },
    { partition: 2, ...stored },
    { partition: 2, key: editedKey, value: value(hex("02 7a 02 0e")) },
  ]);
  const deserializer = new AvroDeserializer(registryOf(cluster), SerdeType.VALUE, {});
  expect(await deserializer.deserialize("avro", found[1]!.value!)).toMatchObject({ note: "abc" });
});

test("Protobuf keeps its message type, and JSON Schema its whitespace", async ({ ui }) => {
  const { page, cluster } = ui;
  const file =
    'syntax = "proto3"; message Order { string id = 1; } message Refund { int64 cents = 1; string why = 2; }';
  const proto = await register(cluster, "mixed-refund", "PROTOBUF", file);
  const checked = await register(cluster, "mixed-value", "JSON", '{"type":"object"}');
  await write(cluster, "mixed", [
    { value: proto(hex("0202 08ffffffffffffffff7f 120161")) },
    { value: checked(Buffer.from('{\r\n  "price": 1.50, "why": "a"\r\n}')) },
  ]);
  for (const offset of [0, 1]) {
    await edit(ui, "mixed", offset);
    await replace(page.getByTestId("produce-value"), '"a"', '"bc"');
    await send(ui);
  }
  const [refund, price] = (await read(cluster, "mixed", 4)).slice(2).map(({ value }) => value!);
  expect(refund).toEqual(proto(hex("0202 08ffffffffffffffff7f 12026263")));
  expect(price).toEqual(checked(Buffer.from('{\r\n  "price": 1.50, "why": "bc"\r\n}')));
  const subjectNameStrategy = () => "mixed-refund";
  const protobuf = new ProtobufDeserializer(registryOf(cluster), SerdeType.VALUE, { subjectNameStrategy });
  expect(await protobuf.deserialize("mixed", refund!)).toMatchObject({ cents: 2n ** 63n - 1n, why: "bc" });
  const jsonSchema = new JsonDeserializer(registryOf(cluster), SerdeType.VALUE, {});
  expect(await jsonSchema.deserialize("mixed", price!)).toEqual({ price: 1.5, why: "bc" });
});

test("replayed dead letters and resent records go to the partitions that librdkafka chose", async ({ ui }) => {
  test.skip(spawnSync("kcat", ["-V"]).status !== 0, "kcat is not installed");
  const { page, cluster } = ui;
  const kcat = (topic: string, args: readonly string[], input = "") =>
    execFileSync("kcat", ["-b", cluster.bootstrapServers, "-t", topic, ...args], { input, encoding: "utf8" });
  const stored = (topic: string) => kcat(topic, ["-Ceq", "-f", "%k %p %s [%h]\n"]).trim().split("\n").toSorted();
  const keys = ["ann", "bob", "cy", "di", "ed"];
  for (const topic of ["orders", "refunds", "dead", "parked"]) await createTopic(cluster, topic, { partitions: 6 });
  for (const topic of ["orders", "refunds"]) kcat(topic, ["-P", "-K:"], keys.map((key) => `${key}:1\n`).join(""));
  const originals = stored("orders");
  const letters = originals.flatMap((line) => {
    const [key, partition] = line.split(" ");
    const binary = `\0\0\0${String.fromCharCode(Number(partition))}`;
    return [
      { key, value: 1, headers: { "__connect.errors.topic": "orders", "__connect.errors.partition": partition } },
      { key, value: 1, headers: { "kafka_dlt-original-topic": "refunds", "kafka_dlt-original-partition": binary } },
    ];
  });
  await cluster.fetch("/topics/dead/records", json("POST", [...letters, { value: 1 }]));
  await cluster.fetch(
    "/topics/parked/records",
    json(
      "POST",
      keys.map((key) => ({ key, value: 1 })),
    ),
  );
  const status = page.getByTestId("send-records-status");

  await ui.open("/topics/dead?tab=messages&find=value%3D1");
  await page.getByTestId("search-send").click();
  await page.getByTestId("send-records-go").click();
  await expect(status).toContainText("10 records written to their original topics.1 rejected: no header names");
  expect(stored("refunds")).toEqual(originals.flatMap((line) => [line, line]));

  await ui.open("/topics/parked?tab=messages&find=value%3D1");
  await page.getByTestId("search-send").click();
  await page.getByTestId("send-records-target").selectOption("orders");
  await page.getByTestId("send-records-go").click();
  await expect(status).toHaveText("5 records written to orders.");
  expect(stored("orders")).toEqual(originals.flatMap((line) => [line, line, line]));

  await ui.open("/topics/dead?tab=messages&find=ann+refunds");
  await page.getByTestId("tail-row").click();
  await page.getByTestId("record-replay").click();
  await page.getByTestId("send-records-error-headers").click();
  await page.getByTestId("send-records-go").click();
  await expect(status).toHaveText("1 record written to refunds.");
  expect(stored("refunds").filter((line) => line.includes("original-topic=refunds"))).toHaveLength(1);
});

test("the dialog says where letters of several origins go, and an edit needs no target", async ({ ui }) => {
  const { page, cluster } = ui;
  for (const topic of ["sales", "returns", "failed"]) await createTopic(cluster, topic, { partitions: 3 });
  await cluster.fetch(
    "/topics/failed/records",
    json("POST", [
      { partition: 0, value: "bad sale", headers: { "dead-letter-topic": "sales", "dead-letter-partition": "1" } },
      {
        partition: 0,
        value: "bad return",
        headers: { "x-original-topic": "returns", "x-original-partition": "\0\0\0\x02" },
      },
    ]),
  );
  const stored = async (topic: string) =>
    (await cluster.json<{ records: object[] }>(`/topics/${topic}/records`)).records;
  const plan = page.getByTestId("send-records-plan");
  await ui.open("/topics/failed?tab=messages&find=bad");
  await page.getByTestId("search-send").click();
  await page.getByTestId("send-records-target").selectOption("sales");
  await expect(plan).toContainText(
    "1 dead letter will be written to sales instead of its original topic: 1 from returns",
  );
  await expect(plan).not.toContainText("Each dead letter returns");

  await page.getByTestId("send-records-target").selectOption("");
  await page.getByTestId("send-records-edit").click();
  const text = page.getByTestId("send-records-text");
  await text.fill((await text.inputValue()).replaceAll("bad", "good"));
  await expect(plan).toContainText("1 to returns, 1 to sales.");
  await page.getByTestId("send-records-go").click();
  await expect(page.getByTestId("send-records-status")).toHaveText("2 records written to their original topics.");
  expect(await stored("sales")).toMatchObject([{ partition: 1, value: "good sale", headers: [] }]);
  expect(await stored("returns")).toMatchObject([{ partition: 2, value: "good return", headers: [] }]);
});
