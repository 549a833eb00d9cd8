/** L84: deleted data is removed from disk, even if other data in the same files is retained. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { descriptor, openInFreshDir, type TestOptions, type TestStore } from "../../../test/sqlite/open-store.ts";

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));

const SIZE = 40_000;
const COUNT = 40;
/** About twenty batches per file. */
const SMALL: TestOptions = { segmentBytes: 800_000, maintenanceIntervalMs: 5 };
/** Each of these partitions fills half of every file. */
const DELETED = 0;
const RETAINED = 1;

const dataFiles = () => readdirSync(dir).filter((name) => /^data-.*\.db$/.test(name));
const dataBytes = () =>
  dataFiles().reduce((sum, name) => sum + (statSync(join(dir, name), { throwIfNoEntry: false })?.size ?? 0), 0);
const logOf = (store: TestStore, partition: number) => store.store.logs.get(descriptor(partition).key)!;
const all = Array.from({ length: COUNT }, (_, baseOffset) => makeBatch({ baseOffset, sizeBytes: SIZE }));

async function fill(store: TestStore): Promise<void> {
  for (const batch of all)
    for (const partition of [DELETED, RETAINED]) await store.append(descriptor(partition), batch);
}

async function filled(options: TestOptions): Promise<TestStore> {
  const store = await open({ ...SMALL, ...options });
  await fill(store);
  return store;
}

async function until(done: () => boolean): Promise<void> {
  while (!done()) await new Promise((resolve) => setTimeout(resolve, 10));
}

/** Waits until disk usage is close to the retained half. */
const untilHalved = (before: number) => until(() => dataBytes() < before * 0.6);

test("L84 a deleted topic's space is freed although it shares every file with another topic", async () => {
  const store = await filled({ leftoverMs: 40 });
  // Batches that are still in a write-ahead log are not counted, which would make the target unreachable.
  await until(() => dataBytes() >= 2 * COUNT * SIZE);
  const before = dataBytes();
  store.store.remove(descriptor(DELETED).key);
  await store.commit();
  await untilHalved(before);
  expect(await store.readAll(descriptor(RETAINED))).toEqual(all);
  await store.disk.abandon();
  const again = await open(SMALL);
  expect(await again.readAll(descriptor(RETAINED))).toEqual(all);
});

test("L84 space released by a shorter retention is freed after a restart", async () => {
  const store = await filled({});
  logOf(store, DELETED).setLogStartOffset(Offset(COUNT));
  await store.commit();
  await store.close();
  const before = dataBytes();
  const again = await open({ ...SMALL, leftoverMs: 40 });
  await untilHalved(before);
  expect(await again.readAll(descriptor(RETAINED))).toEqual(all);
});

test("L84 when space is low, files are emptied without delay, including the active file", async () => {
  const store = await filled({ freeBytesMin: Number.MAX_SAFE_INTEGER, segmentBytes: 8_000_000, leftoverMs: 40_000 });
  const [only] = dataFiles();
  store.store.remove(descriptor(DELETED).key);
  await store.commit();
  await until(() => !dataFiles().includes(only!));
  expect(await store.readAll(descriptor(RETAINED))).toEqual(all);
});

test("L84 the row overhead of tiny batches does not cause a file to be copied", async () => {
  const store = await open({ ...SMALL, leftoverMs: 40 });
  const log = store.store.create(descriptor(2));
  for (let at = 0; dataFiles().length < 2; at += 200) {
    for (let k = 0; k < 200; k++) log.append(makeBatch({ baseOffset: at + k, sizeBytes: 70 }));
    await store.commit();
  }
  const tiny = dataFiles().toSorted()[0]!;
  await fill(store);
  const third = dataFiles().toSorted()[2]!;
  store.store.remove(descriptor(DELETED).key);
  await store.commit();
  // The file of tiny batches has fewer live bytes, so it would have been selected first.
  await until(() => !dataFiles().includes(third));
  expect(dataFiles()).toContain(tiny);
});
