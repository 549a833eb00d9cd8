/** Computes the encoded size of one v2 record, and writes it into a buffer that is known to have room. */
import { ProtocolError } from "../protocol-error.ts";
import { putBinaryString, type RecordBytes, sizeOfBytes } from "./binary-strings.ts";
import { varlongSize } from "./varlong-size.ts";

export interface RecordHeader {
  readonly key: string;
  readonly value: Uint8Array | null;
}

/** A record before it has an offset. */
export interface RecordToWrite<Bytes = Uint8Array> {
  readonly key: Bytes | null;
  readonly value: Bytes | null;
  readonly headers?: readonly RecordHeader[];
  readonly timestampMs: number;
}

const NO_HEADERS: readonly RecordHeader[] = [];

/** The record's size without its length prefix. Throws ProtocolError if the timestamp delta cannot be encoded. */
export function recordSize(record: RecordToWrite<RecordBytes>, timestampDelta: number, offsetDelta: number): number {
  if (!Number.isSafeInteger(timestampDelta * 2)) throw new ProtocolError(`${timestampDelta} does not fit in a varlong`);
  const headers = record.headers ?? NO_HEADERS;
  let size = 1 + varlongSize(timestampDelta) + varlongSize(offsetDelta);
  size += nullableSize(record.key) + nullableSize(record.value) + varlongSize(headers.length);
  for (const header of headers) {
    const keyLength = Buffer.byteLength(header.key);
    size += varlongSize(keyLength) + keyLength + nullableSize(header.value);
  }
  return size;
}

function nullableSize(bytes: RecordBytes | null): number {
  const size = sizeOfBytes(bytes);
  return varlongSize(size) + size;
}

/** Writes the record and its length prefix at `at`, and returns the end position. */
export function putRecord(
  out: Buffer,
  at: number,
  record: RecordToWrite<RecordBytes>,
  deltas: { readonly size: number; readonly timestamp: number; readonly offset: number },
): number {
  const headers = record.headers ?? NO_HEADERS;
  at = putVarlong(out, at, deltas.size);
  out[at++] = 0;
  at = putVarlong(out, at, deltas.timestamp);
  at = putVarlong(out, at, deltas.offset);
  at = putNullable(out, at, record.key);
  at = putNullable(out, at, record.value);
  at = putVarlong(out, at, headers.length);
  for (const header of headers) {
    at = putVarlong(out, at, Buffer.byteLength(header.key));
    at += out.write(header.key, at);
    at = putNullable(out, at, header.value);
  }
  return at;
}

function putNullable(out: Buffer, at: number, bytes: RecordBytes | null): number {
  if (bytes === null) return putVarlong(out, at, -1);
  at = putVarlong(out, at, sizeOfBytes(bytes));
  if (typeof bytes === "string") return putBinaryString(out, at, bytes);
  out.set(bytes, at);
  return at + bytes.length;
}

function putVarlong(out: Buffer, at: number, value: number): number {
  let rest = value < 0 ? -2 * value - 1 : 2 * value;
  for (; rest > 0x7f; rest = rest < 0x8000_0000 ? rest >> 7 : Math.floor(rest / 128)) out[at++] = (rest & 0x7f) | 0x80;
  out[at++] = rest;
  return at;
}
