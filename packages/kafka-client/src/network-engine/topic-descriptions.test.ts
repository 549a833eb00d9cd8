/** What the network engine derives about topics from an attached cluster's responses. */
import { type Uuid, ZERO_UUID } from "@vitrine/core";
import * as kafka from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { readConfigs } from "./read-configs.ts";
import { TopicIdentities } from "./topic-identities.ts";

test("a substitute id depends on the cluster, the name and earlier deletions, and outlasts an upgrade", () => {
  const identities = new TopicIdentities();
  const [real, recreated] = ["B".repeat(22), "C".repeat(22)] as [Uuid, Uuid];
  const substitute = (cluster: string, name: string) => identities.idOf(cluster, name, ZERO_UUID, undefined);
  const [orders, users] = [substitute("one", "orders"), substitute("one", "users")];
  expect(new TopicIdentities().idOf("one", "orders", ZERO_UUID, undefined)).toBe(orders);
  expect(identities.idOf("one", "orders", real, orders)).toBe(orders);
  expect(identities.idOf("one", "orders", real, undefined)).toBe(real);
  expect(identities.idOf("one", "orders", ZERO_UUID, real)).toBe(real);
  expect(identities.idOf("one", "orders", recreated, real)).toBe(recreated);
  const elsewhere = substitute("two", "orders");
  identities.noteDeleted("orders", orders);
  expect(new Set([orders, users, elsewhere, substitute("one", "orders")]).size).toBe(4);
  expect(substitute("one", "users")).toBe(users);
});

test("every readable topic gets its own overrides and effective limits, across several requests", async () => {
  const [TOPIC_SOURCE, BROKER_SOURCE] = [1, 4];
  const config = (name: string, value: number, configSource: number) =>
    kafka.newDescribeConfigsResponseDescribeConfigsResourceResult({ name, value: String(value), configSource });
  const numbers = Array.from({ length: 205 }, (_, index) => index);
  const describe = async ({ resources }: kafka.DescribeConfigsRequest) =>
    kafka.newDescribeConfigsResponse({
      results: resources.map(({ resourceType, resourceName }) => ({
        resourceType,
        resourceName,
        errorCode: resourceName === "7" ? 29 : 0,
        errorMessage: null,
        configs: [
          config("retention.ms", Number(resourceName), TOPIC_SOURCE),
          config("message.timestamp.after.max.ms", 30, BROKER_SOURCE),
          config("max.message.bytes", 20, TOPIC_SOURCE),
          config("min.insync.replicas", 2, BROKER_SOURCE),
        ],
      })),
    });
  expect(await Array.fromAsync(readConfigs(numbers.map(String), describe))).toEqual(
    numbers
      .filter((number) => number !== 7)
      .map(String)
      .map((name) => {
        const own = new Map(Object.entries({ "retention.ms": name, "max.message.bytes": "20" }));
        return [name, { own, minInsyncReplicas: 2, maxMessageBytes: 20, timestampAfterMaxMs: 30 }];
      }),
  );
});
