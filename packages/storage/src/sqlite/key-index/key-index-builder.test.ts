/** Writes index files and reads them back. `key-index.test.ts` covers their use by a store. */
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { hashOfKeyText } from "@vitrine/protocol";
import { expect, onTestFinished, test } from "vitest";
import { batchesAt, batchWithKeys, LocalStorage, MIB, numbers, testDir } from "../../../test/sqlite/local-storage.ts";
import { keyIndexPath, unfinishedKeyIndexPath } from "../files/file-names.ts";
import { KeyIndexBuilder } from "./key-index-builder.ts";
import { DamagedKeyIndex, KeyIndex, KeyIndexWriter } from "./key-index.ts";

type Row = readonly [row: number, hashes: readonly number[], recordCount?: number];

/** Indexes rows of partition 1, and returns the data file's path. */
function write(rows: readonly Row[], bytesMax = Infinity, omitted: readonly number[] = []): string {
  const path = join(testDir(), "data.db");
  writeFileSync(path, "");
  const writer = new KeyIndexWriter(path, bytesMax, omitted);
  for (const [row, hashes, recordCount = hashes.length] of rows)
    if (writer.begin(row, 1, recordCount)) for (const hash of hashes) writer.add(row, 1, hash);
  writer.finish();
  return path;
}

function open(path: string): KeyIndex | null {
  const index = KeyIndex.open(path);
  onTestFinished(() => index?.close());
  return index;
}
const pagesOf = (path: string) => statSync(keyIndexPath(path)).size / 4096;

test("an index of many pages returns the rows of rare, frequent and absent keys", () => {
  const rows = numbers(0, 12_000).map((at): Row => [at + 5, [at % 3, 10 + (at % 300), 1000 + at, at % 3]]);
  const path = write(rows);
  const index = open(path)!;
  expect(pagesOf(path)).toBe(1 + Math.ceil((3 * 12_000) / 511));
  for (const hash of [...numbers(0, 60), 1000, 12_999])
    expect(index.rowsOf(1, hash)!.join()).toBe(
      rows
        .filter((row) => row[1].includes(hash))
        .map(([row]) => row)
        .join(),
    );
  expect(index.rowsOf(2, 0)).toEqual([]);
});

test("a key is found in the first and last entry of a page", () => {
  const hashes = numbers(0, 1100);
  const index = open(write([[3, hashes]]))!;
  expect(hashes.filter((hash) => index.rowsOf(1, hash)!.join() !== "3")).toEqual([]);
});

test.each<[Row, number]>([
  [[2 ** 23 + 4, [7]], 1],
  [[2 ** 23 + 5, [7]], 2],
  [[6, [7], 2 ** 20 - 2], 1],
  [[6, [7], 2 ** 20 - 1], 2],
])("a run holds 2^23 rows and 2^20 entries: %j needs %d", (row, runs) => {
  const path = write([[5, [7]], row]);
  expect([open(path)!.rowsOf(1, 7), open(path)!.rowsOf(1, 8), pagesOf(path)]).toEqual([[5, row[0]], [], 1 + runs]);
});

test("a batch with too many records matches every key", () => {
  const path = write([
    [5, [7]],
    [6, numbers(0, 600), 2 ** 20],
  ]);
  expect([open(path)!.rowsOf(1, 7), open(path)!.rowsOf(1, 999), pagesOf(path)]).toEqual([[5, 6], [6], 2]);
});

test("an index that exceeds its size limit, or the 168 runs of its header, is marked as unusable", () => {
  const runs = (count: number) => numbers(0, count).map((at): Row => [at * 2 ** 23, [7]]);
  const paths = [write(runs(1), 8192), write(runs(1), 8191), write(runs(168)), write(runs(169))];
  expect(paths.map((path) => open(path)?.rowsOf(1, 7)?.length)).toEqual([1, undefined, 168, undefined]);
  expect(pagesOf(paths[1]!)).toBe(1);
});

test.each([511, 512])("%d omitted partitions get no result instead of an empty one", (count) => {
  const path = write([[5, [7]]], Infinity, numbers(1, count + 1));
  expect([0, 1, count, count + 1].map((id) => open(path)!.rowsOf(id, 7))).toEqual([[], null, null, []]);
  expect(pagesOf(path)).toBe(1 + Math.ceil(count / 511));
});

test("a changed or truncated page, or one in place of the header, is detected (L81)", () => {
  const path = write([[5, [7]]]);
  const bytes = readFileSync(keyIndexPath(path));
  for (const damaged of [Buffer.from(bytes).fill(1, 8000, 8001), bytes.subarray(0, 8191), bytes.subarray(4096)]) {
    writeFileSync(keyIndexPath(path), damaged);
    expect(() => open(path)?.rowsOf(1, 7)).toThrow(DamagedKeyIndex);
  }
});

test.each(["abandon", "finish"] as const)("%s leaves no index of a deleted file", (end) => {
  const dir = testDir();
  const writer = new KeyIndexWriter(join(dir, "data.db"), Infinity, []);
  writer[end]();
  expect(readdirSync(dir)).toEqual([]);
  expect(() => writer.finish()).toThrow("finished");
  writer.abandon();
});

test("a data file is indexed in steps of 4 MiB, and its index appears with the last", () => {
  const local = new LocalStorage().append([...batchesAt([0, 1], { sizeBytes: 2 * MIB }), batchWithKeys(2, ["z", "a"])]);
  const path = local.shards.pathOf(1);
  new KeyIndexBuilder(local.files, path, []).abandon();
  expect(existsSync(unfinishedKeyIndexPath(path))).toBe(false);
  const builder = new KeyIndexBuilder(local.files, path, []);
  expect([builder.step(), open(path), builder.step()]).toEqual([false, null, true]);
  expect(open(path)!.rowsOf(1, hashOfKeyText("a"))).toEqual([3, 1, 2]);
});

test("an index of more than half the data file's size is not used", () => {
  const local = new LocalStorage().append([batchWithKeys(0, numbers(0, 20_000).map(String), { compression: "gzip" })]);
  const path = local.rotate().shards.pathOf(1);
  expect([new KeyIndexBuilder(local.files, path, []).step(), open(path)]).toEqual([true, null]);
});
