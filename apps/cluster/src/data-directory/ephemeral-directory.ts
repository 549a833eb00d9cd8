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
import { type Outcome, refused } from "../outcome.ts";

const PREFIX = "vitrine-ephemeral-";

/** Creates a data directory in the system's temporary directory. `release()` deletes it. */
export function openEphemeralDirectory(wanted: WantedCluster): Outcome<DataDirectory> {
  const parent = tmpdir();
  removeAbandoned(parent);
  let path: string;
  try {
    path = mkdtempSync(join(parent, PREFIX));
  } catch (error) {
    return refused(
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

/** Only what is ours beyond doubt: a directory of this user with our name, whose lock names processes of this machine that are all gone. */
function removeAbandoned(parent: string): void {
  let names: string[];
  try {
    names = readdirSync(parent).filter((name) => name.startsWith(PREFIX));
  } catch {
    return;
  }
  for (const name of names) {
    const path = join(parent, name);
    if (isOwnDirectory(path) && isAbandoned(path)) remove(path);
  }
}

function isOwnDirectory(path: string): boolean {
  // Not statSync: a link with our name may lead anywhere.
  const found = lstatSync(path, { throwIfNoEntry: false });
  return found !== undefined && found.isDirectory() && found.uid === (process.getuid?.() ?? found.uid);
}

/** What resists stays for the next start: the cluster's end must not hang on it. */
function remove(path: string): void {
  const options = { recursive: true, force: true, maxRetries: 3, retryDelay: 50 };
  try {
    // The lock goes last: what is left of a removal that was cut short is ours to the next start, too.
    for (const name of readdirSync(path)) if (name !== LOCK_NAME) rmSync(join(path, name), options);
    rmSync(path, options);
  } catch {
    // Somebody has a file open (Windows), or took the directory away at the same moment.
  }
}
