/**
 * The routes that describe and operate the cluster, on real brokers. Expected values follow from the replica
 * assignments that each test creates, in which every broker has a different share.
 */
import type {
  ActionList,
  BrokerDrain,
  BrokerSummary,
  ClusterReply,
  HistoryReply,
  ReassignmentPlan,
  TopicDetail,
} from "@vitrine/api";
import { expect, test } from "vitest";
import { SmallCluster } from "../../../broker/test/small-cluster.ts";
import { QUICK_COORDINATORS, startGateway, WITH_TOKEN } from "../../test/small-gateway.ts";

const ASSIGNMENTS = {
  orders: { 0: [2, 1], 1: [2, 3], 2: [3, 2] },
  users: { 0: [2], 1: [3] },
};

async function withTopics() {
  const racks = { 1: "north", 2: "south", 3: "west" };
  const gateway = await startGateway(
    new SmallCluster({ ...QUICK_COORDINATORS, "min.insync.replicas": "1" }, { racks }),
  );
  await gateway.createTopic("orders", [1, 2, 3], { assignments: ASSIGNMENTS.orders });
  await gateway.createTopic("users", [4, 5], { assignments: ASSIGNMENTS.users });
  const partitions = async (topic: string, query = "") =>
    (await gateway.get<TopicDetail>(`/topics/${topic}${query}`)).partitions;
  return {
    ...gateway,
    leaders: async (topic: string, query?: string) => (await partitions(topic, query)).map(({ leader }) => leader),
    replicas: async (topic: string) => (await partitions(topic)).map(({ replicas }) => replicas),
    control: (path: string) => gateway.call("POST", path, undefined, WITH_TOKEN),
    /** The changes of one type in the audit log, oldest first. */
    audited: async (action: string) =>
      (await gateway.get<ActionList>(`/actions?action=${action}`)).data
        .toReversed()
        .flatMap(({ changes }) => changes.map(({ of, name, before, after }) => `${of} ${name}: ${before} > ${after}`)),
  };
}

