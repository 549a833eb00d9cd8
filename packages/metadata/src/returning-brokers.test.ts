import { errorFromCode, type NodeId, randomUuid } from "@vitrine/core";
import type { StartedLog } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { CLUSTER_ID, TestCluster } from "../test/test-cluster.ts";
import { imageFromSnapshot, snapshotRecords } from "./image/snapshot.ts";

const T = "t";

function setUp(replicas: readonly NodeId[], minIsr = 2) {
  const cluster = TestCluster.of(3, { minInsyncReplicas: minIsr });
  cluster.createWith(T, [replicas]);
  const topicId = cluster.image.topicsByName.get(T)!.id;
  /** Starts a process on an intact directory. Each call of the result is one attempt to register. */
  const start = (id: NodeId, logEndOffset: number, highWatermark = 0, epochs: StartedLog[3] = [[0, 0]]) => {
    const incarnationId = randomUuid(cluster.random);
    const previousBrokerEpoch = cluster.image.brokers.get(id)!.epoch;
    const report = { earlierIncarnations: [], logs: [[topicId, [[0, logEndOffset, highWatermark, epochs]]]] } as const;
    return () =>
      errorFromCode(cluster.register(id, { incarnationId, previousBrokerEpoch, report }).reply.errorCode).name;
  };
  const at = () => ({ topicId, partition: 0, leaderEpoch: cluster.partition(T).leaderEpoch });
  const losses = () => [...cluster.image.losses.values()].flatMap((entry) => entry.losses);
  return { cluster, topicId, start, at, losses };
}

test.each([
  { logs: "equal logs", ends: [7, 7, 7], line: "1 isr 1,2,3 elr - last -" },
  { logs: "a leader that is behind", ends: [5, 7, 7], line: "2 isr 2,3 elr - last -" },
  { logs: "one complete log", ends: [5, 6, 7], line: "3 isr 3 elr - last -" },
])("after a full restart with $logs, only the longest ones stay in the ISR (M150 M151 M152)", ({ ends, line }) => {
  const { cluster, start } = setUp([1, 2, 3]);
  cluster.failOver();
  const [first, second, third] = ends.map((end, index) => start(index + 1, end));
  expect([first!(), second!()]).toEqual(["REPLICA_NOT_AVAILABLE", "REPLICA_NOT_AVAILABLE"]);
  expect([third!(), first!(), second!()]).toEqual(["NONE", "NONE", "NONE"]);
  expect(cluster.line(T).replace(/@\d+/, "")).toBe(line);
});

test.each([
  { peer: "has committed more", highWatermark: 7, elr: [] },
  { peer: "has only written more", highWatermark: 5, elr: [1] },
])("M157 a broker's unreplicated partitions are suspect only if a peer $peer", ({ highWatermark, elr }) => {
  const { cluster, start } = setUp([1, 2]);
  cluster.createWith("alone", [[1]]);
  for (const id of [2, 1]) cluster.kill(id);
  const [peer, stale] = [start(2, 7, highWatermark), start(1, 5)];
  expect([peer(), stale()]).toEqual(["REPLICA_NOT_AVAILABLE", "NONE"]);
  expect(cluster.partition("alone")).toMatchObject({ isr: [], elr });
});

test("M151 a broker waits one session timeout for the only other eligible replica", () => {
  const { cluster, start } = setUp([1, 2]);
  for (const id of [2, 1]) cluster.kill(id);
  const register = start(1, 5);
  expect(register()).toBe("REPLICA_NOT_AVAILABLE");
  cluster.nowMs += cluster.settings.sessionTimeoutMs;
  expect(register()).toBe("NONE");
  cluster.heartbeat(1);
  expect(cluster.partition(T)).toMatchObject({ leader: 1, elr: [2] });
});

test("M153 beside a running eligible replica, a restarted one is eligible again only after it has fetched", () => {
  const { cluster, start } = setUp([1, 2]);
  cluster.kill(2);
  cluster.nowMs += 1;
  const register = start(2, 5);
  expect(register()).toBe("REPLICA_NOT_AVAILABLE");
  cluster.heartbeat(1);
  expect([register(), cluster.line(T)]).toEqual(["NONE", "1@0 isr 1 elr - last -"]);
});

