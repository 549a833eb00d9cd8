import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import Database from "better-sqlite3";
import { expect, onTestFinished, test, vi } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { KIB, LocalStorage, LOG, MIB, testDir } from "../../../test/sqlite/local-storage.ts";
import { descriptor } from "../../../test/sqlite/open-store.ts";
import { STAGING_FILE } from "../files/file-names.ts";
import { resolveOptions } from "../options.ts";
import type { Baseline } from "./entry-format.ts";
import { EntryWriter, type StagedOp } from "./entry-writer.ts";
import { readStagedFile, type StagedFile, stagedTail } from "./replay.ts";
import { commitAfterRing } from "./ring-indexer.ts";
import { Ring } from "./ring.ts";
import { lastStagedSequence, readStagedRows, removeStagingFile, StagingFile } from "./staging-file.ts";

/** Entry n appends offset n to the test's log and to one that was removed. */
function entry(sequence: number, files: Baseline["files"] | null = null, indexedSequence = 0): Buffer {
  const batch = makeBatch({ baseOffset: sequence });
  const ops = [LOG, descriptor(1)].map(({ key }): StagedOp => ({ type: "append", key, batch }));
  const bytes = Buffer.alloc(KIB);
  return bytes.subarray(0, new EntryWriter(bytes).write(0, { sequence, indexedSequence, files, ops }));
}

function stage(dir: string, entries: readonly Buffer[]): StagedFile {
  const file = new StagingFile(resolveOptions({ dir, durability: "os" }));
  for (const [at, bytes] of entries.entries()) file.append(at + 1, bytes, 0);
  file.close();
  return readStagedFile(dir);
}

test.each([
  { file: {}, indexed: 0, inFile: 0, offsets: [1, 2, 3] },
  { file: {}, indexed: 1, inFile: 0, offsets: [2, 3] },
  { file: {}, indexed: 0, inFile: 2, offsets: [3] },
  { file: { fileNo: 1, commits: 9 }, indexed: 0, inFile: 0, offsets: [1, 2, 3] },
  { file: { commits: 2 }, indexed: 0, inFile: 0, offsets: [] },
  { file: { fileNo: 3 }, indexed: 0, inFile: 0, offsets: [] },
])(
  "a file gets the entries that it lacks, unless it is behind their baseline: %j (L92)",
  ({ file, indexed, offsets, ...given }) => {
    const local = new LocalStorage().rotate();
    const { shard } = Object.assign(local.activeFile(), { stagedSequence: given.inFile });
    const files = [shard, "lost"].map((name) => ({ shard: name, fileNo: 2, commits: 1, ...file }));
    const staged = stage(local.dir, [entry(1), entry(2), entry(3, files, indexed)]);
    const { entries, outdatedShards } = stagedTail(staged, local.shards, local.storage.writer.logs);
    local.storage.replay(entries!);
    expect([local.baseOffsets(), local.storage.baseline.sequence, staged.lastSequence]).toEqual([offsets, 3, 3]);
    expect(outdatedShards).toEqual(offsets.length === 0 ? [shard, "lost"] : ["lost"]);
  },
);

test("a staging file that is missing, empty or without its table has no entries, and keeps its WAL", () => {
  const { dir, shards } = new LocalStorage();
  const path = join(dir, STAGING_FILE);
  const nothing = { lastSequence: 0, damage: null };
  expect(stagedTail(readStagedFile(dir), shards, new Map())).toEqual({ entries: null, outdatedShards: [] });
  for (const suffix of ["", "-wal", "-shm"]) writeFileSync(path + suffix, suffix);
  expect([readStagedFile(dir), existsSync(`${path}-wal`)]).toMatchObject([nothing, true]);
  removeStagingFile(dir);
  expect(readdirSync(dir).filter((name) => name.startsWith(STAGING_FILE))).toEqual([]);
  const db = new Database(path).exec("PRAGMA user_version = 1");
  expect([readStagedFile(dir), lastStagedSequence(db)]).toMatchObject([nothing, null]);
  db.close();
});

test("a staging commit deletes the rows that are indexed (L94)", () => {
  const dir = testDir();
  const file = new StagingFile(resolveOptions({ dir, durability: "os" }));
  const rows = [0, 0, 1, 3].map((indexed, at) => {
    file.append(at + 1, entry(at + 1), indexed);
    return Array.from(readStagedRows(dir), ({ sequence }) => sequence);
  });
  file.close();
  expect([rows, readdirSync(dir)]).toEqual([[[1], [1, 2], [2, 3], [4]], [STAGING_FILE]]);
});

test.each([
  { platform: "darwin", durability: "fsync", ephemeral: false, synchronous: 1, fullSync: 1 },
  { platform: "darwin", durability: "os", ephemeral: true, synchronous: 0, fullSync: 0 },
  { platform: "linux", durability: "fsync", ephemeral: false, synchronous: 1, fullSync: 0 },
] as const)(
  "the staging file has a WAL of 2 MiB, and syncs as configured: %j",
  ({ platform, synchronous, fullSync, ...options }) => {
    onTestFinished(() => void vi.restoreAllMocks());
    vi.spyOn(process, "platform", "get").mockReturnValue(platform);
    const prepare = vi.spyOn(Database.prototype, "prepare");
    const file = new StagingFile(resolveOptions({ dir: testDir(), ...options }));
    const db = prepare.mock.contexts[0] as Database.Database;
    const sizes = { page_size: 2048, wal_autocheckpoint: 1024, journal_size_limit: 8 * MIB, cache_size: -512 };
    const expected = Object.entries({
      ...sizes,
      journal_mode: "wal",
      busy_timeout: 100,
      synchronous,
      checkpoint_fullfsync: fullSync,
    });
    expect(expected.map(([name]) => [name, db.pragma(name, { simple: true })])).toEqual(expected);
    file.close();
  },
);

test("the ring's space is freed only by a commit that succeeds, and an empty ring needs none", () => {
  const local = new LocalStorage();
  const ring = new Ring();
  const recordIndexed = vi.spyOn(local.shards.marker, "recordIndexed");
  commitAfterRing(local.storage, ring, []);
  // The second entry repeats an offset, which fails the directory.
  for (const unindexedBytes of [0, entry(1).length]) {
    ring.publish(ring.written, entry(1).copy(ring.bytes, ring.written));
    commitAfterRing(local.storage, ring, []);
    expect(ring.unindexedBytes).toBe(unindexedBytes);
  }
  expect(local.posted("committed").slice(1)).toMatchObject([
    { ticket: 0, baseline: { sequence: 1 }, stats: { bytes: 0 } },
  ]);
  expect(recordIndexed.mock.calls).toEqual([[1]]);
});
