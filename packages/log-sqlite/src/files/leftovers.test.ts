/** L84: deleted data is removed from disk, even if other data in the same files is retained. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import { expect, test } from "vitest";
import { makeBatch } from "../../test/batches.ts";
import { descriptor, openInFreshDir, type TestOptions, type TestStore } from "../../test/open-store.ts";

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));

const SIZE = 40_000;
const COUNT = 40;
/** Some twenty batches per file. */
const SMALL: TestOptions = { segmentBytes: 800_000, maintenanceIntervalMs: 5 };
/** Of whom half of each file is. */
const GOING = 0;
const STAYING = 1;

const dataFiles = () => readdirSync(dir).filter((name) => /^data-.*\.db$/.test(name));
const dataBytes = () =>
  dataFiles().reduce((sum, name) => sum + (statSync(join(dir, name), { throwIfNoEntry: false })?.size ?? 0), 0);
const logOf = (store: TestStore, partition: number) => store.store.logs.get(descriptor(partition).key)!;
const all = Array.from({ length: COUNT }, (_, baseOffset) => makeBatch({ baseOffset, sizeBytes: SIZE }));

async function fill(store: TestStore): Promise<void> {
  for (const batch of all) for (const partition of [GOING, STAYING]) await store.append(descriptor(partition), batch);
}

async function filled(options: TestOptions): Promise<TestStore> {
  const store = await open({ ...SMALL, ...options });
  await fill(store);
  return store;
}

async function until(done: () => boolean): Promise<void> {
  while (!done()) await new Promise((resolve) => setTimeout(resolve, 10));
}

/** Until little more than the half that stays takes room. */
const untilHalved = (before: number) => until(() => dataBytes() < before * 0.6);

test("L84 a deleted topic leaves the disk although another one stays in all of its files", async () => {
  const store = await filled({ leftoverMs: 40 });
  // Batches that are still in a write-ahead log are not counted, which would make the target unreachable.
  await until(() => dataBytes() >= 2 * COUNT * SIZE);
  const before = dataBytes();
  store.store.remove(descriptor(GOING).key);
  await store.commit();
  await untilHalved(before);
  expect(await store.readAll(descriptor(STAYING))).toEqual(all);
  await store.disk.abandon();
  const again = await open(SMALL);
  expect(await again.readAll(descriptor(STAYING))).toEqual(all);
});

test("L84 so does what a shorter retention let go before a restart", async () => {
  const store = await filled({});
  logOf(store, GOING).setLogStartOffset(Offset(COUNT));
  await store.commit();
  await store.close();
  const before = dataBytes();
  const again = await open({ ...SMALL, leftoverMs: 40 });
  await untilHalved(before);
  expect(await again.readAll(descriptor(STAYING))).toEqual(all);
});

test("L84 where room is short nobody waits for it, and the file that is written is emptied as well", async () => {
  const store = await filled({ freeBytesMin: Number.MAX_SAFE_INTEGER, segmentBytes: 8_000_000, leftoverMs: 40_000 });
  const [only] = dataFiles();
  store.store.remove(descriptor(GOING).key);
  await store.commit();
  await until(() => !dataFiles().includes(only!));
  expect(await store.readAll(descriptor(STAYING))).toEqual(all);
});

test("L84 a file of tiny batches is as large as its rows, and not copied for it", async () => {
  const store = await open({ ...SMALL, leftoverMs: 40 });
  const log = store.store.create(descriptor(2));
  for (let at = 0; dataFiles().length < 2; at += 200) {
    for (let k = 0; k < 200; k++) log.append(makeBatch({ baseOffset: at + k, sizeBytes: 70 }));
    await store.commit();
  }
  const tiny = dataFiles().toSorted()[0]!;
  await fill(store);
  const third = dataFiles().toSorted()[2]!;
  store.store.remove(descriptor(GOING).key);
  await store.commit();
  // Less is needed in the other one, so that it would have been chosen before.
  await until(() => !dataFiles().includes(third));
  expect(dataFiles()).toContain(tiny);
});
