import { rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { MIB, numbers, testDir } from "../../../test/sqlite/local-storage.ts";
import { dataFileName, keyIndexPath, parseDataFileName } from "../files/file-names.ts";
import type { IndexStep } from "../transfer/messages.ts";
import { IdleCpu } from "./idle-cpu.ts";
import { KeyIndexer, type KeyIndexerPorts } from "./key-indexer.ts";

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

test("the idle share counts every kind of CPU time on all processors, and is 1 without statistics", () => {
  let ticks = 1;
  const processor = () => ({
    times: { user: 5 * ticks, nice: 10 * ticks, sys: 12 * ticks, idle: 20 * ticks, irq: 3 * ticks },
  });
  const host = new IdleCpu(() => [processor(), processor()]);
  expect(host.idleShare()).toBe(0);
  ticks++;
  expect([host.idleShare(), new IdleCpu(() => []).idleShare()]).toEqual([0.4, 1]);
});

/** Files below `activeFileNo` are sealed. The test finishes each step itself. */
function steppedIndexer(activeFileNo: number) {
  const dir = testDir();
  const file = (fileNo: number, shard = "a") => ({ fileNo, path: join(dir, dataFileName(shard, fileNo)) });
  const indexKeys = vi.fn<KeyIndexerPorts["cleaner"]["indexKeys"]>();
  const logger = vi.fn<KeyIndexerPorts["logger"]>();
  const ports = { cleaner: { indexKeys }, logger, settledAfterMs: 50, idleShare: () => 1 / 3, hasRoom: () => true };
  const indexer = new KeyIndexer(ports);
  indexer.update(
    numbers(1, activeFileNo + 1)
      .toReversed()
      .map((fileNo) => file(fileNo)),
  );
  /** The files whose steps start within this time. */
  const started = (ms = 60_000) => {
    const before = indexKeys.mock.calls.length;
    vi.advanceTimersByTime(ms);
    return indexKeys.mock.calls.slice(before).map(([path]) => parseDataFileName(basename(path))!.fileNo);
  };
  const finish = (step: Partial<IndexStep> | null = {}, ms?: number) => {
    indexKeys.mock.lastCall![2](step && { isDone: true, tookMs: 10, failure: null, ...step });
    return started(ms);
  };
  return { indexer, ports, file, started, finish };
}

test("sealed files are indexed newest first, except that a started or searched file goes before them", () => {
  const { indexer, file, started, finish } = steppedIndexer(4);
  expect([started(49), started(1)]).toEqual([[], [3]]);
  indexer.update([file(5), file(6, "b")]);
  indexer.prioritize([1, 5]);
  expect([started(), finish({ isDone: false }), finish(), finish(), finish(), finish()]).toEqual([
    [],
    [3],
    [1],
    [4],
    [2],
    [],
  ]);
  indexer.update([file(2), { fileNo: 7, path: "unknown" }, { fileNo: 8, path: "unknown" }]);
  expect(started()).toEqual([]);
});

test("a file that has an index or was deleted is skipped, and a search has a lost index rebuilt (L114)", () => {
  const { indexer, file, started, finish } = steppedIndexer(4);
  writeFileSync(keyIndexPath(file(3).path), "");
  indexer.forget([1]);
  expect(started()).toEqual([2]);
  indexer.forget([2]);
  expect(finish()).toEqual([]);
  rmSync(keyIndexPath(file(3).path));
  indexer.prioritize([1, 2, 3]);
  expect([started(), finish()]).toEqual([[3], []]);
  indexer.update([file(5)]);
  indexer.forget([4]);
  expect(started()).toEqual([]);
});

test("a failed file is not retried, and is logged unless it was deleted or the indexer has stopped", () => {
  const { indexer, ports, file, started, finish } = steppedIndexer(7);
  for (const fileNo of [2, 3, 5, 6]) writeFileSync(file(fileNo).path, "");
  const failed = { failure: "no space" };
  expect([started(), finish(null), finish(failed), finish(failed), finish()]).toEqual([[6], [5], [4], [3], [2]]);
  indexer.prioritize([4, 5, 6]);
  expect(finish({ isDone: false })).toEqual([2]);
  indexer.stop();
  expect(finish(failed)).toEqual([]);
  expect(ports.logger.mock.calls).toEqual([["warn", expect.stringContaining(file(5).path)]]);
});

test("indexing waits for disk space, slows down only during commits, and pauses for at most 5 s", () => {
  const { indexer, ports, started, finish } = steppedIndexer(3);
  vi.spyOn(ports, "hasRoom").mockReturnValueOnce(false);
  expect([started(5049), started(1)]).toEqual([[], [2]]);
  for (const [writtenBytes, tookMs, pauseMs] of [
    [4 * MIB, 10, 490],
    [0, 10, 10],
    [1, 200, 5000],
    [4 * MIB + 1, 10, 10_490],
  ] as const) {
    if (writtenBytes > 0) indexer.recordCommit(writtenBytes);
    expect([finish({ isDone: false, tookMs }, pauseMs - 1), started(1)]).toEqual([[], [2]]);
  }
  finish({}, 0);
  indexer.stop();
  expect(started()).toEqual([]);
});

test.each([1, 2])("repeated searches of file %d do not postpone indexing", (fileNo) => {
  const { indexer, started } = steppedIndexer(2);
  indexer.prioritize([fileNo]);
  started(49);
  indexer.prioritize([fileNo]);
  expect(started(1)).toEqual([1]);
});
