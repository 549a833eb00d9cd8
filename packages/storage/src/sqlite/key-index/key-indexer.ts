/**
 * Schedules the key indexing of sealed data files, one file at a time, and slows it down while records are being
 * written, unless searches need the files or too many are waiting (L114).
 */
import { existsSync } from "node:fs";
import { basename } from "node:path";
import type { Logger } from "@vitrine/core";
import type { LogKey } from "@vitrine/storage/log";
import { keyIndexPath, parseDataFileName } from "../files/file-names.ts";
import type { IndexStep } from "../transfer/messages.ts";
import type { ReadPool } from "../reading/read-pool.ts";

/** The pause after a step, as a multiple of its duration: 2% of one CPU during writes or on a busy host, else 50%. */
const PAUSES = { busy: 49, idle: 1 } as const;
const PAUSE_MS_MAX = 5_000;
/** The host counts as busy below this idle CPU share. */
const IDLE_SHARE_MIN = 1 / 3;
/** Indexing is postponed if more was written since the last step, to leave the CPU to producers and consumers. */
const WRITTEN_BYTES_MAX = 4 * 1024 * 1024;
const QUIET_MS = 10_000;
/** With more files waiting, writes no longer delay indexing, because a steady load would do so indefinitely. */
const BACKLOG_FILES_MAX = 2;

interface DataFile {
  readonly fileNo: number;
  readonly path: string;
}

export interface KeyIndexerPorts {
  readonly cleaner: Pick<ReadPool, "indexKeys">;
  readonly logger: Logger;
  /** Delay before indexing a newly sealed file, so that a reader does not block its final checkpoint. */
  readonly settledAfterMs: number;
  /** The host's recent idle CPU share. */
  readonly idleShare: () => number;
  /** No index is built while the disk is nearly full. */
  readonly hasRoom: () => boolean;
}

export class KeyIndexer {
  readonly #ports: KeyIndexerPorts;
  /** Each shard's active file. */
  readonly #activeFiles = new Map<string, DataFile>();
  /**
   * Files to index, by number. The newest goes first, because searches start there, but never preempts a started one.
   */
  readonly #due = new Map<number, string>();
  /** The due files that a search has had to read. */
  readonly #searched = new Set<number>();
  /** The files that were indexed, and are due again if their index disappears. */
  readonly #indexed = new Map<number, string>();
  #isStepping = false;
  #current: number | null = null;
  /** Logs for which key indexing is disabled. */
  readonly #disabled = new Set<LogKey>();
  #isBusy = false;
  #writtenBytes = 0;
  #timer: NodeJS.Timeout | null = null;
  #isStopped = false;

  constructor(ports: KeyIndexerPorts) {
    this.#ports = ports;
  }

  /** Queues all files except each shard's newest, which is still active. */
  update(files: readonly DataFile[]): void {
    for (const file of files.toSorted((a, b) => a.fileNo - b.fileNo)) {
      const shard = parseDataFileName(basename(file.path))?.shard;
      if (shard === undefined) continue;
      const before = this.#activeFiles.get(shard);
      // A sealed file that was put back may still be being copied, so it is indexed after the next start.
      if (before && before.fileNo > file.fileNo) continue;
      this.#activeFiles.set(shard, file);
      if (before) this.#due.set(before.fileNo, before.path);
    }
    this.#schedule(this.#ports.settledAfterMs);
  }

  forget(fileNos: readonly number[]): void {
    for (const fileNo of fileNos) for (const files of [this.#due, this.#searched, this.#indexed]) files.delete(fileNo);
  }

  /** Indexes these files first and without delay, because every search would read them again. */
  prioritize(fileNos: Iterable<number>): void {
    const wasUrgent = this.#searched.size > 0;
    for (const fileNo of fileNos) {
      const path = this.#indexed.get(fileNo);
      if (path !== undefined && !existsSync(keyIndexPath(path))) this.#due.set(fileNo, path);
      if (this.#due.has(fileNo)) this.#searched.add(fileNo);
    }
    if (wasUrgent || this.#searched.size === 0 || this.#isStepping) return;
    if (this.#timer) clearTimeout(this.#timer);
    this.#pause(this.#ports.settledAfterMs);
  }

  isEnabled(log: LogKey): boolean {
    return !this.#disabled.has(log);
  }

  /** Applies only to files whose indexing has not started. */
  setEnabled(log: LogKey, isWanted: boolean): void {
    if (isWanted) this.#disabled.delete(log);
    else this.#disabled.add(log);
  }

  recordCommit(bytes: number): void {
    this.#isBusy = true;
    this.#writtenBytes += bytes;
  }

  stop(): void {
    this.#isStopped = true;
    if (this.#timer) clearTimeout(this.#timer);
  }

  #schedule(afterMs: number): void {
    if (this.#isStopped || this.#timer || this.#due.size === 0) return;
    this.#timer = setTimeout(() => this.#step(), afterMs);
    this.#timer.unref();
  }

  #step(): void {
    const isUrgent = this.#searched.size > 0;
    if (this.#current === null || !this.#due.has(this.#current))
      this.#current = Math.max(...(isUrgent ? this.#searched : this.#due.keys()));
    const fileNo = this.#current;
    const path = this.#due.get(fileNo);
    if (path === undefined) return this.#pause(0);
    if (!this.#ports.hasRoom()) return this.#pause(PAUSE_MS_MAX);
    const isWriting = this.#writtenBytes > WRITTEN_BYTES_MAX;
    this.#writtenBytes = 0;
    if (isWriting && !isUrgent && this.#due.size <= BACKLOG_FILES_MAX) return this.#pause(QUIET_MS);
    if (existsSync(keyIndexPath(path))) {
      this.#finish(fileNo, path);
      return this.#pause(0);
    }
    this.#isBusy = false;
    this.#isStepping = true;
    this.#ports.cleaner.indexKeys(path, this.#disabled, (step) => this.#onStep(fileNo, path, step));
  }

  #onStep(fileNo: number, path: string, step: IndexStep | null): void {
    this.#isStepping = false;
    if (step === null || step.failure !== null) this.forget([fileNo]);
    else if (step.isDone) this.#finish(fileNo, path);
    if (step?.failure && existsSync(path) && !this.#isStopped)
      this.#ports.logger(
        "warn",
        `The key index of ${path} could not be built (${step.failure}); key searches will scan the file.`,
      );
    const yieldsToWrites = this.#isBusy && this.#due.size <= BACKLOG_FILES_MAX;
    const isBusy = (this.#ports.idleShare() < IDLE_SHARE_MIN || yieldsToWrites) && this.#searched.size === 0;
    this.#pause(Math.min(PAUSE_MS_MAX, (step?.tookMs ?? 0) * (isBusy ? PAUSES.busy : PAUSES.idle)));
  }

  #finish(fileNo: number, path: string): void {
    this.#searched.delete(fileNo);
    if (this.#due.delete(fileNo)) this.#indexed.set(fileNo, path);
  }

  #pause(ms: number): void {
    this.#timer = null;
    this.#schedule(ms);
  }
}
