import { ATTRIBUTE, BATCH_AT, BATCH_HEADER_BYTES } from "../batch.ts";
import { Reader } from "../reader.ts";
import { Writer } from "../writer.ts";
import { compress, COMPRESSIONS, type Compression } from "./compression.ts";
import { varlongSize } from "./varlong-size.ts";

/** Encoding is synchronous and never nests, so one buffer is enough. */
const writer = new Writer();

/**
 * Replaces a batch's payload with `records`, compressed with `compression`. Only the length and codec are updated in
 * the header. The caller must update any other fields, and then the CRC with `sealBatch`.
 */
export function rebuildBatch(
  batch: Uint8Array,
  records: Uint8Array,
  compression: Compression,
  level?: number,
): Uint8Array<ArrayBuffer> {
  const payload = compress(compression, records, level);
  const out = new Uint8Array(BATCH_HEADER_BYTES + payload.length);
  out.set(batch.subarray(0, BATCH_HEADER_BYTES));
  out.set(payload, BATCH_HEADER_BYTES);
  const view = new DataView(out.buffer);
  view.setInt32(BATCH_AT.batchLength, out.length - BATCH_AT.leaderEpoch);
  const attributes = view.getInt16(BATCH_AT.attributes) & ~ATTRIBUTE.compressionMask;
  view.setInt16(BATCH_AT.attributes, attributes | COMPRESSIONS.indexOf(compression));
  return out;
}

/** Rewrites the offset deltas to 0, 1, 2, ... `records` must be decompressed, and validated by `walkRecords`. */
export function renumberRecords(records: Uint8Array, recordCount: number): Uint8Array {
  const reader = new Reader(records);
  writer.reset();
  for (let index = 0; index < recordCount; index++) {
    const size = reader.varint();
    const from = reader.at;
    reader.take(1);
    reader.varlong();
    const offsetAt = reader.at;
    reader.varint();
    const restAt = reader.at;
    const end = from + size;
    writer.varlong(offsetAt - from + varlongSize(index) + end - restAt);
    writer.raw(records.subarray(from, offsetAt));
    writer.varlong(index);
    writer.raw(records.subarray(restAt, end));
    reader.at = end;
  }
  return writer.finish();
}
