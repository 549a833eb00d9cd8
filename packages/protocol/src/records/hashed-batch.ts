import type { BatchMetadata } from "@vitrine/core";
import { ATTRIBUTE, BATCH_AT, BATCH_HEADER_BYTES } from "../batch.ts";
import { nextKeyHash } from "./key-hashes.ts";
import { checkEnd, openBatch } from "./read.ts";

/** A batch that is decompressed and hashed once, to select the records of many keys from it. */
export class HashedBatch {
  readonly meta: BatchMetadata;
  /** An estimate of its memory. */
  readonly sizeBytes: number;
  readonly #header: Uint8Array;
  readonly #payload: Uint8Array;
  /** By record; -1 if it has no key. */
  readonly #hashes: number[] = [];
  /** The position of each record, and then the end of the last. */
  readonly #starts = [0];

  /** Throws ProtocolError if the bytes are not valid records. */
  constructor(batch: Uint8Array) {
    const { reader, payload, meta } = openBatch(batch);
    for (let count = 0; count < meta.recordCount; count++) {
      this.#hashes.push(nextKeyHash(reader, payload) ?? -1);
      this.#starts.push(reader.at);
    }
    checkEnd(reader);
    this.meta = meta;
    this.#header = new Uint8Array(batch.subarray(0, BATCH_HEADER_BYTES));
    this.#payload = payload;
    this.sizeBytes = 1024 + payload.length + 20 * meta.recordCount;
  }

  /** An uncompressed batch of the records with these key hashes, whose CRC is not valid. Null if there are none. */
  select(hashes: readonly number[]): Uint8Array | null {
    const found: number[] = [];
    for (const hash of new Set(hashes))
      for (let at = this.#hashes.indexOf(hash); at >= 0; at = this.#hashes.indexOf(hash, at + 1)) found.push(at);
    if (found.length === 0) return null;
    const records = found
      .sort((a, b) => a - b)
      .map((at) => this.#payload.subarray(this.#starts[at], this.#starts[at + 1]));
    // Unlike `rebuildBatch`, this takes a small batch's memory from Node's pool.
    const batch = Buffer.concat([this.#header, ...records]);
    batch.writeInt32BE(batch.length - BATCH_AT.leaderEpoch, BATCH_AT.batchLength);
    batch.writeInt16BE(this.meta.attributes & ~ATTRIBUTE.compressionMask, BATCH_AT.attributes);
    batch.writeInt32BE(found.length, BATCH_AT.recordCount);
    return batch;
  }
}
