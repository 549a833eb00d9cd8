import { join } from "node:path";
import { Offset } from "@vitrine/core";
import type { OffsetRange } from "@vitrine/storage/log";
import Database from "better-sqlite3";
import { describe, expect, test, vi } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { editRootPage } from "../../../test/sqlite/damaged-directory.ts";
import {
  aborted,
  abortOp,
  batchesAt,
  LocalStorage,
  LOG,
  numbers,
  range,
  useFakeClock,
} from "../../../test/sqlite/local-storage.ts";
import { CorruptData } from "../disk/disk-errors.ts";
import { copyBatch } from "../writing/replace-batches.ts";
import { DamagedRange, type FileExtent } from "./extent-reader.ts";
import { findRowDamage } from "./find-damage.ts";

const pairs = (offsets: readonly number[]) => batchesAt(offsets, { records: 2 });
const readerOf = (local: LocalStorage, changes: Partial<FileExtent> = {}) =>
  local.files.reader(1, { ...local.query().extents[0]!, ...changes });

/** The last offsets of the rows, followed by the damaged range if there is one. */
function outcomeOf(read: () => Iterable<{ readonly last_offset: number }>): (number | OffsetRange)[] {
  const found: (number | OffsetRange)[] = [];
  try {
    for (const row of read()) found.push(row.last_offset);
  } catch (error) {
    if (!(error instanceof DamagedRange)) throw error;
    found.push(error.damage.range);
  }
  return found;
}
const read = (local: LocalStorage, from = 0, upTo = Infinity) => outcomeOf(() => readerOf(local).batches(from, upTo));

describe.each(["tail", "segment"])("in a %s", (kind) => {
  const stored = (offsets: readonly number[]) => {
    const local = new LocalStorage().append(pairs(offsets));
    return kind === "tail" ? local : local.rotate();
  };

  test("every range returns the live batches that end in it, across compaction gaps", () => {
    const local = stored([0, 2, 6, 8, 12]).commit({ type: "log-start", key: LOG.key, offset: Offset(3) });
    for (const from of numbers(0, 15))
      for (const upTo of numbers(from, 16))
        expect(read(local, from, upTo)).toEqual([3, 7, 9, 13].filter((last) => last >= from && last < upTo));
    const reader = readerOf(local);
    expect([reader.endOffset, reader.sizeBytes, reader.isComplete, reader.maySkip(3, 14)]).toEqual([
      14,
      800,
      true,
      true,
    ]);
  });

  test.each(["DELETE FROM batches", "UPDATE batches SET bytes = x'00'", "UPDATE batches SET leader_epoch = 9"])(
    "damage ends at the next intact batch, or with the extent: %s (DF3)",
    (change) => {
      const local = stored(numbers(0, 100, 2));
      local.execute(1, `${change} WHERE base_offset IN (4, 98) OR base_offset BETWEEN 10 AND 80`);
      expect(read(local)).toEqual([1, 3, range(4, 6)]);
      expect([read(local, 0, 4), read(local, 6, 9), read(local, 4, 4)]).toEqual([[1, 3], [7], []]);
      expect(read(local, 5)).toEqual([range(change.startsWith("DELETE") ? 5 : 4, 6)]);
      for (const from of numbers(10, 82, 2)) expect(read(local, from)).toEqual([range(from, 82)]);
      expect([read(local, 96), read(local, 100)]).toEqual([[97, range(98, 100)], []]);
    },
  );

  test("a search may skip only the gapless ranges of an incomplete extent", () => {
    const reader = readerOf(stored([0, 2, 4, 6]).execute(1, "DELETE FROM batches WHERE base_offset = 4"));
    const ranges = [range(1, 4), range(6, 8), range(5, 5), range(5, 4), range(2, 6)];
    expect(ranges.map(({ from, upTo }) => reader.maySkip(from, upTo))).toEqual([true, true, true, true, false]);
    expect(reader.isComplete).toBe(false);
  });
});

test.each([
  { change: "DELETE FROM batches", gaps: 16, upTo: 3 },
  { change: "DELETE FROM batches", gaps: 17, upTo: 58 },
  { change: "UPDATE batches SET leader_epoch = 9", gaps: 17, upTo: 3 },
])("more than 16 unexplained gaps are one range: $change, $gaps", ({ change, gaps, upTo }) => {
  const local = new LocalStorage().append(pairs([0, 3, ...numbers(0, gaps + 1).map((at) => 5 + 3 * at)])).rotate();
  expect(read(local.execute(1, `${change} WHERE base_offset = 0`))).toEqual([range(0, upTo)]);
});

test("a batch is never returned twice", () => {
  const local = new LocalStorage().append(pairs([0, 2, 4]));
  const [row] = readerOf(local).batches(2, 4);
  copyBatch(local.activeFile().statements, 1, row!);
  expect(read(local)).toEqual([1, 3, range(4, 6)]);
});

test("a batch that is indexed under another base offset does not pass for a compaction gap", () => {
  const local = new LocalStorage().append(pairs([0, 2, 4, 6]));
  expect(read(local.execute(1, "UPDATE batches SET base_offset = 50 WHERE base_offset = 2"))).toEqual([1, range(2, 4)]);
});

test("a read's gap check is reused for 20 times its duration, and a search's is not", () => {
  useFakeClock();
  const local = new LocalStorage().append(pairs([0, 4, 8]));
  const { totals } = local.files.open(local.shards.pathOf(1));
  const get = totals.get.bind(totals);
  const counted = vi.spyOn(totals, "get").mockImplementation((...parameters) => {
    vi.advanceTimersByTime(10);
    return get(...parameters);
  });
  expect(readerOf(local).isComplete).toBe(true);
  const countsAfter = (ms: number) => {
    vi.advanceTimersByTime(ms);
    read(local);
    return counted.mock.calls.length;
  };
  expect([0, 189, 1].map(countsAfter)).toEqual([2, 2, 3]);
  counted.mockClear().mockImplementation(get);
  expect(countsAfter(200)).toBe(1);
});

