/** A log's state in memory, and the disk operations that it queues. */
import { Offset, registerMemory, ZERO_UUID } from "@vitrine/core";
import { expect, test, vi } from "vitest";
import { type BatchOptions, testBatch } from "../../../test/log/batches.ts";
import { aborted, numbers, range } from "../../../test/log/offsets.ts";
import { descriptorOf } from "../../../test/log/store-driver.ts";
import { MemoryDisk } from "../memory/memory-disk.ts";
import { MemoryLogStore } from "../memory/memory-log.ts";
import type { PartitionLog } from "../partition-log.ts";
import type { OffsetRange } from "../types.ts";
import { encodeAppendTime } from "./index-timestamp.ts";
import { QueuedLog } from "./queued-log.ts";
import { QueuedStore, type QueuedStoreOptions } from "./queued-store.ts";

const { key } = descriptorOf(0);
const batchAt = (baseOffset: number, more: Partial<BatchOptions> = {}) =>
  testBatch({ baseOffset, payload: "x".repeat(39), ...more });

/** Six durable batches of 100 bytes, of which four are committed. */
function openLog(options: QueuedStoreOptions = {}) {
  const store = new MemoryLogStore(ZERO_UUID, options);
  const log = store.create(descriptorOf(0)) as QueuedLog;
  const write = vi.spyOn(store.disk, "write");
  /** Returns the operations that were queued. */
  const commit = () => {
    write.mockClear();
    store.submitWrites({ wallMs: 5_000, checkpoint: true });
    store.disk.settle();
    return write.mock.calls.flatMap(([{ ops }]) => ops);
  };
  for (const offset of numbers(0, 6)) log.append(batchAt(offset));
  log.setHighWatermark(Offset(4));
  commit();
  const reopened = () => new MemoryLogStore(store.disk.committed).logs.get(key)!;
  return { store, log, commit, reopened };
}

test.each<[string, (log: PartitionLog) => void]>([
  ["an append below the end", (log) => log.append(batchAt(5))],
  ["a batch without offsets", (log) => log.append(batchAt(7, { records: 0 }))],
  ["a truncation of committed records", (log) => log.truncateTo(Offset(3))],
  ["a high watermark beyond the end", (log) => log.setHighWatermark(Offset(7))],
  ["a lower high watermark", (log) => log.setHighWatermark(Offset(3))],
  ["an uncommitted log start", (log) => log.setLogStartOffset(Offset(5))],
  ["a cleaned offset beyond the end", (log) => log.setCleanedTo(Offset(7), true)],
  ["a negative epoch", (log) => log.assignEpochStart(-1, Offset(6))],
  ["a compaction of uncommitted records", (log) => log.replace(Offset(0), Offset(5), [])],
  ["a repair beyond the durable end", (log) => log.repair(range(0, 7), [], [])],
  ["a replacement before its range", (log) => log.repair(range(1, 3), [batchAt(0)], [])],
  ["a replacement after its range", (log) => log.repair(range(1, 3), [batchAt(3)], [])],
  ["a repeated replacement", (log) => log.repair(range(1, 3), [batchAt(1), batchAt(1)], [])],
  ["a replacement without offsets", (log) => log.repair(range(1, 3), [batchAt(2, { records: 0 })], [])],
])("%s is rejected, and writes nothing", (_, change) => {
  const { log, commit } = openLog();
  expect(() => change(log)).toThrow(Error);
  expect(commit()).toEqual([]);
});

test("calls that change nothing write nothing", () => {
  const { store, log, commit } = openLog();
  log.setLogStartOffset(Offset(2));
  commit();
  log.setLogStartOffset(Offset(2));
  log.setHighWatermark(Offset(4));
  log.truncateTo(Offset(6));
  log.markPurged(0);
  log.setCleanedTo(Offset(0), false);
  log.replace(Offset(0), Offset(2), []);
  store.create(descriptorOf(0));
  store.remove(descriptorOf(9).key);
  expect([commit(), log.rewrites]).toEqual([[], 0]);
});

test.each<[string, (log: PartitionLog) => void, offsets: number[], arrivals: number, OffsetRange[], string]>([
  ["to 5", (log) => log.truncateTo(Offset(5)), [2, 5, 4, 4, 4], 2, [range(2, 5)], "truncate"],
  ["to 4", (log) => log.truncateTo(Offset(4)), [2, 4, 4, 4, 4], 1, [range(2, 4)], "arrivals truncate"],
  [
    "to 1",
    (log) => log.truncateTo(Offset(1), { unclean: true }),
    [1, 1, 1, 1, 1],
    0,
    [],
    "arrivals cleaned-to truncate epochs",
  ],
  [
    "fully to 3",
    (log) => log.truncateFullyAndStartAt(Offset(3)),
    [3, 3, 3, 3, 3],
    1,
    [],
    "arrivals cleaned-to restart epochs",
  ],
  ["fully to 9", (log) => log.truncateFullyAndStartAt(Offset(9)), [9, 9, 9, 4, 4], 2, [], "restart epochs"],
])("a truncation %s limits every offset, in memory and on disk", (_, truncate, offsets, arrivals, damaged, ops) => {
  const { store, log, commit, reopened } = openLog();
  log.setCleanedTo(Offset(4), true);
  log.markPurged(4);
  log.setArrivals([
    [Offset(3), 30],
    [Offset(5), 50],
  ]);
  log.markDamaged(range(0, 9));
  log.setLogStartOffset(Offset(2));
  expect([log.damaged, log.sizeBytes]).toEqual([[range(2, 6)], 400]);
  commit();
  const stateOf = (it: PartitionLog) => [
    [it.logStartOffset, it.logEndOffset, it.highWatermark, it.cleanedTo, it.purgedTo],
    [it.arrivals.length, it.sizeBytes, it.durableEndOffset],
  ];
  const expected = [offsets, [arrivals, 100 * (offsets[1]! - offsets[0]!), offsets[1]]];
  truncate(log);
  expect([stateOf(log), log.damaged, log.rewrites]).toEqual([expected, damaged, 1]);
  expect(
    commit()
      .map(({ type }) => type)
      .join(" "),
  ).toBe(ops);
  expect([stateOf(reopened()), store.health.uncommittedBytes]).toEqual([expected, 0]);
});

