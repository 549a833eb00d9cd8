import { parseSettings } from "@vitrine/connect";
import { Consumer } from "@vitrine/kafka-client";
import { expect, test } from "vitest";
import { documented } from "../../test/documented.ts";
import { consumerOf, namesOf } from "./clusters.ts";
import { readOffsetSync, writeCheckpoint, writeHeartbeat, writeOffsetSync } from "./mirror-records.ts";
import { mirrorSource } from "./mirror-source.ts";
import { OffsetSyncs } from "./offset-syncs.ts";
import { positionAfter, sourceOffsetOf } from "./source-offsets.ts";
import { checkpointsTopic, chooser, isFromTarget, remoteTopic, topicChooser } from "./topic-names.ts";
import { fakeEngine } from "../../../kafka-client/test/fake-engine.ts";

const names = { source: "west", target: "east", keepsNames: false };

test("IO90 topics are prefixed with their cluster's alias, and never replicated back to it", () => {
  expect(remoteTopic("orders", names)).toBe("west.orders");
  expect(remoteTopic("orders", { ...names, keepsNames: true })).toBe("orders");
  expect(
    ["orders", "east.orders", "north.east.orders", "far-east.orders", "orders.east"].map((topic) =>
      isFromTarget(topic, names),
    ),
  ).toEqual([false, true, true, false, false]);
  const isWanted = chooser([".*"], [".*[\\-\\.]internal", "__.*"]);
  expect(["orders", "x.internal", "__consumer_offsets", "internals"].filter(isWanted)).toEqual(["orders", "internals"]);
});

test("IO91 records are those of MirrorMaker, byte for byte", () => {
  const sync = { topic: "ö", partition: 3, upstream: 7, downstream: 2 ** 40 };
  const { key, value } = writeOffsetSync(sync);
  expect([key.toString("hex"), value.toString("hex")]).toEqual([
    "0002c3b600000003",
    "00000000000000070000010000000000",
  ]);
  expect(readOffsetSync(key, value)).toEqual(sync);
  expect([readOffsetSync(null, value), readOffsetSync(value, value), readOffsetSync(key, key)]).toEqual([
    null,
    null,
    null,
  ]);
  const checkpoint = writeCheckpoint({ ...sync, group: "g", downstream: 1, metadata: "m" });
  expect([checkpoint.key.toString("hex"), checkpoint.value.toString("hex")]).toEqual([
    "0001670002c3b600000003",
    "00000000000000000007000000000000000100016d",
  ]);
  expect(writeHeartbeat("a", "b", 1).value.toString("hex")).toBe("00000000000000000001");
});

test("IO91 a translated offset never skips unread records, for any number of syncs", () => {
  const syncs = new OffsetSyncs();
  expect(syncs.translate("t", 0, 5)).toBe(null);
  const add = (upstream: number, downstream: number) => syncs.add({ topic: "t", partition: 0, upstream, downstream });
  add(10, 0);
  add(20, 9);
  expect([9, 10, 15, 20, 25].map((offset) => syncs.translate("t", 0, offset))).toEqual([null, 0, 1, 9, 10]);
  for (let i = 3; i < 1000; i++) add(i * 10, i * 10 - 5);
  for (let offset = 10; offset < 10_000; offset += 7) {
    const copied = syncs.translate("t", 0, offset)!;
    expect(copied).toBeGreaterThanOrEqual(0);
    expect(copied).toBeLessThanOrEqual(Math.max(1, offset - 4));
  }
  expect(syncs.translate("t", 0, 9990)).toBe(9985);
  // The source topic was recreated.
  add(0, 10_000);
  expect(syncs.translate("t", 0, 9990)).toBe(10_001);
  // The copy was recreated: an old pair would point beyond records that the group has not read.
  add(50, 0);
  expect([20, 51].map((offset) => syncs.translate("t", 0, offset))).toEqual([null, 1]);
});

