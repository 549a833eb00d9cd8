import { Uuid } from "@vitrine/core";
import type { Partition } from "@vitrine/replication";
import type { LogKey } from "@vitrine/storage/log";
import { expect, test } from "vitest";
import { ChangedPartitions, CHANGES_PER_TURN, LOG_CHANGE_COST } from "./changed-partitions.ts";

const TOPIC = Uuid("AAAAAAAAAAAAAAAAAAAAAQ");
const keyOf = (index: number) => `${TOPIC}-${index}` as LogKey;

/** This broker becomes the leader of the partitions from `ledFrom` on. */
function changed(count: number, ledFrom = Infinity, createsLogs = false) {
  const taken: LogKey[] = [];
  const commits: (() => void)[] = [];
  let turnsRequested = 0;
  const turn = {
    afterThisTurn: (run: () => void) => void commits.push(run),
    enqueue: () => {
      turnsRequested++;
    },
  };
  const change = (key: LogKey) => {
    taken.push(key);
    return createsLogs;
  };
  const reviewed: Partition[] = [];
  const changes = new ChangedPartitions(turn, { change, review: (partition) => void reviewed.push(partition) });
  for (let index = 0; index < count; index++)
    changes.add(keyOf(index), { topicId: TOPIC, topicName: "t", partition: index }, index >= ledFrom, !createsLogs);
  const commit = () => {
    for (const run of commits.splice(0)) run();
    return turnsRequested;
  };
  return { changes, taken, reviewed, commit };
}

test("T14 thousands of changes are applied in slices, each after the previous one is on disk", () => {
  const { changes, taken, commit } = changed(10_000);
  changes.applySlice();
  changes.applySlice();
  expect(taken.length).toBe(CHANGES_PER_TURN);
  expect(commit()).toBe(1);
  changes.applySlice();
  expect([taken.length, changes.isEmpty]).toEqual([2 * CHANGES_PER_TURN, false]);
  while (!changes.isEmpty) {
    commit();
    changes.applySlice();
  }
  expect(new Set(taken).size).toBe(10_000);
});

test("T14 a partition is not reviewed before its pending change is applied", () => {
  const { changes, reviewed, commit } = changed(CHANGES_PER_TURN + 1);
  const last = { log: { descriptor: { key: keyOf(CHANGES_PER_TURN) } } } as Partition;
  changes.review([last]);
  changes.applySlice();
  expect(reviewed).toEqual([]);
  commit();
  changes.applySlice();
  expect([reviewed, changes.isEmpty]).toEqual([[last], true]);
});

test("T14 a slice creates fewer logs than it changes roles, also on demand", () => {
  const { changes, taken } = changed(1_000, Infinity, true);
  changes.applySlice();
  expect(taken.length).toBe(CHANGES_PER_TURN / LOG_CHANGE_COST);
  for (let index = 500; index < 1_000; index++) changes.applyNow(keyOf(index));
  expect(taken.length).toBe((2 * CHANGES_PER_TURN) / LOG_CHANGE_COST);
});

test("T14 a role change overtakes pending log creations", () => {
  const { changes, taken } = changed(1_000, 0, true);
  changes.add(keyOf(5_000), { topicId: TOPIC, topicName: "t", partition: 5_000 }, false, true);
  changes.applySlice();
  expect(taken.slice(0, 2)).toEqual([keyOf(5_000), keyOf(0)]);
});

test("T14 a request applies its partition's change early, within the budget of a slice", () => {
  const { changes, taken } = changed(10_000);
  changes.applySlice();
  changes.applyNow(keyOf(7_000));
  changes.applyNow(keyOf(7_000));
  expect([taken.length, taken.at(-1)]).toEqual([CHANGES_PER_TURN + 1, keyOf(7_000)]);
  for (let index = 1_000; index < 3_000; index++) changes.applyNow(keyOf(index));
  expect(taken.length).toBe(2 * CHANGES_PER_TURN);
});

test("T14 new leaderships are applied first, after only the partitions that a request names", () => {
  const { changes, taken } = changed(1_000, 900);
  changes.applySlice();
  expect([taken.length, taken[0], taken[99], taken[100]]).toEqual([200, keyOf(900), keyOf(999), keyOf(0)]);
});
