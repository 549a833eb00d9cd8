/** Fault rules over HTTP and WebSocket, through the functions of `startVitrine()`, on a cluster with a gateway. */
import { once } from "node:events";
import { connect } from "node:net";
import type { FaultRequestName } from "@vitrine/api";
import { afterAll, afterEach, beforeAll, expect, expectTypeOf, test } from "vitest";
import { adminRequest } from "../../../apps/vitrine/src/admin-request.ts";
import { brokerControl } from "../../../apps/vitrine/src/broker-control.ts";
import { type FaultOptions, injectFault, type Send } from "../../../apps/vitrine/src/fault-injection.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { createTopic, json, valuesOf } from "../../fixtures/cluster/topics.ts";
import { LiveClient } from "../../fixtures/http/live-client.ts";

let cluster: RunningCluster;
let topicCount = 0;
const send: Send = (...request) => adminRequest(cluster.ready as never, ...request);
const inject = (options: FaultOptions) => injectFault(send, options);
const write = (topic: string, body: string, init: RequestInit = {}, base = cluster.url) =>
  fetch(`${base}/topics/${topic}/values`, { method: "POST", body, ...init });

async function newTopic(): Promise<string> {
  const name = `orders-${++topicCount}`;
  await createTopic(cluster, name);
  return name;
}

beforeAll(async () => {
  cluster = await startCluster();
  expectTypeOf<FaultOptions["request"]>().toEqualTypeOf<FaultRequestName | undefined>();
});
afterEach(() => send("clear", "DELETE", "/v1/faults"));
afterAll(() => cluster.stop());

test("a rule needs the start-up token, is audited, and names the valid choices", async () => {
  const rule = { request: "Produce", topic: "missing", error: "NOT_ENOUGH_REPLICAS" } as const;
  expect((await cluster.fetch("/faults", json("POST", rule))).status).toBe(401);
  await expect(inject({ ...rule, error: "NONE" })).rejects.toThrow(/422 .* the choices are .*NOT_ENOUGH/);
  await expect(inject({ ...rule, delay: 5 } as FaultOptions)).rejects.toThrow("/delay is not a known field");
  const fault = await inject(rule);
  await expect(fault.waitForHits(1, { timeoutMs: 50 })).rejects.toThrow(
    "has 0 of 1 hits after 50 ms; no request matched its selectors; topic missing does not exist",
  );
  expect((await cluster.fetch(`/faults/${fault.id}`, { method: "DELETE" })).status).toBe(401);
  const isAudited = async () => (await (await cluster.fetch("/actions")).text()).includes("Produce for topic missing");
  await waitFor(isAudited, { what: "the audit log entry" });
  const expiring = await inject({ ...rule, expiresInMs: 1 });
  await expect(expiring.waitForHits()).rejects.toThrow("and is expired");
});

test("FI1 FI5 a rule without a type counts a client's requests, and none of the cluster's own", async () => {
  const fault = await inject({ countOnly: true });
  const topic = await newTopic();
  expect((await cluster.fetch(`${cluster.ready.schema_registry}/subjects`)).status).toBe(200);
  expect((await write(topic, "a")).status).toBe(201);
  expect(await fault.status()).toMatchObject({ lastHits: [{ request: "Produce", via: "http", topic }], warnings: [] });
});

test("FI7 FI13 a count holds across the gateway and the brokers' own HTTP ports", async () => {
  const topic = await newTopic();
  const fault = await inject({ request: "Produce", topic, error: "NOT_ENOUGH_REPLICAS", times: 7 });
  expect((await write(topic, "exempt", { headers: { "vitrine-faults": "off" } })).status).toBe(201);
  const bases = [cluster.url, ...cluster.ready.brokers.map(({ http }) => http)];
  const responses = await Promise.all(Array.from({ length: 20 }, (_, at) => write(topic, "a", {}, bases[at % 4])));
  const failed = responses.filter(({ ok }) => !ok);
  expect(failed.map(({ status }) => status)).toEqual(Array(7).fill(503));
  expect(await failed[0]!.json()).toMatchObject({
    kafka_error: "NOT_ENOUGH_REPLICAS",
    retriable: true,
    side_effects: "none",
    fault_rule: fault.id,
  });
  expect(await fault.waitForHits()).toMatchObject(Array(7).fill({ via: "http", topic }));
  expect(await valuesOf(cluster, topic)).toHaveLength(14);
});

