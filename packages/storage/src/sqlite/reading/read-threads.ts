/** Starts, replaces and stops the threads of one read pool. */
import { Worker } from "node:worker_threads";
import type { FromReader, ToReader } from "../transfer/messages.ts";

/**
 * Threads that exit are replaced up to this many times. Beyond that, the cause is one that a new thread will not fix
 * immediately, such as low memory.
 */
export const EXITS_MAX = 10;
/** The exit count is reset after this long without an exit. */
const COOLDOWN_MS = 30_000;
/** Longer than any pause between the steps of a scrub. */
const IDLE_MS = 60_000;
/** No client waits for these requests, so the delay of starting a thread is acceptable. */
const BACKGROUND_TYPES = new Set<ToReader["type"]>([
  "check",
  "survey",
  "clean",
  "index-keys",
  "time-retention",
  "size-retention",
]);

export interface ReadThread {
  readonly worker: Worker;
  waiting: number;
  hasServedClient: boolean;
  /** The thread holds the state of an unfinished compaction or key index. */
  isCleaning: boolean;
  isIndexing: boolean;
}

interface ReadThreadsOptions {
  readonly count: number;
  readonly entry: URL;
  readonly name: string;
  /** The memory of `FileAccess`. */
  readonly fileAccess: SharedArrayBuffer;
  readonly onResponse: (message: FromReader) => void;
  /** Called only for an unexpected exit. */
  readonly onExit: (thread: ReadThread, reason: string) => void;
}

/** A thread takes about 20 MiB, so it starts on first use, and stops when idle unless it has served a client. */
export class ReadThreads {
  readonly #options: ReadThreadsOptions;
  readonly #running = new Set<ReadThread>();
  readonly #stopping = new Set<Promise<unknown>>();
  #idleTimer: NodeJS.Timeout | undefined;
  #isClosed = false;
  #exits = 0;
  #lastExitMs = 0;

  constructor(options: ReadThreadsOptions) {
    this.#options = options;
  }

  /** Returns the least busy thread, which now has the request; undefined if none can be started. */
  send(request: ToReader): ReadThread | undefined {
    if (this.#exits > 0 && performance.now() - this.#lastExitMs >= COOLDOWN_MS) this.#exits = 0;
    const isBackground = BACKGROUND_TYPES.has(request.type);
    const wanted = isBackground ? 1 : this.#options.count;
    if (this.#running.size < wanted && this.#exits < EXITS_MAX && !this.#isClosed) this.#start();
    let thread: ReadThread | undefined;
    for (const other of this.#running) if (!thread || other.waiting < thread.waiting) thread = other;
    if (!thread) return undefined;
    thread.waiting++;
    thread.hasServedClient ||= !isBackground;
    thread.worker.postMessage(request);
    return thread;
  }

  forgetFile(path: string): void {
    for (const { worker } of this.#running) worker.postMessage({ type: "forget", path } satisfies ToReader);
  }

  stopIdle(): void {
    for (const thread of this.#running)
      if (thread.waiting === 0 && !thread.hasServedClient && !thread.isCleaning && !thread.isIndexing)
        this.#stop(thread);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const thread of this.#running) this.#stop(thread);
    await Promise.all(this.#stopping);
    clearTimeout(this.#idleTimer);
  }

  #start(): void {
    const { entry, name, fileAccess, onExit } = this.#options;
    const worker = new Worker(entry, { name, workerData: fileAccess });
    const thread = { worker, waiting: 0, hasServedClient: false, isCleaning: false, isIndexing: false };
    this.#running.add(thread);
    worker.on("message", (message: FromReader) => this.#onResponse(thread, message));
    let reason = "no reason given";
    worker.on("error", (error) => {
      reason = error instanceof Error ? error.message : String(error);
    });
    worker.on("exit", () => {
      if (!this.#running.delete(thread)) return;
      this.#exits++;
      this.#lastExitMs = performance.now();
      onExit(thread, reason);
    });
  }

  #onResponse(thread: ReadThread, message: FromReader): void {
    thread.waiting--;
    if (message.type === "keys-indexed") thread.isIndexing = !message.isDone;
    if (message.type === "cleaned")
      thread.isCleaning = message.step.kind !== "filtered" || message.step.upTo < message.step.end;
    if (!thread.hasServedClient) {
      clearTimeout(this.#idleTimer);
      this.#idleTimer = setTimeout(() => this.stopIdle(), IDLE_MS).unref();
    }
    this.#options.onResponse(message);
  }

  #stop(thread: ReadThread): void {
    this.#running.delete(thread);
    const exited = new Promise((resolve) => thread.worker.once("exit", resolve));
    this.#stopping.add(exited);
    void exited.then(() => this.#stopping.delete(exited));
    thread.worker.postMessage({ type: "close" } satisfies ToReader);
  }
}
