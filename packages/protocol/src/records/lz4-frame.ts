import { ProtocolError } from "../protocol-error.ts";

const FRAME_MAGIC = 0x184d2204;
const INDEPENDENT_BLOCKS = 0x20;
/** The maximum block size in the frame descriptor. The native decoder rejects larger blocks. */
const blockBytesMax = (descriptor: number) => 1 << (8 + 2 * ((descriptor >> 4) & 7));

/**
 * Whether LZ4 frames decompress to at most `maxBytes`. The native decoder has no limit, so this must be checked first.
 * The declared block sizes usually suffice; otherwise the sequence lengths are summed.
 */
export function isLz4Within(bytes: Uint8Array, maxBytes: number): boolean {
  return (
    lz4FrameSize(bytes, (_start, _end, descriptor) => blockBytesMax(descriptor)) <= maxBytes ||
    lz4FrameSize(bytes, (start, end) => lz4BlockSize(bytes, start, end)) <= maxBytes
  );
}

/**
 * Whether blocks may reference earlier blocks. That is the default of many libraries for multi-block frames, but the
 * decoder in Kafka's brokers and Java clients cannot read it.
 */
export function hasLinkedBlocks(frame: Uint8Array): boolean {
  return (frame[4]! & INDEPENDENT_BLOCKS) === 0;
}

/** Sums the block sizes of concatenated frames (LZ4 frame format 1.6.1). */
function lz4FrameSize(bytes: Uint8Array, sizeOf: (start: number, end: number, descriptor: number) => number): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let total = 0;
  let at = 0;
  const need = (count: number) => {
    if (count > bytes.length - at) throw new ProtocolError("the lz4 frame is truncated", "CORRUPT_MESSAGE");
  };
  do {
    need(7);
    if (view.getUint32(at, true) !== FRAME_MAGIC) throw new ProtocolError("not an lz4 frame", "CORRUPT_MESSAGE");
    const flags = bytes[at + 4]!;
    const descriptor = bytes[at + 5]!;
    // Magic, flags, block descriptor, header checksum; content size and dictionary id are optional.
    at += 7 + (flags & 0x08 ? 8 : 0) + (flags & 0x01 ? 4 : 0);
    for (;;) {
      need(4);
      const word = view.getUint32(at, true);
      at += 4;
      if (word === 0) break;
      const size = word & 0x7fff_ffff;
      need(size);
      total += word >= 0x8000_0000 ? size : sizeOf(at, at + size, descriptor);
      at += size + (flags & 0x10 ? 4 : 0);
    }
    at += flags & 0x04 ? 4 : 0;
  } while (at < bytes.length);
  return total;
}

/** Sum of literals and matches of one block. */
function lz4BlockSize(bytes: Uint8Array, start: number, end: number): number {
  let size = 0;
  let at = start;
  /** A length of 15 continues in the following bytes, up to the first that is not 255. */
  const extended = (first: number) => {
    let length = first;
    if (first !== 15) return length;
    let more = 255;
    while (more === 255) {
      if (at >= end) throw new ProtocolError("an lz4 block is truncated", "CORRUPT_MESSAGE");
      more = bytes[at++]!;
      length += more;
    }
    return length;
  };
  while (at < end) {
    const token = bytes[at++]!;
    const literals = extended(token >> 4);
    size += literals;
    at += literals;
    if (at >= end) break;
    at += 2;
    size += extended(token & 15) + 4;
  }
  return size;
}
