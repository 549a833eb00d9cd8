/** When nodes retry, give up on a leader and stand for election, with the default timings. */
import { Offset, Uuid } from "@vitrine/core";
import { describe, expect, test } from "vitest";
import type { EndQuorumEpochRequest, RaftRequest } from "../src/index.ts";
import { begin, fetched, fetchRequest, ScriptedNode, vote, voteRequest } from "./scripted-node.ts";

const end = (fields: Partial<EndQuorumEpochRequest> = {}): RaftRequest => ({
  type: "endQuorumEpoch",
  clusterId: "test",
  leaderId: 2,
  leaderEpoch: 1,
  preferredSuccessors: [1, 3],
  ...fields,
});
const UP_TO_DATE = { candidateId: 3, lastEpoch: 1, lastOffset: Offset(1) };
const preVote = voteRequest({ ...UP_TO_DATE, preVote: true });
const follower = (voters = [1, 2, 3]) => new ScriptedNode({ voters }).replicate(1);
/** Node 1 is second in line after the leader, node 2. */
const secondInLine = () => follower([3, 1, 2, 4, 0]);

function expectPreVoteIn(node: ScriptedNode, ms: number): void {
  node.tick(ms - 1);
  expect(node.view.role).not.toBe("prospective");
  node.tick(1);
  expect(node.view.role).toBe("prospective");
}

function prospective(node = follower()): ScriptedNode {
  expectPreVoteIn(node, 2_000);
  return node;
}

describe("a follower", () => {
  const announcement = begin({ leaderId: 3, epoch: 2 });
  const own = { voterId: -1, voterDirectoryId: follower().node.store!.directoryId };

  test.each<[RaftRequest, string, number]>([
    [{ ...announcement, ...own }, "NONE", 2],
    [{ ...announcement, voterId: 2 }, "INVALID_VOTER_KEY", 1],
    [{ ...announcement, voterDirectoryId: Uuid("B".repeat(22)) }, "INVALID_VOTER_KEY", 1],
    [{ ...announcement, clusterId: "other" }, "INCONSISTENT_CLUSTER_ID", 1],
    [{ ...announcement, leaderEpoch: 0 }, "FENCED_LEADER_EPOCH", 1],
    [begin({ leaderId: 2, epoch: 1 }), "NONE", 1],
    [end({ clusterId: "other" }), "INCONSISTENT_CLUSTER_ID", 1],
    [end({ leaderEpoch: 0 }), "FENCED_LEADER_EPOCH", 1],
    [end({ leaderEpoch: 3 }), "NONE", 3],
    [voteRequest({ ...own, candidateEpoch: 2 }), "NONE", 2],
    [voteRequest({ lastOffset: -1 as Offset }), "INVALID_REQUEST", 1],
  ])("validates a request before it adopts its epoch, case %#", (request, error, leaderEpoch) => {
    expect(follower().request(request)).toMatchObject({ type: request.type, error, leaderEpoch });
  });

  test("redirects fetches to its leader", () => {
    const node = follower();
    expect(node.request(fetchRequest())).toMatchObject({
      error: "NOT_LEADER_OR_FOLLOWER",
      leaderId: 2,
      highWatermark: -1,
      logStartOffset: -1,
    });
    expect(node.view).toMatchObject({ leaderHighWatermark: 1, epochStartOffset: null });
    expect(node.raft.replicaStates(0)).toEqual([]);
  });

  test("trusts its leader for one fetch timeout, and then yields to an earlier candidate", () => {
    const node = secondInLine();
    expect([node.raft.nextDeadlineMs(), node.lastSent("fetch")!.timeoutMs]).toEqual([2_030, 2_500]);
    expect([node.raft.hasQuorum(1_999), node.raft.hasQuorum(2_000)]).toEqual([true, false]);
    node.tick(1_999);
    expect(node.request(preVote)).toMatchObject({ voteGranted: false });
    node.tick(1);
    expect(node.request(preVote)).toMatchObject({ voteGranted: true });
    expectPreVoteIn(node, 120);
  });

  test("does not trust a leader that it has not fetched from", () => {
    const node = secondInLine().restart();
    expect(node.raft.hasQuorum(0)).toBe(false);
    node.request(announcement);
    expect(node.raft.hasQuorum(0)).toBe(false);
    expectPreVoteIn(node, 2_030);
  });

  test.each<[string, (node: ScriptedNode) => unknown]>([
    ["a timeout", (node) => node.fail(2, "fetch")],
    ["an error", (node) => node.respond(2, fetched({ epoch: 1, leaderId: 2, error: "KAFKA_STORAGE_ERROR" }))],
    ["a response from an old epoch", (node) => node.respond(2, fetched({ epoch: 0, leaderId: -1 }))],
  ])("backs off after %s", (_what, happen) => {
    const node = follower();
    happen(node);
    expect(node.raft.nextDeadlineMs()).toBe(20);
    expect([19, 1].map((ms) => node.sentBy(() => node.tick(ms)))).toEqual([[], ["fetch 2"]]);
  });

  test.each<[string, number, (node: ScriptedNode) => unknown]>([
    ["refuses a connection", 30, (node) => node.fail(2, "fetch", "refused")],
    [
      "reports no leader",
      30,
      (node) => node.respond(2, fetched({ epoch: 1, leaderId: -1, error: "NOT_LEADER_OR_FOLLOWER" })),
    ],
    ["resigns without naming it", 30, (node) => node.request(end({ preferredSuccessors: [3] }))],
    ["names it as third successor", 180, (node) => node.request(end({ preferredSuccessors: [3, 4, 1] }))],
  ])("whose leader %s stands after %i ms (R15, R21)", (_what, ms, happen) => {
    const node = secondInLine();
    happen(node);
    expect(node.raft.hasQuorum(0)).toBe(false);
    expectPreVoteIn(node, ms);
  });

  test("with an unhealthy disk stands last (R52)", () => {
    const node = follower();
    node.step({ type: "disk", disk: { fault: null, avoidsLeadership: true, confirmMs: 0 } });
    node.step({ type: "peerRefused", nodeId: 2 });
    expectPreVoteIn(node, 60);
  });

  test.each([
    [{ texts: [{ at: 2, epoch: 1, text: "gap" }] }, "offset 2"],
    [{ texts: [{ at: 1, epoch: 7, text: "future" }] }, "epoch 7"],
    [{ diverging: { epoch: 1, endOffset: 1 } }, "truncate to 1"],
  ])("stops at the impossible response %j", (fields, value) => {
    expect(() => follower().respond(2, fetched({ epoch: 1, leaderId: 2, ...fields }))).toThrow(value);
  });
});

