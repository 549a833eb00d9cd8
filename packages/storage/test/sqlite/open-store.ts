/** A store on a real directory, with helpers that wait for its events. */
import { afterEach, beforeEach } from "vitest";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Offset, Uuid } from "@vitrine/core";
import {
  type Batch,
  type DiskReport,
  type LogDescriptor,
  type LogDisk,
  type LogEvent,
  type LogKey,
  QueuedStore,
  type QueuedStoreOptions,
} from "@vitrine/storage/log";
import { openSqliteDisk, type SqliteDisk, type SqliteDiskOptions } from "../../src/sqlite/index.ts";

export type TestOptions = Partial<SqliteDiskOptions> & QueuedStoreOptions;

const TOPIC = "AAAAAAAAAAAAAAAAAAAAAQ";

export function descriptor(partition = 0, retentionClass = "delete:604800000:-1"): LogDescriptor {
  return {
    key: `${TOPIC}-${partition}` as LogKey,
    topicId: Uuid(TOPIC),
    topicName: "orders",
    partition,
    retentionClass,
  };
}

/** Uses a memory file system if there is one, because these tests do not depend on sync latency. */
const TEMP = existsSync("/dev/shm") ? "/dev/shm" : tmpdir();

export function freshDir(): string {
  return mkdtempSync(join(TEMP, "vitrine-log-"));
}

export function removeDir(dir: string): void {
  rmSync(dir, { recursive: true, force: true });
}

/**
 * Maintenance, key indexing and idle checkpoints change the files at unpredictable times. A test enables them by
 * setting `maintenanceIntervalMs`.
 */
const NO_TIMED_WORK = { maintenanceIntervalMs: 3_600_000, idleMs: 3_600_000 };

export class TestStore {
  readonly store: QueuedStore;
  readonly disk: SqliteDisk;
  readonly events: LogEvent[] = [];
  readonly logger: string[];
  /** Queries in flight. Writes are tracked by ticket instead, because one report may cover several. */
  #pendingQueries = 0;
  #submitted = 0;
  #reported = 0;
  #waiting: (() => void)[] = [];
  #lastId = 0;

