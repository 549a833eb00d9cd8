/**
 * Keeps two containers off one data directory. The pids in `cluster.lock` cannot do that, because they mean nothing in
 * another PID namespace. Loads SQLite, so import it lazily.
 */
import { accessSync, constants } from "node:fs";
import { resolve } from "node:path";
import { isDirectoryLocked, tryLockDirectory } from "@vitrine/storage/sqlite/lock";
import { attempt, makeDirectory, nodeDirectories } from "../data-directory/data-directory.ts";
import { type Outcome, failure } from "../outcome.ts";

/** Without a wait, two containers that start simultaneously could both fail to get the lock. */
const LOCK_WITHIN_MS = 500;

/** Locks the data directory until this process exits. */
export function lockVolume(dataDir: string): Outcome<void> {
  const path = resolve(dataDir);
  const lock = attempt(path, () => {
    makeDirectory(path);
    // SQLite would report only that it cannot open the file.
    accessSync(path, constants.W_OK);
    return tryLockDirectory(path, LOCK_WITHIN_MS);
  });
  if (!lock.ok) return lock;
  const { value: held } = lock;
  if (held === null) return inUse(path);
  // The listener also keeps the lock from being garbage collected.
  process.once("exit", () => held.close());
  return { ok: true, value: undefined };
}

/** Fails if a node is running in the data directory, whichever host or container started it. */
export function checkNodesStopped(dataDir: string): Outcome<void> {
  const path = resolve(dataDir);
  const isRunning = attempt(path, () => nodeDirectories(path).some(isDirectoryLocked));
  if (!isRunning.ok) return isRunning;
  return isRunning.value ? inUse(path) : { ok: true, value: undefined };
}

function inUse(path: string): Outcome<void> {
  return failure(
    `The data directory ${path} is in use by another cluster, in another container or on another host; ` +
      "stop that cluster, or give each cluster its own directory or volume.",
  );
}
