/** Group members that commit offsets of a topic after it was recreated. They must not skip the new topic's records. */
import type { MemberRecordsReply } from "@vitrine/api";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { startCluster, type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { callJson, writeNumbered } from "../../fixtures/http/json-call.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";

let cluster: RunningCluster;
beforeAll(async () => {
  cluster = await startCluster({
    args: ["--brokers", "1"],
    env: { VITRINE_SET_GROUP_INITIAL_REBALANCE_DELAY_MS: "0" },
  });
});
afterAll(() => cluster?.stop());

const write = (name: string, count: number) => writeNumbered(cluster, name, { partitions: 1, from: 0, count });

async function recreate(name: string): Promise<void> {
  await callJson(cluster, "DELETE", `/topics/${name}`);
  await createTopic(cluster, name);
}

/** Each group has the name of its topic. */
const COMMITS: Record<string, (name: string, next: unknown) => [method: string, path: string, body: unknown]> = {
  member: (name, next) => ["POST", `/groups/${name}/members/m/commit`, next],
  group: (name, next) => ["PUT", `/groups/${name}/offsets`, next],
  transaction: (name, next) => ["POST", "/transactions:run", { offsets: { [name]: next }, members: { [name]: "m" } }],
};

test.each(Object.keys(COMMITS))("a %s commit is rejected until a poll has reported the recreation", async (name) => {
  const commit = async (next: unknown) => (await callJson(cluster, ...COMMITS[name]!(name, next))).status;
  const pollUntil = (holds: (reply: MemberRecordsReply) => boolean) =>
    waitFor(
      async () => {
        const reply = await cluster.json<MemberRecordsReply>(`/groups/${name}/members/m/records?wait=100ms`);
        return holds(reply) ? reply : null;
      },
      { what: "the expected poll" },
    );
  await createTopic(cluster, name);
  await write(name, 5);
  await callJson(cluster, "POST", `/groups/${name}/members`, { topics: [name], member: "m" });
  const old = await pollUntil(({ records }) => records.length > 0);
  await recreate(name);
  expect(await commit(old.next)).toBe(409);

  const { gaps } = await pollUntil((reply) => reply.gaps !== undefined);
  expect(gaps).toEqual([{ topic: name, partition: 0, from: 5, to: 0, reason: "topic_recreated" }]);
  await write(name, 9);
  const fresh = await pollUntil(({ records }) => records.length > 0);
  expect([fresh.records.length, fresh.gaps]).toEqual([9, undefined]);
  expect(await commit(fresh.next)).toBe(200);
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
