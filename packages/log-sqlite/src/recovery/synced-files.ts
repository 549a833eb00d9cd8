/** Syncs data that must not remain only in the page cache, which survives a killed process but not a power failure. */
import { closeSync, fdatasyncSync, fsyncSync, openSync, readdirSync } from "node:fs";
import { join } from "node:path";

/** Puts the names in a directory on disk: files that were made, renamed or removed. */
export function syncDirectory(dir: string): void {
  // Windows cannot open a directory; there names are journalled.
  if (process.platform === "win32") return;
  const fd = openSync(dir, "r");
  try {
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

/**
 * Puts on disk what earlier processes committed: a WAL holds it, and a rollback journal undoes it unless its beginning was wiped. One that was killed between a commit and its sync left it in the page cache, where whoever reads the
 * database next finds it like everything else.
 */
export function syncJournals(dir: string): void {
  for (const name of readdirSync(dir)) {
    if (!/\.db-(?:wal|journal)$/.test(name)) continue;
    const fd = openSync(join(dir, name), "r+");
    try {
      fdatasyncSync(fd);
    } finally {
      closeSync(fd);
    }
  }
}
