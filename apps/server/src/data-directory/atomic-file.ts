/** Atomic file writes and removal, also on systems where another process may briefly hold the file open. */
import { linkSync, readFileSync, renameSync, unlinkSync, writeFileSync } from "node:fs";
import { errorCodeOf } from "../outcome.ts";

/** On Windows, virus scanners and indexers briefly open new files, which blocks renaming and deleting them. */
const BUSY_CODES = new Set(["EBUSY", "EPERM", "EACCES"]);
const RETRIES = 20;
const RETRY_AFTER_MS = 50;

/** Only the owner can read the file, because it may contain the cluster's secret or token. */
function writeTemporary(file: string, content: unknown): string {
  const temporary = `${file}.${process.pid}.new`;
  try {
    writeFileSync(temporary, `${JSON.stringify(content, null, 2)}\n`, { mode: 0o600, flush: true });
    return temporary;
  } catch (error) {
    // On a full disk, the file may have been created without its content.
    removeFile(temporary);
    throw error;
  }
}

/** Writes a file atomically. Throws file system errors. */
export function writeAtomically(file: string, content: unknown): void {
  replaceFile(writeTemporary(file, content), file);
}

/** Renames a file, replacing the target. */
export function replaceFile(from: string, to: string): void {
  retryWhileBusy(() => renameSync(from, to));
}

/** Creates a file atomically; returns false if it already exists. */
export function createAtomically(file: string, content: unknown): boolean {
  const temporary = writeTemporary(file, content);
  try {
    linkSync(temporary, file);
    return true;
  } catch (error) {
    if (errorCodeOf(error) === "EEXIST") return false;
    return createWithoutLinks(file, content);
  } finally {
    removeFile(temporary);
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

export function readIfExists(path: string): string | null {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    if (errorCodeOf(error) === "ENOENT") return null;
    throw error;
  }
}

/** Removes a file. Throws if the path is a directory. */
export function removeFile(file: string): void {
  try {
    retryWhileBusy(() => unlinkSync(file));
  } catch (error) {
    if (errorCodeOf(error) !== "ENOENT") throw error;
  }
}

function retryWhileBusy(operation: () => void): void {
  for (let left = process.platform === "win32" ? RETRIES : 0; ; left--) {
    try {
      return operation();
    } catch (error) {
      if (left === 0 || !BUSY_CODES.has(errorCodeOf(error))) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_AFTER_MS);
    }
  }
}
