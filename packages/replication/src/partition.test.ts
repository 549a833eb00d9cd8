import { Offset, Uuid } from "@vitrine/core";
import type { LogKey } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { Disk } from "../test/disk.ts";
import { ScriptedPartition } from "../test/scripted-partition.ts";
import { makeBatch, makeMarker } from "../test/test-batch.ts";
import type { ReplicationEffect } from "./partition.ts";
import { Partition } from "./partition.ts";
import { DEFAULT_REPLICATION_SETTINGS as settings } from "./settings.ts";

const TOPIC = Uuid("AAAAAAAAAAAAAAAAAAAAAQ");

test("P22 a removed partition never applies its deferred assignment", () => {
  const descriptor = { topicId: TOPIC, partition: 0, topicName: "t", retentionClass: "d" };
  const log = new Disk(1).open().create({ ...descriptor, key: `${TOPIC}-0` as LogKey });
  const own = { topicId: TOPIC, topicName: "t", index: 0, localId: 1, log, settings, markerBatch: makeMarker };
  const partition = new Partition({ ...own, effects: [] });
  const assignment = { leader: 1, leaderEpoch: 1, partitionEpoch: 1, replicas: [1], isr: [1], elr: [] };
  const view = { minIsr: 1, nowMs: 0, localBrokerEpoch: 7 };
  partition.applyMetadata({ ...assignment, leaderRecoveryState: 0 }, { ...view, liveness: new Map() });
  partition.close();
  partition.updateView({ ...view, liveness: new Map([[1, { epoch: 7, fenced: false, shuttingDown: false }]]) });
  expect(partition.state.role).toBe("offline");
});

test("P1 removing a leader's replica emits a role change, so that its coordinators are notified", () => {
  const descriptor = { topicId: TOPIC, partition: 0, topicName: "t", retentionClass: "d" };
  const log = new Disk(1).open().create({ ...descriptor, key: `${TOPIC}-0` as LogKey });
  const own = { topicId: TOPIC, topicName: "t", index: 0, localId: 1, log, settings, markerBatch: makeMarker };
  const effects: ReplicationEffect[] = [];
  const partition = new Partition({ ...own, effects });
  const assignment = { leader: 1, leaderEpoch: 1, partitionEpoch: 1, replicas: [1], isr: [1], elr: [] };
  partition.applyMetadata({ ...assignment, leaderRecoveryState: 0 }, { minIsr: 1, nowMs: 0, liveness: new Map() });
  effects.length = 0;
  partition.close();
  expect(effects).toMatchObject([{ type: "roleChanged", role: "offline" }]);
});

test("F21 a follower keeps records of the current epoch that its leader has lost, and reports them", () => {
  const descriptor = { topicId: TOPIC, partition: 0, topicName: "t", retentionClass: "d" };
  const log = new Disk(1).open().create({ ...descriptor, key: `${TOPIC}-0` as LogKey });
  for (const baseOffset of [0, 1]) log.append(makeBatch({ value: 1, baseOffset, leaderEpoch: 4 }));
  const own = { topicId: TOPIC, topicName: "t", index: 0, localId: 1, log, settings, markerBatch: makeMarker };
  const effects: ReplicationEffect[] = [];
  const partition = new Partition({ ...own, effects });
  const assignment = { leader: 2, leaderEpoch: 4, partitionEpoch: 4, replicas: [1, 2], isr: [1, 2], elr: [] };
  partition.applyMetadata({ ...assignment, leaderRecoveryState: 0 }, { minIsr: 2, nowMs: 0, liveness: new Map() });
  const divergingEpoch = { epoch: 4, endOffset: Offset(1) };
  const response = { error: "NONE", highWatermark: 1, logStartOffset: 0, divergingEpoch, records: null } as const;
  expect(partition.onFetchResponse(response, partition.nextFetch()!, () => true).kind).toBe("failed");
  expect([log.logEndOffset, effects.at(-1)]).toMatchObject([2, { type: "failed", fromOffset: 1 }]);
});

