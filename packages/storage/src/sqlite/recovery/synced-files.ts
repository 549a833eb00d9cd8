/** Syncs data that must not remain only in the page cache, which survives a killed process but not a power failure. */
import { closeSync, fdatasyncSync, fsyncSync, openSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { parseDataFileName } from "../files/file-names.ts";

/** Makes file creations, renames and deletions in a directory durable. */
export function syncDirectory(dir: string): void {
  // Windows cannot open a directory, and journals these changes itself.
  if (process.platform === "win32") return;
  const fd = openSync(dir, "r");
  try {
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

/**
 * Makes the previous process's commits durable by syncing every WAL and rollback journal. A process killed between a
 * commit and its sync leaves the commit in the page cache, where it is readable but not durable.
 */
export function syncJournals(dir: string): void {
  for (const name of readdirSync(dir)) {
    if (!/\.db-(?:wal|journal)$/.test(name)) continue;
    // Reading a sealed file leaves an empty WAL, which has no commit. An old directory has thousands of them.
    if (parseDataFileName(name.replace(/-wal$/, "")) && statSync(join(dir, name)).size === 0) continue;
    const fd = openSync(join(dir, name), "r+");
    try {
      fdatasyncSync(fd);
    } finally {
      closeSync(fd);
    }
  }
}
