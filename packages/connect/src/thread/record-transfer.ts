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
  /** Per record: topic, partition, offset, timestamp, sizes of key and value (-1: none), number of headers. */
  readonly numbers: Float64Array;
  /** The headers of all records, in order. */
  readonly headers: readonly EncodedHeader[];
}

interface EncodedHeader {
  readonly key: string;
  /** The value's length, or -1 for null. */
  readonly size: number;
}

const NUMBERS = 7;
const NONE: readonly RawHeader[] = [];

export function encodeForTransfer(records: readonly RawRecord[]): EncodedRecords {
  const bytes = new Uint8Array(sizeOf(records));
  const numbers = new Float64Array(records.length * NUMBERS);
  const topics = new Map<string, number>();
  const headers: EncodedHeader[] = [];
  let at = 0;
  const put = (part: Uint8Array | null): number => {
    if (part === null) return -1;
    bytes.set(part, at);
    at += part.length;
    return part.length;
  };
  for (const [index, record] of records.entries()) {
    let topic = topics.get(record.topic);
    if (topic === undefined) topics.set(record.topic, (topic = topics.size));
    const from = index * NUMBERS;
    numbers[from] = topic;
    numbers[from + 1] = record.partition ?? -1;
    numbers[from + 2] = record.offset;
    numbers[from + 3] = record.timestampMs;
    numbers[from + 4] = put(record.key);
    numbers[from + 5] = put(record.value);
    numbers[from + 6] = record.headers.length;
    for (const { key, value } of record.headers) headers.push({ key, size: put(value) });
  }
  return { count: records.length, topics: [...topics.keys()], bytes, numbers, headers };
}

function sizeOf(records: readonly RawRecord[]): number {
  let size = 0;
  for (const { key, value, headers } of records) {
    size += (key?.length ?? 0) + (value?.length ?? 0);
    for (const header of headers) size += header.value?.length ?? 0;
  }
  return size;
}

export function transferOf({ bytes, numbers }: EncodedRecords): readonly Transferable[] {
  return [bytes.buffer as ArrayBuffer, numbers.buffer as ArrayBuffer];
}

/** The returned keys and values are views of the transferred buffer. */
export function decodeTransferred({ count, topics, bytes, numbers, headers }: EncodedRecords): RawRecord[] {
  let at = 0;
  let header = 0;
  const take = (size: number): Uint8Array | null => {
    if (size < 0) return null;
    at += size;
    return bytes.subarray(at - size, at);
  };
  const takeHeaders = (length: number): readonly RawHeader[] =>
    length === 0
      ? NONE
      : Array.from({ length }, () => {
          const { key, size } = headers[header++]!;
          return { key, value: take(size) };
        });
  const records: RawRecord[] = [];
  for (let index = 0; index < count; index++) {
    const from = index * NUMBERS;
    const partition = numbers[from + 1]!;
    records.push({
      topic: topics[numbers[from]!]!,
      partition: partition === -1 ? null : partition,
      offset: numbers[from + 2]!,
      timestampMs: numbers[from + 3]!,
      key: take(numbers[from + 4]!),
      value: take(numbers[from + 5]!),
      headers: takeHeaders(numbers[from + 6]!),
    });
  }
  return records;
}
