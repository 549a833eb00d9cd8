import { expect, test } from "vitest";
import type { TimeQuery } from "@vitrine/kafka-client";
import { WaitingTimes } from "./waiting-times.ts";

/** Emulates a leader: a timestamp is available once it has been fetched. */
function times() {
  const read = new Map<number, number>();
  const ends = {
    timeAt: ({ offset }: TimeQuery) => read.get(offset),
    fetchMissing: (_ends: unknown, queries: readonly TimeQuery[]) => {
      for (const { offset } of queries) read.set(offset, 1_000 + offset);
      return Promise.resolve();
    },
  };
  return new WaitingTimes(ends);
}

const at = (offset: number) => ({ key: "orders/0/billing", topic: "orders", partition: 0, offset });

test("a group that commits in every round uses the last fetched timestamp", async () => {
  const waiting = times();
  expect(waiting.timeOf(at(5), 0)).toBeUndefined();
  await waiting.fetchMissing(new Map(), [at(5)], 0);
  // The group commits again before each fetch completes.
  expect(waiting.timeOf(at(9), 1_000)).toBe(1_005);
  await waiting.fetchMissing(new Map(), [at(9)], 1_000);
  expect(waiting.timeOf(at(9), 2_000)).toBe(1_009);
  expect(waiting.timeOf(at(14), 2_000)).toBe(1_009);
});

test("time lag is bounded by when the group was last caught up", async () => {
  const waiting = times();
  waiting.markCaughtUp(at(5).key, 1_000);
  expect(waiting.timeOf(at(5), 2_000)).toBe(1_000);
  await waiting.fetchMissing(new Map(), [at(5)], 2_000);
  expect(waiting.timeOf(at(5), 2_000)).toBe(1_005);
  expect(waiting.timeOf({ ...at(5), key: "orders/1/billing", offset: 9 }, 2_000)).toBeUndefined();
});

test("stale timestamps, and those of removed rows, are not used", async () => {
  const waiting = times();
  await waiting.fetchMissing(new Map(), [at(5)], 0);
  expect(waiting.timeOf(at(9), 3_001)).toBeUndefined();
  await waiting.fetchMissing(new Map(), [at(9)], 4_000);
  waiting.retainOnly(new Set());
  expect(waiting.timeOf(at(14), 4_000)).toBeUndefined();
});
