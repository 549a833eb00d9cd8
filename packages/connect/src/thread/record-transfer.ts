/**
 * Encodes many records as one byte buffer and one number buffer, which are transferred between threads without copying.
 */
import type { Transferable } from "node:worker_threads";

export interface RawHeader {
  readonly key: string;
  readonly value: Uint8Array | null;
}

/** The `partition` of a source record of which each partition gets a copy. */
export const EVERY_PARTITION = -2;

/** A serialized record. */
export interface RawRecord {
  readonly topic: string;
  /** Null leaves the choice to the partitioner. */
  readonly partition: number | null;
  /** Is -1 until the record is written. */
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RawHeader[];
}

export interface EncodedRecords {
  readonly count: number;
  /** Distinct topic names. */
  readonly topics: readonly string[];
  /** Each record's key, value and header values, concatenated. */
  readonly bytes: Uint8Array;
  /**
   * Per record: topic, partition, offset, timestamp, sizes of key and value (-1: none) and number of headers, and then
   * the key and size of each header. Topics and header keys are indexes into their lists.
   */
  readonly numbers: Float64Array;
  /** Distinct header keys. */
  readonly headerKeys: readonly string[];
}

const RECORD_NUMBERS = 7;
const HEADER_NUMBERS = 2;
const NONE: readonly RawHeader[] = [];

export function encodeForTransfer(records: readonly RawRecord[]): EncodedRecords {
  const { sizeBytes, headerCount } = sizeOf(records);
  const bytes = new Uint8Array(sizeBytes);
  const numbers = new Float64Array(records.length * RECORD_NUMBERS + headerCount * HEADER_NUMBERS);
  const topics = new Map<string, number>();
  const headerKeys = new Map<string, number>();
  let at = 0;
  let next = 0;
  const put = (part: Uint8Array | null): number => {
    if (part === null) return -1;
    bytes.set(part, at);
    at += part.length;
    return part.length;
  };
  for (const record of records) {
    numbers[next++] = indexIn(topics, record.topic);
    numbers[next++] = record.partition ?? -1;
    numbers[next++] = record.offset;
    numbers[next++] = record.timestampMs;
    numbers[next++] = put(record.key);
    numbers[next++] = put(record.value);
    numbers[next++] = record.headers.length;
    for (const { key, value } of record.headers) {
      numbers[next++] = indexIn(headerKeys, key);
      numbers[next++] = put(value);
    }
  }
  return { count: records.length, topics: [...topics.keys()], bytes, numbers, headerKeys: [...headerKeys.keys()] };
}

const indexIn = (names: Map<string, number>, name: string) => names.get(name) ?? names.getOrInsert(name, names.size);

function sizeOf(records: readonly RawRecord[]): { readonly sizeBytes: number; readonly headerCount: number } {
  let sizeBytes = 0;
  let headerCount = 0;
  for (const { key, value, headers } of records) {
    sizeBytes += (key?.length ?? 0) + (value?.length ?? 0);
    headerCount += headers.length;
    for (const header of headers) sizeBytes += header.value?.length ?? 0;
  }
  return { sizeBytes, headerCount };
}

export function transferOf({ bytes, numbers }: EncodedRecords): readonly Transferable[] {
  return [bytes.buffer as ArrayBuffer, numbers.buffer as ArrayBuffer];
}

/** The returned keys and values are views of the transferred buffer. */
export function decodeTransferred({ count, topics, bytes, numbers, headerKeys }: EncodedRecords): RawRecord[] {
  const { buffer } = bytes;
  let at = bytes.byteOffset;
  let next = 0;
  const take = (size: number): Uint8Array | null => {
    if (size < 0) return null;
    at += size;
    return new Uint8Array(buffer, at - size, size);
  };
  const takeHeaders = (length: number): readonly RawHeader[] => {
    if (length === 0) return NONE;
    const headers: RawHeader[] = [];
    while (headers.length < length) headers.push({ key: headerKeys[numbers[next++]!]!, value: take(numbers[next++]!) });
    return headers;
  };
  const records: RawRecord[] = [];
  for (let index = 0; index < count; index++) {
    const topic = topics[numbers[next++]!]!;
    const partition = numbers[next++]!;
    records.push({
      topic,
      partition: partition === -1 ? null : partition,
      offset: numbers[next++]!,
      timestampMs: numbers[next++]!,
      key: take(numbers[next++]!),
      value: take(numbers[next++]!),
      headers: takeHeaders(numbers[next++]!),
    });
  }
  return records;
}
