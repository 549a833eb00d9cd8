/**
 * The broker thread's side of staging: puts write batches into the ring, runs the commit thread and reports commits.
 */
import { Worker } from "node:worker_threads";
import type { Logger } from "@vitrine/core";
import type { WriteBatch, LogKey, Ticket } from "@vitrine/storage/log";
import type { ResolvedOptions } from "../options.ts";
import type { CommitStats } from "../transfer/messages.ts";
import type { CommitThreadData, FromCommitThread } from "./commit-thread.ts";
import type { Baseline } from "./entry-format.ts";
import { entryBytesMax, EntryWriter, isStagedOp } from "./entry-writer.ts";
import type { Ring } from "./ring.ts";
import { StagingPolicy } from "./staging-policy.ts";
import { type HeldQuery, UnindexedLogs } from "./unindexed-logs.ts";

/** A larger write batch goes directly to the data files. */
const ENTRY_BYTES_MAX = 512 * 1024;
/** This much staged data is indexed without waiting for the storage thread's timer. */
const INDEX_AT_BYTES = 256 * 1024;
const RESTART_AFTER_MS = 30_000;

export interface StagerPorts {
  readonly logger: Logger;
  /** Makes the storage thread index the ring now. */
  readonly requestIndexing: () => void;
  readonly onCommitted: (ticket: Ticket, stats: CommitStats) => void;
  readonly onFailed: (reason: string) => void;
}

interface Unconfirmed {
  readonly ticket: Ticket;
  readonly sequence: number;
  /** The ring position after the entry. */
  readonly position: number;
  readonly bytes: number;
}

export class Stager {
  readonly #options: ResolvedOptions;
  readonly #ports: StagerPorts;
  readonly #ring: Ring;
  readonly #writer: EntryWriter;
  readonly #policy = new StagingPolicy();
  readonly #unindexed = new UnindexedLogs();
  readonly #unconfirmed: Unconfirmed[] = [];
  #baseline: Baseline;
  #isBaselineWritten = false;
  #sequence: number;
  #worker: Worker | null = null;
  #isReady = false;
  #startAfterMs = -Infinity;
  #isWatching = false;
  #stagedPosition = 0;
  #isIndexingRequested = false;
  /** A request in flight may miss later entries, so it is repeated until this one is indexed. */
  #requestedSequence = 0;
  #isStopped = false;

  constructor(options: ResolvedOptions, ring: Ring, baseline: Baseline, ports: StagerPorts) {
    this.#options = options;
    this.#ports = ports;
    this.#ring = ring;
    this.#writer = new EntryWriter(ring.bytes);
    this.#baseline = baseline;
    this.#sequence = baseline.sequence;
  }

  /** Counts a write batch towards the load, whichever way it is committed. */
  record({ ops, bytes }: WriteBatch): void {
    if (ops.some(isStagedOp)) this.#policy.record(performance.now(), bytes);
  }

