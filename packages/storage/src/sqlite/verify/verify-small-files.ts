/**
 * Read-only checks of directory.json and staging.db. The start-up checks cannot be reused, because they modify these
 * files.
 */
import { copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDamage } from "../disk/disk-errors.ts";
import { DIRECTORY_FILE, STAGING_FILE } from "../files/file-names.ts";
import { parseIdentity } from "../recovery/directory-identity.ts";
import type { MarkedSequences } from "../recovery/durable-marker.ts";
import { readStagedRows } from "../staging/staging-file.ts";

/** Throws if the directory is from a newer version. */
export function identityProblems(dir: string): string[] {
  const path = join(dir, DIRECTORY_FILE);
  if (!existsSync(path)) return [`${path} is missing.`];
  return parseIdentity(dir, readFileSync(path, "utf8")) === null ? [`${path} is corrupt.`] : [];
}

export function stagingProblems(dir: string, { staged, indexed }: MarkedSequences): string[] {
  const path = join(dir, STAGING_FILE);
  // Reading the original would checkpoint its WAL.
  const copy = mkdtempSync(join(tmpdir(), "vitrine-verify-"));
  try {
    for (const name of [STAGING_FILE, `${STAGING_FILE}-wal`])
      if (existsSync(join(dir, name))) copyFileSync(join(dir, name), join(copy, name));
    const found = readStagedRows(copy).reduce((last, { sequence }) => Math.max(last, sequence), indexed);
    return found < staged ? [`${path} has lost acknowledged commits (${staged - found} of ${staged}).`] : [];
  } catch (error) {
    if (!isDamage(error)) throw error;
    return [`${path} is corrupt (${error.message}).`];
  } finally {
    rmSync(copy, { recursive: true });
  }
}
