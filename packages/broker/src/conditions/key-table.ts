import type { LatestRecord } from "@vitrine/protocol/types";

type KeyRecord = Omit<LatestRecord, "leaderEpoch">;

/** A slot: two numbers of the digest, the offset plus one (0 if free, negative for a tombstone), and a timestamp. */
const SLOT_NUMBERS = 4;
/** One array of a million keys would take too long to grow within a turn. */
const SHARDS = 64;

/** The latest record of each `keyDigest`, in 32 bytes per slot and outside the garbage-collected heap. */
export class KeyTable {
  readonly #shards = new Map<number, Shard>();

  get size(): number {
    return this.#shards.values().reduce((sum, { size }) => sum + size, 0);
  }

  get(digest: string): KeyRecord | null {
    return this.#shards.get(digest.charCodeAt(14) % SHARDS)?.get(digest) ?? null;
  }

  /** The highest offset wins, so records may be added in any order. */
  add(digest: string, record: KeyRecord): void {
    this.#shard(digest.charCodeAt(14) % SHARDS).add(digest, record);
  }

  addAll(other: KeyTable): void {
    for (const [index, shard] of other.#shards) this.#shard(index).addAll(shard);
  }

  #shard(index: number): Shard {
    // Different load factors make the shards grow at different times.
    if (!this.#shards.has(index)) this.#shards.set(index, new Shard(0.7 + (0.15 * index) / SHARDS));
    return this.#shards.get(index)!;
  }
}

class Shard {
  readonly #loadFactorMax: number;
  #slots = new Float64Array(2 * SLOT_NUMBERS);
  size = 0;

  constructor(loadFactorMax: number) {
    this.#loadFactorMax = loadFactorMax;
  }

  get(digest: string): KeyRecord | null {
    const at = this.#find(bitsAt(digest, 0), bitsAt(digest, 7));
    const end = this.#slots[at + 2]!;
    return end === 0 ? null : { offset: Math.abs(end) - 1, isTombstone: end < 0, timestampMs: this.#slots[at + 3]! };
  }

  add(digest: string, { offset, isTombstone, timestampMs }: KeyRecord): void {
    this.#reserve(this.size + 1);
    this.#put(bitsAt(digest, 0), bitsAt(digest, 7), isTombstone ? -offset - 1 : offset + 1, timestampMs);
  }

  addAll(other: Shard): void {
    // Keys that arrive in slot order would form long runs in a table that is too small for all of them.
    this.#reserve(this.size + other.size);
    this.#putAll(other.#slots);
  }

  #putAll(slots: Float64Array): void {
    for (let at = 0; at < slots.length; at += SLOT_NUMBERS)
      if (slots[at + 2] !== 0) this.#put(slots[at]!, slots[at + 1]!, slots[at + 2]!, slots[at + 3]!);
  }

  #put(first: number, second: number, end: number, timestampMs: number): void {
    const slots = this.#slots;
    const at = this.#find(first, second);
    if (Math.abs(slots[at + 2]!) > Math.abs(end)) return;
    if (slots[at + 2] === 0) this.size++;
    slots[at] = first;
    slots[at + 1] = second;
    slots[at + 2] = end;
    slots[at + 3] = timestampMs;
  }

  #reserve(keys: number): void {
    const before = this.#slots;
    let { length } = before;
    while (keys * SLOT_NUMBERS > length * this.#loadFactorMax) length *= 2;
    if (length === before.length) return;
    this.#slots = new Float64Array(length);
    this.size = 0;
    this.#putAll(before);
  }

  /** The key's slot, or the free one where it belongs. */
  #find(first: number, second: number): number {
    const slots = this.#slots;
    const mask = slots.length - SLOT_NUMBERS;
    let at = first & mask;
    while (slots[at + 2] !== 0 && (slots[at] !== first || slots[at + 1] !== second)) at = (at + SLOT_NUMBERS) & mask;
    return at;
  }
}

/** The 53 bits that a number holds exactly. */
function bitsAt(digest: string, from: number): number {
  let bits = digest.charCodeAt(from) & 0x1f;
  for (let at = from + 1; at < from + 7; at++) bits = bits * 256 + digest.charCodeAt(at);
  return bits;
}
