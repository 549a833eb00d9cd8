import zlib from "node:zlib";
import { ProtocolError } from "../protocol-error.ts";

/** Parallel compressors write one frame per few megabytes. Even an empty frame costs as much as a typical batch. */
const FRAMES_MAX = 1_000;

/** The result of Node's decoder with `info: true`. `bytesWritten` is the number of input bytes consumed. */
interface Decompressed {
  readonly buffer: Buffer;
  readonly engine: { readonly bytesWritten: number };
}

/**
 * Decompresses concatenated zstd frames (RFC 8878, section 3.1), of which Node's decoder reads only the first. Throws a
 * RangeError beyond `maxBytes`.
 */
export function decompressZstd(bytes: Uint8Array, maxBytes: number, chunkSize: number): Uint8Array {
  const parts: Buffer[] = [];
  let size = 0;
  let at = 0;
  do {
    if (parts.length === FRAMES_MAX)
      throw new ProtocolError(`the zstd payload has more than ${FRAMES_MAX} frames`, "CORRUPT_MESSAGE");
    // Node rejects a limit of 0; the check below covers that case.
    const options = { maxOutputLength: Math.max(1, maxBytes - size), chunkSize, info: true };
    const { buffer, engine } = zlib.zstdDecompressSync(bytes.subarray(at), options) as unknown as Decompressed;
    parts.push(buffer);
    size += buffer.length;
    if (size > maxBytes) throw new RangeError(`more than ${maxBytes} bytes`);
    at += engine.bytesWritten;
  } while (at < bytes.length);
  return parts.length === 1 ? parts[0]! : Buffer.concat(parts, size);
}
