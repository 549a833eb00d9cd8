/**
 * Where records become durable. It runs in the storage thread, which may block, and writes a *group* of the broker's
 * turns in one SQLite transaction per file. A file has the batches of many partitions, so the cost of a commit does not
 * grow with their number. When `commitWithRetry` returns, the thread reports the group's last ticket as committed.
 *
 * The broker already has these records in memory, and followers may have copied them. Skipping a group would leave a
 * hole in the log, so there are only two outcomes: all of it is committed, or the error is thrown and the whole log
 * directory goes offline. Three errors are worth a retry before that:
 *
 * - Another process, such as the `sqlite3` shell, has locked a file. The commit waits, or continues in a new file.
 * - The disk is full. Space that was set aside for this is released, and the commit is retried for `fullRetryMs`.
 * - A page is damaged. The files are sealed, and the group goes to new ones.
 *
 * SQLite commits each file separately, so an attempt can fail after some files have their part. `writer.done` lists
 * those, and the next attempt skips them. Otherwise it would insert their batches twice.
 */
import { performance } from "node:perf_hooks";
import { type LogDescriptor, type LogKey, type SizeReport, removesData, type Ticket } from "@vitrine/storage/log";
import { releaseBallast } from "../disk/ballast.ts";
import type { Checkpointer } from "../files/checkpointer.ts";
import { isBusy, isDamage, isFull } from "../disk/disk-errors.ts";
import { LockWait } from "../disk/foreign-locks.ts";
import { READ_RETRY_PAUSE_MS, retryingReads } from "../disk/read-errors.ts";
import type { FileAccess } from "../files/file-access.ts";
import { moveLogs, rotate } from "../files/file-maintenance.ts";
import type { Maintenance } from "../files/maintenance.ts";
import { loadStates } from "../recovery/load-logs.ts";
import { type LogState, sizeOf } from "./log-state.ts";
import type { FromStorage, PostedWrites } from "../transfer/messages.ts";
import type { OpWriter } from "./op-writer.ts";
import type { ShardFile } from "../files/shard-file.ts";
import type { Shards } from "../files/shards.ts";
import { pause } from "../transfer/thread-clock.ts";

const FULL_RETRY_PAUSE_MS = 100;

interface CommitterParts {
  readonly shards: Shards;
  readonly writer: OpWriter;
  readonly maintenance: Maintenance;
  readonly checkpointer: Checkpointer;
  readonly fileAccess: FileAccess;
  readonly post: (message: FromStorage) => void;
}

export class Committer {
  readonly #shards: Shards;
  readonly #writer: OpWriter;
  readonly #maintenance: Maintenance;
  readonly #checkpointer: Checkpointer;
  readonly #fileAccess: FileAccess;
  readonly #post: (message: FromStorage) => void;

  constructor(parts: CommitterParts) {
    this.#shards = parts.shards;
    this.#writer = parts.writer;
    this.#maintenance = parts.maintenance;
    this.#checkpointer = parts.checkpointer;
    this.#fileAccess = parts.fileAccess;
    this.#post = parts.post;
  }

  /** Returns the new sizes of the logs that the group has shortened. Throws if it cannot be committed. */
  commitWithRetry(group: readonly PostedWrites[], stagedSequence: number): SizeReport[] {
    const writer = this.#writer;
    writer.done.clear();
    const { options } = this.#shards;
    const giveUpMs = performance.now() + options.fullRetryMs;
    let lockWait: LockWait | null = null;
    /** Rollback-journal files that a reader may have locked. */
    let held: ShardFile[] = [];
    /** When the files were sealed. That is done once; damage that persists is retried as a failing read. */
    let sealedMs: number | null = null;
    for (let tries = 1; ; tries++) {
      try {
        for (const file of held.splice(0)) this.#rotateLockedFile(file);
        this.#moveShards(group);
        const sizes = this.#apply(group);
        this.commitOpen(stagedSequence);
        this.#shards.stagedSequence = stagedSequence;
        return sizes;
      } catch (error) {
        if (isBusy(error)) held = [...writer.open].filter(({ journal }) => journal === "rollback");
        this.rollback();
        if (isBusy(error)) (lockWait ??= this.#newLockWait()).pause(error);
        else if (isFull(error) && performance.now() < giveUpMs) {
          this.makeRoom();
          // The released space usually suffices. If it has not, only someone else can free more.
          if (tries > 1) pause(FULL_RETRY_PAUSE_MS);
        } else if (isDamage(error) && sealedMs === null) {
          this.sealSuspects(
            error,
            this.#shards.active.filter(({ fileNo }) => !writer.done.has(fileNo)),
          );
          sealedMs = performance.now();
        } else if (isDamage(error) && performance.now() - sealedMs! < options.readRetryMs) pause(READ_RETRY_PAUSE_MS);
        else throw error;
      }
    }
  }

  #newLockWait(): LockWait {
    return new LockWait(this.#shards.options, (message) =>
      this.#post({ type: "log", level: "warn", message, fields: {} }),
    );
  }

