import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import { liveness, ScriptedPartition } from "../../test/scripted-partition.ts";
import { makeBatch } from "../../test/test-batch.ts";

const accepted = (...isr: number[]) =>
  ({ ok: true, leaderId: 1, leaderEpoch: 1, partitionEpoch: 2, leaderRecoveryState: 0, isr }) as const;

test.each([
  [{}, 7, 2, 1],
  [{}, -1, 2, 1],
  [{}, 8, 2, 0],
  [{ fenced: true }, 7, 2, 0],
  [{ shuttingDown: true }, 7, 2, 0],
  [{ stalled: true }, 7, 2, 0],
  [{ stalled: true }, 7, 3, 1],
])(
  "a broker that is %j and fetches in epoch %i, with min ISR %i, causes %i proposals",
  (state, brokerEpoch, minIsr, count) => {
    const leader = new ScriptedPartition().assign({ isr: [1, 2] }, { liveness: liveness(state), minIsr });
    leader.fetchBy(3, 0, { brokerEpoch });
    expect(leader.proposals).toHaveLength(count);
  },
);

test("a fetch from before the replica's latest registration or fetch is rejected", () => {
  const leader = new ScriptedPartition().assign();
  expect([0, 8, 7].map((brokerEpoch) => leader.fetchBy(2, 0, { brokerEpoch }).kind)).toEqual(["error", "ok", "error"]);
});

test("an unfenced replica is proposed at once, and after a rejection only when the backoff has passed", () => {
  const leader = new ScriptedPartition().assign({ isr: [1, 2] }, { liveness: liveness({ fenced: true }) });
  const { partition } = leader;
  leader.fetchBy(3, 0);
  partition.updateView({ liveness: liveness(), minIsr: 1, nowMs: 0 });
  partition.onAlterPartition(1, { ok: false, error: "INELIGIBLE_REPLICA" }, 0);
  expect(leader.effects.slice(1)).toMatchObject([
    { item: { newIsrWithEpochs: [1, 2, 3].map((brokerId) => ({ brokerId, brokerEpoch: 7 })) } },
    { maximalIsr: [1, 2, 3] },
    { maximalIsr: [1, 2], added: [], removed: [] },
  ]);
  leader.fetchBy(3, 0);
  partition.tick(199);
  expect([leader.proposals.length, partition.nextDeadlineMs]).toEqual([1, 200]);
  partition.tick(200);
  partition.onAlterPartition(2, accepted(1, 2, 3), 200);
  expect(leader.effects.at(-1)).toMatchObject({ type: "isrChanged", added: [3], removed: [] });
  expect(partition.isr).toEqual([1, 2, 3]);
});

test("a proposal without a response is repeated with a doubling backoff", () => {
  const leader = new ScriptedPartition().assign({ isr: [1] });
  leader.fetchBy(2, 0);
  for (const [at, dueMs] of [50, 150, 350].entries()) {
    leader.partition.onAlterPartition(1, { ok: false, error: "no-response" }, leader.nowMs);
    leader.partition.tick(dueMs - 1);
    expect(leader.partition.nextDeadlineMs).toBe(dueMs);
    leader.nowMs = dueMs;
    for (let i = 0; i < 2; i++) leader.partition.tick(dueMs);
    expect(leader.proposals).toHaveLength(at + 2);
  }
});

test("an unclean leader expands the ISR only after its recovery is accepted", () => {
  const leader = new ScriptedPartition().assign({ isr: [1], leaderRecoveryState: 1 });
  leader.partition.onAlterPartition(1, { ok: false, error: "OPERATION_NOT_ATTEMPTED" }, 0);
  leader.nowMs = 200;
  leader.fetchBy(2, 0);
  leader.partition.tick(200);
  leader.partition.onAlterPartition(2, accepted(1), 200);
  expect(leader.proposals).toEqual([[1], [1], [1, 2]]);
});

test("a removed replica can no longer fetch or hold back a write", () => {
  const leader = new ScriptedPartition().assign().write(2);
  leader.fetchBy(3, 0);
  leader.fetchBy(2, 2);
  leader.assign({ partitionEpoch: 2, replicas: [1, 2], isr: [1, 2] }, { minIsr: 3 });
  expect(leader.effects.slice(1)).toMatchObject([{ added: [], removed: [3] }, { highWatermark: 2 }]);
  expect(leader.fetchBy(3, 2)).toEqual({ kind: "error", error: "NOT_LEADER_OR_FOLLOWER" });
});

test.each([
  [false, 30_000],
  [true, null],
])("a lagging replica outside the ISR (fenced: %s) needs a check at %s (P18)", (fenced, deadlineMs) => {
  const leader = new ScriptedPartition().assign({ isr: [1, 2] }, { liveness: liveness({ fenced }) }).write(2);
  leader.fetchBy(2, 2);
  leader.partition.tick(14_999);
  expect(leader.partition.nextDeadlineMs).toBe(15_000);
  leader.nowMs = 15_000;
  leader.partition.tick(15_000);
  expect(leader.partition.nextDeadlineMs).toBeNull();
  leader.fetchBy(3, 0);
  expect(leader.partition.nextDeadlineMs).toBe(deadlineMs);
});

test("the only replica accepts acks=all writes while its first copy is made (P4)", () => {
  const results = [true, false].map((awaitsSecondReplica) => {
    const { partition } = new ScriptedPartition().assign({ isr: [1], awaitsSecondReplica }, { minIsr: 2 });
    return partition.append({ ...makeBatch({ value: 1 }), acks: -1, nowMs: 0 });
  });
  expect(results).toMatchObject([{ ok: true }, { error: "NOT_ENOUGH_REPLICAS" }]);
});

test("DeleteRecords is limited to committed records, and waits only for live replicas", () => {
  const leader = new ScriptedPartition().assign({ isr: [1, 2] }, { liveness: liveness({ fenced: true }) }).write(5);
  const { partition } = leader;
  leader.fetchBy(2, 5);
  leader.write(1).effects.length = 0;
  for (const offset of [-2, 6])
    expect(partition.deleteRecordsBefore(offset)).toEqual({ ok: false, error: "OFFSET_OUT_OF_RANGE" });
  for (const offset of [0, 2, 2, -1]) expect(partition.deleteRecordsBefore(offset)).toEqual({ ok: true, offset: 0 });
  expect(leader.effects).toMatchObject([{ type: "logStart", logStartOffset: 2 }, { logStartOffset: 5 }]);
  leader.fetchBy(2, 5, { logStartOffset: Offset(2) });
  expect(partition.lowWatermark()).toBe(2);
});
