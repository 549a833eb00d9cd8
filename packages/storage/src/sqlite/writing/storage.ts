/** The core of the storage thread. It reports commits, runs maintenance, and decides when the directory has failed. */
import { performance } from "node:perf_hooks";
import { Checkpointer } from "../files/checkpointer.ts";
import { describeError, directoryFailure, isBusy, isDamage, isFull } from "../disk/disk-errors.ts";
import { LockedFile } from "../disk/foreign-locks.ts";
import type { FileAccess } from "../files/file-access.ts";
import { METADATA_SHARD } from "../files/file-names.ts";
import { Maintenance } from "../files/maintenance.ts";
import { packAtStart } from "../files/state-packing.ts";
import { segmentInFile } from "./segments.ts";
import type { LogState } from "./log-state.ts";
import type { Damage, FromStorage, PostedWrites } from "../transfer/messages.ts";
import type { Baseline } from "../staging/entry-format.ts";
import type { StagedEntries } from "../staging/entry-reader.ts";
import { OpWriter } from "./op-writer.ts";
import type { Shards } from "../files/shards.ts";
import { ShortLivedGarbage } from "../transfer/shared-garbage.ts";
import { sharedNowMs } from "../transfer/thread-clock.ts";
import { damageReport } from "../damage/damage-report.ts";
import { KnownDamage } from "../damage/known-damage.ts";
import { requestMetadataRebuild } from "../recovery/metadata-file.ts";
import { Committer } from "./committer.ts";

/** File sizes are checked after this many batch bytes, and during maintenance. A check per small commit costs 1%. */
const SIZE_CHECK_BYTES = 1024 * 1024;

interface StorageStart {
  readonly logs: Map<string, LogState>;
  readonly nextPartitionId: number;
  readonly fileAccess: FileAccess;
}

export class Storage {
  readonly shards: Shards;
  readonly writer: OpWriter;
  readonly knownDamage: KnownDamage;
  readonly #post: (message: FromStorage) => void;
  readonly #checkpointer: Checkpointer;
  readonly #committer: Committer;
  readonly #maintenance: Maintenance;
  /** A major collection takes 3 ms here. */
  readonly #garbage = new ShortLivedGarbage(64 * 1024 * 1024);
  #failed = false;
  #wrote = false;
  /** When maintenance met damage, if it has not succeeded since. */
  #metDamageMs: number | null = null;
  /** Batch bytes written since the last file size check. */
  #uncheckedBytes = 0;

