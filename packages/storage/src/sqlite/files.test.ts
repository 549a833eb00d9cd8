/**
 * The placement of data in files: rotation, retention by unlinking, copying forward, truncation across files, searches
 * and a full disk.
 */
import { existsSync, mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import Database from "better-sqlite3";
import { describe, expect, test } from "vitest";
import { makeBatch } from "../../test/sqlite/batches.ts";
import { descriptor, openInFreshDir, type TestOptions, TestStore } from "../../test/sqlite/open-store.ts";

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));

const SIZE = 10_000;
/** The schema, and one page for each table and index. */
const EMPTY_FILE_BYTES = 19 * 4096;
/** About eight batches per file. */
const SMALL: TestOptions = { segmentBytes: 164_096, maintenanceIntervalMs: 500 };

const batches = (from: number, until: number) =>
  Array.from({ length: until - from }, (_, i) => makeBatch({ baseOffset: from + i, sizeBytes: SIZE }));
const range = (from: number, until: number) => Array.from({ length: until - from }, (_, i) => from + i);
const dataFiles = () =>
  readdirSync(dir)
    .filter((name) => /^data-.*\.db$/.test(name))
    .toSorted();
const dataBytes = () =>
  dataFiles().reduce((sum, name) => sum + (statSync(join(dir, name), { throwIfNoEntry: false })?.size ?? 0), 0);
const logOf = (store: TestStore, partition = 0) => store.store.logs.get(descriptor(partition).key)!;

/** Appends one batch per write batch, so that files are rotated in between. */
async function fill(store: TestStore, from: number, until: number, partition = 0): Promise<void> {
  for (const batch of batches(from, until)) await store.append(descriptor(partition), batch);
}

/** Waits until file maintenance has satisfied the condition. */
async function whenFiles(done: () => boolean): Promise<void> {
  while (!done()) await new Promise((resolve) => setTimeout(resolve, 20));
}

test("B59 a report that cannot be processed fails the log directory", async () => {
  const store = await open();
  const events: string[] = [];
  store.store.onEvent((event) => {
    events.push(event.type);
    if (event.type === "committed") throw new TypeError("cannot read this");
  });
  store.store.create(descriptor());
  store.store.submitWrites({ checkpoint: true });
  await store.until(() => events.includes("failed"));
  expect(store.store.health.state).toBe("offline");
  expect(store.logger.at(-1)).toMatch(/could not be processed: TypeError: cannot read this/);
});

