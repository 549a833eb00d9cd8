import { copyFileSync, existsSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { batchesAt, LocalStorage, numbers, testDir } from "../../../test/sqlite/local-storage.ts";
import { CorruptData } from "../disk/disk-errors.ts";
import { TIMES_VERSION } from "../recovery/times-version.ts";
import { ReadFiles } from "./read-files.ts";

test("the 16 most recently used files stay open", () => {
  const { files, shards, dir } = new LocalStorage().rotate();
  const paths = numbers(0, 17).map((at) => join(dir, `${at}.db`));
  for (const path of paths) copyFileSync(shards.pathOf(1), path);
  const opened = paths.slice(0, 16).map((path) => files.open(path, true));
  expect(files.open(paths[0]!)).toBe(opened[0]);
  files.open(paths[16]!, true);
  files.forget("unknown.db");
  expect(numbers(0, 16).filter((at) => !opened[at]!.db.open)).toEqual([1]);
  expect(paths.filter((path) => existsSync(`${path}-shm`))).toEqual([]);
  files.forgetAll();
  expect(opened.some(({ db }) => db.open)).toBe(false);
});

test("the reads of a transaction see one state, and later reads see new commits", () => {
  const local = new LocalStorage().append(batchesAt([0]));
  const reads = local.files.inTransaction(() => [local.baseOffsets(), local.append(batchesAt([1])).baseOffsets()]);
  expect([...reads, local.baseOffsets()]).toEqual([[0], [0], [0, 1]]);
});

test("a sealed file whose timestamps are still to be repaired is not read as immutable", () => {
  const { files, shards } = new LocalStorage().rotate().execute(1, "PRAGMA user_version = 0");
  const file = files.open(shards.pathOf(1), true);
  expect(file.hasCorrectTimestamps).toBe(false);
  shards.file(1)!.db.pragma(`user_version = ${TIMES_VERSION}`);
  expect([file.hasCorrectTimestamps, file.db.readonly]).toEqual([true, true]);
});

test("a missing or empty file, or a directory in its place, is damage, and its WAL is kept", () => {
  const dir = testDir();
  writeFileSync(join(dir, "empty.db"), "");
  writeFileSync(join(dir, "empty.db-wal"), "commits");
  for (const name of ["missing.db", "empty.db", "."])
    for (const isSealed of [false, true])
      expect(() => new ReadFiles().open(join(dir, name), isSealed)).toThrow(CorruptData);
  expect(readdirSync(dir).toSorted()).toEqual(["empty.db", "empty.db-wal"]);
});
