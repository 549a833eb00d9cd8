/** Stalled, unreadable and full disks, with Kafka's default heartbeat and session settings. Time is virtual. */
import { type NodeId, ZERO_UUID } from "@vitrine/core";
import { buildBatch } from "@vitrine/protocol";
import { ApiKey, newElectLeadersRequest, newProduceRequest, type ProduceResponse } from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { errorName, GroupClient } from "./group-client.ts";
import { ACCEPT, SHARE_PROPERTIES, TestConsumer, TestQueue } from "./share-client.ts";
import { SmallCluster } from "./small-cluster.ts";
import { TestClient } from "./test-client.ts";

const ALL = [1, 2, 3];
const RECORDS = [{ key: null, value: new Uint8Array(1), timestampMs: 1_700_000_000_000 }];
const DEFAULTS = { "broker.heartbeat.interval.ms": "2000", "broker.session.timeout.ms": "9000" };

/** The broker `sick` leads the topic "led" and follows in "followed". */
function start({ isController = false, tailBytesMax = 1 << 20, properties = {} } = {}) {
  const cluster = new SmallCluster(
    { ...SHARE_PROPERTIES, ...DEFAULTS, ...properties },
    { tailBytesMax, slices: { changesPerTurn: 1 } },
  );
  const client = new TestClient(cluster);
  const sick = isController ? cluster.controllerId : (cluster.controllerId % 3) + 1;
  const others = ALL.filter((id) => id !== sick);
  client.createTopic("followed", { replicas: [...others, sick] });
  client.createTopic("led", { replicas: [sick, ...others] });
  cluster.pass(2_000);
  const diskOf = (id: NodeId) => cluster.nodes.get(id)!.store.disk;
  return {
    cluster,
    client,
    sick,
    others,
    partition: (name: string, at = sick) => cluster.broker(at).image.topicsByName.get(name)!.partitions.get(0)!,
    readiness: () => ALL.filter((id) => cluster.broker(id).disk.readiness().ok),
    fill: (id: NodeId, freeMebibytes = 450) => diskOf(id).setNearlyFull(freeMebibytes < 512, freeMebibytes * 2 ** 20),
    /** Returns a function that ends the stall. */
    stall: (id: NodeId, step: "commitNext" | "completeRead" = "commitNext") => {
      const stalled = vi.spyOn(diskOf(id), step).mockReturnValue(false);
      return () => {
        stalled.mockRestore();
        while (diskOf(id)[step]());
      };
    },
    /** Returns a function that reads the response's error, if it has arrived. */
    send: (name: string, acks = -1) => {
      const topicData = [{ name, topicId: ZERO_UUID, partitionData: [{ index: 0, records: buildBatch(RECORDS) }] }];
      const request = newProduceRequest({ acks, timeoutMs: 120_000, topicData });
      const sent = cluster.send<ProduceResponse>(client.leaderOf(name), ApiKey.Produce, request, 9);
      return () =>
        sent.done && errorName((sent.body as ProduceResponse).responses[0]!.partitionResponses[0]!.errorCode);
    },
    electPreferred: () => {
      const request = newElectLeadersRequest({ electionType: 0, topicPartitions: null, timeoutMs: 1_000 });
      client.call(cluster.controllerId, ApiKey.ElectLeaders, 2, request);
      cluster.pass(100);
    },
  };
}

test.for([false, true])(
  "a stalled broker gives up leadership and recovers; controller: %s (DH5 to DH10, R50 to R52)",
  (isController) => {
    const { cluster, client, sick, others, partition, readiness, stall, send, electPreferred } = start({
      isController,
    });
    client.createTopic("single", { replicas: [sick] });
    cluster.pass(100);
    const resume = stall(sick);
    const waiting = [send("led"), send("led", 1), send("followed")];
    cluster.pass(15_000);
    expect(waiting.map((error) => error())).toEqual(["NOT_LEADER_OR_FOLLOWER", "REQUEST_TIMED_OUT", "NONE"]);
    expect(client.produce("led", RECORDS, { to: sick }).error).toBe("NOT_LEADER_OR_FOLLOWER");
    expect(client.produce("led", RECORDS, { to: partition("led").leader }).error).toBe("NONE");
    expect(client.produce("single", RECORDS, { to: sick }).error).toBe("KAFKA_STORAGE_ERROR");
    expect(readiness()).toEqual(others);

    cluster.pass(10_000);
    expect(others).toContain(cluster.controllerId);
    client.createTopic("new", { replicas: [sick, ...others] });
    expect(others).toContain(partition("new").leader);
    expect(new GroupClient(cluster, "g").commit("led", 1)).toBe("NONE");
    cluster.pass(10_000);
    resume();
    cluster.pass(5_000);
    electPreferred();
    for (const name of ["led", "followed"]) expect(partition(name)).toMatchObject({ isr: others, partitionEpoch: 1 });
    cluster.until(() => partition("led").isr.length === 3, "the broker to rejoin");
    electPreferred();
    expect([partition("led").leader, readiness()]).toEqual([sick, ALL]);
    expect(cluster.logger.filter((line) => line.includes("is fenced"))).toEqual([]);
  },
);

