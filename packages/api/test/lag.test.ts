import { expect, test } from "vitest";
import { nextUnreadOffset, lagOf } from "@vitrine/core";
import { partitionColumns, replicasOf, worstLag } from "../src/index.ts";

test.each([
  ["from the position to the end", 3, 0, 10, 3, 7],
  ["the whole log without a position", null, 4, 10, 4, 6],
  ["deleted records do not count", 3, 8, 10, 8, 2],
  ["all of it was deleted", 3, 10, 10, 10, 0],
  ["a position past the end", 12, 0, 10, 12, 0],
  ["the start is not known", 3, null, 10, 3, 7],
  ["neither start nor position", null, null, 10, null, null],
  ["the end is not known", 3, 0, null, 3, null],
] as const)("lag: %s", (_what, position, logStart, end, first, lag) => {
  expect(nextUnreadOffset(position, { logStart })).toBe(first);
  expect(lagOf(position, { logStart, end })).toBe(lag);
});

test("a follower's lag excludes records that its leader has deleted", () => {
  const row = partitionColumns.row({
    ...partitionColumns.fields(partitionColumns.cols.map(() => 0)),
    leader: 1,
    replicas: [1, 2, 3],
    log_start: 50,
    leo: [60, 20, -1],
    durable: [60, 20, -1],
  });
  expect(replicasOf(row).map(({ lag }) => lag)).toEqual([0, 10, null]);
  expect(worstLag(row)).toBe(10);
});
