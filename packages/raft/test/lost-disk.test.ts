/** A voter that counted toward committed records restarts without its log (R40). */
import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import { ScriptedNode, begin, fetched, vote, voteRequest } from "./scripted-node.ts";

const records = { lastEpoch: 2, lastOffset: Offset(9) };

test.each([
  ["with three voters, a candidate with records", [1, 2, 3], records, false],
  ["with three voters, a candidate without any", [1, 2, 3], {}, true],
  ["with two voters, a candidate with records", [1, 2], records, true],
  ["with four voters, a candidate with records", [1, 2, 3, 4], records, true],
  ["with five voters, a candidate with records", [1, 2, 3, 4, 5], records, false],
])("R40 without records, %s", (_name, voters, position, voteGranted) => {
  const request = voteRequest({ candidateEpoch: 3, ...position });
  expect(new ScriptedNode({ voters }).request({ ...request, preVote: true })).toMatchObject({
    error: "NONE",
    voteGranted,
  });
  expect(new ScriptedNode({ voters }).request(request)).toMatchObject({ error: "NONE", voteGranted });
});

/** Follows node 2 in `epoch` and receives one record for each of `epochs`, starting at offset `from`. */
function fetch(
  scripted: ScriptedNode,
  epoch: number,
  from: number,
  epochs: readonly number[],
  highWatermark: number,
): void {
  scripted.request(begin({ leaderId: 2, epoch }));
  const { request } = scripted.lastSent("fetch")!;
  // In a new epoch, the node first compares its last batch with the leader's (R68).
  if (request.type === "fetch" && request.fetchOffset < from) {
    const last = scripted.node.log!.readTail({ from: request.fetchOffset, upTo: Offset(from), maxBytes: 1 });
    const batches = last.kind === "batches" ? last.batches : [];
    scripted.respond(2, { ...fetched({ epoch, leaderId: 2, highWatermark }), batches });
  }
  const texts = epochs.map((of, at) => ({ at: from + at, epoch: of, text: `${from + at}` }));
  scripted.respond(2, fetched({ epoch, leaderId: 2, texts, highWatermark }));
  scripted.commit();
}

const wins = (scripted: ScriptedNode, candidateEpoch: number) => {
  const position = { lastEpoch: candidateEpoch - 1, lastOffset: Offset(99) };
  const response = scripted.request(voteRequest({ candidateEpoch, candidateId: 3, ...position }), 3);
  return response?.type === "vote" && response.voteGranted;
};

test("R40 a voter votes again once it has the first record of the leader's epoch and all committed records", () => {
  const scripted = new ScriptedNode();
  fetch(scripted, 8, 0, [1, 1], 4);
  expect(wins(scripted, 9)).toBe(false);
  fetch(scripted, 10, 2, [1], 4);
  expect(wins(scripted, 11)).toBe(false);
  fetch(scripted, 12, 3, [1, 12], 4);
  expect(wins(scripted, 13)).toBe(true);
});

test("R40 a voter with a partially recovered log starts no election, even after a restart", () => {
  const scripted = new ScriptedNode();
  fetch(scripted, 8, 0, [1, 1], 4);
  scripted.node.crash(0);
  scripted.node.start(scripted.nowMs);
  expect(wins(scripted, 9)).toBe(false);
  scripted.tick(10_000);
  expect(scripted.view).toMatchObject({ role: "unattached", epoch: 9 });
  expect(scripted.lastSent("vote")).toBeUndefined();
  // After a restart, the first fetch is for the last stored batch.
  fetch(scripted, 10, 1, [1], 5);
  fetch(scripted, 10, 2, [1, 1, 10], 5);
  scripted.node.crash(0);
  scripted.node.start(scripted.nowMs);
  expect(wins(scripted, 11)).toBe(true);
});

function recovering(): ScriptedNode {
  const scripted = new ScriptedNode();
  scripted.node.crash(0);
  scripted.node.disk.reportLoss();
  scripted.node.start(0);
  return scripted;
}