describe("files", () => {
  test("a shard is rotated by size, and reads span files, even after a restart", async () => {
    const store = await open(SMALL);
    await fill(store, 0, 40);
    expect(dataFiles().length).toBeGreaterThan(2);
    expect(await store.offsets(descriptor())).toEqual(range(0, 40));
    await store.disk.abandon();
    const again = await open(SMALL);
    expect(logOf(again).sizeBytes).toBe(40 * SIZE);
    expect(await again.offsets(descriptor(), 7)).toEqual(range(7, 40));
    const read = await again.query((id) =>
      logOf(again).readCold(id, { from: Offset(0), upTo: Offset(40), maxBytes: 25 * SIZE }),
    );
    expect(read).toHaveProperty("batches.length", 25);
    await fill(again, 40, 45);
    expect(await again.offsets(descriptor(), 30)).toEqual(range(30, 45));
  });

  test.each([
    { sizeBytes: 100_000, pageBytes: 16_384 },
    { sizeBytes: 300_000, pageBytes: 32_768 },
  ])("batches of $sizeBytes bytes cause one rotation to a file with large pages", async ({ sizeBytes, pageBytes }) => {
    const store = await open();
    for (let baseOffset = 0; baseOffset < 90; baseOffset++)
      await store.append(descriptor(), makeBatch({ baseOffset, sizeBytes }));
    const pagesOf = (name: string) => {
      const db = new Database(join(dir, name), { readonly: true });
      const bytes = db.pragma("page_size", { simple: true });
      db.close();
      return bytes;
    };
    expect(dataFiles().map(pagesOf)).toEqual([4096, pageBytes]);
    expect(await store.offsets(descriptor())).toEqual(range(0, 90));
    await store.disk.abandon();
    const again = await open();
    expect(await again.offsets(descriptor(), 44)).toEqual(range(44, 90));
  });

  test("the WAL is checkpointed in the background, long before a commit would checkpoint it", async () => {
    const store = await open();
    const log = store.store.create(descriptor());
    await store.commit();
    const size = () => statSync(join(dir, dataFiles()[0]!)).size;
    // A commit checkpoints at 16 MB, and this writes at most 12 MB.
    for (let i = 0; i < 120 && size() < 1_000_000; i++) {
      for (let k = 0; k < 16; k++) log.append(makeBatch({ baseOffset: i * 16 + k, sizeBytes: 6_000 }));
      await store.commit();
    }
    expect(size()).toBeGreaterThan(1_000_000);
    await store.close();
    expect(readdirSync(dir).filter((name) => name.endsWith("-wal"))).toEqual([]);
  });

  test("the log start offset moves immediately, and files below it are deleted", async () => {
    const store = await open(SMALL);
    await fill(store, 0, 40);
    const before = dataBytes();
    logOf(store).setLogStartOffset(Offset(29));
    await store.commit();
    expect(logOf(store).sizeBytes).toBe(11 * SIZE);
    expect(await store.offsets(descriptor())).toEqual(range(29, 40));
    expect(
      await store.query((id) => logOf(store).readCold(id, { from: Offset(28), upTo: Offset(40), maxBytes: 1 })),
    ).toMatchObject({
      error: "OFFSET_OUT_OF_RANGE",
    });
    await whenFiles(() => dataBytes() < before / 2);
    expect(await store.offsets(descriptor())).toEqual(range(29, 40));
    await store.disk.abandon();
    const again = await open(SMALL);
    expect([logOf(again).logStartOffset, logOf(again).sizeBytes]).toEqual([29, 11 * SIZE]);
    expect(await again.offsets(descriptor())).toEqual(range(29, 40));
  });

  test("a deleted topic's space is freed, and its name can be reused", async () => {
    const store = await open(SMALL);
    await fill(store, 0, 30, 0);
    await fill(store, 0, 3, 1);
    store.store.remove(descriptor(0).key);
    await store.commit();
    await fill(store, 3, 20, 1);
    // 370 KB of 500 KB are dead. One full file, the active file and data that is not worth copying remain.
    await whenFiles(() => dataBytes() < 24.5 * SIZE + 3 * EMPTY_FILE_BYTES);
    expect(await store.offsets(descriptor(1))).toEqual(range(0, 20));
    await fill(store, 0, 2, 0);
    expect(await store.offsets(descriptor(0))).toEqual([0, 1]);
    await store.disk.abandon();
    const again = await open(SMALL);
    expect(await again.offsets(descriptor(0))).toEqual([0, 1]);
    expect(await again.offsets(descriptor(1))).toEqual(range(0, 20));
  });

  test("a mostly dead file is copied forward and deleted", async () => {
    const store = await open(SMALL);
    // One batch of a quiet partition among those of a busy one.
    await fill(store, 0, 1, 1);
    await fill(store, 0, 30, 0);
    const first = dataFiles()[0]!;
    logOf(store).setLogStartOffset(Offset(30));
    await store.commit();
    await whenFiles(() => !dataFiles().includes(first) && dataBytes() < 10 * SIZE + 300_000);
    expect(await store.readAll(descriptor(1))).toEqual(batches(0, 1));
    await fill(store, 1, 12, 1);
    expect(await store.offsets(descriptor(1))).toEqual(range(0, 12));
    await store.close();
    const again = await open(SMALL);
    expect(again.store.cleanShutdown).toBe(true);
    expect(await again.readAll(descriptor(1))).toEqual(batches(0, 12));
    expect(logOf(again, 1).sizeBytes).toBe(12 * SIZE);
  });

  test("a truncation spans files, and new batches reuse its offsets", async () => {
    const store = await open(SMALL);
    await fill(store, 0, 30);
    logOf(store).truncateTo(Offset(4), { unclean: true });
    await store.commit();
    expect([logOf(store).logEndOffset, logOf(store).sizeBytes]).toEqual([4, 4 * SIZE]);
    const others = range(4, 20).map((baseOffset) => makeBatch({ baseOffset, epoch: 1, sizeBytes: SIZE + 1 }));
    for (const batch of others) await store.append(descriptor(), batch);
    const expected = [...batches(0, 4), ...others];
    expect(await store.readAll(descriptor())).toEqual(expected);
    await store.disk.abandon();
    const again = await open(SMALL);
    expect(await again.readAll(descriptor())).toEqual(expected);
    expect(logOf(again).sizeBytes).toBe(4 * SIZE + 16 * (SIZE + 1));
    expect(logOf(again).epochs.entries).toEqual([
      { epoch: 0, startOffset: 0 },
      { epoch: 1, startOffset: 4 },
    ]);
  });

  test("a fully truncated log does not return its old batches at the same offsets", async () => {
    const store = await open(SMALL);
    await fill(store, 0, 20);
    logOf(store).truncateFullyAndStartAt(Offset(10));
    await store.append(descriptor(), makeBatch({ baseOffset: 12, epoch: 2 }));
    expect(await store.readAll(descriptor())).toEqual([makeBatch({ baseOffset: 12, epoch: 2 })]);
    await store.disk.abandon();
    const again = await open(SMALL);
    expect(await again.readAll(descriptor())).toEqual([makeBatch({ baseOffset: 12, epoch: 2 })]);
    expect([logOf(again).logStartOffset, logOf(again).logEndOffset]).toEqual([10, 13]);
  });

  test("a changed retention class moves the log to another shard and back", async () => {
    const store = await open(SMALL);
    await fill(store, 0, 3);
    for (const [retentionClass, from] of [
      ["compact", 3],
      ["delete:604800000:-1", 6],
    ] as const) {
      store.store.create(descriptor(0, retentionClass));
      await store.commit();
      for (const batch of batches(from, from + 3)) await store.append(descriptor(0, retentionClass), batch);
    }
    expect(await store.readAll(descriptor())).toEqual(batches(0, 9));
    logOf(store).truncateTo(Offset(2), { unclean: true });
    await store.append(descriptor(), ...batches(2, 5));
    expect(await store.readAll(descriptor())).toEqual(batches(0, 5));
    await store.disk.abandon();
    const again = await open(SMALL);
    expect(dataFiles().some((name) => name.startsWith("data-compact-"))).toBe(true);
    expect(await again.readAll(descriptor())).toEqual(batches(0, 5));
    expect(logOf(again).descriptor.retentionClass).toBe("delete:604800000:-1");
  });

  test("logs whose retention class changes together move in one commit", async () => {
    const store = await open();
    const partitions = range(0, 50);
    for (const partition of partitions) {
      const log = store.store.create(descriptor(partition));
      log.append(makeBatch({ baseOffset: 0, sizeBytes: 100 + partition }));
      log.setHighWatermark(Offset(1));
    }
    await store.commit();
    // The last change wins.
    for (const retentionClass of ["delete:1:1", "compact", "delete:2:2"])
      for (const partition of partitions.slice(1)) store.store.create(descriptor(partition, retentionClass));
    await store.commit();
    for (const partition of partitions) expect(await store.offsets(descriptor(partition))).toEqual([0]);
    const name = dataFiles().find((it) => it.startsWith("data-delete_2_2-"))!;
    const db = new Database(join(dir, name), { readonly: true });
    // The commits that create the file, move the logs and write to it.
    expect(db.prepare("SELECT commits FROM meta").pluck().get()).toBeLessThanOrEqual(4);
    db.close();
    await store.disk.abandon();
    const again = await open();
    const classes = partitions.map((partition) => logOf(again, partition).descriptor.retentionClass);
    expect(new Set(classes.slice(1))).toEqual(new Set(["delete:2:2"]));
    for (const partition of partitions) expect(await again.offsets(descriptor(partition))).toEqual([0]);
  });

  test("searches by timestamp and by size span files", async () => {
    const store = await open(SMALL);
    await fill(store, 0, 30);
    const find = async (timestampMs: number, upTo: number) => {
      const found = await store.query((id) => logOf(store).findTimestamp(id, timestampMs, Offset(upTo)));
      return found.type === "found" ? (found.batch?.meta.baseOffset ?? null) : found.type;
    };
    expect(await Promise.all([find(0, 30), find(1_000_000, 30), find(1_000_013, 30), find(1_000_029, 30)])).toEqual([
      0, 0, 13, 29,
    ]);
    expect(await Promise.all([find(1_000_029, 29), find(1_000_030, 30)])).toEqual([null, null]);
    logOf(store).setLogStartOffset(Offset(15));
    await store.commit();
    expect(await find(0, 30)).toBe(15);
    const retained = async (bytes: number) => {
      const found = await store.query((id) => logOf(store).findSizeRetentionOffset(id, bytes));
      return found.type === "kept" ? found.offset : found.type;
    };
    expect(
      await Promise.all([
        retained(1),
        retained(SIZE),
        retained(SIZE + 1),
        retained(14 * SIZE),
        retained(15 * SIZE),
        retained(99 * SIZE),
      ]),
    ).toEqual([29, 29, 28, 16, null, null]);
  });

  test("the metadata log has its own file, from which its prefix is deleted", async () => {
    const store = await open(SMALL);
    const metadata = {
      ...descriptor(),
      key: "__cluster_metadata-0" as ReturnType<typeof descriptor>["key"],
      topicName: "__cluster_metadata",
    };
    await store.append(metadata, ...batches(0, 10));
    expect(dataFiles()).toEqual([]);
    store.store.logs.get(metadata.key)!.setLogStartOffset(Offset(8));
    await store.commit();
    await store.append(metadata, ...batches(10, 18));
    expect(statSync(join(dir, "metadata.db")).size).toBeLessThan(16 * SIZE);
    await store.disk.abandon();
    const again = await open(SMALL);
    expect(again.store.logs.get(metadata.key)!.sizeBytes).toBe(10 * SIZE);
    expect(await again.readAll(metadata)).toEqual(batches(8, 18));
  });
});

