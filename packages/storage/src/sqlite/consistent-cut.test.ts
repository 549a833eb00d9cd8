/** Backups of directories that are being written. Real files, real threads. */
import { existsSync, mkdirSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { buildBatch } from "@vitrine/protocol";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { makeBatch } from "../../test/sqlite/batches.ts";
import { compact } from "../../test/sqlite/compact.ts";
import { descriptor, freshDir, removeDir, type TestOptions, TestStore } from "../../test/sqlite/open-store.ts";
import {
  BACKUP_REPLY_FILE,
  BACKUP_REQUEST_FILE,
  readBackupMessage,
  writeBackupMessage,
} from "./backup/backup-pause.ts";
import { batchOf } from "./writing/batch-header.ts";
import { takeConsistentCut } from "./consistent-cut.ts";
import { DirectorySnapshot, type HeldFile } from "./backup/directory-snapshot.ts";

let root: string;
const opened: TestStore[] = [];
beforeEach(() => void (root = freshDir()));
afterEach(async () => {
  await Promise.all(opened.splice(0).map(({ disk }) => disk.abandon()));
  removeDir(root);
});

async function open(name: string, options: TestOptions = {}): Promise<TestStore> {
  const settings = { segmentBytes: 200_000, maintenanceIntervalMs: 5, indexesKeys: false, ...options };
  const store = await TestStore.open(join(root, name), settings);
  opened.push(store);
  return store;
}

async function restore(files: readonly HeldFile[], name: string): Promise<TestStore> {
  mkdirSync(join(root, name));
  for (const file of files) {
    await file.copyTo(join(root, name, file.name), () => {});
    file.release();
  }
  return open(name, { tailBytesMax: 0 });
}

const batch = (baseOffset: number) => makeBatch({ baseOffset, sizeBytes: 20_000 });
const upTo = (count: number) => Array.from({ length: count }, (_, offset) => offset);
const dataFiles = (name: string) => readdirSync(join(root, name)).filter((file) => /^data-.*\.db$/.test(file));
/** Otherwise such small files count as mostly dead, and are rewritten at unpredictable times. */
const NO_REWRITES = { copyForwardBelow: 0 };
const cutOf = async (name: string) => {
  const cut = await takeConsistentCut([join(root, name)], { isRunning: true, signal: new AbortController().signal });
  return cut.files.get(join(root, name))!;
};
const WAIT = { timeout: 20_000, interval: 2 };

test("L85 a cut is one instant of all directories, although its files are rotated and deleted before the copy", async () => {
  const [a, b] = await Promise.all([open("a"), open("b")]);
  const [first, second] = [descriptor(0), descriptor(1)];
  // Each write to b follows a write to a, so at any instant a has as many batches as b, or one more.
  let written = 0;
  const write = async () => {
    await a.append(first, batch(written));
    await b.append(second, batch(written++));
  };
  for (let count = 0; count < 25; count++) await write();
  const writing = new AbortController();
  const writer = (async () => {
    while (!writing.signal.aborted) await write();
  })();
  const dirs = [join(root, "a"), join(root, "b")];
  const cut = await takeConsistentCut(dirs, { isRunning: true, signal: writing.signal });
  writing.abort();
  await writer;
  for (let count = 0; count < 15; count++) await write();
  const [filesOfA, filesOfB] = [cut.files.get(dirs[0]!)!, cut.files.get(dirs[1]!)!];
  expect(filesOfA.filter(({ name, isLive }) => name.startsWith("data-") && !isLive)).not.toEqual([]);
  a.store.remove(first.key);
  await a.commit();
  await vi.waitFor(() => expect(filesOfA.filter(({ name }) => dataFiles("a").includes(name))).toEqual([]), WAIT);

  const [copyOfA, copyOfB] = await Promise.all([restore(filesOfA, "copy-a"), restore(filesOfB, "copy-b")]);
  const [inA, inB] = await Promise.all([copyOfA.offsets(first), copyOfB.offsets(second)]);
  expect([inA, inB]).toEqual([upTo(inA.length), upTo(inB.length)]);
  expect(inB.length).toBeGreaterThanOrEqual(25);
  expect(inA.length).toBeLessThanOrEqual(written - 15);
  expect([0, 1]).toContain(inA.length - inB.length);
  expect([copyOfA.disk.loaded.cleanShutdown, copyOfA.logger]).toEqual([true, []]);
});

test("L85 compaction before and after a capture does not mix old and new files", async () => {
  const store = await open("a", NO_REWRITES);
  const log = descriptor(0, "compact:-1:-1");
  for (const baseOffset of upTo(35)) {
    const record = { key: Uint8Array.of(baseOffset % 2), value: new Uint8Array(20_000), timestampMs: 1000 };
    await store.append(log, batchOf(buildBatch([record], { baseOffset, leaderEpoch: 0 })));
  }
  await compact(store, store.store.logs.get(log.key)!, 12, 1);
  const expected = await store.offsets(log);
  expect(expected).toEqual(upTo(35).slice(10));
  const files = await cutOf("a");
  const sealed = files.filter(({ name, isLive }) => name.startsWith("data-") && !isLive).map(({ name }) => name);
  expect(sealed).not.toEqual([]);
  await compact(store, store.store.logs.get(log.key)!, 35, 2);
  await vi.waitFor(() => expect(dataFiles("a").filter((name) => sealed.includes(name))).toEqual([]), WAIT);
  const copy = await restore(files, "copy");
  expect([await copy.offsets(log), copy.logger]).toEqual([expected, []]);
});

test("L85 a file that was sealed while an earlier backup read it is copied with its write-ahead log", async () => {
  const store = await open("a", NO_REWRITES);
  await store.append(descriptor(), batch(0));
  const earlier = await cutOf("a");
  for (const offset of upTo(15).slice(1)) await store.append(descriptor(), batch(offset));
  expect(statSync(join(root, "a", `${dataFiles("a").toSorted()[0]}-wal`)).size).toBeGreaterThan(0);
  expect(dataFiles("a").length).toBeGreaterThan(1);
  const files = await cutOf("a");
  for (const file of earlier) file.release();
  expect(await (await restore(files, "copy")).offsets(descriptor())).toEqual(upTo(15));
});

test("L85 a capture is not current after a commit, L86 a pause ends although its requester is gone", async () => {
  const store = await open("a", NO_REWRITES);
  await store.append(descriptor(), batch(0));
  const [request, reply] = [join(root, "a", BACKUP_REQUEST_FILE), join(root, "a", BACKUP_REPLY_FILE)];
  const snapshot = new DirectorySnapshot(join(root, "a"));
  snapshot.capture({ isRunning: true });
  expect(snapshot.isCurrent()).toBe(true);
  writeBackupMessage(request, { id: "gone", step: "prepare" });
  await vi.waitFor(() => expect(readBackupMessage(reply)?.step).toBe("prepare"), WAIT);
  writeBackupMessage(request, { id: "gone", step: "pause" });
  await vi.waitFor(() => expect(readBackupMessage(reply)?.step).not.toBe("prepare"), WAIT);
  await store.append(descriptor(), batch(1));
  expect([existsSync(request), existsSync(reply), snapshot.isCurrent()]).toEqual([false, false, false]);
  snapshot.release();
});