  /** Returns false if the write batch must be committed directly. No direct commit may be in flight (L91). */
  tryStage({ ticket, ops, bytes }: WriteBatch): boolean {
    const { staging } = this.#options;
    if (staging === "never" || this.#isStopped || this.#ring.isSuspended || !ops.every(isStagedOp)) return false;
    const isSustained = staging === "always" || this.#policy.isSustained;
    if (!this.#isReady) {
      // A new commit thread starts only once all entries are indexed, so that it leaves no gap in staging.db.
      const isCaughtUp = this.#sequence === this.#baseline.sequence;
      if (isSustained && !this.#worker && isCaughtUp && performance.now() >= this.#startAfterMs) void this.start();
      return false;
    }
    if (staging === "auto" && this.#policy.isBulk) return false;
    const files = this.#isBaselineWritten ? null : this.#baseline.files;
    const bytesMax = entryBytesMax(ops, files);
    const start = bytesMax > ENTRY_BYTES_MAX ? -1 : this.#ring.reserve(bytesMax);
    if (start === -1) return false;
    const sequence = ++this.#sequence;
    const length = this.#writer.write(start, { sequence, indexedSequence: this.#baseline.sequence, files, ops });
    this.#unconfirmed.push({ ticket, sequence, position: this.#ring.publish(start, length), bytes });
    this.#isBaselineWritten = true;
    this.#unindexed.add(sequence, ops);
    if (!isSustained || this.#ring.unindexedBytes >= INDEX_AT_BYTES) this.#requestIndexing();
    this.#watch();
    return true;
  }

  /** Runs a disk query once the data files have the log's records below `upTo`. */
  whenIndexed(key: LogKey, upTo: number, query: HeldQuery): void {
    this.#unindexed.whenIndexed(key, upTo, query);
    if (this.#unindexed.hasWaiting) this.#requestIndexing();
  }

  /** The storage thread has committed. Entries that it indexed are durable even if they were never staged. */
  onIndexed(baseline: Baseline, stats: CommitStats): void {
    this.#baseline = baseline;
    this.#isBaselineWritten = false;
    this.#isIndexingRequested = false;
    this.#unindexed.markIndexed(baseline.sequence);
    const isOrphaned = !this.#isReady && this.#sequence > baseline.sequence;
    const isIncomplete = this.#requestedSequence > baseline.sequence;
    if (this.#unindexed.hasWaiting || isOrphaned || isIncomplete) this.#requestIndexing();
    this.#confirm(({ sequence }) => sequence <= baseline.sequence, stats);
  }

  onDirectoryFailed(): void {
    this.#unindexed.fail();
    void this.stop();
  }

  /**
   * Starts the commit thread, and resolves when it is ready or has exited. Nodes that never have a sustained load do
   * without it.
   */
  start(): Promise<void> {
    const { dir } = this.#options;
    const workerData: CommitThreadData = { options: this.#options, ring: this.#ring.memory };
    const worker = new Worker(new URL("./commit-thread.ts", import.meta.url), {
      workerData,
      name: "vitrine commit",
    });
    this.#worker = worker;
    worker.on("error", (error: unknown) => {
      const reason = error instanceof Error ? error.message : String(error);
      this.#ports.logger("warn", `Staging in ${dir} is paused (${reason}); commits go directly to the data files.`);
    });
    return new Promise((resolve) => {
      worker.on("message", (message: FromCommitThread) => {
        if (message.type === "failed") this.#ports.onFailed(message.reason);
        else this.#isReady = true;
        resolve();
      });
      worker.on("exit", () => {
        this.#onExit();
        resolve();
      });
    });
  }

  /** Stops staging permanently, and resolves when the commit thread has closed staging.db. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#unindexed.dropWaiting();
    this.#ring.stopCommitThread();
    const worker = this.#worker;
    if (worker) await new Promise((resolve) => worker.once("exit", resolve));
  }

  /** Like `stop`, but leaves staging.db as a crash would. */
  async abandon(): Promise<void> {
    this.#isStopped = true;
    this.#unindexed.dropWaiting();
    this.#unconfirmed.length = 0;
    await this.#worker?.terminate();
  }

  #onExit(): void {
    // Cleared before the position moves, so that skipped entries are not mistaken for staged ones.
    this.#isReady = false;
    this.#worker = null;
    this.#startAfterMs = performance.now() + RESTART_AFTER_MS;
    this.#ring.skipUnstaged();
    if (!this.#isStopped && this.#sequence > this.#baseline.sequence) this.#requestIndexing();
  }

  #requestIndexing(): void {
    this.#requestedSequence = this.#sequence;
    if (this.#isIndexingRequested) return;
    this.#isIndexingRequested = true;
    this.#ports.requestIndexing();
  }

  #watch(): void {
    if (this.#isWatching || this.#unconfirmed.length === 0) return;
    this.#isWatching = true;
    void this.#ring.whenStagedAfter(this.#stagedPosition).then(this.#onStaged);
  }

  readonly #onStaged = (): void => {
    this.#isWatching = false;
    const { staged } = this.#ring;
    this.#stagedPosition = staged;
    if (!this.#isReady) return;
    this.#confirm(({ position }) => ((staged - position) | 0) >= 0, this.#ring.lastCommit);
    this.#watch();
  };

  #confirm(isDurable: (entry: Unconfirmed) => boolean, times: Pick<CommitStats, "beganMs" | "endedMs">): void {
    let ticket: Ticket | null = null;
    let bytes = 0;
    for (let entry = this.#unconfirmed[0]; entry && isDurable(entry); entry = this.#unconfirmed[0]) {
      this.#unconfirmed.shift();
      ({ ticket } = entry);
      bytes += entry.bytes;
    }
    if (ticket !== null) this.#ports.onCommitted(ticket, { beganMs: times.beganMs, endedMs: times.endedMs, bytes });
  }
}
