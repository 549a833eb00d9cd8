/** MurmurHash3, x64 128-bit variant. Each 64-bit word is two 32-bit halves, because BigInt arithmetic allocates. */
import { type BinaryString, int32String } from "../../serdes/binary-string.ts";

const TWO_TO_32 = 2 ** 32;
const BLOCK_BYTES = 16;

/** A mutable 64-bit integer whose operations wrap around. */
class Word {
  high = 0;
  low = 0;

  set(high: number, low: number): this {
    this.high = high | 0;
    this.low = low | 0;
    return this;
  }

  add(high: number, low: number): this {
    const sum = (this.low >>> 0) + (low >>> 0);
    return this.set(this.high + high + (sum >= TWO_TO_32 ? 1 : 0), sum);
  }

  multiply(high: number, low: number): this {
    const productLow = Math.imul(this.low, low);
    // The floating-point product is off by at most 2^11, so rounding gives the exact upper half.
    const carry = Math.floor(((this.low >>> 0) * (low >>> 0) - (productLow >>> 0)) / TWO_TO_32 + 0.5);
    return this.set(Math.imul(this.high, low) + Math.imul(this.low, high) + carry, productLow);
  }

  xor(high: number, low: number): this {
    return this.set(this.high ^ high, this.low ^ low);
  }

  /** `bits` is 1 to 31. */
  rotateLeft(bits: number): this {
    const { high, low } = this;
    return this.set((high << bits) | (low >>> (32 - bits)), (low << bits) | (high >>> (32 - bits)));
  }
}

/** Reused by all calls, which are synchronous. */
const h1 = new Word();
const h2 = new Word();
const k = new Word();

/** Little-endian. Bytes beyond the end are zero. */
function int32LeAt(bytes: BinaryString, at: number): number {
  let value = 0;
  for (let i = Math.min(at + 4, bytes.length) - 1; i >= at; i--) value = (value << 8) | bytes.charCodeAt(i);
  return value;
}

function mixFirstHalf(bytes: BinaryString, at: number): void {
  k.set(int32LeAt(bytes, at + 4), int32LeAt(bytes, at));
  k.multiply(0x87c37b91, 0x114253d5).rotateLeft(31).multiply(0x4cf5ad43, 0x2745937f);
  h1.xor(k.high, k.low);
}

function mixSecondHalf(bytes: BinaryString, at: number): void {
  k.set(int32LeAt(bytes, at + 12), int32LeAt(bytes, at + 8)).multiply(0x4cf5ad43, 0x2745937f);
  // Swapping the halves rotates by 32 of the 33 bits.
  k.set(k.low, k.high).rotateLeft(1).multiply(0x87c37b91, 0x114253d5);
  h2.xor(k.high, k.low);
}

function finalize(word: Word): void {
  word.xor(0, word.high >>> 1).multiply(0xff51afd7, 0xed558ccd);
  word.xor(0, word.high >>> 1).multiply(0xc4ceb9fe, 0x1a85ec53);
  word.xor(0, word.high >>> 1);
}

/** Returns both words big-endian, as Java serializes them. `seed` is a non-negative 32-bit integer. */
export function murmur3Hash128(bytes: BinaryString, seed: number): BinaryString {
  h1.set(0, seed);
  h2.set(0, seed);
  let at = 0;
  for (; at + BLOCK_BYTES <= bytes.length; at += BLOCK_BYTES) {
    mixFirstHalf(bytes, at);
    h1.rotateLeft(27).add(h2.high, h2.low).multiply(0, 5).add(0, 0x52dce729);
    mixSecondHalf(bytes, at);
    h2.rotateLeft(31).add(h1.high, h1.low).multiply(0, 5).add(0, 0x38495ab5);
  }
  // Mixing zeros changes nothing, so the tail needs no case for each length.
  mixFirstHalf(bytes, at);
  mixSecondHalf(bytes, at);
  h1.xor(0, bytes.length);
  h2.xor(0, bytes.length);
  h1.add(h2.high, h2.low);
  h2.add(h1.high, h1.low);
  finalize(h1);
  finalize(h2);
  h1.add(h2.high, h2.low);
  h2.add(h1.high, h1.low);
  return int32String(h1.high) + int32String(h1.low) + int32String(h2.high) + int32String(h2.low);
}