describe("a full disk", () => {
  test("deletes the ballast, commits the submitted writes, and rejects more until there is space", async () => {
    const store = await open({ pagesMax: 40, freeSpacePollMs: 20 });
    await fill(store, 0, 20);
    expect(store.logger.join()).toMatch(/is full: produce requests are rejected/);
    expect(await store.readAll(descriptor())).toEqual(batches(0, 20));
    await whenFiles(() => store.logger.join().includes("Disk space is available again"));
    expect(store.store.health).toMatchObject({ state: "online", nearlyFull: false });
  });

  test("that stays full fails the directory, and a restart recovers all acknowledged writes", async () => {
    const store = await open({ pagesMax: -40, fullRetryMs: 50 });
    let acknowledged = 0;
    for (; store.store.health.state === "online"; acknowledged++) await fill(store, acknowledged, acknowledged + 1);
    expect(store.events.at(-1)).toMatchObject({ type: "failed", reason: expect.stringMatching(/SQLITE_FULL/) });
    const { committedTicket } = store.store;
    await store.append(descriptor(), ...batches(acknowledged, acknowledged + 1));
    expect(store.store.committedTicket).toBe(committedTicket);
    await store.disk.abandon();
    const again = await open();
    expect(again.store.cleanShutdown).toBe(true);
    expect(await again.readAll(descriptor())).toEqual(batches(0, acknowledged - 1));
  });

  test("at startup causes the ballast to be deleted", async () => {
    writeFileSync(join(dir, "ballast"), "room");
    const store = await open({ ballastBytes: Number.MAX_SAFE_INTEGER });
    expect(readdirSync(dir)).not.toContain("ballast");
    expect(store.logger.join()).toMatch(/releasing ballast so that the node can start/);
  });

  // Uses /dev/full.
  test("at startup is reported as full, without advice to discard the data", async ({ skip }) => {
    skip(!existsSync("/dev/full"), "this system has no /dev/full");
    await (await open()).close();
    symlinkSync("/dev/full", join(dir, "durable-marker.new"));
    await expect(open()).rejects.toThrow(/its disk is full\. Free space on that disk without changing this directory/);
  });

  test("an unwritable directory is not reported as damaged", async () => {
    mkdirSync(join(dir, "directory.lock"));
    await expect(open()).rejects.toThrow(/SQLITE_CANTOPEN.*Give the user of this process write access/);
  });

  test("a simulated full disk rejects writes until the simulation ends", async () => {
    const store = await open();
    store.disk.simulateFull(60_000);
    expect(store.store.health.nearlyFull).toBe(true);
    store.disk.simulateFull(0);
    expect(store.store.health.nearlyFull).toBe(false);
  });

  test("low space is reported before the disk is full", async () => {
    const store = await open({ freeBytesMin: Number.MAX_SAFE_INTEGER });
    expect(store.store.health.nearlyFull).toBe(true);
    expect(store.logger.join()).toMatch(/produce requests are rejected; reads still work/);
  });
});
