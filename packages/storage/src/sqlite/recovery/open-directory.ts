/**
 * Opens a log directory in the storage thread: takes the lock, opens the files, detects lost commits and loads the
 * logs' state.
 */
import { rmSync, statfsSync } from "node:fs";
import { join } from "node:path";
import type Database from "better-sqlite3";
import { type Logger, Offset, type Uuid } from "@vitrine/core";
import { type LoadedLog, type OffsetRange, spaceOf } from "@vitrine/storage/log";
import { releaseBallast } from "../disk/ballast.ts";
import { LockedFile } from "../disk/foreign-locks.ts";
import { acceptLossCommand, describeUnreadable, UnreadableFile } from "../disk/read-errors.ts";
import { tryLockDirectory } from "../directory-lock.ts";
import { DurableMarker } from "./durable-marker.ts";
import { CLEAN_SHUTDOWN_FILE, MARKER_FILE, METADATA_FILE_NO } from "../files/file-names.ts";
import { FileAccess } from "../files/file-access.ts";
import { loadSideTables, loadStates, quorumStateOf, snapshotOf } from "./load-logs.ts";
import { sizeOf } from "../writing/log-state.ts";
import type { FromStorage, OpenedDirectory } from "../transfer/messages.ts";
import type { ResolvedOptions } from "../options.ts";
import { checkSqliteVersion } from "../files/shard-file.ts";
import { Shards } from "../files/shards.ts";
import { Storage } from "../writing/storage.ts";
import { upgradeDirectoryFormat } from "./directory-identity.ts";
import { recoverStaging } from "./recover-staging.ts";
import { dropUnreadableProducers, openFiles, removeStaleRows, setOrphansAside } from "./repair-layout.ts";
import { salvageFiles } from "../salvage/salvage-files.ts";
import { syncDirectory, syncJournals } from "./synced-files.ts";
import { examine, type OpenOptions } from "./examine.ts";
import { recordIncarnations } from "./incarnations.ts";
import type { InspectedDirectory } from "./inspect-directory.ts";
import type { LossRecord } from "./loss-record.ts";
import { producerBlocksOf } from "../writing/log-blocks.ts";

/** The directory must not be opened. The message is meant for the user. */
export class DirectoryOpenError extends Error {
  override readonly name = "DirectoryOpenError";
}

export interface OpenStorage {
  readonly storage: Storage;
  readonly lock: Database.Database;
  readonly losses: LossRecord;
  readonly damaged: ReadonlyMap<string, readonly OffsetRange[]>;
  readonly earlierIncarnations: readonly Uuid[];
  readonly lostProducerIds: number;
}

/** Locks and recovers the directory. Throws DirectoryOpenError or a disk error. */
export function openDirectory(
  options: OpenOptions,
  post: (message: FromStorage) => void,
  fileAccess = new FileAccess(),
): OpenStorage {
  const lock = lockDirectory(options.dir);
  try {
    return { lock, ...recover(options, post, fileAccess) };
  } catch (error) {
    lock.close();
    if (error instanceof UnreadableFile) throw new DirectoryOpenError(describeUnreadable(options.dir, error));
    throw error instanceof LockedFile ? new DirectoryOpenError(error.message) : error;
  }
}

function recover(
  options: OpenOptions,
  post: (message: FromStorage) => void,
  fileAccess: FileAccess,
): Omit<OpenStorage, "lock"> {
  const { dir } = options;
  const logger: Logger = (level, message, fields) => post({ type: "log", level, message, fields: { dir, ...fields } });
  const logError = (message: string) => logger("error", message);
  if (isSpaceLow(options) && releaseBallast(dir, "start"))
    logger("warn", `The disk of ${dir} is full: releasing ballast so that the node can start.`);
  // Sync before reading, because everything that is loaded, including votes, is treated as durable.
  if (options.durability === "fsync") syncJournals(dir);
  const findings = examine(options, logger, (found) => {
    if (!options.hasPeers && !options.acceptsLoss) failOnLosses(dir, found);
  });
  const { found, staged, losses } = findings;
  // The start that recorded a loss may have crashed before it set the orphans aside.
  const isAfterLoss = found.losses.length > 0 || (losses.has("records") && losses.fileNos.length > 0);
  recordLosses(options, found, losses, logger);
  upgradeDirectoryFormat(dir);

  const { sequences } = found.marker;
  const marker = DurableMarker.create(join(dir, MARKER_FILE), options.durability, sequences);
  const shards = new Shards(options, marker, (file) =>
    post({ type: "moved", layouts: [], added: [{ fileNo: file.fileNo, path: file.path }], unlinked: [] }),
  );
  shards.whenDamaged(logError);
  openFiles(shards, findings, logger);
  const { logs, stale, ...loaded } = loadStates(shards);
  const nextPartitionId = Math.max(loaded.nextPartitionId, found.marker.nextPartitionId);
  for (const { fileNo, shard, commits } of shards.active) marker.record({ fileNo, shard, commits, nextPartitionId });
  rmSync(join(dir, CLEAN_SHUTDOWN_FILE), { force: true });
  marker.install();
  const storage = new Storage(shards, { logs, nextPartitionId, fileAccess }, post);
  const skippedShards = found.heads.filter((head) => head.isBehind && head.needsSuccessor).map(({ shard }) => shard);
  // Before any other commit, which would hide that a file is behind the baseline of staging.db.
  const hasLostStaged = recoverStaging(storage, sequences, {
    staged,
    logError,
    onLoss: () => losses.add("records"),
    skippedShards,
  });
  removeStaleRows(storage, stale);
  salvageFiles(storage, findings, options, logger);
  for (const path of setOrphansAside(storage, losses, isAfterLoss || hasLostStaged))
    logger("warn", `${path} contains records that no log refers to; it is kept for inspection.`);
  const lostProducerIds = dropUnreadableProducers(storage, logger);
  const damaged = storage.knownDamage.load(storage.writer.logs, storage.writer.liveBytesByFile().keys());
  storage.sealDamaged();
  if (storage.failed)
    throw new DirectoryOpenError(
      `A damaged file in ${dir} could not be replaced. Check the disk, then restart the node.`,
    );
  storage.packAtStart();
  if (storage.failed)
    throw new DirectoryOpenError(`The state in ${dir} could not be written. Check the disk, then restart the node.`);
  const { incarnationId } = options;
  const earlierIncarnations = findings.incarnations.filter((id) => id !== incarnationId);
  if (incarnationId !== null) recordIncarnations(dir, [...earlierIncarnations, incarnationId], logger);
  // A power failure must not bring back the old marker, the clean shutdown record or the files that were set aside.
  syncDirectory(dir);
  return { storage, losses, damaged, earlierIncarnations, lostProducerIds };
}

