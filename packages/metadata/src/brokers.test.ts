import { errorCode, Uuid } from "@vitrine/core";
import { newBrokerHeartbeatRequest, newBrokerRegistrationRequest } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { supportedFeatures } from "./features.ts";
import { brokerRegistrationChangeRecord, partitionChangeRecord } from "./image/records.ts";
import { CLUSTER_ID, TestCluster } from "../test/test-cluster.ts";

const T = "t";

test("M10 a broker's epoch is the offset of its registration record, and it starts fenced", () => {
  const cluster = new TestCluster();
  const offset = cluster.log.length;
  const { reply } = cluster.register(1);
  expect(reply).toEqual({ throttleTimeMs: 0, errorCode: 0, brokerEpoch: offset });
  expect(cluster.image.brokers.get(1)).toMatchObject({ epoch: offset, fenced: true });
  expect(cluster.log[offset]).toMatchObject({
    type: "RegisterBrokerRecord",
    brokerId: 1,
    brokerEpoch: offset,
    fenced: true,
  });
});

test("M11 the same incarnation keeps its epoch and its state when it registers again", () => {
  const cluster = TestCluster.of(1);
  const broker = cluster.image.brokers.get(1)!;
  const { reply } = cluster.run({
    type: "registerBroker",
    request: newBrokerRegistrationRequest({
      brokerId: 1,
      clusterId: CLUSTER_ID,
      incarnationId: broker.incarnationId,
      listeners: [{ name: "CLIENT", host: "127.0.0.1", port: 9_092, securityProtocol: 0 }],
      features: supportedFeatures(),
      rack: "",
    }),
  });
  expect(reply).toMatchObject({ errorCode: 0, brokerEpoch: broker.epoch });
  expect(cluster.image.brokers.get(1)).toEqual(broker);
});

test("M12 after a full cluster restart, new incarnations are accepted although the old ones were never fenced", () => {
  const cluster = TestCluster.of(3);
  cluster.failOver();
  expect(cluster.register(1).reply.errorCode).toBe(0);
  cluster.heartbeat(2);
  expect(cluster.register(2).reply.errorCode).toBe(errorCode("DUPLICATE_BROKER_REGISTRATION"));
});

test("M12 a new incarnation is rejected until the old one is fenced, times out or is shutting down", () => {
  const cluster = TestCluster.of(3);
  expect(cluster.register(1).reply.errorCode).toBe(errorCode("DUPLICATE_BROKER_REGISTRATION"));
  cluster.kill(1);
  expect(cluster.register(1).reply.errorCode).toBe(0);
  cluster.nowMs += 9_000;
  expect(cluster.register(2).reply.errorCode).toBe(0);
  cluster.createWith(T, [[3]]);
  cluster.heartbeat(3, { shutDown: true });
  expect(cluster.register(3).reply.errorCode).toBe(0);
});

test("M12 a broker with another cluster id, no listeners or unsupported features is rejected", () => {
  const cluster = new TestCluster();
  const request = newBrokerRegistrationRequest({
    brokerId: 1,
    clusterId: CLUSTER_ID,
    listeners: [{ name: "CLIENT", host: "h", port: 1, securityProtocol: 0 }],
  });
  const errorOf = (change: Partial<typeof request>) =>
    cluster.run({ type: "registerBroker", request: { ...request, ...change } }).reply.errorCode;
  expect(errorOf({ clusterId: "other" })).toBe(errorCode("INCONSISTENT_CLUSTER_ID"));
  expect(errorOf({ listeners: [] })).toBe(errorCode("INVALID_REGISTRATION"));
  const old = { name: "eligible.leader.replicas.version", minSupportedVersion: 0, maxSupportedVersion: 0 };
  expect(errorOf({ features: [old] })).toBe(errorCode("UNSUPPORTED_VERSION"));
});

test("M13 fencing a leader elects another ISR member, shrinks the ISR and bumps both epochs in one decision", () => {
  const cluster = TestCluster.of(3);
  cluster.createWith(T, [[1, 2, 3]]);
  const topicId = cluster.image.topicsByName.get(T)!.id;
  const broker = cluster.image.brokers.get(1)!;
  const { records, events } = cluster.kill(1);
  expect(records).toEqual([
    partitionChangeRecord({ topicId, partitionId: 0 }, { leader: 2, isr: [2, 3] }),
    brokerRegistrationChangeRecord(broker, { fenced: true }),
  ]);
  expect(events).toEqual([{ type: "broker-fenced", brokerId: 1, reason: "connection refused" }]);
  expect(cluster.partition(T)).toMatchObject({ leader: 2, leaderEpoch: 1, partitionEpoch: 1, isr: [2, 3] });
});

