import { expect, test } from "vitest";
import { newClusterFile } from "../data-directory/cluster-file.ts";
import { planLayout } from "./layout.ts";
import { type ListenerRequest, planListeners, planResolvableListeners } from "./listener-plan.ts";
import { choosePorts, portBlock } from "./ports.ts";

function planned(settings: Record<string, string>, changes: Partial<ListenerRequest> = {}) {
  const properties = new Map(Object.entries(settings));
  const request = { properties, host: "127.0.0.1", advertisedHost: null, hostname: "box", brokerCount: 3, ...changes };
  const plan = planListeners(request);
  if (!plan.ok) throw new Error(plan.message);
  const cluster = newClusterFile({ brokers: request.brokerCount, controllers: 0 }, { clusterId: "c", secret: "s" });
  const ports = portBlock(8080, request.brokerCount, 0, true);
  const layout = planLayout({
    cluster,
    ports,
    dataDir: "/d",
    host: request.host,
    rackPrefix: null,
    listeners: plan.value,
  });
  return { plan: plan.value, layout, last: layout.nodes.at(-1)!.properties };
}

const OWN = "VITRINE_INTERNAL://127.0.0.1:8394,PEER://127.0.0.1:9194,HTTP://127.0.0.1:8094";
const MAP = { "listener.security.protocol.map": "A:PLAINTEXT,B:PLAINTEXT,CONTROLLER:PLAINTEXT" };

test("each broker adds one to every port, and only the client listeners leave loopback", () => {
  const { plan, layout, last } = planned({
    ...MAP,
    listeners: "A://:9092,B://0.0.0.0:29092,CONTROLLER://:9093",
    "advertised.listeners": "A://localhost:19092,B://kafka:29092",
    "controller.listener.names": "CONTROLLER",
  });
  expect(last["listeners"]).toBe(`A://:9094,B://0.0.0.0:29094,${OWN}`);
  expect(last["advertised.listeners"]).toBe(`A://localhost:19094,B://kafka:29094,${OWN}`);
  expect(layout.internalBootstrap).toEqual([8392, 8393, 8394].map((port) => ({ host: "127.0.0.1", port })));
  expect(plan.notes).toEqual([expect.stringContaining("listener A, B"), expect.stringContaining("CONTROLLER://:9093")]);
});

test("--host 0.0.0.0 advertises the host name with a notice, unless --advertised-host is given", () => {
  const { plan, last } = planned({}, { host: "0.0.0.0" });
  expect(last["advertised.listeners"]).toBe(`CLIENT://box:9094,${OWN}`);
  expect(plan.notes).toEqual([expect.stringMatching(/host name, box, .* --advertised-host/)]);
  const named = planned({}, { host: "0.0.0.0", advertisedHost: "kafka" });
  expect([named.last["advertised.listeners"], named.plan.notes]).toEqual([`CLIENT://kafka:9094,${OWN}`, []]);
});

test("advertised.listeners alone names the usual Kafka port", () => {
  const { last } = planned({ "advertised.listeners": "PLAINTEXT://kafka:19092" });
  expect(last["listeners"]).toBe(`PLAINTEXT://127.0.0.1:9094,${OWN}`);
  expect(last["advertised.listeners"]).toBe(`PLAINTEXT://kafka:19094,${OWN}`);
});

test("the form with CLIENT, PEER and HTTP still works", () => {
  const listeners = "CLIENT://0.0.0.0:7092,PEER://127.0.0.1:7192,HTTP://0.0.0.0:7292";
  const { last } = planned({ listeners, "inter.broker.listener.name": "UNUSED" }, { brokerCount: 1 });
  expect(last["listeners"]).toBe(listeners.replace("PEER", "VITRINE_INTERNAL://127.0.0.1:8392,PEER"));
  expect(last["controller.quorum.voters"]).toBe("1@127.0.0.1:7192");
});

test.each([
  [{ ...MAP, listeners: "A://:9092,B://:9094" }, "choose ports at least 3 apart"],
  [{ listeners: "PLAINTEXT://:65534" }, "the port of PLAINTEXT://:65534 is too high"],
  [{ ...MAP, "advertised.listeners": "A://a:1,B://b:2" }, "set listeners to give each of them a port"],
  [{ listeners: "PLAINTEXT://0.0.0.0:9092" }, "clients cannot connect to 0.0.0.0"],
  [{ listeners: "SECURE://:9092" }, "listener SECURE has no security protocol"],
  [{ listeners: "VITRINE_INTERNAL://:9092" }, "is reserved"],
])("%j is rejected", (settings, message) => {
  expect(() => planned(settings)).toThrow(message);
});

test("a listener on one of Vitrine's own ports is rejected", async () => {
  const { plan } = planned({ listeners: "PLAINTEXT://:9192" }, { brokerCount: 1 });
  const chosen = await choosePorts({ port: 8080, host: "127.0.0.1", brokers: 1, controllers: 0, listeners: plan });
  expect(chosen.ok ? "" : chosen.message).toContain("is also one of Vitrine's own ports (broker 1, peers)");
});

test("a host name that does not resolve is replaced by loopback, unless the user chose it", async () => {
  const plan = (resolves: boolean, advertisedHost: string | null) =>
    planResolvableListeners(
      { properties: new Map(), host: "0.0.0.0", advertisedHost, hostname: "box", brokerCount: 1 },
      async () => resolves,
    );
  expect(await plan(false, null)).toMatchObject({
    value: {
      clients: [{ host: "0.0.0.0", advertisedHost: "127.0.0.1" }],
      notes: [expect.stringContaining("host name, box, does not resolve")],
    },
  });
  for (const retained of [await plan(true, null), await plan(false, "box")])
    expect(retained).toMatchObject({ value: { clients: [{ advertisedHost: "box" }] } });
});
