import { errorCode, randomUuid } from "@vitrine/core";
import { newAlterPartitionReassignmentsRequest } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { TestCluster } from "../../test/test-cluster.ts";
import { configOf, CORDONED_DIRS, isCordoned, removedBrokers } from "../image/image.ts";
import { BROKER_RESOURCE } from "../image/records.ts";

const cordon = (cluster: TestCluster, id: number) =>
  cluster.alterConfig(BROKER_RESOURCE, `${id}`, CORDONED_DIRS, 0, "*");

function reassign(cluster: TestCluster, name: string, replicas: number[]) {
  const topics = [{ name, partitions: [{ partitionIndex: 0, replicas }] }];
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
