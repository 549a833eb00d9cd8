import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { KeyIndexer } from "./key-indexer.ts";
import { IdleCpu } from "./idle-cpu.ts";

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

/** Counts the steps in one minute, including the first. Each takes 100 ms. */
function stepsInOneMinute(idleShare: number): number {
  let steps = 0;
  const indexer = new KeyIndexer({
    cleaner: {
      indexKeys: (_path, _without, onStep) => {
        steps++;
        setTimeout(() => onStep({ isDone: false, tookMs: 100, failure: null }), 100);
      },
    },
    logger: () => {},
    settledAfterMs: 0,
    idleShare: () => idleShare,
    hasRoom: () => true,
  });
  const file = (fileNo: number) => ({ fileNo, path: `/nowhere/data-delete-00000${fileNo}.db` });
  indexer.update([file(1), file(2)]);
  vi.advanceTimersByTime(60_000);
  indexer.stop();
  return steps;
}

test("L81 indexing uses half a CPU on an idle host, and a fiftieth on a busy one", () => {
  expect(stepsInOneMinute(0.75)).toBe(301);
  expect(stepsInOneMinute(0.1)).toBe(13);
});

test("the idle share is measured over at least 100 ms", () => {
  const busy = (user: number, idle: number) => ({ times: { user, nice: 0, sys: 0, idle, irq: 0 } });
  const checks = [[busy(500, 5000)], [busy(510, 5010)], [busy(540, 5060)], [busy(560, 5070)], [busy(610, 5110)]];
  const rest = new IdleCpu(() => checks.shift()!);
  const shares = Array.from({ length: 4 }, () => rest.idleShare());
  expect(shares).toEqual([0, 0.6, 0.6, 50 / 120]);
});
