/** A record that many readers receive, with its cached encodings (TL2). */
import type { LogRecord, RecordHeader } from "@vitrine/kafka-client";
import { binaryStringOf, readRecords } from "@vitrine/protocol";

const ENCODINGS_MAX = 4;
/** The approximate heap size of a record or a header, without its bytes. */
const OVERHEAD_BYTES = 450;
/** The stored bytes, and two encodings. */
const COPIES = 3;

export class SharedRecord implements LogRecord {
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
  readonly leaderEpoch: number;
  /** An estimate of its memory. */
  readonly sizeBytes: number;
  #keyText: string | null | undefined;
  #encodings: readonly { readonly variant: string; readonly text: string }[] = [];

  constructor({ offset, timestampMs, key, value, headers, leaderEpoch }: LogRecord) {
    this.offset = offset;
    this.timestampMs = timestampMs;
    this.key = key;
    this.value = value;
    this.headers = headers;
    this.leaderEpoch = leaderEpoch;
    this.sizeBytes = headers.reduce((sum, header) => sum + sizeOf(header), sizeOf(this));
  }

  get keyText(): string | null {
    return (this.#keyText ??= this.key && binaryStringOf(this.key));
  }

  encoded(variant: string, encode: (record: LogRecord) => string): string {
    for (const known of this.#encodings) if (known.variant === variant) return known.text;
    const text = encode(this);
    this.#encodings = this.#encodings.slice(1 - ENCODINGS_MAX).concat({ variant, text });
    return text;
  }
}

/** `variant` must name everything that the result of `encode` depends on, besides the record and its partition. */
export function encodeOnce(record: LogRecord, variant: string, encode: (record: LogRecord) => string): string {
  return record instanceof SharedRecord ? record.encoded(variant, encode) : encode(record);
}

/**
 * Whether the records come from a shared tail, so that `encodeOnce` helps. Other records are faster to write as bytes.
 */
export function isShared(records: readonly LogRecord[]): boolean {
  return records.length === 0 || records[0] instanceof SharedRecord;
}

/** Copies the batch, because a view would retain the whole response, including other partitions' records. */
export function readSharedBatch(batch: Uint8Array): SharedRecord[] {
  const copy = Buffer.allocUnsafeSlow(batch.length);
  copy.set(batch);
  return readRecords(copy).map((record) => new SharedRecord(record));
}

export function keyTextOf(record: LogRecord): string | null {
  return record instanceof SharedRecord ? record.keyText : record.key && binaryStringOf(record.key);
}

function sizeOf({ key, value }: LogRecord | RecordHeader): number {
  return OVERHEAD_BYTES + COPIES * ((key?.length ?? 0) + (value?.length ?? 0));
}