test.for([false, true])(
  "a full broker gives up leadership and stays in sync; controller: %s (DH7 DH8 R51)",
  (isController) => {
    const { cluster, client, sick, others, partition, readiness, fill, electPreferred } = start({ isController });
    fill(sick);
    cluster.pass(15_000);
    electPreferred();
    expect(partition("led")).toMatchObject({ leader: others[0], isr: [sick, ...others], leaderEpoch: 1 });
    expect(others).toContain(cluster.controllerId);
    expect(readiness()).toEqual(others);
    expect(client.produce("led", RECORDS, { to: sick }).error).toBe("NOT_LEADER_OR_FOLLOWER");
    cluster.kill(others[0]!);
    cluster.until(() => partition("led").leader !== others[0], "the failover");
    expect(partition("led")).toMatchObject({ leader: others[1], leaderEpoch: 2 });
  },
);

test("DH3 DH7 a broker whose reads hang gives up leadership", () => {
  const { cluster, client, sick, others, partition, stall } = start({ tailBytesMax: 150_000 });
  for (let count = 0; count < 3; count++) client.produce("led", [{ ...RECORDS[0]!, value: new Uint8Array(100_000) }]);
  stall(sick, "completeRead");
  client.fetch("led");
  cluster.pass(20_000);
  expect(partition("led").leader).toBe(others[0]);
  expect(client.values("led")).toHaveLength(3);
});

test("a stall of a shared disk changes no metadata (DH5 DH6 P14)", () => {
  const { cluster, stall, send } = start();
  const before = cluster.broker(1).image.offset;
  const resumes = ALL.map((id) => stall(id));
  const error = send("led");
  cluster.pass(50_000);
  for (const resume of resumes) {
    resume();
    cluster.pass(2_000);
  }
  cluster.pass(15_000);
  expect([error(), cluster.broker(1).image.offset]).toEqual(["NONE", before]);
});

test("DH5 DH10 a shared disk that fills up moves nothing, and its brokers stay ready", () => {
  const { cluster, sick, others, partition, readiness, fill } = start({ isController: true });
  const { epoch } = cluster.broker(1).image;
  // Only one broker has seen the free space dip below the minimum.
  for (const id of ALL) fill(id, id === sick ? 510 : 520);
  cluster.pass(10_000);
  for (const freeMebibytes of [450, 5_000]) {
    for (const id of [...others, sick]) {
      fill(id, freeMebibytes);
      cluster.pass(1_000);
    }
    cluster.pass(10_000);
    expect(readiness()).toEqual(ALL);
  }
  expect([partition("led").partitionEpoch, cluster.broker(1).image.epoch]).toEqual([0, epoch]);
});

test("DH11 the first group of a cluster joins and commits on nearly full disks", () => {
  const { cluster, fill } = start();
  for (const id of ALL) fill(id);
  cluster.pass(3_000);
  const group = new GroupClient(cluster, "g");
  const member = group.alone();
  expect(group.commit("led", 1, member)).toBe("NONE");
  for (const id of ALL) fill(id, 10);
  expect(group.commit("led", 2, member)).toBe("COORDINATOR_NOT_AVAILABLE");
});

test("DH11 a share group works off its backlog on nearly full disks", () => {
  const { cluster, fill } = start();
  const queue = new TestQueue(cluster);
  queue.write([2]);
  for (const id of ALL) fill(id);
  queue.describe();
  const consumer = new TestConsumer(queue, "a");
  expect(consumer.fetch()).toEqual(["0-1 x1"]);
  expect(consumer.ack([[0, 1, ACCEPT]])).toBe("NONE");
});

test("DH12 no session expires while heartbeat responses wait for a stalled metadata log", () => {
  const { cluster, stall, fill, sick } = start({ properties: { "controller.quorum.fetch.timeout.ms": "60000" } });
  const resumes = ALL.map((id) => stall(id));
  fill(sick);
  cluster.pass(25_000);
  for (const resume of resumes) resume();
  cluster.pass(3_000);
  expect(cluster.logger.filter((line) => line.includes("is fenced"))).toEqual([]);
});