test("R60 R62 after a known loss, a voter only endorses candidates, even those with an empty log", () => {
  expect(recovering().request(voteRequest())).toMatchObject({ voteGranted: false, isEndorsed: true });
});

test("R61 a recovering voter's fetches count only after every voter has reported its epoch", () => {
  const scripted = recovering();
  fetch(scripted, 8, 0, [8], 1);
  expect(scripted.lastSent("fetch")?.request).toMatchObject({ replicaId: -1 });
  scripted.respond(3, vote({ granted: false, epoch: 8, leaderId: 2 }));
  fetch(scripted, 8, 1, [], 1);
  expect(scripted.lastSent("fetch")?.request).toMatchObject({ replicaId: 1 });
  expect(scripted.node.raft!.isRecovering).toBe(true);
  fetch(scripted, 8, 1, [], 1);
  expect(wins(scripted, 9)).toBe(true);
});

test("R61 a recovering voter leaves a deposed leader for the one that its lost vote elected", () => {
  const scripted = recovering();
  fetch(scripted, 8, 0, [8], 1);
  scripted.respond(3, vote({ granted: false, epoch: 9, leaderId: 3 }));
  expect(scripted.view).toMatchObject({ epoch: 9, leaderId: 3 });
});

test.each([
  [true, "candidate"],
  [false, "unattached"],
])("R62 an endorsement counts only in a unanimous election: %s", (isUnanimous, role) => {
  const scripted = new ScriptedNode();
  const rejected = vote({ granted: false, epoch: 0 });
  const endorsed = { ...rejected, isEndorsed: true as const };
  scripted.tick();
  scripted.respond(2, endorsed);
  expect(scripted.view.role).toBe("prospective");
  scripted.respond(3, isUnanimous ? endorsed : rejected);
  expect(scripted.view.role).toBe(role);
});

test("a voter that has caught up does not abstain again when it lags (R40)", () => {
  const scripted = new ScriptedNode().replicate(1);
  fetch(scripted, 2, 1, [], 9);
  expect(wins(scripted, 3)).toBe(true);
});

test.each([
  [3, false],
  [4, true],
])("a voter with %i records, of 4 that were committed at its first fetch, votes: %s (R40)", (count, votes) => {
  const scripted = new ScriptedNode();
  fetch(scripted, 1, 0, [1], 4);
  fetch(scripted, 1, 1, Array<number>(count - 1).fill(1), 9);
  expect(wins(scripted, 2)).toBe(votes);
});

test.each([
  [true, "candidate"],
  [false, "unattached"],
])("a partial log that outranks a candidate stands, and needs every voter: %s (R63)", (granted, role) => {
  const scripted = new ScriptedNode();
  fetch(scripted, 1, 0, [1], 4);
  scripted.request(voteRequest({ candidateEpoch: 2 }));
  expect(scripted.sentBy(() => scripted.tick(2_000))).toEqual(["vote 2", "vote 3"]);
  scripted.respond(2, vote({ granted: true, epoch: 2 }));
  expect(scripted.view.role).toBe("prospective");
  scripted.respond(3, vote({ granted, epoch: 2 }));
  expect(scripted.view.role).toBe(role);
});

test.each<[string, (scripted: ScriptedNode) => void]>([
  ["is unreachable", (scripted) => scripted.fail(3, "vote", "refused")],
  ["stays silent", (scripted) => scripted.tick(2_000)],
])("a new cluster forms without a voter only if that %s (R66)", (_what, happen) => {
  const scripted = new ScriptedNode();
  scripted.tick();
  scripted.respond(2, vote({ granted: true, epoch: 0 }));
  expect(scripted.view.role).toBe("prospective");
  happen(scripted);
  expect(scripted.view.role).toBe("candidate");
});

test("an empty voter remembers a known loss, and never resumes a leadership that it has forgotten (R60)", () => {
  const scripted = recovering();
  for (let i = 0; i < 2; i++) scripted.request(begin({ leaderId: 1, epoch: 4 }));
  expect(scripted.view).toMatchObject({ role: "unattached", epoch: 4 });
  expect([scripted.restart().raft.isRecovering, scripted.view.votedId]).toEqual([true, -1]);
});
