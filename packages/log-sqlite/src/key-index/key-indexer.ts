/**
 * Schedules the key indexing of sealed data files, one file at a time, and slows it down while records are being
 * written.
 */
import { existsSync } from "node:fs";
import { basename } from "node:path";
import type { LogKey } from "@vitrine/log";
import { keyIndexPath, METADATA_FILE_NO, parseDataFileName } from "../files/file-names.ts";
import type { IndexStep } from "../transfer/messages.ts";
import type { Logger } from "../options.ts";
import type { ReadPool } from "../reading/read-pool.ts";

/** Pause after a step, in times of what it took: a fiftieth of one processor while records are written or others need the machine, else half of it. */
const PAUSES = { busy: 49, idle: 1 } as const;
const PAUSE_MS_MAX = 5_000;
/** With less than this share of the processors idle, others need them. */
const IDLE_SHARE_MIN = 1 / 3;
/** Where more was written since the last look, the processors belong to the writers, and soon to those who read it: the index waits. */
const WRITTEN_BYTES_MAX = 4 * 1024 * 1024;
const QUIET_MS = 10_000;

interface DataFile {
  readonly fileNo: number;
  readonly path: string;
}

export interface KeyIndexerPorts {
  readonly cleaner: Pick<ReadPool, "indexKeys">;
  readonly logger: Logger;
  /** The storage thread closes a file first: a reader would be in its way. */
  readonly settledAfterMs: number;
  /** Share of the machine's processors that nobody used lately. */
  readonly idleShare: () => number;
  /** Nothing is added to a disk that is nearly full. */
  readonly hasRoom: () => boolean;
}

export class KeyIndexer {
  readonly #ports: KeyIndexerPorts;
  /** The file that each shard writes. */
  readonly #written = new Map<string, DataFile>();
  /** By number. The newest comes first, where people look first; one that was begun is finished. */
  readonly #due = new Map<number, string>();
  #current: number | null = null;
  /** Logs whose keys are not wanted. */
  readonly #unwanted = new Set<LogKey>();
  #isBusy = false;
  #writtenBytes = 0;
  #timer: NodeJS.Timeout | null = null;
  #isStopped = false;

  constructor(ports: KeyIndexerPorts) {
    this.#ports = ports;
  }

  /** A shard writes its newest file alone. */
  learn(files: readonly DataFile[]): void {
    for (const file of files.toSorted((a, b) => a.fileNo - b.fileNo)) {
      const shard = file.fileNo === METADATA_FILE_NO ? null : parseDataFileName(basename(file.path))?.shard;
      if (shard === undefined || shard === null) continue;
      const before = this.#written.get(shard);
      // A sealed file that was put back may still be being copied, so it is indexed after the next start.
      if (before && before.fileNo > file.fileNo) continue;
      this.#written.set(shard, file);
      if (before) this.#due.set(before.fileNo, before.path);
    }
    this.#goOn(this.#ports.settledAfterMs);
  }

  forget(fileNos: readonly number[]): void {
    for (const fileNo of fileNos) this.#due.delete(fileNo);
  }

  /** For files whose index is not begun yet. */
  want(log: LogKey, isWanted: boolean): void {
    if (isWanted) this.#unwanted.delete(log);
    else this.#unwanted.add(log);
  }

  /** Records are being written. */
  noteCommit(bytes: number): void {
    this.#isBusy = true;
    this.#writtenBytes += bytes;
  }

  stop(): void {
    this.#isStopped = true;
    if (this.#timer) clearTimeout(this.#timer);
  }

  #goOn(afterMs: number): void {
    if (this.#isStopped || this.#timer || this.#due.size === 0) return;
    this.#timer = setTimeout(() => this.#step(), afterMs);
    this.#timer.unref();
  }

  #step(): void {
    if (this.#current === null || !this.#due.has(this.#current)) this.#current = Math.max(...this.#due.keys());
    const fileNo = this.#current;
    const path = this.#due.get(fileNo);
    if (path === undefined) return this.#pause(0);
    if (!this.#ports.hasRoom()) return this.#pause(PAUSE_MS_MAX);
    const isWriting = this.#writtenBytes > WRITTEN_BYTES_MAX;
    this.#writtenBytes = 0;
    if (isWriting) return this.#pause(QUIET_MS);
    if (existsSync(keyIndexPath(path))) {
      this.#due.delete(fileNo);
      return this.#pause(0);
    }
    this.#isBusy = false;
    this.#ports.cleaner.indexKeys(path, this.#unwanted, (step) => this.#onStep(fileNo, path, step));
  }

  #onStep(fileNo: number, path: string, step: IndexStep | null): void {
    if (step === null || step.isDone || step.fault !== null) this.#due.delete(fileNo);
    if (step?.fault && existsSync(path) && !this.#isStopped)
      this.#ports.logger(
        "warn",
        `The key index of ${path} could not be built (${step.fault}); key searches will scan the file.`,
      );
    const isBusy = this.#ports.idleShare() < IDLE_SHARE_MIN || this.#isBusy;
    this.#pause(Math.min(PAUSE_MS_MAX, (step?.tookMs ?? 0) * (isBusy ? PAUSES.busy : PAUSES.idle)));
  }

  #pause(ms: number): void {
    this.#timer = null;
    this.#goOn(ms);
  }
}
