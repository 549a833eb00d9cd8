import { FREE_BYTES_MIN } from "@vitrine/log";

/** Weight of a line in the broker's journal. */
export type LogLevel = "info" | "warn" | "error";

/** Where the disk tells people what it found or did; one sentence each. */
export type Logger = (level: LogLevel, message: string, fields?: Readonly<Record<string, unknown>>) => void;

export interface SqliteDiskOptions {
  /** The node's log directory; made (mode 0700) when it does not exist. */
  readonly dir: string;
  /** `fsync`: every commit is synced before it is reported. `os`: left to the page cache, Kafka's default; a power cut may lose confirmed records. */
  readonly durability: "fsync" | "os";
  /** Nothing is wanted of it after this process: nothing waits for the disk, no room is kept. Default false. */
  readonly ephemeral?: boolean;
  /** A data file is rotated when it has grown to this. Default 256 MB. */
  readonly segmentBytes?: number;
  /** A data file is rotated when it is this old and holds anything. Default 6 hours. */
  readonly segmentMs?: number;
  /** Below this the disk counts as nearly full and produce is refused. Default 512 MB. */
  readonly freeBytesMin?: number;
  /** Size of the file that is given up when the disk is full, so that clean-up has room. 0 = none. Default 64 MB. */
  readonly ballastBytes?: number;
  /** Whether the keys of files that are not written any more are indexed, beside the commits. Default true. */
  readonly indexesKeys?: boolean;
  /** Threads for cold reads. Default 1. */
  readonly readers?: number;
  /** A transaction takes more hand-overs until it carries this. Default 4 MB. */
  readonly transactionBytesMax?: number;
  /** Pages of WAL, of 4 KB, after which the checkpoint thread is asked; at ten times as many a commit checkpoints itself. Default 400 (1.6 MB). */
  readonly checkpointPages?: number;
  /** How long a hand-over that met a full disk is tried again before the store gives up. Default 10 s. */
  readonly fullRetryMs?: number;
  /** A sealed file with a smaller share of live bytes is emptied by copying forward. Default 0.25. */
  readonly copyForwardBelow?: number;
  /** A file of which a quarter is not needed is emptied when nothing has left it for so long; at once where room is short. Default 10 min: two looks at retention. */
  readonly leftoverMs?: number;
  /** How often files are looked over: rotation by age, unlinking, copying forward. Default 500 ms. */
  readonly maintenanceIntervalMs?: number;
  /** How often free space is looked up. Default 1 s. */
  readonly freeSpacePollMs?: number;
  /** Bound on the pages of each file, for tests of the full disk; lifted when the ballast goes, or never where negative. */
  readonly pagesMax?: number;
  /** Share of the machine's processors that nobody used lately, which indexes of keys are made with. Default: what the system says. */
  readonly idleShare?: () => number;
  readonly logger?: Logger;
}

export type SettledOptions = Required<Omit<SqliteDiskOptions, "logger" | "idleShare">>;

const MEBIBYTE = 1024 * 1024;

/** Fills in the defaults. */
export function settleOptions(options: SqliteDiskOptions): SettledOptions {
  return {
    dir: options.dir,
    durability: options.durability,
    ephemeral: options.ephemeral ?? false,
    segmentBytes: options.segmentBytes ?? 256 * MEBIBYTE,
    segmentMs: options.segmentMs ?? 6 * 3_600_000,
    freeBytesMin: options.freeBytesMin ?? FREE_BYTES_MIN,
    ballastBytes: options.ballastBytes ?? (options.ephemeral ? 0 : 64 * MEBIBYTE),
    indexesKeys: options.indexesKeys ?? true,
    readers: options.readers ?? 1,
    transactionBytesMax: options.transactionBytesMax ?? 4 * MEBIBYTE,
    checkpointPages: options.checkpointPages ?? 400,
    fullRetryMs: options.fullRetryMs ?? 10_000,
    copyForwardBelow: options.copyForwardBelow ?? 0.25,
    leftoverMs: options.leftoverMs ?? 600_000,
    maintenanceIntervalMs: options.maintenanceIntervalMs ?? 500,
    freeSpacePollMs: options.freeSpacePollMs ?? 1000,
    pagesMax: options.pagesMax ?? 0,
  };
}
