import { expect, test } from "vitest";
import { includesAny, startOf, unreadPartitions } from "./tail-partitions.ts";

const healthy = { count: 3, leaderless: [] };
const degraded = { count: 3, leaderless: [0] };

test("a partition without a leader is omitted, and is read separately when it returns", () => {
  expect(unreadPartitions(null, healthy, [])).toBeNull();
  expect(unreadPartitions(null, degraded, [])).toEqual([1, 2]);
  expect(unreadPartitions(null, degraded, [[1, 2]])).toEqual([]);
  expect(unreadPartitions(null, healthy, [[1, 2]])).toEqual([0]);
  expect(unreadPartitions(null, { ...healthy, count: 4 }, [[1, 2], [0]])).toEqual([3]);
});

test("an election adds no subscription to one that reads all partitions", () => {
  for (const availability of [degraded, healthy]) expect(unreadPartitions(null, availability, [null])).toEqual([]);
});

test("a selected partition depends only on its own leader", () => {
  expect([0, 1].map((selected) => unreadPartitions(selected, degraded, []))).toEqual([[], [1]]);
  expect([includesAny([1], [0]), includesAny(null, [0]), includesAny(null, [])]).toEqual([false, true, false]);
});

test("a cursor is restricted to the partitions of its subscription", () => {
  const starts = ["0:5,1:7@2", "0:5", "-50"];
  expect(starts.map((from) => startOf(from, [1]))).toEqual(["1:7@2", "earliest", "-50"]);
});
