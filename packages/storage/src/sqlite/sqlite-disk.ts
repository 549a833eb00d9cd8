/**
 * The broker-thread side of the SQLite LogDisk (packages/storage/src/log). It posts write batches, plans reads and
 * never blocks.
 */
import type { Worker } from "node:worker_threads";
import { type Logger, type Uuid } from "@vitrine/core";
import type {
  CleanRequest,
  DiskReport,
  WriteBatch,
  KeySearch,
  LoadedDisk,
  LogDescriptor,
  LogDisk,
  LogKey,
  LossKind,
  OffsetRange,
  ReadSpec,
  SizeReport,
  StoreHealth,
  SurveySpec,
  Ticket,
} from "@vitrine/storage/log";
import { type DiskStats, CommitTimes } from "./writing/commit-times.ts";
import { DiskReaders } from "./disk-readers.ts";
import { directoryFailure } from "./disk/disk-errors.ts";
import type { FreeSpace } from "./disk/free-space.ts";
import type { CommitStats, FromStorage, OpenedDirectory, ToStorage } from "./transfer/messages.ts";
import type { ResolvedOptions, SqliteDiskOptions } from "./options.ts";
import { postedFrom } from "./transfer/posted-writes.ts";
import { EXPIRY_INTERVAL_MS, ReadAhead } from "./reading/read-ahead.ts";
import type { ReadPool } from "./reading/read-pool.ts";
import { SetAsideLogs } from "./salvage/set-aside-logs.ts";
import type { Ring } from "./staging/ring.ts";
import { Stager } from "./staging/stager.ts";
import { Slabs } from "./transfer/slabs.ts";
import { fromSharedMs } from "./transfer/thread-clock.ts";
import type { ScrubStats } from "./damage/scrubber.ts";

/** This much data is sent without delay, because it is enough work for the storage thread. */
const HELD_BYTES_MAX = 256 * 1024;

