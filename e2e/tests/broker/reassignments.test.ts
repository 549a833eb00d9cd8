/** Partition reassignment over HTTP on a real cluster under write load, and preferred leader election. */
import type {
  BrokerDrain,
  CancelledReassignments,
  ElectionReply,
  Problem,
  ReassignmentPlan,
  OngoingReassignments,
} from "@vitrine/api";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startCluster, waitFor, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { callJson } from "../../fixtures/http/json-call.ts";
import { createTopic, describeTopic } from "../../fixtures/cluster/topics.ts";
import { findAnomalies, readAll, WriteLoad } from "../../fixtures/workloads/write-load.ts";

let cluster: RunningCluster;
beforeAll(async () => {
  cluster = await startCluster();
});
afterAll(() => cluster?.stop());

const request = <Reply>(method: string, path: string, body?: unknown) => callJson<Reply>(cluster, method, path, body);
const inProgress = () => cluster.json<OngoingReassignments>("/reassignments");
const replicasOf = async (topic: string) =>
  (await describeTopic(cluster, topic)).partitions.map(({ replicas }) => replicas);

/** Four megabytes of keys, with values that the load never writes. */
const BALLAST = Array.from({ length: 40 }, (_, at) => ({
  key: "x".repeat(100_000),
  value: 1_000_000 + at,
  partition: 0,
}));

test("draining a broker under load is planned, throttled, cancelled and restarted, and loses nothing acknowledged", async () => {
  await createTopic(cluster, "orders", { assignments: { 0: [1, 2], 1: [2, 3], 2: [3, 1] } });
  await createTopic(cluster, "wide");
  for (let at = 0; at < BALLAST.length; at += 8)
    expect((await request("POST", "/topics/orders/records", BALLAST.slice(at, at + 8))).status).toBeLessThan(300);
  const load = new WriteLoad(cluster, "orders", { partitions: 3, writersPerPartition: 1 });

  expect(await request<Problem>("POST", "/reassignments?dry_run=1", { empty: [2] })).toMatchObject({
    status: 422,
    body: {
      kafka_error: "INVALID_REPLICATION_FACTOR",
      available: [1, 3],
      hint: expect.stringContaining("fewer_replicas") as string,
    },
  });
  const goal = { empty: [2], fewer_replicas: true };
  const { body: plan } = await request<ReassignmentPlan>("POST", "/reassignments?dry_run=1", goal);
  expect(plan.partitions.filter(({ topic }) => topic === "orders")).toEqual([
    { topic: "orders", partition: 0, before: [1, 2], replicas: [1, 3], bytes: expect.any(Number) as number },
    {
      topic: "orders",
      partition: 1,
      before: [2, 3],
      replicas: expect.arrayContaining([1, 3]) as number[],
      bytes: expect.any(Number) as number,
    },
  ]);
  expect(plan.partitions.find(({ partition }) => partition === 0)!.bytes).toBeGreaterThan(4_000_000);
  expect(plan.effect.brokers.find(({ broker }) => broker === 2)).toMatchObject({
    replicas_after: 0,
    preferred_after: 0,
  });
  expect(await replicasOf("orders")).toEqual([
    [1, 2],
    [2, 3],
    [3, 1],
  ]);

  // Submits the plan as returned, as a user would from a file.
  expect((await request("POST", "/reassignments", { ...plan, throttle: 300_000 })).status).toBe(202);
  const moving = await waitFor(
    async () => {
      const found = await inProgress();
      return (
        found.data.find((row) => row.topic === "orders" && row.partition === 0 && row.bytes_per_second !== null) &&
        found
      );
    },
    { what: "the rate of a partition that moves" },
  );
  expect(moving.throttled_topics).toContain("orders");
  expect(moving.data.find(({ topic }) => topic === "orders")).toMatchObject({
    replicas: [1, 3],
    adding: [3],
    removing: [2],
  });
  expect(moving.bytes_left).toBeGreaterThan(0);
  expect(await cluster.json("/cluster")).toMatchObject({ under_replicated: 0 });
  expect(await cluster.json("/topics")).toMatchObject({
    data: expect.arrayContaining([
      expect.objectContaining({ name: "orders", replication: 2, under_replicated: 0 }),
    ]) as unknown,
  });
  expect((await describeTopic(cluster, "orders")).partitions[0]).toMatchObject({ adding: [3] });
  const metrics = await (await fetch(`${cluster.ready.brokers[0]!.http}/metrics`)).text();
  for (const scope of ["partitions", "broker"])
    expect(metrics).toMatch(RegExp(`^vitrine_${scope}_under_replicated\\S* 0$`, "m"));

  const cancelled = await request<CancelledReassignments>("DELETE", "/reassignments?topic=orders&partition=0");
  expect(cancelled.body).toEqual({ cancelled: [{ topic: "orders", partition: 0 }] });
  await waitFor(async () => (await replicasOf("orders"))[0]!.join() === "1,2", { what: "the former replicas" });

  expect((await request("POST", "/reassignments", { ...goal, throttle: 100_000_000 })).status).toBe(202);
  const done = async () => {
    const { partitions, throttled_topics: throttled } = await inProgress();
    return partitions === 0 && throttled.length === 0;
  };
  await waitFor(done, { what: "everything to have arrived, and the throttle to be gone", timeoutMs: 30_000 });
  const report = await load.stop();

  const { partitions } = await describeTopic(cluster, "orders");
  for (const { replicas, leader } of partitions) {
    expect(replicas.toSorted((a, b) => a - b)).toEqual([1, 3]);
    expect(replicas).toContain(leader);
  }
  expect((await replicasOf("wide"))[0]!.toSorted((a, b) => a - b)).toEqual([1, 3]);
  expect(await cluster.json("/brokers/2")).toMatchObject({ replicas: 0, leaders: 0 });
  for (const partition of [0, 1, 2]) {
    const read = await readAll(cluster, "orders", partition);
    expect(read.filter(({ value }) => value >= 1_000_000)).toHaveLength(partition === 0 ? BALLAST.length : 0);
    const written = read.filter(({ value }) => value < 1_000_000);
    expect(written.length).toBeGreaterThan(0);
    expect(findAnomalies(report, partition, written)).toEqual([]);
  }
  expect(await request("POST", "/reassignments", plan)).toMatchObject({ status: 409, body: { side_effects: "none" } });
}, 90_000);

