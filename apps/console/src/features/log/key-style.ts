/** The colour and short label that identify a key in a picture. */
import type { RecordOutline } from "@vitrine/api";
import { formatBytes } from "../../format/numbers.ts";

/** OKLCH hues, ordered so that the first few are far apart. */
const HUES = [250, 65, 160, 345, 105, 295, 205, 25, 135, 320, 228, 45];
const KEYS_MAX = 4_096;

/** Gives out hues in the order in which keys appear. With hashed hues, five keys would usually have a collision. */
export class KeyHues {
  readonly #hues = new Map<number, number>();

  of(keyHash: number): number {
    const known = this.#hues.get(keyHash);
    if (known !== undefined) return known;
    // The low bits of the hash select the partition, so they are the same along a row.
    if (this.#hues.size === KEYS_MAX) return HUES[(keyHash >>> 12) % HUES.length]!;
    const hue = HUES[this.#hues.size % HUES.length]!;
    this.#hues.set(keyHash, hue);
    return hue;
  }
}

let latest: { readonly topic: string; readonly hues: KeyHues } | undefined;

/** A topic's keys keep their colours until another topic is drawn, so a visit to another tab does not change them. */
export function huesOf(topic: string): KeyHues {
  if (latest?.topic !== topic) latest = { topic, hues: new KeyHues() };
  return latest.hues;
}

/** Null if the key is absent or binary. */
function keyText({ key }: RecordOutline): string | null {
  return key === null || /\p{Cc}/u.test(key) ? null : key;
}

/** The whole key, as far as the server sent it. */
export function keyTitle(record: RecordOutline): string {
  if (record.key_bytes === null) return "No key";
  const text = keyText(record);
  if (text === null) return `Binary key of ${formatBytes(record.key_bytes)}`;
  if (text === "") return "Empty key";
  return new TextEncoder().encode(text).length < record.key_bytes ? `${text}\u2026` : text;
}

/**
 * About three characters that tell keys apart: the start of a name, or the end of a key such as `user-17`. A label
 * never consists of digits alone, because it would be taken for an offset. `user-17` is therefore `u17`, the key `7` is
 * quoted, and `1234` keeps only its end, after an ellipsis.
 */
export function keyLabel(record: RecordOutline): string {
  if (record.key_hash === null) return "";
  const text = keyText(record);
  if (text === null) return `x${(record.key_hash >>> 23).toString(16).padStart(2, "0")}`;
  const last = text.match(/[\p{L}\p{N}]+/gu)?.at(-1) ?? text;
  if (text === "" || /\p{N}/u.test(last)) return numberedLabel(text, Array.from(last));
  // Characters outside the Latin scripts may be twice as wide.
  return Array.from(last)
    .slice(0, /^[\u0020-\u024f]*$/.test(last) ? 3 : 2)
    .join("");
}

function numberedLabel(key: string, lastWord: readonly string[]): string {
  const ending = lastWord.slice(-2).join("");
  if (key === ending) return /\p{L}/u.test(key) ? key : `"${key}"`;
  const number = /^\p{L}+(\p{N})$/u.exec(lastWord.join(""))?.[1];
  return `${/^\p{L}/u.exec(key)?.[0] ?? "\u2026"}${number ?? ending}`;
}
