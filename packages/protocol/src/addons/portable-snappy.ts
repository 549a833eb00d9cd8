/**
 * Raw snappy blocks in JavaScript, for hosts that cannot run the native addon. A block is its uncompressed size as a
 * varint, followed by literals and by copies of earlier output. The low two bits of each element's tag give its type.
 */
import { snappyBlockSize } from "../records/xerial.ts";

const TYPE = { literal: 0, copy1: 1, copy2: 2 } as const;
/** Longer literals have their length in the one to four bytes after the tag. */
const SHORT_LITERAL_MAX = 60;
const COPY_BYTES_MIN = 4;
const COPY_BYTES_MAX = 64;
const DISTANCE_MAX = 0xffff;
const HASH_BITS = 12;

export function compressSnappyBlock(input: Buffer): Uint8Array {
  const out = Buffer.alloc(32 + input.length + Math.ceil(input.length / 6));
  let end = 0;
  let size = input.length;
  for (; size >= 0x80; size >>>= 7) out[end++] = size | 0x80;
  out[end++] = size;
  const lastSeen = new Int32Array(1 << HASH_BITS);
  let literalStart = 0;
  for (let at = 1; at + COPY_BYTES_MIN <= input.length;) {
    const word = input.readInt32LE(at);
    const hash = Math.imul(word, 0x1e35a7bd) >>> (32 - HASH_BITS);
    const from = lastSeen[hash]!;
    lastSeen[hash] = at;
    if (at - from > DISTANCE_MAX || input.readInt32LE(from) !== word) {
      at += 1;
      continue;
    }
    const lengthMax = Math.min(COPY_BYTES_MAX, input.length - at);
    let length = COPY_BYTES_MIN;
    while (length < lengthMax && input[from + length] === input[at + length]) length += 1;
    if (literalStart < at) end = writeLiteral(input.subarray(literalStart, at), out, end);
    out[end] = ((length - 1) << 2) | TYPE.copy2;
    end = out.writeUInt16LE(at - from, end + 1);
    literalStart = at += length;
  }
  if (literalStart < input.length) end = writeLiteral(input.subarray(literalStart), out, end);
  return out.subarray(0, end);
}

/** Returns the position after the literal. */
function writeLiteral(literal: Buffer, out: Buffer, at: number): number {
  const isShort = literal.length <= SHORT_LITERAL_MAX;
  out[at] = ((isShort ? literal.length : SHORT_LITERAL_MAX + 4) - 1) << 2;
  const start = isShort ? at + 1 : out.writeUInt32LE(literal.length - 1, at + 1);
  return start + literal.copy(out, start);
}

/** Throws if the block is invalid. It allocates the block's declared size, which the caller must have checked. */
export function decompressSnappyBlock(block: Buffer): Uint8Array {
  const out = Buffer.alloc(snappyBlockSize(block));
  let at = block.findIndex((byte) => byte < 0x80) + 1;
  let end = 0;
  const take = (count: number) => {
    if (count > block.length - at) throw new Error("the block is truncated");
    at += count;
    return at - count;
  };
  const integer = (sizeBytes: number) => block.readUIntLE(take(sizeBytes), sizeBytes);
  while (at < block.length && end <= out.length) {
    const tag = block[at++]!;
    const type = tag & 3;
    let length = type === TYPE.copy1 ? ((tag >> 2) & 7) + COPY_BYTES_MIN : (tag >> 2) + 1;
    if (type === TYPE.literal) {
      if (length > SHORT_LITERAL_MAX) length = integer(length - SHORT_LITERAL_MAX) + 1;
      const start = take(length);
      block.copy(out, end, start, at);
    } else {
      const distance = type === TYPE.copy1 ? ((tag >> 5) << 8) | integer(1) : integer(type === TYPE.copy2 ? 2 : 4);
      if (distance === 0 || distance > end) throw new Error(`a copy has the invalid offset ${distance}`);
      // Byte by byte, because a copy may overlap its own output.
      for (let to = end; to < end + length; to++) out[to] = out[to - distance]!;
    }
    end += length;
  }
  if (end !== out.length) throw new Error(`the block does not have its declared size of ${out.length} bytes`);
  return out;
}