test("IO92a an offset of an earlier release resumes, and from then on names its topic", () => {
  expect(positionAfter({ offset: 4 }, true)).toEqual({ offset: 5, epoch: -1 });
  const stored = sourceOffsetOf(7, { offset: 9, epoch: 3, topic: "first" }, true);
  expect(positionAfter(stored, true)).toEqual({ offset: 8, epoch: 3, topic: "first" });
  expect(positionAfter(stored, false)).toEqual({ offset: 8, epoch: 3 });
  expect(positionAfter(null, true)).toBeNull();
  const withoutIds = sourceOffsetOf(7, { offset: 9, epoch: 3, topic: "substitute" }, false);
  expect(withoutIds).toEqual({ offset: 7, leader_epoch: 3 });
});

test("IO92a a stored offset restarts at offset 0 only if it names another topic", () => {
  const resume = (stored: Parameters<typeof positionAfter>[0], topicId: string, hasSubstituteId = false) => {
    const topic = { name: "t", topicId, hasSubstituteId, partitions: [] };
    const consumer = new Consumer(fakeEngine({ topic: () => topic, onMetadata: () => () => {} }));
    const partition = { topic: "t", partition: 0 };
    consumer.assign([partition]);
    consumer.seek(partition, positionAfter(stored, !hasSubstituteId)!);
    // The first poll compares the position with the metadata, and the second returns the result.
    const [batch] = [...consumer.pollBuffered(), ...consumer.pollBuffered()];
    return [batch?.reset?.reason, consumer.position(partition)];
  };
  const stored = sourceOffsetOf(7, { offset: 9, epoch: 3, topic: "first" }, true);
  expect(resume({ offset: 4 }, "first")).toEqual([undefined, { offset: 5, epoch: -1, topic: "first" }]);
  expect(resume(stored, "first")).toEqual([undefined, { offset: 8, epoch: 3, topic: "first" }]);
  expect(resume(stored, "second")).toEqual(["topic_recreated", { offset: 0, epoch: -1, topic: "second" }]);
  expect(resume(stored, "substitute", true)).toEqual([undefined, { offset: 8, epoch: 3, topic: "substitute" }]);
});

const parsed = (settings: Record<string, string>) =>
  parseSettings(mirrorSource.config, new Map(Object.entries(documented("MirrorSourceConnector", settings))));

test("IO90 MirrorMaker's settings that select topics and records are honoured", () => {
  const { config } = parsed({
    "topics.blacklist": "secret.*",
    "heartbeats.replication.enabled": "false",
    "replication.policy.separator": "_",
    "consumer.isolation.level": "read_committed",
    "source.consumer.isolation.level": "READ_UNCOMMITTED",
    "consumer.auto.offset.reset": "latest",
  });
  const own = namesOf(config);
  const topics = ["orders", "secrets", "east_orders", "north_checkpoints_internal"];
  expect(topics.filter(topicChooser(config, own))).toEqual(["orders"]);
  expect(topicChooser({ ...config, topics: ["orders"] }, own)("heartbeats")).toBe(false);
  expect([remoteTopic("orders", own), checkpointsTopic(own)]).toEqual(["west_orders", "west_checkpoints_internal"]);
  expect(consumerOf(config)).toEqual({ isolation: "uncommitted", from: "latest" });
});

test.each([
  ["west->east.topics", "orders"],
  ["west->east.enabled", "false"],
  ["topic.filter.class", "com.example.Filter"],
  ["sync.topic.acls.enabled", "true"],
  ["source.consumer.auto.offset.reset", "none"],
])("IO4 %s=%s is rejected", (name, value) => {
  expect([...parsed({ [name]: value }).errors.keys()]).toEqual([name]);
});

test("IO90 the target's alias is optional, and an empty separator needs IdentityReplicationPolicy", () => {
  const settings = new Map(Object.entries(documented("MirrorSourceConnector", { "replication.policy.separator": "" })));
  settings.delete("target.cluster.alias");
  const { config, errors } = parseSettings(mirrorSource.config, settings);
  expect([...errors]).toEqual([]);
  expect(mirrorSource.validate!(config)).toMatchObject([{ setting: "replication.policy.separator" }]);
  const identity = { ...config, "replication.policy.class": "IdentityReplicationPolicy" };
  expect(mirrorSource.validate!(identity)).toEqual([]);
  const own = namesOf(identity);
  expect([own.target, remoteTopic("orders", own), checkpointsTopic(own)]).toEqual([
    "target",
    "orders",
    "west.checkpoints.internal",
  ]);
});
