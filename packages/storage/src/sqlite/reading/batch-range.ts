/**
 * Reads many small batches as one buffer (DF25).
 *
 * A producer that sends one record at a time leaves a row for each record. Fetching a row from SQLite creates an object
 * and a Buffer, which costs several times as much as finding it. So SQLite concatenates the rows' bytes instead. That
 * is also how a Fetch response has them, so the buffer can go to the socket as it is.
 *
 * This file only decides whether a range is certainly intact. It never reports damage: on any doubt it returns null,
 * and `ExtentReader` reads the same batches row by row, which finds out what is wrong and where.
 */
import { BATCH_AT, BATCH_HEADER_BYTES, BATCH_PREFIX_BYTES } from "@vitrine/protocol/batch";
import { crc32c } from "@vitrine/protocol/crc32c";
import { baseOffsetAt } from "../writing/batch-header.ts";
import type { RangeRow, ReadFile } from "./read-statements.ts";

/** From about this size, copying a batch into the range costs as much as its own row would. */
export const SMALL_BATCH_BYTES_MAX = 32 * 1024;
/** The sizes of this many batches predict how many will fit. */
const SAMPLED_BATCHES = 32;
/** A range that is a little too long is cut for free, while one that is too short needs a second query and a copy. */
const SPARE_SHARE = 1.05;
/** Bounds the memory of one query. A longer read takes several ranges. */
const RANGE_BYTES_MAX = 4 * 1024 * 1024;

export interface RangeRequest {
  readonly partitionId: number;
  /** The base offset of a batch that exists. */
  readonly from: number;
  /** Only batches that end below this offset are returned. */
  readonly until: number;
  readonly maxBytes: number;
  /** Whether compaction has left this gap between two batches, as opposed to a lost row. */
  readonly isLegitimateGap: (from: number, upTo: number) => boolean;
}

export interface BatchRange {
  /** One or more whole batches. */
  readonly bytes: Buffer;
  /** The offset after the last of them. */
  readonly nextOffset: number;
  /** The batch after them is known to exceed `maxBytes`. */
  readonly isFull: boolean;
}

/** Null if a range is not worth it here, or may be damaged. Throws if SQLite meets a corrupt page. */
export function readRange(file: ReadFile, request: RangeRequest): BatchRange | null {
  const lastBaseOffset = planRange(file, request);
  if (lastBaseOffset === null) return null;
  const row = file.range.get(request.partitionId, request.from, lastBaseOffset)!;
  return row.bytes !== null && agreesWithRows(row.bytes, row) ? intactPrefix(row.bytes, request) : null;
}

/**
 * The base offset of the last batch to read, from the index alone. SQLite cannot stop an aggregate at a size, so this
 * estimates a count and checks it. Otherwise one large batch among small ones could make a read of 1 MB load 100 MB.
 */
function planRange(file: ReadFile, { partitionId, from, until, maxBytes }: RangeRequest): number | null {
  const wantedBytes = Math.min(maxBytes, RANGE_BYTES_MAX);
  const sample = file.span.get(partitionId, from, until, SAMPLED_BATCHES)!;
  const averageBytes = sample.bytes / sample.batches;
  if (!(averageBytes >= BATCH_HEADER_BYTES && averageBytes <= SMALL_BATCH_BYTES_MAX)) return null;
  for (let count = Math.ceil((SPARE_SHARE * wantedBytes) / averageBytes); count >= 2; count = Math.floor(count / 2)) {
    const span = file.span.get(partitionId, from, until, count)!;
    if (span.batches < 2) return null;
    if (span.bytes <= 2 * wantedBytes) return span.last_base_offset;
  }
  return null;
}

/**
 * Whether the buffer consists of exactly one batch for each index entry, with the offsets and leader epochs that the
 * rows state. A batch's CRC does not cover its length, base offset or epoch, so only the rows can confirm those.
 *
 * The rows are compared by their sums. One wrong value changes a sum, and two that cancel out would also have to keep
 * the offsets and epochs in order. A row that disagrees with its index entry is not in the buffer, but is counted.
 *
 * SQLite does not promise the order of an aggregate's input, and sorting would double the cost. It does follow the
 * index in practice, and a buffer in any other order fails here.
 */
function agreesWithRows(bytes: Buffer, rows: RangeRow): boolean {
  const headers = { batches: 0, offsetSum: 0, epochSum: 0 };
  let at = 0;
  let nextOffset = 0;
  let previousEpoch = -Infinity;
  while (at + BATCH_HEADER_BYTES <= bytes.length) {
    const sizeBytes = BATCH_PREFIX_BYTES + bytes.readInt32BE(at + BATCH_AT.batchLength);
    const baseOffset = baseOffsetAt(bytes, at);
    const lastOffset = baseOffset + bytes.readInt32BE(at + BATCH_AT.lastOffsetDelta);
    const epoch = bytes.readInt32BE(at + BATCH_AT.leaderEpoch);
    if (sizeBytes < BATCH_HEADER_BYTES || bytes[at + BATCH_AT.magic] !== 2) return false;
    if (baseOffset < nextOffset || lastOffset < baseOffset || epoch < previousEpoch) return false;
    headers.batches += 1;
    headers.offsetSum += baseOffset + lastOffset;
    headers.epochSum += epoch;
    at += sizeBytes;
    nextOffset = lastOffset + 1;
    previousEpoch = epoch;
  }
  // Beyond 2^53, a sum is rounded, which could hide a difference.
  if (at !== bytes.length || !Number.isSafeInteger(headers.offsetSum)) return false;
  return (
    headers.batches === rows.batches && headers.offsetSum === rows.offset_sum && headers.epochSum === rows.epoch_sum
  );
}

/** The leading batches that the request has room for; null if there are none, or one of them or a gap is damaged. */
function intactPrefix(bytes: Buffer, { from, until, maxBytes, isLegitimateGap }: RangeRequest): BatchRange | null {
  let at = 0;
  let nextOffset = from;
  let isFull = false;
  while (at < bytes.length) {
    const end = at + BATCH_PREFIX_BYTES + bytes.readInt32BE(at + BATCH_AT.batchLength);
    const baseOffset = baseOffsetAt(bytes, at);
    const lastOffset = baseOffset + bytes.readInt32BE(at + BATCH_AT.lastOffsetDelta);
    if (lastOffset >= until) break;
    isFull = end > maxBytes;
    if (isFull) break;
    if (baseOffset !== nextOffset && !isLegitimateGap(nextOffset, baseOffset)) return null;
    const covered = new Uint8Array(
      bytes.buffer,
      bytes.byteOffset + at + BATCH_AT.attributes,
      end - at - BATCH_AT.attributes,
    );
    if (crc32c(covered) !== bytes.readUInt32BE(at + BATCH_AT.crc)) return null;
    at = end;
    nextOffset = lastOffset + 1;
  }
  return at === 0 ? null : { bytes: bytes.subarray(0, at), nextOffset, isFull };
}
