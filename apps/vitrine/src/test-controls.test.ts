/** Calls the methods of `startVitrine()` on three real brokers behind a gateway in this thread. */
import { afterAll, expect, expectTypeOf, onTestFinished, test, vi } from "vitest";
import { createHttpServer } from "../../../packages/http-api/src/index.ts";
import { sharedCluster } from "../../../packages/kafka-client/src/engine/index.ts";
import { runningBrokers } from "../../../packages/operations/test/three-brokers.ts";
import { adminRequest } from "./admin-request.ts";
import { assertions } from "./assertions.ts";
import { brokerControl } from "./broker-control.ts";
import { injectFault, type Send } from "./fault-injection.ts";
import { startOutage } from "./outage.ts";
import { createPageToken } from "./page-token.ts";

const TOKEN = "token-of-the-tests";
const { engine, gateway, control, stop } = runningBrokers({ "min.insync.replicas": "1" });
const app = await createHttpServer({
  cluster: sharedCluster(engine),
  role: "gateway",
  guard: { clusterId: engine.clusterId, token: TOKEN },
  processControl: control,
  faults: gateway.faults,
});
const url = await app.listen({ port: 0, host: "127.0.0.1" });
afterAll(async () => {
  app.server.closeAllConnections();
  await app.close().finally(stop);
});
const ready = { gateway: url, token: TOKEN } as Parameters<typeof adminRequest>[0];
const send: Send = (...request) => adminRequest(ready, ...request);
const cluster = { ...assertions(send), ...brokerControl(send) };
const assignments = { 0: [1, 2], 1: [2, 3], 2: [3, 1], 3: [1, 3] };
await send("setup", "PUT", "/v1/topics/orders", { assignments, config: { "cleanup.policy": "compact" } });

test("records() returns those that its options select, waits for a count, and compact() counts removals", async () => {
  const written = [2, 1, 2, 1, 2].map((partition, n) => ({ partition, key: "k", value: { n } }));
  await cluster.produce("orders", written);
  const numbers = async (options: Parameters<typeof cluster.records<{ n: number }>>[1]) =>
    (await cluster.records<{ n: number }>("orders", options)).map(({ value }) => value!.n);
  expect(await numbers({})).toEqual([1, 3, 0, 2, 4]);
  expect(await numbers({ filter: "value.n > 1", match: ({ partition }) => partition === 2 })).toEqual([2, 4]);
  const late = numbers({ match: ({ value }) => value!.n > 3, count: 2 });
  await cluster.produce("orders", { partition: 0, key: "k", value: { n: 5 } });
  expect(await late).toEqual([5, 4]);
  await expect(numbers({ match: ({ value }) => value!.n > 3, count: 3, timeoutMs: 0 })).rejects.toThrow(
    "Expected 3 matching records within 0 ms",
  );
  expect(await cluster.compact("orders", { partition: 2 })).toMatchObject({ complete: true, recordsRemoved: 2 });
  expect(await numbers({})).toEqual([5, 1, 3, 4]);
});

test("a wait for a group checks the named topics, and catching up needs every record committed", async () => {
  await send("setup", "PUT", "/v1/topics/other", { partitions: 1 });
  await cluster.produce("other", { value: "a" });
  await send("setup", "POST", "/v1/groups/billing/offsets/reset", { to: "latest", topics: ["orders"] });
  await cluster.untilCaughtUp("billing", { topics: ["orders"] });
  await expect(cluster.untilCaughtUp("billing", { topics: ["orders", "other"], timeoutMs: 0 })).rejects.toThrow(
    "Not caught up within 0 ms",
  );
});

test("records() takes a number in place of its options, and a match that is switched off", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  const records = cluster.records.bind(cluster) as (topic: string, options: unknown) => Promise<unknown>;
  expect(await Promise.all(["missing"].map(records))).toEqual([[]]);
  expect(warn.mock.calls).toEqual([[expect.stringContaining("ignores the argument 0"), "VitrineWarning"]]);
  for (const match of [null, false]) expect(await records("missing", { match, timeoutMs: 0 })).toEqual([]);
  type Key = Awaited<ReturnType<typeof cluster.records>>[number]["key"];
  expectTypeOf<Key>().toEqualTypeOf<string | Uint8Array | null>();
});