test("brokers, topics and the cluster are described before, during and after a broker's failure", async () => {
  const { audited, call, cluster, control, engine, get, leaders, send, status } = await withTopics();
  const brokers = async (query = "") =>
    (await get<{ data: BrokerSummary[] }>(`/brokers${query}`)).data.map((row) => [
      row.id,
      row.state,
      row.leaders,
      row.replicas,
      row.not_in_sync,
    ]);
  const healthy = [
    [1, "active", 0, 1, 0],
    [2, "active", 3, 4, 0],
    [3, "active", 2, 3, 0],
  ];
  expect(await brokers()).toEqual(healthy);
  expect(await get("/brokers/2")).toMatchObject({
    id: 2,
    kafka: "node:9092",
    http: null,
    rack: "south",
    controller: cluster.controllerId === 2,
    process: { id: 2, pid: 102 },
  });
  expect(await status("GET", "/brokers/9")).toBe(404);
  const before = (await get<HistoryReply>("/cluster/history")).last!.at;

  expect(await call("POST", "/brokers/3/kill?dry_run=1")).toMatchObject({
    leaderless: [{ topic: "users", partition: 1 }],
  });
  expect(await status("POST", "/brokers/3/kill")).toBe(401);
  expect(await status("POST", "/brokers/3/freeze")).toBe(501);
  expect(await status("POST", "/brokers/3/kil", undefined, WITH_TOKEN)).toBe(404);
  expect(await status("POST", "/controllers/3/kill", undefined, WITH_TOKEN)).toBe(404);
  expect(await control("/brokers/3/kill")).toMatchObject({ verb: "kill", process: { id: 3, state: "exited" } });
  expect(await status("POST", "/brokers/3/kill", undefined, WITH_TOKEN)).toBe(409);
  cluster.until(() => engine.broker(3)!.fenced && engine.hasQuorum(), "broker 3 to be fenced");

  expect(await brokers()).toEqual([healthy[0], [2, "active", 4, 4, 0], [3, "fenced", 0, 3, 3]]);
  expect(await get("/cluster")).toMatchObject({
    controller: cluster.controllerId,
    quorum: true,
    brokers: 3,
    brokers_active: 2,
    topics: 2,
    partitions: 5,
    under_replicated: 3,
    leaderless: 1,
  });
  expect((await get<{ data: unknown }>("/topics")).data).toMatchObject([
    { name: "orders", partitions: 3, replication: 2, under_replicated: 2, leaderless: 0 },
    { name: "users", partitions: 2, replication: 1, leaderless: 1 },
  ]);
  expect(await get("/metadata")).toMatchObject({
    brokers: [1, 2, 3].map((id) => ({ id, kafka_port: 9090 + id, fenced: id === 3 })),
    topics: [
      {
        name: "orders",
        partitions: [0, 0, 1].map((epoch, partition) => ({ partition, leader: 2, leader_epoch: epoch })),
      },
      { name: "users", partitions: [{ leader: 2 }, { leader: -1 }] },
    ],
  });
  expect((await send("GET", "/readyz?verbose=1")).text).toContain("[+] registered: gateway: 2 of 3 brokers are active");

  expect(await brokers(`?at=${before}`)).toEqual(healthy);
  expect(await leaders("orders", `?at=${before}`)).toEqual([2, 2, 3]);
  expect(await get(`/cluster?at=${before}`)).toMatchObject({ brokers_active: 3, leaderless: 0, quorum: true });
  const history = await get<HistoryReply>("/cluster/history");
  expect(history.data.filter(({ at }) => at > before).flatMap(({ events }) => events)).toContainEqual(
    expect.objectContaining({ e: expect.objectContaining({ topic: "orders", p: 2, from: 3, leader: 2 }) }),
  );
  const paged: HistoryReply["data"][number][] = [];
  for (let next: number | null = Number.MAX_SAFE_INTEGER; next !== null;) {
    const page: HistoryReply = await get(`/cluster/history?limit=4&before=${next}`);
    paged.unshift(...page.data);
    next = page.next;
  }
  expect(paged).toEqual(history.data);

  await control("/brokers/3/restart");
  cluster.until(() => engine.topic("orders")!.partitions.every(({ isr }) => isr.length === 2), "full ISRs");
  const elected = [{ topic: "orders", partition: 2, from: 2, to: 3 }];
  expect(await call("POST", "/elections?topic=orders&partition=1")).toEqual({ elected: [], unavailable: [] });
  expect(await call("POST", "/elections?topic=users")).toEqual({ elected: [], unavailable: [] });
  expect(await call("POST", "/elections?dry_run=1")).toEqual({ elected, unavailable: [], etag: expect.any(String) });
  expect(await call("POST", "/elections?topic=orders")).toEqual({ elected, unavailable: [] });
  expect(await brokers()).toEqual(healthy);
  expect(await audited("control-process")).toEqual(["broker 3: running > exited", "broker 3: exited > running"]);
});

test("reassignments, leader moves and a drain move only the replicas that they name", async () => {
  const { audited, call, cluster, control, engine, get, leaders, pass, replicas, send, status } = await withTopics();
  expect(await call("POST", "/topics/orders/partitions/1/leader?broker=3")).toEqual({ leader: 3, previous_leader: 2 });
  expect(await leaders("orders")).toEqual([2, 3, 3]);
  expect(await control("/brokers?dry_run=1")).toEqual({ id: 4 });
  expect(await control("/brokers")).toEqual({ id: 4 });

  const moves = [0, 1].map((partition) => ({ topic: "users", partition, replicas: [4] }));
  const plan = await call<ReassignmentPlan>("POST", "/reassignments?dry_run=1", { partitions: moves });
  expect(plan.partitions).toMatchObject([
    { ...moves[0], before: [2] },
    { ...moves[1], before: [3] },
  ]);
  expect(await replicas("users")).toEqual([[2], [3]]);
  // Broker 4 cannot copy anything, so both moves stay in progress.
  cluster.freeze(4);
  expect(await send("POST", "/reassignments", plan)).toMatchObject({ status: 202 });
  expect(await call("DELETE", "/reassignments?topic=users&partition=1")).toEqual({
    cancelled: [{ topic: "users", partition: 1 }],
  });
  expect(await status("DELETE", "/reassignments?partition=0")).toBe(422);
  await control("/brokers/4/restart");
  cluster.until(() => engine.topic("users")!.partitions[0]!.leader === 4, "the move to end");
  expect(await replicas("users")).toEqual([[4], [3]]);
  expect(await get("/reassignments")).toMatchObject({ partitions: 0, data: [] });

  const drain = () => get<BrokerDrain>("/brokers/4/drain");
  await call("PUT", "/brokers/4/drain?dry_run=1", {});
  expect(await drain()).toMatchObject({ broker: 4, state: "none", voter: false, replicas: 1 });
  expect(await status("DELETE", "/brokers/4", undefined, WITH_TOKEN)).toBe(409);
  expect((await call<ReassignmentPlan>("PUT", "/brokers/4/drain", {})).partitions).toMatchObject([{ before: [4] }]);
  await pass(1_000);
  expect(await drain()).toMatchObject({ state: "drained", replicas: 0 });
  await call("DELETE", "/brokers/4/drain");
  expect(await drain()).toMatchObject({ state: "none" });
  await call("PUT", "/brokers/4/drain", {});
  await call("DELETE", "/brokers/4?dry_run=1", undefined, WITH_TOKEN);
  expect(await get("/brokers/4")).toMatchObject({ cordoned: true, process: { state: "running" } });
  await call("DELETE", "/brokers/4", undefined, WITH_TOKEN);
  await pass(100);
  expect(await get<ClusterReply>("/cluster")).toMatchObject({ brokers: 3, processes: { length: 3 } });
  expect((await audited("control-process")).filter((text) => text.includes("null"))).toEqual([
    "broker 4: null > added",
    "broker 4: null > removed",
  ]);
});

