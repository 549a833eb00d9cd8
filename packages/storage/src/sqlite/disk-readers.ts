/**
 * Everything that reads the data files: the reader and cleaner threads, the scrub and the key indexer. It keeps them
 * current with the layouts that the storage thread reports.
 */
import type { LogKey } from "@vitrine/storage/log";
import type { FreeSpace } from "./disk/free-space.ts";
import { KeyIndexer } from "./key-index/key-indexer.ts";
import type { FromStorage, OpenedDirectory, ToStorage } from "./transfer/messages.ts";
import type { ResolvedOptions, SqliteDiskOptions } from "./options.ts";
import type { ReadPool } from "./reading/read-pool.ts";
import { Scrubber } from "./damage/scrubber.ts";

interface DiskReadersParts extends Required<Pick<SqliteDiskOptions, "logger" | "idleShare">> {
  readonly reads: ReadPool;
  readonly cleaner: ReadPool;
  readonly free: FreeSpace;
  /** Sends a message to the storage thread. */
  readonly post: (message: ToStorage) => void;
  readonly hasStorageExited: () => boolean;
}

export class DiskReaders {
  readonly scrubber: Scrubber;
  readonly keyIndexer: KeyIndexer;
  readonly #indexesKeys: boolean;
  readonly #pools: readonly ReadPool[];
  /** Queries that met damage and wait for `layout-current`, oldest first. */
  readonly #awaitingLayout: ((logEnd: number | null) => void)[] = [];

  constructor(options: ResolvedOptions, opened: OpenedDirectory, parts: DiskReadersParts) {
    const { reads, cleaner, free, logger, idleShare, post, hasStorageExited } = parts;
    this.#indexesKeys = options.indexesKeys;
    this.#pools = [reads, cleaner];
    this.scrubber = new Scrubber(options, reads, logger, { isEmpty: opened.logs.length === 0 });
    for (const pool of this.#pools) {
      pool.update(opened.layouts, opened.files);
      pool.onDamage({
        refreshLayout: (key, fileNo, then) => {
          if (hasStorageExited()) return then(null);
          this.#awaitingLayout.push(then);
          post({ type: "refresh-layout", key, fileNo });
        },
        record: (key, damage) => post({ type: "damage", key, damage }),
      });
    }
    this.keyIndexer = new KeyIndexer({
      cleaner,
      idleShare,
      logger,
      settledAfterMs: options.maintenanceIntervalMs,
      hasRoom: () => !free.nearlyFull,
    });
    cleaner.onUnindexed = (fileNos) => this.keyIndexer.prioritize(fileNos);
    if (options.indexesKeys) this.keyIndexer.update(opened.files);
  }

  onCommitted(message: FromStorage & { readonly type: "committed" }): void {
    for (const pool of this.#pools) {
      pool.update(message.layouts, []);
      pool.forgetLogs(message.removed);
    }
    for (const key of message.removed) this.keyIndexer.setEnabled(key as LogKey, true);
  }

  onMoved(message: FromStorage & { readonly type: "moved" }): void {
    for (const pool of this.#pools) {
      pool.update(message.layouts, message.added);
      pool.forgetFiles(message.unlinked);
    }
    if (this.#indexesKeys) this.keyIndexer.update(message.added);
    this.keyIndexer.forget(message.unlinked);
  }

  onLayoutCurrent(logEnd: number | null): void {
    this.#awaitingLayout.shift()?.(logEnd);
  }

  onStorageExit(): void {
    for (const then of this.#awaitingLayout.splice(0)) then(null);
  }

  stop(): Promise<unknown> {
    this.keyIndexer.stop();
    return Promise.all([this.scrubber.stop(), ...this.#pools.map((pool) => pool.close())]);
  }
}
