/** Connections to files that may be missing or damaged. */
import { accessSync, constants, statSync } from "node:fs";
import Database from "better-sqlite3";
import { CorruptData, isDamage, isMissing } from "../disk/disk-errors.ts";

/**
 * Throws CorruptData unless the file has contents that this process may read. SQLite's own error does not distinguish
 * that from a lack of file descriptors, and SQLite deletes the WAL of an empty file.
 */
export function requireContents(path: string): void {
  let isEmpty: boolean;
  try {
    accessSync(path, constants.R_OK);
    const stats = statSync(path);
    isEmpty = !stats.isFile() || stats.size === 0;
  } catch (error) {
    throw new CorruptData(isMissing(error) ? "the file is missing" : String(error), { cause: error });
  }
  if (isEmpty) throw new CorruptData("the file is empty");
}

/** Opens as much of a file as is readable. */
export function openReadOnly(path: string): Database.Database {
  requireContents(path);
  const db = new Database(path, { readonly: true, fileMustExist: true, timeout: 1000 });
  try {
    db.pragma("trusted_schema=OFF");
    db.pragma("cell_size_check=ON");
    try {
      db.pragma("cache_size=-1024");
    } catch (error) {
      if (!isDamage(error)) throw error;
      // Without this, SQLite rejects a whole file that is truncated or has one malformed schema entry.
      db.unsafeMode(true).pragma("writable_schema=ON");
    }
    return db;
  } catch (error) {
    db.close();
    throw error;
  }
}
