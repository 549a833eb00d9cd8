/** Small JSON files that are replaced atomically and have a checksum. */
import { renameSync, writeFileSync } from "node:fs";
import { crc32 } from "node:zlib";
import { isMissing } from "../disk/disk-errors.ts";
import { readSmallFile, UnreadableFile } from "../disk/read-errors.ts";

export function checkedJson(value: object): string {
  return `${JSON.stringify({ ...value, checksum: crc32(JSON.stringify(value)) })}\n`;
}

/** The new name is durable once the directory is synced. */
export function writeJsonFile(path: string, value: object, { flush }: { readonly flush: boolean }): void {
  writeFileSync(`${path}.new`, checkedJson(value), { mode: 0o600, flush });
  renameSync(`${path}.new`, path);
}

/** Throws UnreadableFile after an I/O error. */
export function readJsonFile(path: string): object | "missing" | "corrupt" {
  try {
    const { checksum, ...value } = JSON.parse(readSmallFile(path).toString()) as { checksum?: unknown };
    return checksum === crc32(JSON.stringify(value)) ? value : "corrupt";
  } catch (error) {
    if (error instanceof UnreadableFile) throw error;
    return isMissing(error) ? "missing" : "corrupt";
  }
}

/** For a file that can be deleted safely. */
export function readDispensableJsonFile(path: string): ReturnType<typeof readJsonFile> {
  try {
    return readJsonFile(path);
  } catch {
    return "corrupt";
  }
}
