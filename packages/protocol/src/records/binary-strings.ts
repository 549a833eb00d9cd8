/**
 * Keys and values as strings with one character per byte. A short string takes a quarter of a typed array's memory, is
 * created faster, and does not retain the response that it came from.
 */
import { murmur2, partitionOfKey } from "../murmur2.ts";
import type { Reader } from "../reader.ts";

/** A key or value: bytes, or a binary string. */
export type RecordBytes = Uint8Array | string;

/** Reading `length` without knowing that a value is a string is slow, because V8 has many kinds of strings. */
export function sizeOfBytes(bytes: RecordBytes | null): number {
  if (typeof bytes === "string") return bytes.length;
  return bytes === null ? 0 : bytes.length;
}

/** Invalid bytes become U+FFFD. Buffer's methods take any Uint8Array, and a wrapper costs as much as decoding. */
export function utf8Of(bytes: Uint8Array): string {
  return Buffer.prototype.toString.call(bytes);
}

/** One character per byte, so that comparing strings compares bytes. */
export function binaryStringOf(bytes: Uint8Array): string {
  return bytes.length > SHORT_BYTES
    ? Buffer.prototype.toString.call(bytes, "latin1")
    : shortString(bytes, 0, bytes.length);
}

/** Up to this length, a loop costs less than a call into Node. */
const SHORT_BYTES = 32;

/** Arrays of each short length, for `String.fromCharCode`. */
const codesByLength = Array.from({ length: SHORT_BYTES + 1 }, (_, length) => Array.from({ length }, () => 0));

export function nullableBinaryString(reader: Reader): string | null {
  const length = reader.varint();
  if (length < 0) return null;
  return length > SHORT_BYTES ? reader.latin1(length) : shortString(reader.source, reader.take(length), length);
}

function shortString(source: Uint8Array, at: number, length: number): string {
  const codes = codesByLength[length]!;
  for (let index = 0; index < length; index++) codes[index] = source[at + index]!;
  return String.fromCharCode.apply(null, codes);
}

/** Returns the position after the bytes. */
export function putBinaryString(out: Buffer, at: number, bytes: string): number {
  const { length } = bytes;
  if (length > SHORT_BYTES) return at + out.write(bytes, at, length, "latin1");
  for (let index = 0; index < length; index++) out[at + index] = bytes.charCodeAt(index);
  return at + length;
}

const scratch = Buffer.alloc(256);

/** As `partitionOfKey`, for a key that may be a binary string. */
export function partitionOfBytes(key: RecordBytes, partitionCount: number): number {
  if (typeof key !== "string") return partitionOfKey(key, partitionCount);
  const bytes = key.length <= scratch.length ? scratch : Buffer.allocUnsafe(key.length);
  return (murmur2(bytes, 0, putBinaryString(bytes, 0, key)) & 0x7fff_ffff) % partitionCount;
}
