/**
 * Decoded batches that still have jobs to deliver, so that a batch is not decompressed again for each job. A lookup
 * needs the batch itself, so sharing the cache between principals reveals nothing.
 */
import { sizeOf } from "@vitrine/kafka-client";
import { type BatchSlice, readRecords, type StoredRecord } from "@vitrine/protocol";

/** An estimate of the objects of one decoded record. */
const RECORD_OVERHEAD_BYTES = 250;

export class BatchCache {
  readonly #bytesMax: number;
  /** Least recently used first. */
  readonly #entries = new Map<string, { readonly records: readonly StoredRecord[]; readonly bytes: number }>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Throws a ProtocolError if the batch cannot be decoded. */
  recordsOf(partitionKey: string, { bytes, meta }: BatchSlice, isNeededAgain: boolean): readonly StoredRecord[] {
    const key = `${partitionKey}/${meta.baseOffset}/${meta.leaderEpoch}/${meta.sizeBytes}/${meta.crc}`;
    const cached = this.#entries.get(key);
    this.#remove(key);
    if (!isNeededAgain) return cached?.records ?? readRecords(bytes);
    const entry = cached ?? decode(bytes);
    if (entry.bytes > this.#bytesMax) return entry.records;
    this.#entries.set(key, entry);
    this.#bytes += entry.bytes;
    for (const oldest of this.#entries.keys()) {
      if (this.#bytes <= this.#bytesMax) break;
      this.#remove(oldest);
    }
    return entry.records;
  }

  #remove(key: string): void {
    this.#bytes -= this.#entries.get(key)?.bytes ?? 0;
    this.#entries.delete(key);
  }
}

/** Records are views of their batch, which is copied so that they do not retain the whole response. */
function decode(batch: Uint8Array) {
  const records = readRecords(Buffer.from(batch));
  return { records, bytes: records.reduce((sum, record) => sum + sizeOf([record]) + RECORD_OVERHEAD_BYTES, 0) };
}
