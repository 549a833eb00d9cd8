/** The real side of a move, over sockets, against the model of uneven logs. The other tests use a site in memory. */
import { Producer } from "@vitrine/kafka-client";
import { openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import { afterAll, expect, test } from "vitest";
import { FEW_COORDINATORS, startListeningBroker } from "../../../connect/test/one-broker.ts";
import { createUnevenLogs, seededDraws } from "../../../connect/test/uneven-logs.ts";
import { firstRecords } from "./cluster.ts";
import { KafkaCluster } from "./kafka-cluster.ts";

const node = await startListeningBroker(FEW_COORDINATORS);
const logs = await createUnevenLogs(node.engine, seededDraws(1));
const engine = await openKafkaEngine({ bootstrap: [{ host: "127.0.0.1", port: node.listener.port }] });
afterAll(() => node.stop());
afterAll(() => engine.close());
const cluster = new KafkaCluster(engine, new AbortController().signal);
const logOf = async (topic: string, partition: number) => ({
  cluster,
  topic,
  topicId: (await cluster.topic(topic))!.id,
  partition,
});
const valuesOf = async (...read: Parameters<typeof firstRecords>) =>
  (await firstRecords(...read)).map(({ value }) => Buffer.from(value!).toString());

test("each partition has its own bounds, and a read returns exactly its range", async () => {
  for (const { topic, partition, start, end, records } of logs) {
    const [log, values] = [await logOf(topic, partition), records.map(({ value }) => value)];
    expect(await cluster.bounds(log)).toEqual({ start, end, heldBack: 0 });
    expect(await valuesOf(log, start + 1, end - 2, Infinity)).toEqual(values.slice(1, -2));
    expect(await valuesOf(log, 0, end, 3)).toEqual(values.slice(0, 3));
  }
});

test("a write succeeds only at the expected offset, and an open transaction holds back the end", async () => {
  const overrides = new Map([
    ["retention.ms", "-1"],
    ["segment.ms", "700000"],
  ]);
  expect(await cluster.createTopic({ name: "copy", partitions: 2, replication: 1, overrides })).toMatchObject({
    partitions: 2,
    replication: 1,
    overrides,
  });
  await cluster.alterSettings("copy", [
    ["segment.ms", null],
    ["max.message.bytes", "5000"],
  ]);
  const { overrides: altered, effective } = (await cluster.topic("copy"))!;
  expect([Object.fromEntries(altered), effective.get("cleanup.policy")]).toEqual([
    { "retention.ms": "-1", "max.message.bytes": "5000" },
    "delete",
  ]);

  const log = await logOf("copy", 1);
  const append = (offset: number, ...values: string[]) =>
    cluster.append(
      log,
      {
        compression: "none",
        records: values.map((value) => ({ key: null, value: Buffer.from(value), headers: [], timestampMs: 1e12 })),
      },
      offset,
    );
  await append(0, "a", "b");
  await append(2, "c");
  await append(2, "c");
  await expect(append(5, "late")).rejects.toThrow("another producer or move is writing to copy-1");
  await cluster.deleteRecords(log, 1);
  const producer = new Producer(node.engine, { transactionalId: "open" });
  await producer.initTransactions();
  producer.beginTransaction();
  await producer.produceAll(["d", "e"].map((value) => ({ topic: "copy", partition: 1, value })));
  expect([await cluster.bounds(log), await valuesOf(log, 0, 3, Infinity)]).toEqual([
    { start: 1, end: 3, heldBack: 2 },
    ["b", "c"],
  ]);
  await expect(cluster.bounds({ ...log, topicId: (await logOf("orders", 0)).topicId })).rejects.toThrow("was deleted");
});

test("each group has its own offsets, and the coordinators' topics are not listed", async () => {
  const offsetsOf = (shift: number) =>
    logs.map(({ topic, partition, start }) => ({ topic, partition, offset: start + shift, metadata: `m${shift}` }));
  for (const shift of [1, 2]) await cluster.commit(`group-${shift}`, offsetsOf(shift));
  expect(await cluster.offsets("group-2")).toMatchObject(offsetsOf(2));
  expect([(await cluster.groups()).toSorted(), await cluster.shareGroups()]).toEqual([
    ["group-1", "group-2"],
    new Map(),
  ]);
  expect((await cluster.topicNames()).filter((name) => name !== "copy").toSorted()).toEqual(["orders", "payments"]);
});
