/** Connections to files that may be missing or damaged. */
import { accessSync, constants, statSync } from "node:fs";
import { pathToFileURL } from "node:url";
import Database from "better-sqlite3";
import { CorruptData, isDamage, isMissing, sqliteCode } from "../disk/disk-errors.ts";
import { TIMES_VERSION, timesVersionOf } from "../recovery/times-version.ts";
import { rollbackJournalPath } from "./file-names.ts";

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
  return connect(path);
}

/**
 * Opens a sealed file as immutable if nothing can change it any more. SQLite otherwise writes a 32 KB WAL index at each
 * opening, which is most of the cost of a cold read. It needs URI file names, which a node's own process enables.
 */
export function openSealedReadOnly(path: string): Database.Database {
  requireContents(path);
  const hasContents = (journal: string) => (statSync(journal, { throwIfNoEntry: false })?.size ?? 0) > 0;
  if (process.env["SQLITE_USE_URI"] !== "1" || [`${path}-wal`, rollbackJournalPath(path)].some(hasContents))
    return connect(path);
  let db: Database.Database | undefined;
  try {
    db = connect(`${pathToFileURL(path).href}?immutable=1`);
    // The timestamp repair still writes to files of earlier versions.
    if (timesVersionOf(db) >= TIMES_VERSION) return db;
  } catch (error) {
    // The ordinary connection reports the error, unless the URI was its cause, as for a network path on Windows.
    if (sqliteCode(error) === null) throw error;
  }
  db?.close();
  return connect(path);
}

function connect(name: string): Database.Database {
  const db = new Database(name, { readonly: true, fileMustExist: true, timeout: 1000 });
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
