/** Atomic file writes and removal, also on systems where another process may briefly hold the file open. */
import { linkSync, renameSync, unlinkSync, writeFileSync } from "node:fs";
import { errorCodeOf } from "../outcome.ts";

/** On Windows, virus scanners and indexers briefly open new files, which blocks renaming and deleting them. */
const HELD_OPEN = new Set(["EBUSY", "EPERM", "EACCES"]);
const RETRIES = 20;
const RETRY_AFTER_MS = 50;

/** Only the owner can read the file, because it may contain the cluster's secret or token. */
function draftOf(file: string, content: unknown): string {
  const draft = `${file}.${process.pid}.new`;
  try {
    writeFileSync(draft, `${JSON.stringify(content, null, 2)}\n`, { mode: 0o600, flush: true });
    return draft;
  } catch (error) {
    // On a full disk, the file may have been created without its content.
    removeFile(draft);
    throw error;
  }
}

/** Writes a file atomically. Throws file system errors. */
export function writeWhole(file: string, content: unknown): void {
  replaceFile(draftOf(file, content), file);
}

/** Renames a file, replacing the target. */
export function replaceFile(from: string, to: string): void {
  whileHeldOpen(() => renameSync(from, to));
}

/** Creates a file atomically; returns false if it already exists. */
export function createWhole(file: string, content: unknown): boolean {
  const draft = draftOf(file, content);
  try {
    linkSync(draft, file);
    return true;
  } catch (error) {
    if (errorCodeOf(error) === "EEXIST") return false;
    return createWithoutLinks(file, content);
  } finally {
    removeFile(draft);
  }
}

/** FAT and some network file systems have no hard links. */
function createWithoutLinks(file: string, content: unknown): boolean {
  try {
    writeFileSync(file, `${JSON.stringify(content, null, 2)}\n`, { flag: "wx", mode: 0o600, flush: true });
    return true;
  } catch (error) {
    if (errorCodeOf(error) === "EEXIST") return false;
    throw error;
  }
}

/** Removes a file. Throws if the path is a directory. */
export function removeFile(file: string): void {
  try {
    whileHeldOpen(() => unlinkSync(file));
  } catch (error) {
    if (errorCodeOf(error) !== "ENOENT") throw error;
  }
}

function whileHeldOpen(act: () => void): void {
  for (let left = process.platform === "win32" ? RETRIES : 0; ; left--) {
    try {
      return act();
    } catch (error) {
      if (left === 0 || !HELD_OPEN.has(errorCodeOf(error))) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_AFTER_MS);
    }
  }
}
