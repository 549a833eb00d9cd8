/**
 * A directory's `directory.lock`: an operating system lock, which is visible across PID namespaces and is released when
 * its process dies.
 */
import { existsSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import Database from "better-sqlite3";
import { isDamage, sqliteCode } from "./disk/disk-errors.ts";
import { LOCK_FILE } from "./files/file-names.ts";

/** Takes the lock until the result is closed or garbage collected; null if it is already held. Throws disk errors. */
export function tryLockDirectory(dir: string, timeoutMs = 0): Database.Database | null {
  const path = join(dir, LOCK_FILE);
  const db = new Database(path, { timeout: timeoutMs });
  try {
    db.pragma("journal_mode=MEMORY");
    db.exec("BEGIN EXCLUSIVE");
    return db;
  } catch (error) {
    db.close();
    if (sqliteCode(error)?.startsWith("SQLITE_BUSY")) return null;
    if (!isDamage(error) || statSync(path).size === 0) throw error;
    // The file holds no data. It is emptied in place, because the lock belongs to its inode.
    truncateSync(path);
    return tryLockDirectory(dir, timeoutMs);
  }
}

/** Whether the lock is held. Creates no file. */
export function isDirectoryLocked(dir: string): boolean {
  if (!existsSync(join(dir, LOCK_FILE))) return false;
  const lock = tryLockDirectory(dir);
  lock?.close();
  return lock === null;
}
