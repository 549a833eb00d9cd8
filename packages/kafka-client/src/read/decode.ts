/**
 * Decodes a Fetch response into records. Skips records below the requested offset, control batches and aborted
 * transactions.
 */
import type { BatchMetadata, ErrorName, Position } from "@vitrine/core";
import { batchRangeReader, compressionOf, ProtocolError, readControlBatch, readRecords } from "@vitrine/protocol";
import { isBatchError, readBatchMetadata } from "@vitrine/protocol/batch";
import type { BatchError, Compression, StoredRecord } from "@vitrine/protocol";
import type { FetchResponseAbortedTransaction } from "@vitrine/protocol/types";

export type ReadBatch<Bytes = Uint8Array> = (batch: Uint8Array) => StoredRecord<Bytes>[];

interface Decoded {
  readonly records: StoredRecord[];
  /** The codec of the first compressed batch. */
  readonly compression: Compression;
  /** After the last decoded batch, including skipped ones. */
  readonly next: Position;
}

/** Apache Kafka stores batches that Vitrine rejects: old formats, and timestamps in nanoseconds. */
export const ERROR_NAMES: Readonly<Record<BatchError["reason"], ErrorName>> = {
  magic: "UNSUPPORTED_FOR_MESSAGE_FORMAT",
  number: "INVALID_TIMESTAMP",
  time: "INVALID_TIMESTAMP",
  length: "INVALID_RECORD",
  truncated: "INVALID_RECORD",
};

/**
 * Stops after the batch that reaches `recordsMax`, or before an unreadable batch. Throws a ProtocolError if that is the
 * first one. With a lower `firstOffset`, it also returns the earlier records of the batch that contains `from`.
 */
export function decodeRecords(
  bytes: Uint8Array,
  from: Position,
  aborted: readonly FetchResponseAbortedTransaction[],
  recordsMax = Number.POSITIVE_INFINITY,
  readBatch: ReadBatch = readRecords,
  firstOffset = from.offset,
): Decoded {
  const appendRecords = batchRangeReader(bytes, firstOffset, readBatch);
  const filter = new AbortedFilter(aborted);
  const records: StoredRecord[] = [];
  let next = from;
  let compression: Compression = "none";
  // One batch at a time. A list of thousands of single-record batches would outlive several garbage collections.
  for (let at = 0; at < bytes.length && records.length < recordsMax;) {
    const meta = readBatchMetadata(bytes, at);
    if (isBatchError(meta)) {
      // A response that has reached its size limit may end inside a batch.
      if (at > 0 || meta.reason === "truncated") break;
      throw new ProtocolError(meta.message, ERROR_NAMES[meta.reason]);
    }
    const before = records.length;
    try {
      const isHidden = filter.hides(meta, bytes, at);
      if (!isHidden && meta.lastOffset >= from.offset) appendRecords(at, meta, records);
    } catch (failure) {
      if (!(failure instanceof ProtocolError) || next === from) throw failure;
      records.length = before;
      break;
    }
    at += meta.sizeBytes;
    if (records.length > before && compression === "none") compression = compressionOf(meta.attributes) ?? "none";
    if (meta.lastOffset >= from.offset) next = { offset: meta.lastOffset + 1, epoch: meta.leaderEpoch };
  }
  return { records, next, compression };
}

/** `read_committed` (KIP-98): hides a producer's batches from an aborted transaction's first offset to its marker. */
export class AbortedFilter {
  readonly #pending: FetchResponseAbortedTransaction[];
  readonly #open = new Set<number>();

  constructor(aborted: readonly FetchResponseAbortedTransaction[]) {
    this.#pending = aborted.toSorted((a, b) => a.firstOffset - b.firstOffset);
  }

  /** The batch starts at byte `at`. Batches must be given in order. */
  hides(meta: BatchMetadata, bytes: Uint8Array, at = 0): boolean {
    while (this.#pending.length > 0 && this.#pending[0]!.firstOffset <= meta.lastOffset)
      this.#open.add(this.#pending.shift()!.producerId);
    if (meta.isControl) {
      if (this.#open.has(meta.producerId) && readControlBatch(bytes.subarray(at))[0]?.type === "ABORT")
        this.#open.delete(meta.producerId);
      return true;
    }
    return meta.isTransactional && this.#open.has(meta.producerId);
  }
}
