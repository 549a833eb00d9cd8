import { existsSync, renameSync, rmSync } from "node:fs";

/** A journal moves with its file. Left behind, it would be applied to the next file with this name. */
const SUFFIXES = ["", "-wal", "-journal"];

/** Renames a file to an unused `*.orphan` name, and returns that path; null if there is nothing to rename. */
export function setAside(path: string): string | null {
  const present = suffixesOf(path);
  if (present.length === 0) return null;
  let aside = `${path}.orphan`;
  for (let copy = 2; suffixesOf(aside).length > 0; copy++) aside = `${path}.${copy}.orphan`;
  for (const suffix of present) renameSync(path + suffix, aside + suffix);
  rmSync(`${path}-shm`, { force: true });
  return aside + present[0]!;
}

function suffixesOf(path: string): string[] {
  return SUFFIXES.filter((suffix) => existsSync(path + suffix));
}
