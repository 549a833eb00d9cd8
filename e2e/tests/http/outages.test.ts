/** Outages and process actions on the one-broker test cluster. */
import { once } from "node:events";
import { createServer } from "node:net";
import type { FaultList, ProblemList } from "@vitrine/api";
import { ZERO_UUID } from "@vitrine/core";
import type { ClientConnection } from "@vitrine/kafka-connections";
import { ApiKey, newMetadataRequest } from "@vitrine/protocol/types";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { waitFor } from "../../fixtures/cluster/cluster.ts";
import { commandLine } from "../../fixtures/cluster/command-line.ts";
import { portState, startTestCluster, type TestCluster } from "../../fixtures/cluster/test-cluster.ts";
import { json, topicNames, valuesOf } from "../../fixtures/cluster/topics.ts";

let vitrine: TestCluster;
beforeAll(async () => void (vitrine = await startTestCluster(1)));
afterEach(() => vitrine.reset());
afterAll(() => vitrine.cluster.stop());

const { run } = await commandLine(() => ({ cwd: import.meta.dirname, env: { VITRINE_URL: vitrine.cluster.url } }));
const stored = () => valuesOf(vitrine.cluster, "orders");
const rules = async () => (await vitrine.cluster.json<FaultList>("/faults")).faults;
const untilHit = () => waitFor(async () => (await rules()).some(({ hits }) => hits > 0), { what: "a hit" });
const untilOpen = () => waitFor(async () => (await vitrine.ports())[0] === "open", { what: "the port to open" });
const outcomeOf = (work: Promise<unknown>) =>
  work.then(
    () => "served",
    () => "closed",
  );

/** The topic shows whether the request has been served. */
function autoCreate(client: ClientConnection, name: string): Promise<string> {
  const request = newMetadataRequest({ topics: [{ name, topicId: ZERO_UUID }], allowAutoTopicCreation: true });
  return outcomeOf(client.request(ApiKey.Metadata, 12, request));
}

test("FO1 FO3 an outage refuses connections and fails HTTP writes, and the records remain", async () => {
  await vitrine.write("before");
  const client = await vitrine.connect();
  await vitrine.inject({ request: "Produce", delayMs: 1 });
  const outage = await vitrine.outage();
  expect(await vitrine.ports()).toEqual(["ECONNREFUSED"]);
  expect(await autoCreate(client, "late")).toBe("closed");
  expect(await (await vitrine.write("during")).json()).toMatchObject({
    status: 503,
    retriable: true,
    side_effects: "none",
  });
  await vitrine.write("exempt", "?faults=off");
  expect((await rules())[1]).toMatchObject({ description: "Outage of all brokers: connections are refused", hits: 1 });
  await outage.end();
  expect(await vitrine.ports()).toEqual(["open"]);
  expect(await stored()).toEqual(["before", "exempt"]);
});

test("PB73 the problems, the status and the metrics follow fault rules at once, and readiness does not", async () => {
  const { cluster } = vitrine;
  const problems = async () => (await cluster.json<ProblemList>("/cluster/problems")).problems;
  const metrics = async () => (await cluster.fetch("/metrics")).text();
  await vitrine.inject({ request: "Produce", countOnly: true });
  expect(await problems()).toEqual([]);
  await vitrine.outage();
  const title = "Injected outage: clients cannot connect to any broker";
  const listed = await problems();
  expect(listed).toMatchObject([{ kind: "outage", severity: "critical", title }]);
  expect(await metrics()).toContain('vitrine_problems{severity="critical"} 1');
  expect((await cluster.fetch("/readyz")).status).toBe(200);
  const id = listed[0]!.fault_rules![0];
  expect((await run(["status"])).stdout).toContain(`faults remove ${id} --url ${cluster.url}`);
  await cluster.fetch(`/faults/${id}`, {
    method: "DELETE",
    headers: { authorization: `Bearer ${cluster.ready.token}` },
  });
  expect(await problems()).toEqual([]);
  expect(await metrics()).toContain('vitrine_problems{severity="critical"} 0');
  await vitrine.inject({ request: "Produce", topic: "orders", delayMs: 1 });
  expect(await problems()).toMatchObject([{ title: "Injected faults: selected Produce requests are delayed" }]);
});

