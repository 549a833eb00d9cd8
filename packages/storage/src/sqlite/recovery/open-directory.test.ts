/**
 * The order of steps in opening a directory: nothing that a power failure could still lose is reported as durable. The
 * tests use real files and observe their syncs.
 */
import { copyFileSync, fdatasyncSync, fsyncSync, openSync, readdirSync, renameSync } from "node:fs";
import { basename, join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { descriptor, freshDir, removeDir, TestStore } from "../../../test/sqlite/open-store.ts";
import type { FromStorage } from "../transfer/messages.ts";
import { resolveOptions } from "../options.ts";

vi.mock("node:fs", { spy: true });
// Test files share modules, so reload these to pick up the file system spies.
vi.resetModules();
const { describeDirectory, openDirectory } = await import("./open-directory.ts");

let dir: string;
beforeEach(() => {
  dir = freshDir();
});
afterEach(() => removeDir(dir));

/** Creates the directory of a killed process, whose commits are only in the WAL. */
async function killedDirectory(): Promise<void> {
  const image = freshDir();
  const store = await TestStore.open(dir);
  for (let offset = 0; offset < 3; offset++) await store.append(descriptor(), makeBatch({ baseOffset: offset }));
  for (const name of readdirSync(dir)) copyFileSync(join(dir, name), join(image, name));
  await store.disk.abandon();
  removeDir(dir);
  dir = image;
}

/** Syncs and renames in order, by file name; the directory itself is ".". */
function watched(): string[] {
  const opened = vi.mocked(openSync).mock;
  const nameOf = (fd: number, order: number) => {
    const at = opened.results.findLastIndex(
      (result, i) => result.value === fd && opened.invocationCallOrder[i]! < order,
    );
    const path = String(opened.calls[at]?.[0]);
    return path === dir ? "." : basename(path);
  };
  const reported: [order: number, what: string][] = [];
  for (const { mock } of [vi.mocked(fdatasyncSync), vi.mocked(fsyncSync)])
    mock.calls.forEach(([fd], i) => {
      const order = mock.invocationCallOrder[i]!;
      reported.push([order, `sync ${nameOf(fd, order)}`]);
    });
  const renamed = vi.mocked(renameSync).mock;
  renamed.calls.forEach(([, to], i) =>
    reported.push([renamed.invocationCallOrder[i]!, `name ${basename(String(to))}`]),
  );
  return reported.toSorted(([a], [b]) => a - b).map(([, what]) => what);
}

test.each(["fsync", "os"] as const)(
  "L63: a killed process's commits are synced before they are reported as loaded (%s)",
  async (durability) => {
    await killedDirectory();
    vi.clearAllMocks();
    const posted: FromStorage[] = [];
    const options = resolveOptions({ dir, durability, ballastBytes: 0, freeBytesMin: 0 });
    const open = openDirectory(options, (message) => posted.push(message));
    const { storage, lock } = open;
    const order = watched();
    expect(describeDirectory(open).logs.map(({ logEndOffset }) => logEndOffset)).toEqual([3]);
    const wals = order.filter((what) => what.endsWith("-wal"));
    // With "os" durability, no sync is needed.
    expect(wals.toSorted()).toEqual(
      durability === "os" ? [] : ["sync data-delete_604800000_-1-000001.db-wal", "sync metadata.db-wal"],
    );
    // The marker refers to those commits, so it is synced after them and renamed last.
    expect(order.slice(wals.length)).toEqual(["sync durable-marker.new", "name durable-marker", "sync ."]);
    storage.shards.closeAll();
    storage.shards.marker.close();
    lock.close();
  },
);
