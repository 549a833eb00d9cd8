/**
 * Schedules WAL checkpoints. A 1.6 MB checkpoint takes about 3 ms and would block commits on the storage thread, so a
 * separate thread runs it once the WAL reaches that size. That thread is not enough: a WAL restarts only if a
 * checkpoint finds no newer frame, and under load only the storage thread achieves that. Past a larger limit, SQLite
 * therefore checkpoints after a commit (`wal_autocheckpoint`).
 */
import { Worker } from "node:worker_threads";
import type { FromCheckpoint, ToCheckpoint } from "../transfer/messages.ts";
import type { ResolvedOptions } from "../options.ts";

/** Estimated pages per commit in addition to its batches: counters, partition rows, and table and index leaves. */
const PAGES_PER_COMMIT = 8;
const PAGE_BYTES = 4096;
/** The time after a thread has failed to start, before the next one is tried. */
const START_RETRY_MS = 10_000;

export interface Checkpointed {
  readonly path: string;
}

export class Checkpointer {
  readonly #options: ResolvedOptions;
  readonly #onFailed: (reason: string) => void;
  /** Estimated WAL bytes since each file's last checkpoint request, by path. */
  readonly #walBytes = new Map<string, number>();
  #worker: Worker | null = null;
  #isRequested = false;
  #closed = false;
  #startAtMs = 0;

  /** `onFailed` is called if the disk fails during a checkpoint. */
  constructor(options: ResolvedOptions, onFailed: (reason: string) => void) {
    this.#options = options;
    this.#onFailed = onFailed;
  }

  /** Counts a commit and requests a checkpoint if one is due. The first request starts the thread. */
  recordCommit({ path }: Checkpointed, batchBytes: number): void {
    const walBytes = (this.#walBytes.get(path) ?? 0) + batchBytes + PAGES_PER_COMMIT * PAGE_BYTES;
    this.#walBytes.set(path, walBytes);
    if (this.#isRequested || this.#closed || walBytes < this.#options.checkpointPages * PAGE_BYTES) return;
    if (performance.now() < this.#startAtMs) return;
    this.#isRequested = true;
    this.#walBytes.set(path, 0);
    this.#post({ type: "checkpoint", path });
  }

  /** Closes the checkpoint connection of a sealed file. */
  release(path: string): void {
    this.#walBytes.delete(path);
    if (this.#worker) this.#post({ type: "release", path });
  }

  /** Stops the thread, and resolves when its connections are closed. */
  async close(): Promise<void> {
    this.#closed = true;
    const worker = this.#worker;
    if (!worker) return;
    const ended = new Promise<void>((resolve) => worker.once("exit", () => resolve()));
    this.#post({ type: "close" });
    await ended;
  }

  #post(message: ToCheckpoint): void {
    this.#worker ??= this.#start();
    this.#worker.postMessage(message);
  }

  #start(): Worker {
    const { durability, readRetryMs } = this.#options;
    const worker = new Worker(new URL("./checkpoint-thread.ts", import.meta.url), {
      workerData: { durability, readRetryMs },
      name: "vitrine checkpoint",
    });
    let hasResponded = false;
    worker.on("message", (message: FromCheckpoint) => {
      hasResponded = true;
      this.#isRequested = false;
      if (message.type === "failed") this.#onFailed(`the WAL checkpoint of ${message.path} failed: ${message.reason}`);
    });
    worker.on("error", (error) => {
      if (hasResponded) return this.#onFailed(`the checkpoint thread exited: ${String(error)}`);
      // It could not load SQLite, as during `npm ci`. That is no failure of the disk, and commits checkpoint too.
      [this.#worker, this.#isRequested, this.#startAtMs] = [null, false, performance.now() + START_RETRY_MS];
    });
    return worker;
  }
}