test("labels and settings change, and the audit log is filtered by type, name and caller", async () => {
  const { call, get, send, status } = await withTopics();
  expect(await call("PATCH", "/cluster", { name: " Staging ", colour: "green" })).toMatchObject({
    name: "Staging",
    colour: "green",
  });
  expect(await call("PATCH", "/cluster", { name: null })).toMatchObject({ name: null, colour: "green" });
  const url = "/topics/users/config";
  const { etag } = (await send("GET", url)).headers;
  expect(await call("PATCH", `${url}?dry_run=1`, { "segment.ms": 60_000 })).toMatchObject({
    would_change: { "segment.ms": "60000" },
  });
  await call("PATCH", url, { "retention.ms": 7_200_000, "cleanup.policy": "compact" }, { "if-match": etag! });
  expect(await status("PATCH", url, { "retention.ms": null }, { "if-match": etag! })).toBe(412);
  await call("PATCH", url, { "retention.ms": null }, { "user-agent": "Deployer/2" });
  expect((await get<TopicDetail>("/topics/users")).config).toEqual({ "cleanup.policy": "compact" });
  expect(await get("/brokers/2/config?set=1")).toMatchObject({
    data: expect.arrayContaining([expect.objectContaining({ name: "broker.session.timeout.ms", value: "3000" })]),
  });

  const actions = async (query: string) =>
    (await get<ActionList>(`/actions?${query}`)).data.map(({ action, changes }) => `${action} ${changes[0]!.name}`);
  expect(await actions("action=create-topics")).toEqual(["create-topics users", "create-topics orders"]);
  expect(await actions("name=rder")).toEqual(["create-topics orders"]);
  expect(await actions("name=users&limit=2")).toEqual(["alter-configs users", "alter-configs users"]);
  expect((await get<ActionList>("/actions?by=DEPLOY")).data).toMatchObject([
    { via: "http", changes: [{ field: "retention.ms", before: "7200000", after: null, is_cut: false }] },
  ]);
});

test("a clear keeps topics and groups, and a reset deletes them; both end the injected failures", async () => {
  const cluster = new SmallCluster(QUICK_COORDINATORS, { ephemeral: true });
  const { call, createTopic, get, status } = await startGateway(cluster, () => ({ ephemeral: true }));
  await createTopic("orders", [2, 3]);
  await call("PUT", "/groups/billing/offsets", { orders: { 0: 1, 1: 2 } });
  for (const path of ["/clear", "/reset"]) {
    await call("POST", "/faults", { request: "Produce", error: "NOT_ENOUGH_REPLICAS" }, WITH_TOKEN);
    await call("POST", "/brokers/2/kill", undefined, WITH_TOKEN);
    expect(await status("POST", path)).toBe(204);
    expect(await get("/faults")).toEqual({ faults: [] });
    expect(await get("/brokers/2")).toMatchObject({ state: "active", process: { state: "running" } });
    if (path === "/reset") break;
    expect(await get("/topics/orders")).toMatchObject({ partitions: [{ log_start: 2 }, { log_start: 3 }] });
    expect(await get("/groups/billing/offsets")).toMatchObject({ offsets: { orders: { 0: 2, 1: 3 } } });
  }
  expect([await get("/topics"), await get("/groups")]).toMatchObject([{ data: [] }, { data: [] }]);
});
