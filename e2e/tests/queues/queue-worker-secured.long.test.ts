/** Queue workers and frames on a secured cluster of three brokers, one of which is killed. */
import { openQueue } from "@vitrine/live-client/queues";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { callJson, writeNumbered } from "../../fixtures/http/json-call.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";
import { eventuallyMatches, QueueClient } from "../../fixtures/http/queue-client.ts";
import { expectResendsWriteNothing, RESENT_TOPIC } from "../../fixtures/workloads/resent-frame.ts";
import { testWorker } from "../../fixtures/connect/test-worker.ts";

let cluster: RunningCluster;
beforeAll(async () => {
  cluster = await startCluster({ secure: true });
});
afterAll(() => cluster?.stop());

async function pageToken(topic: string, group: string, operations = ["READ"]): Promise<string> {
  const scope = { topics: [topic], groups: [group], operations, expires_in_s: 3_600 };
  return (await callJson<{ token: string }>(cluster, "POST", "/page-tokens", scope)).body.token;
}

test.concurrent("WK6 a worker needs a token for the group and the topic, and replaces a rejected one", async () => {
  const { url } = cluster;
  const http = await new QueueClient(cluster, "mail").create();
  const token = await pageToken("mail", "mail", ["READ", "WRITE"]);
  await openQueue("mail", { url, token }).add([{ value: 1 }, { value: 2 }]);
  const acknowledgements = (await http.take(1)).map(({ receipt }) => ({ receipt, action: "reject" }));
  await expect(testWorker("mail", () => {}, { url }).done).rejects.toMatchObject({ problem: { status: 401 } });
  for (const denied of [await pageToken("mail", "other"), await pageToken("mail", "mail", ["DESCRIBE"])]) {
    await expect(testWorker("mail", () => {}, { url, token: denied }).done).rejects.toMatchObject({
      problem: { status: 403 },
    });
    const client = await LiveClient.open(url, { headers: { authorization: `Bearer ${denied}` } });
    client.send({ t: "acknowledge", id: 1, queue: "mail", acknowledgements });
    expect(JSON.stringify(await client.nextWhere(({ id }) => id === 1, "a response"))).toContain('"status":403');
  }
  const tokens = ["outdated"];
  await using worker = testWorker("mail", () => {}, { url, token: () => tokens.pop() ?? token });
  await worker.until(() => worker.accepted.length === 1);
  await http.expectState({ accepted: 1, in_flight: 1, failed: 0 });
});

test.concurrent.for(["GROUP", "TOPIC"])("a waiting receive gets no job after its %s ACL is removed", async (type) => {
  const queue = `revoked-${type}`;
  const http = await new QueueClient(cluster, queue).create();
  const acls = (["GROUP", "TOPIC"] as const).map(
    (resource_type) => ({ resource_type, resource_name: queue, operation: "READ" }) as const,
  );
  const { authorization } = await cluster.createUser(queue, {
    acls: [...acls, { ...acls[1]!, operation: "DESCRIBE" }],
  });
  const client = await LiveClient.open(cluster.url, { headers: { authorization } });
  client.send([
    { t: "receive", id: 1, queue, wait_ms: 60_000 },
    { t: "receive", id: 2, queue },
  ]);
  await client.next("jobs", 2);
  const filter = `principal=User:${queue}&resource_type=${type}&operation=READ`;
  expect((await cluster.fetch(`/acls?${filter}`, { method: "DELETE" })).ok).toBe(true);
  // The deletion waits only briefly for a slow broker, which may be the leader.
  const receive = () => cluster.json(`/queues/${queue}/receive`, { method: "POST", headers: { authorization } });
  await eventuallyMatches(receive, { status: 403 });
  // Without the group's ACL, the receive fails before there is a job.
  const addJob = () => writeNumbered(cluster, queue, { partitions: 1, from: 0, count: 1 });
  if (type === "TOPIC") await addJob();
  expect((await client.next("error", 1)).problem.status).toBe(403);
  if (type === "GROUP") await addJob();
  await http.expectState({ waiting: 1 });
});

test.concurrent("WP1 WP4 a produce frame needs WRITE, and can be resent to another process", async () => {
  await callJson(cluster, "PUT", "/topics/resent", RESENT_TOPIC);
  const open = async (url: string, operation: string) =>
    LiveClient.open(url, { headers: { authorization: `Bearer ${await pageToken("resent", "resent", [operation])}` } });
  const reader = await open(cluster.url, "READ");
  reader.send({ t: "produce", id: 1, topic: "resent", writes: [{ body: '{"value":0}' }] });
  expect((await reader.next("error", 1)).problem.status).toBe(403);
  const other = await open(cluster.ready.brokers[1]!.http, "WRITE");
  await expectResendsWriteNothing("resent", await open(cluster.url, "WRITE"), other);
});

test("WK5 WK9 every job is accepted although the worker's broker is killed while jobs run", async () => {
  await callJson(cluster, "PUT", "/topics/killed", { partitions: 3 });
  const http = await new QueueClient(cluster, "killed").create();
  const values = await writeNumbered(cluster, "killed", { partitions: 3, from: 0, count: 300 });
  const { brokers } = cluster.ready;
  const killed = Promise.withResolvers<void>();
  const handled: string[] = [];
  await using worker = testWorker<string>("killed", ({ value }) => handled.push(value) > 100 && killed.promise, {
    url: brokers.map((broker) => broker.http),
    token: await pageToken("killed", "killed"),
    concurrency: 20,
  });
  await worker.until(() => handled.length === 120);
  const confirmed = new Set(worker.accepted.map(({ value }) => value));
  expect((await cluster.fetch(`/brokers/${brokers[0]!.id}/kill`, { method: "POST" })).ok).toBe(true);
  killed.resolve();
  await worker.until(() => new Set(worker.accepted.map(({ value }) => value)).size === values.length);
  expect(handled.slice(120).filter((value) => confirmed.has(value))).toEqual([]);
  await http.expectState({ lag: 0, failed: 0 });
});
