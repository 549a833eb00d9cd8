/** incarnations.json: the ids of the last processes that opened the directory. A rolled-back copy lacks the newest. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { Logger, Uuid } from "@vitrine/core";
import { isOutOfSpace } from "../disk/disk-errors.ts";
import { INCARNATIONS_FILE } from "../files/file-names.ts";
import { readJsonFile, writeJsonFile } from "../files/json-file.ts";

const INCARNATIONS_MAX = 16;

/** Oldest first. */
export function readIncarnations(dir: string): readonly Uuid[] {
  const stored = readJsonFile(join(dir, INCARNATIONS_FILE));
  return typeof stored === "string" ? [] : (stored as { readonly ids: readonly Uuid[] }).ids;
}

/** The caller must sync the directory. */
export function recordIncarnations(dir: string, ids: readonly Uuid[], logger: Logger): void {
  const path = join(dir, INCARNATIONS_FILE);
  try {
    writeJsonFile(path, { ids: ids.slice(-INCARNATIONS_MAX) }, { flush: true });
  } catch (error) {
    if (!isOutOfSpace(error)) throw error;
    rmSync(`${path}.new`, { force: true });
    logger(
      "warn",
      `${path} could not be written because the disk is full, so the next start cannot recognize this one.`,
    );
  }
}
