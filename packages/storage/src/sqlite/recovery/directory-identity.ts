/**
 * directory.json holds the directory's id and its owner. A copied or restored directory must get a new id, so that a
 * stale copy cannot vote.
 */
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { type Logger, randomUuid, Uuid } from "@vitrine/core";
import { isMissing, describeOpenFailure } from "../disk/disk-errors.ts";
import { DIRECTORY_FILE, FORMAT_VERSION, METADATA_FILE } from "../files/file-names.ts";
import { syncDirectory } from "./synced-files.ts";
import { readJsonFile, writeJsonFile } from "../files/json-file.ts";
import { setAside } from "../files/set-aside.ts";

export interface DirectoryOwner {
  readonly clusterId: string;
  readonly nodeId: number;
}

export interface DirectoryIdentity {
  readonly directoryId: Uuid;
  readonly formatVersion: number;
  /** Absent until a directory of an earlier version, or one that has lost this file, is adopted. */
  readonly owner?: DirectoryOwner;
}

/** Throws if the directory has another owner. A new one is created with this owner. */
export function claimDirectory(dir: string, wanted: DirectoryOwner, logger?: Logger): void {
  mkdirSync(dir, { recursive: true, mode: 0o700 });
  const isNew = ![DIRECTORY_FILE, METADATA_FILE].some((name) => existsSync(join(dir, name)));
  const { owner = wanted } = isNew ? create(dir, wanted) : readDirectoryIdentity(dir, logger);
  const message = foreignDirectoryMessage(dir, owner, wanted);
  if (message !== null) throw new Error(message);
}

/** Records the owner, unless there is one. The caller has the directory open. */
export function adoptDirectory(dir: string, owner: DirectoryOwner): void {
  const identity = readDirectoryIdentity(dir);
  if (identity.owner === undefined) write(dir, { ...identity, owner });
}

/** null if the owners are the same. */
export function foreignDirectoryMessage(dir: string, found: DirectoryOwner, wanted: DirectoryOwner): string | null {
  if (found.clusterId === wanted.clusterId && found.nodeId === wanted.nodeId) return null;
  return (
    `${dir} belongs to node ${found.nodeId} of cluster ${found.clusterId}, not to node ${wanted.nodeId} of cluster ` +
    `${wanted.clusterId}, and was left unchanged. Give each node its own directory back, or correct the node ID or ` +
    `cluster ID. If the directory of node ${wanted.nodeId} is lost, still return this one to its node: ` +
    "it may have the only copy of some records."
  );
}

/** Changes nothing. null if the file is missing or unusable, which opening the directory reports. */
export function peekDirectoryIdentity(dir: string): DirectoryIdentity | null {
  try {
    return parseIdentity(dir, readFileSync(join(dir, DIRECTORY_FILE), "utf8"));
  } catch {
    return null;
  }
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
  const { directoryId, formatVersion, owner, checksum } = parse(text);
  // Earlier formats have no checksum.
  const isCorrupt = checksum !== undefined && readJsonFile(join(dir, DIRECTORY_FILE)) === "corrupt";
  if (isCorrupt || typeof directoryId !== "string" || typeof formatVersion !== "number") return null;
  if (formatVersion > FORMAT_VERSION)
    throw new Error(
      `${dir} was written by a newer Vitrine (format ${formatVersion}; this version supports ` +
        `${FORMAT_VERSION}). Start it with that version.`,
    );
  return { directoryId: Uuid(directoryId), formatVersion, ...(owner && { owner }) };
}

/**
 * Keeps earlier versions out, which would ignore staging.db and the checksums. The caller holds the directory's lock.
 */
export function upgradeDirectoryFormat(dir: string): void {
  const identity = readDirectoryIdentity(dir);
  if (identity.formatVersion < FORMAT_VERSION) write(dir, { ...identity, formatVersion: FORMAT_VERSION });
}

function write(dir: string, identity: DirectoryIdentity): void {
  writeJsonFile(join(dir, DIRECTORY_FILE), identity, { flush: true });
  syncDirectory(dir);
}

function create(dir: string, owner?: DirectoryOwner): DirectoryIdentity {
  const identity = {
    directoryId: randomUuid({ nextUint32: () => randomBytes(4).readUInt32BE() }),
    formatVersion: FORMAT_VERSION,
    ...(owner && { owner }),
  };
  write(dir, identity);
  // The directory's own name must be durable too, and any of its ancestors may be just as new.
  for (let path = resolve(dir); path !== dirname(path); path = dirname(path)) {
    try {
      syncDirectory(dirname(path));
    } catch {
      // An ancestor may be unreadable, or on a file system that cannot sync.
    }
  }
  return identity;
}

function parse(text: string): {
  directoryId?: unknown;
  formatVersion?: unknown;
  owner?: DirectoryOwner;
  checksum?: unknown;
} {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value !== null ? value : {};
  } catch {
    return {};
  }
}
