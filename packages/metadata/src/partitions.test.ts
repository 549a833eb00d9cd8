import type { ErrorName, NodeId } from "@vitrine/core";
import { errorCode, errorFromCode } from "@vitrine/core";
import { newElectLeadersRequest } from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { partitionChangeRecord } from "./image/records.ts";
import { TestCluster } from "../test/test-cluster.ts";

const T = "t";

/** Brokers 1 to 3, one partition on all of them. */
function three(minInsyncReplicas: number, configs: Readonly<Record<string, string>> = {}): TestCluster {
  const cluster = TestCluster.of(3, { minInsyncReplicas });
  cluster.createWith(T, [[1, 2, 3]], configs);
  return cluster;
}

/** A clean restart reports the previous broker epoch. */
function restart(cluster: TestCluster, id: NodeId, isClean = true): void {
  const epoch = cluster.image.brokers.get(id)!.epoch;
  cluster.join(id, { previousBrokerEpoch: isClean ? epoch : -1 });
}

test("M30 the leader is chosen in the order of the replicas, from the ISR only", () => {
  const cluster = three(1);
  cluster.alterPartition(T, [1, 3]);
  cluster.kill(1);
  expect(cluster.line(T)).toBe("3@1 isr 3 elr - last -");
  restart(cluster, 1);
  expect(cluster.line(T)).toBe("3@1 isr 3 elr - last -"); // a replica that came back does not take over
});

test("M31 a replica that leaves an undersized ISR can lead if the ISR empties, until the ISR reaches its minimum", () => {
  const cluster = three(2);
  const steps: [() => void, string][] = [
    [() => cluster.kill(3), "1@0 isr 1,2 elr - last -"],
    [() => cluster.kill(2), "1@0 isr 1 elr 2 last -"],
    [() => cluster.kill(1), "-1@1 isr - elr 2,1 last 1"],
    [() => restart(cluster, 3), "-1@1 isr - elr 2,1 last 1"], // 3 left while there were enough without it
    [() => restart(cluster, 2), "2@2 isr 2 elr 1 last -"],
    [() => cluster.alterPartition(T, [2, 3]), "2@2 isr 2,3 elr - last -"],
  ];
  for (const [step, line] of steps) {
    step();
    expect(cluster.line(T)).toBe(line);
  }
});

test("M31 with min.insync.replicas=1, only the last ISR member is eligible", () => {
  const cluster = three(1);
  cluster.kill(3);
  cluster.kill(2);
  expect(cluster.line(T)).toBe("1@0 isr 1 elr - last -");
  cluster.kill(1);
  expect(cluster.line(T)).toBe("-1@1 isr - elr 1 last 1");
  restart(cluster, 2);
  expect(cluster.line(T)).toBe("-1@1 isr - elr 1 last 1");
});

test("M31 min.insync.replicas is capped at the number of replicas", () => {
  const cluster = TestCluster.of(3, { minInsyncReplicas: 5 });
  cluster.createWith(T, [[1, 2]]);
  cluster.kill(2);
  expect(cluster.line(T)).toBe("1@0 isr 1 elr 2 last -");
  restart(cluster, 2);
  cluster.alterPartition(T, [1, 2]);
  expect(cluster.line(T)).toBe("1@0 isr 1,2 elr - last -");
});

/** Broker 1 was the last leader and has returned from an unclean shutdown. Broker 3 is still down. */
function withoutEligibleReplica() {
  const cluster = three(1);
  for (const id of [2, 3, 1]) cluster.kill(id);
  cluster.register(1);
  cluster.heartbeat(1);
  restart(cluster, 2);
  return cluster;
}

const end = (latestEpoch: number, logEndOffset: number, highWatermark = 0) => ({
  latestEpoch,
  logEndOffset,
  highWatermark,
});

