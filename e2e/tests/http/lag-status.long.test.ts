/** The lag route and the group's live row agree on offsets that a group does not read. */
import { Kafka, logLevel } from "kafkajs";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { callJson } from "../../fixtures/http/json-call.ts";

let cluster: RunningCluster;
let kafka: Kafka;
beforeAll(async () => {
  cluster = await startCluster({ args: ["--brokers", "1"] });
  kafka = new Kafka({ brokers: cluster.bootstrapServers.split(","), logLevel: logLevel.NOTHING });
});
afterAll(() => cluster?.stop());

async function expectGroup(group: string, lag: number, ageHours: number, text = "") {
  const seconds: unknown = expect.closeTo(ageHours * 3_600, -3);
  const get = (path: string) =>
    expect.poll(async () => (await callJson(cluster, "GET", path)).body, { timeout: 15_000 });
  await get(`/groups/${group}/lag`).toMatchObject({ lag, lag_seconds: seconds });
  const summary = { lag, lag_s: seconds, verdict_text: expect.stringContaining(text) };
  await get(`/live?view=group:${group}`).toMatchObject({ info: { summary } });
}

test("aborted records count as offsets, but only open and committed ones are waited for", async () => {
  await createTopic(cluster, "payments");
  await callJson(cluster, "PUT", "/groups/ledger/offsets", { payments: { 0: 0 } });
  const producer = kafka.producer({ transactionalId: "pay" });
  await producer.connect();
  onTestFinished(() => producer.disconnect());
  const write = async (ageHours: number) => {
    const transaction = await producer.transaction();
    const timestamp = String(Date.now() - ageHours * 3_600_000);
    await transaction.send({ topic: "payments", messages: [{ value: "x", timestamp }] });
    return transaction;
  };
  const first = await write(2);
  await expectGroup("ledger", 1, 2);
  await first.abort();
  await expectGroup("ledger", 2, 0, "no lag; aborted transactions add a lag of 2 offsets");
  const second = await write(1);
  await expectGroup("ledger", 3, 1);
  await second.commit();
  await expectGroup("ledger", 4, 1);
});

test("a group that never subscribed says which partitions its lag omits", async () => {
  await createTopic(cluster, "parts", { partitions: 3 });
  for (const partition of [0, 1, 2]) await callJson(cluster, "POST", "/topics/parts/records", { value: 0, partition });
  await callJson(cluster, "PUT", "/groups/partial/offsets", { parts: { 0: 0 } });
  await expectGroup("partial", 1, 0, "the lag omits 2 partitions without a commit");
});

test("the lag of a shared group includes the topic that no member is assigned", async () => {
  for (const topic of ["clicks", "orders"]) {
    await createTopic(cluster, topic);
    const consumer = kafka.consumer({ groupId: "shared", heartbeatInterval: 200, maxWaitTimeInMs: 100 });
    onTestFinished(() => consumer.disconnect());
    await consumer.subscribe({ topic });
    await consumer.run({ eachMessage: async () => {} });
  }
  await callJson(cluster, "POST", "/topics/orders/records", { value: 0 });
  await expectGroup("shared", 1, 0);
});

test("an ephemeral cluster has no separate gateway, and still reports a group's health (PB119)", async () => {
  const ephemeral = await startCluster({ ephemeral: true });
  onTestFinished(() => ephemeral.stop());
  await callJson(ephemeral, "POST", "/topics/orders/records", { value: 0 });
  await callJson(ephemeral, "PUT", "/groups/billing/offsets", { orders: { 0: 0 } });
  await expect
    .poll(async () => (await callJson(ephemeral, "GET", "/live?view=group:billing")).body, { timeout: 15_000 })
    .toMatchObject({ info: { summary: { lag: 1, verdict: "stopped" } } });
});
