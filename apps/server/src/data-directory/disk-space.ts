/** Makes room for a start on a full disk, and warns about a nearly full one, on which writes are rejected. */
import { readdirSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { diskSpaceText } from "@vitrine/core";
import { FREE_BYTES_MIN, FREE_MEBIBYTES_TO_RESUME, spaceOf } from "@vitrine/storage/log";
import { releaseBallast } from "@vitrine/storage/sqlite/identity";
import { NODE_ENTRY } from "./node-directory.ts";

const MEBIBYTE = 1024 * 1024;

function freeBytesOf(path: string): number {
  try {
    return spaceOf(statfsSync(path)).freeBytes;
  } catch {
    return Infinity;
  }
}

/** A supervisor writes its lock and the nodes' settings before a node can release its own ballast. */
export function makeRoomToStart(path: string): void {
  if (freeBytesOf(path) >= MEBIBYTE) return;
  for (const name of readdirSync(path))
    if (name === "data" || NODE_ENTRY.test(name)) releaseBallast(join(path, name), "start");
}

/** A warning, or null if there is enough space or the free space is unknown. */
export function checkDiskSpace({ path }: { readonly path: string }, ephemeral: boolean): string | null {
  const freeBytes = freeBytesOf(path);
  return freeBytes < FREE_BYTES_MIN ? lowDiskSpaceWarning(path, freeBytes, ephemeral) : null;
}

/** The warning never suggests deleting Vitrine's files, since they all contain records. */
export function lowDiskSpaceWarning(path: string, freeBytes: number, ephemeral: boolean): string {
  const free = `Only ${diskSpaceText(freeBytes)} are free on the disk that holds ${path}`;
  const until = `writes are rejected until ${FREE_MEBIBYTES_TO_RESUME} MiB are free, but reads still work`;
  const remedy = ephemeral
    ? "free some space, or set TMPDIR to a directory on another disk"
    : "free some space without deleting files in that directory";
  return `${free}: ${until}; ${remedy}.`;
}
