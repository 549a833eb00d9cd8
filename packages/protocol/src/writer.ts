import type { Uuid } from "@vitrine/core";
import { copyInto } from "./copy-into.ts";
import { ProtocolError } from "./protocol-error.ts";
import { uuidBytes } from "./recent-uuids.ts";
import type { UnknownTag } from "./tags.ts";

const FIRST_CAPACITY = 4096;
/** Smaller messages are copied out, so that the buffer can be reused. Larger ones take ownership of the buffer. */
const COPY_OUT_BELOW = 16_384;
/** In a multi-part message, fields of at least this size are referenced instead of copied. */
const PART_FROM = 4096;

/** Typed writes into a growing, reusable buffer. Throws ProtocolError if a value does not fit its type. */
export class Writer {
  #buffer: Buffer = Buffer.allocUnsafeSlow(FIRST_CAPACITY);
  #view: DataView = viewOf(this.#buffer);
  at = 0;
  /** The referenced fields, each inserted after the first `at` bytes of the buffer. Null for a single-part message. */
  #parts: { readonly at: number; readonly bytes: Uint8Array }[] | null = null;
  #partBytes = 0;
  #openTags = 0;

  /** Starts a new message. With `inParts`, it must end with `finishParts`. */
  reset(inParts = false): void {
    this.at = 0;
    this.#parts = inParts ? [] : null;
    this.#partBytes = 0;
    this.#openTags = 0;
  }

  /** Bytes of the message so far. */
  get sizeBytes(): number {
    return this.at + this.#partBytes;
  }

  /**
   * The bytes written since reset(true). Long fields are not copied, so they must not change until the message is sent.
   */
  finishParts(): Uint8Array[] {
    const parts = this.#parts ?? [];
    this.#parts = null;
    if (parts.length === 0) return [this.finish()];
    const small = this.finish();
    const out: Uint8Array[] = [];
    let at = 0;
    for (const part of parts) {
      if (part.at > at) out.push(small.subarray(at, part.at));
      out.push(part.bytes);
      at = part.at;
    }
    if (small.length > at) out.push(small.subarray(at));
    return out;
  }

