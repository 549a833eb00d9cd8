/**
 * Idempotent producers during leader failures: every record is written once and in order, and the new leader detects
 * resent batches.
 */
import { Kafka, logLevel } from "kafkajs";
import { afterEach, expect, test } from "vitest";
import { startCluster, waitFor, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { IdempotentWriter } from "../../fixtures/workloads/idempotent-writer.ts";
import { createTopic, describeTopic } from "../../fixtures/cluster/topics.ts";
import { readAll } from "../../fixtures/workloads/write-load.ts";

let cluster: RunningCluster | null = null;
let writers: IdempotentWriter[] = [];
afterEach(async () => {
  for (const writer of writers.splice(0)) writer.close();
  await cluster?.stop();
  cluster = null;
});

/** Each writer has its own range of values. */
const VALUES_PER_WRITER = 1_000_000;

function startWriters(topic: string, partitions: number, perPartition: number): void {
  writers = Array.from({ length: partitions * perPartition }, (_, i) =>
    new IdempotentWriter(cluster!, topic, i % partitions, i * VALUES_PER_WRITER).start(),
  );
}

const slowest = () => Math.min(...writers.map((writer) => writer.acknowledgedCount));

/** Asserts that the topic has exactly the acknowledged records, each at its acknowledged offset. */
async function expectExactlyOnce(topic: string, partitions: number): Promise<void> {
  for (let partition = 0; partition < partitions; partition++) {
    const read = await readAll(cluster!, topic, partition);
    const here = writers.filter((_, i) => i % partitions === partition);
    const expected = here.flatMap((writer) => writer.written.flatMap(({ values }) => values));
    expect(read).toHaveLength(expected.length);
    const at = new Map(read.map(({ offset, value }) => [value, offset]));
    expect(at.size).toBe(expected.length);
    for (const { written } of here) {
      const offsets = written.map(({ baseOffset }) => baseOffset);
      expect(offsets).toEqual(offsets.toSorted((a, b) => a - b));
      for (const { values, baseOffset } of written)
        for (const [i, value] of values.entries()) expect(at.get(value), `value ${value}`).toBe(baseOffset + i);
    }
  }
}

test("P5 two leader kills under six producers lose and duplicate nothing, and a resent batch gets its old offset", async () => {
  cluster = await startCluster();
  await createTopic(cluster, "orders", { partitions: 3, replication: 3 });
  startWriters("orders", 3, 2);
  await waitFor(() => slowest() > 50, { what: "every writer to have written" });
  for (let round = 0; round < 2; round++) {
    const { leader } = (await describeTopic(cluster, "orders")).partitions[0]!;
    expect((await cluster.control(`/brokers/${leader}/kill`)).status).toBe(200);
    await waitFor(async () => (await describeTopic(cluster!, "orders")).partitions[0]!.leader !== leader, {
      what: "another leader",
    });
    const before = slowest();
    await waitFor(() => slowest() > before + 50, { what: "every writer to resume", timeoutMs: 30_000 });
    expect((await cluster.control(`/brokers/${leader}/restart`)).status).toBe(200);
    await waitFor(
      async () => (await describeTopic(cluster!, "orders")).partitions.every(({ isr }) => isr.length === 3),
      { what: "every ISR to be full again", timeoutMs: 30_000 },
    );
  }
  await Promise.all(writers.map((writer) => writer.stop()));
  await expectExactlyOnce("orders", 3);

  // Changes the leader again, and resends batches that the previous leader acknowledged.
  const { leader } = (await describeTopic(cluster, "orders")).partitions[0]!;
  expect((await cluster.control(`/brokers/${leader}/kill`)).status).toBe(200);
  for (const writer of writers)
    for (const batch of writer.written.slice(-5)) {
      const again = await waitFor(
        async () => {
          const response = await writer.sendAgain(batch);
          return response.error === "NONE" ? response : null;
        },
        { what: "the new leader to respond" },
      );
      expect(again.baseOffset).toBe(batch.baseOffset);
    }
  await expectExactlyOnce("orders", 3);
});

test("P5 a single broker recognizes its acknowledged batches after a kill and restart", async () => {
  cluster = await startCluster({ args: ["--brokers", "1"] });
  await createTopic(cluster, "alone", { partitions: 1, replication: 1 });
  startWriters("alone", 1, 2);
  await waitFor(() => slowest() > 50, { what: "both writers to have written" });
  const { id } = cluster.ready.brokers[0]!;
  expect((await cluster.control(`/brokers/${id}/kill`)).status).toBe(200);
  expect((await cluster.control(`/brokers/${id}/restart`)).status).toBe(200);
  const before = slowest();
  await waitFor(() => slowest() > before + 20, { what: "both writers to resume", timeoutMs: 30_000 });
  await Promise.all(writers.map((writer) => writer.stop()));
  expect((await cluster.control(`/brokers/${id}/kill`)).status).toBe(200);
  expect((await cluster.control(`/brokers/${id}/restart`)).status).toBe(200);
  for (const writer of writers) {
    const batch = writer.written.at(-3)!;
    const again = await waitFor(() => writer.sendAgain(batch), { what: "the broker to respond" });
    expect(again).toEqual({ error: "NONE", baseOffset: batch.baseOffset });
  }
  await expectExactlyOnce("alone", 1);
});

test("P5 idempotent kafkajs writes every message once and in order through a leader kill", async () => {
  cluster = await startCluster();
  await createTopic(cluster, "kafkajs", { partitions: 1, replication: 3 });
  const kafka = new Kafka({
    clientId: "e2e",
    brokers: cluster.bootstrapServers.split(","),
    logLevel: logLevel.NOTHING,
  });
  const producer = kafka.producer({
    idempotent: true,
    maxInFlightRequests: 1,
    retry: { retries: 30, maxRetryTime: 500 },
  });
  await producer.connect();
  try {
    let sent = 0;
    const sendSome = async (count: number) => {
      for (let i = 0; i < count; i++)
        await producer.send({ topic: "kafkajs", acks: -1, messages: [{ partition: 0, value: String(sent++) }] });
    };
    await sendSome(50);
    const { leader } = (await describeTopic(cluster, "kafkajs")).partitions[0]!;
    const sending = sendSome(200);
    expect((await cluster.control(`/brokers/${leader}/kill`)).status).toBe(200);
    await sending;
    const read = await readAll(cluster, "kafkajs", 0);
    expect(read.map(({ value }) => value)).toEqual(Array.from({ length: sent }, (_, i) => i));
  } finally {
    await producer.disconnect();
  }
});