test.each([
  ["a body", {}],
  ["a stream", { "content-type": "application/x-ndjson" }],
])("FI13 %s is stored only if its fault comes after the write", async (_kind, headers) => {
  const topic = await newTopic();
  for (const effect of [
    { disconnect: "before" },
    { disconnect: "after" },
    { error: "REQUEST_TIMED_OUT", applied: true },
  ] as const)
    await inject({ request: "Produce", topic, times: 1, ...effect });
  await expect(write(topic, "1", { headers })).rejects.toThrow("fetch failed");
  await expect(write(topic, "2", { headers })).rejects.toThrow("fetch failed");
  expect(await (await write(topic, "3", { headers })).json()).toMatchObject({ status: 504, side_effects: "possible" });
  expect(await valuesOf(cluster, topic)).toEqual(["2", "3"]);
});

test("FI8 FI13 removing a rule releases the requests and responses that it holds", async () => {
  const topic = await newTopic();
  const early = await inject({ request: "Produce", topic, delayMs: 300_000, times: 1 });
  const late = await inject({ request: "Produce", topic, responseDelayMs: 300_000, times: 1 });
  const statuses: number[] = [];
  const track = (value: string) => write(topic, value).then(({ status }) => statuses.push(status));
  const first = track("held request");
  await early.waitForHits();
  const second = track("held response");
  await waitFor(async () => (await valuesOf(cluster, topic)).length === 1, { what: "the second write" });
  expect(statuses).toEqual([]);
  await Promise.all([early.remove(), late.remove(), first, second]);
  expect([statuses, await early.hits()]).toEqual([[201, 201], 1]);
  expect(await valuesOf(cluster, topic)).toEqual(["held response", "held request"]);
});

test("FI13 a delayed write takes effect after its client has given up", async () => {
  const topic = await newTopic();
  const fault = await inject({ request: "Produce", topic, delayMs: 300_000 });
  const { socket, hasClosed } = postAndWait(`${cluster.url}/topics/${topic}/values`, "late");
  await fault.waitForHits();
  socket.end();
  await hasClosed;
  await fault.remove();
  await waitFor(async () => (await valuesOf(cluster, topic)).includes("late"), { what: "the late write" });
});

/** The connection closes once the server has seen the client's end of it. */
function postAndWait(url: string, body: string) {
  const { hostname, port, host, pathname } = new URL(url);
  const socket = connect(Number(port), hostname).resume();
  socket.write(`POST ${pathname} HTTP/1.1\r\nhost: ${host}\r\ncontent-length: ${body.length}\r\n\r\n${body}`);
  return { socket, hasClosed: once(socket, "close") };
}

test("FI13 reads, transactions, commits and queue receives are selected", async () => {
  const topic = await newTopic();
  await cluster.fetch(`/queues/${topic}`, json("PUT", {}));
  const cases: [FaultOptions, string, RequestInit?][] = [
    [{ request: "Fetch", topic, partition: 0, error: "OFFSET_OUT_OF_RANGE" }, `/topics/${topic}/records`],
    [{ request: "Fetch", topic, error: "KAFKA_STORAGE_ERROR" }, `/v1/topics/${topic}/partitions/0/values`],
    [
      { request: "Produce", topic, error: "INVALID_RECORD" },
      "/transactions:run",
      json("POST", { records: [{ topic, value: 1 }] }),
    ],
    [
      { request: "OffsetCommit", group: "g", error: "NOT_COORDINATOR" },
      "/groups/g/offsets",
      json("PUT", { [topic]: { 0: 0 } }),
    ],
    [
      { request: "ShareFetch", group: topic, error: "UNKNOWN_SERVER_ERROR" },
      `/queues/${topic}/receive`,
      { method: "POST" },
    ],
  ];
  for (const [rule, path, init] of cases) {
    await inject({ ...rule, times: 1 });
    expect(await cluster.json(path, init), path).toMatchObject({ kafka_error: rule.error });
    expect((await cluster.fetch(path, init)).status, path).toBeLessThan(300);
  }
});

