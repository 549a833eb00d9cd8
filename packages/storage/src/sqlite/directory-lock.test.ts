import { readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { testDir } from "../../test/sqlite/local-storage.ts";
import { isDirectoryLocked, tryLockDirectory } from "./directory-lock.ts";

test("a directory has one holder at a time, and checking for one leaves no trace", () => {
  const dir = testDir();
  expect([isDirectoryLocked(dir), readdirSync(dir)]).toEqual([false, []]);
  const lock = tryLockDirectory(dir)!;
  expect([isDirectoryLocked(dir), tryLockDirectory(dir), readdirSync(dir)]).toEqual([true, null, ["directory.lock"]]);
  lock.close();
  expect([isDirectoryLocked(dir), isDirectoryLocked(dir)]).toEqual([false, false]);
});

test("a damaged lock file is emptied in place", () => {
  const dir = testDir();
  const path = join(dir, "directory.lock");
  writeFileSync(path, "not a database".repeat(100));
  const { ino } = statSync(path);
  tryLockDirectory(dir)!.close();
  expect(statSync(path)).toMatchObject({ ino, size: 0 });
});
