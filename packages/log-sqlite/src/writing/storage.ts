/**
 * The core of the storage thread. It writes all pending hand-overs in one transaction per file and returns their
 * tickets.
 */
import { performance } from "node:perf_hooks";
import { type LogDescriptor, type LogKey, type SizeReport, takesAway, type Ticket } from "@vitrine/log";
import { releaseBallast } from "../disk/ballast.ts";
import { Checkpointer } from "../files/checkpointer.ts";
import { describeError, directoryFailure, isBusy, isDamage, isFull } from "../disk/disk-errors.ts";
import type { FileAccess } from "../files/file-access.ts";
import {
  copyForwardStep,
  deadActiveFiles,
  isOutgrown,
  liveBytesByFile,
  moveLogs,
  rotate,
} from "../files/file-maintenance.ts";
import { METADATA_SHARD } from "../files/file-names.ts";
import { Leftovers } from "../files/leftovers.ts";
import { loadStates } from "../recovery/load-logs.ts";
import { type LogState, sizeOf } from "./log-state.ts";
import type { Damage, FromStorage, PostedHandOver } from "../transfer/messages.ts";
import { TimestampRepair } from "../recovery/timestamp-repair.ts";
import type { Baseline } from "../staging/entry-format.ts";
import type { StagedEntries } from "../staging/entry-reader.ts";
import { OpWriter } from "./op-writer.ts";
import type { ShardFile } from "../files/shard-file.ts";
import type { Shards } from "../files/shards.ts";
import { PassingGarbage } from "../transfer/shared-garbage.ts";
import { pause, sharedNowMs } from "../transfer/thread-clock.ts";
import { damageReport } from "../damage/damage-report.ts";
import { KnownDamage } from "../damage/known-damage.ts";
import { requestMetadataRebuild } from "../recovery/metadata-file.ts";

const FULL_RETRY_PAUSE_MS = 100;
const BUSY_PAUSE_MS = 2;
const BUSY_TRIES = 500;
/** A file's size is looked at after so many bytes of batches, besides every `maintenanceIntervalMs`: to ask SQLite after each small commit costs a percent. */
const LOOK_BYTES = 1024 * 1024;
/** How long files of an earlier version are looked through at start, and then at a time. */
const STARTUP_REPAIR_MS = 250;
const REPAIR_STEP_MS = 10;

/** What is known when it begins. */
interface StorageStart {
  readonly logs: Map<string, LogState>;
  readonly nextPartitionId: number;
  readonly turns: FileAccess;
}

export class Storage {
  readonly shards: Shards;
  readonly writer: OpWriter;
  readonly knownDamage: KnownDamage;
  readonly #post: (message: FromStorage) => void;
  readonly #checkpointer: Checkpointer;
  readonly #turns: FileAccess;
  readonly #leftovers: Leftovers;
  /** A major collection takes 3 ms here. */
  readonly #garbage = new PassingGarbage(64 * 1024 * 1024);
  #failed = false;
  /** Something was cut or removed: a file may have become free of live batches. */
  #maintenanceDue = true;
  #wrote = false;
  /** Maintenance met damage and has not succeeded since. */
  #hasMetDamage = false;
  /** While files of an earlier version are looked through. */
  #timestampRepair: TimestampRepair | null = null;
  /** Bytes of batches since the files' sizes were looked at. */
  #unlookedBytes = 0;

