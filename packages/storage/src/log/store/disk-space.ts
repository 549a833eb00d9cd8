/** Free disk space and its thresholds. */

/** Below this much free space, a disk is nearly full and produce requests are rejected. */
export const FREE_BYTES_MIN = 512 * 1024 * 1024;
/** Produce requests are accepted again at this multiple of the minimum free space. */
export const RESUME_FACTOR = 1.25;
/** The free space that error messages ask the operator for. */
export const FREE_MEBIBYTES_TO_RESUME = (FREE_BYTES_MIN * RESUME_FACTOR) / (1024 * 1024);

/**
 * A nearly full disk is still compacted while it has this much free space, because compaction frees more than its
 * temporary copies take.
 */
export const FREE_BYTES_TO_COMPACT = FREE_BYTES_MIN / 2;

/** Coordinators write down to this much free space. Their records are small, and consumers cannot work without them. */
export const FREE_BYTES_TO_COORDINATE = FREE_BYTES_MIN / 16;

/** The result of Node's `statfs`. */
export interface FileSystemBlocks {
  readonly blocks: number;
  readonly bavail: number;
  /** The preferred transfer size, which is up to 256 times the block size on shared folders of virtual machines. */
  readonly bsize: number;
  /** The block size. Node 26.0 does not report it. */
  readonly frsize?: number;
}

export function spaceOf({ blocks, bavail, bsize, frsize }: FileSystemBlocks): {
  freeBytes: number;
  totalBytes: number;
} {
  const blockBytes = frsize || bsize;
  return { freeBytes: bavail * blockBytes, totalBytes: blocks * blockBytes };
}