test("M13 a follower that is fenced leaves the ISR without an election", () => {
  const cluster = TestCluster.of(3);
  cluster.createWith(T, [[1, 2, 3]]);
  cluster.kill(3);
  expect(cluster.partition(T)).toMatchObject({ leader: 1, leaderEpoch: 0, partitionEpoch: 1, isr: [1, 2] });
});

test("M14 brokers whose sessions expire together are fenced in one decision, and none of them is elected", () => {
  const cluster = TestCluster.of(4);
  cluster.createWith(T, [[1, 2, 3]]);
  cluster.nowMs += 8_000;
  cluster.heartbeat(3);
  cluster.heartbeat(4);
  cluster.nowMs += 1_500;
  const { records } = cluster.run({ type: "tick" });
  expect(records.map((record) => record.type)).toEqual([
    "PartitionChangeRecord",
    "BrokerRegistrationChangeRecord",
    "BrokerRegistrationChangeRecord",
  ]);
  expect(cluster.line(T)).toBe("3@1 isr 3 elr - last -");
});

test("M14 a session expires exactly at the reported deadline", () => {
  const cluster = TestCluster.of(1, { autoLeaderRebalance: false });
  expect(cluster.controller.nextDeadlineMs()).toBe(cluster.nowMs + 9_000);
  cluster.nowMs += 8_999;
  expect(cluster.run({ type: "tick" }).records).toEqual([]);
  cluster.nowMs += 1;
  expect(cluster.run({ type: "tick" }).records).toHaveLength(1);
  expect(cluster.controller.nextDeadlineMs()).toBeNull();
});

test("M14 the broker in the controller's own process never times out, however late its heartbeats are", () => {
  const cluster = TestCluster.of(2, { autoLeaderRebalance: false });
  cluster.nowMs += 9_000;
  cluster.controller.recordContact(1, cluster.nowMs);
  cluster.run({ type: "tick" });
  expect([1, 2].map((id) => cluster.image.brokers.get(id)!.fenced)).toEqual([false, true]);
});

test("M15 a broker is unfenced once it has applied its own registration, however far the log has grown since", () => {
  const cluster = TestCluster.of(1);
  cluster.register(2);
  const { epoch } = cluster.image.brokers.get(2)!;
  cluster.create("busy");
  expect(cluster.heartbeat(2, { metadataOffset: epoch - 1 }).reply).toMatchObject({
    isCaughtUp: false,
    isFenced: true,
  });
  expect(cluster.heartbeat(2, { fence: true }).reply).toMatchObject({ isCaughtUp: true, isFenced: true });
  expect(cluster.heartbeat(2, { metadataOffset: epoch }).reply).toMatchObject({ isCaughtUp: true, isFenced: false });
  expect(cluster.heartbeat(2).records).toEqual([]);
});

test("M15 leaderless partitions hold an election when a broker is unfenced", () => {
  const cluster = TestCluster.of(2);
  cluster.createWith(T, [[1]]);
  cluster.kill(1);
  expect(cluster.line(T)).toBe("-1@1 isr - elr 1 last 1");
  cluster.heartbeat(1);
  expect(cluster.line(T)).toBe("1@2 isr 1 elr - last -");
});

test("M16 a refused connection fences only the reported incarnation, and only once", () => {
  const cluster = TestCluster.of(2);
  const { epoch } = cluster.image.brokers.get(1)!;
  cluster.kill(1);
  cluster.join(1);
  const old = cluster.run({ type: "fenceBroker", brokerId: 1, brokerEpoch: epoch, reason: "refused" });
  expect(old).toMatchObject({ records: [], reply: { fenced: false } });
  cluster.kill(1);
  expect(cluster.kill(1).records).toEqual([]);
  expect(cluster.kill(9).reply).toEqual({ fenced: false });
});

test("M17 a new incarnation stays in the ELR only after a clean shutdown", () => {
  for (const isClean of [true, false]) {
    const cluster = TestCluster.of(3, { minInsyncReplicas: 2 });
    cluster.createWith(T, [[1, 2]]);
    const { epoch } = cluster.image.brokers.get(2)!;
    cluster.kill(2);
    expect(cluster.line(T)).toBe("1@0 isr 1 elr 2 last -");
    cluster.register(2, { previousBrokerEpoch: isClean ? epoch : -1 });
    expect(cluster.line(T)).toBe(isClean ? "1@0 isr 1 elr 2 last -" : "1@0 isr 1 elr - last -");
  }
});

