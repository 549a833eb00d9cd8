/** Attached to earlier releases of Apache Kafka, back to the last with ZooKeeper alone: what newer versions of requests do, done with the older ones. */
import { rmSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Attached, attachTo } from "../fixtures/attached.ts";
import { waitFor } from "../fixtures/cluster.ts";
import { kafkaJars } from "../fixtures/kafka-jars.ts";
import { type RunningKafka, startKafka } from "../fixtures/kafka-peer.ts";
import { createTopic, json, produce } from "../fixtures/topics.ts";

/** Longer than the start itself waits, which then ends what it began. */
const START_MS = 300_000;
const IMPATIENT = { "group.initial.rebalance.delay.ms": "0", "transaction.state.log.num.partitions": "3" };

describe.each([
  { release: "2.8.2", zookeeper: true, describesTransactions: false },
  { release: "3.9.1", zookeeper: false, describesTransactions: true },
])("Apache Kafka $release", ({ release, zookeeper, describesTransactions }) => {
  const jars = kafkaJars(release);
  if (!jars.ok) console.log(`skipped: Apache Kafka ${release}, because ${jars.reason}`);
  let kafka: RunningKafka;
  let attached: Attached;
  beforeAll(async () => {
    if (!jars.ok) return;
    kafka = await startKafka(jars.classPath, { brokers: 1, heap: "300m", zookeeper, settings: IMPATIENT });
    attached = await attachTo(kafka.bootstrapServers);
  }, START_MS);
  afterAll(async () => {
    await attached?.stop();
    await kafka?.stop();
    if (kafka !== undefined) rmSync(kafka.dataDir, { recursive: true, force: true });
  });

  test.skipIf(!jars.ok)("records, groups and transactions with offsets go as over the newest", async () => {
    await createTopic(attached, "orders", { partitions: 1, replication: 1, config: { "retention.ms": "7200000" } });
    await produce(attached, "orders", "first");
    expect(await (await attached.fetch("/topics/orders/values?offset=earliest")).text()).toBe("first\n");
    // The first group and the first transaction make their topics.
    const untilDone = (path: string, init: RequestInit) =>
      waitFor(async () => (await attached.fetch(path, init)).ok, { what: path, timeoutMs: 60_000 });
    await untilDone("/groups/billing/offsets", json("PUT", { orders: { 0: 0 } }));
    expect(await attached.json("/groups/billing/offsets")).toMatchObject({ offsets: { orders: { 0: 0 } } });
    const records = [{ topic: "orders", value: "second" }];
    await untilDone("/transactions:run", json("POST", { records, offsets: { billing: { orders: { 0: 1 } } } }));
    expect(await attached.json("/groups/billing/offsets")).toMatchObject({ offsets: { orders: { 0: 1 } } });
    expect((await attached.fetch("/transactions/till-42")).status).toBe(describesTransactions ? 404 : 501);
  });
});
