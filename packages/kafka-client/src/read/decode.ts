/**
 * Decodes a Fetch response into records. Skips records below the requested offset, control batches and aborted
 * transactions.
 */
import type { ErrorName, Position } from "@vitrine/core";
import { compressionOf, ProtocolError, readControlBatch, readRecords, splitBatches } from "@vitrine/protocol";
import type { BatchError, BatchSlice, Compression, StoredRecord } from "@vitrine/protocol";
import type { FetchResponseAbortedTransaction } from "@vitrine/protocol/types";

export interface Decoded {
  readonly records: StoredRecord[];
  /** How the records were packed; "none" where all of them lay as they are. */
  readonly compression: Compression;
  /** After all that the bytes hold, shown or not. */
  readonly next: Position;
}

/** Brokers of others take and keep what ours refuse: old formats, and times in nanoseconds. */
const ERROR_NAMES: Readonly<Record<BatchError["reason"], ErrorName>> = {
  magic: "UNSUPPORTED_FOR_MESSAGE_FORMAT",
  number: "INVALID_TIMESTAMP",
  time: "INVALID_TIMESTAMP",
  length: "INVALID_RECORD",
  truncated: "INVALID_RECORD",
};

/**
 * Decodes until about `recordsMax` records; the rest is fetched again when it is wanted. Ends before a batch that cannot be read; throws ProtocolError
 * where that is the first.
 */
export function decodeRecords(
  bytes: Uint8Array,
  from: Position,
  aborted: readonly FetchResponseAbortedTransaction[],
  recordsMax = Number.POSITIVE_INFINITY,
): Decoded {
  const { batches, error } = splitBatches(bytes);
  if (error !== null && batches.length === 0) throw new ProtocolError(error.message, ERROR_NAMES[error.reason]);
  const filter = new AbortedFilter(aborted);
  const records: StoredRecord[] = [];
  let next = from;
  let compression: Compression = "none";
  for (const batch of batches) {
    if (records.length >= recordsMax) break;
    const { facts } = batch;
    const before = records.length;
    try {
      if (!filter.hides(batch))
        for (const record of readRecords(batch.bytes)) if (record.offset >= from.offset) records.push(record);
    } catch (failure) {
      if (!(failure instanceof ProtocolError) || next === from) throw failure;
      records.length = before;
      break;
    }
    if (records.length > before && compression === "none") compression = compressionOf(facts.attributes) ?? "none";
    if (facts.lastOffset >= from.offset) next = { offset: facts.lastOffset + 1, epoch: facts.leaderEpoch };
  }
  return { records, next, compression };
}

/** Follows a committed reader's rule (KIP-98): from its first offset on, an aborted producer's batches are hidden, up to its abort marker. */
class AbortedFilter {
  readonly #pending: FetchResponseAbortedTransaction[];
  readonly #open = new Set<number>();

  constructor(aborted: readonly FetchResponseAbortedTransaction[]) {
    this.#pending = aborted.toSorted((a, b) => a.firstOffset - b.firstOffset);
  }

  hides({ bytes, facts }: BatchSlice): boolean {
    while (this.#pending.length > 0 && this.#pending[0]!.firstOffset <= facts.lastOffset)
      this.#open.add(this.#pending.shift()!.producerId);
    if (facts.isControl) {
      if (this.#open.has(facts.producerId) && readControlBatch(bytes)[0]?.type === "ABORT")
        this.#open.delete(facts.producerId);
      return true;
    }
    return facts.isTransactional && this.#open.has(facts.producerId);
  }
}
