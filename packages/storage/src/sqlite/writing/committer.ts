/** Commits write batches in one transaction per file, and retries after a lock conflict, a full disk or damage. */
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

  commitWithRetry(group: readonly PostedWrites[], stagedSequence: number): SizeReport[] {
    const writer = this.#writer;
    writer.done.clear();
    const { options } = this.#shards;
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
        this.#shards.stagedSequence = stagedSequence;
        return sizes;
      } catch (error) {
        if (isBusy(error)) held = [...writer.open].filter(({ journal }) => journal === "rollback");
        this.rollback();
        if (isBusy(error)) (lockWait ??= this.#newLockWait()).pause(error);
        else if (isFull(error) && performance.now() < giveUpMs) {
          this.makeRoom();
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

  /** Rolls back the open transactions and reloads the logs' state from the files. */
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

  /** Moves logs whose retention class the group changes to their new shards, in separate transactions before it. */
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