test("a second leader in one epoch is fatal in every role that knows the first", () => {
  for (const node of [follower(), prospective(), new ScriptedNode().lead()])
    expect(() => node.request(begin({ leaderId: 3, epoch: 1 }))).toThrow("epoch 1");
});

describe("a node without a leader", () => {
  test("starts its first election by rank", () => {
    expectPreVoteIn(new ScriptedNode({ id: 3, voters: [3, 1, 2] }), 60);
  });

  test("queries reachable voters every 100 ms, and at once when one connects (R22)", () => {
    const node = new ScriptedNode({ voters: [2, 3] });
    expect(node.sentBy(() => node.step({ type: "peerRefused", nodeId: 2 }))).toEqual(["fetch 3"]);
    expect([node.raft.nextDeadlineMs(), node.raft.hasQuorum(0)]).toEqual([null, false]);
    node.respond(3, fetched({ epoch: 0, leaderId: 2 }));
    expect([node.view.leaderId, node.raft.nextDeadlineMs()]).toEqual([-1, 100]);
    node.step({ type: "peerRefused", nodeId: 3 });
    expect([99, 1, 100].map((ms) => node.sentBy(() => node.tick(ms)))).toEqual([[], ["fetch 3"], []]);
    node.fail(3, "fetch", "refused");
    node.fail(2, "fetch", "refused");
    expect([9, 2].map((nodeId) => node.sentBy(() => node.step({ type: "peerConnected", nodeId })))).toEqual([
      [],
      ["fetch 2"],
    ]);
  });

  /** An observer that node 2 refused, and that hears from node 3 after this time that node 2 leads. */
  function observerAfterReport(afterMs: number) {
    const node = new ScriptedNode({ voters: [2, 3] });
    node.step({ type: "peerRefused", nodeId: 2 });
    node.tick(afterMs);
    return { node, sent: node.sentBy(() => node.respond(3, fetched({ epoch: 0, leaderId: 2 }))) };
  }

  test("an observer follows a leader that refused a connection before it started (R22)", () => {
    expect(observerAfterReport(19).sent).toEqual([]);
    const { node, sent } = observerAfterReport(20);
    expect([sent, node.view.leaderId]).toEqual([["fetch 2"], -1]);
    node.respond(2, fetched({ epoch: 0, leaderId: 2 }));
    expect(node.view).toMatchObject({ role: "follower", leaderId: 2 });
  });

  test("an observer keeps querying the other voters if the reported leader has exited (R22)", () => {
    const { node } = observerAfterReport(20);
    expect(node.sentBy(() => node.fail(2, "fetch", "refused"))).toEqual([]);
    expect([node.sentBy(() => node.tick(80)), node.view.leaderId]).toEqual([["fetch 3"], -1]);
  });

  test("stands sooner when a voter connects, unless it has voted for another", () => {
    const [idle, voted] = [secondInLine(), secondInLine()];
    idle.request(fetchRequest({ currentLeaderEpoch: 2 }));
    voted.request(voteRequest({ ...UP_TO_DATE, candidateEpoch: 2 }));
    for (const node of [idle, voted]) node.step({ type: "peerConnected", nodeId: 4 });
    expectPreVoteIn(idle, 50);
    expect(voted.raft.nextDeadlineMs()).toBeGreaterThanOrEqual(1_000);
  });

  test.each([49, 50])("postpones or abandons its pre-vote when it grants a vote after %i ms", (ms) => {
    const node = secondInLine();
    node.request(fetchRequest({ currentLeaderEpoch: 2 }));
    node.step({ type: "peerConnected", nodeId: 4 });
    node.tick(ms);
    expect(node.request(voteRequest({ ...UP_TO_DATE, candidateEpoch: 2 }))).toMatchObject({ voteGranted: true });
    node.tick(999);
    expect(node.view.role).toBe("unattached");
  });
});