test("a preferred leader election can be previewed, run and repeated without effect", async () => {
  await createTopic(cluster, "home", { assignments: { 0: [1, 3], 1: [3, 1] } });
  const elect = (query: string) => request<ElectionReply>("POST", `/elections?topic=home${query}`);
  expect((await elect("")).body).toEqual({ elected: [], unavailable: [] });
  const move = {
    version: 1,
    partitions: [{ topic: "home", partition: 0, replicas: [3, 1], log_dirs: ["any", "any"] }],
  };
  expect((await request("POST", "/reassignments", move)).status).toBe(202);
  const change = { topic: "home", partition: 0, from: 1, to: 3 };
  expect((await elect("&dry_run=1")).body).toEqual({ elected: [change], unavailable: [], etag: expect.any(String) });
  expect((await describeTopic(cluster, "home")).partitions[0]!.leader).toBe(1);
  expect((await elect("")).body).toEqual({ elected: [change], unavailable: [] });
  expect((await describeTopic(cluster, "home")).partitions[0]!.leader).toBe(3);
});

test.each([
  [{}, 422, "INVALID_REQUEST"],
  [{ throttle: 1 }, 422, "INVALID_REQUEST"],
  [{ empty: [9] }, 404, "BROKER_ID_NOT_REGISTERED"],
  [{ topics: ["nowhere"], spread: true }, 404, "UNKNOWN_TOPIC_OR_PARTITION"],
  [{ partitions: [{ topic: "home", partition: 7, replicas: [1] }] }, 404, "UNKNOWN_TOPIC_OR_PARTITION"],
  [{ partitions: [{ topic: "home", partition: 0, replicas: [1, 1] }] }, 422, "INVALID_REPLICA_ASSIGNMENT"],
  [{ partitions: [{ topic: "home", partition: 0, replicas: [1] }], spread: true }, 422, "INVALID_REQUEST"],
] as const)("%j is %d", async (body, status, error) => {
  expect(await request("POST", "/reassignments", body)).toMatchObject({ status, body: { kafka_error: error } });
});

test("a drain keeps replication factors unless told otherwise, can be cancelled, and removes no voter", async () => {
  await createTopic(cluster, "everywhere");
  const drain = (method: string, body?: object) => request(method, "/brokers/3/drain", body);
  const state = async () => (await cluster.json<BrokerDrain>("/brokers/3/drain")).state;
  const slowly = { fewer_replicas: true, throttle: 1 };
  expect(await drain("PUT", {})).toMatchObject({ status: 422, body: { kafka_error: "INVALID_REPLICATION_FACTOR" } });
  expect((await request("PUT", "/brokers/3/drain?dry_run=1", slowly)).status).toBe(200);
  expect(await state()).toBe("none");

  // Like a secured gateway, a broker reaches the others as a peer.
  const init = { method: "PUT", body: JSON.stringify(slowly) };
  expect((await fetch(`${cluster.ready.brokers[0]!.http}/brokers/3/drain`, init)).status).toBe(200);
  expect(await drain("GET")).toMatchObject({ body: { state: "draining", voter: true, waiting_for: [] } });
  expect(await drain("DELETE")).toMatchObject({
    body: { cancelled: expect.arrayContaining([{ topic: "orders", partition: 0 }]) as unknown },
  });
  expect([await state(), await inProgress()]).toMatchObject(["none", { partitions: 0, throttled_topics: [] }]);

  await drain("PUT", slowly);
  await request("DELETE", "/reassignments");
  expect(await state()).toBe("stalled");
  await drain("PUT", {});
  await waitFor(async () => (await state()) === "drained", { what: "the drain" });
  await request("POST", "/reassignments", { spread: true });
  expect(await cluster.json("/brokers/3")).toMatchObject({ cordoned: true, replicas: 0 });
  expect((await request<Problem>("DELETE", "/brokers/3")).body.type).toContain("broker-is-voter");
  expect((await request<Problem>("DELETE", "/brokers/3?dry_run=1")).body.type).toContain("broker-is-voter");
  expect((await request("DELETE", "/brokers/9?dry_run=1")).status).toBe(404);
  for (const method of ["GET", "DELETE"]) expect((await request(method, "/brokers/9/drain")).status).toBe(404);
});
