/** "Compact now" on real files: through the gateway, a broker's HTTP port and the command, with a broker down. */
import type { ActionList, CompactReply } from "@vitrine/api";
import { Kafka, logLevel } from "kafkajs";
import { expect, onTestFinished, test } from "vitest";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { createTopic, describeTopic, json, valuesOf } from "../../fixtures/cluster/topics.ts";
import { storedValues } from "../../fixtures/storage/data-files.ts";

const POST = { method: "POST" };

test("CQ9 CQ11 each replica's files are compacted, across a failover and a restart, under a running consumer", async () => {
  await using cluster = await startCluster();
  const vitrine = await commandLine(() => ({ env: { VITRINE_URL: cluster.url } }));
  await createTopic(cluster, "state", { partitions: 2, replication: 3, config: { "cleanup.policy": "compact" } });
  const { leader, replicas } = (await describeTopic(cluster, "state")).partitions[0]!;
  const written: string[] = [];
  // The consumer may read a record again if its coordinator is killed before a commit.
  const consumed = new Set<string>();
  /** The key of a value is its first letter. Waits for the consumer, which would otherwise miss compacted records. */
  const write = async (partition: number, ...values: string[]) => {
    const records = values.map((value) => ({ key: value[0], value_text: value, partition }));
    expect((await cluster.fetch("/topics/state/records", json("POST", records))).ok).toBe(true);
    written.push(...values);
    await waitFor(() => consumed.size >= written.length, { what: `the consumer to read ${values.join()}` });
  };
  const stored = (broker: number) => storedValues(cluster.dataDir, broker, "state");
  const brokers = cluster.bootstrapServers.split(",");
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING, retry: { retries: 30, maxRetryTime: 300 } });
  const consumer = kafka.consumer({ groupId: "reader", maxWaitTimeInMs: 100 });
  await consumer.subscribe({ topic: "state", fromBeginning: true });
  onTestFinished(() => consumer.disconnect());
  await consumer.run({ eachMessage: async ({ message }) => void consumed.add(String(message.value)) });

  await write(0, "a1", "b1");
  await write(0, "a2");
  await write(1, "c1", "c2", "c3");
  const first = await cluster.json<CompactReply>("/topics/state/compact?partition=0", POST);
  expect(first).toMatchObject({ complete: true, records_removed: 1, notes: [], partitions: [{ partition: 0 }] });
  expect(await valuesOf(cluster, "state")).toEqual(["b1", "a2"]);
  expect(replicas.map(stored)).toEqual(replicas.map(() => ["b1", "a2"]));
  expect(await valuesOf(cluster, "state", 1)).toEqual(["c1", "c2", "c3"]);

  await write(0, "b2");
  await cluster.control(`/brokers/${leader}/kill`);
  await waitFor(async () => ![leader, -1].includes((await describeTopic(cluster, "state")).partitions[0]!.leader), {
    what: "a new leader",
  });
  expect(await valuesOf(cluster, "state")).toEqual(["b1", "a2", "b2"]);
  const partly = await vitrine.run(["topics", "compact", "state"]);
  expect(partly).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(`removed 3 records and freed \\d+ bytes\\.\nBroker ${leader} `),
  });
  const survivors = replicas.filter((id) => id !== leader);
  expect(survivors.map(stored)).toEqual(survivors.map(() => ["a2", "b2"]));

  await cluster.control(`/brokers/${leader}/restart`);
  await waitFor(async () => (await describeTopic(cluster, "state")).partitions.every(({ isr }) => isr.length === 3), {
    what: "the broker to rejoin the ISR",
  });
  await write(0, "a3");
  const { http } = cluster.ready.brokers.find(({ id }) => id === leader)!;
  const again = (await (await fetch(`${http}/v1/topics/state/compact`, POST)).json()) as CompactReply;
  expect(again).toMatchObject({ complete: true, notes: [] });
  expect(again.partitions[0]!.replicas.map((it) => it.records_removed)).toEqual(
    replicas.map((id) => (id === leader ? 2 : 1)),
  );
  expect(replicas.map(stored)).toEqual(replicas.map(() => ["b2", "a3"]));
  await write(0, "d1");
  expect([...consumed]).toEqual(written);
  await consumer.disconnect();
}, 120_000);

test("one broker compacts on request, and rejects a topic that is not compacted with a fix that works", async () => {
  await using cluster = await startCluster({ args: ["--brokers", "1"] });
  const vitrine = await commandLine(() => ({ env: { VITRINE_URL: cluster.url } }));
  await createTopic(cluster, "plain", { partitions: 1, replication: 1 });
  const records = ["a1", "a2"].map((value) => ({ key: "a", value }));
  await cluster.fetch("/topics/plain/records", json("POST", records));
  const { status, hint } = await cluster.json<{ status: number; hint: string }>("/topics/plain/compact", POST);
  expect(status).toBe(409);
  expect((await vitrine.run(["topics", "compact", "missing"])).code).toBe(2);
  const [method, path, , body] = hint.split(" ");
  expect((await cluster.fetch(path!, json(method!, body))).ok).toBe(true);
  expect((await cluster.fetch("/topics/plain/compact?partition=1", POST)).status).toBe(404);
  const { code, stdout } = await vitrine.run(["topics", "compact", "plain", "--json"]);
  expect([code, JSON.parse(stdout)]).toMatchObject([0, { topic: "plain", complete: true, records_removed: 1 }]);
  expect(await valuesOf(cluster, "plain")).toEqual(["a2"]);
  // This entry follows any that the compaction caused.
  await createTopic(cluster, "last", { partitions: 1, replication: 1 });
  const { data } = await cluster.json<ActionList>("/actions");
  expect(data.map(({ action }) => action)).toEqual([
    "create-topics",
    "compact-topic",
    "alter-configs",
    "create-topics",
  ]);
}, 60_000);