test.each([4, 5])("an outdated file is trusted only below its high watermark of %d (DF2)", (offset) => {
  const local = new LocalStorage().append(pairs([0, 2, 4, 6])).commit(abortOp(aborted(0, 1)), abortOp(aborted(4, 5)));
  local.commit({ type: "high-watermark", key: LOG.key, offset: Offset(offset) }).rotate();
  const reader = readerOf(local, { fileCommits: local.shards.sealedCommits(1) + 1 });
  expect([4, 8].map((upTo) => outcomeOf(() => reader.batches(0, upTo)))).toEqual([
    [1, 3],
    [1, 3, range(4, 8)],
  ]);
  expect([4, 8].map((upTo) => outcomeOf(() => reader.aborted(0, upTo)))).toEqual([[1], [1, range(2, 8)]]);
  expect([reader.isComplete, reader.maySkip(0, 8)]).toEqual([false, false]);
  local.execute(1, "UPDATE batches SET leader_epoch = 9 WHERE base_offset = 2");
  expect(outcomeOf(() => reader.batches(0, 8))).toEqual([1, range(2, 8)]);
  local.execute(1, "DELETE FROM partitions");
  expect(outcomeOf(() => reader.batches(0, 8))).toEqual([range(0, 8)]);
});

test("a damaged aborted transaction makes the rest of its extent damaged", () => {
  const local = new LocalStorage().append(pairs([0, 2, 4])).commit(abortOp(aborted(0, 1)), abortOp(aborted(2, 3)));
  local.execute(1, "UPDATE aborted_transactions SET producer_id = 1000 WHERE last_offset = 3");
  expect([3, 4].map((upTo) => outcomeOf(() => readerOf(local).aborted(0, upTo)))).toEqual([[1], [1, range(2, 6)]]);
  // The first transaction's last stable offset proves that no later one began below offset 2.
  expect(local.files.aborted(1, local.query().extents, 0, 2)).toEqual([aborted(0, 1)]);
});

test("a missing file is damage only to the queries that need it, and never in a tail (DF16)", () => {
  const local = new LocalStorage().append(pairs([0, 2]));
  const path = join(local.dir, "missing.db");
  const tail = readerOf(local, { path });
  expect([tail.endOffset, tail.sizeBytes, tail.isComplete]).toEqual([Infinity, null, false]);
  expect(() => outcomeOf(() => tail.batches(0, 4))).toThrow(path);
  const segment = readerOf(local.rotate(), { path });
  expect([1, 4].map((from) => outcomeOf(() => segment.batches(from, 9)))).toEqual([[range(1, 4)], []]);
  expect([...segment.aborted(0, 4)]).toEqual([]);
  expect(local.files.aborted(1, [{ ...local.query().extents[0]!, path, abortedFrom: 2 }], 0, 2)).toEqual([]);
});

test("damage that an unverified query meets is located, or else covers the rest of the extent", () => {
  const local = new LocalStorage().append(pairs([0, 2, 4, 6]));
  local.execute(1, "DELETE FROM batches WHERE base_offset = 2");
  const query = () => {
    throw new CorruptData("injected");
  };
  expect([0, 4].flatMap((from) => outcomeOf(() => readerOf(local).locating(from, 8, query)))).toEqual([
    range(2, 4),
    range(4, 8),
  ]);
});

test("other errors are not reported as damage", () => {
  const local = new LocalStorage()
    .append(pairs([0]))
    .commit(abortOp(aborted(0, 1)))
    .rotate();
  const busy = () => {
    throw new Database.SqliteError("locked", "SQLITE_BUSY");
  };
  const reader = readerOf(local);
  for (const method of ["batches", "aborted"] as const) {
    vi.spyOn(local.files, "open").mockImplementationOnce(busy);
    expect(() => [...reader[method](0, 2)]).toThrow(Database.SqliteError);
  }
  expect(() => reader.locating(0, 2, busy)).toThrow(Database.SqliteError);
});

test("a change to any byte of a batch, or to its length or type, is detected (DF2)", () => {
  const bytes = Buffer.from(makeBatch({ baseOffset: 5, epoch: 3, sizeBytes: 61 }).bytes);
  const entry = { base_offset: 5, last_offset: 5, size_bytes: 61, max_timestamp_ms: 0, leader_epoch: 3 };
  const changed = numbers(0, 61).flatMap((at) => [
    Buffer.from(bytes).fill(bytes[at]! ^ 1, at, at + 1),
    bytes.subarray(0, at),
  ]);
  for (const other of [...changed, null as never]) expect(findRowDamage({ ...entry, bytes: other })).toMatch(/./);
  expect(findRowDamage({ ...entry, leader_epoch: null })).toMatch(/./);
  expect([findRowDamage(entry), findRowDamage({ ...entry, bytes })]).toEqual([null, null]);
});

test("a read that starts inside a batch notices that the index understates its last offset", () => {
  const local = new LocalStorage().append(pairs([100, 102])).rotate();
  editRootPage(local.shards.pathOf(1), "batches_by_offset", (page) => {
    page[page.lastIndexOf(Buffer.of(100, 101)) + 1] = 100;
  });
  expect(read(local, 101)).toEqual([range(101, 102)]);
});
