import { existsSync, readdirSync, truncateSync, writeFileSync } from "node:fs";
import { expect, test, vi } from "vitest";
import { failing, LocalStorage, LOG, MIB, numbers } from "../../../test/sqlite/local-storage.ts";
import { LockWait } from "../disk/foreign-locks.ts";
import { ShardFile } from "./shard-file.ts";
import { listDataFiles } from "./shards.ts";

const fileNosOf = (files: readonly { readonly fileNo: number }[]) => files.map(({ fileNo }) => fileNo);
const namesOf = ({ dir }: LocalStorage, fileNo: number) =>
  readdirSync(dir).filter((name) => name.includes(`0${fileNo}.db`));

test("beyond 16 active files, new retention classes share one", () => {
  const { shards } = new LocalStorage();
  const shardOf = (name: number) => shards.writable(shards.shardFor(LOG.key, String(name)), 1).shard;
  expect([...numbers(0, 16), 0].map(shardOf)).toEqual([...numbers(0, 14).map(String), "mixed", "mixed", "0"]);
});

test("files are listed in order, and the last eight sealed files that were opened stay open", () => {
  const local = new LocalStorage();
  const { shards } = local;
  shards.writable("z", 1);
  for (let count = 0; count < 9; count++) local.rotate();
  expect([shards.active, shards.sealedFiles, listDataFiles(local.dir)].map(fileNosOf)).toEqual([
    [0, 2, 11],
    [1, ...numbers(3, 11)],
    numbers(1, 12).toReversed(),
  ]);
  const opened = shards.sealedFiles.map(({ fileNo }) => shards.file(fileNo)!);
  expect(shards.file(3)).toBe(opened[1]);
  expect(shards.sealedCommits(4)).toBe(1);
  shards.markDamaged(5, "injected");
  shards.setAside(6);
  shards.unlink(7);
  expect(fileNosOf(opened.filter(({ db }) => db.open))).toEqual([3, 8, 9, 10]);
  expect([1, 4, 6, 7].map((fileNo) => shards.file(fileNo)?.db.open)).toEqual([true, true, undefined, undefined]);
  const all = [...opened, ...shards.active];
  shards.closeAll();
  expect([all.filter(({ db }) => db.open), shards.active, shards.isActive(0)]).toEqual([[], [], false]);
});

test("a new file continues its predecessor's staged sequence, which is then complete without its journals", () => {
  const local = new LocalStorage();
  const { shards } = local;
  const sealed: string[] = [];
  shards.whenSealed((path) => sealed.push(path));
  const record = vi.spyOn(shards.marker, "record");
  const files = [9, 0].map((stagedSequence) => shards.create("a", { nextPartitionId: 1, stagedSequence }));
  expect([files[1]!.stagedSequence, sealed, namesOf(local, 2)]).toEqual([9, [files[0]!.path], ["data-a-000002.db"]]);
  expect(fileNosOf(record.mock.calls.flat())).toEqual([2, 3]);
  expect(() => shards.activeFile(2)).toThrow("2");
  expect(() => shards.create("a", { nextPartitionId: 1 }, failing("SQLITE_FULL"))).toThrow("injected");
  expect([namesOf(local, 4), shards.isActive(3)]).toEqual([[], true]);
});

test.each(["SQLITE_FULL", "SQLITE_CORRUPT"])(
  "a WAL whose checkpoint fails with %s stays tracked, and is synced",
  (code) => {
    const local = new LocalStorage();
    const forget = vi.spyOn(local.shards.marker, "forget");
    const sync = vi.spyOn(ShardFile.prototype, "sync").mockImplementation(() => {});
    vi.spyOn(local.activeFile(), "checkpoint").mockImplementation(failing(code));
    vi.spyOn(local.rotate().rotate().activeFile(), "checkpoint").mockImplementation(failing(code));
    local.shards.unlink(1);
    local.shards.closeAll();
    expect(forget.mock.calls).toEqual([[2], [1]]);
    expect(sync.mock.contexts).toMatchObject([{ fileNo: 3 }]);
  },
);

test("a query tolerates only damage, and only in a sealed file", () => {
  const local = new LocalStorage().rotate().rotate();
  const { shards } = local;
  expect(() => shards.query(3, failing("SQLITE_CORRUPT"))).toThrow("injected");
  expect(() => shards.query(1, failing("SQLITE_BUSY"))).toThrow("injected");
  expect([shards.query(1, failing("SQLITE_CORRUPT")), shards.isDamaged(1)]).toEqual([null, true]);
  truncateSync(shards.pathOf(2), shards.sealedBytes(2) - 4096);
  expect([shards.query(2, ({ commits }) => commits), shards.sealedCommits(2)]).toEqual([1, -1]);
});

test("only a sealed file can be deleted, with its journals and indexes", async () => {
  const local = new LocalStorage().rotate();
  const { shards } = local;
  for (const suffix of ["-wal", "-shm", "-journal", "-keys", "-keys-new"]) writeFileSync(shards.pathOf(1) + suffix, "");
  shards.markDamaged(1, "injected");
  expect(() => shards.unlink(2)).toThrow(shards.pathOf(2));
  for (const fileNo of [1, 1]) shards.unlink(fileNo);
  await expect.poll(() => namesOf(local, 1), { interval: 1 }).toEqual([]);
  expect([shards.isDamaged(1), shards.sealedBytes(1), local.storage.failed]).toEqual([false, 0, false]);
});

test("start-up keeps only the finished key indexes of sealed files (L81)", () => {
  const { shards, dir } = new LocalStorage().rotate();
  const paths = [1, 2].flatMap((fileNo) => ["-keys", "-keys-new"].map((suffix) => shards.pathOf(fileNo) + suffix));
  for (const path of paths) writeFileSync(path, "");
  shards.closeAll();
  shards.openAll([shards.files.get(2)!], 5, new LockWait({ dir, lockWaitMs: 0 }, () => {}));
  expect([paths.filter(existsSync), shards.writable("a", 1).fileNo]).toEqual([[paths[0]], 6]);
});

test("a new file has the page size that its predecessor's batches call for, and a failed write is not hidden", () => {
  const local = new LocalStorage();
  local.activeFile().recordBatch(4 * MIB);
  expect(local.rotate().activeFile().db.pragma("page_size", { simple: true })).toBe(32_768);
  vi.spyOn(local.activeFile(), "checkpoint").mockImplementation(failing("SQLITE_IOERR_WRITE"));
  expect(() => local.rotate()).toThrow("injected");
});
