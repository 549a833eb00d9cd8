/**
 * Collects the batches of one cold read: the one that contains `from`, however large, and then as many as fit.
 *
 * It reads row by row, which verifies each batch and locates any damage. When it meets a small batch, it first tries to
 * read that one and its successors as one range (`batch-range.ts`). Both ways return the same bytes.
 */
import { BATCH_AT } from "@vitrine/protocol/batch";
import { unlessDamaged } from "../disk/disk-errors.ts";
import type { ReadRequest } from "../transfer/messages.ts";
import { SMALL_BATCH_BYTES_MAX } from "./batch-range.ts";
import { DamagedRange, type FileExtent } from "./extent-reader.ts";
import type { ReadFiles } from "./read-files.ts";
import type { BatchRow } from "./read-statements.ts";

/** Below this size, reading a batch that does not fit costs less than looking up its size first. */
const SIZE_LOOKUP_MIN_BYTES = 32 * 1024;
/** A read continues past its byte limit through at most this many leading empty batches (L9). */
const EMPTY_BATCHES_MAX = 1_000;
/** A range takes three queries, so it must have room for at least this many batches like its first. */
const RANGE_BATCHES_MIN = 16;

type Request = Pick<ReadRequest, "partitionId" | "extents" | "from" | "upTo" | "maxBytes">;

export interface BatchesRead {
  /** Each has one or more whole batches. */
  readonly pieces: readonly Buffer[];
  /** The offset after the last batch. */
  readonly nextOffset: number;
}

/** Throws DamagedRange if the first batch is damaged. Tests compare the result with that of `usesRanges: false`. */
export function readBatches(files: ReadFiles, request: Request, { usesRanges = true } = {}): BatchesRead {
  const read = new BatchCollector(files, request, usesRanges);
  try {
    for (const extent of request.extents) while (read.collect(extent) === "resume");
  } catch (error) {
    // The batches before the damage are served, and the next read reports it.
    if (read.pieces.length === 0 || !(error instanceof DamagedRange)) throw error;
  }
  return read;
}

class BatchCollector implements BatchesRead {
  readonly pieces: Buffer[] = [];
  nextOffset: number;
  readonly #files: ReadFiles;
  readonly #request: Request;
  #leftBytes: number;
  #isFull = false;
  /**
   * Whether the byte limit applies yet. It begins with the first batch that has a record, because kafkajs never gets
   * past a response with only empty batches, such as the one after an accepted loss.
   */
  #isLimited = false;
  /** After one failed attempt, further ranges would read the same rows again for each batch. */
  #mayUseRanges: boolean;

  constructor(files: ReadFiles, request: Request, usesRanges: boolean) {
    this.#files = files;
    this.#request = request;
    this.nextOffset = request.from;
    this.#leftBytes = request.maxBytes;
    this.#mayUseRanges = usesRanges;
  }

  /** Adds batches of the extent. After a range, the row scan is behind, and must be resumed with another call. */
  collect(extent: FileExtent): "resume" | "done" {
    if (this.#isFull) return "done";
    const { partitionId, upTo } = this.#request;
    const reader = this.#files.reader(partitionId, extent);
    for (const row of reader.batches(this.nextOffset, upTo)) {
      this.#isFull = this.#isLimited && row.size_bytes > this.#leftBytes;
      if (this.#isFull) return "done";
      this.#isLimited ||=
        row.bytes.readInt32BE(BATCH_AT.recordCount) > 0 || this.pieces.length + 1 >= EMPTY_BATCHES_MAX;
      if (this.#isWorthRange(row)) {
        const range = reader.range(row.base_offset, upTo, this.#leftBytes);
        if (range !== null) {
          this.#add(range.bytes, range.nextOffset);
          this.#isFull ||= range.isFull;
          return "resume";
        }
        this.#mayUseRanges = false;
      }
      this.#add(row.bytes, row.last_offset + 1);
      this.#isFull ||= this.#isLimited && this.#isNextTooLarge(extent, row);
      if (this.#isFull) return "done";
    }
    return "done";
  }

  #add(bytes: Buffer, nextOffset: number): void {
    this.pieces.push(bytes);
    this.nextOffset = nextOffset;
    this.#leftBytes -= bytes.length;
    this.#isFull = this.#isLimited && this.#leftBytes <= 0;
  }

  #isWorthRange({ size_bytes: sizeBytes }: BatchRow): boolean {
    const isSmall = sizeBytes <= SMALL_BATCH_BYTES_MAX && RANGE_BATCHES_MIN * sizeBytes <= this.#leftBytes;
    return isSmall && this.#isLimited && this.#mayUseRanges;
  }

  /** Batches tend to have similar sizes. If another like this large one would not fit, the index is asked first. */
  #isNextTooLarge(extent: FileExtent, row: BatchRow): boolean {
    if (row.size_bytes < SIZE_LOOKUP_MIN_BYTES || row.size_bytes <= this.#leftBytes) return false;
    const { partitionId, upTo } = this.#request;
    const until = Math.min(upTo, extent.untilOffset);
    const next = unlessDamaged(() =>
      this.#files
        .open(extent.path, extent.isSealed)
        .firstEntry.get(partitionId, this.nextOffset, this.nextOffset, until),
    );
    return (next?.size_bytes ?? 0) > this.#leftBytes;
  }
}
