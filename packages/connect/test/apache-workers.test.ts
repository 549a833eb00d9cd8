/** A worker whose topics Apache Kafka's workers use too. Their records are those of Kafka 4.3. */
import { ANONYMOUS } from "@vitrine/core";
import { Admin } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import { ApiKey, type JoinGroupResponse, newJoinGroupRequest, newSyncGroupRequest } from "@vitrine/protocol/types";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { connectorReports } from "../src/index.ts";
import { create, startWorker, statusOf, type TestWorker, until, untilTasks, valuesOf } from "./harness.ts";
import { BROKER_ID, FEW_COORDINATORS, type OneBroker, startBroker } from "./one-broker.ts";

const NAMED = { "config.storage.topic": "connect-configs" };
/** Such workers write no session key. */
const EAGER = { protocol: "default" };
const COUNTING = { "connector.class": "Counting", topic: "numbers", upTo: "3" };

let cluster: OneBroker;
let workers: TestWorker[];

beforeEach(async () => {
  cluster = await startBroker(FEW_COORDINATORS);
  workers = [];
});

afterEach(async () => {
  await Promise.all(workers.map(({ worker }) => worker.close()));
  await cluster.stop();
});

async function start(settings: Record<string, string> = {}, id?: string): Promise<TestWorker> {
  // With one partition, the records of this test and of the worker are ordered.
  const worker = await startWorker(cluster.engine, { "status.storage.partitions": "1", ...settings }, id);
  workers.push(worker);
  return worker;
}

async function startCounting(settings: Record<string, string> = {}): Promise<TestWorker> {
  const worker = await start(settings);
  await create(worker, "own", COUNTING);
  await untilTasks(worker, "own", ["RUNNING"]);
  await valuesOf(cluster.engine, "numbers", 3);
  return worker;
}

const writeSessionKey = (createdMs = Date.now()) =>
  cluster.write("connect-configs", [{ key: "session-key", value: { "creation-timestamp": createdMs } }]);
const writeStatus = (connector: string, state = "RUNNING") =>
  cluster.write("connect-status", [
    { key: `status-connector-${connector}`, value: { state, worker_id: "java:8083", generation: 2 } },
  ]);
const untilStandby = ({ worker }: TestWorker) => until(() => worker.obstacle);

async function joinAsApacheWorker(
  groupId: string,
  { protocol = "sessioned", clientId = "connect-java:8083" } = {},
): Promise<void> {
  await new Admin(cluster.engine).fetchOffsets(groupId);
  const protocols = [{ name: protocol, metadata: new Uint8Array() }];
  const timeouts = { sessionTimeoutMs: 60_000, rebalanceTimeoutMs: 60_000 };
  const request = newJoinGroupRequest({
    groupId,
    groupInstanceId: "java",
    protocolType: "connect",
    protocols,
    ...timeouts,
  });
  const from = { listener: "client", connectionId: groupId, remote: "127.0.0.1:1", principal: ANONYMOUS } as const;
  const { errorCode, memberId, generationId } = await new Promise<JoinGroupResponse>((joined) =>
    cluster.broker.submit({ apiKey: ApiKey.JoinGroup, apiVersion: 5, clientId, body: request }, from, (response) =>
      joined(response as JoinGroupResponse),
    ),
  );
  expect(errorCode).toBe(0);
  const sync = newSyncGroupRequest({ groupId, memberId, generationId, groupInstanceId: "java" });
  expect(
    await cluster.engine.call(ApiKey.SyncGroup, sync, { to: { node: BROKER_ID }, timeoutMs: 5_000 }),
  ).toMatchObject({
    body: { errorCode: 0 },
  });
}

/** The broker fails ListGroups, like a coordinator that is down. Each failure moves the clock by a second. */
function withoutGroupList(engine: Engine): Engine {
  const realNowMs = performance.now.bind(performance);
  let skippedMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => realNowMs() + skippedMs);
  onTestFinished(() => clock.mockRestore());
  const call = (...args: Parameters<Engine["call"]>) => {
    if (args[0] !== ApiKey.ListGroups) return engine.call(...args);
    skippedMs += 1_000;
    return engine.call(args[0], args[1], { ...args[2], to: { node: 9 } });
  };
  return new Proxy(engine, {
    get(target, name) {
      const member: unknown = name === "call" ? call : Reflect.get(target, name);
      return typeof member === "function" ? member.bind(target) : member;
    },
  });
}

test("CN15 CN16 all workers stand by at a session key, leave their group, and resume at a takeover", async () => {
  const [one, two] = [await startCounting(), await start({}, "two:1")];
  await writeSessionKey();
  const reason = await untilStandby(one);
  const groups = async () => (await new Admin(cluster.engine).listGroups()).groups;
  await expect.poll(groups, { timeout: 10_000 }).toMatchObject([{ group: "vitrine-connect", state: "Empty" }]);
  expect(connectorReports(one.worker, new Map())).toMatchObject([{ state: "UNASSIGNED", problems: [reason] }]);
  await expect(create(one, "other", COUNTING)).rejects.toThrow(reason);
  // The stored status is left to the other workers.
  expect(one.worker.state.statuses.of({ connector: "own", task: null })?.state).toBe("RUNNING");

  expect(await two.connectors.takeOver({ force: false })).toMatchObject({ ok: true });
  await until(() => one.worker.isMember && two.worker.isMember);
  await one.connectors.patch("own", new Map([["upTo", "5"]]));
  expect(await valuesOf(cluster.engine, "numbers", 5)).toEqual([1, 2, 3, 4, 5].map((number) => ({ number })));
});