test.each([
  { wins: "the last leader, if it lost nothing", ends: [end(0, 9), end(0, 5), end(0, 7)], leader: 1 },
  { wins: "the longest log", ends: [end(-1, 0), end(0, 5), end(0, 7)], leader: 3 },
  { wins: "the newest epoch", ends: [end(-1, 0), end(2, 5), end(1, 7)], leader: 2 },
  { wins: "a log with all committed records", ends: [end(-1, 0), end(2, 5), end(1, 7, 7)], leader: 3 },
])("M32 with ISR and ELR empty, the controller waits for all replicas and elects $wins", ({ ends, leader }) => {
  const cluster = withoutEligibleReplica();
  cluster.report(1, T, ends[0]!);
  cluster.report(2, T, ends[1]!);
  restart(cluster, 3);
  expect(cluster.line(T)).toBe("-1@1 isr - elr - last 1");
  const { events } = cluster.report(3, T, ends[2]!);
  expect(cluster.line(T)).toBe(`${leader}@2 isr ${leader} elr - last -`);
  expect(cluster.partition(T).leaderRecoveryState).toBe("RECOVERING");
  expect(events).toContainEqual(
    expect.objectContaining({ type: "unclean-election", topicName: T, partition: 0, leader }),
  );
  cluster.alterPartition(T, [leader]);
  expect(cluster.partition(T).leaderRecoveryState).toBe("RECOVERED");
});

test("M32 a report does not outlive its broker's process", () => {
  const cluster = withoutEligibleReplica();
  cluster.report(2, T, end(0, 9));
  cluster.kill(2);
  for (const id of [2, 3]) restart(cluster, id);
  for (const id of [1, 3]) cluster.report(id, T, end(0, id));
  expect(cluster.partition(T).leader).toBe(-1);
  cluster.report(2, T, end(-1, 0));
  expect(cluster.partition(T).leader).toBe(3);
});

test("M32 a requested unclean election chooses the longest log that is available", () => {
  const cluster = withoutEligibleReplica();
  cluster.report(1, T, end(-1, 0));
  cluster.report(2, T, end(0, 5));
  cluster.run({ type: "electLeaders", request: { electionType: 1, topicPartitions: null, timeoutMs: 1 } });
  expect(cluster.partition(T).leader).toBe(2);
});

test("M120 damaged replicas leave the ISR without becoming eligible, except the last one", () => {
  const cluster = three(2);
  cluster.report(3, T, "damaged");
  expect(cluster.line(T)).toBe("1@1 isr 1,2 elr - last -");
  expect(cluster.report(3, T, "damaged").records).toEqual([]);
  expect(cluster.report(1, T, "damaged", 0).records).toEqual([]);
  cluster.report(1, T, "damaged");
  expect(cluster.line(T)).toBe("2@2 isr 2 elr - last -");
  expect(cluster.report(2, T, "damaged").records).toEqual([]);
});

test("M120 a damaged replica leaves the ELR", () => {
  const cluster = three(2);
  cluster.alterPartition(T, [1]);
  cluster.report(2, T, "damaged");
  expect(cluster.line(T)).toBe("1@1 isr 1 elr 3 last -");
});

test("M33 a replica outside the ISR and ELR leads only with unclean election enabled, and is marked as recovering", () => {
  for (const unclean of [false, true]) {
    const cluster = three(1, { "unclean.leader.election.enable": String(unclean) });
    cluster.alterPartition(T, [1]);
    cluster.kill(1);
    expect(cluster.line(T)).toBe(unclean ? "2@1 isr 2 elr - last -" : "-1@1 isr - elr 1 last 1");
    expect(cluster.partition(T).leaderRecoveryState).toBe(unclean ? "RECOVERING" : "RECOVERED");
  }
});

test("M34 AlterPartition checks in Kafka's order", () => {
  const cluster = three(1);
  cluster.kill(3);
  const isr: readonly NodeId[] = [1, 2];
  const { leaderEpoch, partitionEpoch } = cluster.partition(T);
  const errorOf = (members: readonly NodeId[], overrides: Parameters<TestCluster["alterPartition"]>[2]): ErrorName =>
    errorFromCode(cluster.alterPartition(T, members, overrides).errorCode).name;
  const rows: [Parameters<TestCluster["alterPartition"]>[2], readonly NodeId[], ErrorName][] = [
    [{ leaderEpoch: leaderEpoch + 1, sender: 2, partitionEpoch: 0 }, [9], "NOT_CONTROLLER"],
    [{ partitionEpoch: partitionEpoch + 1, leaderEpoch: -1 }, [9], "NOT_CONTROLLER"],
    [{ leaderEpoch: -1, sender: 2 }, [9], "FENCED_LEADER_EPOCH"],
    [{ sender: 2, partitionEpoch: -1 }, [9], "INVALID_REQUEST"],
    [{ partitionEpoch: -1 }, [9], "INVALID_UPDATE_VERSION"],
    [{}, [1, 9], "INVALID_REQUEST"],
    [{}, [1, 1], "INVALID_REQUEST"],
    [{}, [2], "INVALID_REQUEST"],
    [{ recoveryState: 1 }, [1, 3], "INVALID_REQUEST"],
    [{ recoveryState: 1 }, [1], "INVALID_REQUEST"],
    [{}, [1, 2, 3], "INELIGIBLE_REPLICA"],
    [{ memberEpoch: 0 }, isr, "INELIGIBLE_REPLICA"],
    [{ memberEpoch: -1 }, isr, "NONE"],
    [{}, isr, "NONE"],
  ];
  for (const [overrides, members, error] of rows)
    expect([overrides, members, errorOf(members, overrides)]).toEqual([overrides, members, error]);
});

