/** The tables of a data file, and their migrations. No migration rewrites a batch. */
import { readFileSync } from "node:fs";
import type Database from "better-sqlite3";
import { addChecksums } from "../damage/row-checksums.ts";

export const SCHEMA = readFileSync(new URL("./schema.sql", import.meta.url), "utf8");

/** Added within format 1, for compaction and transactions. */
const ADDED_COLUMNS = [
  ["partitions", "cleaned_to", "INTEGER NOT NULL DEFAULT 0"],
  ["partitions", "cleanings", "INTEGER NOT NULL DEFAULT 0"],
  ["producers", "transaction_first_offset", "INTEGER"],
  ["producers", "markers", "TEXT"],
  ["segments", "aborted_from", "INTEGER"],
] as const;
const ABORTED_TABLE = /CREATE TABLE aborted_transactions[^;]*;/;

/** Brings any file of format 1 to that format's final tables. Each step can be repeated after a crash. */
export function completeFormat1(db: Database.Database): void {
  const tables = db.prepare<[], string>("SELECT name FROM sqlite_schema WHERE type = 'table'").pluck().all();
  if (!tables.includes("meta")) return;
  for (const [table, column, type] of ADDED_COLUMNS) {
    const known = db.prepare<[string], string>("SELECT name FROM pragma_table_info(?)").pluck().all(table);
    if (!known.includes(column)) db.exec(`ALTER TABLE ${table} ADD COLUMN ${column} ${type}`);
  }
  if (!tables.includes("aborted_transactions")) db.exec(ABORTED_TABLE.exec(SCHEMA)![0]);
}

/** For active files only: sealed files are never written, so they keep their format. */
export function upgradeFormat(db: Database.Database): void {
  const columns = db.prepare<[], string>("SELECT name FROM pragma_table_info('meta')").pluck().all();
  if (columns.includes("checksum")) return;
  db.transaction(() => {
    if (!columns.includes("staged_sequence"))
      db.exec("ALTER TABLE meta ADD COLUMN staged_sequence INTEGER NOT NULL DEFAULT 0");
    db.exec("ALTER TABLE segments ADD COLUMN file_commits INTEGER NOT NULL DEFAULT 0");
    addChecksums(db);
    db.exec("UPDATE meta SET format_version = 3");
  })();
}
