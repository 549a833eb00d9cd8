/** L82: a corrupt page in a sealed file. */
import { readdirSync, readFileSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Offset } from "@vitrine/core";
import Database from "better-sqlite3";
import { beforeEach, expect, test } from "vitest";
import { makeBatch } from "../../test/sqlite/batches.ts";
import { descriptor, openInFreshDir, type TestOptions, type TestStore } from "../../test/sqlite/open-store.ts";

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));

const SIZE = 10_000;
/** About eight batches per file. */
const SMALL: TestOptions = { segmentBytes: 160_000, maintenanceIntervalMs: 20 };
const dataFiles = () => readdirSync(dir).filter((name) => /^data-.*\.db$/.test(name));
const logOf = (store: TestStore, partition = 0) => store.store.logs.get(descriptor(partition).key)!;

/** Corrupts a file's offset index, as a bad sector would. */
function damage(name: string): void {
  const path = join(dir, name);
  const db = new Database(path, { readonly: true });
  const page = db.prepare<[], number>("SELECT rootpage FROM sqlite_schema WHERE name = 'batches_by_offset'").pluck();
  const at = (page.get()! - 1) * 4096;
  db.close();
  writeFileSync(path, readFileSync(path).fill(0xff, at, at + 4096));
  utimesSync(path, 1_000, 1_000);
}

let store: TestStore;
let oldest: string;
beforeEach(async () => {
  const before = await open(SMALL);
  // One batch of a quiet partition among those of a busy one.
  await before.append(descriptor(1), makeBatch({ baseOffset: 0, sizeBytes: SIZE }));
  for (let baseOffset = 0; baseOffset < 30; baseOffset++)
    await before.append(descriptor(0), makeBatch({ baseOffset, sizeBytes: SIZE }));
  await before.close();
  oldest = dataFiles().toSorted()[0]!;
  damage(oldest);
  store = await open(SMALL);
  expect(await store.offsets(descriptor())).toEqual(["CORRUPT_MESSAGE"]);
});

test("L82 the log start offset can move into a damaged file without failing the store", async () => {
  logOf(store).setLogStartOffset(Offset(2));
  await store.append(descriptor(), makeBatch({ baseOffset: 30 }));
  expect(store.store.health.state).toBe("online");
  expect(store.logger.filter((message) => message.includes("damaged pages"))).toHaveLength(1);
  logOf(store).setLogStartOffset(Offset(20));
  await store.commit();
  expect(logOf(store).sizeBytes).toBe(10 * SIZE + 200);
});

test("L82 a damaged file is not copied forward, and is deleted once it has no live batches", async () => {
  logOf(store).setLogStartOffset(Offset(30));
  await store.commit();
  await expect.poll(() => store.logger.join()).toMatch(/damaged pages/);
  await store.append(descriptor(), makeBatch({ baseOffset: 30 }));
  expect(store.store.health.state).toBe("online");
  expect(dataFiles()).toContain(oldest);
  logOf(store, 1).setLogStartOffset(Offset(1));
  await store.commit();
  await expect.poll(dataFiles).not.toContain(oldest);
});

test("L82 time-based and size-based retention advance past a damaged file", async () => {
  const young = async (sinceMs: number) => await store.query((id) => logOf(store).findTimeRetentionOffset(id, sinceMs));
  expect(await young(1_000_025)).toMatchObject({ type: "kept", offset: 25 });
  // The damaged file may contain unexpired records.
  expect(await young(1_000_001)).toMatchObject({ type: "kept", offset: null });
  const retained = async (bytes: number) => await store.query((id) => logOf(store).findSizeRetentionOffset(id, bytes));
  expect(await retained(5 * SIZE)).toMatchObject({ type: "kept", offset: 25 });
  expect(await retained(29 * SIZE)).toMatchObject({ type: "kept", offset: null });
});
