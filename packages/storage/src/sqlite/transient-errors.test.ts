/** Transient errors, such as another connection's lock or a lack of space, do not fail the disk. */
import { existsSync, readdirSync, readlinkSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import Database from "better-sqlite3";
import { expect, test, vi } from "vitest";
import { makeBatch } from "../../test/sqlite/batches.ts";
import { descriptor, openInFreshDir } from "../../test/sqlite/open-store.ts";
import type { FromStorage } from "./transfer/messages.ts";
import { openDirectory } from "./recovery/open-directory.ts";
import { resolveOptions } from "./options.ts";
import { ShardFile } from "./files/shard-file.ts";

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));
const dataFiles = () =>
  readdirSync(dir)
    .filter((name) => /^data-.*\.db$/.test(name))
    .toSorted();

test("a change of retention class waits for a locked file, like any write", async () => {
  const store = await open();
  await store.append(descriptor(), makeBatch({ baseOffset: 0 }));
  const other = new Database(join(dir, dataFiles()[0]!));
  other.exec("BEGIN IMMEDIATE");
  setTimeout(() => other.exec("ROLLBACK").close(), 100);
  store.store.create(descriptor(0, "compact"));
  await store.commit();
  expect(store.logger).toEqual([]);
  expect(await store.offsets(descriptor())).toEqual([0]);
  expect(dataFiles()).toHaveLength(2);
});

test("maintenance is postponed while the active file is locked", async () => {
  const options = { segmentBytes: 160_000, maintenanceIntervalMs: 1_000_000 };
  const store = await open(options);
  await store.append(descriptor(1), makeBatch({ baseOffset: 0, sizeBytes: 10_000 }));
  for (let baseOffset = 0; baseOffset < 30; baseOffset++)
    await store.append(descriptor(), makeBatch({ baseOffset, sizeBytes: 10_000 }));
  store.store.logs.get(descriptor().key)!.setLogStartOffset(Offset(24));
  await store.commit();
  await store.close();
  const posted: FromStorage[] = [];
  const resolved = resolveOptions({ dir, durability: "fsync", ballastBytes: 0, freeBytesMin: 0, ...options });
  const { storage, lock } = openDirectory(resolved, (message) => posted.push(message));
  const other = new Database(join(dir, dataFiles().at(-1)!));
  other.exec("BEGIN IMMEDIATE");
  expect(storage.maintain()).toBe(false);
  expect(storage.failed).toBe(false);
  other.exec("ROLLBACK").close();
  expect(storage.maintain()).toBe(true);
  expect(posted.map(({ type }) => type)).not.toContain("failed");
  storage.shards.closeAll();
  storage.shards.marker.close();
  lock.close();
});

test("a clean shutdown on a full disk leaves the WALs, which contain all commits", async () => {
  const store = await open();
  await store.append(descriptor(), makeBatch({ baseOffset: 0 }));
  await store.disk.abandon();
  const resolved = resolveOptions({ dir, durability: "fsync", ballastBytes: 0, freeBytesMin: 0 });
  const { storage, lock } = openDirectory(resolved, () => {});
  const checkpoint = vi.spyOn(ShardFile.prototype, "checkpoint").mockImplementation(() => {
    throw new Database.SqliteError("database or disk is full", "SQLITE_FULL");
  });
  storage.shards.closeAll();
  checkpoint.mockRestore();
  storage.shards.marker.close();
  lock.close();
  expect(await (await open()).offsets(descriptor())).toEqual([0]);
});

// Uses /dev/full.
test("failing to record a clean shutdown is not fatal", async ({ skip }) => {
  skip(!existsSync("/dev/full"), "this system has no /dev/full");
  const store = await open();
  await store.append(descriptor(), makeBatch({ baseOffset: 0 }));
  symlinkSync("/dev/full", join(dir, "clean-shutdown.json"));
  await store.close();
  expect(store.events.map(({ type }) => type)).not.toContain("failed");
  expect(store.logger.join()).toMatch(/could not be recorded: Error: ENOSPC/);
});

test("a file whose creation failed on a full disk is not left open", ({ skip }) => {
  skip(!existsSync("/proc/self/fd"), "this system has no /proc/self/fd");
  const path = join(dir, "data-compact-000001.db");
  const options = { durability: "fsync", ephemeral: false, checkpointPages: 100, pagesMax: 5 } as const;
  const identity = { fileNo: 1, shard: "compact", createdMs: 0, nextPartitionId: 1 };
  expect(() => ShardFile.create(path, options, identity)).toThrow(/full/);
  const open = readdirSync("/proc/self/fd").map((fd) => {
    try {
      return readlinkSync(join("/proc/self/fd", fd));
    } catch {
      // The descriptor used for this listing is already closed.
      return "";
    }
  });
  expect(open.filter((name) => name.startsWith(path))).toEqual([]);
});
