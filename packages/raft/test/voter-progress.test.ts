import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import { VoterProgress } from "../src/voter-progress.ts";

function tracking() {
  const progress = new VoterProgress({ selfId: 1, voters: [5, 4, 1, 2, 3], observersMax: 3, nowMs: 10 });
  const fetch = (id: number, offset: number, nowMs: number, end = 100, avoidsLeadership = false) => {
    progress.recordFetch(id, { fetchOffset: Offset(offset), leaderEndOffset: Offset(end), avoidsLeadership, nowMs });
    return progress.replicas.get(id)!.lastCaughtUpMs;
  };
  return { progress, fetch };
}

test("a replica is caught up as of the fetch whose log end it has reached", () => {
  const { fetch } = tracking();
  expect([
    fetch(2, 0, 0, 5),
    fetch(2, 5, 20, 8),
    fetch(2, 7, 30, 9),
    fetch(2, 9, 40, 12),
    fetch(2, 12, 50, 12),
  ]).toEqual([-1, 0, 0, 30, 50]);
});

test("the third of five voters determines the majority's offset and contact time", () => {
  const { progress, fetch } = tracking();
  const majority = () => [progress.majorityEnd(Offset(50)), progress.majorityContactMs()];
  fetch(2, 9, 20);
  expect(majority()).toEqual([-1, 10]);
  fetch(3, 30, 100);
  fetch(5, 20, 30);
  expect(majority()).toEqual([20, 30]);
});

test("successors are ranked by offset, then disk health, then id", () => {
  const { progress, fetch } = tracking();
  fetch(3, 9, 0, 9, true);
  for (const id of [2, 4, 5]) fetch(id, 8, 0, 9, id === 2);
  expect(progress.successors()).toEqual([3, 4, 5, 2]);
});

test("at the limit of observers, the least recently seen one is forgotten", () => {
  const { progress } = tracking();
  for (const [nowMs, id] of [11, 12, 13, 11, 14].entries()) progress.recordContact(id, nowMs);
  expect([...progress.replicas.keys()]).toEqual([5, 4, 2, 3, 11, 13, 14]);
});
