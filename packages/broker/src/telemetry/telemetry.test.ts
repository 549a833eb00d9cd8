/** Client metrics (KIP-714): which subscriptions a client gets, and what the broker keeps of its pushes. */
import { randomUuid, seededRandom, ZERO_UUID } from "@vitrine/core";
import { newPushTelemetryRequest } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { AdminClient } from "../../test/admin-client.ts";
import { SmallCluster } from "../../test/small-cluster.ts";
import { clientAttributes } from "../handlers/71-get-telemetry-subscriptions.ts";
import { ClientTelemetry } from "./client-telemetry.ts";
import { PushedMetrics } from "./pushed-metrics.ts";

const random = seededRandom(1);
const attributesOf = (clientId: string, name: string, remote = "::ffff:10.0.0.1:5000") =>
  clientAttributes(
    { apiKey: 71, apiVersion: 0, clientId, body: {} },
    {
      listener: "client",
      connectionId: "1",
      remote,
      principal: { type: "User", name },
      software: () => ({ name, version: "1" }),
    },
  );

test("a client gets the metrics of all subscriptions whose every pattern matches, at the shortest interval", () => {
  const cluster = new SmallCluster({ "default.replication.factor": "1" }, { voters: [1] });
  for (const [name, configs] of Object.entries({
    billing: { metrics: "org.b,org.a", "interval.ms": "9000", match: "client_id=bill.*" },
    javaBilling: { metrics: "org.c,org.a", "interval.ms": "5000", match: "client_id=bill.*,client_software_name=java" },
    host: { metrics: "*", match: String.raw`client_source_address=10\.0\.0\.2,client_source_port=6000` },
  }))
    expect(new AdminClient(cluster).set(16, name, configs)).toBe("NONE");
  cluster.pass(10);
  const telemetry = new ClientTelemetry(cluster.broker(1).image, { random, maxBytes: 3 });
  const clients = [
    attributesOf("billing", "go"),
    attributesOf("billing", "java"),
    attributesOf("audit", "java"),
    attributesOf("billing", "go", "::ffff:10.0.0.2:6000"),
  ];
  expect(clients.map((client) => telemetry.subscribe(ZERO_UUID, client, 0))).toMatchObject([
    { metrics: ["org.a", "org.b"], intervalMs: 9_000 },
    { metrics: ["org.a", "org.b", "org.c"], intervalMs: 5_000 },
    { metrics: [], intervalMs: 300_000 },
    { metrics: ["*"], intervalMs: 9_000 },
  ]);

  const [client, clientInstanceId] = [clients[1]!, randomUuid(random)];
  const subscribe = (nowMs: number) => telemetry.subscribe(clientInstanceId, client, nowMs);
  const { subscriptionId } = subscribe(1_000) as { subscriptionId: number };
  const push = (nowMs: number, fields = {}) => {
    const result = telemetry.admit(
      newPushTelemetryRequest({ clientInstanceId, subscriptionId, ...fields }),
      client,
      nowMs,
    );
    return result.ok || result.error;
  };
  // The interval counts from the last push, and the first push may come at any time.
  expect([push(2_000), push(6_999), subscribe(6_999).ok, push(7_000)]).toEqual([
    true,
    "THROTTLING_QUOTA_EXCEEDED",
    false,
    true,
  ]);
  expect(push(12_000, { metrics: new Uint8Array(4) })).toBe("TELEMETRY_TOO_LARGE");
  expect([push(17_000, { subscriptionId: 1 }), subscribe(17_001).ok]).toEqual(["UNKNOWN_SUBSCRIPTION_ID", true]);
  expect([push(22_000), push(22_001, { terminating: true }), push(99_000)]).toEqual([true, true, "INVALID_REQUEST"]);
});

test("each series of each client has its own points: a gauge's values, and a sum's growth per second", () => {
  const pushed = new PushedMetrics();
  const [ann, bob] = ["ann", "bob"].map((clientId) => ({
    instanceId: randomUuid(random),
    clientId,
    host: "h",
    remote: "r",
  }));
  const push = (client: typeof ann, nowMs: number, intervalMs: number, value: number) => {
    const metrics = [
      { name: "sent", attributes: "topic=a", kind: "sum", value },
      { name: "sent", attributes: "topic=b", kind: "sum", value: 2 * value },
      { name: "queued", attributes: "topic=a", kind: "gauge", value: value + 1 },
    ] as const;
    pushed.take(client!, metrics, { nowMs, wallMs: 1e6 + nowMs, intervalMs });
  };
  push(ann, 1_000, 2_000, 10);
  push(bob, 2_000, 50_000, 500);
  push(ann, 5_000, 2_000, 28);
  const series = (nowMs: number) =>
    Object.fromEntries(
      pushed
        .clients(nowMs)
        .map((client) => [client.clientId, client.series.map(({ total, points }) => [total, ...points].join(" "))]),
    );
  const ofBob = ["500 10", "1000 20", "501 501"];
  expect(series(64_999)).toEqual({ ann: ["38 5 7", "76 10 14", "29 11 29"], bob: ofBob });
  // A client expires after three intervals, and no earlier than after a minute.
  expect([series(65_000), series(151_999), series(152_000)]).toEqual([{ bob: ofBob }, { bob: ofBob }, {}]);
});
