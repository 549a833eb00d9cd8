import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { KeyIndexer } from "./key-indexer.ts";
import { IdleCpu } from "./idle-cpu.ts";

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

/** Counts the steps in one minute, including the first. Each takes 100 ms. */
function stepsInOneMinute(idleShare: number, { sealed = 1, writtenBytes = 0, isSearched = false } = {}): number {
  let steps = 0;
  const indexer = new KeyIndexer({
    cleaner: {
      indexKeys: (_path, _without, onStep) => {
        steps++;
        if (writtenBytes > 0) indexer.recordCommit(writtenBytes);
        setTimeout(() => onStep({ isDone: false, tookMs: 100, failure: null }), 100);
      },
    },
    logger: () => {},
    settledAfterMs: 0,
    idleShare: () => idleShare,
    hasRoom: () => true,
  });
  const file = (fileNo: number) => ({ fileNo, path: `/nowhere/data-delete-00000${fileNo}.db` });
  indexer.update(Array.from({ length: sealed + 1 }, (_, index) => file(index + 1)));
  for (let second = 0; second < 60; second++) {
    if (writtenBytes > 0) indexer.recordCommit(writtenBytes);
    if (isSearched && second === 1) indexer.prioritize([1]);
    vi.advanceTimersByTime(1000);
  }
  indexer.stop();
  return steps;
}

test("L81 indexing uses half a CPU on an idle host, and a fiftieth on a busy one", () => {
  expect(stepsInOneMinute(0.75)).toBe(301);
  expect(stepsInOneMinute(0.1)).toBe(13);
});

test("L114 steady writes postpone indexing only until files pile up, or a search needs one", () => {
  const writtenBytes = 5_000_000;
  expect(stepsInOneMinute(0.75, { writtenBytes, sealed: 2 })).toBe(0);
  expect(stepsInOneMinute(0.75, { writtenBytes, sealed: 3 })).toBe(301);
  expect(stepsInOneMinute(0.1, { writtenBytes, sealed: 3 })).toBe(13);
  expect(stepsInOneMinute(0.1, { writtenBytes, isSearched: true })).toBe(296);
});

test("the idle share is measured over at least 100 ms", () => {
  const busy = (user: number, idle: number) => ({ times: { user, nice: 0, sys: 0, idle, irq: 0 } });
  const checks = [[busy(500, 5000)], [busy(510, 5010)], [busy(540, 5060)], [busy(560, 5070)], [busy(610, 5110)]];
  const rest = new IdleCpu(() => checks.shift()!);
  const shares = Array.from({ length: 4 }, () => rest.idleShare());
  expect(shares).toEqual([0, 0.6, 0.6, 50 / 120]);
});
