/** Table-driven tests of the rules in SPEC.md. */
import { Offset, type ErrorName } from "@vitrine/core";
import { describe, expect, test } from "vitest";
import type { FetchRequest } from "../src/index.ts";
import { ScriptedNode, fetchRequest } from "./scripted-node.ts";

describe("leading", () => {
  test("R9 a new leader appends a LeaderChange record and notifies the other voters", () => {
    const scripted = new ScriptedNode().lead();
    expect(scripted.node.batches().map((batch) => batch.meta)).toMatchObject([
      { baseOffset: 0, leaderEpoch: 1, isControl: true },
    ]);
    expect(scripted.wire.sent.filter(({ request }) => request.type === "beginQuorumEpoch").map(({ to }) => to)).toEqual(
      [2, 3],
    );
  });

  test("R9 BeginQuorumEpoch is repeated only to voters that are not fetching", () => {
    const scripted = new ScriptedNode().lead();
    for (const to of [2, 3])
      scripted.respond(to, { type: "beginQuorumEpoch", error: "NONE", leaderEpoch: 1, leaderId: 1 });
    scripted.nowMs += 900;
    scripted.request(fetchRequest());
    const before = scripted.wire.sent.length;
    scripted.tick(100);
    expect(scripted.wire.sent.slice(before).map(({ to, request }) => [to, request.type])).toEqual([
      [3, "beginQuorumEpoch"],
    ]);
  });

  test("R10 R16 the epoch's first record commits only when it is durable on a majority", () => {
    const scripted = new ScriptedNode().lead();
    scripted.propose("a");
    scripted.commit();
    scripted.request(fetchRequest({ fetchOffset: Offset(0) }));
    expect(scripted.view.highWatermark).toBe(0);
    scripted.request(fetchRequest({ fetchOffset: Offset(1), lastFetchedEpoch: 1 }));
    expect(scripted.view.highWatermark).toBe(1);
    scripted.request(fetchRequest({ fetchOffset: Offset(2), lastFetchedEpoch: 1 }));
    expect(scripted.view.highWatermark).toBe(2);
    expect(scripted.wire.effects.filter(({ type }) => type === "leaderReady")).toEqual([
      { type: "leaderReady", epoch: 1, epochStartOffset: 0 },
    ]);
  });

  test("R10 a stale fetch does not lower the high watermark", () => {
    const scripted = new ScriptedNode().lead();
    scripted.request(fetchRequest({ fetchOffset: Offset(1), lastFetchedEpoch: 1 }));
    scripted.request(fetchRequest({ fetchOffset: Offset(0) }));
    expect(scripted.view.highWatermark).toBe(1);
  });

  test("R11 an observer's fetch is tracked but does not advance the high watermark", () => {
    const scripted = new ScriptedNode().lead();
    scripted.request(fetchRequest({ replicaId: 7, fetchOffset: Offset(1), lastFetchedEpoch: 1 }), 7);
    expect(scripted.view.highWatermark).toBe(0);
    expect(scripted.node.raft!.replicaStates(0).find(({ nodeId }) => nodeId === 7)).toMatchObject({
      isVoter: false,
      logEndOffset: 1,
    });
  });

  test("R11 a diverging fetch does not count as progress", () => {
    const scripted = new ScriptedNode().lead();
    scripted.propose("a");
    scripted.commit();
    const response = scripted.request(fetchRequest({ fetchOffset: Offset(2), lastFetchedEpoch: 0 }));
    expect(response).toMatchObject({ divergingEpoch: { epoch: 0, endOffset: 0 }, batches: [] });
    expect(scripted.view.highWatermark).toBe(0);
  });

  test.each<[string, Partial<FetchRequest>, ErrorName]>([
    ["another cluster", { clusterId: "other" }, "INCONSISTENT_CLUSTER_ID"],
    ["a past epoch", { currentLeaderEpoch: 0 }, "FENCED_LEADER_EPOCH"],
    ["a future epoch", { currentLeaderEpoch: 9 }, "UNKNOWN_LEADER_EPOCH"],
  ])("R4 R11 a fetch of %s is rejected with the specific error", (_name, parts, error) => {
    expect(new ScriptedNode().lead().request(fetchRequest(parts))).toMatchObject({ error, batches: [] });
  });

  test("R4 a leader steps down when it sees a higher epoch", () => {
    const scripted = new ScriptedNode().lead();
    scripted.request(fetchRequest({ currentLeaderEpoch: 9 }));
    expect(scripted.view).toMatchObject({ role: "unattached", epoch: 9, leaderId: -1 });
    expect(scripted.wire.effects.at(-1)).toEqual({ type: "leaderChanged", epoch: 9, leaderId: -1 });
  });

  test("R13 only a leader accepts proposals, and it appends all batches or none", () => {
    const scripted = new ScriptedNode({ limits: { proposalMaxBytes: 3 } });
    expect(scripted.node.propose("a", 0)).toBe("NOT_CONTROLLER");
    scripted.lead();
    expect(scripted.node.propose("abcd", 0)).toBe("RECORD_LIST_TOO_LARGE");
    expect(scripted.node.log!.logEndOffset).toBe(1);
  });

  test("R14 a parked fetch completes when records are appended", () => {
    const scripted = new ScriptedNode().lead();
    expect(
      scripted.request(fetchRequest({ fetchOffset: Offset(1), lastFetchedEpoch: 1, highWatermark: 1 })),
    ).toBeUndefined();
    scripted.propose("a");
    expect(scripted.wire.replies.at(-1)!.response).toMatchObject({ batches: [{ meta: { baseOffset: 1 } }] });
  });

  test("R14 a parked fetch completes when the high watermark advances or its deadline passes", () => {
    const scripted = new ScriptedNode().lead();
    const at = { fetchOffset: Offset(1), lastFetchedEpoch: 1 };
    expect(scripted.request(fetchRequest({ ...at, replicaId: 7, highWatermark: 0 }), 7)).toBeUndefined();
    scripted.request(fetchRequest({ ...at, highWatermark: 1 }));
    expect(scripted.wire.replies.map(({ response }) => response).filter(({ type }) => type === "fetch")).toMatchObject([
      { highWatermark: 1, batches: [] },
    ]);
    expect(scripted.node.raft!.nextDeadlineMs()).toBe(500);
    scripted.tick(500);
    expect(scripted.wire.replies.filter(({ response }) => response.type === "fetch")).toHaveLength(2);
  });

  test("R14 the fetches of observers that share an id stay parked together", () => {
    const scripted = new ScriptedNode().lead();
    const request = fetchRequest({ fetchOffset: Offset(1), lastFetchedEpoch: 1, replicaId: 7, highWatermark: 0 });
    const responses = () => scripted.wire.replies.filter(({ response }) => response.type === "fetch");
    scripted.request(request, 7);
    scripted.request(request, 7);
    expect(responses()).toEqual([]);
    scripted.propose("a");
    expect(responses()).toHaveLength(2);
  });

  test("R14 parked fetches complete when leadership is lost", () => {
    const scripted = new ScriptedNode().lead();
    scripted.request(fetchRequest({ fetchOffset: Offset(1), lastFetchedEpoch: 1, highWatermark: 1 }));
    scripted.node.raft!.resign(0);
    scripted.node.drain();
    expect(scripted.wire.replies.at(-1)!.response).toMatchObject({ error: "NOT_LEADER_OR_FOLLOWER", leaderId: -1 });
  });

  test("R14 a non-replica reader sees only committed records", () => {
    const scripted = new ScriptedNode().lead();
    expect(scripted.request(fetchRequest({ replicaId: -1, maxWaitMs: 0 }), 9)).toMatchObject({ batches: [] });
    scripted.request(fetchRequest({ fetchOffset: Offset(1), lastFetchedEpoch: 1 }));
    expect(scripted.request(fetchRequest({ replicaId: -1, maxWaitMs: 0 }), 9)).toMatchObject({
      batches: [{ meta: { baseOffset: 0 } }],
    });
  });

  test("R12 a leader keeps its quorum while a majority fetches, excluding voters that refuse connections", () => {
    const scripted = new ScriptedNode().lead();
    scripted.tick(2000);
    scripted.request(fetchRequest());
    scripted.tick(2999);
    expect(scripted.view.role).toBe("leader");
    expect(scripted.node.raft!.hasQuorum(scripted.nowMs)).toBe(true);
    scripted.node.step({ type: "peerRefused", nodeId: 2 }, scripted.nowMs);
    scripted.node.step({ type: "peerRefused", nodeId: 3 }, scripted.nowMs);
    expect(scripted.node.raft!.hasQuorum(scripted.nowMs)).toBe(false);
    scripted.tick(1);
    expect(scripted.view.role).toBe("resigned");
  });
});
