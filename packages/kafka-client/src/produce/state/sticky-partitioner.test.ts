import { seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { StickyPartitioner } from "./sticky-partitioner.ts";

function partitions(leaders: readonly number[]) {
  return leaders.map((leader, partition) => ({
    partition,
    leader,
    leaderEpoch: 0,
    partitionEpoch: 0,
    replicas: [1],
    isr: [1],
    elr: [],
  }));
}

const ONE = { records: 1, bytes: 100 };

test("one partition is kept until its batch leaves", () => {
  const sticky = new StickyPartitioner(seededRandom(1));
  const rows = partitions([1, 1, 1, 1]);
  const first = sticky.choose("t", rows, () => 0);
  for (let i = 0; i < 20; i++) expect(sticky.choose("t", rows, () => 0)).toBe(first);
  sticky.onBatchSent("t", (first + 1) % 4, ONE);
  expect(sticky.choose("t", rows, () => 0)).toBe(first);
  const seen = new Set<number>();
  for (let i = 0; i < 50; i++) {
    const next = sticky.choose("t", rows, () => 0);
    seen.add(next);
    sticky.onBatchSent("t", next, ONE);
  }
  expect(seen).toEqual(new Set([0, 1, 2, 3]));
});

test("leaderless partitions are skipped while others have a leader, and a choice ends when it loses its leader", () => {
  const sticky = new StickyPartitioner(seededRandom(2));
  for (let i = 0; i < 50; i++) {
    const next = sticky.choose("t", partitions([-1, 1, -1]), () => 0);
    expect(next).toBe(1);
    sticky.onBatchSent("t", next, ONE);
  }
  expect(sticky.choose("t", partitions([1, 1, -1]), () => 0)).toBeLessThan(2);
  expect([0, 1]).toContain(sticky.choose("u", partitions([-1, -1]), () => 0));
});

test("a partition with a long queue is chosen less often", () => {
  const sticky = new StickyPartitioner(seededRandom(3));
  const queued = [9, 0];
  const counts = [0, 0];
  for (let i = 0; i < 2_000; i++) {
    const next = sticky.choose("t", partitions([1, 1]), (partition) => queued[partition]!);
    counts[next]! += 1;
    sticky.onBatchSent("t", next, ONE);
  }
  // Weights 1 and 10: one in eleven.
  expect(counts[0]! / 2_000).toBeGreaterThan(0.06);
  expect(counts[0]! / 2_000).toBeLessThan(0.13);
});

test("concurrent small writes stick to a partition for a full batch, unless it is slow", () => {
  const sticky = new StickyPartitioner(seededRandom(4));
  const rows = partitions([1, 1, 1, 1]);
  const keptFor = (count: number, each: { records: number; bytes: number }) => {
    const runs: number[] = [];
    let last = -1;
    for (let i = 0; i < count; i++) {
      const next = sticky.choose("t", rows, () => 0);
      if (next === last) runs[runs.length - 1]! += 1;
      else runs.push(1);
      last = next;
      sticky.onBatchSent("t", next, each);
    }
    return Math.min(...runs.slice(0, -1));
  };
  expect(keptFor(200, { records: 40, bytes: 4_096 })).toBe(4);
  expect(keptFor(200, { records: 40, bytes: 20_000 })).toBe(1);
  const slow = sticky.choose("t", rows, () => 0);
  sticky.onBatchSent("t", slow, { records: 40, bytes: 4_096 });
  const others = new Set<number>();
  for (let i = 0; i < 50; i++) {
    sticky.leave(
      "t",
      sticky.choose("t", rows, () => 0),
    );
    others.add(sticky.choose("t", rows, () => 0));
  }
  expect(others.size).toBe(4);
});
