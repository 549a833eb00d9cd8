/** Warns at start-up about a nearly full disk, which explains why writes are rejected later. */
import { statfsSync } from "node:fs";
import { FREE_BYTES_MIN, FREE_MEBIBYTES_TO_RESUME, spaceOf } from "@vitrine/storage/log";
import type { DataDirectory } from "./data-directory.ts";

const MEBIBYTE = 1024 * 1024;

/** A warning, or null if there is enough space or the free space is unknown. */
export function checkDiskSpace({ path }: Pick<DataDirectory, "path">, ephemeral: boolean): string | null {
  let freeBytes: number;
  try {
    ({ freeBytes } = spaceOf(statfsSync(path)));
  } catch {
    return null;
  }
  return freeBytes < FREE_BYTES_MIN ? lowDiskSpaceWarning(path, freeBytes, ephemeral) : null;
}

/** The warning never suggests deleting Vitrine's files, since they all contain records. */
export function lowDiskSpaceWarning(path: string, freeBytes: number, ephemeral: boolean): string {
  const free = `Only ${Math.floor(freeBytes / MEBIBYTE)} MB are free on the disk that holds ${path}`;
  const until = `writes are rejected until ${FREE_MEBIBYTES_TO_RESUME} MB are free, but reads still work`;
  const remedy = ephemeral
    ? "free some space, or set TMPDIR to a directory on another disk"
    : "free some space without deleting files in that directory";
  return `${free}: ${until}; ${remedy}.`;
}