  /** Frees space without losing data, by releasing ballast and truncating the WALs. */
  makeRoom(): void {
    releaseBallast(this.#shards.dir, "commit");
    this.#shards.liftPageLimit();
    for (const file of this.#shards.active) {
      try {
        file.checkpoint("TRUNCATE");
      } catch (error) {
        if (!isFull(error)) throw error;
      }
    }
    this.#post({ type: "full" });
  }

  /** Seals all candidates, because SQLite's error does not name the damaged file. */
  sealSuspects(error: Error, files: readonly ShardFile[]): void {
    const message =
      `A write in ${this.#shards.dir} met a damaged or unreadable page (${error.message}); ` +
      "retrying in new data files.";
    this.#post({ type: "log", level: "error", message, fields: {} });
    for (const file of files) retryingReads(this.#shards.options.readRetryMs, () => this.#maintenance.seal([file]));
  }

  /** Writes the operations into open transactions, without committing them. */
  #apply(group: readonly PostedWrites[]): SizeReport[] {
    const resized = new Set<LogKey>();
    for (const writeBatch of group) {
      const buffers = writeBatch.slabs.map((slab) => Buffer.from(slab));
      for (const op of writeBatch.ops) {
        this.#writer.apply(op, writeBatch, buffers);
        if (op.type !== "rows" && removesData(op)) resized.add(op.key);
        else if (op.type === "remove") this.#maintenance.schedule();
        else if (op.type === "producer-blocks") this.#maintenance.onBlocksChanged();
      }
    }
    const ticket = group.at(-1)!.ticket as Ticket;
    const sizes: SizeReport[] = [];
    for (const key of resized) {
      const log = this.#writer.logs.get(key);
      if (log) sizes.push({ key, ticket, sizeBytes: sizeOf(log), maxTimestampMs: log.maxTimestampMs });
    }
    this.#writer.flush();
    return sizes;
  }

  /** Commits the open transactions. metadata.db goes first, so that a node's votes and metadata precede its data. */
  commitOpen(stagedSequence = this.#shards.stagedSequence): void {
    const writer = this.#writer;
    for (const file of [...writer.open].toSorted((a, b) => a.fileNo - b.fileNo)) {
      const commit = () => file.commit(writer.nextPartitionId, stagedSequence);
      if (file.journal === "rollback") this.#fileAccess.commit(commit);
      else this.#checkpointer.recordCommit(file, commit());
      writer.open.delete(file);
      writer.done.add(file.fileNo);
      this.#shards.marker.record(file);
    }
  }

  /** A long-running reader blocks commits to this file, so writing continues in a new file with a write-ahead log. */
  #rotateLockedFile(file: ShardFile): void {
    file.preferWal();
    rotate(this.#shards, this.#writer, file);
    this.#maintenance.schedule();
  }

  /**
   * Rolls back the open transactions and reloads the logs' state from the files. The writer's state, such as each log's
   * end offset, already includes the failed attempt, and the files are the only record of how far that really came.
   */
  rollback(): void {
    const writer = this.#writer;
    for (const file of writer.open) file.rollback();
    writer.forgetChanges();
    const load = () => retryingReads(this.#shards.options.readRetryMs, () => loadStates(this.#shards));
    const loaded = this.#newLockWait().run(load);
    writer.logs = loaded.logs;
    writer.nextPartitionId = Math.max(writer.nextPartitionId, loaded.nextPartitionId);
    for (const key of loaded.logs.keys()) writer.relocated.add(key);
  }

  /**
   * Logs with the same retention share files (a *shard*), so that expired records are removed by deleting a whole file.
   * If the group changes a log's retention, this moves the log to its new shard, in separate transactions before the
   * group.
   */
  #moveShards(group: readonly PostedWrites[]): void {
    const moves = new Map<ShardFile, Map<LogState, LogDescriptor>>();
    for (const { ops } of group) {
      for (const op of ops) {
        if (op.type !== "create") continue;
        const { descriptor } = op;
        const log = this.#writer.logs.get(descriptor.key);
        if (!log) continue;
        // If a log changes class several times, the last change wins.
        for (const logs of moves.values()) logs.delete(log);
        const shard = this.#shards.shardFor(descriptor.key, descriptor.retentionClass);
        if (shard === this.#shards.activeFile(log.fileNo).shard) continue;
        const target = this.#shards.writable(shard, this.#writer.nextPartitionId);
        moves.set(target, (moves.get(target) ?? new Map<LogState, LogDescriptor>()).set(log, descriptor));
      }
    }
    for (const [target, logs] of moves) if (logs.size > 0) moveLogs(this.#shards, this.#writer, logs, target);
    if (moves.size > 0) this.#maintenance.schedule();
  }
}
