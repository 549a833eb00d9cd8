import { expect, test } from "vitest";
import { Ownership } from "./ownership.ts";

test("a partition is idle from its release until its next assignment", () => {
  const ownership = new Ownership(2);
  ownership.assign("a", [0, 1], { generation: 1, nowMs: 0 });
  ownership.begin();
  ownership.release("a", [0, 1], 100);
  expect(ownership.isComplete).toBe(false);
  expect(ownership.counts(150)).toEqual({ rebalances: 0, taken_away: 2, standstill_ms: 100 });
  ownership.assign("a", [0], { generation: 2, nowMs: 200 });
  ownership.assign("b", [1], { generation: 2, nowMs: 300 });
  expect(ownership.counts(900)).toEqual({ rebalances: 1, taken_away: 2, standstill_ms: 300 });
});

test("a partition missing from a new assignment is revoked, and a late release is ignored", () => {
  const ownership = new Ownership(2);
  ownership.assign("a", [0, 1], { generation: 1, nowMs: 0 });
  ownership.begin();
  ownership.assign("a", [0], { generation: 2, nowMs: 10 });
  ownership.assign("b", [1], { generation: 2, nowMs: 10 });
  ownership.release("a", [1], 20);
  expect(ownership.counts(50)).toEqual({ rebalances: 1, taken_away: 1, standstill_ms: 0 });
});
