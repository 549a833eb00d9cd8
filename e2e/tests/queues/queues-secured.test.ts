/** The permissions that queues need. With two brokers, the gateway forwards each request on behalf of its caller. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { writeNumbered } from "../../fixtures/http/json-call.ts";
import { eventuallyMatches, QueueClient } from "../../fixtures/http/queue-client.ts";
import { scrapeQueue } from "../../fixtures/http/queue-metrics.ts";

let cluster: RunningCluster;
beforeAll(async () => {
  cluster = await startCluster({ secure: true, args: ["--brokers", "2"] });
});
afterAll(() => cluster?.stop());

const onGroup = (resource_name: string, operation: "READ" | "ALL") =>
  ({ resource_type: "GROUP", resource_name, operation }) as const;
const onTopic = (resource_name: string, operation: "READ" | "DESCRIBE" | "ALL") =>
  ({ resource_type: "TOPIC", resource_name, operation }) as const;

test("QU3 a worker needs only READ on the group and the topic, and can do nothing else", async () => {
  const [owner, worker, outsider, viewer] = await Promise.all([
    cluster.createUser("owner", {
      acls: [onGroup("mail", "ALL"), onTopic("mail", "ALL"), onTopic("mail.dead", "ALL")],
    }),
    cluster.createUser("worker", { acls: [onGroup("mail", "READ"), onTopic("mail", "READ")] }),
    cluster.createUser("outsider", { acls: [onGroup("mail", "READ"), onTopic("mail", "DESCRIBE")] }),
    cluster.createUser("viewer", { role: "viewer" }),
  ]);
  const [asOwner, asWorker, asOutsider, asViewer] = [owner, worker, outsider, viewer].map(
    (user) => new QueueClient(user, "mail"),
  ) as [QueueClient, QueueClient, QueueClient, QueueClient];
  await writeNumbered(cluster, "mail", { partitions: 1, from: 0, count: 3 });
  const detail = expect.stringContaining("may not create it");
  expect(await asWorker.call("POST", "/receive")).toMatchObject({ status: 403, body: { detail } });
  await asOwner.create();

  const [accepted, rejected] = await asWorker.take(2);
  for (const denied of [asOutsider, asViewer]) {
    expect((await denied.call("POST", "/receive?wait=60s")).status).toBe(403);
    expect((await denied.settle(accepted!, "reject")).status).toBe(403);
    expect((await denied.call("POST", "/purge")).status).toBe(403);
  }
  await asWorker.acceptAll([accepted!]);
  expect((await asWorker.settle(rejected!, "reject")).status).toBe(200);
  await asViewer.expectState({ accepted: 1, dead: 1, waiting: 1 });
  await eventuallyMatches(() => worker.json("/queues"), { data: [{ failed_attempts: 1, last_error: { offset: 1 } }] });
  await eventuallyMatches(() => outsider.json("/queues"), { data: [{ failed_attempts: 1 }] });
  expect(await outsider.json("/queues")).not.toHaveProperty("data.0.last_error");
  expect((await asViewer.call("GET", "/dead")).body).toMatchObject({ jobs: [{ value: "v1" }] });

  for (const [method, path] of [["PUT"], ["PATCH"], ["DELETE"], ["GET", "/dead"], ["POST", "/redrive"]] as const)
    expect((await asWorker.call(method, path)).status, `${method} ${path}`).toBe(403);
  await expect
    .poll(() => worker.json("/queues"), { timeout: 60_000 })
    .toMatchObject({ data: [{ queue: "mail", waiting: 1, paused: null, dead: null }] });
  // BA15: the owner has no ACL for mail.redrive or mail.redrive.lock.
  await asOwner.expectState({ dead: 1 });
  for (const denied of [asWorker, asViewer]) expect((await denied.call("DELETE", "/dead/0/0")).status).toBe(403);
  expect((await asOwner.call("POST", "/redrive")).body).toMatchObject({ redriven: 1, remaining: 0 });
  expect((await asOwner.call("PATCH", "", { dead_letter_topic: "another" })).status).toBe(403);
  expect((await asOwner.call("DELETE")).status).toBe(204);
});

test("metrics escape a queue's name, and have only the series that the scraper may see", async () => {
  const name = 'reports",topic="mail"} 1\n\\n';
  const scraper = (user: string, ...acls: ReturnType<typeof onGroup | typeof onTopic>[]) =>
    cluster.createUser(user, {
      acls: [{ resource_type: "CLUSTER", resource_name: "kafka-cluster", operation: "DESCRIBE" }, ...acls],
    });
  const [withoutGroup, withoutTopic, withoutRead] = await Promise.all([
    scraper("no-group", onGroup("reports", "READ"), onTopic("*", "READ")),
    scraper("no-topic", onGroup("*", "READ"), onTopic("mail", "READ")),
    scraper("no-read", onGroup("*", "READ"), onTopic("*", "DESCRIBE")),
  ]);
  const queue = await new QueueClient(cluster, name).create({ topic: "reports", dead_letter_topic: "reports.dead" });
  await writeNumbered(cluster, "reports", { partitions: 1, from: 0, count: 3 });
  await queue.settle((await queue.take(1))[0]!, "reject");
  const counts = {
    waiting_jobs: 2,
    in_flight_jobs: 0,
    delayed_jobs: 0,
    lag_jobs: 2,
    accepted_jobs_total: 0,
    failed_jobs_total: 1,
    failed_attempts_total: 1,
    lost_jobs_total: 0,
  };
  const all = { ...counts, dead_jobs: 1, oldest_age_seconds: expect.any(Number) };
  await queue.expectState({ dead: 1, lag: 2 });
  const scrapeAsEach = () =>
    Promise.all([cluster, withoutRead, withoutGroup, withoutTopic].map((user) => scrapeQueue(user, name)));
  await expect.poll(scrapeAsEach, { timeout: 60_000 }).toEqual([all, counts, {}, {}]);
  // Only the queue's coordinator exports it.
  const scrapeBrokers = () => Promise.all(cluster.ready.brokers.map(({ http }) => scrapeQueue(cluster, name, http)));
  await expect.poll(scrapeBrokers, { timeout: 60_000 }).toEqual(expect.arrayContaining([all, {}]));
});

test("QU18 a queue whose topics are hidden has unknown counts", async () => {
  const user = await cluster.createUser("group-only", { acls: [onGroup("hidden", "ALL")] });
  await new QueueClient(cluster, "hidden").create();
  const unknown = { queue: "hidden", topics: [], lag: null, waiting: null, accepted: null, oldest_age_ms: null };
  await new QueueClient(user, "hidden").expectState(unknown);
  await eventuallyMatches(() => user.json("/queues"), { data: [unknown] });
});
