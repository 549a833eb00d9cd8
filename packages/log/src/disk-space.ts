/** Free disk space and the thresholds for it. Pure. */

/** Below this a disk counts as nearly full, and produce is refused. */
export const FREE_BYTES_MIN = 512 * 1024 * 1024;
/** With so many times the least room there may be, produce is taken again. */
export const RESUME_FACTOR = 1.25;
/** What people are told to make room for. */
export const FREE_MEBIBYTES_TO_RESUME = (FREE_BYTES_MIN * RESUME_FACTOR) / (1024 * 1024);

/** A nearly full disk with so much room is compacted: that wins room, and what it copies first is gone with the next file. */
export const FREE_BYTES_TO_COMPACT = FREE_BYTES_MIN / 2;

/** What `statfs` of Node tells. */
export interface FileSystemBlocks {
  readonly blocks: number;
  readonly bavail: number;
  /** The size that transfers should have: on shared folders of virtual machines up to 256 times that of a block. */
  readonly bsize: number;
  /** The size of a block; Node 22 does not tell it. */
  readonly frsize?: number;
}

export function spaceOf({ blocks, bavail, bsize, frsize }: FileSystemBlocks): {
  freeBytes: number;
  totalBytes: number;
} {
  const blockBytes = frsize || bsize;
  return { freeBytes: bavail * blockBytes, totalBytes: blocks * blockBytes };
}
