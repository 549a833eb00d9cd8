import {
  ApiKey,
  newDescribeQuorumRequest,
  newElectLeadersRequest,
  newApiVersionsRequest,
  newUnregisterBrokerRequest,
} from "@vitrine/protocol/types";
import { beforeEach, expect, test } from "vitest";
import { AdminClient, call } from "./admin-client.ts";
import { SmallCluster } from "./small-cluster.ts";

let cluster: SmallCluster;
let admin: AdminClient;
beforeEach(() => {
  cluster = new SmallCluster();
  admin = new AdminClient(cluster);
});

/** Any broker but the one with the active controller. */
const bystander = () => [1, 2, 3].find((id) => id !== cluster.controllerId)!;

test("B20 a reassigned partition loses no record, stays writable, and leaves no data on its old broker", () => {
  admin.createTopic("t", [[1, 2]], { "min.insync.replicas": "1" });
  expect([admin.produce("t", "a"), admin.produce("t", "b")]).toEqual([0, 1]);
  expect(admin.holders("t")).toEqual([1, 2]);
  expect(admin.reassign("t", [3], bystander())).toBe("NONE");
  expect(admin.produce("t", "c")).toBe(2);
  cluster.until(() => admin.partition("t").replicas.join() === "3", "the move to end");
  cluster.until(() => typeof admin.produce("t", "d") === "number", "a write at the new leader");
  expect(admin.partition("t")).toMatchObject({ leader: 3, isr: [3], addingReplicas: [], removingReplicas: [] });
  expect(admin.read("t")).toEqual(["a", "b", "c", "d"]);
  cluster.until(() => admin.holders("t").join() === "3", "the old replicas to be gone");
  expect(admin.moving(bystander())).toEqual([]);
});

test("B20 a reassignment to a stopped broker is listed, can be cancelled, and leaves no stray data", () => {
  admin.createTopic("t", [[cluster.controllerId]], { "min.insync.replicas": "1" });
  const [away, other] = [1, 2, 3].filter((id) => id !== cluster.controllerId) as [number, number];
  admin.produce("t", "a");
  cluster.kill(away);
  expect(admin.reassign("t", null, cluster.controllerId)).toBe("NO_REASSIGNMENT_IN_PROGRESS");
  expect(admin.reassign("t", [away, other], cluster.controllerId)).toBe("NONE");
  cluster.until(() => admin.partition("t").isr.includes(other), "the running replica to catch up");
  expect(admin.moving(other)).toEqual([
    {
      name: "t",
      partitions: [
        {
          partitionIndex: 0,
          replicas: [away, other, cluster.controllerId],
          addingReplicas: [away, other].toSorted((a, b) => a - b),
          removingReplicas: [cluster.controllerId],
        },
      ],
    },
  ]);
  expect(admin.reassign("t", null, other)).toBe("NONE");
  cluster.until(() => admin.holders("t").join() === String(cluster.controllerId), "the new replica to be gone again");
  cluster.restart(away);
  cluster.until(() => cluster.broker(away).isReady, "the broker to be back");
  cluster.pass(1_000);
  expect(admin.holders("t")).toEqual([cluster.controllerId]);
  expect(admin.read("t")).toEqual(["a"]);
});

test("B21 a restarted preferred leader leads again after an election on request, with the next leader epoch", () => {
  const preferred = bystander();
  const others = [1, 2, 3].filter((id) => id !== preferred);
  admin.createTopic("t", [[preferred, ...others]]);
  cluster.kill(preferred);
  cluster.until(() => admin.partition("t").leader !== preferred, "another leader");
  cluster.restart(preferred);
  cluster.until(() => admin.partition("t").isr.length === 3, "the replica to be in the ISR again");
  const { leaderEpoch } = admin.partition("t");
  const reply = call(
    cluster,
    preferred,
    ApiKey.ElectLeaders,
    newElectLeadersRequest({ electionType: 0, topicPartitions: [{ topic: "t", partitions: [0] }] }),
    2,
  );
  expect(reply).toMatchObject({
    errorCode: 0,
    replicaElectionResults: [{ topic: "t", partitionResult: [{ partitionId: 0, errorCode: 0 }] }],
  });
  cluster.until(() => admin.partition("t").leader === preferred, "the preferred leader");
  expect(admin.partition("t").leaderEpoch).toBe(leaderEpoch + 1);
});

test("B7 DescribeQuorum returns the quorum leader's view from any broker", () => {
  const request = newDescribeQuorumRequest({
    topics: [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }],
  });
  for (const id of [1, 2, 3]) {
    const reply = call(cluster, id, ApiKey.DescribeQuorum, request, 2);
    expect(reply.topics[0]!.partitions[0]).toMatchObject({ errorCode: 0, leaderId: cluster.controllerId });
    expect(reply.topics[0]!.partitions[0]!.currentVoters.map((voter) => voter.replicaId)).toEqual([1, 2, 3]);
    expect(reply.nodes.map(({ nodeId, listeners }) => [nodeId, listeners[0]!.port])).toEqual([
      [1, 9191],
      [2, 9192],
      [3, 9193],
    ]);
  }
  const wrong = newDescribeQuorumRequest({ topics: [{ topicName: "t", partitions: [{ partitionIndex: 0 }] }] });
  expect(call(cluster, 1, ApiKey.DescribeQuorum, wrong, 2).topics[0]!.partitions[0]!.errorCode).toBe(3);
});