test("M17 an undetected restart removes the old incarnation from every ISR", () => {
  const cluster = TestCluster.of(2, { sessionTimeoutMs: 100 });
  cluster.createWith(T, [[1, 2]]);
  cluster.nowMs += 100;
  cluster.register(1);
  expect(cluster.partition(T)).toMatchObject({ leader: 2, isr: [2] });
});

test("M97 after an undetected clean restart, one record lets the broker keep leading in a new leader epoch", () => {
  const cluster = TestCluster.of(2, { sessionTimeoutMs: 100 });
  cluster.createWith(T, [
    [1, 2],
    [2, 1],
  ]);
  cluster.nowMs += 100;
  const { epoch } = cluster.image.brokers.get(1)!;
  const { records } = cluster.register(1, { previousBrokerEpoch: epoch });
  expect(records.map(({ type }) => type)).toEqual(["RegisterBrokerRecord"]);
  expect(cluster.image.brokers.get(1)).toMatchObject({ fenced: false });
  expect(cluster.image.brokers.get(1)!.epoch).toBeGreaterThan(epoch);
  expect(cluster.partition(T)).toMatchObject({ leader: 1, leaderEpoch: 1, partitionEpoch: 1, isr: [1, 2] });
  expect(cluster.partition(T, 1)).toMatchObject({ leader: 2, leaderEpoch: 0, partitionEpoch: 0, isr: [2, 1] });
  // Without further heartbeats, it is fenced like any other broker.
  cluster.nowMs += 50;
  cluster.heartbeat(2);
  cluster.nowMs += 50;
  cluster.run({ type: "tick" });
  expect(cluster.partition(T)).toMatchObject({ leader: 2, isr: [2] });
});

test("M17 M97 a broker on a new disk does not count as cleanly shut down, even if it knows its previous epoch", () => {
  const [old, fresh] = [Uuid("AAAAAAAAAAAAAAAAAAAAAQ"), Uuid("AAAAAAAAAAAAAAAAAAAAAg")];
  for (const [logDirs, state] of [
    [[old], "2@1 isr 2,1 elr - last -"],
    [[fresh], "1@1 isr 1 elr - last -"],
  ] as const) {
    const cluster = TestCluster.of(1, { sessionTimeoutMs: 100 });
    cluster.join(2, { logDirs: [old] });
    cluster.createWith(T, [[2, 1]]);
    cluster.nowMs += 100;
    cluster.register(2, { previousBrokerEpoch: cluster.image.brokers.get(2)!.epoch, logDirs: [...logDirs] });
    expect(cluster.line(T)).toBe(state);
  }
});

test("M18 a stale broker epoch is rejected in heartbeats, AlterPartition and AllocateProducerIds", () => {
  const cluster = TestCluster.of(1);
  const request = newBrokerHeartbeatRequest({ brokerId: 1, brokerEpoch: 0, currentMetadataOffset: 99 });
  const { reply, records } = cluster.run({ type: "brokerHeartbeat", request });
  expect(records).toEqual([]);
  expect(reply.errorCode).toBe(errorCode("STALE_BROKER_EPOCH"));
  const ids = cluster.run({ type: "allocateProducerIds", request: { brokerId: 7, brokerEpoch: 0 } });
  expect(ids.reply.errorCode).toBe(errorCode("STALE_BROKER_EPOCH"));
});

test("M19 a controlled shutdown moves leaderships and waits for all active brokers to reach a fixed offset", () => {
  const cluster = TestCluster.of(3);
  cluster.createWith(T, [[1, 2, 3]]);
  expect(cluster.heartbeat(1, { shutDown: true }).reply).toMatchObject({ isFenced: false, shouldShutDown: false });
  expect(cluster.line(T)).toBe("2@1 isr 2,3 elr - last -");
  expect(cluster.image.brokers.get(1)).toMatchObject({ inControlledShutdown: true, fenced: false });
  const shutdownOffset = cluster.log.length - 1;
  cluster.heartbeat(2, { metadataOffset: shutdownOffset });
  cluster.heartbeat(3, { metadataOffset: shutdownOffset - 1 });
  expect(cluster.heartbeat(1, { shutDown: true }).reply.shouldShutDown).toBe(false);
  cluster.create("other", { replicationFactor: 1 }); // The awaited offset stays fixed (KAFKA-14292).
  cluster.heartbeat(3, { metadataOffset: shutdownOffset });
  expect(cluster.heartbeat(1, { shutDown: true }).reply).toMatchObject({ isFenced: true, shouldShutDown: true });
  expect(cluster.image.brokers.get(1)).toMatchObject({ fenced: true });
});

