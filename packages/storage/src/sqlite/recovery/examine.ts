/** The first phase of start-up: reads everything that decides on a loss, a rename or a rebuild (DF14, DF15). */
import {
  closeSync,
  existsSync,
  fdatasyncSync,
  openSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import type { Logger, Uuid } from "@vitrine/core";
import { isOutOfSpace } from "../disk/disk-errors.ts";
import { LockWait } from "../disk/foreign-locks.ts";
import { BLOCK_BYTES, isIoError, retryingReads, START_RETRY_MS_MAX, UnreadableFile } from "../disk/read-errors.ts";
import { DIRECTORY_FILE } from "../files/file-names.ts";
import { readJsonFile } from "../files/json-file.ts";
import type { ResolvedOptions } from "../options.ts";
import { readStagedFile, type StagedFile } from "../staging/replay.ts";
import { readIncarnations } from "./incarnations.ts";
import { type InspectedDirectory, inspectDirectory } from "./inspect-directory.ts";
import { LossRecord } from "./loss-record.ts";

export type OpenOptions = ResolvedOptions & { readonly acceptsLoss?: boolean };

export interface Findings {
  readonly found: InspectedDirectory;
  readonly staged: StagedFile;
  readonly losses: LossRecord;
  readonly incarnations: readonly Uuid[];
}

/**
 * Throws UnreadableFile or LockedFile, and has then changed no data. `check` may reject the directory before staging.db
 * is read, which checkpoints that file.
 */
export function examine(options: OpenOptions, logger: Logger, check: (found: InspectedDirectory) => void): Findings {
  const replaced = new Set<string>();
  for (;;) {
    try {
      return examineWithRetries(options, logger, check);
    } catch (error) {
      if (!options.acceptsLoss || !(error instanceof UnreadableFile) || !existsSync(error.path)) throw error;
      // If the copy is unreadable too, the file counts as missing.
      const aside = giveUp(error.path, { keepsReadable: !replaced.has(error.path) });
      replaced.add(error.path);
      logger("error", `${error.message} It is kept as ${aside}, and its unreadable parts are given up.`);
    }
  }
}

function examineWithRetries(
  options: OpenOptions,
  logger: Logger,
  check: (found: InspectedDirectory) => void,
): Findings {
  const { dir } = options;
  const lockWait = new LockWait(options, (message) => logger("warn", message));
  let failure: UnreadableFile | null = null;
  const attempt = (): Findings => {
    readJsonFile(join(dir, DIRECTORY_FILE));
    const found = inspectDirectory(dir, options);
    // A disk that has just failed a read may fail SQLite's reads again, and pass the plain ones by chance.
    if (failure && found.suspects.has(databaseOf(failure.path))) throw failure;
    check(found);
    const staged = readStagedFile(dir);
    if (failure && staged.damage !== null && databaseOf(failure.path) === staged.path) throw failure;
    return { found, staged, losses: new LossRecord(dir), incarnations: readIncarnations(dir) };
  };
  return retryingReads(Math.min(options.readRetryMs, START_RETRY_MS_MAX), () => {
    try {
      return lockWait.run(attempt);
    } catch (error) {
      if (error instanceof UnreadableFile) failure = error;
      throw error;
    }
  });
}

function databaseOf(path: string): string {
  return path.replace(/-(?:wal|journal)$/, "");
}

/** Renames a file, and leaves a copy with zeros for the unreadable blocks, which then count as ordinary damage. */
function giveUp(path: string, { keepsReadable }: { readonly keepsReadable: boolean }): string {
  let aside = `${path}.unreadable.orphan`;
  for (let copy = 2; existsSync(aside); copy++) aside = `${path}.unreadable.${copy}.orphan`;
  const copy = `${path}.new`;
  try {
    if (keepsReadable) copyReadable(path, copy);
  } catch (error) {
    rmSync(copy, { force: true });
    if (!isOutOfSpace(error)) throw error;
    throw new Error(`the readable parts of ${path} cannot be copied; free as much space as that file takes`, {
      cause: error,
    });
  }
  renameSync(path, aside);
  if (keepsReadable) renameSync(copy, path);
  return aside;
}

function copyReadable(from: string, to: string): void {
  const sizeBytes = statSync(from).size;
  const source = unlessIoError(() => openSync(from, "r"));
  const target = openSync(to, "w", 0o600);
  try {
    for (let at = 0; at < sizeBytes; at += BLOCK_BYTES) {
      const block = Buffer.alloc(Math.min(BLOCK_BYTES, sizeBytes - at));
      if (source !== null) unlessIoError(() => readSync(source, block, 0, block.length, at));
      writeFileSync(target, block);
    }
    fdatasyncSync(target);
  } finally {
    closeSync(target);
    if (source !== null) closeSync(source);
  }
}

function unlessIoError<Result>(step: () => Result): Result | null {
  try {
    return step();
  } catch (error) {
    if (!isIoError(error)) throw error;
    return null;
  }
}
