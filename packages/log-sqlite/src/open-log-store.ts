import { type LogKey, type LogStore, QueuedStore, type QueuedStoreOptions } from "@vitrine/log";
import { newestTimestamp } from "@vitrine/protocol";
import type { DiskStats } from "./writing/commit-times.ts";
import type { SqliteDiskOptions } from "./options.ts";
import { openSqliteDisk } from "./sqlite-disk.ts";
import type { ScrubStats } from "./damage/scrubber.ts";

export interface SqliteLogStore extends LogStore {
  stats(): DiskStats;
  scrubStats(): ScrubStats;
  /** Refuses what a full disk refuses, for so long; 0 ends it. Nothing is filled. */
  playFullDisk(forMs: number): void;
  /** For the lab: damages the newest stored batch below `upTo`, and then verifies it, which reports the damage. */
  flipBit(key: LogKey, upTo: number): void;
  /** Memory from which a batch goes to the log without a copy: for what is read from the network. */
  allocate(sizeBytes: number): Uint8Array;
}

/** The LogStore of a node, kept in SQLite. */
export async function openSqliteLogStore(options: SqliteDiskOptions & QueuedStoreOptions): Promise<SqliteLogStore> {
  const disk = await openSqliteDisk(options);
  return Object.assign(new QueuedStore(disk, { newestTimestamp, ...options }), {
    stats: () => disk.stats(),
    scrubStats: () => disk.scrubStats(),
    playFullDisk: (forMs: number) => disk.playFull(forMs),
    flipBit: (key: LogKey, upTo: number) => disk.flipBit(key, upTo),
    allocate: (sizeBytes: number) => disk.allocate(sizeBytes),
  });
}
