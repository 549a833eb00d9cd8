/**
 * Monitors free disk space. It reports when produce requests must be rejected, and creates the ballast file when there
 * is space for it.
 */
import { statfs } from "node:fs/promises";
import { alignedDelayMs, diskSpaceText, type Logger } from "@vitrine/core";
import { type FileSystemBlocks, RESUME_FACTOR, spaceOf } from "@vitrine/storage/log";
import { writeBallast } from "./ballast.ts";
import type { ResolvedOptions } from "../options.ts";

const MEBIBYTE = 1024 * 1024;
/** Delay before writing the ballast at startup, so that it does not slow down the first commits. */
const BALLAST_AFTER_MS = 2_000;
/** How often a missing ballast is looked for. After a full disk, it is replaced as soon as there is space. */
const BALLAST_CHECK_MS = 30_000;
/** The longest full-disk simulation that one call can request. */
const SIMULATION_MS_MAX = 30_000;
/** A fast copy could use up the reserve between two polls. */
const CHECK_AFTER_BYTES = 8 * MEBIBYTE;

export class FreeSpace {
  freeBytes = Number.MAX_SAFE_INTEGER;
  totalBytes = Number.MAX_SAFE_INTEGER;
  nearlyFull = false;
  readonly #options: ResolvedOptions;
  readonly #logger: Logger;
  readonly #stopped = new AbortController();
  #timer: NodeJS.Timeout | null = null;
  #ballastTimer: NodeJS.Timeout | null = null;
  #isWritingBallast = false;
  #ballastDueMs = 0;
  #simulatedUntilMs = 0;
  #uncheckedBytes = 0;
  /** Whether a transaction has failed on a full disk. Cleared at the resume threshold. */
  #hasFailedWrite = false;

  readonly #statfs: (dir: string) => Promise<FileSystemBlocks>;
  /** The check in progress. */
  #checking: Promise<void> | null = null;

  constructor(
    options: ResolvedOptions,
    logger: Logger,
    queryBlocks: (dir: string) => Promise<FileSystemBlocks> = statfs,
  ) {
    this.#options = options;
    this.#logger = logger;
    this.#statfs = queryBlocks;
  }

  start(): void {
    this.#scheduleCheck();
    this.#ballastTimer = setTimeout(() => {
      this.#ballastTimer = null;
      this.#writeBallast();
    }, BALLAST_AFTER_MS);
    this.#ballastTimer.unref();
  }

  stop(): void {
    this.#stopped.abort();
    if (this.#ballastTimer) clearTimeout(this.#ballastTimer);
    if (this.#timer) clearTimeout(this.#timer);
  }

  /** Whether produce requests must be rejected, because the disk is nearly full or simulates it. */
  get countsAsFull(): boolean {
    return this.nearlyFull || (this.#simulatedUntilMs > 0 && performance.now() < this.#simulatedUntilMs);
  }

  /** Reports the disk as full for `forMs`, without filling it. 0 ends the simulation. */
  simulateFull(forMs: number): void {
    this.#simulatedUntilMs = performance.now() + Math.min(forMs, SIMULATION_MS_MAX);
    this.#logger(
      "warn",
      forMs > 0 ? "Simulating a full disk: produce requests are rejected." : "No longer simulating a full disk.",
    );
  }

  recordCommit(bytes: number): void {
    this.#uncheckedBytes += bytes;
    if (this.#uncheckedBytes >= CHECK_AFTER_BYTES) void this.check();
  }

  markFull(): void {
    if (!this.#hasFailedWrite)
      this.#logger(
        "error",
        `The disk of ${this.#options.dir} is full: produce requests are rejected until space is freed.`,
      );
    this.#hasFailedWrite = true;
    this.nearlyFull = true;
    void this.check();
  }

  /**
   * Queries the file system, with at most one call in flight. Each call occupies a libuv pool thread, so a hung disk
   * could otherwise starve DNS lookups and compression.
   */
  check(): Promise<void> {
    this.#checking ??= this.#check().finally(() => {
      this.#checking = null;
    });
    return this.#checking;
  }

  #scheduleCheck(): void {
    const delayMs = alignedDelayMs(performance.now(), this.#options.freeSpacePollMs, performance.timeOrigin);
    this.#timer = setTimeout(() => {
      this.#scheduleCheck();
      void this.check();
    }, delayMs).unref();
  }

  /** If the query fails, the previous state stands. Initially the disk counts as having space. */
  async #check(): Promise<void> {
    const { dir, freeBytesMin, ballastBytes } = this.#options;
    this.#uncheckedBytes = 0;
    try {
      const { freeBytes, totalBytes } = spaceOf(await this.#statfs(dir));
      this.freeBytes = freeBytes;
      this.totalBytes = totalBytes;
    } catch {
      return;
    }
    if (!this.nearlyFull && this.freeBytes < freeBytesMin) {
      this.nearlyFull = true;
      this.#logger(
        "warn",
        `Only ${diskSpaceText(this.freeBytes)} are free for ${dir} (minimum: ` +
          `${diskSpaceText(freeBytesMin)}): produce requests are rejected; reads still work. Free ` +
          "space on that disk without changing this directory.",
      );
    } else if (this.nearlyFull && this.freeBytes >= freeBytesMin * RESUME_FACTOR) {
      this.nearlyFull = false;
      this.#hasFailedWrite = false;
      this.#ballastDueMs = 0;
      this.#logger("info", `Disk space is available again for ${dir}: produce requests are accepted.`);
    }
    if (this.#timer && !this.nearlyFull && this.freeBytes > freeBytesMin * RESUME_FACTOR + ballastBytes)
      this.#writeBallast();
  }

  #writeBallast(): void {
    const { dir, ballastBytes, freeBytesMin } = this.#options;
    if (
      this.#ballastTimer ||
      this.#isWritingBallast ||
      performance.now() < this.#ballastDueMs ||
      ballastBytes === 0 ||
      this.freeBytes < freeBytesMin + ballastBytes
    )
      return;
    this.#isWritingBallast = true;
    this.#ballastDueMs = performance.now() + BALLAST_CHECK_MS;
    void writeBallast(dir, ballastBytes, this.#stopped.signal).then(() => {
      this.#isWritingBallast = false;
    });
  }
}
