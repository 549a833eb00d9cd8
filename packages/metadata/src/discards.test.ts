import { type Discard, Offset } from "@vitrine/core";
import { DISCARDS_TAG, jsonTag, tagJson } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { CLUSTER_ID, TestCluster } from "../test/test-cluster.ts";
import { HARMLESS_RETAINED_MS } from "./control/discards.ts";
import { imageFromSnapshot, snapshotRecords } from "./image/snapshot.ts";
import { DISCARDS_PER_PARTITION_MAX } from "./record-discards.ts";

const DISCARD: Discard = {
  leaderEpoch: 0,
  fromOffset: 10,
  toOffset: 15,
  acknowledged: 5,
  isExact: true,
  cause: "leader-change",
  newLeaderId: 2,
};

function setUp() {
  const cluster = TestCluster.of(3);
  for (const name of ["a", "b"]) cluster.create(name, { numPartitions: 2, replicationFactor: 3 });
  const idOf = (name: string) => cluster.image.topicsByName.get(name)!.id;
  const report = (topicId: string, change: Partial<Discard> = {}, partition = 0) => {
    const unknownTags = [jsonTag(DISCARDS_TAG, [{ topicId, partition, discard: { ...DISCARD, ...change } }])];
    const request = { brokerId: 1, brokerEpoch: cluster.image.brokers.get(1)!.epoch, topics: [], unknownTags };
    return cluster.run({ type: "alterPartition", request });
  };
  const recorded = () => [...cluster.image.discards.values()].flatMap(({ discards }) => discards);
  return { cluster, a: idOf("a"), b: idOf("b"), report, recorded };
}

test("M143 a discard is recorded once, and confirmed even if it is known or its topic is gone", () => {
  const { cluster, a, b, report, recorded } = setUp();
  cluster.run({ type: "deleteTopics", request: { topics: [], topicNames: ["b"], timeoutMs: 1 } });
  const metadataOffset = Offset(cluster.log.length);
  const decisions = [report(a), report(a), report(b)];
  expect(decisions.map(({ reply, records }) => [tagJson(reply, DISCARDS_TAG), records.length])).toEqual([
    [true, 1],
    [true, 0],
    [true, 0],
  ]);
  expect(recorded()).toMatchObject([{ ...DISCARD, brokerId: 1, metadataOffset }]);
  expect(cluster.image.losses.size).toBe(0);
});

test("M143 a discard where an unclean election has lost records gets that cause", () => {
  const { cluster, a, report, recorded } = setUp();
  cluster.alterConfig(2, "a", "unclean.leader.election.enable", 0, "true");
  const [leader, survivor] = cluster.partition("a").replicas as [number, number];
  cluster.alterPartition("a", [leader]);
  cluster.kill(leader);
  cluster.join(leader);
  expect(cluster.partition("a")).toMatchObject({ leader: survivor, leaderRecoveryState: "RECOVERING" });
  report(a, { fromOffset: 12 });
  const { leaderEpoch } = cluster.partition("a");
  cluster.send(survivor, { type: "recovered", topicId: a, partition: 0, leaderEpoch, fromOffset: 10 });
  cluster.alterPartition("a", [survivor]);
  report(a);
  report(a, { fromOffset: 11 });
  expect(recorded().map(({ cause }) => cause)).toEqual(["unclean-election", "unclean-election", "leader-change"]);
});

test("M144 a partition's discards are bounded without changing the count of acknowledged records", () => {
  const { a, report, recorded } = setUp();
  for (let epoch = 0; epoch < 30; epoch++)
    report(a, {
      leaderEpoch: epoch,
      fromOffset: 10 * epoch,
      toOffset: 10 * epoch + 5,
      acknowledged: epoch % 2 === 1 ? 5 : 0,
    });
  expect(recorded()).toHaveLength(DISCARDS_PER_PARTITION_MAX);
  expect(recorded().reduce((sum, { acknowledged }) => sum + acknowledged, 0)).toBe(15 * 5);
  expect(recorded()[0]).toMatchObject({ fromOffset: 10, mergedCount: 15 - DISCARDS_PER_PARTITION_MAX + 1 });
});

test("M144 only discards without acknowledged records expire", () => {
  const { cluster, a, b, report, recorded } = setUp();
  report(a);
  report(a, { acknowledged: 0 }, 1);
  cluster.wallMs += HARMLESS_RETAINED_MS - 1;
  report(b, { acknowledged: 0 });
  expect(recorded()).toHaveLength(3);
  cluster.wallMs += 1;
  report(b, { acknowledged: 1 }, 1);
  expect(recorded().map(({ acknowledged }) => acknowledged)).toEqual([5, 0, 1]);
  expect(cluster.image.discards.size).toBe(3);
});

test("M144 M145 discards are in snapshots, and end with a dismissal or with their topic", () => {
  const { cluster, a, b, report } = setUp();
  for (const topicId of [a, b]) for (const partition of [0, 1]) report(topicId, {}, partition);
  const { image } = cluster;
  expect(imageFromSnapshot(CLUSTER_ID, snapshotRecords(image), image).discards).toEqual(image.discards);
  cluster.run({ type: "dismissDiscards", topicId: a });
  expect([...cluster.image.discards.values()].map(({ topicId }) => topicId)).toEqual([b, b]);
  cluster.run({ type: "deleteTopics", request: { topics: [], topicNames: ["b"], timeoutMs: 1 } });
  expect(cluster.image.discards.size).toBe(0);
});