test.each([
  ["its end", "served", ["new", "old", "orders"], ["held"]],
  ["a reset", "closed", ["orders"], []],
])("FO1 FO5 requests hang in an outage, and after %s they are %s", async (_end, outcome, topics, values) => {
  const client = await vitrine.connect();
  const outage = await vitrine.outage({ mode: "hang" });
  const fresh = vitrine.connect().then(
    (other) => autoCreate(other, "new"),
    () => "closed",
  );
  const outcomes = Promise.all([autoCreate(client, "old"), fresh, outcomeOf(vitrine.write("held"))]);
  await untilHit();
  expect(await topicNames(vitrine.cluster)).toEqual(["orders"]);
  await (outcome === "served" ? outage.end() : vitrine.reset());
  expect(await outcomes).toEqual([outcome, outcome, outcome]);
  expect([await topicNames(vitrine.cluster), await stored()]).toEqual([topics, values]);
});

test("FO2 the port opens when the last outage has ended and the port is free", async () => {
  const outage = await vitrine.outage({ via: "kafka" });
  await vitrine.outage({ mode: "hang", durationMs: 1 });
  expect((await vitrine.write("after the expiry")).status).toBe(201);
  expect(await vitrine.ports()).toEqual(["ECONNREFUSED"]);
  const other = createServer().listen(vitrine.addresses[0]!);
  await once(other, "listening");
  await outage.end();
  await once(other.close(), "close");
  await untilOpen();
});

test("FO4 Schema Registry is part of an outage only on request, but cannot start during one", async () => {
  const url = new URL("/subjects/orders-value/versions", vitrine.cluster.ready.schema_registry).href;
  const early = await vitrine.outage({ via: "kafka" });
  const first = await fetch(url);
  expect([first.status, await first.text()]).toEqual([503, expect.stringContaining("use it once before an outage")]);
  await early.end();
  await vitrine.cluster.json(url, json("POST", { schema: '"string"' }));
  await vitrine.outage();
  expect(await vitrine.cluster.json(url)).toEqual([1]);
  const outage = await vitrine.outage({ schemaRegistry: true });
  expect(await portState(Number(new URL(url).port))).toBe("ECONNREFUSED");
  await expect(fetch(url)).rejects.toThrow("fetch failed");
  await outage.end();
  expect(await vitrine.cluster.json(url)).toEqual([1]);
});

test("FO6 the only broker can be frozen, killed and restarted, and a write that waited is lost with it", async () => {
  await vitrine.write("before");
  const writes = await vitrine.inject({ request: "Produce", countOnly: true });
  await vitrine.freeze(1);
  const held = vitrine.write("held");
  await untilHit();
  await vitrine.kill(1);
  expect([(await held).status, await vitrine.ports()]).toEqual([503, ["ECONNREFUSED"]]);
  await expect(vitrine.freeze(1)).rejects.toThrow("cannot freeze broker 1 while it is exited");
  expect(await writes.hits()).toBe(1);
  await writes.remove();
  await vitrine.restart(1);
  expect([await stored(), await vitrine.ports(), await rules()]).toEqual([["before"], ["open"], []]);
});

test("the commands find an outage through VITRINE_URL, and explain its hits", async () => {
  await vitrine.outage();
  const { stdout, code } = await run(["status"]);
  expect([code, stdout]).toEqual([0, expect.stringContaining("Outage of all brokers")]);
  expect(stdout).toContain(`faults clear --url ${vitrine.cluster.url}`);
  const { stderr } = await run(["faults", "wait", String((await rules())[0]!.id), "--timeout", "1ms"]);
  expect(stderr).toContain("not Kafka clients");
  const refused = await run(["status", "--json", "--url", `127.0.0.1:${vitrine.addresses[0]!.port}`]);
  expect([refused.code, JSON.parse(refused.stdout)]).toMatchObject([1, { state: "stopped" }]);
});

test("invalid and unauthorized calls are rejected", async () => {
  for (const path of ["/faults", "/brokers/1/kill"])
    expect((await vitrine.cluster.fetch(path, json("POST", { outage: "refuse" }))).status).toBe(401);
  await expect(vitrine.outage({ topic: "orders" } as never)).rejects.toThrow("so it cannot have topic");
  await expect(vitrine.outage({ durationMs: 0 })).rejects.toThrow("durationMs");
  await expect(vitrine.outage({ broker: 9 })).rejects.toThrow("broker 9 does not exist; the ids are 1");
  await expect(vitrine.moveLeader("orders")).rejects.toThrow("it has no other in-sync replica");
});