export class SqliteDisk implements LogDisk {
  loaded: LoadedDisk;
  readonly #options: ResolvedOptions;
  readonly #logger: Logger;
  readonly #worker: Worker;
  readonly #reads: ReadPool;
  readonly #readAhead: ReadAhead = new ReadAhead({
    read: (id, key, spec) => this.#query(this.#reads, id, key, spec.upTo, (pool) => pool.read(id, key, spec)),
    report: (report) => this.#listener(report),
    defer: (task) => queueMicrotask(task),
    scheduleExpiry: () => void setTimeout(() => this.#readAhead.expire(), EXPIRY_INTERVAL_MS).unref(),
  });
  /** A separate thread, so that consumers never wait behind a compaction. */
  readonly #cleaner: ReadPool;
  readonly #readers: DiskReaders;
  readonly #free: FreeSpace;
  readonly #stager: Stager;
  readonly #setAside: SetAsideLogs;
  readonly #slabs = new Slabs();
  readonly #times = new CommitTimes();
  #held: WriteBatch[] = [];
  #heldBytes = 0;
  #lastPosted = 0;
  #lastCommitted = 0;
  #state: "online" | "offline" = "online";
  #listener: (report: DiskReport) => void = () => {};
  #closed: Promise<void> | null = null;
  #exited = false;
  #whenClosed: (() => void) | null = null;

  constructor(
    options: ResolvedOptions,
    { logger, idleShare }: Required<Pick<SqliteDiskOptions, "logger" | "idleShare">>,
    { worker, ring }: { readonly worker: Worker; readonly ring: Ring },
    { reads, cleaner }: Readonly<Record<"reads" | "cleaner", ReadPool>>,
    free: FreeSpace,
    directoryId: Uuid,
    opened: OpenedDirectory,
  ) {
    this.#options = options;
    this.#logger = logger;
    this.#worker = worker;
    this.#reads = reads;
    this.#cleaner = cleaner;
    this.#free = free;
    this.#setAside = new SetAsideLogs(opened.setAside, (keys) => this.#post({ type: "release-set-aside", keys }));
    const { logs, quorumState, snapshot, cleanShutdown, lostMetadata, lostProducerIds, earlierIncarnations } = opened;
    this.loaded = {
      directoryId,
      logs,
      quorumState,
      snapshot,
      cleanShutdown,
      lostMetadata,
      lostProducerIds,
      earlierIncarnations,
    };
    this.#readers = new DiskReaders(options, opened, {
      reads,
      cleaner,
      free,
      logger,
      idleShare,
      post: (message) => this.#post(message),
      hasStorageExited: () => this.#exited,
    });
    reads.onReport((report) => this.#readAhead.onReport(report));
    cleaner.onReport((report) => this.#listener(report));
    this.#stager = new Stager(options, ring, opened.baseline, {
      logger,
      requestIndexing: () => this.#post({ type: "index" }),
      onCommitted: (ticket, stats) => this.#guarded(() => this.#reportCommit(ticket, stats, [])),
      onFailed: (reason) => this.#fail(directoryFailure(options.dir, reason)),
    });
    worker.on("message", (message: FromStorage) => this.#guarded(() => this.#onMessage(message)));
    worker.on("error", (error) =>
      this.#fail(`The storage thread of ${options.dir} exited: ${String(error)}. Restart the node.`),
    );
    worker.on("exit", () => {
      this.#exited = true;
      if (!this.#closed) this.#fail(`The storage thread of ${options.dir} exited. Restart the node.`);
      this.#readers.onStorageExit();
      this.#whenClosed?.();
    });
    free.start();
  }

  get reusableBytes(): number {
    return this.#slabs.freeBytes;
  }

  allocate(sizeBytes: number): Uint8Array {
    return this.#slabs.allocate(sizeBytes);
  }

  adopt(bytes: Uint8Array): Uint8Array {
    return this.#slabs.adopt(bytes);
  }

  /** Resolves when the commit thread is ready. Without this call, it starts when the load first needs it. */
  startStaging(): Promise<void> {
    return this.#stager.start();
  }

  /**
   * While a direct commit is in flight, later write batches wait here: they cannot be staged before it (L91), and one
   * message costs less than many. The store's limit on uncommitted bytes bounds them.
   */
  write(writeBatch: WriteBatch): void {
    this.#readAhead.onWrite(writeBatch);
    if (this.#state === "offline" || this.#closed) return;
    this.#setAside.flush();
    this.#stager.record(writeBatch);
    this.#held.push(writeBatch);
    this.#heldBytes += writeBatch.bytes;
    if (this.#lastPosted <= this.#lastCommitted || this.#heldBytes >= HELD_BYTES_MAX) this.#submitHeld();
  }

  read(id: number, key: LogKey, spec: ReadSpec): void {
    this.#readAhead.read(id, key, spec);
  }

  findTimestamp(id: number, key: LogKey, timestampMs: number, range: OffsetRange): void {
    this.#query(this.#reads, id, key, range.upTo, (pool) => pool.findTimestamp(id, key, timestampMs, range));
  }

  findSizeRetentionOffset(id: number, key: LogKey, bytes: number): void {
    this.#query(this.#reads, id, key, Infinity, (pool) => pool.findSizeRetentionOffset(id, key, bytes));
  }

  findTimeRetentionOffset(id: number, key: LogKey, sinceMs: number): void {
    this.#query(this.#reads, id, key, Infinity, (pool) => pool.findTimeRetentionOffset(id, key, sinceMs));
  }

  findKey(id: number, key: LogKey, given: KeySearch): void {
    const { contentVersion: _, ...scan } = given;
    const search = this.#options.indexesKeys && this.#readers.keyIndexer.isEnabled(key) ? given : scan;
    this.#query(this.#cleaner, id, key, search.upTo, (pool) => pool.findKey(id, key, search));
  }

  indexKeys(key: LogKey, isWanted: boolean): void {
    this.#readers.keyIndexer.setEnabled(key, isWanted);
  }

  survey(id: number, key: LogKey, spec: SurveySpec): void {
    this.#query(this.#cleaner, id, key, spec.upTo, (pool) => pool.survey(id, key, spec));
  }

  clean(id: number, key: LogKey, request: CleanRequest): void {
    this.#query(this.#cleaner, id, key, request.plan.upTo, (pool) => pool.clean(id, key, request));
  }

  onReport(listener: (report: DiskReport) => void): void {
    this.#listener = listener;
  }

  health(): Pick<StoreHealth, "state" | "freeBytes" | "totalBytes" | "nearlyFull" | "durability"> {
    const { freeBytes, totalBytes, countsAsFull: nearlyFull } = this.#free;
    return { state: this.#state, freeBytes, totalBytes, nearlyFull, durability: this.#options.durability };
  }

  /** Simulates a full disk for this long. */
  simulateFull(forMs: number): void {
    this.#free.simulateFull(forMs);
  }

  flipBit(key: LogKey, upTo: number): void {
    this.#post({ type: "flip-bit", key, upTo });
  }

  /** Call it once a store has the logs. Their initial producers would otherwise stay in memory after they expire. */
  releaseLoadedLogs(): void {
    this.loaded = { ...this.loaded, logs: [] };
  }

  /** Statistics since the disk was opened. */
  stats(): DiskStats {
    return this.#times.stats();
  }

  scrubStats(): ScrubStats {
    return this.#readers.scrubber.stats;
  }

  acknowledgeLoss(kind: LossKind): void {
    this.#post({ type: "acknowledge-loss", kind });
  }

  setAsideFileOf(descriptor: LogDescriptor): string | null {
    return this.#setAside.fileOf(descriptor);
  }

  releaseSetAside(key: LogKey): void {
    this.#setAside.release(key);
  }

  close(brokerEpoch: number): Promise<void> {
    this.#closed ??= this.#close(brokerEpoch);
    return this.#closed;
  }

  /** Stops abruptly, like a process crash: pending writes are lost and no clean shutdown is recorded. */
  async abandon(): Promise<void> {
    this.#closed ??= Promise.resolve();
    this.#free.stop();
    await Promise.all([this.#readers.stop(), this.#stager.abandon(), this.#worker.terminate()]);
  }

  async #close(brokerEpoch: number): Promise<void> {
    this.#free.stop();
    await Promise.all([this.#readers.stop(), this.#stager.stop()]);
    if (this.#exited) return;
    const done = new Promise<void>((resolve) => {
      this.#whenClosed = resolve;
    });
    this.#submitHeld();
    this.#post({ type: "close", brokerEpoch });
    await done;
  }

  /** Runs a query once the data files have the log's records below `upTo` (L93). */
  #query(pool: ReadPool, id: number, key: LogKey, upTo: number, run: (pool: ReadPool) => void): void {
    this.#stager.whenIndexed(key, upTo, (isIndexed) => {
      if (isIndexed) run(pool);
      else pool.reject(id, `the log directory failed before the staged records of ${key} were indexed`);
    });
  }

  #submitHeld(): void {
    // Staged data is acknowledged before it reaches a data file, so staging requires enough free space for that.
    if (this.#lastPosted <= this.#lastCommitted && !this.#free.countsAsFull) {
      const held = this.#held;
      while (held[0] && this.#stager.tryStage(held[0])) this.#heldBytes -= held.shift()!.bytes;
    }
    const last = this.#held.at(-1);
    if (!last) return;
    this.#post(postedFrom(this.#held, this.#slabs));
    this.#held = [];
    this.#heldBytes = 0;
    this.#lastPosted = last.ticket;
  }

  #post(message: ToStorage): void {
    this.#worker.postMessage(message);
  }

  #onMessage(message: FromStorage): void {
    switch (message.type) {
      case "committed":
        this.#readers.onCommitted(message);
        this.#stager.onIndexed(message.baseline, message.stats);
        if (message.ticket > 0) this.#reportCommit(message.ticket as Ticket, message.stats, message.sizes);
        return;
      case "moved":
        this.#readers.onMoved(message);
        return;
      case "layout-current":
        this.#readers.onLayoutCurrent(message.logEnd);
        return;
      case "damaged":
        this.#listener(message);
        return;
      case "flipped":
        void this.#reads.check(message.key, { from: message.offset, upTo: message.offset + 1, maxBytes: 1 });
        return;
      case "full":
        this.#free.markFull();
        return;
      case "failed":
        this.#fail(message.reason);
        return;
      case "log":
        this.#logger(message.level, message.message, message.fields);
        return;
      case "closed":
      case "opened":
      case "open-failed":
        return;
    }
  }

  #reportCommit(ticket: Ticket, stats: CommitStats, sizes: readonly SizeReport[]): void {
    if (this.#state === "offline") return;
    this.#times.record(stats, ticket - this.#lastCommitted);
    this.#lastCommitted = ticket;
    this.#readAhead.onCommitted(ticket);
    if (stats.bytes > 0) this.#readers.keyIndexer.recordCommit(stats.bytes);
    this.#free.recordCommit(stats.bytes);
    this.#submitHeld();
    const span = { beganMs: fromSharedMs(stats.beganMs), endedMs: fromSharedMs(stats.endedMs) };
    this.#listener({ type: "committed", ticket, sizes, span });
  }

  #guarded(processReport: () => void): void {
    try {
      processReport();
    } catch (error) {
      // Memory and disk may now be inconsistent, so fail the directory.
      this.#fail(
        `A message from the storage thread of ${this.#options.dir} could not be processed: ${String(error)}. ` +
          "Restart the node.",
      );
    }
  }

  #fail(reason: string): void {
    if (this.#state === "offline") return;
    this.#state = "offline";
    this.#logger("error", reason);
    this.#listener({ type: "failed", reason });
    this.#stager.onDirectoryFailed();
  }
}
