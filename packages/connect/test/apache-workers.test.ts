/** A worker whose topics Apache Kafka's workers use too. Their records are those of Kafka 4.3. */
import { Admin } from "@vitrine/kafka-client";
import { ApiKey, newJoinGroupRequest } from "@vitrine/protocol/types";
import { afterEach, beforeEach, expect, test } from "vitest";
import { connectorReports } from "../src/index.ts";
import { create, startWorker, statusOf, type TestWorker, until, untilTasks, valuesOf } from "./harness.ts";
import { type OneBroker, startBroker } from "./one-broker.ts";

const NAMED = { "config.storage.topic": "connect-configs" };
const COUNTING = { "connector.class": "Counting", topic: "numbers", upTo: "3" };

let cluster: OneBroker;
let workers: TestWorker[];

beforeEach(async () => {
  cluster = await startBroker();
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

async function joinAsApacheWorker(groupId: string): Promise<void> {
  await new Admin(cluster.engine).fetchOffsets(groupId);
  const protocols = [{ name: "sessioned", metadata: new Uint8Array() }];
  const timeouts = { sessionTimeoutMs: 60_000, rebalanceTimeoutMs: 60_000 };
  const request = newJoinGroupRequest({
    groupId,
    groupInstanceId: "java",
    protocolType: "connect",
    protocols,
    ...timeouts,
  });
  expect(await cluster.engine.call(ApiKey.JoinGroup, request, { to: { node: 1 }, timeoutMs: 5_000 })).toMatchObject({
    body: { errorCode: 0 },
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
  await joinAsApacheWorker("connect-cluster");
  await writeStatus("own");
  await untilStandby(one);
  expect(await one.connectors.takeOver({ force: false })).toMatchObject({ ok: false, kind: "conflict" });
  await one.connectors.takeOver({ force: true });
  expect(one.worker.obstacle).toBeNull();
});

test.each([
  { evidence: "a current key", isRunning: true, standsBy: true },
  { evidence: "a status", isRunning: true, standsBy: true },
  { evidence: "an expired key", isRunning: true, standsBy: false },
  { evidence: "a current key", isRunning: false, standsBy: false },
  { evidence: "a status", isRunning: false, standsBy: false },
])(
  "CN16 a start in named topics with $evidence, workers running: $isRunning",
  async ({ evidence, isRunning, standsBy }) => {
    await (await startCounting(NAMED)).worker.close();
    await (evidence === "a status"
      ? writeStatus("own")
      : writeSessionKey(evidence === "a current key" ? Date.now() : 1));
    if (isRunning) await joinAsApacheWorker("connect-cluster");
    const { worker } = await start(NAMED);
    expect(worker.obstacle !== null).toBe(standsBy);
    if (!standsBy) expect(worker.state.apacheWorkers.hasSessionKey).toBe(false);
  },
);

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
