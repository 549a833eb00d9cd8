/** DF14 to DF16. e2e/tests/broker/read-errors.long.test.ts makes SQLite's own reads fail. */
import { existsSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import type { Ticket } from "@vitrine/storage/log";
import Database from "better-sqlite3";
import { beforeEach, expect, test, vi } from "vitest";
import { makeBatch } from "../../../test/sqlite/batches.ts";
import { buildImages, dataFile, PLAIN, restore } from "../../../test/sqlite/damaged-directory.ts";
import { openHere } from "../../../test/sqlite/open-here.ts";
import { openInFreshDir } from "../../../test/sqlite/open-store.ts";
import { ShardFile } from "../files/shard-file.ts";
import { acceptDirectoryLoss } from "../recovery/accept-loss.ts";
import { Inspection } from "../recovery/inspect-file.ts";
import type { OpenedDirectory } from "../transfer/messages.ts";
import { postedFrom } from "../transfer/posted-writes.ts";
import { Slabs } from "../transfer/slabs.ts";

let dir: string;
const open = openInFreshDir((fresh) => (dir = fresh));
const images = await buildImages();
beforeEach(() => restore(dir, images.stopped));

/** Linux fails every read of its first page with EIO. */
const FAILING_FILE = "/proc/self/mem";
const failedRead = () => {
  throw new Database.SqliteError("database disk image is malformed", "SQLITE_CORRUPT");
};

const endOf = ({ logs }: OpenedDirectory) => logs.find(({ descriptor }) => descriptor.key === PLAIN.key)?.logEndOffset;

function breakFile(name: string): void {
  rmSync(join(dir, name), { force: true });
  symlinkSync(FAILING_FILE, join(dir, name));
}

test.for([
  dataFile(3),
  "metadata.db",
  "staging.db",
  "durable-marker",
  "losses.json",
  "incarnations.json",
  "clean-shutdown.json",
  "directory.json",
])("DF14 DF15 an I/O error on %s fails the start and changes nothing, until it is accepted", async (name, { skip }) => {
  skip(!existsSync(FAILING_FILE), `this system has no ${FAILING_FILE}`);
  breakFile(name);
  const contents = () =>
    readdirSync(dir).map((file) => [file, file === name || readFileSync(join(dir, file), "base64")]);
  const before = contents();
  await expect(open()).rejects.toThrow(
    new RegExp(`${name} cannot be read \\(EIO.*Check the disk.*verify --accept-loss`),
  );
  expect(contents()).toEqual(before);
  await acceptDirectoryLoss(dir, () => {}, { hasPeers: true, readRetryMs: 0 });
  expect(readdirSync(dir)).toContain(`${name}.unreadable.orphan`);
  expect(endOf(openHere(dir))).toBe(name === dataFile(3) ? 32 : 48);
});

test("DF14 files that can be deleted safely do not fail the start", async ({ skip }) => {
  skip(!existsSync(FAILING_FILE), `this system has no ${FAILING_FILE}`);
  for (const name of ["damage.json", "scrub.json"]) breakFile(name);
  expect((await open()).store.cleanShutdown).toBe(true);
});

test("DF14 corruption that is not found again was a failed read", () => {
  const read = vi.spyOn(Inspection.prototype, "read");
  // The first two inspections of both databases.
  for (let call = 0; call < 4; call++) read.mockImplementationOnce(failedRead);
  expect(openHere(dir)).toMatchObject({ cleanShutdown: true, lostMetadata: false });
  expect(readdirSync(dir).join()).not.toContain("orphan");
  read.mockRestore();
});

test("DF16 a write outlasts failed reads", () => {
  const ops = [{ type: "append", key: PLAIN.key, batch: makeBatch({ baseOffset: 48, epoch: 9 }) }] as const;
  const begin = vi.spyOn(ShardFile.prototype, "begin");
  const opened = openHere(dir, ({ storage }) => {
    begin.mockImplementationOnce(failedRead).mockImplementationOnce(failedRead);
    storage.commit([postedFrom([{ ticket: 1 as Ticket, ops, bytes: 200 }], new Slabs())]);
    expect(storage.failed).toBe(false);
  });
  begin.mockRestore();
  expect(endOf(opened)).toBe(49);
});
