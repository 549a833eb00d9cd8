import { WRITE_PARTS } from "@vitrine/core";
import { expect, test } from "vitest";
import { RecentWrites } from "./recent-writes.ts";

const sums = (count: number, totalMs: number, replicationMs = 0) =>
  new Map([
    ["total", { count, sumMs: totalMs }],
    ["replication", { count: replicationMs === 0 ? 0 : count, sumMs: replicationMs }],
  ]);

test("write latency is the mean of the last ten seconds, or null without writes", () => {
  const writes = new RecentWrites();
  const at = (part: (typeof WRITE_PARTS)[number]) => WRITE_PARTS.indexOf(part);
  expect(writes.second(sums(100, 9_000))).toBeNull();
  const busy = writes.second(sums(104, 9_010, 8))!;
  expect([busy[at("total")], busy[at("replication")], busy[at("queue")]]).toEqual([2.5, 0.08, -1]);
  for (let second = 0; second < 9; second++) expect(writes.second(sums(104, 9_010, 8))![at("total")]).toBe(2.5);
  expect(writes.second(sums(104, 9_010, 8))).toBeNull();
});
