/** Large commits go to a file without a write-ahead log. Tests how other readers and writers behave on that file. */
import { closeSync, copyFileSync, existsSync, mkdirSync, openSync, readdirSync, readSync, statSync } from "node:fs";
import { join } from "node:path";
import Database from "better-sqlite3";
import { expect, test, vi } from "vitest";
import { makeBatch } from "../../test/sqlite/batches.ts";
import { descriptor, freshDir, openInFreshDir, removeDir, type TestStore } from "../../test/sqlite/open-store.ts";
import {
  BACKUP_REPLY_FILE,
  BACKUP_REQUEST_FILE,
  readBackupMessage,
  writeBackupMessage,
} from "./backup/backup-pause.ts";
import { takeConsistentCut } from "./consistent-cut.ts";

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));

const LARGE_BYTES = 1_100_000;
/** A journal change needs sixteen commits and a quarter of the file size limit. */
const OPTIONS = { segmentBytes: 40_000_000, maintenanceIntervalMs: 5 };
const offsetsUntil = (end: number) => Array.from({ length: end }, (_, offset) => offset);

function newestFile(): string {
  const names = readdirSync(dir).filter((name) => /^data-.*\.db$/.test(name));
  return join(dir, names.toSorted().at(-1)!);
}

/** Reads the file header (https://www.sqlite.org/fileformat2.html, 1.3.2). */
function hasWal(path: string): boolean {
  const fd = openSync(path, "r");
  try {
    const header = Buffer.alloc(20);
    readSync(fd, header, 0, 20, 0);
    return header[18] === 2;
  } finally {
    closeSync(fd);
  }
}

async function append(store: TestStore, from: number, until: number, sizeBytes = LARGE_BYTES): Promise<void> {
  for (let baseOffset = from; baseOffset < until; baseOffset++)
    await store.append(descriptor(), makeBatch({ baseOffset, sizeBytes }));
}

/** A store whose newest file has a rollback journal and holds some of the batches. */
async function openWithLargeCommits(): Promise<{ store: TestStore; end: number; path: string }> {
  const store = await open(OPTIONS);
  let end = 0;
  let path: string;
  await append(store, end, ++end);
  do {
    path = newestFile();
    // Once this commit completes, the new file is fully created.
    await append(store, end, ++end);
  } while (hasWal(path));
  return { store, end, path };
}

test("L83: with large commits each batch is written once, and read while others are written", async () => {
  const { store, end, path } = await openWithLargeCommits();
  const sizeBytes = statSync(path).size;
  const writing = append(store, end, end + 10);
  expect((await store.offsets(descriptor())).slice(0, end)).toEqual(offsetsUntil(end));
  await writing;
  expect(newestFile()).toBe(path);
  expect(existsSync(`${path}-wal`)).toBe(false);
  expect(statSync(path).size - sizeBytes).toBeGreaterThan(10 * LARGE_BYTES);
  expect(await store.offsets(descriptor())).toEqual(offsetsUntil(end + 10));
});

test("L83: with small commits the same file has a write-ahead log again", async () => {
  const { store, end: from, path } = await openWithLargeCommits();
  let end = from;
  while (!hasWal(path)) await append(store, end, ++end, 200);
  await append(store, end, ++end, 200);
  expect(newestFile()).toBe(path);
  expect(existsSync(`${path}-journal`)).toBe(false);
  expect(await store.offsets(descriptor())).toEqual(offsetsUntil(end));
});

test("L83: a long-running reader of a rollback-journal file does not block commits", async () => {
  const { store, end: from, path } = await openWithLargeCommits();
  const end = from + 3;
  await append(store, from, end);
  const other = new Database(path, { readonly: true });
  const rows = other.prepare("SELECT id FROM batches").iterate();
  rows.next();
  await append(store, end, end + 2);
  expect(store.logger).toEqual([]);
  expect(newestFile()).not.toBe(path);
  expect(hasWal(newestFile())).toBe(true);
  expect([...rows].length).toBeGreaterThanOrEqual(3);
  other.close();
  expect(await store.offsets(descriptor())).toEqual(offsetsUntil(end + 2));
});

/** Simulates a crash during a commit: the journal is complete, and the file is partly written. */
function tearCommit(path: string): void {
  const torn = new Database(path);
  torn.pragma("journal_mode=PERSIST");
  torn.pragma("cache_size=1");
  torn.exec("BEGIN IMMEDIATE; UPDATE partitions SET log_end = 1; UPDATE batches SET crc = 0, bytes = zeroblob(9)");
  const image = freshDir();
  for (const suffix of ["", "-journal"]) copyFileSync(`${path}${suffix}`, join(image, `db${suffix}`));
  torn.exec("ROLLBACK").close();
  for (const suffix of ["", "-journal"]) copyFileSync(join(image, `db${suffix}`), `${path}${suffix}`);
  removeDir(image);
}

test("L86: a node switches to a write-ahead log before a backup first reads its files", async () => {
  const { path } = await openWithLargeCommits();
  writeBackupMessage(join(dir, BACKUP_REQUEST_FILE), { id: "backup", step: "prepare" });
  const replied = () => expect(readBackupMessage(join(dir, BACKUP_REPLY_FILE))?.step).toBe("prepare");
  await vi.waitFor(replied, { timeout: 20_000, interval: 2 });
  expect(hasWal(path)).toBe(true);
});

test("L85: a node that crashed during a commit is backed up without that commit", async () => {
  const { store, end, path } = await openWithLargeCommits();
  await store.disk.abandon();
  tearCommit(path);
  const cut = await takeConsistentCut([dir], { isRunning: false, signal: new AbortController().signal });
  const copy = join(dir, "copy");
  mkdirSync(copy);
  for (const file of cut.files.get(dir)!)
    await file.copyTo(join(copy, file.name), () => {}).finally(() => file.release());
  expect(await (await open({ dir: copy })).offsets(descriptor())).toEqual(offsetsUntil(end));
});

test("L83: a commit interrupted by a crash is rolled back at the next start", async () => {
  const { store, end, path } = await openWithLargeCommits();
  await store.disk.abandon();
  tearCommit(path);
  const after = await open();
  expect(after.store.cleanShutdown).toBe(true);
  expect(await after.offsets(descriptor())).toEqual(offsetsUntil(end));
});

test("L83: a reader of a rollback-journal file does not prevent startup", async () => {
  const { store, end, path } = await openWithLargeCommits();
  await store.disk.abandon();
  const other = new Database(path, { readonly: true });
  const rows = other.prepare("SELECT id FROM batches").iterate();
  rows.next();
  const after = await open(OPTIONS);
  expect(hasWal(path)).toBe(false);
  rows.return?.();
  other.close();
  let next = end;
  while (!hasWal(path)) await append(after, next, ++next, 200);
  expect(await after.offsets(descriptor())).toEqual(offsetsUntil(next));
});
