import fs, { copyFileSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { Offset, ZERO_UUID } from "@vitrine/core";
import { expect, onTestFinished, test, vi } from "vitest";
import { dataFile, execute } from "../../../test/sqlite/damaged-directory.ts";
import { batchesAt, LocalStorage, LOG, MIB, range, testDir } from "../../../test/sqlite/local-storage.ts";
import { descriptor } from "../../../test/sqlite/open-store.ts";
import { crashedCopy, packProducers, startOn, stoppedCopy, threeFiles } from "../../../test/sqlite/stopped-copy.ts";
import { failReadsAt, imported, openFilesIn } from "../../../test/sqlite/system-calls.ts";
import { checksumOf } from "../damage/row-checksums.ts";
import {
  DIRECTORY_FILE,
  LOCK_FILE,
  MARKER_FILE,
  METADATA_FILE,
  missingFileName,
  STAGING_FILE,
} from "../files/file-names.ts";
import { inspectDirectory } from "../recovery/inspect-directory.ts";
import { StagingFile } from "../staging/staging-file.ts";
import { DirectoryVerifier, isLogDirectory } from "./verify-directory.ts";
import { stagingProblems } from "./verify-small-files.ts";

function verify(dir: string) {
  const verifier = new DirectoryVerifier(dir);
  const progress: number[] = [];
  const logs = verifier.verifyLogs((bytes) => progress.push(bytes));
  verifier.close();
  expect([progress.reduce((sum, bytes) => sum + bytes, 0), openFilesIn(dir)]).toEqual([verifier.sizeBytes, []]);
  return {
    logs,
    progress: progress.filter(Boolean),
    problems: verifier.problems,
    needsDecision: verifier.needsDecision,
  };
}

test.each([DIRECTORY_FILE, METADATA_FILE, MARKER_FILE, dataFile(1)])("%s makes a log directory", (name) => {
  const dir = testDir();
  writeFileSync(join(dir, "other.db"), "");
  expect(isLogDirectory(dir)).toBe(false);
  writeFileSync(join(dir, name), "");
  expect(isLogDirectory(dir)).toBe(true);
});

test.each([
  ["stopped", stoppedCopy],
  ["crashed", crashedCopy],
])("a %s node's files pass unchanged", (_, copy) => {
  const dir = copy(threeFiles().commit({ type: "log-start", key: LOG.key, offset: Offset(1) }));
  writeFileSync(join(dir, `${dataFile(1)}-wal`), "");
  rmSync(join(dir, `${LOCK_FILE}-journal`), { force: true });
  const contents = () => readdirSync(dir).map((name) => [name, checksumOf([readFileSync(join(dir, name))])]);
  const before = contents();
  const logs = [{ descriptor: LOG, range: range(1, 6), damage: [] }];
  expect(verify(dir)).toEqual({ logs, progress: [1_000], problems: [], needsDecision: false });
  expect(contents()).toEqual(before);
});

test("the progress is reported every 4 MiB", () => {
  const local = new LocalStorage().append(batchesAt([0, 1], { sizeBytes: 2 * MIB })).append(batchesAt([2]));
  expect(verify(stoppedCopy(local)).progress).toEqual([4 * MIB, 200]);
});

test("each damaged range is reported with its file", () => {
  const dir = stoppedCopy(threeFiles());
  rmSync(join(dir, dataFile(1)));
  for (const no of [2, 3]) execute(join(dir, dataFile(no)), "UPDATE batches SET bytes = x'' WHERE base_offset % 2");
  expect(verify(dir).logs[0]!.damage).toMatchObject([
    { range: range(0, 2), path: join(dir, missingFileName(1)) },
    { range: range(3, 4), path: join(dir, dataFile(2)) },
    { range: range(5, 6), path: join(dir, dataFile(3)) },
  ]);
});

const junk = (path: string) => writeFileSync(path, "junk".repeat(500));
const flip = (path: string) => execute(path, "UPDATE meta SET created_ms = created_ms + 1");

test.each<[string, string, boolean, (path: string) => void]>([
  ["a missing", DIRECTORY_FILE, false, rmSync],
  ["a corrupt", DIRECTORY_FILE, false, junk],
  ["a corrupt", STAGING_FILE, false, junk],
  ["a corrupt", MARKER_FILE, false, junk],
  ["a corrupt", METADATA_FILE, true, junk],
  ["a corrupt", dataFile(3), true, junk],
  ["a flipped bit in", METADATA_FILE, false, flip],
  ["a flipped bit in", dataFile(3), false, flip],
])("%s %s is one problem (needs a decision: %s)", (_, name, needsDecision, damage) => {
  const dir = stoppedCopy(threeFiles());
  damage(join(dir, name));
  expect(verify(dir)).toMatchObject({ needsDecision, problems: [expect.stringContaining(name)] });
});

test("a loss hides no other file's damage", () => {
  const dir = stoppedCopy(threeFiles());
  for (const name of [MARKER_FILE, METADATA_FILE]) junk(join(dir, name));
  flip(join(dir, dataFile(3)));
  const problems = [MARKER_FILE, METADATA_FILE, dataFile(3)].map((name): unknown => expect.stringContaining(name));
  expect(verify(dir)).toMatchObject({ needsDecision: true, problems });
});

test("a lost block of producers is a problem", () => {
  const dir = stoppedCopy(packProducers(threeFiles()).rotate());
  expect(verify(dir).problems).toEqual([]);
  execute(join(dir, dataFile(3)), "DELETE FROM blocks");
  expect(verify(dir).problems).toEqual([expect.stringContaining(dataFile(3))]);
});

test.each([
  [5, 0, null],
  [9, 9, null],
  [7, 0, "2 of 7"],
  [9, 8, "1 of 9"],
])(
  "with 5 entries in the WAL of staging.db, %i acknowledged and %i indexed, the loss is %s",
  (staged, indexed, lost) => {
    const dir = testDir();
    const file = new StagingFile({ dir, durability: "os", ephemeral: true, pagesMax: 0 });
    onTestFinished(() => file.close());
    file.append(5, Buffer.alloc(64), 0);
    const copies = imported(vi.spyOn(fs, "mkdtempSync"));
    expect(stagingProblems(dir, { staged, indexed })).toEqual(lost ? [expect.stringContaining(`(${lost})`)] : []);
    expect(existsSync(String(copies.mock.results[0]!.value))).toBe(false);
  },
);

test("a directory that is in use, newer or unreadable is rejected, and stays unlocked", () => {
  const local = threeFiles();
  const dir = stoppedCopy(local);
  expect(() => verify(local.dir)).toThrow("in use");
  writeFileSync(join(dir, DIRECTORY_FILE), JSON.stringify({ directoryId: ZERO_UUID, formatVersion: 99 }));
  expect(() => verify(dir)).toThrow("format 99");
  rmSync(join(dir, DIRECTORY_FILE));
  junk(join(dir, METADATA_FILE));
  failReadsAt(0);
  expect(() => verify(dir)).toThrow("--accept-loss");
  expect(openFilesIn(dir)).toEqual([]);
});

test.each([
  [false, 0],
  [false, 1],
  [true, 0],
  [true, 1],
])(
  "of a log in two shards, the later state counts, also at a start (recreated: %s, old shard rotated: %i)",
  (isRecreated, rotations) => {
    const moved = descriptor(LOG.partition, "compact");
    const local = threeFiles().commit({ type: "create", descriptor: descriptor(1, "compact") });
    if (rotations > 0) local.rotate();
    const name = basename(local.activeFile().path);
    const before = stoppedCopy(local);
    if (isRecreated) local.commit({ type: "remove", key: LOG.key });
    const dir = stoppedCopy(local.commit({ type: "create", descriptor: moved }));
    for (const each of [name, MARKER_FILE]) copyFileSync(join(before, each), join(dir, each));
    for (const { logs } of [verify(dir), startOn(dir)])
      expect(logs.map((log) => log.descriptor).filter(({ key }) => key === LOG.key)).toEqual([moved]);
    expect(inspectDirectory(dir, { hasPeers: true }).heads.flatMap(({ logs }) => logs)).toHaveLength(2);
  },
);
