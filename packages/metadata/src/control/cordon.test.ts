import { errorCode, randomUuid } from "@vitrine/core";
import {
  EARLIER_ASSIGNMENT_TAG,
  jsonTag,
  newCreatePartitionsRequest,
  newAlterPartitionReassignmentsRequest,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { TestCluster } from "../../test/test-cluster.ts";
import { configOf, CORDONED_DIRS, isCordoned, removedBrokers } from "../image/image.ts";
import { BROKER_RESOURCE } from "../image/records.ts";
import { imageFromSnapshot, snapshotRecords } from "../image/snapshot.ts";

const cordon = (cluster: TestCluster, id: number) =>
  cluster.alterConfig(BROKER_RESOURCE, `${id}`, CORDONED_DIRS, 0, "*");

function reassign(cluster: TestCluster, name: string, replicas: number[] | null, intended?: number) {
  const unknownTags = intended ? [jsonTag(EARLIER_ASSIGNMENT_TAG, intended)] : [];
  const topics = [{ name, partitions: [{ partitionIndex: 0, replicas, unknownTags }] }];
  const request = newAlterPartitionReassignmentsRequest({ topics });
  return cluster.run({ type: "alterPartitionReassignments", request }).reply.responses[0]!.partitions[0]!.errorCode;
}

test("M170 a cordoned broker keeps its replicas and gets no new ones, also after a restart and a failover", () => {
  const cluster = TestCluster.of(3, { staticConfigs: new Map([["vitrine.default.replication.factor.max", "3"]]) });
  cluster.createWith("old", [[1, 3]]);
  cordon(cluster, 3);
  cluster.kill(3);
  cluster.failOver();
  cluster.join(3);
  cluster.create("new", { numPartitions: 3 });
  for (const at of [0, 1, 2]) expect(new Set(cluster.partition("new", at).replicas)).toEqual(new Set([1, 2]));
  expect(cluster.create("wide", { replicationFactor: 3 }).result.errorMessage).toContain("not cordoned");
  expect(() => cluster.createWith("manual", [[3]])).toThrow("Broker 3 is cordoned");
  expect(reassign(cluster, "new", [1, 3])).toBe(errorCode("INVALID_REPLICA_ASSIGNMENT"));
  expect(reassign(cluster, "old", [2, 3])).toBe(0);
});

test("M171 a cordoned broker is unregistered once it is empty, and returns only with a new directory", () => {
  const cluster = TestCluster.of(1);
  const logDirs = [randomUuid(cluster.random)];
  const unregister = () => cluster.run({ type: "unregisterBroker", request: { brokerId: 2 } });
  cluster.join(2, { logDirs });
  cluster.createWith("t", [[2]]);
  cordon(cluster, 2);
  cluster.alterConfig(BROKER_RESOURCE, "2", "leader.replication.throttled.rate", 0, "1");
  reassign(cluster, "t", [1]);
  expect(unregister()).toMatchObject({ reply: { errorCode: errorCode("POLICY_VIOLATION") }, records: [] });
  cluster.alterPartition("t", [2, 1]);
  expect(unregister().reply.errorCode).toBe(0);
  expect([...configOf(cluster.image, "broker", "2").keys()]).toEqual([CORDONED_DIRS]);
  cluster.failOver();
  expect(cluster.register(2, { logDirs }).reply.errorCode).toBe(errorCode("BROKER_ID_NOT_REGISTERED"));
  expect(removedBrokers(cluster.image)).toEqual([2]);
  cluster.join(2, { logDirs: [randomUuid(cluster.random)] });
  expect([isCordoned(cluster.image, 2), removedBrokers(cluster.image)]).toEqual([false, []]);
});

/** Fails over, and checks that a snapshot has the same partition. */
function stored(cluster: TestCluster, name: string, index = 0) {
  cluster.failOver();
  const loaded = imageFromSnapshot("", snapshotRecords(cluster.image), cluster.image);
  expect(loaded.topicsByName.get(name)!.partitions.get(index)).toEqual(cluster.partition(name, index));
  return cluster.partition(name, index);
}

test("M72 cancelling restores the replica order, also after a new target and a failover", () => {
  const cluster = TestCluster.of(5);
  cluster.createWith("t", [[3, 2, 1]]);
  reassign(cluster, "t", [1, 4, 2]);
  reassign(cluster, "t", [5, 1], 3);
  expect(stored(cluster, "t").replicas).toEqual([5, 1, 2, 3]);
  reassign(cluster, "t", null);
  const { replicas, intendedReplication, originalReplicas } = stored(cluster, "t");
  expect([replicas, intendedReplication, originalReplicas]).toEqual([[3, 2, 1], undefined, undefined]);
});

test.each<[string, (cluster: TestCluster) => unknown]>([
  ["restored", (cluster) => [reassign(cluster, "t", [1, 2, 3]), cluster.alterPartition("t", [1, 2, 3])]],
  ["accepted", (cluster) => reassign(cluster, "t", [2, 1], 2)],
  ["lowered on purpose", (cluster) => reassign(cluster, "t", [1])],
])("M172 the intended replication outlasts other moves, until it is %s", (_, end) => {
  const cluster = TestCluster.of(3);
  cluster.createWith("t", [[1, 2, 3]]);
  reassign(cluster, "t", [1, 2], 3);
  for (const replicas of [[2, 1], [1, 2, 3], null]) reassign(cluster, "t", replicas);
  expect(stored(cluster, "t")).toMatchObject({ replicas: [2, 1], intendedReplication: 3 });
  end(cluster);
  expect(stored(cluster, "t").intendedReplication).toBeUndefined();
});

test("M172 topics and partitions that a cordon keeps below the default factor remember it", () => {
  const cluster = TestCluster.of(3, { staticConfigs: new Map([["vitrine.default.replication.factor.max", "3"]]) });
  cluster.create("before", { replicationFactor: 2 });
  cordon(cluster, 3);
  cluster.create("default", { numPartitions: 1 });
  for (const name of ["chosen", "_schemas"]) cluster.create(name, { replicationFactor: 2 });
  cluster.create("single", { replicationFactor: 1 });
  cluster.createWith("manual", [[1, 2]]);
  const names = [...cluster.image.topicsByName.keys()];
  expect(names.filter((name) => stored(cluster, name).intendedReplication === 3)).toEqual(["default", "_schemas"]);
  const request = newCreatePartitionsRequest({ topics: [{ name: "default", count: 2, assignments: null }] });
  cluster.run({ type: "createPartitions", request });
  expect(stored(cluster, "default", 1).intendedReplication).toBe(3);
});
