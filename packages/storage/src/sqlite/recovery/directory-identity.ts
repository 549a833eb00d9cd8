/**
 * directory.json holds the directory's id. A copied or restored directory must get a new id, so that a stale copy
 * cannot vote.
 */
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { type Logger, randomUuid, Uuid } from "@vitrine/core";
import { isMissing, describeOpenFailure } from "../disk/disk-errors.ts";
import { DIRECTORY_FILE, FORMAT_VERSION } from "../files/file-names.ts";
import { syncDirectory } from "./synced-files.ts";
import { readJsonFile, writeJsonFile } from "../files/json-file.ts";
import { setAside } from "../files/set-aside.ts";

export interface DirectoryIdentity {
  readonly directoryId: Uuid;
  readonly formatVersion: number;
}

/**
 * Reads the identity, creating one if it is missing or corrupt. Throws if the file is unreadable or its format is
 * newer.
 */
export function readDirectoryIdentity(dir: string, logger?: Logger): DirectoryIdentity {
  const path = join(dir, DIRECTORY_FILE);
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch (error) {
    if (isMissing(error)) return create(dir);
    // The file exists. Replacing its id would make the cluster treat this as a different directory.
    throw new Error(describeOpenFailure(dir, error), { cause: error });
  }
  const identity = parseIdentity(dir, text);
  if (identity !== null) return identity;
  const aside = setAside(path);
  logger?.("error", `${path} is corrupt and is kept as ${aside}. The directory keeps its data and gets a new id.`);
  return create(dir);
}

/** Returns null if the text of directory.json is corrupt. Throws if the format is newer than ours. */
export function parseIdentity(dir: string, text: string): DirectoryIdentity | null {
  const { directoryId, formatVersion, checksum } = parse(text);
  // Earlier formats have no checksum.
  const isCorrupt = checksum !== undefined && readJsonFile(join(dir, DIRECTORY_FILE)) === "corrupt";
  if (isCorrupt || typeof directoryId !== "string" || typeof formatVersion !== "number") return null;
  if (formatVersion > FORMAT_VERSION)
    throw new Error(
      `${dir} was written by a newer Vitrine (format ${formatVersion}; this version supports ` +
        `${FORMAT_VERSION}). Start it with that version.`,
    );
  return { directoryId: Uuid(directoryId), formatVersion };
}

/**
 * Keeps earlier versions out, which would ignore staging.db and the checksums. The caller holds the directory's lock.
 */
export function upgradeDirectoryFormat(dir: string): void {
  const { directoryId, formatVersion } = readDirectoryIdentity(dir);
  if (formatVersion < FORMAT_VERSION) write(dir, { directoryId, formatVersion: FORMAT_VERSION });
}

function write(dir: string, identity: DirectoryIdentity): void {
  writeJsonFile(join(dir, DIRECTORY_FILE), identity, { flush: true });
  syncDirectory(dir);
}

function create(dir: string): DirectoryIdentity {
  const identity = {
    directoryId: randomUuid({ nextUint32: () => randomBytes(4).readUInt32BE() }),
    formatVersion: FORMAT_VERSION,
  };
  write(dir, identity);
  // The directory's own name must be durable too.
  try {
    syncDirectory(dirname(resolve(dir)));
  } catch {
    // The parent directory may be writable but not readable.
  }
  return identity;
}

function parse(text: string): { directoryId?: unknown; formatVersion?: unknown; checksum?: unknown } {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value !== null ? value : {};
  } catch {
    return {};
  }
}
