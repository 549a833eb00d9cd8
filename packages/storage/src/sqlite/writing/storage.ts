/**
 * The core of the storage thread. It writes all pending write batches in one transaction per file and reports the last
 * ticket.
 */
import { performance } from "node:perf_hooks";
import { type LogDescriptor, type LogKey, type SizeReport, removesData, type Ticket } from "@vitrine/storage/log";
import { releaseBallast } from "../disk/ballast.ts";
import { Checkpointer } from "../files/checkpointer.ts";
import { describeError, directoryFailure, isBusy, isDamage, isFull } from "../disk/disk-errors.ts";
import { LockedFile, LockWait } from "../disk/foreign-locks.ts";
import { READ_RETRY_PAUSE_MS, retryingReads } from "../disk/read-errors.ts";
import type { FileAccess } from "../files/file-access.ts";
import { moveLogs, rotate } from "../files/file-maintenance.ts";
import { METADATA_SHARD } from "../files/file-names.ts";
import { Maintenance } from "../files/maintenance.ts";
import { packAtStart } from "../files/state-packing.ts";
import { segmentInFile } from "./segments.ts";
import { loadStates } from "../recovery/load-logs.ts";
import { type LogState, sizeOf } from "./log-state.ts";
import type { Damage, FromStorage, PostedWrites } from "../transfer/messages.ts";
import type { Baseline } from "../staging/entry-format.ts";
import type { StagedEntries } from "../staging/entry-reader.ts";
import { OpWriter } from "./op-writer.ts";
import type { ShardFile } from "../files/shard-file.ts";
import type { Shards } from "../files/shards.ts";
import { ShortLivedGarbage } from "../transfer/shared-garbage.ts";
import { pause, sharedNowMs } from "../transfer/thread-clock.ts";
import { damageReport } from "../damage/damage-report.ts";
import { KnownDamage } from "../damage/known-damage.ts";
import { requestMetadataRebuild } from "../recovery/metadata-file.ts";

