import type { Uuid } from "@vitrine/core";
import { readUuid } from "./recent-uuids.ts";
import { ProtocolError } from "./protocol-error.ts";
import type { UnknownTag } from "./tags.ts";

/** Client ids and topic names repeat in every request, and comparing them is cheaper than a native call to decode. */
const RECENT = Array.from({ length: 64 }, () => "");
const RECENT_LENGTH_MAX = 32;

/**
 * Typed reads from a byte view. Every read is bounds-checked, so memory is never allocated from an unverified size
 * field. Bytes and records are returned as views, not copies. Throws only ProtocolError.
 */
export class Reader {
  readonly source: Uint8Array;
  readonly view: DataView;
  /** Created when the first string is read. */
  #text: Buffer | null = null;
  end: number;
  at: number;
  /**
   * The remaining budget of array elements and unknown tags. An object takes far more memory than the two bytes that
   * can request it.
   */
  elementsLeft = Infinity;

  constructor(bytes: Uint8Array, start = 0, end = bytes.length) {
    this.source = bytes;
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.at = start;
    this.end = end;
  }

  /** Continues with another part of the source. */
  moveTo(start: number, end: number): void {
    this.at = start;
    this.end = end;
  }

  /** Consumes the next bytes and returns their start position. */
  take(length: number): number {
    const at = this.at;
    if (length > this.end - at)
      throw new ProtocolError(`${length} bytes are needed at byte ${at}, but only ${this.end - at} remain`);
    this.at = at + length;
    return at;
  }

  get remaining(): number {
    return this.end - this.at;
  }

  /** For responses from Vitrine nodes: the message must fill its frame, or the versions do not match. */
  finish(): void {
    if (this.at !== this.end) throw new ProtocolError(`${this.end - this.at} bytes are left over after the message`);
  }

  bool(): boolean {
    return this.view.getInt8(this.take(1)) !== 0;
  }
  int8(): number {
    return this.view.getInt8(this.take(1));
  }
  int16(): number {
    return this.view.getInt16(this.take(2));
  }
  uint16(): number {
    return this.view.getUint16(this.take(2));
  }
  int32(): number {
    return this.view.getInt32(this.take(4));
  }
  uint32(): number {
    return this.view.getUint32(this.take(4));
  }
  float64(): number {
    return this.view.getFloat64(this.take(8));
  }
  bigint64(): bigint {
    return this.view.getBigInt64(this.take(8));
  }

  /** An int64 that must be a safe integer. */
  int64(): number {
    const at = this.take(8);
    const value = this.#int64At(at);
    if (!Number.isSafeInteger(value)) throw new ProtocolError(`the 64-bit integer at byte ${at} exceeds 2^53`);
    return value;
  }

