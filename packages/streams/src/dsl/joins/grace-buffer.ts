/** The stream records that a stream-table join delays by its grace period (SJ10), in Java's changelog format. */
import { StreamsError } from "../../api/errors.ts";
import type { Header, RecordMetadata } from "../../api/record.ts";
import type { ByteTable, Row, StoreHost } from "../../core/state.ts";
import { type BinaryString, int32String, int64At, int64String } from "../../serdes/binary-string.ts";
import { RowIterator } from "../../stores/row-iterator.ts";
import { decodeEntry, encodeEntry } from "../windows/buffer-entry.ts";

export interface DelayedRecord {
  readonly key: BinaryString;
  readonly value: BinaryString;
  readonly timestampMs: number;
  readonly headers: readonly Header[];
  readonly source: RecordMetadata | null;
}

const TIME_PREFIX_BYTES = 9;
const SEQUENCE_BYTES = 4;

const timePrefix = (timestampMs: number): BinaryString => `\0${int64String(timestampMs)}`;

/** As in Java, the value has the format of a suppression buffer's entry. */
function encode({ value, timestampMs, headers, source }: DelayedRecord): BinaryString {
  return encodeEntry({
    bufferTimeMs: 0,
    source,
    timestampMs,
    headers,
    priorValue: null,
    oldValue: null,
    newValue: value,
  });
}

function decode([rowKey, bytes]: Row, topic: string): DelayedRecord {
  const entry = decodeEntry(bytes);
  if (entry === null || entry.newValue === null)
    throw new StreamsError(
      `changelog ${topic} has a record in another format; rename the join or reset the application`,
    );
  const { newValue: value, timestampMs, headers, source } = entry;
  return { key: rowKey.slice(TIME_PREFIX_BYTES, -SEQUENCE_BYTES), value, timestampMs, headers, source };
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

  /** The timestamp of the oldest record; Infinity if there is none. */
  oldestMs(): number {
    const [oldest] = this.#table.scan(timePrefix(this.#oldestMs), null, 1);
    return oldest === undefined ? Infinity : int64At(oldest[0], 1);
  }

  /** Deletes the records up to and including `untilMs` and passes them to `listener`, oldest first. */
  release(untilMs: number, listener: (record: DelayedRecord) => void): void {
    if (untilMs < this.#oldestMs) return;
    const rows = new RowIterator(this.#table, timePrefix(this.#oldestMs), timePrefix(untilMs + 1));
    this.#oldestMs = untilMs + 1;
    for (let row = rows.read(); row !== null; row = rows.read()) {
      this.#write(row[0], null);
      listener(decode(row, this.topic));
    }
  }

  #write(key: BinaryString, value: BinaryString | null): void {
    this.#table.put(key, value);
    this.#host.log(key, value, this.#host.cursor.timestampMs);
  }
}