test("M34 an accepted proposal bumps only the partition epoch and returns the new state", () => {
  const cluster = three(1);
  const topicId = cluster.image.topicsByName.get(T)!.id;
  const { records, result } = cluster.alterPartition(T, [1, 2]);
  expect(records).toEqual([partitionChangeRecord({ topicId, partitionId: 0 }, { isr: [1, 2] })]);
  expect(result).toEqual({
    partitionIndex: 0,
    errorCode: 0,
    leaderId: 1,
    leaderEpoch: 0,
    isr: [1, 2],
    leaderRecoveryState: 0,
    partitionEpoch: 1,
  });
});

test("M34 proposing the current ISR changes nothing", () => {
  const cluster = three(1);
  const { records, result } = cluster.alterPartition(T, [1, 2, 3]);
  expect(records).toEqual([]);
  expect(result).toMatchObject({ errorCode: 0, partitionEpoch: 0, isr: [1, 2, 3] });
});

test("M34 unknown topics and unknown partitions get distinct errors", () => {
  const cluster = three(1);
  const { id } = cluster.image.topicsByName.get(T)!;
  const brokerEpoch = cluster.image.brokers.get(1)!.epoch;
  const send = (topicId: typeof id, partitionIndex: number) =>
    cluster.run({
      type: "alterPartition",
      request: {
        brokerId: 1,
        brokerEpoch,
        topics: [
          {
            topicId,
            partitions: [
              {
                partitionIndex,
                leaderEpoch: 0,
                newIsr: [],
                newIsrWithEpochs: [],
                leaderRecoveryState: 0,
                partitionEpoch: 0,
              },
            ],
          },
        ],
      },
    }).reply.topics[0]?.partitions[0]?.errorCode;
  expect(send(id, 5)).toBe(errorCode("UNKNOWN_TOPIC_OR_PARTITION"));
  cluster.run({
    type: "deleteTopics",
    request: { topics: [{ name: T, topicId: "AAAAAAAAAAAAAAAAAAAAAA" as typeof id }], topicNames: [], timeoutMs: 0 },
  });
  expect(send(id, 0)).toBe(errorCode("UNKNOWN_TOPIC_ID"));
});

test("M35 a replica that is fenced, shutting down or restarted cannot rejoin the ISR", () => {
  const cluster = three(1);
  const oldEpoch = cluster.image.brokers.get(3)!.epoch;
  cluster.kill(3);
  expect(cluster.alterPartition(T, [1, 2, 3]).errorCode).toBe(errorCode("INELIGIBLE_REPLICA"));
  restart(cluster, 3);
  expect(cluster.alterPartition(T, [1, 2, 3], { memberEpoch: oldEpoch }).errorCode).toBe(
    errorCode("INELIGIBLE_REPLICA"),
  );
  expect(cluster.alterPartition(T, [1, 2, 3]).errorCode).toBe(0);
  cluster.heartbeat(2, { shutDown: true });
  expect(cluster.alterPartition(T, [1, 2, 3]).errorCode).toBe(errorCode("INELIGIBLE_REPLICA"));
});

function elect(
  cluster: TestCluster,
  electionType: number,
  topicPartitions: { topic: string; partitions: number[] }[] | null,
) {
  const request = newElectLeadersRequest({ electionType, topicPartitions });
  const { reply } = cluster.run({ type: "electLeaders", request });
  return reply.replicaElectionResults.flatMap(({ topic, partitionResult }) =>
    partitionResult.map((one) => `${topic}-${one.partitionId} ${errorFromCode(one.errorCode).name}`),
  );
}

