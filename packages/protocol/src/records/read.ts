import type { BatchMetadata } from "@vitrine/core";
import { ATTRIBUTE, BATCH_HEADER_BYTES, isBatchError, readBatchMetadata } from "../batch.ts";
import { ProtocolError } from "../protocol-error.ts";
import { Reader } from "../reader.ts";
import type { RecordHeader } from "./build.ts";
import { nullableBinaryString, utf8Of } from "./binary-strings.ts";
import { compressionOf, decompress, MAX_DECOMPRESSED_BYTES } from "./compression.ts";
import { nextKeyHash } from "./key-hashes.ts";
import { nullableBytes } from "./nullable-bytes.ts";

/**
 * A record as stored in the log. Its key, value and header values are views of the batch or its decompressed payload.
 */
export interface StoredRecord<Bytes = Uint8Array> {
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: Bytes | null;
  readonly value: Bytes | null;
  readonly headers: readonly RecordHeader[];
  /** The epoch of the leader that appended its batch. */
  readonly leaderEpoch: number;
}

const NO_HEADERS: readonly RecordHeader[] = [];

/**
 * Iterates over a batch's records, decompressing at the first. Throws ProtocolError (CORRUPT_MESSAGE) if the bytes are
 * malformed.
 */
export function* iterateRecords(batch: Uint8Array, maxBytes = MAX_DECOMPRESSED_BYTES): Generator<StoredRecord, void> {
  const { reader, meta, stampMs } = openBatch(batch, maxBytes);
  for (let count = 0; count < meta.recordCount; count++) yield readRecord(reader, meta, stampMs, nullableBytes);
  checkEnd(reader);
}

/** All records of one batch. */
export function readRecords(batch: Uint8Array, maxBytes = MAX_DECOMPRESSED_BYTES): StoredRecord[] {
  return readAll(batch, maxBytes, nullableBytes);
}

/** As `readRecords`, with keys and values as binary strings. */
export function readBinaryStringRecords(batch: Uint8Array): StoredRecord<string>[] {
  return readAll(batch, MAX_DECOMPRESSED_BYTES, nullableBinaryString);
}

/** As `readRecords`, but only those whose key has one of these hashes. The others are skipped without being decoded. */
export function readRecordsOfKeys(batch: Uint8Array, hashes: readonly number[]): StoredRecord[] {
  const { reader, payload, meta, stampMs } = openBatch(batch, MAX_DECOMPRESSED_BYTES);
  const records: StoredRecord[] = [];
  for (let count = 0; count < meta.recordCount; count++) {
    const start = reader.at;
    const hash = nextKeyHash(reader, payload);
    if (hash === null || !hashes.includes(hash)) continue;
    reader.at = start;
    records.push(readRecord(reader, meta, stampMs, nullableBytes));
  }
  checkEnd(reader);
  return records;
}

type ReadBytes<Bytes> = (reader: Reader) => Bytes | null;

/** Appends the records of the batch that starts at byte `at`, and whose header the caller has read. */
export type AppendRecords<Bytes> = (at: number, meta: BatchMetadata, records: StoredRecord<Bytes>[]) => void;

/** The functions that read every record of a batch, and how each of them reads a key or value. */
const BYTES_READERS = new Map<unknown, ReadBytes<unknown>>([
  [readRecords, nullableBytes],
  [readBinaryStringRecords, nullableBinaryString],
]);

/**
 * Reads consecutive batches, such as those of a Fetch response, with the same results as `readBatch` has for each.
 * Records below `fromOffset` are left out, because a fetch may start inside a batch.
 *
 * Opening a batch takes two views, a reader, a second copy of its header and a list. If it has only one record, that
 * is four times the work of reading the record. So the uncompressed batches share one reader, unless `readBatch` is the
 * caller's own function, which must see each batch.
 */