  constructor(
    shards: Shards,
    { logs, nextPartitionId, fileAccess }: StorageStart,
    post: (message: FromStorage) => void,
  ) {
    this.shards = shards;
    this.writer = new OpWriter(shards, logs, nextPartitionId);
    this.#post = post;
    this.#maintenance = new Maintenance(shards, this.writer, {
      post,
      commit: () => this.commitOpen(),
      onDamage: (key, damage) => {
        this.recordDamage(key, damage);
        post(damageReport(key, damage, damage.range.upTo));
      },
    });
    this.knownDamage = new KnownDamage(shards, (message) => post({ type: "log", level: "warn", message, fields: {} }));
    this.#checkpointer = new Checkpointer(shards.options, (reason) => this.#fail(new Error(reason)));
    this.#committer = new Committer({
      shards,
      writer: this.writer,
      maintenance: this.#maintenance,
      checkpointer: this.#checkpointer,
      fileAccess,
      post,
    });
    shards.whenSealed((path) => this.#checkpointer.release(path));
    shards.whenRemovalFails((error) => this.#fail(error));
  }

  get failed(): boolean {
    return this.#failed;
  }

  /** The state of the data files on which new staged entries depend. */
  get baseline(): Baseline {
    const files = this.shards.active.filter(({ shard }) => shard !== METADATA_SHARD);
    return {
      sequence: this.shards.stagedSequence,
      files: files.map(({ shard, fileNo, commits }) => ({ shard, fileNo, commits })),
    };
  }

  /**
   * Commits staged entries and then a group of write batches, and reports it. A failure is reported once, and nothing
   * is committed after it (T10).
   */
  commit(group: readonly PostedWrites[], staged?: StagedEntries): void {
    if (this.#failed) return;
    const all = staged ? [staged.writeBatch, ...group] : group;
    try {
      const beganMs = sharedNowMs();
      const sizes = this.#committer.commitWithRetry(all, staged?.sequence ?? this.shards.stagedSequence);
      if (staged) this.shards.marker.recordIndexed(staged.sequence);
      let bytes = 0;
      for (const writeBatch of group) bytes += writeBatch.bytes;
      for (const { newSlabBytes = 0 } of group) this.#garbage.record(newSlabBytes);
      this.#wrote = true;
      if (sizes.length > 0) this.#maintenance.schedule();
      this.#post({
        type: "committed",
        ticket: all.at(-1)!.ticket,
        baseline: this.baseline,
        sizes,
        layouts: this.writer.takeLayouts(),
        removed: this.writer.takeRemoved(),
        stats: { beganMs, endedMs: sharedNowMs(), bytes },
      });
    } catch (error) {
      this.#fail(error);
      return;
    }
    for (const { key, range } of this.writer.unreplaced.splice(0)) {
      const cause = "its aborted transactions cannot be read";
      this.knownDamage.add(key, range);
      this.#post(damageReport(key, { path: this.shards.dir, range, cause }, range.upTo));
    }
    for (const writeBatch of all) this.#uncheckedBytes += writeBatch.bytes;
    if (this.#uncheckedBytes < Math.min(SIZE_CHECK_BYTES, this.shards.options.segmentBytes / 16)) return;
    this.#uncheckedBytes = 0;
    this.#attempt(() => this.#maintenance.afterWrites());
  }

  /** Commits the entries that recovery found in staging.db. Throws if that fails. */
  replay({ writeBatch, sequence }: StagedEntries): void {
    this.#committer.commitWithRetry([writeBatch], sequence);
    this.#wrote = true;
  }

  /**
   * Posts the layout changes that readers have not seen, because one may explain a failed read (DF4). Returns the
   * log's end, or null if the log is removed or the directory has failed.
   */
  refreshLayout(key: string, fileNo: number): number | null {
    const log = this.writer.logs.get(key);
    if (this.#failed || !log) return null;
    if (segmentInFile(log.segments, fileNo) && this.shards.findAgain(fileNo))
      for (const other of this.writer.logs.keys()) this.writer.relocated.add(other);
    this.#maintenance.postMoved();
    return log.logEnd;
  }

  /** Records damage. An active file is sealed, so that the repair is written to an intact one (DF6). */
  recordDamage(key: string, { fileNo, range, cause }: Damage): void {
    if (this.#failed) return;
    this.knownDamage.add(key, range);
    this.shards.markDamaged(fileNo, cause);
    this.#maintenance.schedule();
    if (this.shards.isActive(fileNo)) this.sealDamaged();
  }

  sealDamaged(): void {
    const damaged = this.shards.active.filter(({ fileNo }) => this.shards.isDamaged(fileNo));
    this.#attempt(() => this.#maintenance.seal(damaged));
  }

  /** Called periodically, so that the marker is synced even if the store is never idle. */
  syncMarker(): void {
    if (this.#failed) return;
    try {
      this.shards.marker.sync();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Runs one bounded step of background maintenance. Returns true if more work remains. */
  maintain(): boolean {
    if (this.#failed) return false;
    this.knownDamage.flush();
    let hasMore = false;
    this.#attempt(() => {
      const step = this.#maintenance.step();
      if (step !== "idle") this.#metDamageMs = null;
      hasMore = step === "unfinished";
    });
    return hasMore;
  }

  packAtStart(): void {
    this.#attempt(() => packAtStart(this.shards, this.writer, () => this.commitOpen()));
  }

  repairTimestamps(newestTimestamp: (batch: Uint8Array) => number): void {
    this.#attempt(() => this.#maintenance.repairTimestamps(newestTimestamp));
  }

  /** Checkpoints while there is nothing to write, so that the WALs are small when writes resume. */
  idle(): void {
    if (this.#failed || !this.#wrote) return;
    this.#wrote = false;
    try {
      for (const file of this.shards.active) file.checkpoint("PASSIVE");
      this.shards.marker.sync();
    } catch (error) {
      if (isBusy(error)) return;
      // A full disk is not fatal. The checkpoint is retried later.
      this.#wrote = true;
      this.#failUnlessTransient(error);
    }
  }

  /**
   * Switches the open files, and their successors, to a write-ahead log. With a rollback journal, continuous commits on
   * a slow disk lock a backup out, and its read transaction blocks commits.
   */
  prepareForReaders(): void {
    if (this.#failed) return;
    try {
      for (const file of this.shards.active) {
        file.preferWal();
        file.beginWal();
      }
    } catch (error) {
      this.#failUnlessTransient(error);
    }
  }

  /** Stops the checkpoint thread. Nothing may be committed afterwards. */
  closeCheckpointer(): Promise<void> {
    return this.#checkpointer.close();
  }

  /** Commits the transactions that maintenance or recovery has opened. */
  commitOpen(stagedSequence = this.shards.stagedSequence): void {
    this.#committer.commitOpen(stagedSequence);
  }

  #attempt(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#failUnlessTransient(error);
    }
  }

  /**
   * Handles a maintenance error. After a full disk or a lock conflict, the work is rolled back and retried later.
   * So it is after damage, unless that outlasts a failed read (DF16). Any other error fails the directory.
   */
  #failUnlessTransient(error: unknown): void {
    const isLasting = performance.now() - (this.#metDamageMs ?? Infinity) >= this.shards.options.readRetryMs;
    if (!isFull(error) && !isBusy(error) && (!isDamage(error) || isLasting)) {
      this.#fail(error);
      return;
    }
    try {
      this.#committer.rollback();
      if (isFull(error)) this.#committer.makeRoom();
      if (isDamage(error) && this.#metDamageMs === null) {
        this.#committer.sealSuspects(error, this.shards.active);
        this.#metDamageMs = performance.now();
      }
    } catch (rollbackError) {
      this.#fail(rollbackError);
    }
  }

  #fail(error: unknown): void {
    if (this.#failed) return;
    this.#failed = true;
    try {
      for (const file of this.writer.open) file.rollback();
      if (isDamage(error)) requestMetadataRebuild(this.shards.dir);
    } catch {
      // The directory has failed, so further errors do not matter.
    }
    const isLocked = error instanceof LockedFile;
    const reason = isLocked ? error.message : directoryFailure(this.shards.dir, describeError(error));
    this.#post({ type: "failed", reason });
  }
}
