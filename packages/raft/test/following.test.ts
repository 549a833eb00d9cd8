/** Table-driven tests of the rules in SPEC.md. */
import { describe, expect, test, vi } from "vitest";
import type { RaftRequest } from "../src/index.ts";
import { ScriptedNode, begin, fetched, voteRequest } from "./scripted-node.ts";

describe("following", () => {
  test("R17 a voter sends its next fetch only after its writes are durable", () => {
    const scripted = new ScriptedNode().follow();
    scripted.respond(2, fetched({ epoch: 1, leaderId: 2, texts: [{ at: 0, epoch: 1, text: "a" }] }));
    const before = scripted.wire.sent.length;
    scripted.tick(100);
    expect(scripted.wire.sent).toHaveLength(before);
    scripted.commit();
    expect(scripted.wire.sent.at(-1)!.request).toMatchObject({ type: "fetch", fetchOffset: 1, lastFetchedEpoch: 1 });
  });

  test("R17 an observer fetches ahead of its disk", () => {
    const scripted = new ScriptedNode({ voters: [2, 3] });
    scripted.tick();
    scripted.respond(2, fetched({ epoch: 1, leaderId: 2 }));
    scripted.commit();
    scripted.respond(2, fetched({ epoch: 1, leaderId: 2, texts: [{ at: 0, epoch: 1, text: "a" }] }));
    expect(scripted.wire.sent.at(-1)!.request).toMatchObject({ type: "fetch", fetchOffset: 1 });
  });

  test("R18 a duplicate response and a response from another node are ignored", () => {
    const scripted = new ScriptedNode().follow();
    const id = scripted.lastSent("fetch")!.requestId;
    const response = fetched({ epoch: 1, leaderId: 2, texts: [{ at: 0, epoch: 1, text: "a" }] });
    scripted.node.step({ type: "response", from: 3, requestId: id, response }, 0);
    expect(scripted.node.log!.logEndOffset).toBe(0);
    scripted.node.step({ type: "response", from: 2, requestId: id, response }, 0);
    scripted.node.step({ type: "response", from: 2, requestId: id, response }, 0);
    expect(scripted.node.log!.logEndOffset).toBe(1);
  });

  test("R19 R20 a diverging response truncates the log, and its high watermark is ignored", () => {
    const scripted = new ScriptedNode().follow();
    const texts = [0, 1, 2].map((at) => ({ at, epoch: 1, text: `r${at}` }));
    scripted.respond(2, fetched({ epoch: 1, leaderId: 2, texts, highWatermark: 1 }));
    scripted.commit();
    expect(scripted.view.highWatermark).toBe(1);
    scripted.respond(2, fetched({ epoch: 1, leaderId: 2, diverging: { epoch: 1, endOffset: 2 }, highWatermark: 2 }));
    expect(scripted.node.log!.logEndOffset).toBe(2);
    expect(scripted.view.highWatermark).toBe(1);
  });

  test("R19 truncating committed records is a fatal error", () => {
    const scripted = new ScriptedNode().follow();
    const texts = [0, 1, 2].map((at) => ({ at, epoch: 1, text: `r${at}` }));
    scripted.respond(2, fetched({ epoch: 1, leaderId: 2, texts, highWatermark: 3 }));
    scripted.commit();
    expect(() =>
      scripted.respond(2, fetched({ epoch: 1, leaderId: 2, diverging: { epoch: 1, endOffset: 1 } })),
    ).toThrow(/below the high watermark 3/);
  });

  /** A restarted follower with committed records at offsets 0 to 2, which has requested the last one again. */
  function restarted(): ScriptedNode {
    const scripted = new ScriptedNode().replicate(3).restart();
    scripted.tick();
    expect(scripted.lastSent("fetch")!.request).toMatchObject({ fetchOffset: 2, lastFetchedEpoch: 1, maxWaitMs: 0 });
    return scripted;
  }
  const leaderHas = (at: number, text: string) =>
    fetched({ epoch: 1, leaderId: 2, texts: [{ at, epoch: 1, text }], highWatermark: 3 });
  const skippedComparisons = ({ wire }: ScriptedNode) =>
    wire.effects.filter(({ type }) => type === "comparisonSkipped");

  test("R68 a restarted node continues if the leader has its last batch, and compares only once", () => {
    const scripted = restarted();
    scripted.respond(2, leaderHas(2, "r"));
    expect(scripted.lastSent("fetch")!.request).toMatchObject({ fetchOffset: 3 });
    scripted.respond(2, leaderHas(3, "next"));
    scripted.commit();
    expect(scripted.lastSent("fetch")!.request).toMatchObject({ fetchOffset: 4 });
    expect(skippedComparisons(scripted)).toEqual([]);
  });

  test.each([
    ["other records", leaderHas(2, "other")],
    ["other batch boundaries", leaderHas(1, "r")],
    ["records of an earlier epoch", fetched({ epoch: 1, leaderId: 2, texts: [{ at: 2, epoch: 0, text: "r" }] })],
  ])("R68 %s on the leader are a fatal error", (_name, response) => {
    const scripted = restarted();
    expect(() => scripted.respond(2, response)).toThrow(/offset 2 of epoch 1: committed records would be lost/);
  });

  test("R68 a node continues if the leader cannot read the batch, and reports that once", () => {
    const scripted = restarted();
    scripted.respond(2, fetched({ epoch: 1, leaderId: 2, error: "KAFKA_STORAGE_ERROR" }));
    scripted.tick(100);
    expect(scripted.lastSent("fetch")!.request).toMatchObject({ fetchOffset: 3 });
    for (const offset of [3, 4]) {
      scripted.respond(2, leaderHas(offset, "next"));
      scripted.commit();
    }
    expect(skippedComparisons(scripted)).toEqual([{ type: "comparisonSkipped", endOffset: 3 }]);
  });

  test("R68 an uncommitted first batch may be replaced by one of an earlier epoch", () => {
    const scripted = new ScriptedNode().follow(2);
    scripted.respond(2, fetched({ epoch: 2, leaderId: 2, texts: [{ at: 0, epoch: 2, text: "leader 2" }] }));
    scripted.commit();
    scripted.restart().request(begin({ leaderId: 3, epoch: 3 }), 3);
    scripted.respond(3, fetched({ epoch: 3, leaderId: 3, texts: [{ at: 0, epoch: 1, text: "leader 3" }] }));
    expect(scripted.lastSent("fetch")!.request).toMatchObject({ fetchOffset: 1, lastFetchedEpoch: 2 });
  });

  test("R68 a running node compares its last batch with each new leader's, without reading its disk", () => {
    const scripted = new ScriptedNode().replicate(3);
    vi.spyOn(scripted.node.log!, "readTail").mockReturnValue({ kind: "cold" });
    scripted.request(begin({ leaderId: 3, epoch: 2 }), 3);
    expect(scripted.lastSent("fetch")!.request).toMatchObject({ fetchOffset: 2, currentLeaderEpoch: 2 });
    const response = fetched({ epoch: 2, leaderId: 3, texts: [{ at: 2, epoch: 1, text: "other" }] });
    expect(() => scripted.respond(3, response)).toThrow(/offset 2 of epoch 1: committed records would be lost/);
  });

  test("R68 the comparison is repeated after a failed fetch", () => {
    const scripted = restarted();
    scripted.fail(2, "fetch");
    scripted.tick(100);
    expect(() => scripted.respond(2, leaderHas(2, "other"))).toThrow(/committed records would be lost/);
  });

  test("R68 after an uncommitted batch is truncated, the batch before it is compared", () => {
    const scripted = new ScriptedNode().replicate(3);
    scripted.respond(2, leaderHas(3, "uncommitted"));
    scripted.commit();
    scripted.restart().request(begin({ leaderId: 3, epoch: 2 }), 3);
    const newLeader = { epoch: 2, leaderId: 3 };
    scripted.respond(3, fetched({ ...newLeader, texts: [{ at: 3, epoch: 2, text: "leader 3" }] }));
    scripted.respond(3, fetched({ ...newLeader, diverging: { epoch: 1, endOffset: 3 } }));
    scripted.commit();
    expect(() => scripted.respond(3, fetched({ ...newLeader, texts: [{ at: 2, epoch: 1, text: "other" }] }))).toThrow(
      /offset 2 of epoch 1: committed records would be lost/,
    );
  });

  test("R19 a batch that overlaps a running node's log is a fatal error with the same advice", () => {
    const scripted = new ScriptedNode().replicate(3);
    expect(() => scripted.respond(2, leaderHas(2, "r"))).toThrow(/ends at 3: committed records would be lost/);
  });

  test("R20 the high watermark is capped at the local log end offset", () => {
    const scripted = new ScriptedNode().follow();
    scripted.respond(2, fetched({ epoch: 1, leaderId: 2, texts: [{ at: 0, epoch: 1, text: "a" }], highWatermark: 50 }));
    expect(scripted.view.highWatermark).toBe(1);
  });

  test.each([
    ["first-ranked voter", 1, 0],
    ["second-ranked voter", 3, 30],
  ])("R21 after the leader refuses a connection, the %s starts its pre-vote", (_name, id, waitMs) => {
    const scripted = new ScriptedNode({ id, voters: [1, 2, 3] });
    const request = { ...begin({ leaderId: 2, epoch: 1 }), voterId: id } as RaftRequest;
    scripted.request(request);
    scripted.respond(2, fetched({ epoch: 1, leaderId: 2 }));
    scripted.node.step({ type: "peerRefused", nodeId: 2 }, 0);
    if (waitMs > 0) expect(scripted.view.role).toBe("follower");
    scripted.tick(waitMs);
    expect(scripted.view).toMatchObject({ role: "prospective", epoch: 1 });
  });

  test("R21 a connection refused by another follower has no effect", () => {
    const scripted = new ScriptedNode().follow();
    scripted.node.step({ type: "peerRefused", nodeId: 3 }, 0);
    expect(scripted.view.role).toBe("follower");
  });

  test("R22 an unattached node queries the voters in rotation and follows the reported leader", () => {
    const scripted = new ScriptedNode({ id: 9, voters: [1, 2, 3] });
    scripted.tick();
    scripted.respond(1, fetched({ epoch: 0, leaderId: -1, error: "NOT_LEADER_OR_FOLLOWER" }));
    scripted.tick(100);
    scripted.respond(2, fetched({ epoch: 4, leaderId: 3, error: "NOT_LEADER_OR_FOLLOWER" }));
    scripted.commit();
    expect(scripted.view).toMatchObject({ role: "follower", leaderId: 3, epoch: 4 });
    expect(scripted.wire.sent.map(({ to }) => to)).toEqual([1, 2, 3]);
  });

  test("R15 the first successor starts an election immediately, and the second waits", () => {
    const end = (successors: number[]): RaftRequest => ({
      type: "endQuorumEpoch",
      clusterId: "test",
      leaderId: 2,
      leaderEpoch: 1,
      preferredSuccessors: successors,
    });
    const first = new ScriptedNode().follow();
    first.request(end([1, 3]));
    expect(first.view).toMatchObject({ role: "candidate", epoch: 2 });
    const second = new ScriptedNode().follow();
    second.request(end([3, 1]));
    expect(second.view).toMatchObject({ role: "follower", epoch: 1 });
    expect(second.request(voteRequest({ candidateId: 3, candidateEpoch: 2 }), 3)).toMatchObject({ voteGranted: true });
  });
});

