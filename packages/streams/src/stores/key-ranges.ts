/** Bounds of key ranges, and keys that consist of a user's key and a suffix. */
import type { BinaryString } from "../serdes/binary-string.ts";

/** Begins the changelog keys of a table's replaced rows (SM12). It is not UTF-8, and longer than a number or a UUID. */
export const REPLACED_ROW_PREFIX = "\xFF\0vitrine-replaced\0";

/** The smallest key that is greater than `key`. */
export function keyAfter(key: BinaryString): BinaryString {
  return `${key}\0`;
}

/** The smallest key that is greater than all keys with this prefix; null if there is none. */
export function prefixEnd(prefix: BinaryString): BinaryString | null {
  let length = prefix.length;
  while (length > 0 && prefix.charCodeAt(length - 1) === 255) length--;
  return length === 0 ? null : prefix.slice(0, length - 1) + String.fromCharCode(prefix.charCodeAt(length - 1) + 1);
}

/** Escapes and terminates a key, so that the order is unchanged and no result is a prefix of another (SS1). */
export function delimited(key: BinaryString): BinaryString {
  return `${key.includes("\0") ? key.replaceAll("\0", "\0\x01") : key}\0\0`;
}

export function undelimited(bytes: BinaryString): BinaryString {
  const key = bytes.slice(0, -2);
  return key.includes("\0") ? key.replaceAll("\0\x01", "\0") : key;
}