const FULL_RETRY_PAUSE_MS = 100;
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
  readonly #fileAccess: FileAccess;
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
    this.#fileAccess = fileAccess;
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
      const sizes = this.#commitWithRetry(all, staged?.sequence ?? this.shards.stagedSequence);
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
    this.#commitWithRetry([writeBatch], sequence);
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

  #commitWithRetry(group: readonly PostedWrites[], stagedSequence: number): SizeReport[] {
    const { writer } = this;
    writer.done.clear();
    const { options } = this.shards;
    const giveUpMs = performance.now() + options.fullRetryMs;
    let lockWait: LockWait | null = null;
    /** Rollback-journal files that a reader may have locked. */
    let held: ShardFile[] = [];
    let sealedMs: number | null = null;
    for (let tries = 1; ; tries++) {
      try {
        for (const file of held.splice(0)) this.#rotateLockedFile(file);
        this.#moveShards(group);
        const sizes = this.#apply(group);
        this.commitOpen(stagedSequence);
        this.shards.stagedSequence = stagedSequence;
        return sizes;
      } catch (error) {
        if (isBusy(error)) held = [...writer.open].filter(({ journal }) => journal === "rollback");
        this.#rollback();
        if (isBusy(error)) (lockWait ??= this.#newLockWait()).pause(error);
        else if (isFull(error) && performance.now() < giveUpMs) {
          this.#makeRoom();
          if (tries > 1) pause(FULL_RETRY_PAUSE_MS);
        } else if (isDamage(error) && sealedMs === null) {
          this.#sealSuspects(
            error,
            this.shards.active.filter(({ fileNo }) => !writer.done.has(fileNo)),
          );
          sealedMs = performance.now();
        } else if (isDamage(error) && performance.now() - sealedMs! < options.readRetryMs) pause(READ_RETRY_PAUSE_MS);
        else throw error;
      }
    }
  }

  #newLockWait(): LockWait {
    return new LockWait(this.shards.options, (message) =>
      this.#post({ type: "log", level: "warn", message, fields: {} }),
    );
  }

  /** Frees space without losing data, by deleting the ballast and truncating the WALs. */
  #makeRoom(): void {
    releaseBallast(this.shards.dir);
    this.shards.liftPageLimit();
    for (const file of this.shards.active) {
      try {
        file.checkpoint("TRUNCATE");
      } catch (error) {
        if (!isFull(error)) throw error;
      }
    }
    this.#post({ type: "full" });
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
      this.#rollback();
      if (isFull(error)) this.#makeRoom();
      if (isDamage(error) && this.#metDamageMs === null) {
        this.#sealSuspects(error, this.shards.active);
        this.#metDamageMs = performance.now();
      }
    } catch (rollbackError) {
      this.#fail(rollbackError);
    }
  }

  /** Seals all candidates, because SQLite's error does not name the damaged file. */
  #sealSuspects(error: Error, files: readonly ShardFile[]): void {
    const message =
      `A write in ${this.shards.dir} met a damaged or unreadable page (${error.message}); ` +
      "retrying in new data files.";
    this.#post({ type: "log", level: "error", message, fields: {} });
    for (const file of files) retryingReads(this.shards.options.readRetryMs, () => this.#maintenance.seal([file]));
  }

  #apply(group: readonly PostedWrites[]): SizeReport[] {
    const resized = new Set<LogKey>();
    for (const writeBatch of group) {
      const buffers = writeBatch.slabs.map((slab) => Buffer.from(slab));
      for (const op of writeBatch.ops) {
        this.writer.apply(op, writeBatch, buffers);
        if (op.type !== "rows" && removesData(op)) resized.add(op.key);
        else if (op.type === "remove") this.#maintenance.schedule();
        else if (op.type === "producer-blocks") this.#maintenance.onBlocksChanged();
      }
    }
    const ticket = group.at(-1)!.ticket as Ticket;
    const sizes: SizeReport[] = [];
    for (const key of resized) {
      const log = this.writer.logs.get(key);
      if (log) sizes.push({ key, ticket, sizeBytes: sizeOf(log), maxTimestampMs: log.maxTimestampMs });
    }
    this.writer.flush();
    return sizes;
  }

  /** Commits the open transactions. metadata.db goes first, so that a node's votes and metadata precede its data. */
  commitOpen(stagedSequence = this.shards.stagedSequence): void {
    const { writer } = this;
    for (const file of [...writer.open].toSorted((a, b) => a.fileNo - b.fileNo)) {
      const commit = () => file.commit(writer.nextPartitionId, stagedSequence);
      if (file.journal === "rollback") this.#fileAccess.commit(commit);
      else this.#checkpointer.recordCommit(file, commit());
      writer.open.delete(file);
      writer.done.add(file.fileNo);
      this.shards.marker.record(file);
    }
  }

  /** A long-running reader blocks commits to this file, so writing continues in a new file with a write-ahead log. */
  #rotateLockedFile(file: ShardFile): void {
    file.preferWal();
    rotate(this.shards, this.writer, file);
    this.#maintenance.schedule();
  }

  /** Rolls back the open transactions and reloads the logs' state from the files. */
  #rollback(): void {
    const { writer } = this;
    for (const file of writer.open) file.rollback();
    writer.forgetChanges();
    const load = () => retryingReads(this.shards.options.readRetryMs, () => loadStates(this.shards));
    const loaded = this.#newLockWait().run(load);
    writer.logs = loaded.logs;
    writer.nextPartitionId = Math.max(writer.nextPartitionId, loaded.nextPartitionId);
    for (const key of loaded.logs.keys()) writer.relocated.add(key);
  }

  /** Moves logs whose retention class the group changes to their new shards, in separate transactions before it. */
  #moveShards(group: readonly PostedWrites[]): void {
    const moves = new Map<ShardFile, Map<LogState, LogDescriptor>>();
    for (const { ops } of group) {
      for (const op of ops) {
        if (op.type !== "create") continue;
        const { descriptor } = op;
        const log = this.writer.logs.get(descriptor.key);
        if (!log) continue;
        // If a log changes class several times, the last change wins.
        for (const logs of moves.values()) logs.delete(log);
        const shard = this.shards.shardFor(descriptor.key, descriptor.retentionClass);
        if (shard === this.shards.activeFile(log.fileNo).shard) continue;
        const target = this.shards.writable(shard, this.writer.nextPartitionId);
        moves.set(target, (moves.get(target) ?? new Map<LogState, LogDescriptor>()).set(log, descriptor));
      }
    }
    for (const [target, logs] of moves) if (logs.size > 0) moveLogs(this.shards, this.writer, logs, target);
    if (moves.size > 0) this.#maintenance.schedule();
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
