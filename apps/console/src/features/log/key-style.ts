/** The colour and short label that identify a key on a strip. */
import type { RecordOutline } from "@vitrine/api";

/** OKLCH hues, ordered so that the first few are far apart. */
const HUES = [250, 65, 160, 345, 105, 295, 205, 25, 135, 320, 228, 45];
const KEYS_MAX = 4_096;

/** Gives out hues in the order in which keys appear. With hashed hues, five keys would usually have a collision. */
export class KeyHues {
  readonly #hues = new Map<number, number>();

  of(keyHash: number): number {
    const known = this.#hues.get(keyHash);
    if (known !== undefined) return known;
    // The low bits of the hash select the partition, so they are the same along a strip.
    if (this.#hues.size === KEYS_MAX) return HUES[(keyHash >>> 12) % HUES.length]!;
    const hue = HUES[this.#hues.size % HUES.length]!;
    this.#hues.set(keyHash, hue);
    return hue;
  }
}

/** Null if the key is absent or binary. */
export function keyText({ key }: RecordOutline): string | null {
  return key === null || /\p{Cc}/u.test(key) ? null : key;
}

/** Up to three characters. Keys such as `user-17` differ at their end, and names at their start. */
export function keyLabel(record: RecordOutline): string {
  if (record.key_hash === null) return "";
  const text = keyText(record);
  if (text === null) return `#${(record.key_hash >>> 23).toString(16).padStart(2, "0")}`;
  if (text === "") return '""';
  const words = text.match(/[\p{L}\p{N}]+/gu) ?? [text];
  const last = words.at(-1)!;
  const number = /^\D{3,}(\d+)$/.exec(last)?.[1];
  const label = Array.from(number ?? last).slice(/\d/.test(last) ? -3 : 0);
  // Characters outside the Latin scripts may be twice as wide.
  return label.slice(0, /^[\u0020-\u024f]*$/.test(last) ? 3 : 2).join("");
}
