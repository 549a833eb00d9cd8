import type { Reader } from "../reader.ts";

/** Reads a key or value. As in Kafka, any negative length means null. */
export function nullableBytes(reader: Reader): Uint8Array | null {
  const length = reader.varint();
  return length < 0 ? null : reader.slice(length);
}
