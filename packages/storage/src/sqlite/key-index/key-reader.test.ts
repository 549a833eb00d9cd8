import { HashedBatch, hashOfKeyText, readRecords } from "@vitrine/protocol";
import type { Batch, KeySearch, OffsetRange } from "@vitrine/storage/log";
import { expect, test, vi } from "vitest";
import {
  aborted,
  abortOp,
  batchesAt,
  batchWithKeys,
  KIB,
  LocalStorage,
  MIB,
  numbers,
  range,
  useFakeClock,
} from "../../../test/sqlite/local-storage.ts";
import { DamagedRange } from "../reading/extent-reader.ts";
import { batchOf } from "../writing/batch-header.ts";
import { KeyReader } from "./key-reader.ts";

const HASHES = [hashOfKeyText("a"), hashOfKeyText("b")];

/** Returns a function that reads the keys "a" and "b", and returns their offsets in each range that was read. */
function readerOf(local: LocalStorage) {
  useFakeClock();
  const reader = new KeyReader(local.files);
  return (ranges: readonly OffsetRange[], more: Partial<KeySearch> = {}, isCommitted = false) => {
    const search = { ...range(0, 1000), hash: 0, order: "oldest", ...more } as const;
    const message = { ...local.query(), type: "find-key", search } as const;
    const { batches, ends } = reader.read(message, { hashes: HASHES, ranges, isCommitted });
    expect(batches).toHaveLength(ends.at(-1) ?? 0);
    let at = 0;
    return ends.map((end) => {
      const offsets: number[] = [];
      while (at < end) {
        const batch = batches.subarray(at, (at += 12 + Buffer.from(batches).readInt32BE(at + 8)));
        offsets.push(...readRecords(batch).map(({ offset }) => offset));
      }
      return offsets;
    });
  };
}
const each = (from: number, upTo: number) => numbers(from, upTo).map((offset) => range(offset, offset + 1));

/** Batches of another key, each of which takes exactly 1 MiB once it is hashed. */
function largeBatches(count: number): Batch[] {
  const overheadBytes = new HashedBatch(batchWithKeys(0, ["z"], { valueBytes: 1e6 }).bytes).sizeBytes - 1e6;
  const { bytes } = batchWithKeys(0, ["z"], { valueBytes: MIB - overheadBytes, compression: "gzip" });
  return numbers(0, count).map((offset) => batchOf(Buffer.from(bytes).fill(offset, 7, 8)));
}

test("each range gets the keys' records in the batches that overlap it, without control records (L135)", () => {
  const local = new LocalStorage().append([batchWithKeys(0, ["a", "z", "b"]), batchWithKeys(3, [null])]).rotate();
  local.append([batchWithKeys(4, ["a"], { isControl: true }), batchWithKeys(7, ["b"]), batchWithKeys(8, ["a"])]);
  const read = readerOf(local);
  expect(read([range(1, 2), range(3, 7), range(0, 9)])).toEqual([[0, 2], [], [0, 2, 7, 8]]);
  local.execute(2, "DELETE FROM batches WHERE base_offset = 8");
  expect(read([range(7, 8)])).toEqual([[7]]);
  expect(() => read([range(7, 9)])).toThrow(DamagedRange);
});

test("a committed read omits only the records of stored and recent aborted transactions", () => {
  const producerIds = [7, 7, 8, 7, 7, 7, 9];
  const batches = producerIds.map((producerId, at) =>
    batchWithKeys(at, ["a"], { producerId, isTransactional: at !== 3, isControl: at === 4 }),
  );
  const read = readerOf(new LocalStorage().append(batches).commit(abortOp(aborted(1, 4))));
  const search = { contentVersion: 1, recentAborted: [aborted(6, 7, 8, 9)] };
  expect(read([range(0, 7)], search)).toEqual([[0, 1, 2, 3, 5, 6]]);
  expect(read([range(0, 7)], search, true)).toEqual([[0, 2, 3, 5]]);
  expect(read([range(0, 7)], {}, true)).toEqual([[0, 2, 3, 5, 6]]);
});

test("a read stops before a range that cannot be decoded", () => {
  const local = new LocalStorage().append([batchWithKeys(0, ["a"]), ...batchesAt([1]), batchWithKeys(2, ["a"])]);
  expect(readerOf(local)(each(0, 3))).toEqual([[0]]);
});

test("a response has at most 128 KiB", () => {
  const valueBytes = 64 * KIB + 60_000 - batchWithKeys(0, ["a"], { valueBytes: 60_000 }).bytes.length;
  const local = new LocalStorage().append([0, 1, 2].map((offset) => batchWithKeys(offset, ["a"], { valueBytes })));
  expect(readerOf(local)(each(0, 3))).toEqual([[0], [1]]);
});

test("no range or batch is started after 2 MiB, not counting cached ranges", () => {
  const read = readerOf(new LocalStorage().append(largeBatches(5)));
  expect([read([range(0, 2)]), read([range(0, 3)])]).toEqual([[[]], []]);
  expect([1, 1, 2].map((contentVersion) => read(each(0, 5), { contentVersion }).length)).toEqual([2, 4, 2]);
});

test("the cache is emptied five seconds after its first range, and holds no empty range", () => {
  const local = new LocalStorage().append([batchWithKeys(0, ["a"]), batchWithKeys(1, ["a"])]);
  const read = readerOf(local);
  const loads = vi.spyOn(local.files, "batches");
  const loadsAfter = (ms: number, ranges = each(0, 2)) => {
    vi.advanceTimersByTime(ms);
    loads.mockClear();
    read(ranges, { contentVersion: 1 });
    return loads.mock.calls.length;
  };
  expect([loadsAfter(0, each(0, 1)), ...[4999, 0, 1, 4999].map((ms) => loadsAfter(ms))]).toEqual([1, 1, 0, 2, 0]);
  expect(loadsAfter(0, [range(5, 6), range(5, 6)])).toBe(2);
});

test("beyond 32 MiB, the cache keeps its newest 24 MiB", () => {
  const local = new LocalStorage().append(largeBatches(33));
  const read = readerOf(local);
  const loads = vi.spyOn(local.files, "batches");
  for (const offset of [...numbers(0, 32), 0, 32, 9, 8]) read(each(offset, offset + 1), { contentVersion: 1 });
  expect(loads.mock.calls.map((call) => call[2])).toEqual([...numbers(0, 33), 8]);
});