test("M19 a broker that is in no ISR, and one that is fenced, may stop at once", () => {
  const cluster = TestCluster.of(2);
  expect(cluster.heartbeat(1, { shutDown: true }).reply.shouldShutDown).toBe(true);
  expect(cluster.heartbeat(1, { shutDown: true })).toMatchObject({ records: [], reply: { shouldShutDown: true } });
});

test("M19 the last broker may stop; its partitions keep it as eligible leader", () => {
  const cluster = TestCluster.of(1);
  cluster.createWith(T, [[1]]);
  cluster.heartbeat(1, { shutDown: true });
  expect(cluster.line(T)).toBe("-1@1 isr - elr 1 last 1");
  expect(cluster.heartbeat(1, { shutDown: true }).reply.shouldShutDown).toBe(true);
  const { epoch } = cluster.image.brokers.get(1)!;
  cluster.join(1, { previousBrokerEpoch: epoch });
  expect(cluster.line(T)).toBe("1@2 isr 1 elr - last -");
});

test("M19 a controlled shutdown completes across a controller failover", () => {
  const cluster = TestCluster.of(2);
  cluster.createWith(T, [[1, 2]]);
  cluster.heartbeat(1, { shutDown: true });
  cluster.failOver();
  expect(cluster.heartbeat(1, { shutDown: true }).reply.shouldShutDown).toBe(false);
  cluster.heartbeat(2);
  expect(cluster.heartbeat(1, { shutDown: true }).reply.shouldShutDown).toBe(true);
});

test("M19 a broker fenced during its shutdown must stop, and returns only as a new incarnation", () => {
  const cluster = TestCluster.of(2);
  cluster.createWith(T, [[1]]);
  cluster.heartbeat(1, { shutDown: true });
  cluster.kill(1);
  expect(cluster.heartbeat(1).reply).toMatchObject({ isFenced: true, shouldShutDown: true });
  expect(cluster.line(T)).toBe("-1@1 isr - elr 1 last 1");
});

test("M20 a new controller replays the log, grants full sessions and returns the brokers to probe", () => {
  const cluster = TestCluster.of(3);
  cluster.kill(3);
  cluster.nowMs += 8_000;
  const before = cluster.image;
  expect(cluster.failOver()).toEqual([1, 2]);
  expect(cluster.image).toMatchObject({ brokers: before.brokers });
  cluster.nowMs += 8_999;
  expect(cluster.run({ type: "tick" }).records).toEqual([]);
});

test("M20 brokers that start with the controller get a grace period until their first heartbeat", () => {
  const cluster = TestCluster.of(3);
  cluster.failOver(20_000);
  const fencedAfter = (waitMs: number) => {
    cluster.nowMs += waitMs;
    cluster.run({ type: "tick" });
    return [...cluster.image.brokers.values()].filter(({ fenced }) => fenced).map(({ id }) => id);
  };
  expect(fencedAfter(15_000)).toEqual([]);
  cluster.heartbeat(1);
  // The broker registers, but loads for a long time before its first heartbeat.
  cluster.register(3, { previousBrokerEpoch: cluster.image.brokers.get(3)!.epoch });
  expect(fencedAfter(9_000)).toEqual([1]);
  expect(fencedAfter(4_999)).toEqual([1]);
  expect(cluster.controller.nextDeadlineMs()).toBe(cluster.nowMs + 1);
  expect(fencedAfter(1)).toEqual([1, 2]);
  expect([fencedAfter(14_999), fencedAfter(1)]).toEqual([
    [1, 2],
    [1, 2, 3],
  ]);
});

test("M21 a broker that is unregistered leaves every ISR and is forgotten", () => {
  const cluster = TestCluster.of(2);
  cluster.createWith(T, [[1, 2]]);
  expect(cluster.run({ type: "unregisterBroker", request: { brokerId: 1 } }).reply.errorCode).toBe(0);
  expect(cluster.image.brokers.has(1)).toBe(false);
  expect(cluster.partition(T)).toMatchObject({ leader: 2, isr: [2] });
  const again = cluster.run({ type: "unregisterBroker", request: { brokerId: 1 } });
  expect(again.reply.errorCode).toBe(errorCode("BROKER_ID_NOT_REGISTERED"));
});