test("CN15 only a status that holds one of its connectors starts a standby, even in named topics", async () => {
  const one = await startCounting(NAMED);
  await joinAsApacheWorker("connect-cluster", EAGER);
  await writeStatus("own", "UNASSIGNED");
  await writeStatus("elsewhere");
  await until(() => one.worker.state.statuses.of({ connector: "elsewhere", task: null }));
  expect(one.worker.obstacle).toBeNull();
  await writeStatus("own");
  await untilStandby(one);
  expect(statusOf(one, "own").connector).toMatchObject({ state: "RUNNING", workerId: "java:8083" });
});

test("CN16 a takeover from workers that still run must be forced", async () => {
  const one = await startCounting();
  await joinAsApacheWorker("connect-cluster", EAGER);
  await writeStatus("own");
  await untilStandby(one);
  expect(await one.connectors.takeOver({ force: false })).toMatchObject({ ok: false, kind: "conflict" });
  await one.connectors.takeOver({ force: true });
  expect(one.worker.obstacle).toBeNull();
});

test.each([
  { configTopic: "vitrine-configs", protocol: "sessioned" },
  { configTopic: "vitrine-configs", protocol: "default" },
  { configTopic: "connect-configs", protocol: "sessioned" },
])("CN15 it keeps running in $configTopic if $protocol workers share only the status topic", async (setup) => {
  const settings = { "config.storage.topic": setup.configTopic };
  const one = await startCounting(settings);
  await joinAsApacheWorker("connect-cluster", setup);
  const problems = async () => (await writeStatus("own"), connectorReports(one.worker, new Map())[0]!.problems);
  await expect.poll(problems).toEqual([expect.stringContaining("status.storage.topic=vitrine-connect-status in")]);
  await one.connectors.patch("own", new Map([["upTo", "5"]]));
  await valuesOf(cluster.engine, "numbers", 5);
  expect(one.worker.obstacle).toBeNull();
  await one.worker.close();
  await writeStatus("own");
  expect((await start(settings)).worker.obstacle).toBeNull();
});

test("CN15 a worker that returns after a takeover, with its old key, starts a standby", async () => {
  const one = await startCounting();
  await writeSessionKey();
  await untilStandby(one);
  await one.connectors.takeOver({ force: false });
  await writeStatus("own");
  await untilStandby(one);
});

const UNRELATED = { clientId: "connect-other:8083" };

test.each([
  { key: "current", status: "replaced", member: {}, standsBy: true },
  { key: "expired", status: "held", member: {}, standsBy: true },
  { key: "none", status: "held", member: EAGER, standsBy: true },
  { key: "current", status: "held", member: { clientId: "custom" }, standsBy: true },
  { key: "expired", status: "replaced", member: {}, standsBy: false },
  { key: "current", status: "held", member: UNRELATED, standsBy: false },
  { key: "current", status: "none", member: UNRELATED, standsBy: false },
  { key: "none", status: "held", member: { ...UNRELATED, ...EAGER }, standsBy: false },
  { key: "current", status: "held", member: null, standsBy: false },
  { key: "none", status: "held", member: null, standsBy: false },
])("CN16 a start in named topics: key $key, status $status, member $member", async (setup) => {
  const { key, status, member, standsBy } = setup;
  await (await startCounting(NAMED)).worker.close();
  if (key !== "none") await writeSessionKey(key === "current" ? Date.now() : 1);
  if (status !== "none") await writeStatus("own");
  const own = { key: "status-connector-own", value: { state: "RUNNING", worker_id: "one:1", generation: 0 } };
  if (status === "replaced") await cluster.write("connect-status", [own]);
  if (member !== null) await joinAsApacheWorker("connect-cluster", member);
  const { worker } = await start(NAMED);
  expect(worker.obstacle !== null).toBe(standsBy);
  if (!standsBy) expect(worker.state.apacheWorkers.hasSessionKey).toBe(false);
});

test("CN16 workers may still run if the groups cannot be listed", async () => {
  await (await startCounting(NAMED)).worker.close();
  await writeSessionKey();
  await writeStatus("own");
  const one = await startWorker(withoutGroupList(cluster.engine), NAMED);
  workers.push(one);
  expect(one.worker.obstacle).not.toBeNull();
  expect(await one.connectors.takeOver({ force: false })).toMatchObject({ ok: false, kind: "conflict" });
});

test("CN15 a worker that has run here restarts into the standby", async () => {
  const one = await startCounting();
  await until(async () => (await new Admin(cluster.engine).fetchOffsets("vitrine-connect")).length > 0);
  await one.worker.close();
  await writeSessionKey();
  expect((await start()).worker.obstacle).toContain("POST /admin/takeover");
});

test("a group of Apache Kafka's workers is reported with the fix", async () => {
  await joinAsApacheWorker("shared");
  expect(await untilStandby(await start({ "group.id": "shared" }))).toContain("group.id=vitrine-shared");
});
