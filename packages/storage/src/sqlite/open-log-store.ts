import { type LogKey, type LogStore, QueuedStore, type QueuedStoreOptions } from "@vitrine/storage/log";
import { newestTimestamp } from "@vitrine/protocol";
import type { DiskStats } from "./writing/commit-times.ts";
import type { SqliteDiskOptions } from "./options.ts";
import { claimDirectory, type DirectoryOwner } from "./recovery/directory-identity.ts";
import { openSqliteDisk } from "./open-disk.ts";
import type { ScrubStats } from "./damage/scrubber.ts";

export interface SqliteLogStore extends LogStore {
  stats(): DiskStats;
  scrubStats(): ScrubStats;
  /** Simulates a full disk for `forMs`, without filling it. 0 ends the simulation. */
  playFullDisk(forMs: number): void;
  /** For the lab: damages the newest stored batch below `upTo`, and then verifies it, which reports the damage. */
  flipBit(key: LogKey, upTo: number): void;
  /** Allocates memory for network frames, whose batches can then be appended without a copy. */
  allocate(sizeBytes: number): Uint8Array;
}

/** Opens a node's SQLite-backed LogStore. With `identity`, it rejects a directory that has another owner. */
export async function openSqliteLogStore(
  options: SqliteDiskOptions & QueuedStoreOptions & { readonly identity?: DirectoryOwner },
): Promise<SqliteLogStore> {
  if (options.identity) claimDirectory(options.dir, options.identity, options.logger);
  const disk = await openSqliteDisk(options);
  const store = new QueuedStore(disk, { newestTimestamp, ...options });
  disk.releaseLoadedLogs();
  return Object.assign(store, {
    stats: () => disk.stats(),
    scrubStats: () => disk.scrubStats(),
    playFullDisk: (forMs: number) => disk.simulateFull(forMs),
    flipBit: (key: LogKey, upTo: number) => disk.flipBit(key, upTo),
    allocate: (sizeBytes: number) => disk.allocate(sizeBytes),
  });
}
