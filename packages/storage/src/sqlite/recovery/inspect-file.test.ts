/** Which parts of a damaged file are trusted (DF7, DF8). */
import { existsSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import Database from "better-sqlite3";
import { expect, test, vi } from "vitest";
import { editRootPage, execute } from "../../../test/sqlite/damaged-directory.ts";
import { failing, LocalStorage, LOG } from "../../../test/sqlite/local-storage.ts";
import {
  crashedCopy,
  epochsOf,
  packProducers,
  stoppedCopy,
  threeFiles,
  zeroPages,
} from "../../../test/sqlite/stopped-copy.ts";
import { openFilesIn } from "../../../test/sqlite/system-calls.ts";
import { FORMAT_4_TABLES } from "../files/schema.ts";
import { listDataFiles } from "../files/shards.ts";
import { inspectFile } from "./inspect-file.ts";

type Edit = (path: string) => void;
const sql =
  (text: string): Edit =>
  (path) =>
    execute(path, text);
const zero =
  (table: string): Edit =>
  (path) =>
    zeroPages(path, table);
const setByte =
  (at: number, value: number): Edit =>
  (path) =>
    writeFileSync(path, readFileSync(path).with(at, value));
/** In a page's header, byte 4 counts its rows, and byte 7 its fragmented bytes. */
const setHeader =
  (table: string, at: 4 | 7, value: number): Edit =>
  (path) =>
    editRootPage(path, table, (page) => page.writeUInt8(value, at));
const INDEX = "sqlite_autoindex_partitions_1";

function inspectAfter(edit: Edit, other = {}) {
  const local = packProducers(threeFiles()).commit({ type: "epochs", key: LOG.key, entries: epochsOf([0, 0]) });
  const entry = listDataFiles(stoppedCopy(local))[0]!;
  edit(entry.path);
  const file = inspectFile({ ...entry, ...other });
  expect(openFilesIn(entry.path)).toEqual([]);
  const trusted = (["meta", "logs", "side"] as const).filter((part) => file[part] !== null).join(" ");
  return { trusted, isBlank: file.isBlank, isDamaged: file.problem !== null };
}

test("an intact file is trusted, but not its meta row under another name", () => {
  expect(inspectAfter(() => {})).toEqual({ trusted: "meta logs side", isBlank: false, isDamaged: false });
  for (const other of [{ fileNo: 4 }, { shard: "other" }])
    expect(inspectAfter(() => {}, other).trusted).toBe("logs side");
});

test.each<[string, string, Edit]>([
  ["a wrong write version", "meta logs side", setByte(18, 3)],
  ["a flipped bit in a row", "meta logs side", sql("UPDATE partitions SET log_end = 7")],
  ["a wrong column name", "meta logs side", sql("ALTER TABLE batches RENAME crc TO crb")],
  ["a zeroed index", "meta logs side", zero(INDEX)],
  ["a lost index entry", "meta logs side", setHeader(INDEX, 4, 0)],
  ["a wrong count of free bytes", "meta logs side", setHeader("partitions", 7, 9)],
  ["a lost partition", "meta side", setHeader("partitions", 4, 0)],
  [
    "a lost partition and index",
    "meta side",
    (path) => [setHeader("partitions", 4, 0), zero(INDEX)].forEach((edit) => edit(path)),
  ],
  ["a lost segment", "meta side", setHeader("segments", 4, 1)],
  ["lost packed state", "meta side", setHeader("packed_state", 4, 0)],
  ["hidden tables", "meta side", sql(FORMAT_4_TABLES.map((table) => `DROP TABLE ${table}`).join(";"))],
  ["a lost epoch", "meta logs", setHeader("leader_epochs", 4, 0)],
  ["a zeroed block of producers", "meta logs", sql("UPDATE blocks SET bytes = zeroblob(length(bytes))")],
  ["a lost meta row", "logs side", sql("DELETE FROM meta")],
  ["a wrong file type", "", setByte(0, 0)],
])("after %s, the trusted parts are: %s", (_, trusted, edit) => {
  expect(inspectAfter(edit)).toEqual({ trusted, isBlank: false, isDamaged: true });
});

test.each<[string, Edit]>([
  ["is missing", rmSync],
  ["is empty", truncateSync],
  ["has no tables", (path) => [truncateSync, sql("PRAGMA journal_mode=WAL")].forEach((edit) => edit(path))],
])("a file that %s is blank", (_, edit) => {
  expect(inspectAfter(edit)).toEqual({ trusted: "", isBlank: true, isDamaged: true });
});

test("a full disk is not taken for damage", () => {
  const entry = listDataFiles(stoppedCopy(new LocalStorage()))[0]!;
  expect(() => inspectFile(entry, (inspection) => inspection.read([], failing("SQLITE_FULL")))).toThrow("injected");
  vi.spyOn(Database.prototype, "pragma").mockImplementationOnce(failing("SQLITE_FULL"));
  expect(() => inspectFile(entry)).toThrow("injected");
  expect(openFilesIn(entry.path)).toEqual([]);
});

test("a WAL is left as it is, also beside a rollback journal without a commit", () => {
  const entry = listDataFiles(crashedCopy(threeFiles()))[0]!;
  writeFileSync(`${entry.path}-journal`, Buffer.alloc(512));
  expect([inspectFile(entry).logs, existsSync(`${entry.path}-wal`)]).toMatchObject([[{ logEnd: 6 }], true]);
});
