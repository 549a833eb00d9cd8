/** Tells a read that failed from bytes that are wrong (DF14). */
import { closeSync, openSync, readFileSync, readSync } from "node:fs";
import { pause } from "../transfer/thread-clock.ts";
import { isDamage, isMissing } from "./disk-errors.ts";

export const READ_RETRY_PAUSE_MS = 50;
/** A start can simply be repeated, so it gives up sooner than a running node. */
export const START_RETRY_MS_MAX = 5_000;
/** SQLite's usual page size. With larger reads, a disk that fails only some reads would pass the check too easily. */
export const BLOCK_BYTES = 4096;
/** How many inspections in a row must find the same damage. */
const CONFIRMATIONS = 3;
const INSPECTIONS_MAX = 10;
/** Node has no names for some codes, such as EUCLEAN. */
const IO_ERROR = /^(?:EIO|ENXIO|ESTALE|ETIMEDOUT|ENOTCONN|EREMOTEIO|EBADMSG|UNKNOWN|Unknown system error)/;

/** The device or the file system failed to read a file, whose contents may be intact. */
export class UnreadableFile extends Error {
  readonly path: string;

  constructor(path: string, cause: Error) {
    super(`${path} cannot be read (${cause.message}).`, { cause });
    this.path = path;
  }
}

export function isIoError(error: unknown): error is Error {
  return error instanceof Error && "syscall" in error && "code" in error && IO_ERROR.test(String(error.code));
}

/** Turns an I/O error into UnreadableFile. */
export function reading<Result>(path: string, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    throw isIoError(error) ? new UnreadableFile(path, error) : error;
  }
}

export function readSmallFile(path: string): Buffer {
  return reading(path, () => readFileSync(path));
}

/**
 * Reads every byte of a file and its journals, and throws UnreadableFile if that fails. Closing a descriptor drops the
 * process's locks on the file, so no connection to it may be open.
 */
export function requireReadable(path: string): void {
  const block = Buffer.allocUnsafe(BLOCK_BYTES);
  for (const each of [path, `${path}-wal`, `${path}-journal`]) {
    let fd: number | undefined;
    try {
      fd = openSync(each, "r");
      for (let at = 0; readSync(fd, block, 0, BLOCK_BYTES, at) > 0;) at += BLOCK_BYTES;
    } catch (error) {
      if (isIoError(error)) throw new UnreadableFile(each, error);
      // Other errors, such as missing permissions, get a better message when SQLite opens the file.
      if (fd === undefined && !isMissing(error)) return;
    } finally {
      if (fd !== undefined) closeSync(fd);
    }
  }
}

/**
 * SQLite reports most failed reads as corruption. An inspection that finds damage therefore counts only if plain reads
 * of the suspect files succeed, and the same damage is found again. `suspectsOf` maps their paths to the findings.
 */
export function confirmed<Result>(
  inspect: () => Result,
  suspectsOf: (result: Result) => ReadonlyMap<string, string>,
): Result {
  let before = "";
  let repeats = 0;
  for (let inspections = 1; ; inspections++) {
    const result = inspect();
    const suspects = suspectsOf(result);
    const findings = JSON.stringify([...suspects]);
    repeats = findings === before ? repeats + 1 : 1;
    before = findings;
    if (suspects.size === 0 || repeats === CONFIRMATIONS) return result;
    for (const path of suspects.keys()) requireReadable(path);
    if (inspections === INSPECTIONS_MAX)
      throw new UnreadableFile([...suspects.keys()][0]!, new Error("repeated reads return different data"));
  }
}

/** Blocks and repeats a step while it meets what may be a failed read, for at most `retryMs` (DF16). */
export function retryingReads<Result>(retryMs: number, step: () => Result): Result {
  for (let giveUpMs = Infinity; ; pause(READ_RETRY_PAUSE_MS)) {
    try {
      return step();
    } catch (error) {
      giveUpMs = Math.min(giveUpMs, performance.now() + retryMs);
      if (!(isDamage(error) || error instanceof UnreadableFile) || performance.now() >= giveUpMs) throw error;
    }
  }
}

export function acceptLossCommand(dir: string): string {
  return `\`vitrine verify --accept-loss --data-dir ${/[^\w./:\\-]/.test(dir) ? `"${dir}"` : dir}\``;
}

export function describeUnreadable(dir: string, { message }: UnreadableFile): string {
  return (
    `${message} The file may be intact, so it was left unchanged. Check the disk, then restart the node. If the ` +
    `error is permanent, give up the unreadable parts with ${acceptLossCommand(dir)}`
  );
}
