/** A voter that counted toward committed records restarts without its log (R40). */
import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import { Bench, begin, fetched, vote, voteRequest } from "./bench.ts";

const records = { lastEpoch: 2, lastOffset: Offset(9) };

test.each([
  ["of three, a candidate with records", [1, 2, 3], records, false],
  ["of three, a candidate without any", [1, 2, 3], {}, true],
  ["of two, a candidate with records", [1, 2], records, true],
  ["of four, a candidate with records", [1, 2, 3, 4], records, true],
  ["of five, a candidate with records", [1, 2, 3, 4, 5], records, false],
])("R40 without records, %s", (_what, voters, position, voteGranted) => {
  const request = voteRequest({ candidateEpoch: 3, ...position });
  expect(new Bench({ voters }).ask({ ...request, preVote: true })).toMatchObject({ error: "NONE", voteGranted });
  expect(new Bench({ voters }).ask(request)).toMatchObject({ error: "NONE", voteGranted });
});

/** Follows 2 in an epoch, which answers with records of these epochs from an offset on. */
function fetch(bench: Bench, epoch: number, from: number, epochs: readonly number[], highWatermark: number): void {
  bench.ask(begin({ leaderId: 2, epoch }));
  const texts = epochs.map((of, at) => ({ at: from + at, epoch: of, text: `${from + at}` }));
  bench.respond(2, fetched({ epoch, leaderId: 2, texts, highWatermark }));
  bench.commit();
}

const wins = (bench: Bench, candidateEpoch: number) => {
  const position = { lastEpoch: candidateEpoch - 1, lastOffset: Offset(99) };
  const answer = bench.ask(voteRequest({ candidateEpoch, candidateId: 3, ...position }), 3);
  return answer?.type === "vote" && answer.voteGranted;
};

test("R40 it votes again when it has the first record of its leader's epoch and what was committed", () => {
  const bench = new Bench();
  fetch(bench, 8, 0, [1, 1], 4);
  expect(wins(bench, 9)).toBe(false);
  fetch(bench, 10, 2, [1], 4);
  expect(wins(bench, 11)).toBe(false);
  fetch(bench, 12, 3, [1, 12], 4);
  expect(wins(bench, 13)).toBe(true);
});

test("R40 with a part of its log it does not stand, also after a restart", () => {
  const bench = new Bench();
  fetch(bench, 8, 0, [1, 1], 4);
  bench.node.crash(0);
  bench.node.start(bench.nowMs);
  expect(wins(bench, 9)).toBe(false);
  bench.tick(10_000);
  expect(bench.view).toMatchObject({ role: "unattached", epoch: 9 });
  expect(bench.lastSent("vote")).toBeUndefined();
  fetch(bench, 10, 2, [1, 1, 10], 5);
  bench.node.crash(0);
  bench.node.start(bench.nowMs);
  expect(wins(bench, 11)).toBe(true);
});

function recovering(): Bench {
  const bench = new Bench();
  bench.node.crash(0);
  bench.node.disk.reportLoss();
  bench.node.start(0);
  return bench;
}

test("R60 R62 after a known loss it only endorses, even an empty candidate", () => {
  expect(recovering().ask(voteRequest())).toMatchObject({ voteGranted: false, isEndorsed: true });
});

test("R61 its fetches count only after every voter has reported its epoch", () => {
  const bench = recovering();
  fetch(bench, 8, 0, [8], 1);
  expect(bench.lastSent("fetch")?.request).toMatchObject({ replicaId: -1 });
  bench.respond(3, vote({ granted: false, epoch: 8, leaderId: 2 }));
  fetch(bench, 8, 1, [], 1);
  expect(bench.lastSent("fetch")?.request).toMatchObject({ replicaId: 1 });
  expect(bench.node.raft!.isRecovering).toBe(true);
  fetch(bench, 8, 1, [], 1);
  expect(wins(bench, 9)).toBe(true);
});

test("R61 it leaves a deposed leader for the one that its forgotten vote elected", () => {
  const bench = recovering();
  fetch(bench, 8, 0, [8], 1);
  bench.respond(3, vote({ granted: false, epoch: 9, leaderId: 3 }));
  expect(bench.view).toMatchObject({ epoch: 9, leaderId: 3 });
});

test.each([
  [true, "candidate"],
  [false, "unattached"],
])("R62 an endorsement counts only together with all voters: %s", (isUnanimous, role) => {
  const bench = new Bench();
  const rejected = vote({ granted: false, epoch: 0 });
  const endorsed = { ...rejected, isEndorsed: true as const };
  bench.tick();
  bench.respond(2, endorsed);
  expect(bench.view.role).toBe("prospective");
  bench.respond(3, isUnanimous ? endorsed : rejected);
  expect(bench.view.role).toBe(role);
});
