import { type Uuid, ZERO_UUID } from "@vitrine/core";
import {
  ApiKey,
  newMetadataResponse,
  newMetadataResponseMetadataResponseBroker as broker,
  newMetadataResponseMetadataResponsePartition as partition,
  newMetadataResponseMetadataResponseTopic as topic,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { MetadataCache, isBlankMetadata } from "../../src/network-engine/metadata-cache.ts";

const [FIRST, SECOND] = ["AAAAAAAAAAAAAAAAAAAAAQ", "AAAAAAAAAAAAAAAAAAAAAg"] as Uuid[] as [Uuid, Uuid];
const brokers = [1, 2].map((nodeId) => broker({ nodeId, host: "h", port: 9090 + nodeId }));

function metadata(
  change: { isr?: number[]; leaderId?: number; leaderEpoch?: number; topicId?: Uuid; alive?: number[] } = {},
) {
  const { isr = [1, 2], leaderId = 1, leaderEpoch = 3, topicId = FIRST, alive = [1, 2] } = change;
  const one = partition({ partitionIndex: 0, leaderId, leaderEpoch, replicaNodes: [1, 2], isrNodes: isr });
  return newMetadataResponse({
    brokers: brokers.filter(({ nodeId }) => alive.includes(nodeId)),
    topics: [topic({ name: "orders", topicId, partitions: [one] })],
  });
}

test("unchanged metadata keeps its objects and counts as no change", () => {
  const cache = new MetadataCache();
  expect(cache.applyMetadata(metadata(), null)).toBe(true);
  const before = { topic: cache.topics.get("orders"), broker: cache.brokers.get(1), changes: cache.changes };
  expect(cache.applyMetadata(metadata({ isr: [2, 1] }), null)).toBe(false);
  expect(cache.topics.get("orders")).toBe(before.topic);
  expect(cache.brokers.get(1)).toBe(before.broker);
  expect(cache.changes).toBe(before.changes);
});

test("a partition that changes gets another epoch; the topic is replaced", () => {
  const cache = new MetadataCache();
  cache.applyMetadata(metadata(), null);
  const before = cache.topics.get("orders");
  expect(cache.applyMetadata(metadata({ isr: [1] }), null)).toBe(true);
  expect(cache.topics.get("orders")).not.toBe(before);
  expect(cache.topics.get("orders")?.partitions[0]).toMatchObject({ isr: [1], partitionEpoch: 1 });
  expect(cache.topicById(FIRST)).toBe(cache.topics.get("orders"));
});

test("a stale broker does not restore the previous leader", () => {
  const cache = new MetadataCache();
  cache.applyMetadata(metadata({ leaderId: 2, leaderEpoch: 4 }), null);
  expect(cache.applyMetadata(metadata(), null)).toBe(false);
  expect(cache.topics.get("orders")?.partitions[0]).toMatchObject({ leader: 2, leaderEpoch: 4 });
  // A recreated topic restarts its leader epochs.
  cache.applyMetadata(metadata({ topicId: SECOND }), null);
  expect(cache.topics.get("orders")?.partitions[0]).toMatchObject({ leader: 1, leaderEpoch: 3 });
});

test("a recreated topic is a different topic", () => {
  const cache = new MetadataCache();
  cache.applyMetadata(metadata(), null);
  cache.applyMetadata(metadata({ topicId: SECOND }), null);
  expect(cache.topicById(FIRST)).toBeUndefined();
  expect(cache.topics.get("orders")?.partitions[0]?.partitionEpoch).toBe(0);
});

test("the configs of a recreated topic are read again before it is published", () => {
  const cache = new MetadataCache();
  cache.applyConfig("orders", { own: new Map([["retention.ms", "1000"]]), minInsyncReplicas: 2 });
  cache.applyMetadata(metadata(), null);
  expect(cache.unknownConfigs(metadata())).toEqual([]);
  expect(cache.unknownConfigs(metadata({ topicId: SECOND }))).toEqual(["orders"]);
});

test("an unlisted broker that has replicas is down at its last address", () => {
  const cache = new MetadataCache();
  cache.applyMetadata(metadata(), null);
  cache.applyMetadata(metadata({ alive: [1], isr: [1] }), null);
  expect(cache.brokers.get(2)).toMatchObject({ fenced: true, host: "h", kafkaPort: 9092 });
});

test("a broker that refuses connections is down, even if others still list it", () => {
  const cache = new MetadataCache();
  cache.applyMetadata(metadata(), null);
  expect(cache.setReachable(2, false)).toBe(true);
  expect(cache.setReachable(2, false)).toBe(false);
  cache.applyMetadata(metadata(), null);
  expect(cache.brokers.get(2)?.fenced).toBe(true);
  expect(cache.setReachable(2, true)).toBe(true);
  expect(cache.brokers.get(2)?.fenced).toBe(false);
});

test("configs that are read before their topic are published with it", () => {
  const cache = new MetadataCache();
  expect(cache.unknownConfigs(metadata())).toEqual(["orders"]);
  const own = new Map([["retention.ms", "1000"]]);
  expect(cache.applyConfig("orders", { own, minInsyncReplicas: 2 })).toBe(false);
  cache.applyMetadata(metadata(), null);
  expect(cache.topics.get("orders")).toMatchObject({ config: own, minInsyncReplicas: 2 });
  expect(cache.applyConfig("orders", { own: new Map(own), minInsyncReplicas: 2 })).toBe(false);
  expect(cache.applyConfig("orders", { own: new Map(), minInsyncReplicas: 2 })).toBe(true);
});

function withoutIds(names: readonly string[], clusterId = "old") {
  const { partitions } = metadata().topics[0]!;
  const topics = names.map((name) => topic({ name, topicId: ZERO_UUID, partitions }));
  return newMetadataResponse({ clusterId, brokers, topics });
}

/** The id of `orders` after a new cache has taken these responses. */
function idAfter(responses: readonly ReturnType<typeof metadata>[], cache = new MetadataCache()) {
  for (const response of responses) cache.applyMetadata(response, null);
  return cache.topics.get("orders")!.topicId;
}

test("topics without ids get distinct ids, which a restart of the gateway preserves", () => {
  const cache = new MetadataCache();
  const response = withoutIds(["orders", "salaries"]);
  cache.applyMetadata(response, null);
  for (const info of cache.topics.values()) expect(cache.topicById(info.topicId)).toBe(info);
  expect(cache.topicById(ZERO_UUID)).toBeUndefined();
  expect(cache.applyMetadata(response, null)).toBe(false);
  cache.applyConfig("orders", { own: new Map(), minInsyncReplicas: 1 });
  expect(cache.unknownConfigs(response)).toEqual(["salaries"]);
  expect(idAfter([withoutIds(["orders"])])).toBe(cache.topics.get("orders")?.topicId);
  expect(idAfter([withoutIds(["orders"], "another")])).not.toBe(cache.topics.get("orders")?.topicId);
});

test("a topic without an id gets a new one each time it is recreated, but not after it was hidden", () => {
  const [present, absent] = [withoutIds(["orders"]), withoutIds([])];
  const incarnations = [[present], [present, absent, present], [present, absent, present, absent, present]];
  expect(new Set(incarnations.map((responses) => idAfter(responses))).size).toBe(3);
  expect(idAfter([present, absent, present], new MetadataCache(() => true))).toBe(idAfter([present]));
});

test("a topic keeps its id while its brokers are upgraded to topic ids", () => {
  const [before, after] = [withoutIds(["orders"]), { ...metadata(), clusterId: "old" }];
  expect(idAfter([before, after, before, after])).toBe(idAfter([before]));
  expect(idAfter([after, before, after])).toBe(FIRST);
});

test("the empty Metadata response of a starting broker is not taken for an empty cluster", () => {
  expect(isBlankMetadata(ApiKey.Metadata, newMetadataResponse({}))).toBe(true);
  expect(isBlankMetadata(ApiKey.Metadata, withoutIds([]))).toBe(false);
  expect(isBlankMetadata(ApiKey.Metadata, metadata({ alive: [] }))).toBe(false);
});
