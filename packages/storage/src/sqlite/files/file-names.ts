/**
 * File names in a log directory. A data file is `data-<shard>-<number>.db`, where the number increases and is unique in
 * the directory.
 */
export const METADATA_FILE = "metadata.db";
/** Present after a write failed on damage, until the next start has rebuilt metadata.db. */
export const REBUILD_REQUEST_FILE = "metadata.db.rebuild";
/** The number that `segments.file_no` uses for metadata.db. */
export const METADATA_FILE_NO = 0;
export const METADATA_SHARD = "metadata";
/** The one log that lives in metadata.db: METADATA_LOG of packages/storage/src/log. */
export const METADATA_LOG_KEY = "__cluster_metadata-0";
export const STAGING_FILE = "staging.db";
export const LOCK_FILE = "directory.lock";
export const DIRECTORY_FILE = "directory.json";
export const MARKER_FILE = "durable-marker";
export const CLEAN_SHUTDOWN_FILE = "clean-shutdown.json";
export const BALLAST_FILE = "ballast";
export const LOSSES_FILE = "losses.json";
export const INCARNATIONS_FILE = "incarnations.json";
export const DAMAGE_FILE = "damage.json";
export const SCRUB_FILE = "scrub.json";

/** Globs for every file in a log directory, including journals, indexes and temporary files. */
export const LOG_FILE_GLOBS = [
  METADATA_FILE,
  STAGING_FILE,
  LOCK_FILE,
  DIRECTORY_FILE,
  MARKER_FILE,
  CLEAN_SHUTDOWN_FILE,
  BALLAST_FILE,
  LOSSES_FILE,
  INCARNATIONS_FILE,
  DAMAGE_FILE,
  SCRUB_FILE,
  "data-*-[0-9]*.db",
  "backup-request",
  "backup-reply",
].map((name) => `${name}*`);

/** On-disk format that this version writes. Format 2 adds staging.db, 3 row checksums, and 4 packed state. */
export const FORMAT_VERSION = 4;

/**
 * Maximum active shards, each of which costs an fsync per commit and three file descriptors. Further retention classes
 * share MIXED_SHARD.
 */
export const SHARDS_MAX = 16;
export const MIXED_SHARD = "mixed";

const DATA_FILE = /^data-(.+)-(\d{6,})\.db$/;

export function dataFileName(shard: string, fileNo: number): string {
  return `data-${shard}-${String(fileNo).padStart(6, "0")}.db`;
}

/** A placeholder name for a missing file, whose shard is unknown. */
export function missingFileName(fileNo: number): string {
  return dataFileName("*", fileNo);
}

export function parseDataFileName(name: string): { shard: string; fileNo: number } | null {
  const match = DATA_FILE.exec(name);
  return match ? { shard: match[1]!, fileNo: Number(match[2]) } : null;
}

export function rollbackJournalPath(dataPath: string): string {
  return `${dataPath}-journal`;
}

/** The key index of a sealed data file. */
export function keyIndexPath(dataPath: string): string {
  return `${dataPath}-keys`;
}

/** The temporary file in which a key index is built. */
export function unfinishedKeyIndexPath(dataPath: string): string {
  return `${dataPath}-keys-new`;
}

/** The name of the data file that a key index belongs to; null if `name` is not a key index. */
export function dataFileOfKeyIndex(name: string): string | null {
  return /^(data-.+-\d{6,}\.db)-keys(?:-new)?$/.exec(name)?.[1] ?? null;
}

/** Converts a retention class to a shard name for file names. A collision is harmless: the classes share files. */
export function shardOfClass(retentionClass: string): string {
  return retentionClass.replaceAll(/[^A-Za-z0-9.-]+/g, "_").slice(0, 80) || "none";
}