test.each([
  [{ leader: 2 }, "follower"],
  [{ leader: 0 }, "follower"],
  [{ leader: -1 }, "offline"],
  [{ leader: 2, replicas: [2] }, "offline"],
])("a replica with %j is %s, and does none of a leader's work", (assignment, role) => {
  const { partition } = new ScriptedPartition().assign(assignment);
  const marker = {
    producerId: 1,
    producerEpoch: 0,
    coordinatorEpoch: 0,
    commits: true,
    transactionVersion: 2,
    nowMs: 0,
  };
  const error = "NOT_LEADER_OR_FOLLOWER";
  for (const result of [
    partition.append({ ...makeBatch({ value: 1 }), acks: 1, nowMs: 0 }),
    partition.appendMarker(marker),
    partition.deleteRecordsBefore(0),
    partition.latestOffset({ asReplica: true, currentLeaderEpoch: 1 }),
  ])
    expect(result).toMatchObject({ ok: false, error });
  const fetch = { fetchOffset: Offset(0), lastFetchedEpoch: -1, currentLeaderEpoch: 1 };
  expect(partition.onConsumerFetch(fetch)).toEqual({ kind: "error", error });
  expect(partition.produceStatus({ requiredOffset: Offset(0), leaderEpoch: 1 })).toEqual({ kind: "error", error });
  expect(partition.onConsumerFetch({ ...fetch, fromFollower: true }).kind).toBe(role === "follower" ? "ok" : "error");
  expect([partition.replicaViews(0), partition.readCandidates(0, 0), partition.lowWatermark()]).toEqual([[], [], 0]);
  expect([partition.state.role, partition.nextDeadlineMs]).toEqual([role, null]);
});

test("a partition without metadata has no leader, and fetches nothing", () => {
  const replica = new ScriptedPartition();
  const { leaderId, leaderEpoch, replicas, isr, label } = replica.partition;
  expect([leaderId, leaderEpoch, replicas, isr, label]).toEqual([-1, -1, [], [], "t-0"]);
  expect([replica.partition.fetchPosition(), replica.receive()]).toEqual([null, { kind: "stale" }]);
});

test.each([
  [1, 0, [1, 2, 3]],
  [0, 9, [1, 2, 3]],
  [1, 1, [2]],
  [2, 0, [2]],
])("metadata of leader epoch %i and partition epoch %i leaves the ISR %j", (leaderEpoch, partitionEpoch, isr) => {
  const replica = new ScriptedPartition().assign({ leader: 2 });
  expect(replica.assign({ leader: 2, leaderEpoch, partitionEpoch, isr: [2] }).partition.isr).toEqual(isr);
});

test("only new records of the current leader epoch are appended and counted", () => {
  const { partition } = new ScriptedPartition().assign();
  const append = (expectedLeaderEpoch: number) =>
    partition.append({
      ...makeBatch({ value: 1, records: 3, producerId: 1, baseSequence: 0 }),
      acks: 1,
      nowMs: 0,
      expectedLeaderEpoch,
    });
  expect([0, 1, 1].map(append)).toMatchObject([{ ok: false }, { duplicate: false }, { duplicate: true }]);
  expect(partition.appendedRecords).toBe(3);
  expect(partition.produceStatus({ requiredOffset: Offset(0), leaderEpoch: 0 }).kind).toBe("error");
  expect(partition.checkLeaderEpoch(0)).toBe("FENCED_LEADER_EPOCH");
});

test("a leader reports each replica's progress, and offers in-sync followers that have an offset", () => {
  const leader = new ScriptedPartition().assign({ replicas: [1, 2, 3, 4], isr: [1, 2, 3] }).write(5);
  leader.fetchBy(2, 4, { durableEndOffset: Offset(3), logStartOffset: Offset(2) });
  leader.fetchBy(4, 4);
  expect(leader.partition.replicaViews(9)).toEqual([
    { replicaId: 1, inIsr: true, logEndOffset: 5, durableEndOffset: 5, behindMs: 0 },
    { replicaId: 2, inIsr: true, logEndOffset: 4, durableEndOffset: 3, behindMs: 9 },
    { replicaId: 3, inIsr: true, logEndOffset: null, durableEndOffset: null, behindMs: null },
    { replicaId: 4, inIsr: false, logEndOffset: 4, durableEndOffset: 4, behindMs: null },
  ]);
  const second = [{ replicaId: 2, logEndOffset: 4, behindMs: 9 }];
  expect([0, 2, 4, 5].map((offset) => leader.partition.readCandidates(offset, 9))).toEqual([[], second, second, []]);
});
