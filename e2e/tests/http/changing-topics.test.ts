/** Readers and writers of a topic that was just trimmed, recreated or given partitions, on a real broker. */
import type { MemberRecordsReply } from "@vitrine/api";
import { seededRandom } from "@vitrine/core";
import { Admin, findTopic } from "@vitrine/kafka-client";
import { type KafkaEngine, openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import { putTopic, TopicSearch } from "@vitrine/operations";
import { hashOfKeyText } from "@vitrine/protocol";
import kafkajs from "kafkajs";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { startCluster, type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { callJson, writeNumbered } from "../../fixtures/http/json-call.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";

let cluster: RunningCluster;
let engine: KafkaEngine;
beforeAll(async () => {
  const env = { VITRINE_SET_GROUP_INITIAL_REBALANCE_DELAY_MS: "0" };
  cluster = await startCluster({ args: ["--brokers", "1"], env });
  const { hostname: host, port } = new URL(`kafka://${cluster.bootstrapServers}`);
  engine = await openKafkaEngine({ bootstrap: [{ host, port: Number(port) }] });
});
afterAll(async () => {
  engine?.close();
  await cluster?.stop();
});

async function deleteBefore(topic: string, offset: number): Promise<void> {
  const { status } = await callJson(cluster, "DELETE", `/topics/${topic}/partitions/0/records?before=${offset}`);
  expect(status).toBe(200);
}

test("a new topic is found although no metadata refresh is due", async () => {
  // As after slow refreshes, which postpone the next one.
  const spies = [
    vi.spyOn(engine, "refreshMetadata").mockReturnValue(),
    vi.spyOn(engine, "loadTopics").mockResolvedValue(true),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  for (const name of ["late-1", "late-2", "late-3"]) {
    await expect(findTopic(engine, name)).rejects.toThrow("does not exist");
    await createTopic(cluster, name);
    expect(await findTopic(engine, name)).toMatchObject({ name });
  }
});

test.each(["newest", "oldest"] as const)("a key search, %s first, ends if its range was deleted", async (order) => {
  const [name, count, random] = [`keyed-${order}`, 300, seededRandom(1)];
  await createTopic(cluster, name, { partitions: 1 });
  const keys = Array.from({ length: count }, () => `k${random.nextUint32() % 20}`);
  for (let at = 0; at < count; at += 10) {
    const records = keys.slice(at, at + 10).map((key) => ({ key, value: 0 }));
    await callJson(cluster, "POST", `/topics/${name}/records`, records);
  }
  const topic = await findTopic(engine, name);
  for (const logStart of [1, 6, 10, 155, 299, 300]) {
    await deleteBefore(name, logStart);
    const key = keys[random.nextUint32() % count]!;
    const search = new TopicSearch(engine, {
      topic,
      order,
      // As chosen just before the deletion.
      ranges: new Map([[0, { from: 0, until: count }]]),
      keyHashes: [hashOfKeyText(key)!],
      allows: (record) => Buffer.from(record.key!).toString() === key,
      matches: () => true,
      selectedOffsets: null,
      decoder: null,
      isLatestByKey: false,
      isolation: "committed",
      limit: Infinity,
      fromMs: -Infinity,
      untilMs: Infinity,
    });
    const found: number[] = [];
    for (let steps = 0; steps < count && !search.isDone; steps++) {
      const step = await search.step(new AbortController().signal);
      if (step.kind === "found") found.push(...step.records.map(({ record }) => record.offset));
    }
    const wanted = keys.flatMap((each, offset) => (each === key && offset >= logStart ? offset : []));
    expect([search.isDone, search.progress.deleted]).toEqual([true, logStart]);
    expect(found).toEqual(order === "newest" ? wanted.toReversed() : wanted);
  }
});

test("a group member is told once of the records that were deleted before it read them", async () => {
  await createTopic(cluster, "aging", { partitions: 1 });
  const write = (from: number) => writeNumbered(cluster, "aging", { partitions: 1, from, count: 10 });
  const poll = async (wait: string) => {
    const response = await cluster.fetch(`/groups/late/members/m/records?wait=${wait}`);
    const { records, gaps } = (await response.json()) as MemberRecordsReply;
    await callJson(cluster, "POST", "/groups/late/members/m/commit", {});
    return [records[0]?.offset, gaps, response.headers.get("vitrine-gap")];
  };
  await write(0);
  await deleteBefore("aging", 3);
  await callJson(cluster, "POST", "/groups/late/members", { topics: ["aging"], member: "m" });
  expect(await poll("30s")).toEqual([3, undefined, null]);
  await write(10);
  await deleteBefore("aging", 18);
  const gap = { topic: "aging", partition: 0, from: 10, to: 18, reason: "retention" };
  expect(await poll("30s")).toEqual([18, [gap], "retention"]);
  expect(await poll("0s")).toEqual([undefined, undefined, null]);
});

test.each(["polls", "is idle"])("a group member that %s while its topic is recreated is told once", async (mode) => {
  const name = `reborn-${mode.length}`;
  const poll = async (wait: string) =>
    (await (await cluster.fetch(`/groups/${name}/members/m/records?wait=${wait}`)).json()) as MemberRecordsReply;
  const seen: { records: number; gaps: NonNullable<MemberRecordsReply["gaps"]> } = { records: 0, gaps: [] };
  const readUntil = (count: number) =>
    waitFor(
      async () => {
        const { records, gaps = [] } = await poll("1s");
        seen.gaps.push(...gaps);
        await callJson(cluster, "POST", `/groups/${name}/members/m/commit`, {});
        return (seen.records += records.length) >= count;
      },
      { what: `${count} records` },
    );
  await createTopic(cluster, name, { partitions: 2 });
  await writeNumbered(cluster, name, { partitions: 2, from: 0, count: 10 });
  await callJson(cluster, "POST", `/groups/${name}/members`, { topics: [name], member: "m" });
  await readUntil(10);
  await callJson(cluster, "DELETE", `/topics/${name}`);
  if (mode === "polls")
    await waitFor(async () => !(name in (await poll("100ms")).assignment), { what: "the partitions to be revoked" });
  await createTopic(cluster, name, { partitions: 2 });
  await writeNumbered(cluster, name, { partitions: 2, from: 0, count: 20 });
  await readUntil(30);
  expect(seen.gaps.toSorted((a, b) => a.partition - b.partition)).toEqual(
    [0, 1].map((partition) => ({ topic: name, partition, from: 5, to: 0, reason: "topic_recreated" })),
  );
  expect((await poll("0s")).gaps).toBeUndefined();
});

test("an attached engine creates a topic that another client has just deleted", async () => {
  await createTopic(cluster, "again", { partitions: 1 });
  for (let round = 0; round < 5; round++) {
    await findTopic(engine, "again");
    expect(await putTopic(new Admin(engine), "again", { partitions: 1 }, false)).toBe(false);
    await callJson(cluster, "DELETE", "/topics/again");
    await cluster.untilMetadataApplied();
    expect(await putTopic(new Admin(engine), "again", { partitions: 1 }, false)).toBe(true);
    await cluster.untilMetadataApplied();
  }
});

test("a partition can be used over HTTP as soon as a Kafka client has added it", async () => {
  await createTopic(cluster, "growing", { partitions: 1 });
  const admin = new kafkajs.Kafka({ brokers: [cluster.bootstrapServers], logLevel: kafkajs.logLevel.NOTHING }).admin();
  await admin.connect();
  const uses: ((partition: number) => [method: string, path: string, body?: unknown])[] = [
    (partition) => ["POST", `values?partition=${partition}`, 1],
    (partition) => ["POST", "records", [{ partition, value: 1 }]],
    (partition) => ["GET", `partitions/${partition}/records`],
    (partition) => ["GET", `records?key=k&partitions=${partition}`],
    (partition) => ["GET", `partitions/${partition}/batches`],
    (partition) => ["DELETE", `partitions/${partition}/records?before=0`],
  ];
  try {
    for (const [index, use] of [...uses, ...uses, ...uses].entries()) {
      await admin.createPartitions({ topicPartitions: [{ topic: "growing", count: index + 2 }] });
      const [method, path, body] = use(index + 1);
      const { status } = await callJson(cluster, method, `/topics/growing/${path}`, body);
      expect(status, path).toBe(method === "POST" ? 201 : 200);
    }
  } finally {
    await admin.disconnect();
  }
});

test.each(["stream", "frame"])("a %s writes to a partition that was just added, and to no further one", async (via) => {
  const topic = `growing-${via}`;
  await createTopic(cluster, topic, { partitions: 1 });
  const admin = new kafkajs.Kafka({ brokers: [cluster.bootstrapServers], logLevel: kafkajs.logLevel.NOTHING }).admin();
  await admin.connect();
  onTestFinished(() => admin.disconnect());
  const socket = await LiveClient.open(cluster.url);
  onTestFinished(() => socket.terminate());
  for (let added = 1; added <= 5; added++) {
    const bodies = [0, added, added + 1].map((partition) => JSON.stringify({ partition, value: 1 }));
    await admin.createPartitions({ topicPartitions: [{ topic, count: added + 1 }] });
    if (via === "frame") {
      socket.send({ t: "produce", id: added, topic, writes: bodies.map((body) => ({ body })) });
      expect(await socket.next("produced", added)).toMatchObject({
        partitions: added + 1,
        results: [
          { offsets: [{ partition: 0, first_offset: added - 1 }] },
          { offsets: [{ partition: added, first_offset: 0 }] },
          { problem: { status: 404 } },
        ],
      });
    } else {
      const request = { method: "POST", headers: { "content-type": "application/x-ndjson" }, body: bodies.join("\n") };
      const response = await cluster.fetch(`/topics/${topic}/records`, request);
      expect(response.status).toBe(422);
      expect(await response.json()).toMatchObject({
        receipts: [{ partition: 0, offset: added - 1 }, { partition: added, offset: 0 }, { error: { status: 404 } }],
      });
    }
  }
});
