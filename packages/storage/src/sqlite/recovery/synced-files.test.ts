import { writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, test } from "vitest";
import { dataFile } from "../../../test/sqlite/damaged-directory.ts";
import { LocalStorage, LOG, testDir } from "../../../test/sqlite/local-storage.ts";
import { crashedCopy, editMarker, startOn, threeFiles } from "../../../test/sqlite/stopped-copy.ts";
import { openFilesIn, syncedBy } from "../../../test/sqlite/system-calls.ts";
import { CLEAN_SHUTDOWN_FILE, INCARNATIONS_FILE } from "../files/file-names.ts";
import { recordCleanShutdown, wasShutDownCleanly } from "./clean-shutdown.ts";
import { syncDirectory, syncJournals } from "./synced-files.ts";

test("every journal is synced, except the empty WAL of a data file", () => {
  const dir = testDir();
  const journals = { [`${dataFile(1)}-wal`]: "x", [`${dataFile(2)}-journal`]: "", "metadata.db-wal": "" };
  const others = { [dataFile(1)]: "x", [`${dataFile(3)}-wal`]: "", "metadata.db-wal.orphan": "x" };
  for (const [name, text] of Object.entries({ ...journals, ...others })) writeFileSync(join(dir, name), text);
  expect(syncedBy(() => syncJournals(dir))).toEqual(Object.keys(journals));
  expect([syncedBy(() => syncDirectory(dir)), openFilesIn(dir)]).toEqual([[basename(dir)], []]);
});

test.each(["fsync", "os"] as const)(
  "a start syncs the journals first if needed, and the directory last (%s)",
  (durability) => {
    const dir = crashedCopy(threeFiles());
    const synced = syncedBy(() => startOn(dir, { durability, incarnationId: LOG.topicId }));
    expect(synced[0] === `${dataFile(3)}-wal`).toBe(durability === "fsync");
    expect(synced.slice(-3, -1)).toEqual([`${INCARNATIONS_FILE}.new`, basename(dir)]);
  },
);

test("a clean shutdown is recorded durably, and counts until the marker changes", () => {
  const dir = crashedCopy(new LocalStorage());
  expect(wasShutDownCleanly(dir)).toBe(false);
  expect([syncedBy(() => recordCleanShutdown(dir, 7)), wasShutDownCleanly(dir)]).toEqual([[CLEAN_SHUTDOWN_FILE], true]);
  editMarker(dir, "staged", "");
  expect(wasShutDownCleanly(dir)).toBe(false);
  writeFileSync(join(dir, CLEAN_SHUTDOWN_FILE), '{"version":1}');
  expect(wasShutDownCleanly(dir)).toBe(true);
});
