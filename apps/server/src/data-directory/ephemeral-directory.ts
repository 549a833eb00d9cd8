/**
 * The temporary data directory of `vitrine up --ephemeral`, deleted on exit. Directories left by killed clusters are
 * deleted at the next start.
 */
import { lstatSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { WantedCluster } from "./cluster-file.ts";
import { isAbandoned, LOCK_NAME } from "./cluster-lock.ts";
import { type DataDirectory, openDataDirectory } from "./data-directory.ts";
import { type Outcome, failure } from "../outcome.ts";

export const EPHEMERAL_PREFIX = "vitrine-ephemeral-";

/** Creates a data directory in the system's temporary directory. `release()` deletes it. */
export function openEphemeralDirectory(wanted: WantedCluster): Outcome<DataDirectory> {
  const parent = tmpdir();
  removeAbandoned(parent);
  let path: string;
  try {
    path = mkdtempSync(join(parent, EPHEMERAL_PREFIX));
  } catch (error) {
    return failure(
      `Cannot create a temporary directory in ${parent} (${String(error)}); set TMPDIR to a writable directory.`,
    );
  }
  const opened = openDataDirectory(path, wanted);
  if (!opened.ok) {
    remove(path);
    return opened;
  }
  return { ok: true, value: { ...opened.value, release: () => remove(path) } };
}

/**
 * Removes only directories that have the prefix, belong to this user, and have a lock whose processes ran on this host
 * and have all exited.
 */
function removeAbandoned(parent: string): void {
  let names: string[];
  try {
    names = readdirSync(parent).filter((name) => name.startsWith(EPHEMERAL_PREFIX));
  } catch {
    return;
  }
  for (const name of names) {
    const path = join(parent, name);
    if (isOwnDirectory(path) && isAbandoned(path)) remove(path);
  }
}

function isOwnDirectory(path: string): boolean {
  // Not statSync: a symbolic link with the prefix could point anywhere.
  const found = lstatSync(path, { throwIfNoEntry: false });
  return found !== undefined && found.isDirectory() && found.uid === (process.getuid?.() ?? found.uid);
}

/** Ignores errors, so that the shutdown completes. The next start removes any remaining files. */
function remove(path: string): void {
  const options = { recursive: true, force: true, maxRetries: 3, retryDelay: 50 };
  try {
    // The lock is removed last, so that the next start recognizes a partly removed directory.
    for (const name of readdirSync(path)) if (name !== LOCK_NAME) rmSync(join(path, name), options);
    rmSync(path, options);
  } catch {
    // Another process has a file open (Windows), or removed the directory concurrently.
  }
}
