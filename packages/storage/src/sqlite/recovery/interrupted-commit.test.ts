import { writeFileSync } from "node:fs";
import { join } from "node:path";
import Database from "better-sqlite3";
import { expect, test } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { dataFile, imageOf, PLAIN, restore } from "../../../test/sqlite/damaged-directory.ts";
import { openInFreshDir } from "../../../test/sqlite/open-store.ts";

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));
const JOURNALS = ["PERSIST", "WAL"];

/** Leaves the files as a crash does once a transaction has written some of its pages. */
function interruptCommit(name: string, journal: string): void {
  const db = new Database(join(dir, name));
  db.exec(`PRAGMA journal_mode=${journal}; PRAGMA cache_size=1; BEGIN; CREATE TABLE filler AS SELECT zeroblob(200000)`);
  const image = imageOf(dir);
  db.close();
  restore(dir, image);
}

test.each(JOURNALS)("DF13 an interrupted rotation keeps the staged records (%s)", async (journal) => {
  const writer = await open({ staging: "always", indexIntervalMs: 3_600_000 });
  for (const baseOffset of [0, 1, 2]) await writer.append(PLAIN, makeBatch({ baseOffset }));
  await writer.disk.abandon();
  interruptCommit(dataFile(2), journal);
  const store = await open({ hasPeers: false });
  expect([store.store.cleanShutdown, await store.offsets(PLAIN)]).toEqual([true, [0, 1, 2]]);
});

test.each(JOURNALS)("DF13 an interrupted first start is repeated (%s)", async (journal) => {
  interruptCommit("metadata.db", journal);
  for (const name of ["directory.json.new", "durable-marker.new"]) writeFileSync(join(dir, name), "");
  expect((await open({ hasPeers: false })).store).toMatchObject({ cleanShutdown: true, lostMetadata: false });
});

test("DF13 a new file's rollback journal may outlive the creation of its WAL", async () => {
  interruptCommit("metadata.db", "PERSIST");
  writeFileSync(join(dir, "metadata.db-wal"), "");
  expect((await open({ hasPeers: false })).store).toMatchObject({ cleanShutdown: true, lostMetadata: false });
});

test("DF13 an interrupted upgrade of an old sealed file is rolled back", async () => {
  const offsets = Array.from({ length: 34 }, (_, offset) => offset);
  const writer = await open({ segmentBytes: 1 });
  for (const baseOffset of offsets) await writer.append(PLAIN, makeBatch({ baseOffset }));
  await writer.close();
  interruptCommit(dataFile(1), "PERSIST");
  expect(await (await open({ hasPeers: false })).offsets(PLAIN)).toEqual(offsets);
});
