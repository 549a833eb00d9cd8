import { ATTRIBUTE, BATCH_HEADER_BYTES, isBatchError, readBatchMetadata } from "../batch.ts";
import { ProtocolError } from "../protocol-error.ts";
import { Reader } from "../reader.ts";
import { compressionOf, decompress } from "./compression.ts";
import { walkRecords } from "./walk.ts";

const NO_TIMESTAMP = -1;
const ANY_RECORD = { needsKeys: false, earliestMs: -Infinity, latestMs: Infinity };

export interface TimedOffset {
  readonly offset: number;
  readonly timestampMs: number;
}

/**
 * Finds a batch's first record at or after a timestamp and an offset; null if there is none. It reads only timestamps
 * and offsets, because a batch may hold millions of records. Throws ProtocolError: MESSAGE_TOO_LARGE if the batch
 * exceeds the decompression limit, or INVALID_RECORD if its payload is not valid records.
 */
export function findRecordByTime(batch: Uint8Array, timestampMs: number, fromOffset: number): TimedOffset | null {
  const meta = readBatchMetadata(batch);
  if (isBatchError(meta)) throw new ProtocolError(meta.message, "INVALID_RECORD");
  const { attributes, sizeBytes, recordCount, baseOffset, baseTimestampMs, maxTimestampMs } = meta;
  const isStamped = (attributes & ATTRIBUTE.logAppendTime) !== 0;
  try {
    const compression = compressionOf(attributes);
    if (compression === null) throw new ProtocolError(`unknown compression type ${attributes & 7}`);
    const reader = new Reader(decompress(compression, batch.subarray(BATCH_HEADER_BYTES, sizeBytes)));
    for (let left = recordCount; left > 0; left--) {
      const size = reader.varint();
      const end = reader.at + size;
      if (size < 0 || size > reader.remaining) throw new ProtocolError(`invalid record length ${size}`);
      reader.take(1);
      const timeMs = baseTimestampMs + reader.varlong();
      const offset = baseOffset + reader.varint();
      const foundMs = isStamped ? maxTimestampMs : timeMs;
      if (foundMs >= timestampMs && offset >= fromOffset) return { offset, timestampMs: foundMs };
      reader.at = end;
    }
    return null;
  } catch (error) {
    if (!(error instanceof ProtocolError) || error.errorName === "MESSAGE_TOO_LARGE") throw error;
    throw new ProtocolError(
      `the batch at offset ${baseOffset} contains no valid records: ${error.message}`,
      "INVALID_RECORD",
    );
  }
}

/**
 * The max timestamp of a batch's records, regardless of its header; -1 if none has one or the batch cannot be decoded.
 */
export function newestTimestamp(batch: Uint8Array): number {
  const meta = readBatchMetadata(batch);
  const compression = isBatchError(meta) ? null : compressionOf(meta.attributes);
  if (isBatchError(meta) || compression === null) return NO_TIMESTAMP;
  try {
    const bytes = decompress(compression, batch.subarray(BATCH_HEADER_BYTES, meta.sizeBytes));
    return walkRecords(bytes, 0, meta, ANY_RECORD).newestMs;
  } catch (error) {
    if (error instanceof ProtocolError) return NO_TIMESTAMP;
    throw error;
  }
}