describe.each(["prospective", "candidate"])("a %s", (role) => {
  function standing() {
    const node = prospective();
    if (role === "candidate") node.respond(3, vote({ granted: true, epoch: 1, leaderId: 2 }));
    node.commit();
    expect(node.view.role).toBe(role);
    return node;
  }

  test("retries only the failed request, after a backoff", () => {
    const node = standing();
    node.fail(3, "vote");
    expect(node.raft.nextDeadlineMs()).toBe(2_020);
    expect([19, 1].map((ms) => node.sentBy(() => node.tick(ms)))).toEqual([[], ["vote 3"]]);
  });

  test("retries a refused request when the voter connects", () => {
    const node = standing();
    node.fail(3, "vote", "refused");
    expect(node.sentBy(() => node.tick(500))).toEqual([]);
    expect([2, 3].map((nodeId) => node.sentBy(() => node.step({ type: "peerConnected", nodeId })))).toEqual([
      [],
      ["vote 3"],
    ]);
  });

  test("loses once a majority has failed or is unreachable", () => {
    const node = standing();
    node.respond(3, {
      type: "vote",
      error: "INVALID_REQUEST",
      leaderEpoch: -1,
      leaderId: -1,
      voteGranted: true,
      isEndorsed: true,
    });
    expect(node.view.role).toBe(role);
    node.step({ type: "peerRefused", nodeId: 2 });
    expect(node.view.role).toBe(role === "candidate" ? "unattached" : "follower");
  });

  test("grants pre-votes but no vote, and follows the leader of its epoch", () => {
    const node = standing();
    const { epoch } = node.view;
    expect(node.request({ ...preVote, candidateEpoch: epoch })).toMatchObject({ voteGranted: true });
    expect(node.request({ ...preVote, candidateEpoch: epoch, preVote: false })).toMatchObject({ voteGranted: false });
    node.request(begin({ leaderId: 2, epoch }));
    expect(node.view.role).toBe("follower");
  });
});