export function batchRangeReader<Bytes>(
  bytes: Uint8Array,
  fromOffset: number,
  readBatch: (batch: Uint8Array) => StoredRecord<Bytes>[],
): AppendRecords<Bytes> {
  const readBytes = BYTES_READERS.get(readBatch) as ReadBytes<Bytes> | undefined;
  const reader = new Reader(bytes);
  return (at, meta, records) => {
    if (readBytes === undefined || compressionOf(meta.attributes) !== "none") {
      const batch = new Uint8Array(bytes.buffer, bytes.byteOffset + at, meta.sizeBytes);
      for (const record of readBatch(batch)) if (record.offset >= fromOffset) records.push(record);
      return;
    }
    reader.moveTo(at + BATCH_HEADER_BYTES, at + meta.sizeBytes);
    const stampMs = logAppendTimeOf(meta);
    for (let count = 0; count < meta.recordCount; count++) {
      const record = readRecord(reader, meta, stampMs, readBytes);
      if (record.offset >= fromOffset) records.push(record);
    }
    checkEnd(reader);
  };
}

function readAll<Bytes>(batch: Uint8Array, maxBytes: number, readBytes: ReadBytes<Bytes>): StoredRecord<Bytes>[] {
  const { reader, meta, stampMs } = openBatch(batch, maxBytes);
  const records: StoredRecord<Bytes>[] = [];
  for (let count = 0; count < meta.recordCount; count++) records.push(readRecord(reader, meta, stampMs, readBytes));
  checkEnd(reader);
  return records;
}

export function openBatch(batch: Uint8Array, maxBytes = MAX_DECOMPRESSED_BYTES) {
  const meta = readBatchMetadata(batch);
  if (isBatchError(meta)) throw new ProtocolError(meta.message, "CORRUPT_MESSAGE");
  const compression = compressionOf(meta.attributes);
  if (compression === null)
    throw new ProtocolError(`unknown compression type ${meta.attributes & 7}`, "UNSUPPORTED_COMPRESSION_TYPE");
  const payload = decompress(compression, batch.subarray(BATCH_HEADER_BYTES, meta.sizeBytes), maxBytes);
  return { reader: new Reader(payload), payload, meta, stampMs: logAppendTimeOf(meta) };
}

/** The timestamp of all the batch's records, if the broker has set it. */
function logAppendTimeOf({ attributes, maxTimestampMs }: BatchMetadata): number | null {
  return attributes & ATTRIBUTE.logAppendTime ? maxTimestampMs : null;
}

export function checkEnd(reader: Reader): void {
  if (reader.remaining > 0)
    throw new ProtocolError(`${reader.remaining} bytes follow the last record`, "CORRUPT_MESSAGE");
}

function readRecord<Bytes>(
  reader: Reader,
  { baseOffset, baseTimestampMs, leaderEpoch }: BatchMetadata,
  stampMs: number | null,
  readBytes: ReadBytes<Bytes>,
): StoredRecord<Bytes> {
  try {
    const length = reader.varint();
    const end = reader.at + length;
    if (length < 0 || length > reader.remaining) throw new ProtocolError(`invalid record length ${length}`);
    reader.int8();
    const timestampMs = baseTimestampMs + reader.varlong();
    const offset = baseOffset + reader.varint();
    const key = readBytes(reader);
    const value = readBytes(reader);
    const headers = readHeaders(reader);
    reader.tagDone(end);
    return { offset, timestampMs: stampMs ?? timestampMs, key, value, headers, leaderEpoch };
  } catch (error) {
    if (error instanceof ProtocolError)
      throw new ProtocolError(`malformed record: ${error.message}`, "CORRUPT_MESSAGE");
    throw error;
  }
}

function readHeaders(reader: Reader): readonly RecordHeader[] {
  const count = reader.varint();
  if (count === 0) return NO_HEADERS;
  // Each header takes two bytes at least.
  if (count < 0 || count * 2 > reader.remaining) throw new ProtocolError(`invalid record header count ${count}`);
  const headers: RecordHeader[] = [];
  for (let i = 0; i < count; i++) {
    const key = nullableBytes(reader);
    if (key === null) throw new ProtocolError("a record header has no key");
    headers.push({ key: utf8Of(key), value: nullableBytes(reader) });
  }
  return headers;
}
