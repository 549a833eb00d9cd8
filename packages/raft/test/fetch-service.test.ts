import { Offset } from "@vitrine/core";
import { expect, test, vi } from "vitest";
import { makeBatch } from "./batches.ts";
import { fetchRequest, ScriptedNode } from "./scripted-node.ts";

const idle = fetchRequest({ fetchOffset: Offset(1), lastFetchedEpoch: 1, highWatermark: null });

test.each([
  [100, 100],
  [9_000, 500],
])("a fetch that may wait %i ms is parked for %i ms (R14)", (maxWaitMs, waitMs) => {
  const node = new ScriptedNode().lead();
  expect(node.request({ ...idle, maxWaitMs })).toBeUndefined();
  expect(node.raft.nextDeadlineMs()).toBe(waitMs);
  node.tick(waitMs);
  expect([node.wire.replies.length, node.raft.nextDeadlineMs()]).toEqual([1, 1_000]);
});

test("a voter's fetch completes its earlier one, and fetches beyond the limit are not parked", () => {
  const node = new ScriptedNode({ limits: { parkedFetchesMax: 2 } }).lead();
  for (const replicaId of [2, 3, 3, 9]) node.request({ ...idle, replicaId }, replicaId);
  expect(node.wire.replies.map(({ envelope }) => envelope.from)).toEqual([3, 9]);
});

test.each([
  [0, 1],
  [4, 2],
  [100, 3],
])("a fetch of %i bytes gets %i batches within the leader's limit", (maxBytes, count) => {
  const node = new ScriptedNode({ limits: { fetchMaxBytes: 6 } }).lead();
  for (const text of ["aa", "bb", "cc", "dd"]) node.propose(text);
  expect(node.request({ ...idle, replicaId: 0, maxBytes })).toHaveProperty("batches.length", count);
});

test("a failed disk read fails the fetch that waits for it, and no other", () => {
  const node = new ScriptedNode({ voters: [1] });
  node.sentBy(() => node.tick());
  node.restart().sentBy(() => node.tick());
  const { raft } = node;
  raft.step({ type: "request", replyTo: "reader", request: fetchRequest({ currentLeaderEpoch: 2 }) }, 0);
  raft.step({ type: "read", id: 99, batches: [] }, 0);
  expect([raft.drainEffects(), raft.nextDeadlineMs()]).toEqual([[], null]);
  raft.step({ type: "readFailed", id: 1, error: "KAFKA_STORAGE_ERROR" }, 0);
  expect(raft.drainEffects()).toMatchObject([{ replyTo: "reader", response: { error: "KAFKA_STORAGE_ERROR" } }]);
});

test("only a proposal that continues the log in the leader's epoch is appended (R13)", () => {
  const { raft } = new ScriptedNode({ limits: { proposalMaxBytes: 2 } }).lead();
  const batch = (baseOffset: number, epoch = 1) => makeBatch({ baseOffset, epoch, text: "a", records: 2 });
  expect(() => raft.propose([], 0)).toThrow("empty");
  expect(() => raft.propose([batch(1), batch(4)], 0)).toThrow("offset 4");
  expect(() => raft.propose([batch(1, 7)], 0)).toThrow("epoch 7");
  expect(raft.propose([batch(1), batch(3)], 0)).toEqual({ ok: true, firstOffset: 1, lastOffset: 4, epoch: 1 });
  expect(raft.view()).toMatchObject({ leaderHighWatermark: 0, epochStartOffset: 0 });
  expect(raft.replicaStates(0)[0]).toMatchObject({ isVoter: true, logEndOffset: 5, durableEndOffset: 1 });
  expect(raft.awaitsDisk).toBe(true);
});

test("R68 a comparison stops waiting for the leader's disk, but a fetch of missing records does not", () => {
  const scripted = new ScriptedNode().lead();
  vi.spyOn(scripted.node.log!, "readTail").mockReturnValue({ kind: "cold" });
  vi.spyOn(scripted.node.log!, "readCold").mockReturnValue();
  const position = { currentLeaderEpoch: scripted.view.epoch, fetchOffset: Offset(0) };
  scripted.request(fetchRequest({ ...position, replicaId: 2, maxBytes: 1, maxWaitMs: 0 }), 2);
  scripted.request(fetchRequest({ ...position, replicaId: 3, maxBytes: 100, maxWaitMs: 0 }), 3);
  scripted.tick(999);
  expect(scripted.wire.replies).toEqual([]);
  expect(scripted.raft.nextDeadlineMs()).toBe(1_000);
  scripted.tick(1);
  expect(scripted.wire.replies).toMatchObject([{ envelope: { from: 2 }, response: { error: "NONE", batches: [] } }]);
});