test("B22 an unregistered broker registers again if it is running, and is removed otherwise", () => {
  const gone = bystander();
  cluster.kill(gone);
  const requested = call(
    cluster,
    cluster.controllerId,
    ApiKey.UnregisterBroker,
    newUnregisterBrokerRequest({ brokerId: gone }),
    0,
  );
  expect(requested.errorCode).toBe(0);
  cluster.until(() => !cluster.broker(cluster.controllerId).image.brokers.has(gone), "the broker to be forgotten");
  const again = call(
    cluster,
    cluster.controllerId,
    ApiKey.UnregisterBroker,
    newUnregisterBrokerRequest({ brokerId: gone }),
    0,
  );
  expect(again).toMatchObject({ errorCode: 102, errorMessage: expect.stringContaining(String(gone)) });
  const running = [1, 2, 3].find((id) => id !== gone && id !== cluster.controllerId)!;
  const epoch = cluster.broker(running).brokerEpoch;
  call(cluster, running, ApiKey.UnregisterBroker, newUnregisterBrokerRequest({ brokerId: running }), 0);
  cluster.until(
    () => cluster.broker(running).isReady && cluster.broker(running).brokerEpoch > epoch,
    "a new registration",
  );
});

test("B22 a running broker that registers again rejoins the ISR of idle partitions", () => {
  const [leader, follower] = [cluster.controllerId, bystander()];
  admin.createTopic("t", [[leader, follower]]);
  expect(admin.produce("t", "a")).toBe(0);
  cluster.pass(2_000);
  call(cluster, leader, ApiKey.UnregisterBroker, newUnregisterBrokerRequest({ brokerId: follower }), 0);
  cluster.until(() => admin.partition("t").isr.length === 1, "the replica to leave the ISR");
  cluster.until(() => admin.partition("t").isr.length === 2, "the replica to be in the ISR again");
  expect(admin.produce("t", "b")).toBe(1);
});

test("B31 ApiVersions returns the cluster's features, and older versions omit ranges that start at 0", () => {
  const request = newApiVersionsRequest({ clientSoftwareName: "test", clientSoftwareVersion: "1" });
  const feature = "eligible.leader.replicas.version";
  const now = call(cluster, 1, ApiKey.ApiVersions, request, 4);
  expect(now.supportedFeatures).toContainEqual({ name: feature, minVersion: 0, maxVersion: 1 });
  expect(now.finalizedFeatures).toContainEqual({ name: feature, minVersionLevel: 1, maxVersionLevel: 1 });
  expect(Number(now.finalizedFeaturesEpoch)).toBeGreaterThan(0);
  expect(call(cluster, 1, ApiKey.ApiVersions, request, 3)).toMatchObject({
    supportedFeatures: [{ name: "metadata.version", minVersion: 7, maxVersion: 30 }],
    finalizedFeatures: now.finalizedFeatures,
  });
});

test("P4 a partition with one replica stays writable until a copy is in sync, and then needs the minimum", () => {
  const leader = cluster.controllerId;
  const [added, other] = [1, 2, 3].filter((id) => id !== leader) as [number, number];
  admin.createTopic("t", [[leader]]);
  cluster.kill(added);
  expect(admin.reassign("t", [leader, added], other)).toBe("NONE");
  cluster.pass(5_000);
  expect([admin.produce("t", "a"), admin.read("t")]).toEqual([0, ["a"]]);
  cluster.restart(added);
  cluster.until(() => admin.partition("t").isr.length === 2, "the copy to be in sync");
  cluster.kill(added);
  cluster.pass(5_000);
  expect(admin.produce("t", "b")).toBe("NOT_ENOUGH_REPLICAS");
});

test("P4 a sole replica commits nothing that an eligible copy of an unfinished reassignment lacks", () => {
  admin.createTopic("t", [[1]]);
  cluster.kill(3);
  cluster.pass(5_000);
  expect(admin.reassign("t", [1, 2, 3])).toBe("NONE");
  cluster.until(() => admin.partition("t").isr.length === 2, "the first copy to be in sync");
  for (let n = 0; n < 30; n++) admin.produce("t", "x".repeat(100_000));
  admin.setOnBroker("", { "follower.replication.throttled.rate": "1000" });
  admin.setOnTopic("t", { "follower.replication.throttled.replicas": "*" });
  cluster.restart(3);
  cluster.kill(2);
  cluster.pass(10_000);
  expect(admin.partition("t")).toMatchObject({ isr: [1], elr: [2], addingReplicas: [2, 3] });
  expect(admin.produce("t", "a")).toBe("NOT_ENOUGH_REPLICAS");
});

