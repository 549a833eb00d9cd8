import { type Uuid, ZERO_UUID } from "@vitrine/core";
import {
  ApiKey,
  newMetadataResponse,
  newMetadataResponseMetadataResponseBroker as broker,
  newMetadataResponseMetadataResponsePartition as partition,
  newMetadataResponseMetadataResponseTopic as topic,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { ClusterPicture, isBlankMetadata } from "../src/cluster-picture.ts";

const [FIRST, SECOND] = ["AAAAAAAAAAAAAAAAAAAAAQ", "AAAAAAAAAAAAAAAAAAAAAg"] as Uuid[] as [Uuid, Uuid];
const brokers = [1, 2].map((nodeId) => broker({ nodeId, host: "h", port: 9090 + nodeId }));

function told(
  change: { isr?: number[]; leaderId?: number; leaderEpoch?: number; topicId?: Uuid; alive?: number[] } = {},
) {
  const { isr = [1, 2], leaderId = 1, leaderEpoch = 3, topicId = FIRST, alive = [1, 2] } = change;
  const one = partition({ partitionIndex: 0, leaderId, leaderEpoch, replicaNodes: [1, 2], isrNodes: isr });
  return newMetadataResponse({
    brokers: brokers.filter(({ nodeId }) => alive.includes(nodeId)),
    topics: [topic({ name: "orders", topicId, partitions: [one] })],
  });
}

test("what is told again is the same object, and no change", () => {
  const picture = new ClusterPicture();
  expect(picture.takeMetadata(told(), null)).toBe(true);
  const before = { topic: picture.topics.get("orders"), broker: picture.brokers.get(1), changes: picture.changes };
  expect(picture.takeMetadata(told({ isr: [2, 1] }), null)).toBe(false);
  expect(picture.topics.get("orders")).toBe(before.topic);
  expect(picture.brokers.get(1)).toBe(before.broker);
  expect(picture.changes).toBe(before.changes);
});

test("a partition that changes gets another epoch; the topic is replaced", () => {
  const picture = new ClusterPicture();
  picture.takeMetadata(told(), null);
  const before = picture.topics.get("orders");
  expect(picture.takeMetadata(told({ isr: [1] }), null)).toBe(true);
  expect(picture.topics.get("orders")).not.toBe(before);
  expect(picture.topics.get("orders")?.partitions[0]).toMatchObject({ isr: [1], partitionEpoch: 1 });
  expect(picture.topicById(FIRST)).toBe(picture.topics.get("orders"));
});

test("a broker that is behind does not bring the leader of before back", () => {
  const picture = new ClusterPicture();
  picture.takeMetadata(told({ leaderId: 2, leaderEpoch: 4 }), null);
  expect(picture.takeMetadata(told(), null)).toBe(false);
  expect(picture.topics.get("orders")?.partitions[0]).toMatchObject({ leader: 2, leaderEpoch: 4 });
  // Another topic of the name begins anew.
  picture.takeMetadata(told({ topicId: SECOND }), null);
  expect(picture.topics.get("orders")?.partitions[0]).toMatchObject({ leader: 1, leaderEpoch: 3 });
});

test("a topic that was made again under its name is another one", () => {
  const picture = new ClusterPicture();
  picture.takeMetadata(told(), null);
  picture.takeMetadata(told({ topicId: SECOND }), null);
  expect(picture.topicById(FIRST)).toBeUndefined();
  expect(picture.topics.get("orders")?.partitions[0]?.partitionEpoch).toBe(0);
});

test("a topic that was made again has settings of its own, which are asked for before it is shown", () => {
  const picture = new ClusterPicture();
  picture.takeConfig("orders", { own: new Map([["retention.ms", "1000"]]), minInsyncReplicas: 2 });
  picture.takeMetadata(told(), null);
  expect(picture.unknownConfigs(told())).toEqual([]);
  expect(picture.unknownConfigs(told({ topicId: SECOND }))).toEqual(["orders"]);
});

test("a broker that is not told of any more, and has replicas, is down at its last address", () => {
  const picture = new ClusterPicture();
  picture.takeMetadata(told(), null);
  picture.takeMetadata(told({ alive: [1], isr: [1] }), null);
  expect(picture.brokers.get(2)).toMatchObject({ fenced: true, host: "h", kafkaPort: 9092 });
});

test("where nobody listens nobody serves, whatever the others still say", () => {
  const picture = new ClusterPicture();
  picture.takeMetadata(told(), null);
  expect(picture.setReachable(2, false)).toBe(true);
  expect(picture.setReachable(2, false)).toBe(false);
  picture.takeMetadata(told(), null);
  expect(picture.brokers.get(2)?.fenced).toBe(true);
  expect(picture.setReachable(2, true)).toBe(true);
  expect(picture.brokers.get(2)?.fenced).toBe(false);
});

test("settings that are known before their topic come with it", () => {
  const picture = new ClusterPicture();
  expect(picture.unknownConfigs(told())).toEqual(["orders"]);
  const own = new Map([["retention.ms", "1000"]]);
  expect(picture.takeConfig("orders", { own, minInsyncReplicas: 2 })).toBe(false);
  picture.takeMetadata(told(), null);
  expect(picture.topics.get("orders")).toMatchObject({ config: own, minInsyncReplicas: 2 });
  expect(picture.takeConfig("orders", { own: new Map(own), minInsyncReplicas: 2 })).toBe(false);
  expect(picture.takeConfig("orders", { own: new Map(), minInsyncReplicas: 2 })).toBe(true);
});

function withoutIds(names: readonly string[], clusterId = "old") {
  const { partitions } = told().topics[0]!;
  const topics = names.map((name) => topic({ name, topicId: ZERO_UUID, partitions }));
  return newMetadataResponse({ clusterId, brokers, topics });
}

/** The id of `orders` after a new picture has taken these responses. */
function idAfter(responses: readonly ReturnType<typeof told>[], picture = new ClusterPicture()) {
  for (const response of responses) picture.takeMetadata(response, null);
  return picture.topics.get("orders")!.topicId;
}

test("topics without ids get distinct ids, which a restart of the gateway preserves", () => {
  const picture = new ClusterPicture();
  const response = withoutIds(["orders", "salaries"]);
  picture.takeMetadata(response, null);
  for (const info of picture.topics.values()) expect(picture.topicById(info.topicId)).toBe(info);
  expect(picture.topicById(ZERO_UUID)).toBeUndefined();
  expect(picture.takeMetadata(response, null)).toBe(false);
  picture.takeConfig("orders", { own: new Map(), minInsyncReplicas: 1 });
  expect(picture.unknownConfigs(response)).toEqual(["salaries"]);
  expect(idAfter([withoutIds(["orders"])])).toBe(picture.topics.get("orders")?.topicId);
  expect(idAfter([withoutIds(["orders"], "another")])).not.toBe(picture.topics.get("orders")?.topicId);
});

test("a topic without an id gets a new one each time it is recreated, but not after it was hidden", () => {
  const [present, absent] = [withoutIds(["orders"]), withoutIds([])];
  const lives = [[present], [present, absent, present], [present, absent, present, absent, present]];
  expect(new Set(lives.map((responses) => idAfter(responses))).size).toBe(3);
  expect(idAfter([present, absent, present], new ClusterPicture(() => true))).toBe(idAfter([present]));
});

test("a topic keeps its id while its brokers are upgraded to topic ids", () => {
  const [before, after] = [withoutIds(["orders"]), { ...told(), clusterId: "old" }];
  expect(idAfter([before, after, before, after])).toBe(idAfter([before]));
  expect(idAfter([after, before, after])).toBe(FIRST);
});

test("the empty Metadata response of a starting broker is not taken for an empty cluster", () => {
  expect(isBlankMetadata(ApiKey.Metadata, newMetadataResponse({}))).toBe(true);
  expect(isBlankMetadata(ApiKey.Metadata, withoutIds([]))).toBe(false);
  expect(isBlankMetadata(ApiKey.Metadata, told({ alive: [] }))).toBe(false);
});