test("M36 a preferred election gives leadership back, with the leader epoch + 1", () => {
  const cluster = three(1);
  const preferred = () => elect(cluster, 0, [{ topic: T, partitions: [0, 7] }]);
  const unknown = `${T}-7 UNKNOWN_TOPIC_OR_PARTITION`;
  expect(preferred()).toEqual([`${T}-0 ELECTION_NOT_NEEDED`, unknown]);
  cluster.kill(1);
  expect(preferred()).toEqual([`${T}-0 PREFERRED_LEADER_NOT_AVAILABLE`, unknown]);
  restart(cluster, 1);
  cluster.alterPartition(T, [1, 2, 3]);
  expect(preferred()).toEqual([`${T}-0 NONE`, unknown]);
  expect(cluster.line(T)).toBe("1@2 isr 1,2,3 elr - last -");
});

test("M36 an unclean election is for partitions without a leader; all partitions means those that need one", () => {
  const cluster = three(1);
  cluster.create("other", { replicationFactor: 3 });
  cluster.alterPartition(T, [1]);
  expect(elect(cluster, 1, [{ topic: T, partitions: [0] }])).toEqual([`${T}-0 ELECTION_NOT_NEEDED`]);
  cluster.kill(1);
  expect(elect(cluster, 1, null)).toEqual([`${T}-0 NONE`]);
  expect(cluster.line(T)).toBe("2@2 isr 2 elr - last -");
  expect(cluster.partition(T).leaderRecoveryState).toBe("RECOVERING");
});

test("M37 leaders are rebalanced after five minutes if a broker's imbalance exceeds 10 %", () => {
  const cluster = three(1);
  cluster.kill(1);
  restart(cluster, 1);
  cluster.alterPartition(T, [1, 2, 3]);
  cluster.nowMs += 299_000;
  for (const id of [1, 2, 3]) cluster.heartbeat(id);
  expect(cluster.run({ type: "tick" }).records).toEqual([]);
  cluster.nowMs += 1_000;
  expect(cluster.controller.nextDeadlineMs()).toBe(cluster.nowMs);
  const { events } = cluster.run({ type: "tick" });
  expect(events).toEqual([{ type: "leaders-rebalanced", partitions: 1 }]);
  expect(cluster.line(T)).toBe("1@2 isr 1,2,3 elr - last -");
});

test("M37 leaders are not rebalanced until a controlled shutdown has ended", () => {
  const cluster = three(1);
  cluster.createWith("other", [[3, 2]]);
  cluster.kill(1);
  restart(cluster, 1);
  cluster.alterPartition(T, [1, 2, 3]);
  for (const [isFenced, leader] of [
    [false, 2],
    [true, 1],
  ]) {
    cluster.nowMs += 300_000;
    for (const id of [1, 2]) cluster.heartbeat(id);
    expect(cluster.heartbeat(3, { shutDown: true }).reply).toMatchObject({ isFenced });
    cluster.run({ type: "tick" });
    expect(cluster.partition(T).leader).toBe(leader);
  }
});

test("M37 a restarted broker leads only after clients have had ten seconds to reconnect", () => {
  const cluster = three(1);
  cluster.kill(1);
  cluster.nowMs += 299_000;
  restart(cluster, 1);
  cluster.alterPartition(T, [1, 2, 3]);
  const leaders = [9_999, 1].map((stepMs) => {
    cluster.nowMs += stepMs;
    for (const id of [1, 2, 3]) cluster.heartbeat(id);
    cluster.run({ type: "tick" });
    return cluster.partition(T).leader;
  });
  expect(leaders).toEqual([2, 1]);
});

test("M37 an imbalance of exactly 10 % is tolerated, and rebalancing can be disabled", () => {
  const rows: [number, boolean, boolean][] = [
    [9, true, false],
    [8, true, true],
    [0, false, false],
  ];
  for (const [others, autoLeaderRebalance, repaired] of rows) {
    const cluster = TestCluster.of(3, { autoLeaderRebalance });
    cluster.createWith(T, [[1, 2, 3]]);
    cluster.kill(1);
    restart(cluster, 1);
    cluster.alterPartition(T, [1, 2, 3]);
    for (let n = 0; n < others; n++) cluster.createWith(`balanced-${n}`, [[1, 2]]);
    cluster.nowMs += 300_000;
    for (const id of [1, 2, 3]) cluster.heartbeat(id);
    cluster.run({ type: "tick" });
    expect(cluster.partition(T).leader).toBe(repaired ? 1 : 2);
  }
});