describe("restart and failure", () => {
  test("R8 a follower that restarts follows the leader it knew", () => {
    const scripted = new ScriptedNode().follow(3);
    scripted.commit();
    scripted.node.crash(0);
    scripted.node.start(0);
    expect(scripted.view).toMatchObject({ role: "follower", leaderId: 2, epoch: 3 });
  });

  test("R8 a restarted leader does not resume leadership", () => {
    const scripted = new ScriptedNode().lead();
    scripted.node.crash(0);
    scripted.node.start(0);
    expect(scripted.view).toMatchObject({ role: "unattached", leaderId: -1, epoch: 1, votedId: 1 });
  });

  test("R26 after a store failure, the leader resigns and no gated effect is released", () => {
    const scripted = new ScriptedNode().lead();
    scripted.node.step({ type: "storeFailed" }, 0);
    expect(scripted.view.role).toBe("resigned");
    expect(scripted.lastSent("endQuorumEpoch")).toBeDefined();
    expect(scripted.node.propose("a", 0)).toBe("KAFKA_STORAGE_ERROR");
    expect(scripted.node.raft!.nextDeadlineMs()).toBeNull();
  });

  test("R27 an early tick has no effect", () => {
    const scripted = new ScriptedNode().follow();
    const before = JSON.stringify([scripted.view, scripted.wire.sent.length]);
    for (let i = 0; i < 20; i++) scripted.tick(50);
    expect(JSON.stringify([scripted.view, scripted.wire.sent.length])).toBe(before);
  });
});

test("a follower truncates to its own end of the diverging epoch, if that is lower (R19)", () => {
  const scripted = new ScriptedNode().follow(3);
  const texts = [1, 2, 2].map((epoch, at) => ({ at, epoch, text: "r" }));
  scripted.respond(2, fetched({ epoch: 3, leaderId: 2, texts, highWatermark: 1 }));
  scripted.commit();
  scripted.respond(2, fetched({ epoch: 3, leaderId: 2, diverging: { epoch: 1, endOffset: 2 } }));
  expect(scripted.wire.effects.at(-1)).toEqual({ type: "truncated", offset: 1 });
});
