import { errorFromCode, type Uuid, ZERO_UUID } from "@vitrine/core";
import {
  ApiKey,
  newDescribeConfigsRequest,
  newDescribeConfigsRequestDescribeConfigsResource,
  newGetTelemetrySubscriptionsRequest,
  newIncrementalAlterConfigsRequest,
  newListConfigResourcesRequest,
  newPushTelemetryRequest,
} from "@vitrine/protocol/types";
import { beforeEach, expect, test } from "vitest";
import { call } from "./admin-client.ts";
import { SmallCluster } from "./small-cluster.ts";

const CLIENT_METRICS = 16;

let cluster: SmallCluster;
beforeEach(() => {
  cluster = new SmallCluster();
});

function set(name: string, settings: Readonly<Record<string, string>>): string {
  const configs = Object.entries(settings).map(([key, value]) => ({ name: key, configOperation: 0, value }));
  const resources = [{ resourceType: CLIENT_METRICS, resourceName: name, configs }];
  const request = newIncrementalAlterConfigsRequest({ resources });
  const { errorCode } = call(cluster, 1, ApiKey.IncrementalAlterConfigs, request, 1).responses[0]!;
  cluster.pass(100);
  return errorFromCode(errorCode).name;
}

function subscribe(clientInstanceId: Uuid = ZERO_UUID) {
  const request = newGetTelemetrySubscriptionsRequest({ clientInstanceId });
  const response = call(cluster, 1, ApiKey.GetTelemetrySubscriptions, request, 0);
  return { ...response, error: errorFromCode(response.errorCode).name };
}

function push(of: { clientInstanceId: Uuid; subscriptionId: number }, more: object = {}): string {
  const request = newPushTelemetryRequest({ ...of, ...more });
  return errorFromCode(call(cluster, 1, ApiKey.PushTelemetry, request, 0).errorCode).name;
}

/** A length-delimited Protobuf field. */
const field = (tag: number, ...parts: readonly (string | Uint8Array)[]) => {
  const bytes = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Uint8Array.from([(tag << 3) | 2, bytes.length, ...bytes]);
};
/** A report with one sum. */
const report = (name: string, growth: number) => {
  const value = new Uint8Array(9);
  value[0] = (6 << 3) | 1;
  value[1] = growth;
  return field(1, field(2, field(2, field(1, name), field(7, field(1, value)))));
};

test("B95 metrics are requested only from clients that a subscription matches", () => {
  expect(subscribe()).toMatchObject({
    error: "NONE",
    requestedMetrics: [],
    pushIntervalMs: 300_000,
    deltaTemporality: true,
  });
  expect(
    set("mine", { metrics: "b.,a.", "interval.ms": "1000", match: "client_id=te.*,client_source_address=t?est" }),
  ).toBe("NONE");
  expect(set("others", { metrics: "*", match: "client_id=te" })).toBe("NONE");
  expect(subscribe()).toMatchObject({ requestedMetrics: ["a.", "b."], pushIntervalMs: 1_000 });
  set("all", { metrics: "*", "interval.ms": "60000" });
  expect(subscribe()).toMatchObject({ requestedMetrics: ["*"], pushIntervalMs: 1_000 });
  expect(set("bad", { match: "planet=earth" })).toBe("INVALID_CONFIG");
  expect(set("bad", { "interval.ms": "99" })).toBe("INVALID_REQUEST");
  expect(set("bad", { color: "red" })).toBe("INVALID_REQUEST");
  const listed = call(cluster, 2, ApiKey.ListConfigResources, newListConfigResourcesRequest(), 0);
  expect(listed.configResources.map(({ resourceName }) => resourceName).toSorted()).toEqual(["all", "mine", "others"]);
  const resource = newDescribeConfigsRequestDescribeConfigsResource({
    resourceType: CLIENT_METRICS,
    resourceName: "all",
  });
  const described = call(cluster, 3, ApiKey.DescribeConfigs, newDescribeConfigsRequest({ resources: [resource] }), 4);
  expect(described.results[0]!.configs.map(({ name, value, configSource }) => [name, value, configSource])).toEqual([
    ["interval.ms", "60000", 7],
    ["match", "", 5],
    ["metrics", "*", 7],
  ]);
});

test("B95 a push that is early, stale, in an unknown codec or after termination gets Kafka's error", () => {
  set("all", { metrics: "*", "interval.ms": "1000" });
  const mine = subscribe();
  expect(subscribe(mine.clientInstanceId).error).toBe("THROTTLING_QUOTA_EXCEEDED");
  expect(push(mine)).toBe("NONE");
  expect(push(mine)).toBe("THROTTLING_QUOTA_EXCEEDED");
  cluster.pass(1_000);
  expect(push({ ...mine, subscriptionId: mine.subscriptionId + 1 })).toBe("UNKNOWN_SUBSCRIPTION_ID");
  expect(subscribe(mine.clientInstanceId).error).toBe("NONE");
  cluster.pass(1_000);
  expect(push(mine, { compressionType: 9 })).toBe("UNSUPPORTED_COMPRESSION_TYPE");
  cluster.pass(1_000);
  expect(push(mine, { metrics: new Uint8Array(1_048_577) })).toBe("TELEMETRY_TOO_LARGE");
  cluster.pass(1_000);
  expect(push(mine, { metrics: report("m", 1).subarray(0, 9) })).toBe("INVALID_RECORD");
  set("all", { "interval.ms": "2000" });
  expect(push(mine)).toBe("UNKNOWN_SUBSCRIPTION_ID");
  const again = subscribe(mine.clientInstanceId);
  expect(push(again, { terminating: true })).toBe("NONE");
  expect(push(again)).toBe("INVALID_REQUEST");
});

test("B96 sums accumulate over pushes, and a client that stops pushing expires", () => {
  set("all", { metrics: "*", "interval.ms": "10000" });
  const mine = subscribe();
  expect(push(mine, { metrics: report("sent", 50) })).toBe("NONE");
  cluster.pass(10_000);
  expect(push(mine, { metrics: report("sent", 20) })).toBe("NONE");
  const [client] = cluster.broker(1).clientMetrics();
  expect(client).toMatchObject({ clientId: "test", instanceId: mine.clientInstanceId });
  expect(client!.series).toMatchObject([{ metric: "sent", attributes: "", kind: "sum", total: 70 }]);
  expect(client!.series[0]!.points.map((point) => Math.round(point))).toEqual([5, 2]);
  cluster.pass(60_000);
  expect(cluster.broker(1).clientMetrics()).toEqual([]);
});