test.each([
  { other: "has committed more", highWatermark: 6, epochs: [[1, 2]], elr: [] },
  { other: "continues it in a later epoch", highWatermark: 0, epochs: [[0, 0] as const, [1, 5]], elr: [2] },
  { other: "has only diverged", highWatermark: 2, epochs: [[0, 0] as const, [1, 2]], elr: [1] },
] as const)("M154 the only eligible replica is judged by another that $other", ({ highWatermark, epochs, elr }) => {
  const { cluster, start } = setUp([1, 2], 1);
  for (const id of [2, 1]) cluster.kill(id);
  expect([start(2, 8, highWatermark, epochs)(), start(1, 5)()]).toEqual(["NONE", "NONE"]);
  expect(cluster.partition(T).elr).toEqual(elr);
});

test("M17 a broker that crashed before it stored its epoch proves its directory by its earlier process", () => {
  const { cluster } = setUp([1]);
  cluster.kill(1);
  const { incarnationId } = cluster.image.brokers.get(1)!;
  cluster.join(1, { report: { earlierIncarnations: [incarnationId], logs: [] } });
  expect(cluster.partition(T)).toMatchObject({ leader: 1, leaderRecoveryState: "RECOVERED" });
});

test("M156 M141 a follower that finds a stale leader takes over if it is eligible, and else reports a loss", () => {
  const { cluster, at, losses } = setUp([1, 2, 3]);
  const diverged = { type: "diverged", fromOffset: 5, toOffset: 9, isCertain: true } as const;
  cluster.send(2, { ...at(), ...diverged });
  expect([cluster.line(T), losses()]).toEqual(["2@1 isr 2 elr - last -", []]);
  cluster.send(3, { ...at(), ...diverged });
  expect(losses()).toMatchObject([{ cause: "diverged", brokerId: 3, fromOffset: 5, toOffset: 9, isCertain: true }]);
});

test("M32 M141 a partition stays offline while a file that was set aside may hold its only copy", () => {
  const { cluster, at, losses } = setUp([1]);
  cluster.kill(1);
  cluster.join(1);
  const end = { latestEpoch: 0, logEndOffset: 3, highWatermark: 3 };
  cluster.send(1, { ...at(), type: "log-end", ...end, hasSetAsideFile: true });
  cluster.run({ type: "electLeaders", request: { electionType: 0, topicPartitions: null, timeoutMs: 1 } });
  expect([cluster.partition(T).leader, losses()]).toMatchObject([-1, [{ cause: "set-aside", fromOffset: 3 }]]);
  cluster.run({ type: "electLeaders", request: { electionType: 1, topicPartitions: null, timeoutMs: 1 } });
  cluster.send(1, { ...at(), type: "recovered", fromOffset: 3 });
  expect([cluster.partition(T).leader, losses()]).toMatchObject([1, [{ cause: "sole-replica", fromOffset: 3 }]]);
});

test("M140 M142 losses are bounded, survive a snapshot, and end with a dismissal or with their topic", () => {
  const { cluster, topicId, at, losses } = setUp([1]);
  const accept = (fromOffset: number) =>
    cluster.send(1, { ...at(), type: "loss-accepted", fromOffset, toOffset: fromOffset + 1 });
  for (let offset = 0; offset < 100; offset += 10) accept(offset);
  expect(accept(90).records).toEqual([]);
  expect(losses().map(({ toOffset }) => toOffset)).toEqual([21, 31, 41, 51, 61, 71, 81, 91]);
  expect(losses()[0]).toMatchObject({ fromOffset: 0, isCertain: true });
  const { image } = cluster;
  expect(imageFromSnapshot(CLUSTER_ID, snapshotRecords(image), image).losses).toEqual(image.losses);
  cluster.run({ type: "dismissLosses", topicId });
  expect(losses()).toEqual([]);
  accept(5);
  cluster.run({ type: "deleteTopics", request: { topics: [], topicNames: [T], timeoutMs: 1 } });
  expect(losses()).toEqual([]);
});
