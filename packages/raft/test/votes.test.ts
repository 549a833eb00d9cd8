/** Table-driven tests of the rules in SPEC.md. */
import { Offset, type ErrorName, type Uuid } from "@vitrine/core";
import { describe, expect, test } from "vitest";
import type { VoteRequest } from "../src/index.ts";
import { ScriptedNode, begin, fetched, vote, voteRequest } from "./scripted-node.ts";
import type { Envelope } from "./test-node.ts";

describe("votes", () => {
  const log = [
    { at: 0, epoch: 1, text: "a" },
    { at: 1, epoch: 2, text: "b" },
  ];
  /** A follower of epoch 2 whose log ends at 2@2. */
  const withLog = () => {
    const scripted = new ScriptedNode();
    scripted.request(begin({ leaderId: 3, epoch: 2 }), 3);
    scripted.respond(3, fetched({ epoch: 2, leaderId: 3, texts: log }));
    scripted.commit();
    scripted.nowMs += 5000;
    return scripted;
  };

  test.each([
    ["an equal log", { lastEpoch: 2, lastOffset: 2 }, true],
    ["a longer log of the same epoch", { lastEpoch: 2, lastOffset: 9 }, true],
    ["a shorter log of the same epoch", { lastEpoch: 2, lastOffset: 1 }, false],
    ["a shorter log of a higher epoch", { lastEpoch: 3, lastOffset: 1 }, true],
    ["a longer log of a lower epoch", { lastEpoch: 1, lastOffset: 50 }, false],
    ["an empty log", { lastEpoch: 0, lastOffset: 0 }, false],
  ])("R3 %s", (_name, { lastEpoch, lastOffset }, granted) => {
    const position = { candidateEpoch: 7, lastEpoch, lastOffset: Offset(lastOffset) };
    expect(withLog().request(voteRequest(position))).toMatchObject({
      voteGranted: granted,
      leaderEpoch: 7,
      error: "NONE",
    });
    expect(withLog().request(voteRequest({ ...position, preVote: true }))).toMatchObject({ voteGranted: granted });
  });

  test.each<[string, Partial<VoteRequest>, ErrorName]>([
    ["another cluster", { clusterId: "other" }, "INCONSISTENT_CLUSTER_ID"],
    ["another voter", { voterId: 3 }, "INVALID_VOTER_KEY"],
    ["another directory", { voterDirectoryId: "AAAAAAAAAAAAAAAAAAAABQ" as Uuid }, "INVALID_VOTER_KEY"],
    ["a candidate that is not a voter", { candidateId: 9 }, "INCONSISTENT_VOTER_SET"],
    ["a last epoch not below the requested epoch", { candidateEpoch: 3, lastEpoch: 3 }, "INVALID_REQUEST"],
    ["a negative last epoch", { lastEpoch: -1 }, "INVALID_REQUEST"],
    ["a past epoch", { candidateEpoch: 0, preVote: true, lastEpoch: 0 }, "FENCED_LEADER_EPOCH"],
  ])("R3 a vote request for %s is rejected with the specific error", (_name, parts, error) => {
    const scripted = withLog();
    expect(scripted.request(voteRequest(parts))).toMatchObject({ error, voteGranted: false });
    expect(scripted.view.epoch).toBe(2);
  });

  test("R2 one vote per epoch, for one id and one directory", () => {
    const scripted = new ScriptedNode();
    expect(scripted.request(voteRequest({ candidateEpoch: 5 }))).toMatchObject({ voteGranted: true });
    expect(scripted.request(voteRequest({ candidateEpoch: 5 }))).toMatchObject({ voteGranted: true });
    expect(scripted.request(voteRequest({ candidateEpoch: 5, candidateId: 3 }))).toMatchObject({ voteGranted: false });
    const restored = "AAAAAAAAAAAAAAAAAAAABQ" as Uuid;
    expect(scripted.request(voteRequest({ candidateEpoch: 5, candidateDirectoryId: restored }))).toMatchObject({
      voteGranted: false,
    });
    expect(scripted.request(voteRequest({ candidateEpoch: 6, candidateId: 3 }))).toMatchObject({ voteGranted: true });
  });

  test("R2 R1 a granted vote is sent only after it is durable", () => {
    const scripted = new ScriptedNode();
    const request = voteRequest({ candidateEpoch: 5 });
    const envelope: Envelope = { from: 2, to: 1, requestId: 0, incarnation: 1, timeoutMs: 1000, request };
    scripted.node.step({ type: "request", replyTo: envelope, request }, 0);
    expect(scripted.wire.replies).toEqual([]);
    scripted.commit();
    expect(scripted.wire.replies.map((response) => response.response)).toEqual([vote({ granted: true, epoch: 5 })]);
  });

  test("R4 a voter that knows the epoch's leader grants no vote in that epoch", () => {
    const scripted = new ScriptedNode().follow(4);
    expect(scripted.request(voteRequest({ candidateEpoch: 4, candidateId: 3 }), 3)).toMatchObject({
      voteGranted: false,
      leaderId: 2,
    });
  });

  test("R5 a pre-vote does not change the epoch, the vote or the disk", () => {
    const scripted = new ScriptedNode();
    expect(scripted.request(voteRequest({ preVote: true, candidateEpoch: 0 }))).toMatchObject({
      voteGranted: true,
      leaderEpoch: 0,
    });
    expect(scripted.view).toMatchObject({ epoch: 0, votedId: -1 });
    expect(scripted.node.store!.quorumState).toBeNull();
  });

  test.each<[string, (scripted: ScriptedNode) => void, boolean]>([
    ["unattached", () => {}, true],
    ["a leader", (scripted) => scripted.lead(), false],
    ["a follower with a fresh fetch", (scripted) => scripted.follow(), false],
    [
      "a follower that has not fetched yet",
      (scripted) => void scripted.request(begin({ leaderId: 2, epoch: 1 })),
      true,
    ],
    ["a follower whose fetches timed out", (scripted) => ((scripted.follow().nowMs += 2000), undefined), true],
    [
      "a follower whose leader refused a connection",
      (scripted) => scripted.follow().node.step({ type: "peerRefused", nodeId: 2 }, scripted.nowMs),
      true,
    ],
    ["a prospective", (scripted) => scripted.tick(), true],
    ["a resigned leader", (scripted) => (scripted.lead().node.raft!.resign(scripted.nowMs), undefined), true],
  ])("R5 R21 a pre-vote sent to %s", (_name, prepare, granted) => {
    const scripted = new ScriptedNode();
    prepare(scripted);
    const request = voteRequest({
      preVote: true,
      candidateId: 3,
      candidateEpoch: scripted.view.epoch,
      lastEpoch: scripted.view.epoch,
      lastOffset: scripted.node.log!.logEndOffset,
    });
    expect(scripted.request(request, 3)).toMatchObject({ voteGranted: granted, error: "NONE" });
  });

  test("R6 votes from an earlier election are not counted", () => {
    const scripted = new ScriptedNode();
    scripted.tick();
    const preVoteId = scripted.lastSent("vote")!.requestId;
    scripted.respond(2, vote({ granted: true, epoch: 0 }));
    // R66: the pre-vote waits for node 3 until it times out.
    expect(scripted.view.role).toBe("prospective");
    scripted.tick(2_000);
    expect(scripted.view).toMatchObject({ role: "candidate", epoch: 1 });
    scripted.node.step(
      { type: "response", from: 3, requestId: preVoteId, response: vote({ granted: true, epoch: 0 }) },
      0,
    );
    scripted.node.step(
      { type: "response", from: 3, requestId: preVoteId, response: vote({ granted: true, epoch: 1 }) },
      0,
    );
    expect(scripted.view.role).toBe("candidate");
  });

  test("R7 a lost pre-vote is retried in the same epoch after a backoff", () => {
    const scripted = new ScriptedNode();
    scripted.tick();
    scripted.respond(2, vote({ granted: false, epoch: 0 }));
    scripted.respond(3, vote({ granted: false, epoch: 0 }));
    expect(scripted.view).toMatchObject({ role: "unattached", epoch: 0 });
    scripted.tick(1100);
    expect(scripted.view).toMatchObject({ role: "prospective", epoch: 0 });
  });

  test("R7 an election without responses times out", () => {
    const scripted = new ScriptedNode();
    scripted.tick();
    scripted.tick(2001);
    expect(scripted.view.role).toBe("unattached");
  });
});