  /** A copy of the bytes written since reset. */
  finish(): Uint8Array {
    const end = this.at;
    this.at = 0;
    if (end < COPY_OUT_BELOW) return Buffer.from(this.#buffer.subarray(0, end));
    const out = this.#buffer.subarray(0, end);
    this.#buffer = Buffer.allocUnsafeSlow(FIRST_CAPACITY);
    this.#view = viewOf(this.#buffer);
    return out;
  }

  /** Reserves that many bytes and returns their start position. */
  take(length: number): number {
    const at = this.at;
    this.at = at + length;
    if (this.at > this.#buffer.length) this.#grow(at);
    return at;
  }

  #grow(used: number): void {
    // Without room to spare, the byte that follows a large record batch would double the buffer and copy the batch.
    const next = Buffer.allocUnsafeSlow(Math.max(this.at + FIRST_CAPACITY, this.#buffer.length * 2));
    this.#buffer.copy(next, 0, 0, used);
    this.#buffer = next;
    this.#view = viewOf(next);
  }

  bool(value: boolean): void {
    const at = this.take(1);
    this.#buffer[at] = value ? 1 : 0;
  }
  int8(value: number): void {
    if ((value << 24) >> 24 !== value) outOfRange("int8", value);
    const at = this.take(1);
    this.#view.setInt8(at, value);
  }
  int16(value: number): void {
    if ((value << 16) >> 16 !== value) outOfRange("int16", value);
    const at = this.take(2);
    this.#view.setInt16(at, value);
  }
  uint16(value: number): void {
    if ((value & 0xffff) !== value) outOfRange("uint16", value);
    const at = this.take(2);
    this.#view.setUint16(at, value);
  }
  int32(value: number): void {
    if ((value | 0) !== value) outOfRange("int32", value);
    const at = this.take(4);
    this.#view.setInt32(at, value);
  }
  /** A timeout or size limit, often the remainder of a deadline or budget. It is rounded up and capped. */
  limit32(value: number): void {
    this.int32(Math.max(-0x8000_0000, Math.min(0x7fff_ffff, Math.ceil(value))));
  }
  uint32(value: number): void {
    if (value >>> 0 !== value) outOfRange("uint32", value);
    const at = this.take(4);
    this.#view.setUint32(at, value);
  }
  int64(value: number): void {
    if (!Number.isSafeInteger(value)) outOfRange("int64", value);
    const at = this.take(8);
    this.#view.setInt32(at, Math.floor(value / 0x1_0000_0000));
    this.#view.setUint32(at + 4, value >>> 0);
  }
  bigint64(value: bigint): void {
    if (BigInt.asIntN(64, value) !== value) outOfRange("int64", value);
    const at = this.take(8);
    this.#view.setBigInt64(at, value);
  }
  float64(value: number): void {
    const at = this.take(8);
    this.#view.setFloat64(at, value);
  }
  uuid(value: Uuid): void {
    this.raw(uuidBytes(value));
  }

  uvarint(value: number): void {
    let rest = value;
    while (rest > 0x7f) {
      const at = this.take(1);
      this.#buffer[at] = (rest & 0x7f) | 0x80;
      rest = Math.floor(rest / 128);
    }
    const at = this.take(1);
    this.#buffer[at] = rest;
  }

  /** Zig-zag varint of 32 bits. */
  varint(value: number): void {
    this.uvarint(((value << 1) ^ (value >> 31)) >>> 0);
  }

  /** Zig-zag varint of 64 bits, for safe integers below 2^52. */
  varlong(value: number): void {
    if (!Number.isSafeInteger(value * 2)) outOfRange("varlong", value);
    this.uvarint(value < 0 ? -2 * value - 1 : 2 * value);
  }

  /** Writes bytes without a length prefix. */
  raw(bytes: Uint8Array): void {
    if (this.#isPart(bytes)) {
      this.#parts!.push({ at: this.at, bytes });
      this.#partBytes += bytes.length;
      return;
    }
    const at = this.take(bytes.length);
    copyInto(this.#buffer, bytes, at);
  }

  #isPart(bytes: Uint8Array): boolean {
    return this.#parts !== null && bytes.length >= PART_FROM && this.#openTags === 0;
  }

  arrayLength(count: number, flexible: boolean): void {
    if (flexible) this.uvarint(count + 1);
    else this.int32(count);
  }

  nullArray(flexible: boolean): void {
    if (flexible) this.uvarint(0);
    else this.int32(-1);
  }

  string(value: string | null, flexible: boolean): void {
    if (value === null) throw new ProtocolError("a string is null, which this version does not allow");
    const isPlain = isShortAscii(value);
    const length = isPlain ? value.length : Buffer.byteLength(value);
    if (length > 0x7fff) throw new ProtocolError(`a string of ${length} bytes exceeds the maximum of 32767`);
    if (flexible) this.uvarint(length + 1);
    else this.int16(length);
    const at = this.take(length);
    const buffer = this.#buffer;
    if (isPlain) for (let index = 0; index < length; index++) buffer[at + index] = value.charCodeAt(index);
    else buffer.write(value, at, length, "utf8");
  }

  nullableString(value: string | null, flexible: boolean): void {
    if (value !== null) this.string(value, flexible);
    else if (flexible) this.uvarint(0);
    else this.int16(-1);
  }

  bytes(value: Uint8Array | null, flexible: boolean): void {
    if (value === null) throw new ProtocolError("a bytes field is null, which this version does not allow");
    if (flexible) this.uvarint(value.length + 1);
    else this.int32(value.length);
    this.raw(value);
  }

  /** Writes one bytes field from several pieces. */
  bytesInPieces(pieces: readonly Uint8Array[], flexible: boolean): void {
    let length = 0;
    let copied = 0;
    for (const piece of pieces) {
      length += piece.length;
      if (!this.#isPart(piece)) copied += piece.length;
    }
    if (flexible) this.uvarint(length + 1);
    else this.int32(length);
    // Grow the buffer once for all copied pieces.
    this.take(copied);
    this.at -= copied;
    for (const piece of pieces) this.raw(piece);
  }

  nullableBytes(value: Uint8Array | null, flexible: boolean): void {
    if (value !== null) this.bytes(value, flexible);
    else if (flexible) this.uvarint(0);
    else this.int32(-1);
  }

  /** Starts a tagged field. Pass the result to `endTag` after writing its content. */
  beginTag(tag: number): number {
    this.uvarint(tag);
    this.#openTags += 1;
    return this.take(1);
  }

  /** Writes a tagged field's size before its content. One byte was reserved, so a longer size shifts the content. */
  endTag(mark: number): void {
    const size = this.at - mark - 1;
    this.#openTags -= 1;
    if (size < 0x80) {
      this.#buffer[mark] = size;
      return;
    }
    const extra = size < 0x4000 ? 1 : size < 0x20_0000 ? 2 : size < 0x1000_0000 ? 3 : 4;
    const end = this.at;
    this.take(extra);
    this.#buffer.copyWithin(mark + 1 + extra, mark + 1, end);
    const after = this.at;
    this.at = mark;
    this.uvarint(size);
    this.at = after;
  }

  /** Writes the unknown tags, starting at index `from`, that precede the known tag `below`. Returns the next index. */
  unknownTags(tags: readonly UnknownTag[] | undefined, from: number, below: number): number {
    if (tags === undefined) return 0;
    let next = from;
    for (; next < tags.length; next++) {
      const { tag, data } = tags[next]!;
      if (tag >= below) break;
      if (next > 0 && tags[next - 1]!.tag >= tag) throw new ProtocolError(`unknown tag ${tag} is out of order`);
      this.uvarint(tag);
      this.uvarint(data.length);
      this.raw(data);
    }
    if (next < tags.length && tags[next]!.tag === below)
      throw new ProtocolError(`tag ${below} is a known field in this version and cannot be written as an unknown tag`);
    return next;
  }

  /** Overwrites an earlier int32, such as a length prefix. */
  patchInt32(at: number, value: number): void {
    this.#view.setInt32(at, value);
  }
}

/** Throws for a non-default value in a field that the version lacks and that is not ignorable. */
export function absent(field: string, version: number): never {
  throw new ProtocolError(`version ${version} has no ${field}, and the field is not ignorable`, "UNSUPPORTED_VERSION");
}

export function notNull(field: string, version: number): never {
  throw new ProtocolError(`${field} may not be null in version ${version}`);
}

/** For names and ids, a loop is faster than the two native calls that would measure and encode them. */
function isShortAscii(text: string): boolean {
  if (text.length > 32) return false;
  for (let index = 0; index < text.length; index++) if (text.charCodeAt(index) > 0x7f) return false;
  return true;
}

function outOfRange(type: string, value: number | bigint): never {
  throw new ProtocolError(`${value} does not fit in ${type}`);
}

function viewOf(buffer: Buffer): DataView {
  return new DataView(buffer.buffer, buffer.byteOffset, buffer.byteLength);
}
