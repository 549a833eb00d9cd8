/**
 * Exactly-once consume-transform-produce by HTTP group members. A member that lost a partition cannot commit its
 * offsets.
 */
import type { MemberRecordsReply, MemberReply } from "@vitrine/api";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Kafka, logLevel } from "kafkajs";
import { startCluster, waitFor, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { callJson, writeNumbered } from "../../fixtures/http/json-call.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";

let cluster: RunningCluster;
beforeAll(async () => {
  cluster = await startCluster();
});
afterAll(() => cluster?.stop());

type Offsets = Record<string, Record<string, number>>;
type Problem = Record<string, unknown>;

async function withRecords(topic: string): Promise<void> {
  await createTopic(cluster, topic);
  await writeNumbered(cluster, topic, { partitions: 1, from: 0, count: 2 });
}

async function join(group: string, topic: string, member: string, more: object = {}): Promise<MemberReply> {
  const { status, body } = await callJson<MemberReply>(cluster, "POST", `/groups/${group}/members?wait=30s`, {
    topics: [topic],
    member,
    ...more,
  });
  expect(status, JSON.stringify(body)).toBe(201);
  return body;
}

/** Polls both records, and returns the offsets after them. */
async function poll({ records }: Pick<MemberReply, "records">): Promise<Offsets> {
  const { body } = await callJson<MemberRecordsReply>(cluster, "GET", `${records}?wait=10s`);
  expect(body.records, JSON.stringify(body)).toHaveLength(2);
  return body.next;
}

function run(topic: string, offsets: Record<string, Offsets>, members?: Record<string, unknown>) {
  const records = [{ topic, key: "done", value: members ?? null }];
  return callJson<Problem>(cluster, "POST", "/transactions:run", { records, offsets, members });
}

async function countOf(topic: string): Promise<number> {
  return (await cluster.json<{ records: unknown[] }>(`/topics/${topic}/records`)).records.length;
}

test("a member that left cannot commit offsets in a transaction, but the partitions' new owner can", async () => {
  await withRecords("left");
  await createTopic(cluster, "left-done");
  const a = await join("left", "left", "a");
  const read = await poll(a);
  expect((await callJson(cluster, "DELETE", "/groups/left/members/a")).status).toBe(200);
  const b = await join("left", "left", "b");
  expect(await poll(b)).toEqual(read);
  const late = await run("left-done", { left: read }, { left: "a" });
  const ordinary = await callJson<Problem>(cluster, "POST", "/groups/left/members/a/commit", read);
  expect(late.status).toBe(ordinary.status);
  expect(late.body).toMatchObject({ type: ordinary.body["type"], side_effects: "none" });
  const asItWas = { member_id: a.member_id, generation: a.generation, instance_id: "a" };
  expect(await run("left-done", { left: read }, { left: asItWas })).toMatchObject({
    status: 409,
    body: { side_effects: "none", detail: expect.stringContaining("nothing was committed") as string },
  });
  expect(await run("left-done", { left: read }, { left: "b" })).toMatchObject({
    status: 200,
    body: { offsets: { left: read } },
  });
  const asItIs = { member_id: b.member_id, generation: b.generation, instance_id: "b" };
  expect((await run("left-done", { left: read }, { left: asItIs })).status).toBe(200);
  expect((await run("left-done", { left: read })).status).toBe(409);
  expect((await callJson(cluster, "DELETE", "/groups/left/members/b")).status).toBe(200);
  expect((await run("left-done", { left: read })).status).toBe(200);
  expect(await countOf("left-done")).toBe(3);
});

test("after a rebalance, a member cannot commit offsets that it read before", async () => {
  await withRecords("slow");
  // A rebalance waits for this member for at most half of the interval.
  const a = await join("slow", "slow", "a", { max_poll_interval_ms: 10_000 });
  const read = await poll(a);
  // A member does not expire while its join is pending, whatever its poll interval.
  await join("slow", "slow", "b", { max_poll_interval_ms: 2_000 });
  expect(await run("slow", { slow: read }, { slow: "a" })).toMatchObject({
    status: 409,
    body: { side_effects: "none" },
  });
  expect(await countOf("slow")).toBe(2);
});

test("a member hosted by a broker can commit in a transaction through any process", async () => {
  await withRecords("held");
  const [broker] = cluster.ready.brokers;
  const joined = await fetch(new URL("/groups/held/members", broker!.http), {
    method: "POST",
    body: JSON.stringify({ topics: ["held"] }),
  });
  const member = (await joined.json()) as MemberReply;
  const offsets = { held: await poll(member) };
  const bases = [cluster.url, ...cluster.ready.brokers.map((row) => row.http)];
  // Several per process, so that each starts while the previous one is still completing.
  for (const http of [...bases, ...bases]) {
    const body = JSON.stringify({ offsets, members: { held: member.member } });
    const response = await fetch(new URL("/transactions:run", http), { method: "POST", body });
    expect(response.status, await response.text()).toBe(200);
  }
});

test("a transaction's records are readable through every process as soon as its response arrives", async () => {
  await createTopic(cluster, "read-back", { partitions: 3 });
  const urls = [cluster.url, ...cluster.ready.brokers.map((broker) => broker.http)];
  for (let round = 0; round < 24; round++) {
    const records = [0, 1].map((more) => ({ topic: "read-back", partition: (round + more) % 3, value: round }));
    const written = await callJson<{ records: { partition: number; first_offset: number }[] }>(
      cluster,
      "POST",
      "/transactions:run",
      { records },
    );
    expect(written.body.records).toHaveLength(2);
    for (const { partition, first_offset: offset } of written.body.records) {
      const path = `/topics/read-back/partitions/${partition}/records/${offset}`;
      const read = await fetch(new URL(path, urls[round % urls.length]));
      expect({ round, status: read.status, record: await read.json() }).toMatchObject({
        status: 200,
        record: { value: round },
      });
    }
  }
});

test("a new member waits for pending transactional offsets and starts after them; offset reads can wait too", async () => {
  await withRecords("half");
  const groups = ["half", "half-socket"];
  for (const group of groups)
    expect((await callJson(cluster, "PUT", `/groups/${group}/offsets`, { half: { 0: 0 } })).status).toBe(200);
  const kafka = new Kafka({ brokers: cluster.bootstrapServers.split(","), logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: "half", maxInFlightRequests: 1 });
  await producer.connect();
  const transaction = await producer.transaction();
  const topics = [{ topic: "half", partitions: [{ partition: 0, offset: "1" }] }];
  for (const consumerGroupId of groups) await transaction.sendOffsets({ consumerGroupId, topics });

  const { records } = await join("half", "half", "a");
  const socket = await LiveClient.open(cluster.url);
  socket.send({ t: "sub", id: "half", topics: ["half"], group: "half-socket", credit: "auto" });
  const offsetsOf = (query: string) => callJson<Problem>(cluster, "GET", `/groups/half/offsets${query}`);
  expect((await offsetsOf("")).body).toMatchObject({ offsets: { half: { 0: 0 } } });
  expect(await offsetsOf("?stable=1")).toMatchObject({ status: 503, body: { kafka_error: "UNSTABLE_OFFSET_COMMIT" } });
  expect((await callJson<Problem>(cluster, "GET", records)).body).toMatchObject({ records: [] });

  const stable = offsetsOf("?stable=1");
  const polled = callJson<MemberRecordsReply>(cluster, "GET", `${records}?wait=30s`);
  await transaction.commit();
  expect((await stable).body).toMatchObject({ offsets: { half: { 0: 1 } } });
  expect((await polled).body.records).toMatchObject([{ offset: 1, value: "v1" }]);
  const overSocket = () => socket.frames.flatMap((frame) => (frame.t === "records" ? frame.r : []));
  await waitFor(() => overSocket().length > 0, { what: "the socket's member to begin" });
  expect(overSocket()).toMatchObject([{ v: "v1" }]);
  socket.socket.terminate();
  await producer.disconnect();
});

test("a worker that rejoins with its name receives its uncommitted records again", async () => {
  await withRecords("again");
  const read = await poll(await join("again", "again", "a"));
  const again = await callJson<MemberReply>(cluster, "POST", "/groups/again/members", {
    topics: ["again"],
    member: "a",
  });
  expect(again.status).toBe(200);
  expect(await poll(again.body)).toEqual(read);
  expect((await run("again", { again: read }, { again: "a" })).status).toBe(200);
  await callJson<MemberReply>(cluster, "POST", "/groups/again/members", { topics: ["again"], member: "a" });
  const { body } = await callJson<MemberRecordsReply>(cluster, "GET", again.body.records);
  expect(body.records).toMatchObject([{ key: "done" }]);
});
