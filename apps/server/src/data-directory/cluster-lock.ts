/** `cluster.lock`: the process that owns a data directory, and its cluster's addresses. Written atomically. */
import { realpathSync, renameSync, statSync } from "node:fs";
import { join } from "node:path";
import { errorCodeOf, type Outcome, failure } from "../outcome.ts";
import { isSameProcess, processIdentity, processSpace } from "../supervisor/process-identity.ts";
import type { ReadyReport } from "../up/ready-file.ts";
import { createAtomically, readIfExists, removeFile, writeAtomically } from "./atomic-file.ts";

export const LOCK_NAME = "cluster.lock";

interface RecordedProcess {
  readonly pid: number;
  /** Distinguishes this process from a later one that reuses its pid. */
  readonly identity: string;
}

/** Identifies a directory. Moving or remounting it preserves one of the two values; copying preserves neither. */
interface DirectoryIdentity {
  readonly path: string;
  readonly inode: string;
}

export interface LockFile extends RecordedProcess {
  /** The directory that the lock was created in; null in older locks. */
  readonly directory: DirectoryIdentity | null;
  /** The host and PID namespace of these pids; empty in older locks. */
  readonly space: string;
  readonly processes: readonly RecordedProcess[];
  /** null until the cluster is ready, and in older locks. */
  readonly ready: ReadyReport | null;
}

export interface Lock {
  /** Surviving child processes of a killed supervisor. */
  readonly leftovers: readonly number[];
  /**
   * Records processes and addresses for `status`, `down` and the next start. Errors are ignored, because a full disk
   * must not stop the cluster.
   */
  readonly recordProcesses: (pids: readonly number[], ready: ReadyReport | null) => void;
  readonly release: () => void;
}

/** Limits the retries when concurrent starts compete for a stale lock. */
const TAKEOVERS_MAX = 10;

/** Returns the lock, or the pid of the supervisor that holds it. Throws file system errors. */
export function takeLock(directory: string): Lock | { readonly heldBy: number } {
  const file = join(directory, LOCK_NAME);
  const own = {
    pid: process.pid,
    identity: processIdentity(process.pid) ?? "",
    space: processSpace(),
    directory: identityOf(directory),
  };
  let leftovers: readonly number[] = [];
  for (let takeovers = 0; !createAtomically(file, { ...own, processes: [], ready: null }); takeovers++) {
    const text = readIfExists(file);
    const held = text === null ? null : parseLock(text, directory);
    if (held !== null && isHeld(held)) return { heldBy: held.pid };
    if (takeovers === TAKEOVERS_MAX) throw new Error(`${file} is recreated each time it is removed`);
    if (held !== null) leftovers = runningPids(held.processes);
    if (text !== null) removeStale(directory, text);
  }
  return {
    leftovers,
    recordProcesses(pids, ready) {
      const processes = pids.map((pid) => ({ pid, identity: processIdentity(pid) ?? "" }));
      try {
        writeAtomically(file, { ...own, processes, ready });
      } catch {
        // A full disk must not stop the cluster.
      }
    },
    release: () => removeFile(file),
  };
}

const isHeld = ({ pid, identity }: LockFile) => pid !== process.pid && isSameProcess(pid, identity);

export const runningPids = (processes: readonly RecordedProcess[]): number[] =>
  processes.filter(({ pid, identity }) => isSameProcess(pid, identity)).map(({ pid }) => pid);

/** Removes the stale lock whose content is `text`. If a concurrent start has replaced it, that lock is restored. */
function removeStale(directory: string, text: string): void {
  const file = join(directory, LOCK_NAME);
  const aside = `${file}.${process.pid}.old`;
  try {
    renameSync(file, aside);
  } catch (error) {
    if (errorCodeOf(error) === "ENOENT") return;
    throw error;
  }
  const found = readIfExists(aside);
  if (found !== null && found !== text && parseLock(found, directory) !== null)
    createAtomically(file, JSON.parse(found));
  removeFile(aside);
}

/**
 * Reads a directory's lock, whether or not its supervisor is running; null if there is none. Fails if the file is
 * unreadable, which it is for other users.
 */
export function inspectLock(directory: string): Outcome<LockFile | null> {
  const file = join(directory, LOCK_NAME);
  try {
    const text = readIfExists(file);
    return { ok: true, value: text === null ? null : parseLock(text, directory) };
  } catch (error) {
    const code = errorCodeOf(error);
    if (code === "ENOTDIR") return { ok: true, value: null };
    return failure(
      `Cannot read ${file} (${code || String(error)}), so the cluster's status is unknown; run the command as the ` +
        "user who started the cluster.",
    );
  }
}

/** Like `inspectLock`, but returns null for an unreadable lock. */
export function readLock(directory: string): LockFile | null {
  const result = inspectLock(directory);
  return result.ok ? result.value : null;
}

/** Whether the lock lists processes of this machine that have all exited, meaning that the cluster was killed. */
export function isAbandoned(directory: string): boolean {
  const held = readLock(directory);
  return held !== null && held.space === processSpace() && runningPids([held, ...held.processes]).length === 0;
}

/** Whether the lock was written on another host or in another container, so that its pids cannot be checked here. */
export function isForeign(directory: string): boolean {
  const held = readLock(directory);
  return held !== null && held.space !== "" && held.space !== processSpace();
}

function identityOf(directory: string): DirectoryIdentity {
  const { dev, ino } = statSync(directory, { bigint: true });
  return { path: realpathSync(directory), inode: `${dev}:${ino}` };
}

/** Whether the lock was copied from a running cluster's directory. Using its pids would stop the original cluster. */
function isCopied({ directory: made }: LockFile, directory: string): boolean {
  if (made === null) return false;
  const here = identityOf(directory);
  return made.path !== here.path && made.inode !== here.inode;
}

/**
 * null if the lock is invalid or was copied from another directory. Older versions could leave an empty file after a
 * power failure.
 */
function parseLock(text: string, directory: string): LockFile | null {
  try {
    const parsed: unknown = JSON.parse(text);
    if (typeof parsed !== "object" || parsed === null) return null;
    const lock = { pid: 0, identity: "", space: "", directory: null, processes: [], ready: null, ...parsed };
    if (!Number.isSafeInteger(lock.pid) || lock.pid <= 0 || isCopied(lock, directory)) return null;
    return { ...lock, identity: String(lock.identity) };
  } catch {
    return null;
  }
}