  private constructor(disk: SqliteDisk, logger: string[], options: QueuedStoreOptions) {
    this.disk = disk;
    this.logger = logger;
    this.store = new QueuedStore(this.#counted(disk), { tailBytesMax: 0, ...options });
    this.store.onEvent((event) => this.events.push(event));
  }

  /** Small limits; a tail so short that all but the newest batches are read from disk. */
  static async open(dir: string, options: TestOptions = {}): Promise<TestStore> {
    const logger: string[] = [];
    const disk = await openSqliteDisk({
      dir,
      durability: "fsync",
      ballastBytes: 0,
      freeBytesMin: 0,
      scrubBytesPerSecond: 0,
      readRetryMs: 0,
      // Ignore the CPU load of other tests, so that indexing finishes promptly.
      idleShare: () => 1,
      // With "auto", the files' contents would depend on how fast the commit thread starts.
      staging: "never",
      ...(options.maintenanceIntervalMs === undefined && NO_TIMED_WORK),
      ...options,
      logger: (_level, message) => logger.push(message),
    });
    return new TestStore(disk, logger, options);
  }

  /** Waits for the next report, or returns immediately if none is pending. */
  async step(): Promise<void> {
    if (this.#pendingQueries > 0 || this.#submitted > this.#reported) await this.#nextReport();
  }

  async until(done: () => boolean): Promise<void> {
    while (!done()) await this.#nextReport();
  }

  async commit(): Promise<void> {
    const ticket = this.store.submitWrites({ checkpoint: true });
    await this.until(() => this.store.committedTicket >= ticket || this.store.health.state === "offline");
  }

  async append(log: LogDescriptor, ...batches: readonly Batch[]): Promise<void> {
    const target = this.store.create(log);
    for (const batch of batches) target.append(batch);
    target.setHighWatermark(target.logEndOffset);
    await this.commit();
  }

  /** Reads all batches from an offset on, from disk and memory. A failed read yields its error name. */
  async readAll(log: LogDescriptor, from = 0): Promise<(Batch | string)[]> {
    const target = this.store.logs.get(log.key)!;
    const all: (Batch | string)[] = [];
    for (let at = Math.max(from, target.logStartOffset); at < target.logEndOffset;) {
      const spec = { from: Offset(at), upTo: target.logEndOffset, maxBytes: 1000 };
      const tail = target.readTail(spec);
      if (tail.kind === "batches" && tail.batches.length === 0) break;
      const piece = tail.kind === "batches" ? tail : await this.query((id) => target.readCold(id, spec));
      if ("batches" in piece && piece.batches.length > 0) {
        all.push(...piece.batches);
        at = piece.batches.at(-1)!.meta.lastOffset + 1;
      } else {
        all.push("error" in piece ? piece.error : "nothing");
        break;
      }
    }
    return all;
  }

  async offsets(log: LogDescriptor, from = 0): Promise<(number | string)[]> {
    return (await this.readAll(log, from)).map((batch) => (typeof batch === "string" ? batch : batch.meta.baseOffset));
  }

  async query(request: (id: number) => void): Promise<LogEvent> {
    const id = ++this.#lastId;
    request(id);
    const isResult = (event: LogEvent) => "id" in event && event.id === id;
    await this.until(() => this.events.some(isResult));
    return this.events.find(isResult)!;
  }

  close(brokerEpoch = 7): Promise<void> {
    return this.store.close(brokerEpoch);
  }

  #nextReport(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  #counted(disk: SqliteDisk): LogDisk {
    const counted = <Args extends readonly unknown[]>(call: (...args: Args) => void) => {
      return (...args: Args) => {
        this.#pendingQueries++;
        call(...args);
      };
    };
    return {
      loaded: disk.loaded,
      allocate: (sizeBytes) => disk.allocate(sizeBytes),
      adopt: (bytes) => disk.adopt(bytes),
      write: (writeBatch) => {
        this.#submitted = writeBatch.ticket;
        disk.write(writeBatch);
      },
      read: counted((id, key, spec) => disk.read(id, key, spec)),
      findTimestamp: counted((id, key, timestampMs, range) => disk.findTimestamp(id, key, timestampMs, range)),
      findSizeRetentionOffset: counted((id, key, bytes) => disk.findSizeRetentionOffset(id, key, bytes)),
      findTimeRetentionOffset: counted((id, key, sinceMs) => disk.findTimeRetentionOffset(id, key, sinceMs)),
      indexKeys: (key, isWanted) => disk.indexKeys(key, isWanted),
      findKey: counted((id, key, search) => disk.findKey(id, key, search)),
      survey: counted((id, key, spec) => disk.survey(id, key, spec)),
      clean: counted((id, key, request) => disk.clean(id, key, request)),
      onReport: (listener: (report: DiskReport) => void) =>
        disk.onReport((report) => {
          if (report.type === "committed") this.#reported = report.ticket;
          else if (report.type === "failed") this.#reported = Infinity;
          else if (report.type !== "damaged") this.#pendingQueries--;
          listener(report);
          for (const wake of this.#waiting.splice(0)) wake();
        }),
      acknowledgeLoss: (kind) => disk.acknowledgeLoss(kind),
      setAsideFileOf: (log) => disk.setAsideFileOf(log),
      releaseSetAside: (key) => disk.releaseSetAside(key),
      health: () => disk.health(),
      close: (brokerEpoch) => disk.close(brokerEpoch),
    };
  }
}

/** Gives each test a new directory, passed to `onFresh` before it starts, and abandons its stores afterwards. */
export function openInFreshDir(onFresh: (dir: string) => void): (options?: TestOptions) => Promise<TestStore> {
  let dir = "";
  const opened: TestStore[] = [];
  beforeEach(() => {
    dir = freshDir();
    onFresh(dir);
  });
  afterEach(async () => {
    for (const { disk } of opened.splice(0)) await disk.abandon();
    removeDir(dir);
  });
  return async (options = {}) => {
    const store = await TestStore.open(dir, options);
    opened.push(store);
    return store;
  };
}