test("a fault rule counts its own hits, which remain readable after its removal", async () => {
  const rule = await injectFault(send, { request: "Produce", topic: "orders", countOnly: true, skip: 1, times: 2 });
  await expect(rule.waitForHits(undefined, { timeoutMs: 0 })).rejects.toThrow("has 0 of 2 hits after 0 ms");
  // The test's own requests bypass the rules.
  for (const partition of [0, 3, 1])
    await (
      await fetch(`${url}/v1/topics/orders/partitions/${partition}/values?key=k`, { method: "POST", body: "a" })
    ).text();
  expect(await rule.waitForHits()).toMatchObject([3, 1].map((n) => ({ via: "http", partitions: [n], clientId: null })));
  await expect(rule.waitForHits(3)).rejects.toThrow("has 2 of 3 hits and is exhausted");
  await rule.remove();
  expect([await rule.hits(), await rule.status()]).toMatchObject([2, { hits: 2, selected: 3 }]);
  await expect(injectFault(send, { responseDelayMs: -1 })).rejects.toThrow("responseDelayMs");

  const activeRules = async () => {
    const { faults } = await send<{ faults: { state: string; rule: object }[] }>("list", "GET", "/v1/faults");
    return faults.flatMap((fault) => (fault.state === "active" ? [fault.rule] : []));
  };
  const outage = await startOutage(send, { mode: "hang", broker: 2, durationMs: 90_000 });
  expect(await activeRules()).toMatchObject([{ outage: "hang", broker: 2, expires_in_ms: 90_000 }]);
  await outage.end();
  expect(await activeRules()).toEqual([]);
  await expect(startOutage(send, { durationMs: 0 })).rejects.toThrow("durationMs");
});

test("brokers are added, balanced, removed and killed by id, and a leader is found by partition", async () => {
  const leaders = () => Promise.all([0, 1, 2, 3].map((partition) => cluster.leaderOf("orders", partition)));
  expect(await cluster.moveLeader("orders", 1)).toBe(3);
  expect(await leaders()).toEqual([1, 3, 3, 1]);
  await expect(cluster.moveLeader("orders", 3, 2)).rejects.toThrow("broker 2 is not an in-sync replica");
  await expect(cluster.leaderOf("orders", 4)).rejects.toThrow("its last partition is 3");

  const holders = () => new Set(engine.topic("orders")!.partitions.flatMap(({ replicas }) => replicas));
  expect(await cluster.addBroker()).toBe(4);
  await cluster.balance();
  expect(holders()).toEqual(new Set([1, 2, 3, 4]));
  await expect(cluster.removeBroker(2)).rejects.toThrow("it is a voter");
  await cluster.removeBroker(4);
  expect(holders()).toEqual(new Set([1, 2, 3]));
  const victim = engine.controllerId() === 3 ? 2 : 3;
  await cluster.kill(victim);
  expect(control.rows().filter(({ state }) => state !== "running")).toMatchObject([{ id: victim, state: "exited" }]);
  expect(await leaders()).not.toContain(victim);
});

test("a page token's request has the HTTP API's names, also in each of several grants", async () => {
  const echo: Send = async <Reply>(...request: unknown[]) => ({ token: JSON.stringify(request[3]) }) as Reply;
  const grants = [
    { topics: ["a"], keyPrefixes: ["x/"] },
    { topics: ["b"], keys: ["y"] },
  ];
  const bodies = [
    await createPageToken(echo, { ...grants[0]!, subject: "s" }),
    await createPageToken(echo, { grants, expiresInS: 9 }),
  ];
  expect(bodies.map((body) => JSON.parse(body) as unknown)).toEqual([
    { topics: ["a"], key_prefixes: ["x/"], subject: "s" },
    {
      grants: [
        { topics: ["a"], key_prefixes: ["x/"] },
        { topics: ["b"], keys: ["y"] },
      ],
      expires_in_s: 9,
    },
  ]);
});

test("a wait for a queue reports its open jobs", async () => {
  await send("setup", "PUT", "/v1/queues/mail", {});
  await cluster.untilQueueDone("mail");
  await cluster.produce("mail", { value: "a" });
  await expect(cluster.untilQueueDone("mail", { timeoutMs: 0 })).rejects.toThrow("queue mail has unfinished jobs");
});
