/** What a backup holds of one log directory (L85). */
import { readFileSync, renameSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import Database from "better-sqlite3";
import { expect, onTestFinished, test } from "vitest";
import { dataFile, execute } from "../../../test/sqlite/damaged-directory.ts";
import { batchesAt, LocalStorage, MIB, testDir } from "../../../test/sqlite/local-storage.ts";
import { openHere } from "../../../test/sqlite/open-here.ts";
import { stage, stoppedCopy, threeFiles } from "../../../test/sqlite/stopped-copy.ts";
import { openFilesIn } from "../../../test/sqlite/system-calls.ts";
import { dataFileName, DIRECTORY_FILE, MARKER_FILE, METADATA_FILE, STAGING_FILE } from "../files/file-names.ts";
import { DirectorySnapshot, readLogEnds } from "./directory-snapshot.ts";

function captured(dir: string): DirectorySnapshot {
  const snapshot = new DirectorySnapshot(dir);
  onTestFinished(() => snapshot.release());
  snapshot.holdSealed();
  snapshot.capture({ isRunning: false });
  return snapshot;
}

const namesOf = ({ files }: DirectorySnapshot, isLive: boolean) =>
  files.filter((file) => file.isLive === isLive).map(({ name }) => name);
const fileOf = ({ files }: DirectorySnapshot, name: string) => files.find((file) => file.name === name)!;

test("the copy has the captured instant, whatever is written or deleted later", async () => {
  const local = threeFiles();
  const snapshot = captured(local.dir);
  expect(snapshot.isCurrent()).toBe(true);
  local.append(batchesAt([6]));
  expect(snapshot.isCurrent()).toBe(false);
  rmSync(local.shards.pathOf(1));
  const target = testDir();
  for (const file of snapshot.files) {
    const path = join(target, file.name);
    await file.copyTo(path, () => {});
    expect(statSync(path)).toMatchObject({ size: file.sizeBytes, mode: 0o100_600 });
    await expect(file.copyTo(path, () => {})).rejects.toMatchObject({ code: "EEXIST" });
  }
  expect(openHere(target)).toMatchObject({ cleanShutdown: true, logs: [{ logEndOffset: 6, damaged: [] }] });
});

test("a second capture replaces the first, and a release closes every file", () => {
  const dir = stoppedCopy(threeFiles());
  const snapshot = captured(dir);
  snapshot.capture({ isRunning: true });
  expect(namesOf(snapshot, true)).toEqual([dataFile(3), METADATA_FILE]);
  expect(namesOf(snapshot, false)).toEqual([DIRECTORY_FILE, MARKER_FILE, dataFile(2), dataFile(1)]);
  fileOf(snapshot, dataFile(1)).release();
  snapshot.release();
  expect([snapshot.files, openFilesIn(dir)]).toEqual([[], []]);
});

test("a new file outdates a capture, and is left out until its first commit", () => {
  const dir = stoppedCopy(threeFiles());
  const before = captured(dir);
  for (const name of [dataFile(4), STAGING_FILE]) writeFileSync(join(dir, name), "");
  const after = captured(dir);
  expect([before.isCurrent(), after.isCurrent(), after.unreadable.size]).toEqual([false, true, 0]);
  for (const isLive of [true, false]) expect(namesOf(after, isLive)).toEqual(namesOf(before, isLive));
  expect(openFilesIn(join(dir, dataFile(4)))).toEqual([]);
  execute(join(dir, dataFile(4)), "CREATE TABLE meta AS SELECT 1 AS commits");
  expect(after.isCurrent()).toBe(false);
});

test("a sealed file with a WAL is copied through SQLite", () => {
  const dir = stoppedCopy(threeFiles());
  const db = new Database(join(dir, dataFile(1))).exec("PRAGMA journal_mode=WAL; UPDATE meta SET commits = 99");
  onTestFinished(() => void db.close());
  expect(namesOf(captured(dir), true)).toEqual([dataFile(3), METADATA_FILE, dataFile(1)]);
});

test.each([dataFile(3), METADATA_FILE, STAGING_FILE])("a corrupt %s is copied byte for byte", async (name) => {
  const dir = stoppedCopy(threeFiles());
  writeFileSync(join(dir, name), "junk".repeat(500));
  const snapshot = captured(dir);
  snapshot.capture({ isRunning: false });
  expect([[...snapshot.unreadable], snapshot.isCurrent()]).toEqual([[name], true]);
  await fileOf(snapshot, name).copyTo(join(dir, "copy"), () => {});
  expect(readFileSync(join(dir, "copy"), "utf8")).toBe("junk".repeat(500));
  expect([...readLogEnds(dir).values()]).toEqual(name === dataFile(3) ? [] : [6]);
  snapshot.release();
  expect([snapshot.unreadable.size, openFilesIn(dir)]).toEqual([0, []]);
});

test("a file that cannot be opened for another reason fails the backup", () => {
  const dir = stoppedCopy(threeFiles());
  const db = new Database(join(dir, METADATA_FILE)).exec("PRAGMA journal_mode=DELETE; BEGIN EXCLUSIVE");
  onTestFinished(() => void db.close());
  for (const read of [captured, readLogEnds]) expect(() => read(dir)).toThrow(/metadata\.db.*locked/);
});

test.each([
  ["is written", (path: string) => utimesSync(path, 1, 1)],
  ["gets a WAL", (path: string) => writeFileSync(`${path}-wal`, "x")],
])("the copy of a sealed file fails if it %s meanwhile", async (_, change) => {
  const dir = stoppedCopy(threeFiles());
  const copied = fileOf(captured(dir), dataFile(1)).copyTo(join(dir, "copy"), () => change(join(dir, dataFile(1))));
  await expect(copied).rejects.toThrow(dataFile(1));
});

test.each([1, 2])("the copy of data file %i reports each MiB", async (fileNo) => {
  const large = { sizeBytes: 2 * MIB };
  const dir = stoppedCopy(
    new LocalStorage()
      .append(batchesAt([0], large))
      .rotate()
      .append(batchesAt([1], large)),
  );
  const reported: number[] = [];
  await fileOf(captured(dir), dataFile(fileNo)).copyTo(join(dir, "copy"), (bytes) => reported.push(bytes));
  expect(reported.filter((bytes) => bytes > 0).slice(0, 2)).toEqual([MIB, 2 * MIB]);
});

test("a log that is in two shards ends at the higher offset", () => {
  const dir = stoppedCopy(threeFiles());
  renameSync(join(dir, dataFile(1)), join(dir, dataFileName("compact", 1)));
  expect([...readLogEnds(dir).values()]).toEqual([6]);
});

test("staging.db is captured, and a later entry outdates the capture", () => {
  const dir = stoppedCopy(threeFiles());
  stage(dir, 1);
  const snapshot = captured(dir);
  expect([namesOf(snapshot, false)[0], snapshot.isCurrent()]).toEqual([STAGING_FILE, true]);
  stage(dir, 2);
  expect(snapshot.isCurrent()).toBe(false);
});
