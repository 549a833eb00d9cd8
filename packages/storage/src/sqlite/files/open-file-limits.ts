/** The limits on open files, which do not depend on the number of partitions or the amount of data. */
import { SHARDS_MAX } from "./file-names.ts";

/** Sealed files that stay open for size queries and copying. */
export const SEALED_OPEN_MAX = 8;
/** Files that a reader or cleaner thread keeps open. */
export const READ_OPEN_MAX = 16;

/** The writer has the file, its WAL and the WAL's index; checkpoints have the first two again, and syncs the WAL. */
const PER_ACTIVE_SHARD = 6;
/** The file and its WAL. */
const PER_READ_FILE = 2;
/** Storage, commit, checkpoint, reader and cleaner. Each has an event loop. */
const THREADS = 5;
const PER_THREAD = 4;
/** The lock, the marker, the staging file, and what an index or a backup opens briefly. */
const OTHERS = 16;

/** The file descriptors that a log directory may need with one reader thread. The metadata is one more shard. */
export const STORAGE_DESCRIPTORS_MAX =
  (SHARDS_MAX + 1) * PER_ACTIVE_SHARD +
  (SEALED_OPEN_MAX + 2 * READ_OPEN_MAX) * PER_READ_FILE +
  THREADS * PER_THREAD +
  OTHERS;