  constructor(shards: Shards, { logs, nextPartitionId, turns }: StorageStart, post: (message: FromStorage) => void) {
    this.shards = shards;
    this.#turns = turns;
    this.#leftovers = new Leftovers(shards);
    this.writer = new OpWriter(shards, logs, nextPartitionId);
    this.#post = post;
    this.knownDamage = new KnownDamage(shards, (message) => post({ type: "log", level: "warn", message, fields: {} }));
    this.#checkpointer = new Checkpointer(shards.options, (reason) => this.#fail(new Error(reason)));
    shards.whenSealed((path) => this.#checkpointer.release(path));
    shards.whenRemovalFails((error) => this.#fail(error));
  }

  get failed(): boolean {
    return this.#failed;
  }

  /** What staged entries build on from now on. */
  get baseline(): Baseline {
    const files = this.shards.active.filter(({ shard }) => shard !== METADATA_SHARD);
    return {
      sequence: this.shards.stagedSequence,
      files: files.map(({ shard, fileNo, commits }) => ({ shard, fileNo, commits })),
    };
  }

  /**
   * Commits staged entries and then a group of hand-overs, and reports it. A failure is reported once, and nothing is
   * committed after it (T10).
   */
  commit(group: readonly PostedHandOver[], staged?: StagedEntries): void {
    if (this.#failed) return;
    const all = staged ? [staged.handOver, ...group] : group;
    try {
      const beganMs = sharedNowMs();
      const sizes = this.#commitWithRetry(all, staged?.sequence ?? this.shards.stagedSequence);
      if (staged) this.shards.marker.noteIndexed(staged.sequence);
      let bytes = 0;
      for (const handOver of group) bytes += handOver.bytes;
      for (const { newSlabBytes = 0 } of group) this.#garbage.note(newSlabBytes);
      this.#wrote = true;
      if (sizes.length > 0) this.#noteCut();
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
    for (const handOver of all) this.#unlookedBytes += handOver.bytes;
    if (this.#unlookedBytes < Math.min(LOOK_BYTES, this.shards.options.segmentBytes / 16)) return;
    try {
      this.#rotateWhatIsLarge();
    } catch (error) {
      this.#failUnlessPassing(error);
    }
  }

  /** Commits the entries that recovery found in staging.db. Throws if that fails. */
  replay({ handOver, sequence }: StagedEntries): void {
    this.#commitWithRetry([handOver], sequence);
    this.#wrote = true;
  }

  /**
   * Posts the layout changes that readers have not seen, because one may explain a failed read (DF4). Returns the
   * log's end, or null if the log is removed or the directory has failed.
   */
  refreshLayout(key: string, fileNo: number): number | null {
    const log = this.writer.logs.get(key);
    if (this.#failed || !log) return null;
    if (log.segments.some((segment) => segment.fileNo === fileNo) && this.shards.findAgain(fileNo))
      for (const other of this.writer.logs.keys()) this.writer.relocated.add(other);
    this.#postMoved([]);
    return log.logEnd;
  }

  /** Records damage. An active file is sealed, so that the repair is written to a sound one (DF6). */
  noteDamage(key: string, { fileNo, range, cause }: Damage): void {
    if (this.#failed) return;
    this.knownDamage.add(key, range);
    this.shards.noteDamaged(fileNo, cause);
    if (this.shards.isActive(fileNo)) this.sealDamaged();
  }

  sealDamaged(): void {
    try {
      this.#seal(this.shards.active.filter(({ fileNo }) => this.shards.isDamaged(fileNo)));
    } catch (error) {
      this.#failUnlessPassing(error);
    }
  }

  /** Now and then: the marker reaches the disk also under steady load, when nothing is ever idle. */
  syncMarker(): void {
    if (this.#failed) return;
    try {
      this.shards.marker.sync();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Does a bounded piece of the work that nobody waits for. True when more is left. */
  maintain(): boolean {
    if (this.#failed) return false;
    this.knownDamage.flush();
    try {
      this.#rotateWhatIsLarge();
      const nowMs = performance.now();
      const isLookDue = this.#leftovers.isDue(nowMs);
      if (!this.#maintenanceDue && !this.#timestampRepair && !isLookDue) return false;
      const live = liveBytesByFile(this.writer.logs);
      if (isLookDue) this.#leftovers.look(live, nowMs);
      this.#sealWhatIsDead(live);
      this.#unlinkDead(live);
      // Before anything is copied: what is copied must have its own time.
      if (this.#repairFor(REPAIR_STEP_MS)) return true;
      const copied = copyForwardStep(this.shards, this.writer, live, this.#leftovers.emptied, {
        commit: () => this.commitOpen(),
        onDamage: (key, damage) => {
          this.noteDamage(key, damage);
          this.#post(damageReport(key, damage, damage.range.upTo));
        },
      });
      this.#hasMetDamage = false;
      this.#maintenanceDue = copied;
      if (copied) this.#postMoved([]);
      return copied;
    } catch (error) {
      // Housekeeping can wait until there is room.
      this.#failUnlessPassing(error);
      return false;
    }
  }

  /** Puts right under which times earlier versions filed batches: what can be done soon before anybody asks, the rest with `maintain`. */
  repairTimestamps(newestTimestamp: (batch: Uint8Array) => number): void {
    this.#timestampRepair = new TimestampRepair(this.shards, this.writer, newestTimestamp);
    try {
      this.#repairFor(STARTUP_REPAIR_MS);
    } catch (error) {
      this.#failUnlessPassing(error);
    }
  }

  /** True while there are more timestamps to repair. */
  #repairFor(budgetMs: number): boolean {
    if (!this.#timestampRepair) return false;
    if (!this.#timestampRepair.step(budgetMs, () => this.commitOpen())) this.#timestampRepair = null;
    this.#postMoved([]);
    return this.#timestampRepair !== null;
  }

  /** With nothing to write: moves the WAL into the files, so that it is small when somebody comes. */
  idle(): void {
    if (this.#failed || !this.#wrote) return;
    this.#wrote = false;
    try {
      for (const file of this.shards.active) file.checkpoint("PASSIVE");
      this.shards.marker.sync();
    } catch (error) {
      if (isBusy(error)) return;
      // A full disk is survived here as everywhere; the WAL is moved when there is room again.
      this.#wrote = true;
      this.#failUnlessPassing(error);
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
      this.#failUnlessPassing(error);
    }
  }

  /** Ends the checkpoint thread; nothing is committed after this. */
  closeCheckpointer(): Promise<void> {
    return this.#checkpointer.close();
  }

  #commitWithRetry(group: readonly PostedHandOver[], stagedSequence: number): SizeReport[] {
    const { writer } = this;
    writer.done.clear();
    const giveUpMs = performance.now() + this.shards.options.fullRetryMs;
    /** Files with a rollback journal that somebody reads. */
    let held: ShardFile[] = [];
    let hasSealed = false;
    for (let tries = 1; ; tries++) {
      try {
        for (const file of held.splice(0)) this.#leaveToReaders(file);
        this.#moveShards(group);
        const sizes = this.#apply(group);
        this.commitOpen(stagedSequence);
        this.shards.stagedSequence = stagedSequence;
        return sizes;
      } catch (error) {
        if (isBusy(error)) held = [...writer.open].filter(({ journal }) => journal === "rollback");
        this.#rollback();
        if (isBusy(error) && tries < BUSY_TRIES) pause(BUSY_PAUSE_MS);
        else if (isFull(error) && performance.now() < giveUpMs) {
          this.#makeRoom();
          if (tries > 1) pause(FULL_RETRY_PAUSE_MS);
        } else if (isDamage(error) && !hasSealed) {
          hasSealed = true;
          this.#sealSuspects(
            error,
            this.shards.active.filter(({ fileNo }) => !writer.done.has(fileNo)),
          );
        } else throw error;
      }
    }
  }

  /** What can be given up without losing anything: the ballast, and the WALs as far as they fit into their files. */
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

  /** Outside of a group a full disk is no failure, nor is somebody else's lock: what was begun is undone, and is tried again later. */
  #failUnlessPassing(error: unknown): void {
    if (!isFull(error) && !isBusy(error) && (!isDamage(error) || this.#hasMetDamage)) {
      this.#fail(error);
      return;
    }
    try {
      this.#rollback();
      if (isFull(error)) this.#makeRoom();
      if (isDamage(error)) {
        this.#hasMetDamage = true;
        this.#sealSuspects(error, this.shards.active);
      }
    } catch (worse) {
      this.#fail(worse);
    }
  }

  /** SQLite's error does not name the file. */
  #sealSuspects(error: Error, files: readonly ShardFile[]): void {
    const message = `A write in ${this.shards.dir} met a damaged page (${error.message}); retrying in new data files.`;
    this.#post({ type: "log", level: "error", message, fields: {} });
    this.#seal(files);
  }

  /** metadata.db is never sealed. The next start rebuilds it if it is damaged. */
  #seal(files: readonly ShardFile[]): void {
    for (const file of files) {
      if (file.shard === METADATA_SHARD) continue;
      rotate(this.shards, this.writer, file);
      this.#noteCut();
      this.#postMoved([]);
    }
  }

  #apply(group: readonly PostedHandOver[]): SizeReport[] {
    const cut = new Set<LogKey>();
    for (const handOver of group) {
      const buffers = handOver.slabs.map((slab) => Buffer.from(slab));
      for (const op of handOver.ops) {
        this.writer.apply(op, handOver, buffers);
        if (op.type !== "rows" && takesAway(op)) cut.add(op.key);
        else if (op.type === "remove") this.#noteCut();
      }
    }
    const ticket = group.at(-1)!.ticket as Ticket;
    const sizes: SizeReport[] = [];
    for (const key of cut) {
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
      if (file.journal === "rollback") this.#turns.commit(commit);
      else this.#checkpointer.noteCommit(file, commit());
      writer.open.delete(file);
      writer.done.add(file.fileNo);
      this.shards.marker.note(file);
    }
  }

  /** Somebody reads a file for long in which nothing can be committed meanwhile: writing goes on in the next one, which has a write-ahead log. */
  #leaveToReaders(file: ShardFile): void {
    file.preferWal();
    rotate(this.shards, this.writer, file);
    this.#maintenanceDue = true;
  }

  /** Back to what the files say. */
  #rollback(): void {
    const { writer } = this;
    for (const file of writer.open) file.rollback();
    writer.forgetChanges();
    const loaded = loadStates(this.shards);
    writer.logs = loaded.logs;
    writer.nextPartitionId = Math.max(writer.nextPartitionId, loaded.nextPartitionId);
    for (const key of loaded.logs.keys()) writer.relocated.add(key);
  }

  /** Logs whose retention class changed go to another shard, in transactions of their own, before the group that says so. */
  #moveShards(group: readonly PostedHandOver[]): void {
    const moves = new Map<ShardFile, Map<LogState, LogDescriptor>>();
    for (const { ops } of group) {
      for (const op of ops) {
        if (op.type !== "create") continue;
        const { descriptor } = op;
        const log = this.writer.logs.get(descriptor.key);
        if (!log) continue;
        // Of several words the last one counts.
        for (const logs of moves.values()) logs.delete(log);
        const shard = this.shards.shardFor(descriptor.key, descriptor.retentionClass);
        if (shard === this.shards.truth(log.fileNo).shard) continue;
        const target = this.shards.writable(shard, this.writer.nextPartitionId);
        moves.set(target, (moves.get(target) ?? new Map<LogState, LogDescriptor>()).set(log, descriptor));
      }
    }
    for (const [target, logs] of moves) if (logs.size > 0) moveLogs(this.shards, this.writer, logs, target);
    if (moves.size > 0) this.#maintenanceDue = true;
  }

  #rotateWhatIsLarge(): void {
    this.#unlookedBytes = 0;
    for (const file of this.shards.active) {
      if (file.shard === METADATA_SHARD) continue;
      if (file.journal === "rollback" && file.wantedJournal === "wal") file.beginWal();
      if (this.shards.isDamaged(file.fileNo) || (isOutgrown(file, this.shards.options) && file.hasBatches))
        this.#seal([file]);
    }
  }

  /** A file may have become free of what is needed, or partly so. */
  #noteCut(): void {
    this.#maintenanceDue = true;
    this.#leftovers.noteCut();
  }

  #sealWhatIsDead(live: ReadonlyMap<number, number>): void {
    for (const file of deadActiveFiles(this.shards, live, this.#leftovers)) {
      rotate(this.shards, this.writer, file);
      this.#leftovers.noteCut();
      this.#postMoved([]);
    }
  }

  #unlinkDead(live: ReadonlyMap<number, number>): void {
    const dead = this.shards.sealedFiles.filter(({ fileNo }) => (live.get(fileNo) ?? 0) === 0);
    if (dead.length === 0) return;
    // Left to the page cache, a commit may be lost that a removed file cannot be read without: so the truth is synced first.
    if (this.shards.options.durability === "os" && !this.shards.options.ephemeral)
      for (const file of this.shards.active) file.sync();
    for (const { fileNo } of dead) this.shards.unlink(fileNo);
    this.#postMoved(dead.map(({ fileNo }) => fileNo));
  }

  #postMoved(unlinked: readonly number[]): void {
    this.#post({ type: "moved", layouts: this.writer.takeLayouts(), added: [], unlinked });
  }

  #fail(error: unknown): void {
    if (this.#failed) return;
    this.#failed = true;
    try {
      for (const file of this.writer.open) file.rollback();
      if (isDamage(error)) requestMetadataRebuild(this.shards.dir);
    } catch {
      // The file is broken; nothing of it is used any more.
    }
    this.#post({ type: "failed", reason: directoryFailure(this.shards.dir, describeError(error)) });
  }
}
