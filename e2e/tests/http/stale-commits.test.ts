/** Group members that commit offsets of a topic after it was recreated. They must not skip the new topic's records. */
import type { MemberRecordsReply } from "@vitrine/api";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { type Attached, attachTo } from "../../fixtures/cluster/attached.ts";
import { startCluster, type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { callJson, writeNumbered } from "../../fixtures/http/json-call.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";

let cluster: RunningCluster;
let attached: Attached;
beforeAll(async () => {
  cluster = await startCluster({
    args: ["--brokers", "1"],
    env: { VITRINE_SET_GROUP_INITIAL_REBALANCE_DELAY_MS: "0" },
  });
  attached = await attachTo(cluster.bootstrapServers);
});
afterAll(async () => {
  await attached?.stop();
  await cluster?.stop();
});

const write = (name: string, count: number) => writeNumbered(cluster, name, { partitions: 1, from: 0, count });

/** Each group has the name of its topic. */
const COMMITS: Record<string, (name: string, next: unknown) => [method: string, path: string, body: unknown]> = {
  member: (name, next) => ["POST", `/groups/${name}/members/m/commit`, next],
  group: (name, next) => ["PUT", `/groups/${name}/offsets`, next],
  transaction: (name, next) => ["POST", "/transactions:run", { offsets: { [name]: next }, members: { [name]: "m" } }],
};

type Gateway = RunningCluster | Attached;

const poll = (gateway: Gateway, name: string) =>
  gateway.json<MemberRecordsReply>(`/groups/${name}/members/m/records?wait=100ms`);

function pollUntil(gateway: Gateway, name: string, holds: (reply: MemberRecordsReply) => boolean) {
  return waitFor(() => poll(gateway, name).then((reply) => (holds(reply) ? reply : null)), {
    what: "the expected poll",
  });
}

/** A member reads five records, and then its topic is recreated. Returns that poll. */
async function readAndRecreate(gateway: Gateway, name: string, options: object = {}): Promise<MemberRecordsReply> {
  await createTopic(cluster, name);
  await write(name, 5);
  const join = await callJson(gateway, "POST", `/groups/${name}/members`, { topics: [name], member: "m", ...options });
  expect(join.status, JSON.stringify(join)).toBeLessThan(300);
  const old = await pollUntil(gateway, name, ({ records }) => records.length > 0);
  // Otherwise a poll could return to the old topic's start, and the gap would begin there.
  if (!("commit" in options)) await callJson(gateway, "POST", `/groups/${name}/members/m/commit`, {});
  await callJson(cluster, "DELETE", `/topics/${name}`);
  // With another partition count, the group rebalances, and the member continues at the committed offsets.
  await createTopic(cluster, name, { partitions: 2 });
  return old;
}

// An attached gateway learns of the recreation up to a second late.
describe.each(["own", "attached"])("on the %s gateway", (kind) => {
  const target = () => (kind === "own" ? cluster : attached);
  const gapOf = (topic: string) => ({ topic, partition: 0, from: 5, to: 0, reason: "topic_recreated" });

  test.each(Object.keys(COMMITS))("a %s commit is rejected until a poll has reported the recreation", async (route) => {
    const [gateway, name] = [target(), `${kind}-${route}`];
    const commit = async (next: unknown) => (await callJson(gateway, ...COMMITS[route]!(name, next))).status;
    const old = await readAndRecreate(gateway, name);
    expect(await commit(old.next)).toBe(409);

    expect((await pollUntil(gateway, name, ({ gaps }) => gaps !== undefined)).gaps).toEqual([gapOf(name)]);
    await pollUntil(gateway, name, ({ next }) => next[name]?.[1] === 0);
    await write(name, 9);
    const fresh = await pollUntil(gateway, name, ({ records }) => records.length > 0);
    expect([fresh.records.length, fresh.gaps]).toEqual([9, undefined]);
    expect(await commit(fresh.next)).toBe(200);
  });

  test.each([{}, { commit: "delivered" }])("a member with %j reads the new topic from its start", async (options) => {
    const [gateway, name] = [target(), `${kind}-${options.commit ?? "reads"}`];
    await readAndRecreate(gateway, name, options);
    await write(name, 9);
    const gaps: unknown[] = [];
    const fresh = await pollUntil(gateway, name, (reply) => {
      gaps.push(...(reply.gaps ?? []));
      return reply.records.length > 0;
    });
    expect([fresh.records.length, gaps]).toEqual([9, [gapOf(name)]]);
  });
});

test("a poll's next offsets omit the partitions that the new topic lacks", async () => {
  const [name, members] = ["shrunk", ["a", "b"]];
  const nextPartitions = async (member: string) => {
    const { next } = await cluster.json<MemberRecordsReply>(`/groups/${name}/members/${member}/records?wait=100ms`);
    return Object.keys(next[name] ?? {});
  };
  await createTopic(cluster, name, { partitions: 4 });
  for (const member of members)
    await callJson(cluster, "POST", `/groups/${name}/members?wait=0s`, { topics: [name], member });
  await waitFor(async () => (await Promise.all(members.map(nextPartitions))).every(({ length }) => length === 2), {
    what: "both members to have partitions",
  });
  await callJson(cluster, "DELETE", `/topics/${name}`);
  await createTopic(cluster, name);
  // Only the group leader reacts at once. The other member keeps its partitions until its next heartbeat.
  expect((await nextPartitions("b")).filter((partition) => partition !== "0")).toEqual([]);
});

test("a WebSocket member's acks of the old topic commit nothing, before and after its gap", async () => {
  const name = "socket";
  await createTopic(cluster, name);
  await write(name, 5);
  const socket = await LiveClient.open(cluster.url);
  onTestFinished(() => socket.terminate());
  const framesOf = (type: string) => socket.frames.filter(({ t }) => t === type);
  const ack = async (next: string) => {
    const count = framesOf("acked").length;
    socket.send({ t: "ack", id: 1, next });
    return waitFor(() => framesOf("acked")[count], { what: "the response to the ack" });
  };
  socket.send({ t: "sub", id: 1, topics: [name], group: name, credit: "auto" });
  const old = await socket.next("records");
  await callJson(cluster, "DELETE", `/topics/${name}`);
  await socket.next("revoking");
  await createTopic(cluster, name);
  expect(await ack(old.next)).toMatchObject({ committed: "" });
  await socket.next("gap");
  expect(await ack(old.next)).toMatchObject({ committed: "" });

  await write(name, 9);
  const fresh = await socket.next("records");
  expect(fresh.r).toHaveLength(9);
  expect(await ack(fresh.next)).toMatchObject({ committed: fresh.next });
  expect(framesOf("gap")).toMatchObject([{ p: 0, from: 5, to: 0, reason: "topic_recreated" }]);
});

test.each([
  { name: "kept", committed: { kept: { 0: 5 } } },
  { name: "recreated", committed: {} },
])("an attached gateway handles the last ack of a $name topic before the unsub", async ({ name, committed }) => {
  await createTopic(cluster, name);
  await write(name, 5);
  // With a backlog and no credit, the subscription has no fetch in flight that would reveal the deletion.
  for (let count = 0; count < 16; count++)
    await callJson(cluster, "POST", `/topics/${name}/values`, "x".repeat(900_000));
  const socket = await LiveClient.open(attached.url);
  onTestFinished(() => socket.terminate());
  socket.send({ t: "sub", id: 1, topics: [name], group: name, credit: { records: 5, bytes: 10_000 } });
  const { next } = await socket.next("records");
  if (name === "recreated") {
    await callJson(cluster, "DELETE", `/topics/${name}`);
    await createTopic(cluster, name);
  }
  socket.send({ t: "ack", id: 1, next });
  socket.send({ t: "unsub", id: 1 });
  await waitFor(async () => (await cluster.json<{ data: unknown[] }>(`/groups/${name}/members`)).data.length === 0, {
    what: "the member to leave",
  });
  expect((await cluster.json<{ offsets: unknown }>(`/groups/${name}/offsets`)).offsets).toEqual(committed);
});
