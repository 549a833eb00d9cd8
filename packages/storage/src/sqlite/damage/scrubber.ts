/** Schedules the background scrub (DF12). Its steps are short and rare, so they share the reader threads. */
import { rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Logger } from "@vitrine/core";
import { SCRUB_FILE } from "../files/file-names.ts";
import { checkedJson, readDispensableJsonFile } from "../files/json-file.ts";
import type { ResolvedOptions } from "../options.ts";
import type { ReadPool } from "../reading/read-pool.ts";

const STEP_BYTES = 1024 * 1024;
/** Each pass may work this long before `scrubTimeShare` applies, so that a small directory is checked promptly. */
const FREE_WORK_MS = 400;
const PAUSE_MS_MAX = 30_000;
/** Nothing can have damaged an empty directory while the node was stopped, so its first load runs undisturbed. */
const EMPTY_DELAY_MS = 600_000;
/**
 * A pass over an old directory takes weeks, and its saves are most of an idle node's disk writes: replacing the file
 * modifies about 40 KiB of file system metadata. A stop saves too, so only a crash repeats this much of a pass.
 */
const SAVE_INTERVAL_MS = 600_000;

export interface ScrubStats {
  /** Batch bytes verified since the start. */
  readonly bytes: number;
  /** Passes completed since the start. */
  readonly passes: number;
  /** When the last pass ended, in milliseconds since 1970, even before a restart; null if none has. */
  readonly completedMs: number | null;
}

/** Logs are checked in the order of their keys. An empty key means that no pass is in progress. */
interface Progress {
  readonly key: string;
  readonly offset: number;
  readonly completedMs: number | null;
}

export class Scrubber {
  readonly #options: ResolvedOptions;
  readonly #pool: ReadPool;
  readonly #logger: Logger;
  readonly #path: string;
  readonly #stopped = new AbortController();
  #progress: Progress;
  #saved: Progress;
  #saving = Promise.resolve();
  #savedMs = -Infinity;
  #freeWorkMs = 0;
  #bytes = 0;
  #passes = 0;

  constructor(options: ResolvedOptions, pool: ReadPool, logger: Logger, { isEmpty }: { readonly isEmpty: boolean }) {
    this.#options = options;
    this.#pool = pool;
    this.#logger = logger;
    this.#path = join(options.dir, SCRUB_FILE);
    const stored = readDispensableJsonFile(this.#path);
    this.#progress = typeof stored === "string" ? { key: "", offset: 0, completedMs: null } : (stored as Progress);
    this.#saved = this.#progress;
    if (options.scrubBytesPerSecond === 0) return;
    this.#run(isEmpty ? EMPTY_DELAY_MS : options.scrubDelayMs).catch((error: unknown) => {
      if (!this.#stopped.signal.aborted)
        logger("error", `The scrub of ${options.dir} stopped: ${String(error)}. Restart the node.`);
    });
  }

  get stats(): ScrubStats {
    return { bytes: this.#bytes, passes: this.#passes, completedMs: this.#progress.completedMs };
  }

  stop(): Promise<void> {
    this.#stopped.abort();
    return this.#save();
  }

  async #run(delayMs: number): Promise<void> {
    await this.#pause(delayMs);
    // A whole pass follows a resumed one, because files may have changed while the node was stopped.
    if (this.#progress.key !== "") await this.#pass();
    for (;;) {
      await this.#pass();
      this.#pool.stopIdleThreads();
      await this.#pause(this.#options.scrubIntervalMs);
    }
  }

  async #pass(): Promise<void> {
    const start = this.#progress;
    this.#freeWorkMs = FREE_WORK_MS;
    let failure: string | null = null;
    for (const key of this.#pool.logKeys.toSorted())
      if (key >= start.key) failure = (await this.#checkLog(key, key === start.key ? start.offset : 0)) ?? failure;
    if (failure === null) this.#passes++;
    else this.#logger("warn", `The scrub of ${this.#options.dir} was incomplete (${failure}); the next pass retries.`);
    this.#progress = { key: "", offset: 0, completedMs: failure === null ? Date.now() : start.completedMs };
    await this.#save();
  }

  /** Returns an error message if a step failed. The end offset is fixed first, so appends cannot outrun the scrub. */
  async #checkLog(key: string, start: number): Promise<string | null> {
    const { scrubBytesPerSecond, scrubTimeShare } = this.#options;
    for (let from = start, upTo = Infinity; from < upTo;) {
      const step = await this.#pool.check(key, { from, upTo, maxBytes: Math.min(STEP_BYTES, scrubBytesPerSecond) });
      this.#stopped.signal.throwIfAborted();
      if (typeof step === "string") return this.#pool.logKeys.includes(key) ? step : null;
      ({ next: from, upTo } = step);
      this.#bytes += step.bytes;
      this.#progress = { ...this.#progress, key, offset: Math.min(from, Number.MAX_SAFE_INTEGER) };
      if (performance.now() - this.#savedMs >= SAVE_INTERVAL_MS) await this.#save();
      const freeMs = Math.min(this.#freeWorkMs, step.tookMs);
      this.#freeWorkMs -= freeMs;
      const restMs = Math.min(PAUSE_MS_MAX, (step.tookMs - freeMs) / scrubTimeShare);
      await this.#pause(Math.max(restMs, (step.bytes / scrubBytesPerSecond) * 1000));
    }
    return null;
  }

  #pause(ms: number): Promise<void> {
    return delay(Math.min(ms, 2 ** 31 - 1), undefined, { signal: this.#stopped.signal, ref: false });
  }

  #save(): Promise<void> {
    this.#savedMs = performance.now();
    this.#saving = this.#saving.then(() => this.#write());
    return this.#saving;
  }

  async #write(): Promise<void> {
    if (this.#saved === this.#progress) return;
    this.#saved = this.#progress;
    try {
      await writeFile(`${this.#path}.new`, checkedJson(this.#saved), { mode: 0o600 });
      await rename(`${this.#path}.new`, this.#path);
    } catch (error) {
      this.#logger("warn", `The scrub's progress could not be saved in ${this.#path}: ${String(error)}.`);
    }
  }
}
