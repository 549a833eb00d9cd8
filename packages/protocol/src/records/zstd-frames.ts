import zlib from "node:zlib";
import { ProtocolError } from "../protocol-error.ts";

/** Parallel compressors write one frame per few megabytes. Even an empty frame costs as much as a typical batch. */
const FRAMES_MAX = 1_000;
const FRAME_MAGIC = 0xfd2f_b528;
/** The lowest four bits may have any value. */
const SKIPPABLE_MAGIC = 0x184d_2a50;
const FRAME_BYTES_MIN = 8;
const BLOCK_HEADER_BYTES = 3;
const RLE_BLOCK = 1;

/**
 * Decompresses concatenated zstd frames (RFC 8878, section 3.1). Node's decoder gets one at a time, because some
 * versions stop after the first, and others read any number. Throws a RangeError beyond `maxBytes`.
 */
export function decompressZstd(bytes: Uint8Array, maxBytes: number, chunkSize: number): Uint8Array {
  const parts: Buffer[] = [];
  let size = 0;
  let at = 0;
  do {
    if (parts.length === FRAMES_MAX)
      throw new ProtocolError(`the zstd payload has more than ${FRAMES_MAX} frames`, "CORRUPT_MESSAGE");
    // Node rejects a limit of 0; the check below covers that case.
    const options = { maxOutputLength: Math.max(1, maxBytes - size), chunkSize };
    const frameBytes = firstFrameBytes(Buffer.from(bytes.buffer, bytes.byteOffset + at, bytes.length - at));
    const buffer = zlib.zstdDecompressSync(bytes.subarray(at, at + frameBytes), options);
    parts.push(buffer);
    size += buffer.length;
    if (size > maxBytes) throw new RangeError(`more than ${maxBytes} bytes`);
    at += frameBytes;
  } while (at < bytes.length);
  return parts.length === 1 ? parts[0]! : Buffer.concat(parts, size);
}

/** The size of the first frame, from its headers. Input that is not a whole frame is left to the decoder. */
function firstFrameBytes(bytes: Buffer): number {
  if (bytes.length < FRAME_BYTES_MIN) return bytes.length;
  const magic = bytes.readUInt32LE(0);
  if (magic >>> 4 === SKIPPABLE_MAGIC >>> 4) return FRAME_BYTES_MIN + bytes.readUInt32LE(4);
  if (magic !== FRAME_MAGIC) return bytes.length;
  const descriptor = bytes[4]!;
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const windowBytes = isSingleSegment ? 0 : 1;
  const dictionaryIdBytes = [0, 1, 2, 4][descriptor & 0x03]!;
  const contentSizeBytes = [isSingleSegment ? 1 : 0, 2, 4, 8][descriptor >> 6]!;
  const checksumBytes = descriptor & 0x04 ? 4 : 0;
  let at = 5 + windowBytes + dictionaryIdBytes + contentSizeBytes;
  while (at + BLOCK_HEADER_BYTES <= bytes.length) {
    const header = bytes.readUIntLE(at, BLOCK_HEADER_BYTES);
    const [isLast, type, sizeBytes] = [header & 1, (header >> 1) & 3, header >> 3];
    at += BLOCK_HEADER_BYTES + (type === RLE_BLOCK ? 1 : sizeBytes);
    if (isLast) return at + checksumBytes;
  }
  return bytes.length;
}
