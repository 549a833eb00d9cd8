import type { Logger, Uuid } from "@vitrine/core";
import { FREE_BYTES_MIN } from "@vitrine/storage/log";
import { COLLECTION_INTERVAL_MS } from "./transfer/shared-garbage.ts";

export interface SqliteDiskOptions {
  /** The node's log directory. It is created with mode 0700 if it does not exist. */
  readonly dir: string;
  /**
   * `fsync` syncs every commit before reporting it. `os` leaves it to the page cache, as Kafka does by default, so a
   * power failure may lose acknowledged records.
   */
  readonly durability: "fsync" | "os";
  /** The data need not outlive this process, so nothing waits for the disk and no space is reserved. Default false. */
  readonly ephemeral?: boolean;
  /** False if there is no other node to recover lost data from. Startup then fails after a loss. Default true. */
  readonly hasPeers?: boolean;
  /** This process's id, which later starts return among `earlierIncarnations`. Offline tools pass none. */
  readonly incarnationId?: Uuid | null;
  /** The scrub's rate limit; 0 disables it. Default 8 MiB, or 0 if the data is ephemeral. */
  readonly scrubBytesPerSecond?: number;
  /** The share of the time that the scrub may work, including its waits for the disk and the CPU. Default 0.0025. */
  readonly scrubTimeShare?: number;
  /** From the start to the scrub's first pass, unless the directory is empty. Default 10 s. */
  readonly scrubDelayMs?: number;
  /** From the end of one pass to the next. Default 6 hours. */
  readonly scrubIntervalMs?: number;
  /** The size at which a data file is rotated. Default 256 MiB. */
  readonly segmentBytes?: number;
  /** The age at which a non-empty data file is rotated. Default 6 hours. */
  readonly segmentMs?: number;
  /** The segment rows that all logs together may have before older ones are packed. Default 2048. */
  readonly segmentRowsMax?: number;
  /** Below this much free space, the disk is nearly full and produce requests are rejected. Default 512 MiB. */
  readonly freeBytesMin?: number;
  /** Size of the file that is deleted when the disk is full, so that cleanup has space. 0 = none. Default 64 MiB. */
  readonly ballastBytes?: number;
  /** Whether the keys of sealed files are indexed in the background. Default true. */
  readonly indexesKeys?: boolean;
  /**
   * Whether small commits go through staging.db. Default `auto`, which depends on the load (L90). Tests fix the path
   * with the other values.
   */
  readonly staging?: "auto" | "always" | "never";
  /** How long staged commits may stay out of the data files, rounded to `maintenanceIntervalMs`. Default 1 s. */
  readonly indexIntervalMs?: number;
  /** Threads for cold reads. Default 1. */
  readonly readers?: number;
  /** A transaction includes further write batches until it reaches this size. Default 4 MiB. */
  readonly transactionBytesMax?: number;
  /**
   * The number of 4 KB WAL pages that triggers the checkpoint thread. At ten times as many, the commit itself
   * checkpoints. Default 400 (1.6 MB).
   */
  readonly checkpointPages?: number;
  /** How long a write batch is retried on a full disk before the store fails. Default 10 s. */
  readonly fullRetryMs?: number;
  /** How long writes retry a failed read before the store fails. Default 30 s. Start-up retries for at most 5 s. */
  readonly readRetryMs?: number;
  /** How long start-up and writes wait for another process's lock on a database before they fail. Default 60 s. */
  readonly lockWaitMs?: number;
  /** A sealed file with a smaller share of live bytes is emptied by copying forward. Default 0.25. */
  readonly copyForwardBelow?: number;
  /**
   * A file that is one quarter dead is emptied once nothing in it has been freed for this long, or immediately if space
   * is low. Default 10 min, which is two retention checks.
   */
  readonly leftoverMs?: number;
  /** Interval of file maintenance: rotation by age, unlinking and copying forward. Default 500 ms. */
  readonly maintenanceIntervalMs?: number;
  /** After this long without a commit, the WAL is checkpointed and maintenance runs. Default 200 ms. */
  readonly idleMs?: number;
  /** How often the storage thread checks whether a major garbage collection is due. Default 30 s. */
  readonly collectionIntervalMs?: number;
  /** Interval between free space checks. Default 1 s. */
  readonly freeSpacePollMs?: number;
  /** A page limit per file, to test a full disk. It is lifted when the ballast is deleted, unless it is negative. */
  readonly pagesMax?: number;
  /**
   * The host's recently idle share of CPU, which is available for building key indexes. Default: as reported by the
   * operating system.
   */
  readonly idleShare?: () => number;
  readonly logger?: Logger;
}

export type ResolvedOptions = Required<Omit<SqliteDiskOptions, "logger" | "idleShare">>;

const MEBIBYTE = 1024 * 1024;

/** Fills in the defaults. */
export function resolveOptions(options: SqliteDiskOptions): ResolvedOptions {
  return {
    dir: options.dir,
    durability: options.durability,
    ephemeral: options.ephemeral ?? false,
    hasPeers: options.hasPeers ?? true,
    incarnationId: options.incarnationId ?? null,
    scrubBytesPerSecond: options.scrubBytesPerSecond ?? (options.ephemeral ? 0 : 8 * MEBIBYTE),
    scrubTimeShare: options.scrubTimeShare ?? 0.0025,
    scrubDelayMs: options.scrubDelayMs ?? 10_000,
    scrubIntervalMs: options.scrubIntervalMs ?? 6 * 3_600_000,
    segmentBytes: options.segmentBytes ?? 256 * MEBIBYTE,
    segmentMs: options.segmentMs ?? 6 * 3_600_000,
    segmentRowsMax: options.segmentRowsMax ?? 2048,
    freeBytesMin: options.freeBytesMin ?? FREE_BYTES_MIN,
    ballastBytes: options.ballastBytes ?? (options.ephemeral ? 0 : 64 * MEBIBYTE),
    indexesKeys: options.indexesKeys ?? true,
    staging: options.staging ?? "auto",
    indexIntervalMs: options.indexIntervalMs ?? 1000,
    readers: options.readers ?? 1,
    transactionBytesMax: options.transactionBytesMax ?? 4 * MEBIBYTE,
    checkpointPages: options.checkpointPages ?? 400,
    fullRetryMs: options.fullRetryMs ?? 10_000,
    readRetryMs: options.readRetryMs ?? 30_000,
    lockWaitMs: options.lockWaitMs ?? 60_000,
    copyForwardBelow: options.copyForwardBelow ?? 0.25,
    leftoverMs: options.leftoverMs ?? 600_000,
    maintenanceIntervalMs: options.maintenanceIntervalMs ?? 500,
    idleMs: options.idleMs ?? 200,
    collectionIntervalMs: options.collectionIntervalMs ?? COLLECTION_INTERVAL_MS,
    freeSpacePollMs: options.freeSpacePollMs ?? 1000,
    pagesMax: options.pagesMax ?? 0,
  };
}
