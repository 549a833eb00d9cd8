/** The database files of a log directory: each shard's active file, and the sealed files. */
import { existsSync, readdirSync, rm, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { invariant } from "@vitrine/core";
import { isDamage, isFull, unlessDamaged } from "../disk/disk-errors.ts";
import type { LockWait } from "../disk/foreign-locks.ts";
import type { DurableMarker } from "../recovery/durable-marker.ts";
import {
  dataFileName,
  dataFileOfKeyIndex,
  keyIndexPath,
  METADATA_FILE,
  METADATA_FILE_NO,
  METADATA_LOG_KEY,
  METADATA_SHARD,
  missingFileName,
  MIXED_SHARD,
  parseDataFileName,
  rollbackJournalPath,
  SHARDS_MAX,
  shardOfClass,
  unfinishedKeyIndexPath,
} from "./file-names.ts";
import { SEALED_OPEN_MAX } from "./open-file-limits.ts";
import type { ResolvedOptions } from "../options.ts";
import { type FileOptions, ShardFile } from "./shard-file.ts";
import type { Database } from "better-sqlite3";
import { setAside } from "./set-aside.ts";

export interface FileEntry {
  readonly fileNo: number;
  readonly shard: string;
  readonly path: string;
}

export class Shards {
  readonly dir: string;
  readonly options: ResolvedOptions;
  readonly marker: DurableMarker;
  /** All database files, including metadata.db. */
  readonly files = new Map<number, FileEntry>();
  /** The active files contain all staged entries up to this one. */
  stagedSequence = 0;
  readonly #active = new Map<string, ShardFile>();
  readonly #activeByNo = new Map<number, ShardFile>();
  readonly #sealed = new Map<number, ShardFile>();
  readonly #sealedBytes = new WeakMap<FileEntry, number>();
  #nextFileNo = 1;
  #pagesMax: number;
  readonly #onAdded: (file: FileEntry) => void;
  #onSealed: (path: string) => void = () => {};
  #onRemovalFailed: (error: Error) => void = () => {};
  #onDamaged: (message: string) => void = () => {};
  readonly #damaged = new Set<number>();

  constructor(options: ResolvedOptions, marker: DurableMarker, onAdded: (file: FileEntry) => void) {
    this.dir = options.dir;
    this.options = options;
    this.marker = marker;
    this.#pagesMax = options.pagesMax;
    this.#onAdded = onAdded;
  }

  /** Lets other users of an active file close their connections when it is sealed. */
  whenSealed(listener: (path: string) => void): void {
    this.#onSealed = listener;
  }

  /** Failing to delete a sealed file indicates a broken disk. */
  whenRemovalFails(listener: (error: Error) => void): void {
    this.#onRemovalFailed = listener;
  }

  /** The listener gets one message for each damaged file. */
  whenDamaged(listener: (message: string) => void): void {
    this.#onDamaged = listener;
  }

  /**
   * Lists the data files, and opens metadata.db and the given active files. New files are numbered above `lastFileNo`.
   */
  openAll(active: readonly FileEntry[], lastFileNo: number, lockWait: LockWait): void {
    const open = (path: string) => lockWait.run(() => ShardFile.open(path, this.fileOptions));
    this.#nextFileNo = lastFileNo + 1;
    const metadata = { fileNo: METADATA_FILE_NO, shard: METADATA_SHARD, path: join(this.dir, METADATA_FILE) };
    this.#activate(
      existsSync(metadata.path)
        ? open(metadata.path)
        : ShardFile.create(metadata.path, this.fileOptions, { ...metadata, createdMs: Date.now(), nextPartitionId: 1 }),
    );
    for (const entry of [metadata, ...listDataFiles(this.dir)]) this.files.set(entry.fileNo, entry);
    for (const { path } of active) this.#activate(open(path));
    this.#removeStaleKeyIndexes();
  }

  pathOf(fileNo: number): string {
    return this.files.get(fileNo)?.path ?? join(this.dir, missingFileName(fileNo));
  }

  /** Adds a sealed file that was missing at start-up, if it has been put back. */
  findAgain(fileNo: number): boolean {
    const entry = this.files.has(fileNo) ? undefined : listDataFiles(this.dir).find((file) => file.fileNo === fileNo);
    if (!entry) return false;
    this.files.set(fileNo, entry);
    this.#damaged.delete(fileNo);
    this.#onAdded(entry);
    return true;
  }

  /** The commit count of a sealed file, or -1 if it cannot be opened normally. */
  sealedCommits(fileNo: number): number {
    const commits = this.query(fileNo, (file) => (file.db.readonly ? null : file.commits)) ?? -1;
    this.closeSealed(fileNo);
    return commits;
  }

  /**
   * Removes unfinished indexes, and those of files that are deleted or are active again after losing their successor.
   */
  #removeStaleKeyIndexes(): void {
    const sealed = new Set(this.sealedFiles.map(({ path }) => path));
    for (const name of readdirSync(this.dir)) {
      const dataFile = dataFileOfKeyIndex(name);
      if (dataFile === null) continue;
      const dataPath = join(this.dir, dataFile);
      const path = join(this.dir, name);
      if (!sealed.has(dataPath) || path !== keyIndexPath(dataPath)) rmSync(path, REMOVAL);
    }
  }

  get metadata(): ShardFile {
    const file = this.#active.get(METADATA_SHARD);
    invariant(file, "metadata.db must be open");
    return file;
  }

  /** The active files in commit order, starting with metadata.db. */
  get active(): ShardFile[] {
    return [...this.#active.values()].toSorted((a, b) => a.fileNo - b.fileNo);
  }

  isActive(fileNo: number): boolean {
    return this.#activeByNo.has(fileNo);
  }

  /** The shard in which a log belongs. Past SHARDS_MAX, classes share one. */
  shardFor(key: string, retentionClass: string): string {
    if (key === METADATA_LOG_KEY) return METADATA_SHARD;
    const shard = shardOfClass(retentionClass);
    return this.#active.has(shard) || this.#active.size < SHARDS_MAX ? shard : MIXED_SHARD;
  }

  /** Returns the shard's active file, creating it if necessary. */
  writable(shard: string, nextPartitionId: number): ShardFile {
    return this.#active.get(shard) ?? this.create(shard, { nextPartitionId });
  }

  /**
   * Creates the shard's next active file and seals the previous one. `fill` must copy the state of the shard's logs.
   */
  create(
    shard: string,
    { nextPartitionId, stagedSequence = 0 }: { readonly nextPartitionId: number; readonly stagedSequence?: number },
    fill?: (db: Database, fileNo: number) => void,
  ): ShardFile {
    const fileNo = this.#nextFileNo++;
    const path = join(this.dir, dataFileName(shard, fileNo));
    const before = this.#active.get(shard);
    const identity = {
      fileNo,
      shard,
      createdMs: Date.now(),
      nextPartitionId,
      stagedSequence: Math.max(stagedSequence, this.stagedSequence, before?.stagedSequence ?? 0),
      ...(before && { pageBytes: before.wantedPageBytes, journal: before.wantedJournal }),
    };
    let file: ShardFile;
    try {
      file = ShardFile.create(path, this.fileOptions, identity, fill ? (db) => fill(db, fileNo) : undefined);
    } catch (error) {
      removeFiles(path);
      throw error;
    }
    this.#activate(file);
    this.marker.record(file);
    const entry = { fileNo, shard, path };
    this.files.set(fileNo, entry);
    this.#onAdded(entry);
    if (before) this.#seal(before);
    return file;
  }

  /** Opens a file for queries. Returns null if it does not exist. */
  file(fileNo: number): ShardFile | null {
    const open = this.#activeByNo.get(fileNo) ?? this.#sealed.get(fileNo);
    if (open) return open;
    const entry = this.files.get(fileNo);
    if (!entry) return null;
    const file =
      unlessDamaged(() => ShardFile.openSealed(entry.path, this.fileOptions)) ??
      ShardFile.openDamaged(entry.path, this.fileOptions);
    for (const [oldest, other] of this.#sealed) {
      if (this.#sealed.size < SEALED_OPEN_MAX) break;
      other.close();
      this.#sealed.delete(oldest);
    }
    this.#sealed.set(fileNo, file);
    return file;
  }

  /**
   * Runs a query on a file. Returns null if the file is missing, or is sealed and damaged. Damage to a sealed file
   * affects only its own batches, so it does not fail the directory.
   */
  query<Result>(fileNo: number, query: (file: ShardFile) => Result): Result | null {
    try {
      const file = this.file(fileNo);
      return file && query(file);
    } catch (error) {
      if (this.isActive(fileNo) || !isDamage(error)) throw error;
      this.markDamaged(fileNo, error.message);
      return null;
    }
  }

  /** Nothing is copied out of a damaged file. It is deleted once its records are repaired or have expired. */
  markDamaged(fileNo: number, cause: string): void {
    // The file may be replaced with a good copy.
    this.closeSealed(fileNo);
    if (this.#damaged.has(fileNo)) return;
    this.#damaged.add(fileNo);
    const path = this.pathOf(fileNo);
    this.#onDamaged(
      `${path} ${existsSync(path) ? `has damaged pages (${cause})` : "is missing"}. The affected records are fetched ` +
        "from other replicas. If there are none, restore the file from a copy made after its last write.",
    );
  }

  isDamaged(fileNo: number): boolean {
    return this.#damaged.has(fileNo);
  }

  /** Returns an active file. A log's active file holds its authoritative state. */
  activeFile(fileNo: number): ShardFile {
    const file = this.#activeByNo.get(fileNo);
    invariant(file, `file ${fileNo} must be open for writing`);
    return file;
  }

  /** Bytes of a sealed file on disk. They are cached, because each maintenance step needs those of all files. */
  sealedBytes(fileNo: number): number {
    const entry = this.files.get(fileNo);
    if (!entry) return 0;
    if (!this.#sealedBytes.get(entry)) this.#sealedBytes.set(entry, sizeOfFile(entry.path));
    return this.#sealedBytes.get(entry)!;
  }

  /**
   * Deletes a sealed file asynchronously, because freeing 256 MB takes about 50 ms. After a crash, the next start finds
   * it dead and deletes it.
   */
  unlink(fileNo: number): void {
    const entry = this.files.get(fileNo);
    if (!entry) return;
    invariant(!this.isActive(fileNo), `${entry.path} is being written`);
    this.closeSealed(fileNo);
    this.#damaged.delete(fileNo);
    this.files.delete(fileNo);
    this.marker.forget(fileNo);
    for (const path of pathsOf(entry.path))
      rm(path, REMOVAL, (error) => {
        if (error) this.#onRemovalFailed(error);
      });
  }

  /** Takes a sealed file out of use without removing it. */
  setAside(fileNo: number): string | null {
    const path = this.pathOf(fileNo);
    this.closeSealed(fileNo);
    this.files.delete(fileNo);
    return setAside(path);
  }

  /** Sealed files, oldest first. */
  get sealedFiles(): FileEntry[] {
    return [...this.files.values()]
      .filter(({ fileNo }) => !this.isActive(fileNo))
      .toSorted((a, b) => a.fileNo - b.fileNo);
  }

  /** Lifts the page limit with which tests simulate a full disk, as deleting the ballast would free space. */
  liftPageLimit(): void {
    if (this.#pagesMax <= 0) return;
    this.#pagesMax = 0;
    for (const file of this.#active.values()) file.limitPages(0xffff_fffe);
  }

  closeAll(): void {
    for (const file of this.#sealed.values()) file.close();
    for (const file of this.#active.values()) {
      if (!checkpointFully(file)) file.sync();
      file.close();
    }
    this.#sealed.clear();
    this.#active.clear();
    this.#activeByNo.clear();
  }

  get fileOptions(): FileOptions {
    const { durability, ephemeral, checkpointPages } = this.options;
    return { durability, ephemeral, checkpointPages, pagesMax: Math.abs(this.#pagesMax) };
  }

  #activate(file: ShardFile): void {
    this.#active.set(file.shard, file);
    this.#activeByNo.set(file.fileNo, file);
  }

  /**
   * Checkpoints and closes a file, which is quick because its WAL is small. If the checkpoint is incomplete, the
   * durable marker keeps tracking the file.
   */
  #seal(file: ShardFile): void {
    this.#activeByNo.delete(file.fileNo);
    this.#onSealed(file.path);
    if (checkpointFully(file)) this.marker.forget(file.fileNo);
    file.close();
    // The rollback journal holds no data between commits.
    rmSync(rollbackJournalPath(file.path), { force: true });
  }

  closeSealed(fileNo: number): void {
    this.#sealed.get(fileNo)?.close();
    this.#sealed.delete(fileNo);
  }
}

/** Newest first. */
export function listDataFiles(dir: string): FileEntry[] {
  const files = readdirSync(dir).flatMap((name) => {
    const parsed = parseDataFileName(name);
    return parsed ? [{ ...parsed, path: join(dir, name) }] : [];
  });
  return files.toSorted((a, b) => b.fileNo - a.fileNo);
}

/** Checkpoints the entire WAL. Returns false if a reader, a full disk or damage prevents that. */
function checkpointFully(file: ShardFile): boolean {
  try {
    return file.checkpoint("TRUNCATE");
  } catch (error) {
    if (!isFull(error) && !isDamage(error)) throw error;
    return false;
  }
}

function sizeOfFile(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}

/** On Windows, deletion fails while a virus scanner has the file open. Node retries only with `recursive`. */
const REMOVAL = { force: true, recursive: true, maxRetries: 10, retryDelay: 100 };

/** The paths of a database, its journals and its key index. */
function pathsOf(path: string): string[] {
  const journals = [`${path}-wal`, `${path}-shm`, rollbackJournalPath(path)];
  return [path, ...journals, keyIndexPath(path), unfinishedKeyIndexPath(path)];
}

export function removeFiles(path: string): void {
  for (const each of pathsOf(path)) rmSync(each, REMOVAL);
}
