import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import Database from "better-sqlite3";
import { expect, onTestFinished, test, vi } from "vitest";
import { KIB, MIB, testDir } from "../../../test/sqlite/local-storage.ts";
import { CorruptData } from "../disk/disk-errors.ts";
import { CommitSync } from "../writing/commit-sync.ts";
import type { JournalKind } from "./journal-choice.ts";
import { checkSqliteVersion, type FileOptions, ShardFile } from "./shard-file.ts";

const OPTIONS = { durability: "os", ephemeral: false, checkpointPages: 400, pagesMax: 0 } as const;
const IDENTITY = { fileNo: 3, shard: "a", createdMs: 5, nextPartitionId: 7 };

function closedLater(file: ShardFile): ShardFile {
  onTestFinished(() => file.close());
  return file;
}

function create(identity: { journal?: JournalKind; pageBytes?: number } = {}, options: Partial<FileOptions> = {}) {
  return closedLater(
    ShardFile.create(join(testDir(), "a.db"), { ...OPTIONS, ...options }, { ...IDENTITY, ...identity }),
  );
}

function commit(file: ShardFile, sizeBytes = 0, ...counts: [number?, number?]): number {
  file.begin();
  file.recordBatch(sizeBytes);
  return file.commit(...counts);
}

function expectPragmas({ db }: ShardFile, expected: Record<string, number | string>): void {
  expect(Object.keys(expected).map((name) => [name, db.pragma(name, { simple: true })])).toEqual(
    Object.entries(expected),
  );
}

const CHECKS = { trusted_schema: 0, cell_size_check: 1 };
const WAL = { ...CHECKS, journal_mode: "wal", synchronous: 1, busy_timeout: 0, cache_size: -4096 };
const ROLLBACK = { ...CHECKS, journal_mode: "persist", synchronous: 2, busy_timeout: 100, cache_size: -8192 };

test("SQLite versions up to 3.51.2 are rejected", () => {
  const versions = ["2.99.9", "3.50.9", "3.51", "3.51.2", "3.51.3", "3.52.0", "4.0.0"];
  expect(versions.filter((version) => checkSqliteVersion(version) === null)).toEqual(versions.slice(4));
});

test("each journal has the settings that make it durable and bound its size", () => {
  expectPragmas(create(), {
    ...WAL,
    page_size: 4096,
    wal_autocheckpoint: 4000,
    journal_size_limit: 32 * MIB,
    temp_store: 2,
  });
  expectPragmas(create({ journal: "rollback", pageBytes: 16_384 }), { ...ROLLBACK, wal_autocheckpoint: 1000 });
  expectPragmas(create({}, { ephemeral: true, pagesMax: 99 }), { synchronous: 0, max_page_count: 99 });
});

test.each([
  ["darwin", "fsync", 1],
  ["darwin", "os", 0],
  ["linux", "fsync", 0],
] as const)("on %s with %s durability, F_FULLFSYNC is %d", (platform, durability, fullfsync) => {
  const spy = vi.spyOn(process, "platform", "get").mockReturnValue(platform);
  onTestFinished(() => spy.mockRestore());
  expectPragmas(create({}, { durability }), { fullfsync, checkpoint_fullfsync: fullfsync });
});

test.each([
  ["wal", "fsync", [false, false]],
  ["wal", "os", []],
  ["rollback", "fsync", []],
] as const)(
  "only a WAL with fsync durability is synced, after each commit: %s, %s",
  (journal, durability, expected) => {
    const file = create({ journal }, { durability });
    const inTransaction: boolean[] = [];
    const spy = vi
      .spyOn(CommitSync.prototype, "sync")
      .mockImplementation(() => void inTransaction.push(file.db.inTransaction));
    onTestFinished(() => spy.mockRestore());
    commit(file);
    file.begin();
    file.commitSealed();
    expect(inTransaction).toEqual(expected);
  },
);

test.each(["wal", "rollback"] as const)("a file with a %s journal stores counters that never decrease", (journal) => {
  const file = create({ journal });
  expect(file.initialBytes).toBe(statSync(file.path).size);
  expect([commit(file, 100, 9, 4), commit(file, 30, 8, 3)]).toEqual([100, 30]);
  file.close();
  const stored = { ...IDENTITY, commits: 3, nextPartitionId: 9, stagedSequence: 4, initialBytes: 0 };
  expect(closedLater(ShardFile.openSealed(file.path, OPTIONS))).toMatchObject({ ...stored, journal });
  const active = closedLater(ShardFile.open(file.path, OPTIONS));
  expect(active).toMatchObject({ ...stored, journal: "wal", wantedJournal: "wal" });
  expectPragmas(active, WAL);
  expectPragmas(closedLater(ShardFile.openDamaged(file.path, OPTIONS)), { ...CHECKS, cache_size: -1024 });
});

test.each([
  [4096, 8192, 511, 4096, false],
  [4096, 8192, 512, 16_384, true],
  [4096, 128 * KIB, 32, 32_768, true],
  [16_384, 128 * KIB, 32, 32_768, false],
  [16_384, 8191, 513, 4096, false],
])(
  "pages of %d with batches of %d bytes, %d times, call for pages of %d",
  (pageBytes, sizeBytes, count, ...expected) => {
    const file = create({ pageBytes });
    for (let at = 0; at < count; at++) file.recordBatch(sizeBytes);
    expect([file.wantedPageBytes, file.hasOutgrownPages]).toEqual(expected);
  },
);

test("a reader postpones the switch to a WAL, and makes a checkpoint incomplete", () => {
  const file = create({ journal: "rollback" });
  file.db.pragma("busy_timeout=0");
  const reader = new Database(file.path).exec("BEGIN; SELECT * FROM meta");
  file.beginWal();
  expect(file.journal).toBe("rollback");
  reader.exec("COMMIT");
  file.beginWal();
  expect([file.journal, existsSync(`${file.path}-journal`)]).toEqual(["wal", false]);
  commit(file);
  reader.exec("BEGIN; SELECT * FROM meta");
  expect(file.checkpoint("TRUNCATE")).toBe(false);
  commit(file);
  expect(file.checkpoint("PASSIVE")).toBe(false);
  reader.close();
  expect(file.checkpoint("PASSIVE")).toBe(true);
});

test("a locked file, or one without its meta row, is rejected and not left open", () => {
  const file = create();
  file.begin();
  expect(() => ShardFile.open(file.path, OPTIONS)).toThrow(expect.objectContaining({ code: "SQLITE_BUSY" }));
  file.db.exec("DELETE FROM meta; COMMIT");
  for (const open of ["openSealed", "openDamaged"] as const)
    for (const path of [file.path, `${file.path}.missing`])
      expect(() => ShardFile[open](path, OPTIONS)).toThrow(CorruptData);
  file.close();
  // The last connection deletes the WAL.
  expect(existsSync(`${file.path}-wal`)).toBe(false);
});
