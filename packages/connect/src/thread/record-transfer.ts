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
  /** Their size if repeated headers were included. */
  readonly sizeBytes: number;
  /**
   * Per record: topic, partition, offset, timestamp, sizes of key and value (-1: none) and number of headers, and then
   * the key and size of each header. Topics and header keys are indexes into their lists. Instead of the number of
   * headers, `REPEATED` stands for those of the previous record.
   */
  readonly numbers: Float64Array;
  /** Distinct header keys. */
  readonly headerKeys: readonly string[];
}

/** Room for a batch that is a little larger than expected. */
const SPARE_FACTOR = 1.25;
/** The records of a table have the same headers, which would be most of the objects that the receiver allocates. */
const REPEATED = -1;
const NONE: readonly RawHeader[] = [];

/** Copies each record as it is added, while it is still in the processor's cache, so nothing of it has to be kept. */
export class RecordEncoder {
  readonly #topics = new Map<string, number>();
  readonly #headerKeys = new Map<string, number>();
  readonly #numbers: number[] = [];
  #bytes: Uint8Array;
  #sizeBytes = 0;
  #count = 0;
  #headers = NONE;
  #repeatedBytes = 0;

  constructor(expectedBytes = 0) {
    this.#bytes = unfilled(Math.ceil(expectedBytes * SPARE_FACTOR));
  }

  add({ topic, partition, offset, timestampMs, key, value, headers }: RawRecord): void {
    const numbers = this.#numbers;
    numbers.push(indexIn(this.#topics, topic), partition ?? -1, offset, timestampMs);
    numbers.push(this.#put(key), this.#put(value));
    if (headers.length > 0 && areSame(headers, this.#headers)) {
      numbers.push(REPEATED);
      for (const header of headers) this.#repeatedBytes += header.value?.length ?? 0;
    } else {
      numbers.push(headers.length);
      for (const header of headers) numbers.push(indexIn(this.#headerKeys, header.key), this.#put(header.value));
      if (headers.length > 0) this.#headers = headers;
    }
    this.#count++;
  }

  finish(): EncodedRecords {
    return {
      count: this.#count,
      topics: [...this.#topics.keys()],
      bytes: this.#bytes.subarray(0, this.#sizeBytes),
      sizeBytes: this.#sizeBytes + this.#repeatedBytes,
      numbers: new Float64Array(this.#numbers),
      headerKeys: [...this.#headerKeys.keys()],
    };
  }

  #put(part: Uint8Array | null): number {
    if (part === null) return -1;
    const { length } = part;
    const at = this.#sizeBytes;
    this.#sizeBytes += length;
    if (this.#sizeBytes > this.#bytes.length) {
      const larger = unfilled(2 * at + length);
      larger.set(this.#bytes);
      this.#bytes = larger;
    }
    this.#bytes.set(part, at);
    return length;
  }
}

export function encodeForTransfer(records: readonly RawRecord[], expectedBytes = 0): EncodedRecords {
  const encoder = new RecordEncoder(expectedBytes);
  for (const record of records) encoder.add(record);
  return encoder.finish();
}

/** Not from Node's pool, whose memory cannot be transferred. */
const unfilled = (sizeBytes: number) => new Uint8Array(Buffer.allocUnsafeSlow(sizeBytes).buffer);

const areSame = (one: readonly RawHeader[], other: readonly RawHeader[]) =>
  one.length === other.length &&
  one.every(({ key, value }, at) => key === other[at]!.key && value === other[at]!.value);

const indexIn = (names: Map<string, number>, name: string) => names.get(name) ?? names.getOrInsert(name, names.size);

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
  let previous = NONE;
  const takeHeaders = (length: number): readonly RawHeader[] => {
    if (length === 0) return NONE;
    if (length === REPEATED) return previous;
    const headers: RawHeader[] = [];
    while (headers.length < length) headers.push({ key: headerKeys[numbers[next++]!]!, value: take(numbers[next++]!) });
    return (previous = headers);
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