  /** Reads a client-chosen int64, such as an offset or timestamp, and clamps it to the safe integer range. */
  clampedInt64(): number {
    const value = this.#int64At(this.take(8));
    return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, value));
  }

  /** Loses precision beyond 2^53. */
  #int64At(at: number): number {
    return this.view.getInt32(at) * 0x1_0000_0000 + this.view.getUint32(at + 4);
  }

  uuid(): Uuid {
    return readUuid(this.source, this.take(16));
  }

  /** Unsigned varint of at most five bytes. */
  uvarint(): number {
    // Fast path for one byte.
    const first = this.source[this.take(1)]!;
    if (first < 0x80) return first;
    let value = first & 0x7f;
    // Multiplication, because a shift by 28 would make the number negative.
    for (let scale = 0x80; scale <= 0x1000_0000; scale *= 0x80) {
      const byte = this.source[this.take(1)]!;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (value > 0xffff_ffff) break;
        return value;
      }
    }
    throw new ProtocolError(`the varint before byte ${this.at} is longer than 32 bits`);
  }

  /** Zig-zag varint of 32 bits. */
  varint(): number {
    const raw = this.uvarint();
    return (raw >>> 1) ^ -(raw & 1);
  }

  /** Zig-zag varint of 64 bits; the value must be a safe integer. */
  varlong(): number {
    const start = this.at;
    // Fast path: timestamp and offset deltas usually have one or two bytes.
    if (this.end - start >= 2) {
      const first = this.source[start]!;
      const second = this.source[start + 1]!;
      if (first < 0x80 || second < 0x80) {
        this.at = start + (first < 0x80 ? 1 : 2);
        const raw = first < 0x80 ? first : (first & 0x7f) | (second << 7);
        return (raw >>> 1) ^ -(raw & 1);
      }
    }
    let low = 0;
    let scale = 1;
    for (let count = 0; count < 8; count++) {
      const byte = this.source[this.take(1)]!;
      low += (byte & 0x7f) * scale;
      scale *= 128;
      if (byte < 0x80) {
        if (low > Number.MAX_SAFE_INTEGER) break;
        return low % 2 === 0 ? low / 2 : -(low + 1) / 2;
      }
    }
    throw new ProtocolError(`the varlong at byte ${start} exceeds 2^53`);
  }

  /**
   * Reads the length of a non-null array. Each element takes at least `minSize` bytes, so an impossible length is
   * rejected here.
   */
  arrayLength(flexible: boolean, minSize: number): number {
    const count = this.nullableArrayLength(flexible, minSize);
    if (count < 0) throw new ProtocolError(`a non-nullable array is null at byte ${this.at}`);
    return count;
  }

  /** Like `arrayLength`, but returns -1 for null. */
  nullableArrayLength(flexible: boolean, minSize: number): number {
    const count = flexible ? this.uvarint() - 1 : this.int32();
    if (count < -1 || count * minSize > this.end - this.at)
      throw new ProtocolError(
        `an array of ${count} elements does not fit in the remaining ${this.end - this.at} bytes`,
      );
    // A null array has the count -1, which must not pay for another element.
    if (count > 0) this.#spend(count);
    return count;
  }

  #spend(elements: number): void {
    this.elementsLeft -= elements;
    if (this.elementsLeft < 0) throw new ProtocolError("the message contains more array elements than are allowed");
  }

  /** The next bytes as a string with one character each. */
  latin1(length: number): string {
    const at = this.take(length);
    return (this.#text ??= bufferOf(this.source)).toString("latin1", at, at + length);
  }

  string(flexible: boolean): string {
    const value = this.nullableString(flexible);
    if (value === null) throw new ProtocolError(`a non-nullable string is null at byte ${this.at}`);
    return value;
  }

  nullableString(flexible: boolean): string | null {
    const length = flexible ? this.uvarint() - 1 : this.int16();
    if (length < 0) {
      if (length === -1) return null;
      throw new ProtocolError(`invalid string length ${length} at byte ${this.at}`);
    }
    if (length > 0x7fff) throw new ProtocolError(`a string of ${length} bytes exceeds the maximum of 32767`);
    const at = this.take(length);
    if (length === 0) return "";
    const slot = length > RECENT_LENGTH_MAX ? -1 : (length * 7 + this.source[at + length - 1]!) % RECENT.length;
    if (slot >= 0 && this.#spells(RECENT[slot]!, at, length)) return RECENT[slot]!;
    this.#text ??= bufferOf(this.source);
    const text = this.#text.toString("utf8", at, at + length);
    // With one character per byte, the text is ASCII or has replacement characters, which equal no byte.
    if (slot >= 0 && text.length === length) RECENT[slot] = text;
    // Each invalid byte becomes a three-byte replacement character. Reject strings that would then be too long to
    // encode, because writing them to a log would fail.
    if (length > 0x7fff / 3 && text.includes("\ufffd") && Buffer.byteLength(text) > 0x7fff)
      throw new ProtocolError(`a string of ${length} bytes is not valid UTF-8`);
    return text;
  }

  #spells(text: string, at: number, length: number): boolean {
    if (text.length !== length) return false;
    for (let index = 0; index < length; index++) if (text.charCodeAt(index) !== this.source[at + index]) return false;
    return true;
  }

  bytes(flexible: boolean): Uint8Array {
    const value = this.nullableBytes(flexible);
    if (value === null) throw new ProtocolError(`a non-nullable bytes field is null at byte ${this.at}`);
    return value;
  }

  nullableBytes(flexible: boolean): Uint8Array | null {
    const length = flexible ? this.uvarint() - 1 : this.int32();
    if (length < 0) {
      if (length === -1) return null;
      throw new ProtocolError(`invalid field length ${length} at byte ${this.at}`);
    }
    return this.slice(length);
  }

  /** The next bytes as a view. */
  slice(length: number): Uint8Array {
    const { buffer, byteOffset } = this.view;
    // About twice as fast as `subarray`, especially on a Buffer.
    return new Uint8Array(buffer, byteOffset + this.take(length), length);
  }

  /** Reads the next tag number, which must exceed `previous`. */
  tag(previous: number): number {
    const tag = this.uvarint();
    if (tag <= previous) throw new ProtocolError(`tag ${tag} follows tag ${previous}: tags must be in ascending order`);
    return tag;
  }

  /** Reads a tagged field's size and returns its end position. */
  tagEnd(): number {
    const size = this.uvarint();
    if (size > this.end - this.at)
      throw new ProtocolError(
        `a tagged field of ${size} bytes does not fit in the remaining ${this.end - this.at} bytes`,
      );
    return this.at + size;
  }

  /** A known tagged field must consume exactly its stated size. */
  tagDone(end: number): void {
    if (this.at !== end)
      throw new ProtocolError(`a tagged field ends at byte ${this.at}, but its size specifies byte ${end}`);
  }

  /** Reads the tag section of a struct that has no known tags. */
  unknownTags(): UnknownTag[] | undefined {
    let count = this.uvarint();
    if (count === 0) return undefined;
    if (count * 2 > this.end - this.at)
      throw new ProtocolError(`${count} tagged fields do not fit in the remaining ${this.end - this.at} bytes`);
    this.#spend(count);
    const tags: UnknownTag[] = [];
    for (let previous = -1; count > 0; count--) {
      previous = this.tag(previous);
      tags.push({ tag: previous, data: this.slice(this.tagEnd() - this.at) });
    }
    return tags;
  }
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
