import type { ClientMetricFields } from "@vitrine/api";
import { expect, test } from "vitest";
import { attributeLabel, metricLabel } from "./metric-labels.ts";
import { ownReport } from "./own-report.ts";
import { applicationOf } from "./applications.ts";

const metric = (change: Partial<ClientMetricFields>): ClientMetricFields => ({
  id: "",
  client_id: "till",
  host: "10.0.0.1",
  broker: 1,
  pushed: 1,
  metric: "m",
  attributes: "",
  kind: "gauge",
  total: 0,
  points: [],
  instance: "a",
  remote: "10.0.0.1:7001",
  ...change,
});

test("a connection shows its own metrics report, or else the newest report from its host", () => {
  const earlier = metric({ pushed: 1 });
  const elsewhere = metric({ pushed: 9, broker: 2, remote: "10.0.0.1:7002" });
  const other = metric({ pushed: 5, instance: "b", remote: "10.0.0.1:7003" });
  const far = metric({ pushed: 99, instance: "c", remote: "10.0.0.2:7001" });
  const all = [earlier, elsewhere, other, far];
  expect(ownReport({ remote: "10.0.0.1:7003" }, all)).toEqual([other]);
  expect(ownReport({ remote: "10.0.0.1:7009" }, all)).toEqual([elsewhere]);
  expect(ownReport({ remote: "10.0.0.3:7001" }, all)).toEqual([]);
});

test("standard metrics have display names, and other metrics keep their own", () => {
  expect(metricLabel("org.apache.kafka.producer.node.request.latency.avg")).toEqual({
    text: "Request latency, average",
    isTime: true,
    isStandard: true,
  });
  expect(metricLabel("org.apache.kafka.producer.batch.size.avg")).toMatchObject({
    text: "batch size avg",
    isTime: false,
  });
  expect(["node.id=2", "node_id=node-2", "topic=orders"].map(attributeLabel)).toEqual([
    "broker 2",
    "broker 2",
    "topic=orders",
  ]);
});

test.each([
  ["consumer-billing-12", "consumer-billing"],
  ["counts-0b7e4f0a-1c2d-4e5f-8a9b-0c1d2e3f4a5b-StreamThread-1-producer", "counts"],
  ["s3", "s3"],
  ["", "(none)"],
])("the client ID %j belongs to the application %s", (id, name) => {
  expect(applicationOf({ client_id: id })).toBe(name);
});
