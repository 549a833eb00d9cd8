/**
 * Converts UUIDs between bytes and text, with a cache. The same few topic ids appear in every request and metadata
 * record. Each id is cached in a slot derived from its value, so the cache has a fixed size, and a collision only
 * causes a recomputation.
 */
import { uuidFromBytes, uuidToBytes, type Uuid, ZERO_UUID } from "@vitrine/core";

const SLOTS = 512;

/** Four 32-bit words per slot. The initial zeros match the initial `ZERO_UUID` strings. */
const words = new Int32Array(SLOTS * 4);
const texts: Uuid[] = Array.from({ length: SLOTS }, () => ZERO_UUID);

export function readUuid(bytes: Uint8Array, at: number): Uuid {
  const a = wordAt(bytes, at);
  const b = wordAt(bytes, at + 4);
  const c = wordAt(bytes, at + 8);
  const d = wordAt(bytes, at + 12);
  const slot = (a ^ b ^ c ^ d) & (SLOTS - 1);
  const word = slot * 4;
  if (words[word] === a && words[word + 1] === b && words[word + 2] === c && words[word + 3] === d) return texts[slot]!;
  const text = uuidFromBytes(bytes, at);
  words[word] = a;
  words[word + 1] = b;
  words[word + 2] = c;
  words[word + 3] = d;
  texts[slot] = text;
  return text;
}

function wordAt(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}

const written = Array.from({ length: SLOTS }, () => ({ text: ZERO_UUID, bytes: uuidToBytes(ZERO_UUID) }));

/** The 16 bytes of an id. The array is shared, so callers must not modify it. */
export function uuidBytes(text: Uuid): Uint8Array {
  const slot = (text.charCodeAt(2) * 31 + text.charCodeAt(7) * 7 + text.charCodeAt(19)) & (SLOTS - 1);
  const known = written[slot]!;
  if (known.text !== text) written[slot] = { text, bytes: uuidToBytes(text) };
  return written[slot]!.bytes;
}
