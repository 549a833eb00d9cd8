/** Reduces a stored batch to its header and the keys and sizes of its records. */
import type { BatchOutline, RecordOutline } from "@vitrine/api";
import { type FetchedBatch, type LogRecord, visitBatch } from "@vitrine/kafka-client";
import { murmur2 } from "@vitrine/protocol/types";

const KEY_BYTES_MAX = 64;

export interface BatchRange {
  readonly from: number;
  /** Exclusive. */
  readonly to: number;
  /** The most records and markers. */
  readonly limit: number;
  /** The end of the range that is kept if it holds more than the limit. */
  readonly order: "newest" | "oldest";
  /** A lower limit on the bytes that the scan reads and decodes. A batch above it is described without its records. */
  readonly bytesMax?: number | undefined;
}

/**
 * Describes the part of a batch that is in the range. A transactional batch that is not known to be aborted is
 * `unknown`, because its outcome depends on the rest of the log.
 */
export function outlineBatch(batch: FetchedBatch, range: BatchRange): { outline: BatchOutline; decodedBytes: number } {
  const { meta, isAborted } = batch;
  const { from, to, limit, order, bytesMax } = range;
  let records: LogRecord[] = [];
  let decodedBytes = 0;
  const visit = (record: LogRecord) => {
    decodedBytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
    for (const header of record.headers) decodedBytes += header.key.length + (header.value?.length ?? 0);
    if (record.offset < from || record.offset >= to || (order === "oldest" && records.length === limit)) return;
    records.push(record);
    if (records.length === 2 * limit) records = records.slice(limit);
  };
  const { compression, marker, isReadable } = visitBatch(batch, visit, bytesMax);
  const outline: BatchOutline = {
    base_offset: meta.baseOffset,
    last_offset: meta.lastOffset,
    record_count: meta.recordCount,
    size_bytes: meta.sizeBytes,
    compression,
    producer_id: meta.producerId < 0 ? null : meta.producerId,
    transaction: !meta.isTransactional || meta.isControl ? null : isAborted ? "aborted" : "unknown",
    marker,
    records: isReadable ? records.slice(-limit).map(outlineRecord) : null,
  };
  // A failed attempt may have decompressed any amount, so it uses up the caller's budget.
  return { outline, decodedBytes: isReadable ? decodedBytes : Number.POSITIVE_INFINITY };
}

function outlineRecord({ offset, timestampMs, key, value }: LogRecord): RecordOutline {
  return {
    offset,
    timestamp: timestampMs,
    key: key === null ? null : keyText(key),
    key_bytes: key?.length ?? null,
    key_hash: key === null ? null : murmur2(key) & 0x7f_ff_ff_ff,
    value_bytes: value?.length ?? null,
  };
}

function keyText(key: Uint8Array): string | null {
  try {
    // As a stream, so that a character that the cut divides is dropped instead of being an error.
    const options = { stream: key.length > KEY_BYTES_MAX };
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(key.subarray(0, KEY_BYTES_MAX), options);
  } catch {
    return null;
  }
}