test("FI8 expiry releases a write, and an exhausted rule counts while it delays one", async () => {
  const topic = await newTopic();
  await inject({ request: "Produce", topic, delayMs: 300_000, expiresInMs: 500 });
  expect((await write(topic, "released")).status).toBe(201);
  const fault = await inject({ request: "Produce", topic, delayMs: 300_000, times: 1 });
  const written = write(topic, "held");
  await fault.waitForHits();
  expect(await cluster.json(`/faults/${fault.id}`)).toMatchObject({
    state: "exhausted",
    holds_until_ms: expect.any(Number),
  });
  expect(await cluster.json("/cluster")).toMatchObject({ fault_rules: 1 });
  await fault.remove();
  expect((await written).status).toBe(201);
});

test("FI13 a job whose delivery is lost stays locked", async () => {
  const topic = await newTopic();
  await cluster.fetch(`/queues/${topic}`, json("PUT", {}));
  await write(topic, "job");
  await inject({ request: "ShareFetch", group: topic, disconnect: "after", times: 1 });
  const receive = (query: string) => cluster.json(`/queues/${topic}/receive?wait=20s${query}`, { method: "POST" });
  await expect(receive("&lock_ms=1000")).rejects.toThrow("fetch failed");
  expect(await receive("")).toMatchObject({ jobs: [{ delivery_count: 2 }] });
});

test("FI14 frames fail in order, and a lost response leaves its record stored", async () => {
  const topic = await newTopic();
  const live = await LiveClient.open(cluster.url);
  const produce = (id: string) => live.send({ t: "produce", id, topic, writes: [{ body: `{"value":"${id}"}` }] });
  await inject({ request: "Produce", via: "websocket", error: "NOT_ENOUGH_REPLICAS", times: 1 });
  const delay = await inject({ request: "Produce", via: "websocket", delayMs: 300_000, times: 1 });
  for (const id of ["failed", "delayed", "behind"]) produce(id);
  expect((await live.next("error", "failed")).problem).toMatchObject({ kafka_error: "NOT_ENOUGH_REPLICAS" });
  await delay.waitForHits();
  await delay.remove();
  await live.each("produced", ["delayed", "behind"]);
  await inject({ request: "Produce", disconnect: "after", times: 1 });
  produce("unacknowledged");
  expect([await live.closed(), live.of("unacknowledged")]).toEqual([1006, []]);
  expect(await valuesOf(cluster, topic)).toEqual(["delayed", "behind", "unacknowledged"]);
});

test("FI13 FI14 a rule that disconnects cuts the open tails and subscriptions of its topic", async () => {
  const [topic, other] = [await newTopic(), await newTopic()];
  const subscribe = async (name: string, headers = {}) => {
    const live = await LiveClient.open(cluster.url, { headers });
    live.send({ t: "sub", id: 1, topics: [name] });
    await live.next("subbed");
    return live;
  };
  const cut = await subscribe(topic);
  const spared = [await subscribe(other), await subscribe(topic, { "vitrine-faults": "off" })];
  const tail = await cluster.fetch(`/topics/${topic}/records`, { headers: { accept: "text/event-stream" } });
  const ended = tail.text().catch((error: Error) => error.message);
  const fault = await inject({ request: "Fetch", topic, disconnect: "before" });
  expect([await cut.closed(), await ended]).toEqual([1006, "terminated"]);
  await Promise.all([write(topic, "a"), write(other, "a")]);
  for (const live of spared) {
    await live.next("records");
    live.terminate();
  }
  expect(await fault.hits()).toBe(2);
});

test("FI6 a rule keeps its count when the controller is killed, and a restarted broker applies it", async () => {
  const topic = await newTopic();
  const control = brokerControl(send);
  const fault = await inject({ request: "Produce", topic, error: "INVALID_RECORD", times: 3 });
  const { controller: victim } = await cluster.json<{ controller: number }>("/cluster");
  const { http } = cluster.ready.brokers.find(({ id }) => id === victim)!;
  expect((await write(topic, "a", {}, http)).status).toBe(422);
  await control.kill(victim);
  expect(await control.leaderOf(topic)).not.toBe(victim);
  expect((await write(topic, "b")).status).toBe(422);
  await control.restart(victim);
  await waitFor(async () => (await fetch(`${http}/readyz`).catch(() => null))?.ok, { what: "the restart" });
  expect([(await write(topic, "c", {}, http)).status, (await write(topic, "d", {}, http)).status]).toEqual([422, 201]);
  expect((await fault.status()).state).toBe("exhausted");
});