function failOnLosses(dir: string, { losses }: InspectedDirectory): void {
  const messages = losses.filter(({ needsDecision }) => needsDecision).map(({ message }) => message);
  if (messages.length === 0) return;
  throw new DirectoryOpenError(
    `${messages.join(" ")} This node has no peers to recover from, and its data was left unchanged. Put the file ` +
      "back, or restore a backup, which discards all later writes. To start without the lost data, run " +
      acceptLossCommand(dir),
  );
}

function recordLosses(
  { dir, hasPeers }: ResolvedOptions,
  found: InspectedDirectory,
  record: LossRecord,
  logger: Logger,
): void {
  const outcome = `The node continues with the remaining data${hasPeers ? " and fetches the rest from other replicas" : ""}.`;
  for (const { fileNo, message } of found.losses) {
    logger("error", `${message} ${outcome}`, { fileNo });
    if (fileNo === METADATA_FILE_NO) record.add("metadata");
    record.add("records", fileNo === null ? [] : [fileNo]);
  }
  record.addLostFiles(found.lostFiles);
  if (found.marker.durability === "fsync" || found.wasCleanShutdown) return;
  logger(
    "warn",
    `${dir} was not shut down cleanly, and its commits were not synced to disk: acknowledged records may be missing.`,
  );
  record.add("records");
}

/** The directory's initial state, for the broker thread. */
export function describeDirectory(open: OpenStorage): OpenedDirectory {
  const { storage, losses, damaged, earlierIncarnations, lostProducerIds } = open;
  const { shards } = storage;
  const logs: LoadedLog[] = [];
  const side = new Map(shards.active.map((file) => [file.fileNo, loadSideTables(file)]));
  for (const log of storage.writer.logs.values()) {
    const tables = side.get(log.fileNo)?.get(log.id);
    logs.push({
      descriptor: log.descriptor,
      logStartOffset: Offset(log.logStart),
      logEndOffset: Offset(log.logEnd),
      highWatermark: Offset(log.highWatermark),
      sizeBytes: sizeOf(log),
      maxTimestampMs: log.maxTimestampMs,
      cleanedTo: Offset(log.cleanedTo),
      purgedTo: tables?.purgedTo,
      arrivals: tables?.arrivals,
      leaderWrites: tables?.leaderWrites,
      cleanings: log.cleanings,
      epochs: tables?.epochs ?? [],
      producers: tables?.producers ?? [],
      producerBlocks: producerBlocksOf(log),
      damaged: damaged.get(log.descriptor.key) ?? [],
    });
  }
  return {
    logs,
    layouts: storage.writer.takeAllLayouts(),
    files: [...shards.files.values()].map(({ fileNo, path }) => ({ fileNo, path })),
    quorumState: quorumStateOf(shards.metadata),
    snapshot: snapshotOf(shards.metadata),
    cleanShutdown: !losses.has("records"),
    lostMetadata: losses.has("metadata"),
    lostProducerIds,
    earlierIncarnations,
    setAside: losses.setAside,
    baseline: storage.baseline,
  };
}

/** Opening needs some space for the marker and the WAL files. Assumes that there is enough if the query fails. */
function isSpaceLow({ dir, ballastBytes }: ResolvedOptions): boolean {
  try {
    return spaceOf(statfsSync(dir)).freeBytes < ballastBytes / 8;
  } catch {
    return false;
  }
}

/** The operating system releases the lock if the process dies. */
function lockDirectory(dir: string): Database.Database {
  const db = tryLockDirectory(dir);
  if (db === null)
    throw new DirectoryOpenError(
      `${dir} is in use by another process; stop that process first, or give this node its own directory.`,
    );
  const version = db.prepare<[], { version: string }>("SELECT sqlite_version() AS version").get()?.version ?? "0.0.0";
  const versionError = checkSqliteVersion(version);
  if (versionError) throw new DirectoryOpenError(versionError);
  return db;
}
