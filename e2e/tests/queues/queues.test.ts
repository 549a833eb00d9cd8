/** The HTTP job queue on three brokers. */
import type { OpenJobList, QueueList } from "@vitrine/api";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { callJson, writeNumbered } from "../../fixtures/http/json-call.ts";
import { eventuallyMatches, QueueClient } from "../../fixtures/http/queue-client.ts";
import { createTopic, describeTopic, produce } from "../../fixtures/cluster/topics.ts";
import { queueContract } from "./contract/jobs.ts";
import { problem, queuesAt, values } from "./contract/queues-at.ts";
import { redriveContract } from "./contract/redrive.ts";
import { singleJobContract } from "./contract/single-jobs.ts";

let cluster: RunningCluster;
beforeAll(async () => {
  cluster = await startCluster({ env: { VITRINE_SET_LOG_CLEANER_BACKOFF_MS: "100" } });
});
afterAll(() => cluster?.stop());

const { queueOf, filledQueue, expectAudited } = queuesAt(() => cluster);
const atBrokers = (name: string) => cluster.ready.brokers.map(({ http }) => new QueueClient(cluster, name, http));
const SPREAD = { assignments: { 0: [1, 2, 3], 1: [2, 3, 1], 2: [3, 1, 2] } };

describe.concurrent("jobs", () => {
  queueContract(() => cluster, "vitrine");
  redriveContract(() => cluster);
  singleJobContract(() => cluster);

  test("concurrent first receives at every process create the queue once, and share its jobs (QU2 QU3 QU6)", async () => {
    await createTopic(cluster, "first", SPREAD);
    const written = await writeNumbered(cluster, "first", { partitions: 3, from: 0, count: 40 });
    const workers = [queueOf("first"), ...atBrokers("first")].map(async (worker) => {
      const jobs = await worker.take(10);
      await worker.acceptAll(jobs);
      return jobs;
    });
    expect(values((await Promise.all(workers)).flat()).toSorted()).toEqual(written.toSorted());
    const settings = { dead_letter_topic: "first.dead", backoff_ms: 1_000, lock_ms: 30_000, paused: false };
    await queueOf("first").expectState({ topics: ["first"], accepted: 40, lag: 0, oldest_age_ms: 0, settings });
  });

  test("QU13 a receipt is valid at every process, and repeating an accept succeeds", async () => {
    const queue = await filledQueue("anywhere", 2);
    const [job] = await queue.take(1, { worker: "Zo%C3%AB" });
    expect(job).toMatchObject({ topic: "anywhere", offset: 0, value: "v0", delivery_count: 1, lock_ms: 3_600_000 });
    await queue.expectState({ waiting: 1, in_flight: 1, oldest_age_ms: expect.any(Number) });
    await eventuallyMatches(
      async () => (await queue.call<OpenJobList>("GET", "/jobs")).body.jobs,
      [{ offset: 0, holder: "Zoë", until_ms: expect.any(Number) }],
    );
    const brokers = atBrokers("anywhere");
    expect((await brokers[0]!.settle(job!, "extend?lock_ms=7200000")).body).toMatchObject({ lock_ms: 7_200_000 });
    for (const other of [...brokers, queue])
      expect(await other.settle(job!, "accept")).toMatchObject({ status: 200, body: { ok: true } });
    expect(await queue.settle(job!, "reject")).toMatchObject(problem(409, "job-completed"));
    await queue.expectState({ accepted: 1, waiting: 1, in_flight: 0 });
  });

  test("QU9 long polls at every process get later jobs, also from a new partition", async () => {
    const queue = await queueOf("later").create();
    const polls = [queue, ...atBrokers("later")].map((worker) => worker.take(1, { wait: "60s" }));
    expect((await callJson(cluster, "PATCH", "/topics/later", { partitions: 2 })).status).toBe(200);
    await writeNumbered(cluster, "later", { partitions: 2, from: 0, count: 4 });
    expect(values((await Promise.all(polls)).flat()).toSorted()).toEqual(["v0", "v1", "v2", "v3"]);
  });

  test("large receives and group polls are compressed", async () => {
    await filledQueue("large", 500);
    await callJson(cluster, "POST", "/groups/large-readers/members", { topics: ["large"], member: "m" });
    for (const [method, path] of [
      ["POST", "/queues/large/receive?max=100"],
      ["GET", "/groups/large-readers/members/m/records?limit=500"],
    ] as const)
      await eventuallyMatches(
        async () => {
          const response = await cluster.fetch(`${path}&wait=5s`, { method, headers: { "accept-encoding": "gzip" } });
          return {
            coding: response.headers.get("content-encoding"),
            hasFirst: (await response.text()).includes('"v0"'),
          };
        },
        { coding: "gzip", hasFirst: true },
      );
  });

  test("a slow job does not stall its partition beyond the window", async () => {
    const queue = await filledQueue("slow", 250, { max_in_flight: 100 });
    const [slow, ...others] = await queue.take(100);
    expect(await queue.receive()).toEqual([]);
    await queue.acceptAll(others);
    for (const count of [99, 51]) await queue.acceptAll(await queue.take(count));
    await queue.expectState({ accepted: 249, in_flight: 1, partitions: [{ start_offset: 0 }] });
    await queue.acceptAll([slow!]);
    await queue.expectState({ lag: 0, partitions: [{ start_offset: 250 }] });
  });

  test("locks and delays expire automatically, and the earlier receipt is then rejected", async () => {
    const queue = await filledQueue("delays", 1);
    const [first] = await queue.take(1, { lock_ms: 1_000 });
    const [second] = await queue.take(1);
    expect(await queue.settle(first!, "accept")).toMatchObject(problem(409, "job-redelivered"));
    expect((await queue.settle(second!, "release", { delay_ms: 3_600_000 })).status).toBe(200);
    expect(await queue.receive()).toEqual([]);
    await queue.expectState({ delayed: 1, waiting: 0 });
    expect((await queue.settle(second!, "release?delay_ms=50")).status).toBe(200);
    expect(await queue.take(1)).toMatchObject([{ value: "v0", delivery_count: 3 }]);
  });

  test("SH55 settings can move beyond the bounds of Kafka's configs and back", async () => {
    const queue = await queueOf("unbounded").create({ max_deliveries: 1 });
    await queue.expectState({ settings: { max_deliveries: 1 } });
    for (const settings of [
      { lock_ms: 300_000, max_deliveries: 25, max_in_flight: 5 },
      { lock_ms: 20_000, max_deliveries: 3, max_in_flight: 500 },
    ]) {
      expect((await queue.call("PATCH", "", settings)).status).toBe(200);
      await queue.expectState({ settings });
    }
  });

  test("SH50 buffered and streamed writes can delay their jobs", async () => {
    const queue = await queueOf("scheduled").create();
    await produce(cluster, "scheduled", "later", "delay_ms=3600000");
    await (
      await cluster.fetch("/topics/scheduled/values?delay_ms=3600000&split=lines", { method: "POST", body: "a\nb" })
    ).text();
    await queue.expectState({ delayed: 3, waiting: 0 });
    await produce(cluster, "scheduled", "soon", "delay_ms=200");
    expect(await queue.take(1)).toMatchObject([{ value: "soon", delivery_count: 1 }]);
    expect((await callJson(cluster, "POST", "/topics/scheduled/values?delay_ms=604800001", 1)).status).toBe(422);
  });

  test("jobs that leave the log unprocessed are counted as lost", async () => {
    const queue = await filledQueue("lossy", 10);
    await queue.acceptAll(await queue.take(2));
    await callJson(cluster, "DELETE", "/topics/lossy/partitions/0/records?before=7");
    await queue.expectState({ accepted: 2, lost: 5, waiting: 3 });
    expect(values(await queue.take(3))).toEqual(["v7", "v8", "v9"]);
  });

  test("QU4 a paused queue delivers nothing, accepts acknowledgements, and wakes its long polls when resumed", async () => {
    const queue = await filledQueue("paused", 2);
    const jobs = await queue.take(1);
    expect((await queue.call("PATCH", "", { paused: true })).body).toMatchObject({ paused: true });
    await Promise.all(atBrokers("paused").map((broker) => broker.expectState({ paused: true })));
    const poll = queue.take(1, { wait: "60s" });
    expect(await atBrokers("paused")[0]!.receive()).toEqual([]);
    await queue.acceptAll(jobs);
    await queue.expectState({ waiting: 1, in_flight: 0 });
    await queue.call("PATCH", "", { paused: false });
    expect(values(await poll)).toEqual(["v1"]);
  });

  test("QU5 QU16 purging and deleting invalidate receipts, and a new queue of that name starts afresh", async () => {
    const queue = await filledQueue("purged", 5, { max_deliveries: 3 });
    const [job] = await queue.take(1);
    await queue.expectState({ lag: 5 });
    expect((await queue.call("POST", "/purge")).status).toBe(200);
    expect(await queue.settle(job!, "accept")).toMatchObject(problem(410, "stale-receipt"));
    await produce(cluster, "purged", "after");
    const [next] = await queue.take(1);
    expect(next).toMatchObject({ value: "after" });

    const [other] = atBrokers("purged");
    expect(await other!.receive()).toEqual([]);
    expect((await queue.call("DELETE")).status).toBe(204);
    expect(await queue.call("GET")).toMatchObject(problem(404, "unknown-queue"));
    expect((await queue.call("DELETE")).status).toBe(404);
    expect(await queue.settle(next!, "accept")).toMatchObject(problem(410, "stale-receipt"));
    expect(await other!.call("POST", "/receive")).toMatchObject(problem(404, "unknown-queue"));
    await queue.create();
    expect(await other!.take(1)).toMatchObject([{ value: "v0", delivery_count: 1 }]);
    await queue.expectState({ settings: { max_deliveries: 10, dead_letter_topic: "purged.dead" } });
    await Promise.all([expectAudited("purge-queue", "purged"), expectAudited("delete-groups", "purged")]);
  });

  test("QU1 QU2 creation is idempotent, heals, and rejects what it cannot do", async () => {
    await createTopic(cluster, "taken_dead");
    await produce(cluster, "declared", "old");
    const queue = queueOf("declared");
    const detail = expect.stringContaining("43200000");
    expect(await queue.call("PUT", "", { lock_ms: 43_200_001 })).toMatchObject({ status: 422, body: { detail } });
    expect((await queue.call("PUT", "", { dead_letter_topic: "declared" })).status).toBe(422);
    // Kafka rejects a topic name that differs from another only in "." and "_".
    expect((await queue.call("PUT", "", { dead_letter_topic: "taken.dead" })).status).toBe(422);
    expect((await queue.call("GET")).status).toBe(404);
    await queue.create({ from: "latest", backoff_ms: 500 });
    await produce(cluster, "declared", "new");
    const again = await queue.call("PUT", "", { from: "earliest", dead_letter_topic: null });
    expect(again).toMatchObject({ status: 200, body: { settings: { backoff_ms: 500, dead_letter_topic: null } } });
    expect(values(await queue.take(1))).toEqual(["new"]);
    expect(await queue.call("PUT", "", { topic: "other" })).toMatchObject(problem(409, "queue-exists"));

    await callJson(cluster, "PUT", "/groups/consumers/offsets", { declared: { 0: 0 } });
    for (const [method, path] of [["PUT"], ["GET"], ["DELETE"], ["POST", "/receive"]] as const)
      expect(await queueOf("consumers").call(method, path)).toMatchObject(problem(409, "not-a-queue"));
  });

  test("share groups are listed under /groups, which points to /queues", async () => {
    await filledQueue("listed-a", 2);
    await queueOf("listed-b").create({ topic: "listed-a", dead_letter_topic: null });
    const list = (query: string) => cluster.json<QueueList>(`/queues?prefix=listed-&limit=1${query}`);
    const row = { topics: ["listed-a"], waiting: 2, dead: 0, paused: false };
    await eventuallyMatches(() => list(""), { data: [{ queue: "listed-a", ...row }] });
    const cursor = `&cursor=${(await list("")).next}`;
    await eventuallyMatches(() => list(cursor), { data: [{ queue: "listed-b" }], next: null });
    await eventuallyMatches(() => cluster.json("/groups/listed-a"), {
      type: "share",
      lag: 2,
      queue: "/queues/listed-a",
    });
    await eventuallyMatches(() => cluster.json("/groups?prefix=listed-a"), {
      data: [{ type: "share", state: "Empty" }],
    });
    for (const [method, path, body] of [
      ["GET", "lag"],
      ["GET", "offsets"],
      ["PUT", "offsets", { "listed-a": { 0: 1 } }],
      ["POST", "offsets/reset", { to: "earliest" }],
      ["POST", "members", { topics: ["listed-a"] }],
    ] as const)
      expect(await callJson(cluster, method, `/groups/listed-a/${path}`, body)).toMatchObject(
        problem(409, "share-group"),
      );
  });
});

test("after a kill, receipts stay valid, other partitions serve, and unknown counts are null (QU8 QU14 QU18)", async () => {
  await createTopic(cluster, "failover", { assignments: { 0: [1, 2, 3] } });
  await createTopic(cluster, "partial", { assignments: { 0: [1], 1: [2] } });
  const [replicated, partial] = await Promise.all([queueOf("failover").create(), queueOf("partial").create()]);
  await writeNumbered(cluster, "failover", { partitions: 1, from: 0, count: 2 });
  await writeNumbered(cluster, "partial", { partitions: 2, from: 0, count: 2 });
  const jobs = await replicated.take(2);
  expect((await cluster.control("/brokers/1/kill")).status).toBe(200);
  await replicated.acceptAll(jobs);
  expect((await describeTopic(cluster, "failover")).partitions[0]!.leader).not.toBe(1);
  await replicated.expectState({ accepted: 2, lag: 0 });
  expect(values(await partial.take(1))).toEqual(["v1"]);
  await partial.expectState({ waiting: null, partitions: [{ waiting: null }, { in_flight: 1 }] });
  await eventuallyMatches(() => cluster.json("/queues?prefix=partial&partial=1"), {
    data: [{ topics: ["partial"], waiting: null }],
  });
});
