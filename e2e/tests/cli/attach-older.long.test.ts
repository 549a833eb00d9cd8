/**
 * Attaches to older Apache Kafka releases, back to the last ZooKeeper-only one, and tests the fallbacks to older
 * request versions.
 */
import { rmSync } from "node:fs";
import kafkajs from "kafkajs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Attached, attachTo } from "../../fixtures/cluster/attached.ts";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { kafkaJars, OLDER_KAFKA_RELEASES } from "../../fixtures/kafka/kafka-jars.ts";
import { type RunningKafka, startKafka } from "../../fixtures/kafka/kafka-peer.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";
import { expectResendsWriteNothing, RESENT_TOPIC } from "../../fixtures/workloads/resent-frame.ts";
import { createTopic, describeTopic, json, produce, valuesOf } from "../../fixtures/cluster/topics.ts";

/** Longer than the fixture's own timeout, so that it can clean up after a failed start. */
const START_MS = 300_000;
const SHORT_TIMEOUTS = { "group.initial.rebalance.delay.ms": "0", "transaction.state.log.num.partitions": "3" };

describe.each(
  OLDER_KAFKA_RELEASES.map((release) => {
    const isVersion2 = release.startsWith("2.");
    return { release, zookeeper: isVersion2, describesTransactions: !isVersion2 };
  }),
)("Apache Kafka $release", ({ release, zookeeper, describesTransactions }) => {
  const jars = kafkaJars(release);
  if (!jars.ok) console.log(`skipped: Apache Kafka ${release}, because ${jars.reason}`);
  let kafka: RunningKafka;
  let attached: Attached;
  beforeAll(async () => {
    if (!jars.ok) return;
    kafka = await startKafka(jars.classPath, { brokers: 1, heap: "300m", zookeeper, settings: SHORT_TIMEOUTS });
    attached = await attachTo(kafka.bootstrapServers);
  }, START_MS);
  afterAll(async () => {
    await attached?.stop();
    await kafka?.stop();
    if (kafka !== undefined) rmSync(kafka.dataDir, { recursive: true, force: true });
  });

  test.skipIf(!jars.ok)("records, groups and transactional offsets work as on the latest release", async () => {
    await createTopic(attached, "orders", { partitions: 1, replication: 1, config: { "retention.ms": "7200000" } });
    await produce(attached, "orders", "first");
    expect(await (await attached.fetch("/topics/orders/values?offset=earliest")).text()).toBe("first\n");
    // The first group and the first transaction create the internal topics.
    const untilDone = (path: string, init: RequestInit) =>
      waitFor(async () => (await attached.fetch(path, init)).ok, { what: path, timeoutMs: 60_000 });
    await untilDone("/groups/billing/offsets", json("PUT", { orders: { 0: 0 } }));
    expect(await attached.json("/groups/billing/offsets")).toMatchObject({ offsets: { orders: { 0: 0 } } });
    const records = [{ topic: "orders", value: "second" }];
    await untilDone("/transactions:run", json("POST", { records, offsets: { billing: { orders: { 0: 1 } } } }));
    expect(await attached.json("/groups/billing/offsets")).toMatchObject({ offsets: { orders: { 0: 1 } } });
    expect((await attached.fetch("/transactions/till-42")).status).toBe(describesTransactions ? 404 : 501);
  });

  test.skipIf(!jars.ok)("WP4 Kafka recognizes a resent produce frame", async () => {
    const config = { "message.timestamp.difference.max.ms": "3600000" };
    const before4 = /^[23]\./.test(release) && { config };
    await createTopic(attached, "resent", { ...RESENT_TOPIC, replication: 1, ...before4 });
    await expectResendsWriteNothing("resent", await LiveClient.open(attached.url), await LiveClient.open(attached.url));
  });

  test.skipIf(!jars.ok)("QK1 queue routes return 501 with the required release, and create nothing", async () => {
    const posts = ["receive", "jobs/receipt/accept", "purge", "redrive"].map((path) => `POST /jobs/${path}`);
    for (const request of [
      "GET ",
      "GET /jobs",
      "GET /jobs/jobs",
      "GET /jobs/dead",
      "PUT /jobs",
      "DELETE /jobs",
      ...posts,
    ]) {
      const [method, path] = request.split(" ") as [string, string];
      const detail = expect.stringContaining("Apache Kafka 4.2 or later");
      expect(await attached.json(`/queues${path}`, { method }), request).toMatchObject({ status: 501, detail });
    }
    expect((await attached.fetch("/topics/jobs")).status).toBe(404);
  });

  test.skipIf(!jars.ok)("writes, reads, cursors, members and live views keep topics apart", async () => {
    const names = ["left", "right"];
    for (const name of names) await createTopic(attached, name, { replication: 1 });
    await Promise.all(Array.from({ length: 40 }, (_, n) => produce(attached, names[n % 2]!, names[n % 2]!)));
    for (const name of names) expect(await valuesOf(attached, name)).toEqual(Array.from({ length: 20 }, () => name));
    const ids = await Promise.all(names.map(async (name) => (await describeTopic(attached, name)).topic_id));
    expect(new Set(ids).size).toBe(2);

    const client = await LiveClient.open(attached.url);
    client.send({ t: "sub", id: "plain", topics: names, from: "earliest" });
    client.send({ t: "sub", id: "member", topics: names, group: "apart" });
    for (const id of ["plain", "member"]) {
      const seen = () =>
        client.of(id).flatMap((frame) => (frame.t === "records" ? frame.r.map(({ v }) => [frame.topic, v]) : []));
      await waitFor(() => seen().length === 40, { what: `the records of ${id}`, timeoutMs: 60_000 });
      expect(seen().filter(([topic, value]) => topic !== value)).toEqual([]);
    }
    client.terminate();
    const view = await (await attached.fetch("/live?view=topics")).text();
    for (const id of ids) expect(view).toContain(id);

    const { next } = await attached.json<{ next: string }>("/topics/left/records");
    expect((await attached.fetch("/topics/left", { method: "DELETE" })).status).toBeLessThan(300);
    await waitFor(() => createTopic(attached, "left", { replication: 1 }).then(() => true), { what: "the new topic" });
    await produce(attached, "left", "new");
    const resumed = await attached.fetch(`/topics/left/values?cursor=${next}`);
    expect([resumed.headers.get("vitrine-gap"), await resumed.text()]).toEqual(["topic_recreated", "new\n"]);
  });

  test.skipIf(!jars.ok)(
    "reading from a time reports a batch with nanosecond timestamps and does not retry",
    async () => {
      await createTopic(attached, "nanos", { replication: 1, config: { "retention.ms": "-1" } });
      const brokers = kafka.bootstrapServers.split(",");
      const producer = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING }).producer({
        idempotent: true,
      });
      await producer.connect();
      await producer.send({ topic: "nanos", messages: [{ value: "odd", timestamp: "1700000000000000000" }] });
      await producer.disconnect();
      for (const path of ["records?since=15m", "records?timestamp=0"])
        expect(await attached.json(`/topics/nanos/${path}`), path).toMatchObject({
          kafka_error: "INVALID_TIMESTAMP",
          retriable: false,
          offset: 0,
        });
      const search = await (await attached.fetch("/topics/nanos/search?since=15m")).text();
      expect(search).toContain('"skipped":1');
      const producers = await attached.fetch("/topics/nanos/partitions/0/producers");
      // DescribeProducers came with Kafka 2.8.
      expect(producers.status, await producers.text()).toBe(release.startsWith("2.7") ? 501 : 200);
    },
  );
});