describe("the first pre-vote after a start (R67)", () => {
  test("retries an unreachable voter for an election timeout, although it has a majority", () => {
    const node = prospective(follower().restart());
    node.respond(3, vote({ granted: true, epoch: 1 }));
    node.fail(2, "vote", "refused");
    expect(node.sentBy(() => node.tick(999))).toEqual(["vote 2"]);
    node.tick(1);
    node.fail(2, "vote", "refused");
    expect(node.view.role).toBe("candidate");
  });

  test.each([
    [3_999, "prospective"],
    [4_000, "candidate"],
  ])("waits for an objector once: after %i ms a majority makes it %s", (ms, role) => {
    const node = prospective(follower().restart());
    for (const waitMs of [1_000, ms - 1_000]) {
      node.respond(2, vote({ granted: false, epoch: 1 }));
      expect(node.view.role).toBe("follower");
      node.tick(waitMs);
    }
    node.respond(3, vote({ granted: true, epoch: 1 }));
    expect(node.view.role).toBe(role);
  });
});

describe("a leader", () => {
  test("announces itself to a voter that connects, unless that is in progress", () => {
    const node = new ScriptedNode().lead();
    node.request(fetchRequest({ replicaId: 8 }));
    node.fail(3, "beginQuorumEpoch");
    expect([2, 3, 8, 9].flatMap((nodeId) => node.sentBy(() => node.step({ type: "peerConnected", nodeId })))).toEqual([
      "beginQuorumEpoch 3",
    ]);
    expect(node.sentBy(() => node.tick(1_000))).toEqual([]);
    node.respond(3, { type: "beginQuorumEpoch", error: "FENCED_LEADER_EPOCH", leaderEpoch: 2, leaderId: 3 });
    expect(node.view.leaderId).toBe(3);
  });

  test("has a quorum for 1.5 fetch timeouts, except for a second after refused connections (R12)", () => {
    const node = new ScriptedNode().lead();
    for (const nodeId of [2, 3]) node.step({ type: "peerRefused", nodeId });
    expect([999, 1_000, 2_999, 3_000].map((nowMs) => node.raft.hasQuorum(nowMs))).toEqual([false, true, true, false]);
    for (const request of [fetchRequest(), voteRequest(), end({ leaderEpoch: 0 })]) {
      node.step({ type: "peerRefused", nodeId: 2 });
      node.request(request);
      expect(node.raft.hasQuorum(0)).toBe(true);
    }
  });

  test("that resigns fails parked fetches, and repeats the notice to running voters (R15)", () => {
    const node = new ScriptedNode().lead();
    node.request(fetchRequest({ replicaId: -1 }));
    node.raft.resign(0);
    node.tick();
    expect(node.wire.replies.at(-1)!.response).toEqual({
      ...fetched({ epoch: 1, leaderId: -1, error: "NOT_LEADER_OR_FOLLOWER", highWatermark: -1 }),
      logStartOffset: -1,
    });
    expect(node.sentBy(() => node.fail(2, "endQuorumEpoch"))).toEqual(["endQuorumEpoch 2"]);
    expect(node.sentBy(() => node.fail(3, "endQuorumEpoch", "refused"))).toEqual([]);
    expectPreVoteIn(node, node.raft.nextDeadlineMs()!);
  });

  test.each([
    [5_999, "unattached"],
    [6_000, "prospective"],
  ])("that backs off is, after %i ms, %s (R65)", (ms, role) => {
    const node = new ScriptedNode().lead();
    node.raft.resignAndBackOff(0);
    node.tick(ms);
    expect(node.view.role).toBe(role);
  });
});

test("an election lasts up to two timeouts, and the backoff doubles up to its maximum (R7)", () => {
  const node = new ScriptedNode({ random: { nextUint32: () => 2 ** 32 - 1 } });
  node.tick();
  for (const backoffMs of [100, 200, 400, 800, 1_000]) {
    expect(node.raft.nextDeadlineMs()).toBe(node.nowMs + 2_000);
    node.tick(2_000);
    expectPreVoteIn(node, backoffMs);
  }
});