for (const side of ["leader", "follower"] as const)
  test(`Q11 Q12 a reassignment that the ${side} throttles obeys its rate, and finishes once the throttle is lifted`, () => {
    admin.createTopic("t", [[1]], { "min.insync.replicas": "1" });
    const value = "x".repeat(100_000);
    for (let n = 0; n < 30; n++) expect(admin.produce("t", value)).toBe(n);
    const rate = `${side}.replication.throttled.rate`;
    expect(admin.setOnBroker("", { [rate]: "200000" })).toBe("NONE");
    expect(admin.setOnTopic("t", { [`${side}.replication.throttled.replicas`]: "*" })).toBe("NONE");
    expect(admin.reassign("t", [2])).toBe("NONE");
    const logEnd = () =>
      [...cluster.nodes.get(2)!.store.logs.values()].find((log) => log.descriptor.topicName === "t")?.logEndOffset ?? 0;
    cluster.until(() => logEnd() > 0, "the new replica to begin");
    cluster.pass(5_000);
    const halfWay = logEnd();
    // Five seconds at 200 kB/s, plus one response of up to 1 MB, is less than the partition's 3 MB.
    expect(halfWay).toBeGreaterThan(5);
    expect(halfWay).toBeLessThan(25);
    expect(admin.moving()).toHaveLength(1);
    // Unlisted and in-sync replicas are not throttled, so clients are unaffected.
    expect(admin.produce("t", "small")).toBe(30);
    expect(admin.setOnBroker("", { [rate]: "1000000000" })).toBe("NONE");
    const liftedMs = cluster.nowMs;
    cluster.until(() => admin.partition("t").replicas.join() === "2", "the move to end");
    expect(cluster.nowMs - liftedMs).toBeLessThan(2_000);
    cluster.until(() => admin.read("t").length === 31, "every record on the new replica");
  });

test("B20 a restarted broker retains a replica that was moved away and then back", () => {
  admin.createTopic("t", [[1, 2]], { "min.insync.replicas": "1" });
  const holds = (ids: string) => () =>
    admin.partition("t").replicas.join() === ids && admin.partition("t").isr.length > 0;
  admin.produce("t", "a");
  for (const replicas of [[1], [2, 1], [2]]) {
    expect(admin.reassign("t", replicas)).toBe("NONE");
    cluster.until(holds(replicas.join()), `the replicas to be ${replicas.join()}`);
  }
  cluster.until(
    () => admin.partition("t").leader === 2 && admin.produce("t", "b") === 1,
    "a write at the only replica",
  );
  cluster.kill(2);
  cluster.until(() => admin.partition("t").leader === -1, "the partition to be without leader");
  cluster.restart(2);
  cluster.until(() => admin.partition("t").leader === 2, "the only replica to lead again");
  cluster.until(() => admin.read("t").length > 0, "the records to be read");
  expect(admin.read("t")).toEqual(["a", "b"]);
});

const setFree = (id: number, mebibytes: number) =>
  cluster.nodes.get(id)!.store.disk.setNearlyFull(mebibytes < 512, mebibytes * 2 ** 20);

test.each([[[]], [["a"]]])(
  "DH13 the move of %j pauses above the reserve while writes continue, and resumes",
  (values) => {
    admin.createTopic("t", [[1]]);
    admin.createTopic("followed", [[1, 3]], { "min.insync.replicas": "2" });
    admin.createTopic("led", [[3]]);
    for (const value of values) admin.produce("t", value);
    setFree(3, 639);
    expect(admin.reassign("t", [3], 1)).toBe("NONE");
    cluster.pass(5_000);
    expect(admin.partition("t")).toMatchObject({ leader: 1, isr: [1], addingReplicas: [3] });
    expect(["t", "followed", "led"].map((topic) => admin.produce(topic, "b"))).toEqual([values.length, 0, 0]);
    setFree(3, 641);
    cluster.until(() => admin.holders("t").join() === "3", "the move to end");
    expect(admin.read("t")).toEqual([...values, "b"]);
  },
);

test("DH14 on a full disk, only replicas that min.insync.replicas needs catch up", () => {
  const full = bystander();
  admin.createTopic("spare", [[cluster.controllerId, full]], { "min.insync.replicas": "1" });
  admin.createTopic("needed", [[cluster.controllerId, full]], { "min.insync.replicas": "2" });
  cluster.kill(full);
  cluster.until(() => admin.partition("spare").isr.length === 1, "the ISR to shrink");
  cluster.restart(full);
  setFree(full, 16);
  cluster.until(() => admin.partition("needed").isr.length === 2, "the needed replica");
  cluster.pass(5_000);
  expect(admin.partition("spare").isr).toHaveLength(1);
  setFree(full, 300);
  cluster.until(() => admin.partition("spare").isr.length === 2, "the spare replica");
});