test("the purged offset only rises, up to the log end, and each run that changed the log is counted", () => {
  const { log, commit } = openLog();
  for (const upTo of [9, 3]) log.markPurged(upTo);
  log.setCleanedTo(Offset(0), true);
  expect(commit()).toEqual([0, 1].map((cleanings) => ({ type: "cleaned-to", key, offset: 0, cleanings, purgedTo: 6 })));
});

test("an earlier release's log is purged as far as compacted, and has no arrivals or damage beyond its end", () => {
  const disk = new MemoryDisk(openLog().store.disk.committed);
  Object.assign(disk.loaded.logs[0]!, {
    cleanedTo: 3,
    purgedTo: undefined,
    arrivals: [
      [6, 1],
      [7, 2],
    ],
    damaged: [range(5, 9)],
  });
  const { purgedTo, arrivals, damaged } = new QueuedStore(disk).logs.get(key)!;
  expect([purgedTo, arrivals, damaged]).toEqual([3, [[6, 1]], [range(5, 6)]]);
});

test("a repair stores what is not yet deleted, with times, and makes its range dirty again", () => {
  const { store, log, commit } = openLog();
  log.setCleanedTo(Offset(4), true);
  log.setLogStartOffset(Offset(2));
  log.markDamaged(range(2, 6));
  commit();
  const batches = [1, -1, 0, 9_000].map((timestampMs, at) => batchAt(1 + at, { timestampMs }));
  log.repair(range(1, 5), batches, [aborted(0, 1), aborted(0, 2)]);
  expect([log.damaged, log.maxTimestampMs, log.rewrites, store.health.uncommittedBytes]).toEqual([
    [range(5, 6)],
    9_000,
    1,
    300,
  ]);
  const stored = [encodeAppendTime(5_000), 0, 9_000].map((maxTimestampMs) => ({ meta: { maxTimestampMs } }));
  expect(commit()).toMatchObject([
    { type: "replace", ...range(2, 5), batches: stored, aborted: [aborted(0, 2)] },
    { type: "cleaned-to", offset: 1, cleanings: 1 },
  ]);
  log.repair(range(5, 6), [], []);
  expect([log.cleanedTo, log.damaged]).toEqual([1, []]);
});

test("only a header without a timestamp gets that of its records", () => {
  const { log, commit } = openLog({ newestTimestamp: () => 77 });
  for (const timestampMs of [-1, 0]) log.append(batchAt(log.logEndOffset, { timestampMs }));
  expect(commit()).toMatchObject([77, 0].map((maxTimestampMs) => ({ batch: { meta: { maxTimestampMs } } })));
  log.truncateFullyAndStartAt(Offset(0));
  expect(log.maxTimestampMs).toBe(-1);
});

test("the disk's size and newest time are corrected by what was appended since", () => {
  const { store, log } = openLog({ tailBytesMax: 0 });
  log.setHighWatermark(Offset(6));
  log.setLogStartOffset(Offset(6));
  store.submitWrites();
  log.append(batchAt(6, { timestampMs: 500 }));
  store.disk.settle();
  expect([log.sizeBytes, log.maxTimestampMs]).toEqual([100, 500]);
});

test("a key search has a new content version after each rewrite, and a read the recent aborted transactions", () => {
  const { store, log, commit } = openLog();
  const findKey = vi.spyOn(store.disk, "findKey");
  const read = { hashes: [], ranges: [], isCommitted: true };
  const abort = (at: number) => {
    log.append(batchAt(at, { producerId: 7, isTransactional: true, baseSequence: 0 }));
    log.append(batchAt(at + 1, { producerId: 7, marker: { commits: false, coordinatorEpoch: 0 } }));
  };
  const rewrites = [
    () => log.truncateTo(Offset(7)),
    () => log.repair(range(0, log.logEndOffset), [], []),
    () => log.truncateFullyAndStartAt(Offset(20)),
  ];
  for (const rewrite of rewrites)
    for (const step of [() => abort(log.logEndOffset), rewrite]) {
      step();
      commit();
      log.findKey(1, { ...range(0, 99), hash: 1, order: "newest", read });
    }
  const searches = findKey.mock.calls.map(([, , search]) => search);
  expect(searches.map((it) => it.recentAborted)).toEqual([
    [aborted(6, 7)],
    [],
    [aborted(6, 8)],
    [],
    [aborted(9, 10)],
    [],
  ]);
  expect(searches.map((it) => it.contentVersion! - searches[0]!.contentVersion!)).toEqual([0, 1, 1, 2, 2, 3]);
});

test("a truncated batch's memory stays valid until its write is committed", () => {
  const { store, log, commit } = openLog();
  vi.spyOn(store.disk, "adopt").mockImplementation((bytes) => bytes);
  const [batch, onUnused] = [batchAt(6), vi.fn<() => void>()];
  registerMemory(batch.bytes.buffer, onUnused);
  log.append(batch);
  log.truncateTo(Offset(6));
  expect(onUnused).not.toHaveBeenCalled();
  commit();
  expect(onUnused).toHaveBeenCalledOnce();
});
