import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import { testBatch } from "../../../test/log/batches.ts";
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
    const log = logs.get(name) ?? { tail: new RecentBatches(Offset(0)), evictableBelow: Offset(count) };
    logs.set(name, log);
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
