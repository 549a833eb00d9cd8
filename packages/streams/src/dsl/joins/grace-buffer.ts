/** The stream records that a stream-table join delays by its grace period (SJ10), in Java's changelog format. */
import type { Header, RecordMetadata } from "../../api/record.ts";
import type { ByteTable, StoreHost } from "../../core/state.ts";
import {
  type BinaryString,
  fromBinaryString,
  int32At,
  int32String,
  int64At,
  int64String,
  toBinaryString,
} from "../../serdes/binary-string.ts";
import { RowIterator } from "../../stores/row-iterator.ts";

export interface DelayedRecord {
  readonly key: BinaryString;
  readonly value: BinaryString;
  readonly timestampMs: number;
  readonly headers: readonly Header[];
  readonly source: RecordMetadata | null;
}

const NULL = int32String(-1);
const NO_SOURCE: RecordMetadata = { topic: "", partition: -1, offset: -1 };
/** Java shares the format with suppression, whose deadline goes here. */
const UNUSED_TIME = int64String(0);

const timePrefix = (timestampMs: number): BinaryString => `\0${int64String(timestampMs)}`;
const sized = (bytes: BinaryString): BinaryString => int32String(bytes.length) + bytes;

function encode({ value, timestampMs, headers, source }: DelayedRecord): BinaryString {
  const { topic, partition, offset } = source ?? NO_SOURCE;
  let bytes = int64String(timestampMs) + int64String(offset) + sized(topic) + int32String(partition);
  bytes += int32String(headers.length);
  for (const header of headers) {
    bytes += sized(toBinaryString(Buffer.from(header.key)));
    bytes += header.value === null ? NULL : sized(toBinaryString(header.value));
  }
  return bytes + NULL + NULL + sized(value) + UNUSED_TIME;
}

function decode(rowKey: BinaryString, bytes: BinaryString): DelayedRecord {
  let at = 16;
  const readInt = () => int32At(bytes, (at += 4) - 4);
  const readSized = () => {
    const length = readInt();
    return length < 0 ? null : bytes.slice(at, (at += length));
  };
  const source = { offset: int64At(bytes, 8), topic: readSized()!, partition: readInt() };
  const headers: Header[] = [];
  for (let count = readInt(); count > 0; count--) {
    const key = Buffer.from(readSized()!, "latin1").toString();
    const value = readSized();
    headers.push({ key, value: value === null ? null : fromBinaryString(value) });
  }
  at += 2 * NULL.length;
  const value = readSized()!;
  const timestampMs = int64At(bytes, 0);
  return { key: rowKey.slice(9, -4), value, timestampMs, headers, source: source.offset < 0 ? null : source };
}

export class GraceBuffer {
  /** For serdes. */
  readonly topic: string;
  readonly #host: StoreHost;
  readonly #table: ByteTable;
  /** No record is older. */
  #oldestMs = 0;

  constructor(host: StoreHost) {
    this.topic = host.topic;
    this.#host = host;
    this.#table = host.table();
  }

  restore(key: BinaryString, value: BinaryString | null): void {
    this.#table.put(key, value);
  }

  /** `sequence` orders records with the same key and timestamp. */
  add(record: DelayedRecord, sequence: number): void {
    this.#write(timePrefix(record.timestampMs) + record.key + int32String(sequence), encode(record));
    this.#oldestMs = Math.min(this.#oldestMs, record.timestampMs);
  }

  /** Deletes the records up to and including `untilMs` and passes them to `listener`, oldest first. */
  release(untilMs: number, listener: (record: DelayedRecord) => void): void {
    if (untilMs < this.#oldestMs) return;
    const rows = new RowIterator(this.#table, timePrefix(this.#oldestMs), timePrefix(untilMs + 1));
    this.#oldestMs = untilMs + 1;
    for (let row = rows.read(); row !== null; row = rows.read()) {
      this.#write(row[0], null);
      listener(decode(row[0], row[1]));
    }
  }

  #write(key: BinaryString, value: BinaryString | null): void {
    this.#table.put(key, value);
    this.#host.log(key, value, this.#host.cursor.timestampMs);
  }
}
