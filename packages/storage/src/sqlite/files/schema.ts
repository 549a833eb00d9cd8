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
export const FORMAT_4_TABLES = ["blocks", "packed_state", "packed_epochs", "purged_offsets"];
/** A file of any format may lack these, and a release that does not know one ignores it (L136, L138). */
export const OPTIONAL_TABLES = ["arrivals", "leader_writes"];

function definitionOf(name: string): string {
  return new RegExp(`CREATE \\w+ ${name} [^;]*;`).exec(SCHEMA)![0];
}

/** Any of the tables counts, so that one damaged name does not make the file look like one of an earlier format. */
export function hasFormat4Tables(db: Database.Database): boolean {
  return db.prepare("SELECT 1 FROM sqlite_schema WHERE name IN (?, ?, ?, ?)").get(...FORMAT_4_TABLES) !== undefined;
}

export function hasOptionalTable(db: Database.Database, name: string): boolean {
  return db.prepare("SELECT 1 FROM sqlite_schema WHERE name = ? COLLATE NOCASE").get(name) !== undefined;
}

/** Brings any file of format 1 to that format's final tables. Each step can be repeated after a crash. */
export function completeFormat1(db: Database.Database): void {
  const tables = db.prepare<[], string>("SELECT name FROM sqlite_schema WHERE type = 'table'").pluck().all();
  if (!tables.includes("meta")) return;
  for (const [table, column, type] of ADDED_COLUMNS) {
    const known = db.prepare<[string], string>("SELECT name FROM pragma_table_info(?)").pluck().all(table);
    if (!known.includes(column)) db.exec(`ALTER TABLE ${table} ADD COLUMN ${column} ${type}`);
  }
  if (!tables.includes("aborted_transactions")) db.exec(definitionOf("aborted_transactions"));
}

/** For active files only: sealed files are never written, so they keep their format. */
export function upgradeFormat(db: Database.Database): void {
  for (const name of OPTIONAL_TABLES) if (!hasOptionalTable(db, name)) db.exec(definitionOf(name));
  if (hasFormat4Tables(db)) return;
  const columns = db.prepare<[], string>("SELECT name FROM pragma_table_info('meta')").pluck().all();
  db.transaction(() => {
    db.exec("DROP VIEW IF EXISTS v_partitions");
    for (const name of [...FORMAT_4_TABLES, "v_partitions"]) db.exec(definitionOf(name));
    if (!columns.includes("staged_sequence"))
      db.exec("ALTER TABLE meta ADD COLUMN staged_sequence INTEGER NOT NULL DEFAULT 0");
    if (!columns.includes("checksum")) {
      db.exec("ALTER TABLE segments ADD COLUMN file_commits INTEGER NOT NULL DEFAULT 0");
      addChecksums(db);
    }
    db.exec("UPDATE meta SET format_version = 4");
  })();
}
