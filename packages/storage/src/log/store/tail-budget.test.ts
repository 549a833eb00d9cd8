import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import { testBatch } from "../../../test/log/batches.ts";
import { numbers } from "../../../test/log/offsets.ts";
import { ROW_BYTES } from "./batch-rows.ts";
import { RecentBatches } from "./recent-batches.ts";
import { TailBudget } from "./tail-budget.ts";

const BUDGET_BYTES = 16 << 20;
const BATCH_BYTES = 32 << 10;

test("L43 a log removed before its old batches are evicted is subtracted only once", () => {
  const logs = new Map<number, { tail: RecentBatches; evictableBelow: Offset }>();
  const budget = new TailBudget(BUDGET_BYTES, logs);
  const memory = new ArrayBuffer(1 << 20);
  const { meta } = testBatch({ baseOffset: 0 });
  const write = (name: number, count: number) => {
    const log = logs.getOrInsertComputed(name, () => ({
      tail: new RecentBatches(Offset(0)),
      evictableBelow: Offset(count),
    }));
    for (let at = 0; at < count; at++) {
      const bytes = new Uint8Array(memory, 0, BATCH_BYTES);
      log.tail.push({ meta: { ...meta, baseOffset: Offset(at), lastOffset: Offset(at) }, bytes }, budget.round);
      budget.appended(bytes);
    }
  };
  const heldBytes = () => [...logs.values()].reduce((sum, { tail }) => sum + tail.memoryBytes, 0);
  for (let name = 0; name < 40; name++) write(name, 10);
  const allBytes = heldBytes();
  let nowMs = 0;
  // Some logs have evicted their old batches, and the others wait for the next commit.
  while (heldBytes() === allBytes) budget.settle((nowMs += 30_000));
  for (const [name, log] of logs) {
    if (log.tail.memoryBytes < 10 * BATCH_BYTES) continue;
    logs.delete(name);
    budget.removed(log);
  }
  expect(logs.size).toBeLessThan(30);
  budget.settle(nowMs);
  write(100, 600);
  budget.settle(nowMs);
  expect(heldBytes()).toBeLessThanOrEqual(BUDGET_BYTES);
  write(101, 100);
  budget.settle(nowMs);
  expect(heldBytes()).toBeLessThanOrEqual(BUDGET_BYTES);
});

/** Each log has its count of batches, which take `memoryBytes` each and share one buffer. */
function filled(bytesMax: number, memoryBytes: number, counts: readonly number[]) {
  const logs = counts.map((count) => ({ tail: new RecentBatches(Offset(0)), evictableBelow: Offset(count) }));
  const budget = new TailBudget(bytesMax, new Map(logs.entries()));
  const bytes = new Uint8Array(1 << 20).subarray(0, memoryBytes - ROW_BYTES);
  for (const { tail, evictableBelow } of logs)
    for (const baseOffset of numbers(0, evictableBelow)) {
      tail.push({ ...testBatch({ baseOffset }), bytes });
      budget.appended(bytes);
    }
  return { budget, held: () => logs.map(({ tail }) => tail.memoryBytes / memoryBytes) };
}

test.each([
  [
    [30, 2],
    [30, 2],
  ],
  [
    [31, 2],
    [28, 2],
  ],
  [
    [20, 20, 2],
    [12, 16, 2],
  ],
  [
    [11, 40, 5],
    [10, 15, 5],
  ],
])("with a budget of 32 KiB, the logs above their share go from %j to %j KiB, four at a time (L43)", (counts, left) => {
  const { budget, held } = filled(32 << 10, 1 << 10, counts);
  budget.settle(0);
  expect(held()).toEqual(left);
});

test("a round ends after an eighth of the budget in buffers, or when the clock has moved 30 s (L79)", () => {
  const budget = new TailBudget(8_000, new Map());
  const roundAfter = (nowMs: number, ...buffers: Uint8Array[]) => {
    for (const bytes of buffers) budget.appended(bytes.subarray(0, 1));
    budget.settle(nowMs);
    return budget.round;
  };
  const shared = new Uint8Array(999);
  expect([roundAfter(0, shared, shared), roundAfter(9, new Uint8Array(1))]).toEqual([0, 1]);
  expect([30_008, 30_009, 9].map((nowMs) => roundAfter(nowMs))).toEqual([1, 2, 3]);
});

test("after eight rounds, each commit copies 1 MiB of old batches, and the next round waits for that (L79)", () => {
  const { budget, held } = filled(1 << 30, (128 << 10) + ROW_BYTES, Array<number>(20).fill(2));
  const swept = numbers(1, 12).map((commit) => {
    budget.settle(commit * 30_000);
    return held().filter((count) => count === 1).length;
  });
  expect([swept.slice(7), budget.round]).toEqual([[0, 8, 16, 20], 9]);
});
