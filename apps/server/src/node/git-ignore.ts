/** Keeps data and secrets out of git, because their directories are often inside a user's project. */
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { errorMessageOf } from "@vitrine/core";

export const GIT_IGNORE_FILE = ".gitignore";
const HEADING = "# Vitrine's data and secrets";

/**
 * Adds the missing patterns to the directory's `.gitignore`. Callers name their own files, because the directory may
 * hold the user's files too, now or later. A failure is only a warning: a cluster must start on a full disk.
 */
export function ignoreInGit(directory: string, patterns: readonly string[], warn = printWarning): void {
  const file = join(directory, GIT_IGNORE_FILE);
  try {
    const text = existsSync(file) ? readFileSync(file, "utf8") : "";
    const present = new Set(text.split(/\r?\n/));
    // A .gitignore that the user wrote stays visible to git.
    const wanted = [HEADING, ...(text === "" ? [`/${GIT_IGNORE_FILE}`] : []), ...patterns];
    const missing = wanted.filter((line) => !present.has(line));
    const separator = text === "" || text.endsWith("\n") ? "" : "\n";
    if (missing.length > 0) appendFileSync(file, `${separator}${missing.join("\n")}\n`);
  } catch (error) {
    warn(`Cannot update ${file} (${errorMessageOf(error)}); keep this directory out of version control.`);
  }
}

function printWarning(message: string): void {
  process.stderr.write(`${message}\n`);
}
